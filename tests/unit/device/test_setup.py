"""What kube32-build setup detects, asks and refuses before it changes anything. No cluster exists here."""

import io
import shutil

import pytest
from kube32_build import boards
from tests.unit.device.chip import Mode
from tests.unit.device.conftest import new_chip


@pytest.fixture
def refused(run, usb, tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "short")  # the last check before the build
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)

    def refused(*words, typed=None, code=2, **hardware):
        keyboard = io.StringIO(typed)
        keyboard.isatty = lambda: typed is not None
        monkeypatch.setattr("sys.stdin", keyboard)
        chip = new_chip(**hardware)
        ended = run("setup", "--wifi", "Home", "--port", usb.plug(chip), *words)
        assert (ended.code, chip.blocks) == (code, 0), ended.err
        assert chip.mode != Mode.STUB or "chip_id" in hardware  # only the S3's reset is emulated
        assert not (tmp_path / ".kube32").exists()
        return ended.err

    return refused


@pytest.mark.parametrize(
    ("flash_mb", "psram_mb", "board"),
    [(8, 0, "cardputer"), (8, 2, "devkit"), (8, 8, "devkit-octal"), (32, 16, "devkit-octal")],
)
def test_the_hardware_decides_the_board(refused, flash_mb, psram_mb, board):
    said = refused(flash_bytes=flash_mb << 20, psram_mb=psram_mb)
    assert f"using {board} (" in said and "add --yes to create the cluster" in said
    assert ("--plain to enable the plaintext listener" in said) == (board == "cardputer")


def test_yes_is_no_consent_to_plaintext(refused):
    said = refused("--yes")
    assert "anyone on the network can read" in said and "add --plain" in said


@pytest.mark.parametrize(("typed", "end"), [("y\n\n", "cancelled"), ("y\ny\n", "a Wi-Fi password has")])
def test_a_terminal_is_asked_and_the_default_is_no(refused, typed, end):
    said = refused(typed=typed)
    assert "Enable the plaintext listener?" in said and end in said


@pytest.mark.parametrize(("typed", "end"), [(None, "setup attic|devkit"), ("attic\nn\n", "using attic")])
def test_boards_with_the_same_hardware_are_a_question(refused, tmp_path, monkeypatch, typed, end):
    shutil.copy(boards.FOLDER / "devkit.yaml", tmp_path / "attic.yaml")
    monkeypatch.setenv("KUBE32_BOARDS", str(tmp_path))
    assert end in refused(typed=typed, psram_mb=2)


@pytest.mark.parametrize(
    ("words", "hardware", "code", "message"),
    [
        ((), {"chip_id": 5}, 4, "no board fits this hardware (esp32c3"),
        ((), {"flash_bytes": 4 << 20}, 4, "4 MB of flash"),
        ((), {"secure_boot": True}, 4, "secure boot"),
        (("devkit",), {"psram_mb": 8}, 4, "use the board devkit-octal"),
        (("--name", "Küche"), {}, 2, "invalid node name"),
        (("--address", "https://desk:1"), {}, 2, "without a port"),
        (("--control-plane",), {}, 4, "this board has no PSRAM"),
        (("--control-plane", "--address", "desk"), {}, 2, "apply to a worker"),
        (("--context", "lab"), {}, 2, "no such file"),
    ],
)
def test_refusals(refused, words, hardware, code, message):
    assert message in refused(*words, code=code, **hardware)
