"""kube32-build provision with lossy consoles, unusual Wi-Fi settings and boards that cannot join."""

import pytest
from kube32_build.device import provisioning
from tests.unit.build.device.conftest import Run, Usb
from tests.unit.build.device.scripted_board import TOKEN, Board, running

from kube32.contract import text

RELEASED_WRONG_ROLE = (
    "this board was told to be a control plane, which this firmware cannot be yet; "
    "K32_CMD:ROLE:worker makes it a worker"
)
RELEASED_NO_TLS = "this board has no memory for TLS: no PSRAM was found"
CLUSTER = ("https://192.168.1.5:6443", "--token", TOKEN)


@pytest.fixture(autouse=True)
def quick(monkeypatch):
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "password")
    monkeypatch.setattr(provisioning, "CONFIRM_S", 0.1)


def status(**facts):
    kubelet = {"uptimeMs": 0, "tls": "on"} if "pods" in facts else {}
    facts = {"node": "tiny", "version": "0.1.0"} | kubelet | facts
    return "".join(f"K32_STATUS:{name}={value}\r\n" for name, value in facts.items()) + "K32_OK:STATUS\r\n"


def plug(usb, replies):
    """A board that gives these replies to a command in turn, and its usual one afterwards."""
    board = Board()

    def console(line):
        waiting = replies.get(line.removeprefix("K32_CMD:").partition(":")[0])
        return waiting.pop(0) if waiting else board(line)

    usb.plug(running(console))
    return board


@pytest.mark.parametrize(
    ("network", "password", "verb", "value"),
    [
        ("a:b", "", "WIFIHEX", "613a62:"),
        ("\udce9\n", "12345678", "WIFIHEX", "e90a:3132333435363738"),
        ("Home", "aF" * 32, "WIFI", "Home:" + "aF" * 32),
    ],
    ids=["colon", "not UTF-8", "raw key"],
)
def test_every_valid_ssid_and_key_is_sent(run: Run, usb: Usb, monkeypatch, network, password, verb, value):
    board = plug(usb, {"?": ["K32_ERR:unknown command; the commands are K32_CMD:WIFIHEX:<network>\r\n"]})
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", password)
    assert run("provision", "--wifi", network).code == 0
    assert board.settings[verb] == value


@pytest.mark.tier("slow")
def test_a_lost_setting_is_repeated_and_wifi_comes_last(run: Run, usb: Usb, monkeypatch):
    monkeypatch.setattr(provisioning, "ANSWER_S", 1.5)
    board = plug(usb, {"TOKEN": ["K32_OK:API\r\n"]})  # only a late answer to the command before
    assert run("provision", *CLUSTER, "--wifi", "Home").code == 0
    assert list(board.settings) == ["API", "TOKEN", "WIFI", "REBOOT"]


def test_a_late_list_of_commands_is_not_a_refusal(run: Run, usb: Usb):
    listed = 'K32_ERR:unknown command "?"; the commands are K32_CMD:WIFIHEX:<network>\r\n'
    plug(usb, {"?": [listed], "NAME": [listed + "K32_OK:NAME\r\n"]})  # a busy board was asked twice
    ended = run("provision", "--wifi", "a:b", "--name", "tiny")
    assert ended.code == 0, ended.err


def test_a_failure_half_way_says_what_is_stored(run: Run, usb: Usb):
    plug(usb, {"TOKEN": ["K32_ERR:TOKEN: the flash is full\r\n"] * 2})
    ended = run("provision", *CLUSTER, "--name", "tiny")
    assert ended.code == 5 and "the flash is full; the board has stored only NAME, API" in ended.err


@pytest.mark.parametrize(
    ("words", "facts"),
    [
        (CLUSTER, {"state": RELEASED_NO_TLS}),
        (CLUSTER, {"state": RELEASED_WRONG_ROLE}),
        (CLUSTER, {"state": text.board.control_plane(), "reason": "wrong-role"}),
        (CLUSTER, {"state": "any wording", "reason": "wrong-cluster"}),
        (CLUSTER, {"state": "any wording", "reason": "wrong-role"}),
        (CLUSTER, {"state": "any wording", "reason": "storage-unreadable"}),
        (CLUSTER, {"state": "Home was not found", "networkState": "not-found"}),
        ((), {"state": "Home rejected the password", "networkState": "wrong-password"}),
    ],
)
def test_a_state_that_cannot_change_ends_the_wait(run: Run, usb: Usb, words, facts):
    plug(usb, {"STATUS": [status(**facts)] * 10})  # whoever waits longer sees "ready"
    ended = run("provision", *words, "--wifi", "Home")
    assert ended.code == 6 and facts["state"] in ended.out


def test_the_reason_code_decides_and_not_the_text(run: Run, usb: Usb):
    waiting = status(state=RELEASED_NO_TLS, reason="waiting")
    plug(usb, {"STATUS": [waiting] * 6 + [status(state="up and running", reason="ready")] * 10})
    ended = run("provision", *CLUSTER)
    assert ended.code == 0 and "up and running" in ended.out


def test_the_state_from_before_the_restart_is_no_result(run: Run, usb: Usb):
    plug(usb, {"STATUS": [status(state=RELEASED_NO_TLS)] * 4})
    assert run("provision", *CLUSTER).out == "tiny: ready\n"


@pytest.mark.parametrize(
    ("words", "facts", "code", "message"),
    [
        (CLUSTER, {"role": "control-plane"}, 4, "deletes its cluster"),
        (("--control-plane",), {"role": "worker", "pods": 1, "node": "a"}, 4, "kubectl drain a"),
        (("--control-plane",), {"role": "worker", "pods": 0}, 4, "firmware has no control plane"),
        (("--control-plane", *CLUSTER), {}, 2, "either --control-plane or a URL"),
        (("--plain",), {}, 2, "need --control-plane"),
        (("--change-role",), {}, 2, "--change-role needs"),
    ],
)
def test_a_refused_role_stores_nothing(run, usb, monkeypatch, tmp_path, words, facts, code, message):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    board = plug(usb, {"STATUS": [status(**facts)] * 3, "?": ["K32_ERR:unknown command\r\n"] * 2})
    ended = run("provision", *words, "--name", "b")
    assert (ended.code, board.settings) == (code, {}) and message in ended.err


@pytest.mark.parametrize(
    ("reply", "message"),
    [
        (
            "K32_KUBECONFIG:node=a\nK32_KUBECONFIG:server=b\nK32_KUBECONFIG:token=c\nK32_OK:KUBECONFIG\n",
            "is corrupted",
        ),
        ("K32_ERR:unknown command\n", "firmware has no control plane"),
        ("K32_ERR:KUBECONFIG: it is a worker\n", ": it is a worker"),
    ],
)
def test_only_an_intact_answer_becomes_a_kubeconfig(run, usb, tmp_path, reply, message):
    plug(usb, {"KUBECONFIG": [reply] * 6})
    ended = run("kubeconfig", "--kubeconfig", str(tmp_path / "config"))
    assert ended.code == 4 and message in ended.err and not (tmp_path / "config").exists()


def test_a_refused_reboot_is_reported(run: Run, usb: Usb):
    plug(usb, {"REBOOT": ["K32_ERR:REBOOT: drain it first\r\n"]})
    ended = run("provision", "--wifi", "Home")
    assert ended.code == 6 and "stored, but the board rejected REBOOT: drain it first" in ended.err
