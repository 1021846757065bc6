"""The commands on the model of a real serial port, in virtual time: one test for each fault that such a port has.

Covers kube32_build/link and kube32_build/setup.
"""

import json
import re
import socket
from contextlib import ExitStack

import pytest
from kube32_build.device import identity
from tests.support.ports.bus import CH340, CH343, CH343_ON_MACOS, CP2102, OWN_USB
from tests.support.ports.desk import desk_in
from tests.support.ports.devices import OtherFirmware, Printer
from tests.unit.build.device import images
from tests.unit.build.device.journal_images import journal

from kube32.console.errors import UserError
from kube32.formats.link_frames import LINK_LIMITS, TYPE, Decoder, Frame

pytestmark = pytest.mark.tier("slow")
PLANE = "--control-plane"


@pytest.fixture
def desk(tmp_path):
    with desk_in(tmp_path) as desk:
        yield desk


def ready(desk, name, adapter=CH340, *words, pods=0, port="path", **options):
    board = desk.plug(name, adapter, **options)
    assert desk.set_up(board, *words, port=getattr(board.cable, port)).code == 0
    board.kube32.pods, board.downloads = pods, 0
    return board


def without_frames(kind, count=1):
    """A filter that loses the first frames of one type."""
    left = [count]

    def lose(data):
        is_lost = left[0] and any(isinstance(one, Frame) and one.type == kind for one in Decoder().feed(data))
        left[0] -= bool(is_lost)
        return b"" if is_lost else data

    return lose


def links(desk, *words):
    return json.loads(desk.types("link", "status", "--json", *words).out)


def assert_keeps_pods(desk, board):
    ended = desk.set_up(board, PLANE)
    assert (ended.code, board.downloads) == (0, 0) and "Keeping firmware" in ended.err


def setup_with_a_build(desk, board, monkeypatch, meanwhile):
    def build(*_, **__):
        desk.clock.sleep(10)
        meanwhile()
        return desk.image

    monkeypatch.setattr("kube32_build.compile.esp.obstacles", lambda environment, folder: [])
    monkeypatch.setattr("kube32_build.compile.esp.is_built", lambda *_, **__: False)
    monkeypatch.setattr("kube32_build.compile.esp.build", build)
    return desk.types("setup", "devkit", "--usb", "--no-release", "--port", board.cable.path)


@pytest.mark.parametrize("adapter", [CH340, OWN_USB])
def test_a_board_runs_its_firmware_during_a_build(desk, monkeypatch, adapter):
    board, seen = ready(desk, "tiny", adapter), []
    ended = setup_with_a_build(desk, board, monkeypatch, lambda: seen.append(desk.responds(board)))
    assert (ended.code, seen, board.downloads) == (0, [True], 2)


@pytest.mark.parametrize("adapter", [CH340, OWN_USB])
def test_a_blank_board_is_flashed_after_a_build(desk, monkeypatch, adapter):
    board = desk.plug("tiny", adapter)
    assert setup_with_a_build(desk, board, monkeypatch, lambda: None).code == 0
    assert desk.responds(board)


def test_monitor_confirms_a_command_without_facts(desk):
    board = ready(desk, "tiny")
    assert desk.types("monitor", "REBOOT", "--port", board.cable.path).out == "REBOOT: ok\n"


# --- setup never flashes a board with pods ---


def test_a_board_that_gets_pods_during_the_build_is_not_flashed(desk, monkeypatch):
    board = ready(desk, "tiny")
    ended = setup_with_a_build(desk, board, monkeypatch, lambda: setattr(board.kube32, "pods", 1))
    assert (ended.code, board.downloads) == (4, 1) and "kubectl drain tiny" in ended.err


def test_the_garbage_of_a_rate_change_spoils_no_response(desk):
    board = ready(desk, "tiny", CH343, PLANE, pods=1)
    for _ in range(5):
        desk.types("link", "stop")
        desk.types("link", "start")
        assert_keeps_pods(desk, board)


def test_the_echo_of_a_new_tty_is_no_response(desk):
    board = ready(desk, "tiny", OWN_USB, PLANE, pods=1)
    for command in (lambda: assert_keeps_pods(desk, board), lambda: desk.types("monitor", "NET")):
        desk.types("link", "stop")
        board.cable.replug()
        desk.clock.sleep(3)
        command()
    assert "linkPorts=" in desk.transcript[-1]


