"""Which of the shipped boards setup offers for a chip, and when it chooses without asking."""

import pytest
from tests.unit.build.device.conftest import new_chip

ESPRESSIF, CP210X = 0x303A, 0x10C4


@pytest.fixture
def setup(run, usb, tmp_path, monkeypatch, can_build):
    """Runs setup without a terminal, up to its first question."""
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "correct horse")
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)

    def setup(vendor=ESPRESSIF, flash_mb=8, **hardware):
        chip = new_chip(flash_bytes=flash_mb << 20, **hardware)
        ended = run("setup", "--wifi", "Home", "--port", usb.plug(chip, vendor))
        assert ended.code != 0 and chip.blocks == 0
        return ended.err

    return setup


@pytest.mark.parametrize(
    ("hardware", "choices", "safe"),
    [
        ({"flash_in_package": True}, "atoms3-lite|cardputer|devkit|generic-s3", "generic-s3"),
        ({}, "devkit|generic-s3", "generic-s3"),
        ({"psram_mb": 2}, "devkit|generic-s3", "generic-s3"),
        ({"psram_mb": 8, "flash_mb": 16}, "devkit-octal|n16r8|xiao-s3", "n16r8"),
        ({"psram_mb": 8}, "devkit-octal|xiao-s3", ""),
        ({"psram_mb": 8, "vendor": CP210X}, "devkit-octal", ""),
    ],
)
def test_a_board_that_drives_pins_is_never_guessed(setup, hardware, choices, safe):
    otherwise = f"choose {safe}, which drives no pin" if safe else "needs its own board file"
    said = setup(**hardware)
    assert f"kube32-build setup {choices}. " in said and otherwise in said


@pytest.mark.parametrize("psram_mb", [0, 2])
def test_4_mb_of_flash_get_the_generic_worker(setup, psram_mb):
    assert "using generic-s3-4mb (" in setup(flash_mb=4, psram_mb=psram_mb)
