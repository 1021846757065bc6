"""Settings whose line loses bytes on its way to the board. Covers kube32_build/device/storing.py."""

import pytest
from tests.support.ports.desk import desk_in

PLANE = ("provision", "--control-plane", "--wifi", "Home")
either_firmware = pytest.mark.parametrize("checks", [True, False], ids=["checked", "unchecked"])


@pytest.fixture
def desk(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "password1")
    with desk_in(tmp_path) as desk:
        yield desk


def plug(desk, checks, **settings):
    board = desk.plug("tiny", is_flashed=True)
    board.kube32.checks_settings = checks
    board.kube32.settings |= settings
    board.start()
    desk.clock.sleep(1)
    return board


def damage(board, sent, received, times=1):
    left = [times]

    def lose(data):
        if sent not in data or not left[0]:
            return data
        left[0] -= 1
        return data.replace(sent, received)

    board.cable.to_device = lose


@either_firmware
@pytest.mark.parametrize("received", [b"ROLE:", b"ROLE:contol-plane"])
@pytest.mark.parametrize("role", ["worker", "control-plane"])
def test_a_damaged_role_neither_deletes_a_cluster_nor_leaves_a_worker(desk, checks, role, received):
    board = plug(desk, checks, ROLE=role)
    damage(board, b"ROLE:control-plane", received)
    ended = desk.types(*PLANE)
    assert ended.code == 0, ended.err
    assert board.kube32.is_control_plane and not board.kube32.deleted_clusters


@either_firmware
def test_a_role_change_that_waits_for_the_restart_is_undone(desk, checks):
    board = plug(desk, checks, ROLE="control-plane")
    board.kube32.settings["ROLE"] = "worker"
    assert desk.types(*PLANE).code == 0
    assert not board.kube32.deleted_clusters


@either_firmware
@pytest.mark.parametrize(("sent", "received"), [(b"kitchen", b"kichen"), (b"Home", b"Hme")])
def test_a_damaged_name_or_ssid_is_sent_again(desk, checks, sent, received):
    board = plug(desk, checks)
    damage(board, sent, received)
    ended = desk.types("provision", "--wifi", "Home", "--name", "kitchen")
    assert ended.code == 0 and ended.out.startswith("kitchen: ")
    assert board.kube32.active == {"NAME": "kitchen", "WIFI": "Home:password1"}


@either_firmware
def test_a_name_that_never_arrives_is_no_success(desk, checks):
    board = plug(desk, checks)
    damage(board, b"kitchen", b"kichen", times=100)
    ended = desk.types("provision", "--name", "kitchen")
    assert ended.code != 0 and "check its USB cable" in ended.err


@pytest.mark.parametrize("words", [("provision", "--wifi", "Home"), ("monitor", "WIFI:Home:password1")])
def test_a_damaged_password_is_never_stored(desk, words):
    board = plug(desk, checks=True)
    damage(board, b"password1", b"pasword1", times=2)
    assert desk.types(*words).code == 0
    assert board.kube32.stored == ["WIFI:Home:password1"]


def test_a_damaged_status_does_not_turn_the_checksums_off(desk):
    board = plug(desk, checks=True)
    board.cable.to_host = lambda data: data.replace(b"=checked", b"=chked")
    damage(board, b"password1", b"pasword1")
    assert desk.types("provision", "--wifi", "Home").code == 0
    assert board.kube32.stored == ["WIFI:Home:password1"]


@either_firmware
@pytest.mark.parametrize(("role", "cause"), [("", "the role must be"), ("worker", "deletes its cluster")])
def test_monitor_does_not_delete_a_cluster(desk, checks, role, cause):
    board = plug(desk, checks, ROLE="control-plane")
    ended = desk.types("monitor", f"ROLE:{role}", "REBOOT")
    assert ended.code != 0 and cause in ended.err
    assert not board.kube32.stored