@pytest.mark.parametrize(
    ("pattern", "replacement"),
    [
        (rb"K32_STATUS:(uptimeMs|pods|tls)=.*\n", b""),
        (rb"pods=10", b"pods=0"),
        (rb"K32_STATUS:node", b"\xfe32_STATUS:node"),
        (rb"K32_OK:STATUS", b"K32_ERR:STATUS: busy"),
        (rb"K32_OK:STATUS", b""),
    ],
)
def test_a_damaged_status_is_asked_for_again(desk, pattern, replacement):
    board = ready(desk, "tiny", CH340, PLANE, pods=10)
    desk.types("link", "stop")

    def damage(data):
        if b"K32_OK:STATUS" in data:
            board.cable.to_host = lambda data: data
        return re.sub(pattern, replacement, data)

    board.cable.to_host = damage
    assert_keeps_pods(desk, board)


def test_a_status_that_is_damaged_twice_in_the_same_way_is_not_believed(desk):
    board = ready(desk, "tiny", CH340, PLANE, pods=1)
    desk.types("link", "stop")
    responses = []

    def damage(data):
        responses.extend(re.findall(rb"K32_OK:STATUS", data))
        return re.sub(rb"K32_STATUS:(uptimeMs|pods|tls)", b"K3", data) if len(responses) < 2 else data

    board.cable.to_host = damage
    assert_keeps_pods(desk, board)


def test_a_status_that_stays_incomplete_is_an_error_that_names_flash(desk):
    board = ready(desk, "tiny", CH340, PLANE, pods=1)
    board.cable.to_host = lambda data: re.sub(rb"K32_STATUS:pods.*\n", b"", data)
    ended = desk.set_up(board, PLANE)
    assert (ended.code, board.downloads) == (4, 0) and "kube32-build flash" in ended.err


@pytest.mark.parametrize("command", ["flash", "flash --dry-run", "journal pull", "journal push"])
def test_a_board_that_runs_pods_is_reset_only_with_force(desk, tmp_path, command):
    board = ready(desk, "tiny", OWN_USB, PLANE, pods=2)
    file = tmp_path / "journal.img"
    if command == "journal push":
        file.write_bytes(journal(3))
    words = [*command.split(), *(["devkit", "--from", desk.image] if "flash" in command else [file])]
    ended = desk.types(*words)
    assert (ended.code, board.downloads) == (4, 0)
    assert "tiny runs 2 pods" in ended.err and "--force" in ended.err
    assert ("kube32-build update tiny" in ended.err) == ("flash" in command)
    assert desk.types(*words, "--force").code == 0
    assert board.downloads == 1


def test_a_board_that_runs_only_drivers_is_flashed_without_force(desk):
    board = ready(desk, "tiny", OWN_USB, PLANE, pods=2)
    board.kube32.drivers = 2
    assert desk.types("flash", "devkit", "--from", desk.image).code == 0
    assert board.downloads == 1


def test_erase_also_discards_the_pods(desk):
    board = ready(desk, "tiny", OWN_USB, PLANE, pods=1)
    assert desk.types("flash", "devkit", "--from", desk.image, "--erase").code == 0
    assert board.downloads == 1


@pytest.mark.parametrize("garbage", [b"\xfe", b"x"])
def test_a_board_that_is_left_at_the_rate_of_a_killed_link_is_not_blank(desk, monkeypatch, garbage):
    monkeypatch.setattr("tests.support.ports.bus.misread", lambda *_: garbage)
    board = ready(desk, "tiny", CP2102, PLANE, pods=1)
    board.cable.to_device = without_frames(TYPE.bye)
    desk.types("link", "stop")
    assert board.baud == LINK_LIMITS.fastest_baud
    desk.after(6.5, lambda: board.cable.vanish(2))
    assert_keeps_pods(desk, board)


@pytest.mark.parametrize(
    "other", [OtherFirmware(), OtherFirmware(b">>> ", echoes=True), OtherFirmware(b"21.5 C\r\n", 9600)]
)
def test_other_firmware_is_flashed(desk, other):
    assert desk.responds(ready(desk, "tiny", CH340, other=other))


@pytest.mark.parametrize("has_locations", [True, False])
@pytest.mark.parametrize("after_s", [0.5, 3, 4.9])
def test_a_board_with_pods_that_takes_the_port_of_a_silent_one_is_not_reset(tmp_path, has_locations, after_s):
    with desk_in(tmp_path, has_locations=has_locations) as desk:
        busy = ready(desk, "busy", CH340, pods=1)
        desk.types("link", "stop")
        new = desk.plug("new", CH340, other=OtherFirmware())
        desk.after(after_s, lambda: desk.bus.swap(busy.cable, new.cable))
        settings = dict(busy.kube32.settings)
        ended = desk.set_up(new)
        assert (busy.downloads, busy.kube32.settings) == (0, settings)
        assert desk.responds(new) if has_locations else "the right --port" in ended.err


# --- ports that vanish, and lose bytes ---


