"""kube32-build monitor and provision, against the console of an emulated board."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest
from kube32_build.device import monitor
from kube32_build.device.console import Console
from kube32_build.device.ports import Port
from tests.unit.build.device.conftest import Run, Usb
from tests.unit.build.device.scripted_board import SECRET, TOKEN, Board, running
from tests.unit.build.device.wires import TcpWire, connected

INVITATION = f"To join from another computer: kube32-sim join https://192.168.1.5:6443 --token {TOKEN}\n"


def test_a_board_answers_and_goes_on_as_it_was(run: Run, usb: Usb) -> None:
    """With control lines: opening a port carelessly would reset the board."""
    chip = running(Board())
    with pytest.warns(DeprecationWarning), connected(chip, "lines") as port:
        ended = run("monitor", "STATUS", "--json", "--port", port)
    assert json.loads(ended.out) == {"STATUS": {"node": "tiny", "version": "0.1.0", "state": "ready"}}
    assert (ended.code, chip.starts) == (0, 0)


def test_a_process_has_no_flash_whatever_is_connected(run: Run) -> None:
    ended = run("flash", "native", "--dry-run")
    assert ended.code == 2 and "native has no flash" in ended.err


def test_a_board_that_is_a_process_is_asked_and_told_at_its_unix_socket(run: Run, tmp_path: Path) -> None:
    """As `k32node --console PATH` makes one."""
    board = Board()
    wire = TcpWire(running(board), has_lines=False, at=tmp_path / "console")
    asked = run("monitor", "STATUS", "--json", "--port", wire.port)
    told = run(
        "provision", "https://192.168.1.5:6443", "--token", TOKEN, "--name", "tiny", "--port", wire.port
    )
    wire.cut()
    gone = run("monitor", "STATUS", "--port", wire.port)
    assert json.loads(asked.out)["STATUS"]["node"] == "tiny"
    assert (told.out, board.settings["TOKEN"]) == ("tiny: ready\n", TOKEN)
    assert (gone.code, gone.err) == (3, f"kube32-build: {wire.port} cannot be opened: Connection refused\n")


def test_a_unix_socket_may_have_a_path_of_any_length(run: Run, tmp_path: Path, monkeypatch) -> None:
    folder = tmp_path / ("deep" * 30)
    folder.mkdir()
    monkeypatch.chdir(folder)
    wire = TcpWire(running(Board()), has_lines=False, at=Path("console"))
    ended = run("monitor", "STATUS", "--port", folder / "console")
    wire.cut()
    assert "node=tiny" in ended.out, ended.err


def test_a_board_gets_its_network_and_its_cluster(
    run: Run, usb: Usb, monkeypatch: pytest.MonkeyPatch
) -> None:
    board = Board()
    usb.plug(running(board))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", SECRET)
    monkeypatch.setenv("KUBE32_TOKEN", TOKEN)
    ended = run("provision", "https://192.168.1.5:6443", "--wifi", "Home ??/ 😀", "--name", "tiny")
    assert (ended.code, ended.out) == (0, "tiny: ready\n")
    assert board.settings == {
        "WIFI": f"Home ??/ 😀:{SECRET}",
        "NAME": "tiny",
        "API": "https://192.168.1.5:6443",
        "TOKEN": TOKEN,
        "REBOOT": "",
    }


@pytest.mark.parametrize(
    ("printed", "expected"),
    [
        (INVITATION, {"API": "https://192.168.1.5:6443", "TOKEN": TOKEN}),
        (
            f"k32node --name tiny --join http://192.168.1.5:6480 --token {TOKEN}\n",
            {"NAME": "tiny", "API": "http://192.168.1.5:6480", "TOKEN": TOKEN},
        ),
    ],
    ids=["kube32-sim invite", "kube32-cli node add"],
)
def test_an_invitation_comes_through_a_pipe(
    run: Run,
    usb: Usb,
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    printed: str,
    expected: dict[str, str],
) -> None:
    board = Board()
    usb.plug(running(board))
    (tmp_path / "printed").write_text(printed)
    with (tmp_path / "printed").open() as piped:
        monkeypatch.setattr("sys.stdin", piped)
        ended = run("provision", "-")
    assert ended.code == 0, ended.err
    assert board.settings == expected | {"REBOOT": ""}
    assert TOKEN not in ended.out + ended.err


def test_boards_of_the_public_kube32_understand_it_too(
    run: Run, usb: Usb, monkeypatch: pytest.MonkeyPatch
) -> None:
    board = Board(is_old=True)
    usb.plug(running(board))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "password")
    assert run("provision", "--wifi", "Home", "--name", "tiny").code == 0
    assert board.settings["WIFI"] == "Home:password"
    assert run("monitor", "STATUS").out == "node=tiny\nversion=1.0 b\nuptime_ms=7\n"


@pytest.mark.parametrize(
    ("words", "code", "sentence"),
    [
        (("--name", "Tiny"), 2, 'invalid node name "Tiny"'),
        (("--wifi", "Other", "--name", "Küche"), 2, 'invalid node name "Küche"'),
        (("--name", "a" * 53), 2, "use at most 52"),
        (("--name", "refused"), 4, "the board rejected NAME: a name has lower case letters"),
        (("https://[::1:6443", "--token", "a.b"), 2, "is not the address of a control plane"),
        (("https://x:65536", "--token", "a.b"), 2, "is not the address of a control plane"),
        (("https://x", "--token", "a. b"), 2, "invalid token: use the one"),
        (("https://x", "--token", "ab"), 2, "invalid token: use the one"),
        (("https://x", "--token", "a." + "b" * 250), 2, "the TOKEN setting exceeds the console's line limit"),
        (
            ("--name", "a\nK32_CMD:ROLE:x"),
            2,
            "the name, URL or token contains a character that cannot be sent",
        ),
        (("--wifi", "a:b", "--name", "tiny"), 4, "firmware cannot store"),
        (("--wifi", "x" * 33), 2, "or more than 32 bytes"),
        (("ftp://x", "--token", "t"), 2, '"ftp://x" is not the address of a control plane'),
        (("https://x",), 2, "must be given together; kube32-sim invite prints both"),
        ((), 2, "no settings were given"),
    ],
)
def test_what_a_board_cannot_take_is_refused(
    run: Run, usb: Usb, monkeypatch: pytest.MonkeyPatch, words: tuple[str, ...], code: int, sentence: str
) -> None:
    board = Board()
    usb.plug(running(board))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "")
    ended = run("provision", *words)
    assert (ended.code, sentence in ended.err) == (code, True), ended.err
    assert board.settings == {}


def test_a_port_with_something_else_is_said_to_have_no_kube32(
    run: Run, usb: Usb, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0.2)
    usb.plug(running(lambda line: "ok\r\n"))
    ended = run("provision", "--name", "tiny")
    assert ended.code == 4
    assert "the board is not responding on its console. If it does not run Kube32 yet" in ended.err


def test_the_monitor_shows_no_control_characters(run: Run, usb: Usb) -> None:
    chip = running(Board())
    chip.firmware = lambda line: "\x1b[2Jred\x1b]0;title\x07\r\n"
    usb.plug(chip)
    chip.send(b"\x1b[31mhello\r\n")
    ended = run("monitor", "--seconds", "1")
    assert ended.code == 0
    assert "\x1b" not in ended.out


def test_an_unfinished_line_is_shown_after_a_pause_and_at_the_end(monkeypatch) -> None:
    chunks, shown = [b"Wait", b"", b"ing", b"", b"", b"", b"next\n", b"last words"], []
    follower = monitor.Follower(Port("test"), shown.append, lambda line: [])

    def read_for_a_second(_):
        if len(chunks) == 1:
            follower.stop()
        return chunks.pop(0)

    console = Console(Port("test"), SimpleNamespace(in_waiting=0, read=read_for_a_second))
    monkeypatch.setattr(monitor, "time", SimpleNamespace(monotonic=lambda: -len(chunks)))
    follower._follow(console)
    assert shown == ["Waiting", "next", "last words"]


@pytest.mark.parametrize(
    ("typed", "is_checked", "sent"),
    [
        ("NAME:kitchen", True, ["K32_CMD:SET:29c2f009:NAME:kitchen"]),
        ("K32_CMD:NAME:kitchen", False, ["K32_CMD:NAME:kitchen"]),
        ("REBOOT:force", True, ["K32_CMD:REBOOT:force"]),
        ("ROLE:worker", True, []),
    ],
)
def test_a_typed_setting_gets_a_checksum_and_a_typed_role_is_not_sent(typed, is_checked, sent) -> None:
    lines, shown = [], []
    follower = monitor.Follower(Port("test"), shown.append, lambda line: [])
    follower._console = SimpleNamespace(send=lines.append)
    follower.send(typed, checks_settings=is_checked)
    assert lines == sent and ("--change-role" in "".join(shown)) == (not sent)


class Chunks:
    """A serial device that delivers one chunk after each command."""

    in_waiting = 0

    def __init__(self, *chunks):
        self.chunks, self.ready = list(chunks), b""

    def write(self, _):
        self.ready += self.chunks.pop(0)

    def read(self, _):
        data, self.ready = self.ready, b""
        return data


HEAD, TAIL = b"K32_STATUS:node=tiny\nK32_STATUS:state=joining\n", b"K32_STATUS:mac=01\nK32_OK:STATUS\n"


@pytest.mark.parametrize(
    "chunks",
    [(HEAD, TAIL), (HEAD + TAIL + HEAD, TAIL), (HEAD + b"K32_STATUS:uptimeMs=9\n", HEAD + TAIL)],
    ids=["timeout", "behind another answer", "reset"],
)
def test_an_answer_that_spans_two_commands_is_complete(chunks):
    board = Console(Port("fake"), Chunks(*chunks))
    board.ask("STATUS", 0.2)
    assert board.ask("STATUS", 60).facts == {"node": "tiny", "state": "joining", "mac": "01"}
