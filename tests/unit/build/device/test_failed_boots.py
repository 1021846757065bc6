"""Each command that reads the console names why a board does not boot."""

import json

import pytest
from kube32_build.device import monitor, provisioning
from kube32_build.device.diagnosis import Diagnosis
from tests.unit.build.device.chip import Mode
from tests.unit.build.device.scripted_board import TOKEN, Board, running

from kube32.contract import text

BACKTRACE = "Backtrace: 0x4037f8f9:0x3fceb1f0 0x4037f8c1:0x3fceb210"
RESET = "rst:0xc (RTC_SW_CPU_RST),boot:0x8 (SPI_FAST_FLASH_BOOT)"
BOOT = f"""{RESET}
I (400) wifi: connected with Attic, 192.168.1.7
E (486) cpu_start: External RAM failed memory test!
abort() was called at PC 0x4200432e on core 0
{BACKTRACE}
"""
PROVISION = ("provision", "https://192.168.1.5:6443", "--token", TOKEN, "--wait", "3600")


@pytest.fixture
def looping(usb, monkeypatch):
    """Only the recognition of the loop ends a command within the test's time limit."""
    for module in (monitor, provisioning):
        monkeypatch.setattr(module, "ANSWER_S", 3600)
    chip = running(lambda line: BOOT * 5)
    usb.plug(chip)
    return chip


@pytest.mark.parametrize(("command", "code"), [(PROVISION, 4), (("monitor", "STATUS"), 4), (("flash",), 6)])
def test_a_boot_loop_ends_a_command_with_its_cause(run, looping, firmware, command, code):
    if command == ("flash",):
        looping.mode = Mode.ROM
        command += ("cardputer", "--from", str(firmware), "--wait", "3600")
    ended = run(*command)
    assert ended.code == code
    assert "restarts in a loop; the PSRAM does not work" in ended.err and BACKTRACE in ended.err


def test_the_report_of_a_boot_loop_has_the_evidence_and_nothing_private(run, looping, tmp_path):
    file = tmp_path / "report.json"
    assert run("report", str(file)).code == 4
    report = json.loads(file.read_text())
    assert "PSRAM" in report["cause"] and BACKTRACE in report["console"] and report["incomplete"]
    assert "Attic" not in file.read_text() and "192.168" not in file.read_text()


def test_a_safe_boot_after_brownouts_is_named(run, usb, tmp_path, monkeypatch):
    monkeypatch.setattr(provisioning, "CONFIRM_S", 0)
    public = {"version": "0.7.0", "reason": "waiting", "reset": "brownout", "networkState": "connecting"}
    facts = public | {"node": "tiny", "state": text.board.safe(count=3), "mac": "240158123456"}
    status = "".join(f"K32_STATUS:{name}={value}\n" for name, value in facts.items()) + "K32_OK:STATUS\n"
    usb.plug(running(lambda line: status if line == "K32_CMD:STATUS" else Board()(line)))
    ended = run(*PROVISION)
    assert ended.code == 6 and "stronger supply" in ended.err
    file = tmp_path / "report.json"
    assert run("report", str(file)).code == 0
    report = json.loads(file.read_text())
    assert report["board"]["STATUS"] == public and report["safeBoot"] and "brownout" in report["cause"]


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("E BOD: Brownout detector was triggered", "brownout"),
        ("Guru Meditation Error: Core  1 panic'ed (LoadProhibited). Exception was unhandled.", "has crashed"),
        ("E (116) quad_psram: PSRAM chip is not connected, or wrong PSRAM line mode", "quad or octal"),
        ("invalid header: 0xffffffff", "flash_mode: dio"),
    ],
)
def test_a_cause_is_printed_once_and_a_board_that_responds_is_not_in_a_loop(line, cause):
    diagnosis = Diagnosis((said := []).append)
    for each in (RESET, line, "K32_OK:STATUS") * 10:
        diagnosis.read(each)
    assert len(said) == 1 and cause in said[0]


def test_a_report_is_written_without_a_port(run, usb, tmp_path):
    file = tmp_path / "report.json"
    assert run("report", file).code == 3
    report = json.loads(file.read_text())
    assert "serial port was not found" in report["cause"] and report["computer"] and report["incomplete"]