@pytest.mark.parametrize("delay_s", [0, 0.7, 1.4, 1.9, 2.1, 2.6])
def test_a_blank_chip_whose_port_keeps_vanishing_is_set_up(desk, delay_s):
    desk.plug("tiny", OWN_USB)
    desk.clock.sleep(delay_s)
    assert desk.types("setup", "devkit", "--usb", PLANE, "--from", desk.image).code == 0


def test_a_port_that_does_not_return_under_wsl_names_usbipd(desk, monkeypatch):
    monkeypatch.setattr("platform.release", lambda: "5.15.167.4-microsoft-standard-WSL2")
    board = desk.plug("tiny", OWN_USB)
    board.cable.vanish = lambda seconds: board.cable.unplug()
    ended = desk.set_up(board)
    assert ended.code == 6 and "usbipd attach --wsl --auto-attach" in ended.err


def test_a_bridge_that_damages_long_writes_gets_short_frames(desk):
    ready(desk, "tiny", CH343_ON_MACOS, PLANE)
    (link,) = links(desk)
    assert link["shortFrames"] and "WCH's driver" in link["problem"]


@pytest.mark.parametrize(("direction", "kind"), [("to_host", TYPE.welcome), ("to_device", TYPE.hello)])
def test_a_lost_frame_of_the_greeting_costs_under_3_s(desk, direction, kind):
    board = ready(desk, "tiny", CP2102, PLANE)
    desk.types("link", "stop")
    setattr(board.cable, direction, without_frames(kind))
    began = desk.clock.now
    assert "up at 921600 baud" in desk.types("link", "start").out
    assert desk.clock.now - began < 3


@pytest.mark.parametrize("garbage", [b"\xfe", b"x"])
def test_a_new_link_finds_a_board_at_the_rate_of_a_killed_one(desk, monkeypatch, garbage):
    monkeypatch.setattr("tests.support.ports.bus.misread", lambda *_: garbage)
    board = ready(desk, "tiny", CH340, PLANE)
    board.cable.to_device = without_frames(TYPE.bye)
    desk.types("link", "stop")
    assert "up at 460800 baud" in desk.types("link", "start").out


# --- a board is its MAC address ---


def test_a_symbolic_link_gets_the_checks_and_settings_of_its_port(desk, tmp_path):
    board = desk.plug("tiny", CH340, flash_in_package=True)
    cardputer = images.write(tmp_path / "cardputer", app_bytes=600, board="cardputer")
    ended = desk.types("flash", "cardputer", "--from", cardputer, "--port", board.cable.by_path)
    assert (ended.code, board.blocks) == (4, 0) and "USB-to-UART bridge" in ended.err
    assert desk.set_up(board, port=board.cable.by_path).code == 0
    assert board.largest_block == 256
    assert [(link["port"], link["mac"]) for link in links(desk)] == [
        (board.cable.by_path, board.mac.hex(":"))
    ]


def test_a_port_and_a_mac_address_must_agree(desk):
    board = desk.plug("tiny", CH340)
    ended = desk.types(
        "flash", "devkit", "--from", desk.image, "--port", board.cable.path, "--mac", "0" * 11 + "1"
    )
    assert (ended.code, board.blocks) == (4, 0) and "another board (f4:12:fa:00:00:01)" in ended.err


def as_070_wrote_them(desk):
    for file in desk.home.glob(".links/*/link.json"):
        stored = json.loads(file.read_text())
        file.write_text(json.dumps({name: stored[name] for name in ("port", "numbers", "server", "allow")}))


@pytest.mark.parametrize("records", ["current", "0.7.0"])
@pytest.mark.parametrize("reports_mac", [True, False])
@pytest.mark.parametrize("has_locations", [True, False])
def test_links_follow_boards_that_swap_their_numbers(tmp_path, has_locations, reports_mac, records):
    with desk_in(tmp_path, has_locations=has_locations) as desk:
        plane = ready(desk, "plane", CH340, PLANE, reports_mac=reports_mac)
        worker = ready(desk, "worker", CH340, reports_mac=reports_mac)
        desk.types("link", "stop")
        if records == "0.7.0":
            as_070_wrote_them(desk)
        desk.bus.swap(plane.cable, worker.cable)
        desk.types("link", "start")
        assert desk.responds(plane) and desk.responds(worker)
        (link,) = links(desk, "--port", plane.cable.path)
        assert (link["node"], link["role"]) == ("plane", "control-plane")
        assert link["mac"] == plane.mac.hex(":") * reports_mac

        desk.bus.swap(plane.cable, worker.cable)
        assert desk.within(40, lambda: desk.responds(plane) and desk.responds(worker))
        assert "node=worker" in desk.types("monitor", "STATUS", "--port", worker.cable.path).out


