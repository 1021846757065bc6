"""What kube32-build setup detects, asks and refuses before it changes anything. No cluster exists here."""

import io
import shutil

import pytest
from tests.unit.build.device import images
from tests.unit.build.device.chip import Mode
from tests.unit.build.device.conftest import new_chip

from kube32.boards import catalog

CP210X = 0x10C4


@pytest.fixture
def refused(run, usb, tmp_path, monkeypatch, three_boards, can_build):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "short")  # the last check before the build
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)

    def refused(*words, typed=None, code=2, vendor=0x303A, **hardware):
        keyboard = io.StringIO(typed)
        keyboard.isatty = lambda: typed is not None
        monkeypatch.setattr("sys.stdin", keyboard)
        chip = new_chip(**hardware)
        ended = run("setup", "--wifi", "Home", "--port", usb.plug(chip, vendor), *words)
        assert (ended.code, chip.blocks) == (code, 0), ended.err
        assert chip.mode != Mode.STUB or "chip_id" in hardware  # only the S3's reset is emulated
        assert not (tmp_path / ".kube32").exists()
        return ended.err

    return refused


@pytest.mark.parametrize(
    ("flash_mb", "psram_mb", "board"),
    [(8, 2, "devkit"), (8, 8, "devkit-octal"), (32, 16, "devkit-octal")],
)
def test_the_hardware_narrows_the_choice_of_boards(refused, flash_mb, psram_mb, board):
    hardware = {"flash_bytes": flash_mb << 20, "psram_mb": psram_mb}
    assert f"specify the board: kube32-build setup {board}. " in refused(**hardware)
    said = refused(board, **hardware)
    assert f"using {board} (" in said and "add --yes to create the cluster" in said
    assert "--plain" not in said


PLAIN_BOARD = """\
name: Any board
chip: esp32s3
network: wifi
flash_bytes: 8388608
psram_bytes: 0
heap_bytes: 315000
interpreter: flash
"""


@pytest.mark.parametrize(
    ("hardware", "choices"),
    [
        ({"flash_in_package": True}, "cardputer|devkit"),
        ({"flash_in_package": True, "vendor": CP210X}, "devkit"),
        ({}, "devkit"),
        ({"flash_bytes": 16 << 20}, "devkit"),
    ],
)
def test_a_chip_without_psram_is_never_guessed(refused, hardware, choices):
    said = refused("--yes", "--plain", **hardware)
    assert f"specify the board: kube32-build setup {choices}. " in said and "using" not in said


@pytest.mark.parametrize("board", ["cardputer", "devkit"])
def test_a_terminal_is_asked_for_the_board_without_a_default(refused, board):
    said = refused(typed=f"\n{board}\nn\n", flash_in_package=True)
    assert said.count("Which board is this?") == 2 and f"using {board} (" in said


def test_a_board_that_drives_no_pin_is_offered_for_unknown_ones(refused, tmp_path, monkeypatch):
    (tmp_path / "any.yaml").write_text(PLAIN_BOARD)
    monkeypatch.setenv("KUBE32_BOARDS", str(tmp_path))
    assert "setup any|devkit. For a board that is not listed, choose any, which drives no pin" in refused()


def test_an_archive_names_its_board_unless_the_chip_rules_that_out(refused, tmp_path):
    archive = images.archive(tmp_path / "release", "cardputer")
    said = refused("--from", archive, flash_in_package=True)
    assert "using cardputer (" in said and "plaintext" not in said
    assert "no flash in its package, unlike the chip of cardputer" in refused("--from", archive, code=4)
    said = refused("cardputer", "--from", archive)
    assert "warning: this chip has no flash in its package" in said and "using cardputer (" in said


def test_a_board_without_psram_uses_plaintext_only_on_request(refused):
    assert "plain" not in refused("cardputer").replace("explain", "")
    assert "anyone on the network can read" in refused("cardputer", "--plain")


@pytest.mark.parametrize(("typed", "end"), [("\n", "cancelled"), ("y\n", "a Wi-Fi password must have")])
def test_a_terminal_is_asked_and_the_default_is_no(refused, typed, end):
    said = refused("cardputer", typed=typed)
    assert "open it to your network?" in said and end in said


@pytest.mark.parametrize(("typed", "end"), [(None, "setup attic|devkit"), ("attic\nn\n", "using attic")])
def test_boards_with_the_same_hardware_are_a_question(refused, tmp_path, monkeypatch, typed, end):
    shutil.copy(catalog.FOLDER / "devkit.yaml", tmp_path / "attic.yaml")
    monkeypatch.setenv("KUBE32_BOARDS", str(tmp_path))
    assert end in refused(typed=typed, psram_mb=2)


@pytest.mark.parametrize(
    ("words", "hardware", "code", "message"),
    [
        ((), {"chip_id": 5}, 4, "no board definition matches this hardware (esp32c3"),
        ((), {"flash_bytes": 4 << 20}, 4, "4 MB of flash"),
        ((), {"secure_boot": True}, 4, "secure boot"),
        (("devkit",), {"psram_mb": 8}, 4, "use the board devkit-octal"),
        (("--name", "Küche"), {}, 2, "invalid node name"),
        (("--address", "https://desk:1"), {}, 2, "without a port"),
        (("devkit", "--control-plane"), {}, 4, "this board cannot be a control plane: it has no PSRAM"),
        (("cardputer",), {"vendor": CP210X}, 4, "only on the chip's USB port: use the board devkit"),
        (("--control-plane", "--address", "desk"), {}, 2, "apply to a worker"),
        (("--context", "lab"), {}, 2, "no such file"),
    ],
)
def test_refusals(refused, words, hardware, code, message):
    assert message in refused(*words, code=code, **hardware)