@pytest.mark.parametrize(("adapter", "opens"), [(CH340, 1), (CP2102, 0)])
def test_a_printer_that_gets_the_name_of_the_port_is_left_alone(desk, adapter, opens):
    board = ready(desk, "tiny", CH340, PLANE)
    board.cable.unplug()
    printer = desk.bus.plug(Printer(), adapter)
    assert printer.path == board.cable.path
    desk.clock.sleep(60)
    assert (printer.opens, printer.is_open, printer.device.received) == (opens, False, b"")
    assert ("shows no Kube32" in links(desk)[0]["problem"]) == bool(opens)
    board.cable.replug()
    assert desk.within(5, lambda: desk.responds(board)) and printer.opens == opens


def test_a_command_that_keeps_asking_does_not_delay_the_link(desk):
    board = ready(desk, "tiny", CH340, PLANE)
    desk.types("link", "stop")
    board.cable.to_host = lambda data: data.replace(b"K32_WAITING", b"")
    desk.types("link", "start")
    desk.types("monitor", "STATUS")
    assert desk.within(1, lambda: desk.responds(board))


def test_a_link_searches_other_ports_only_on_request(desk):
    board = ready(desk, "tiny", CH340, PLANE)
    board.cable.unplug()
    board.cable.socket, opens = "2-1", board.cable.opens
    board.cable.replug(board.cable.path + "7")
    desk.clock.sleep(30)
    assert board.cable.opens == opens
    remedy = re.search(r"run kube32-build (link start .*)", links(desk)[0]["problem"])[1]
    assert desk.types(*remedy.split()).code == 0 and desk.responds(board)
    assert [link["port"] for link in links(desk)] == [board.cable.path]


def test_a_board_that_replaces_another_gets_its_link_only_from_setup(desk):
    old = ready(desk, "old", CH340, PLANE)
    new = ready(desk, "new", CH340, PLANE)
    desk.types("link", "stop", "--forget", "--mac", new.mac.hex())
    old.cable.unplug()
    new.cable.replug(old.cable.path)
    desk.clock.sleep(5)
    assert "another board (node new, f4:12:fa:00:00:02)" in links(desk)[0]["problem"]
    assert not new.cable.is_open
    assert desk.set_up(new, PLANE).code == 0
    assert new.kube32.ports == old.kube32.ports and [link["node"] for link in links(desk)] == ["new"]


def test_a_reset_through_the_lines_reaches_a_linked_board(desk):
    for adapter in (CH340, OWN_USB):
        board = ready(desk, adapter.prefix.lower(), adapter, PLANE)
        starts = board.starts
        identity.reset(identity.select(mac=board.mac.hex()))
        desk.clock.sleep(3)
        assert (board.starts, board.downloads) == (starts + 1, 0) and desk.responds(board)
    with pytest.raises(UserError, match="no DTR and RTS"):
        identity.reset(identity.select("socket://unused.invalid:1"))


# --- messages ---


def test_only_a_board_without_a_cluster_is_told_to_join_one(desk):
    board = desk.plug("tiny", CH340)
    assert "To join it" in desk.types("flash", "devkit", "--from", desk.image).err
    assert desk.set_up(board).code == 0
    desk.types("link", "stop")
    assert "To join it" not in desk.types("flash", "devkit", "--from", desk.image).err


def test_a_control_plane_that_leaves_its_link_names_its_linked_workers(desk, monkeypatch):
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "")
    plane = ready(desk, "plane", CH340, PLANE)
    desk.url = f"https://127.0.0.1:{plane.kube32.main_port}"
    worker = ready(desk, "worker", CP2102)
    ended = desk.types("provision", "--wifi", "Home", "--port", plane.cable.path)
    assert ended.code == 0 and f"setup --wifi Home --port {worker.cable.path}" in ended.err


# --- the link's streams ---


def test_idle_connections_take_no_stream(desk):
    board = ready(desk, "tiny", OWN_USB)
    with ExitStack() as stack:
        for _ in range(100):
            stack.enter_context(socket.create_connection(("127.0.0.1", board.kube32.main_port)))
            desk.clock.sleep(0.01)
        assert links(desk)[0]["streams"] == 0 and desk.responds(board)


def test_local_clients_cannot_keep_the_board_from_its_control_plane(desk):
    board = ready(desk, "tiny", OWN_USB)
    with ExitStack() as stack:
        for _ in range(60):
            stack.enter_context(socket.create_connection(("127.0.0.1", board.kube32.main_port))).send(b"x")
            desk.clock.sleep(0.01)
        assert links(desk)[0]["streams"] == LINK_LIMITS.streams
        board.kube32.is_ready = False  # so it connects again
        assert desk.within(2, lambda: board.kube32.is_ready)
