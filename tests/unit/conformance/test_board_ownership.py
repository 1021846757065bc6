"""Which boards kube32-build conformance refuses, and what it keeps of a board's console."""

from types import SimpleNamespace

import pytest
from kube32_build.conformance import ownership
from kube32_build.conformance.logbook import Logbook
from kube32_build.device import journals

from kube32.contract import text
from kube32.formats.k32l import Geometry
from kube32.store.flash_log import FlashLog
from kube32.store.flash_memory import MemoryFlash
from kube32.store.recovery import Write

IDLE = {"node": "shed", "role": "worker", "state": text.board.no_server()}
JOINED = {"node": "shed", "role": "worker", "state": "ready", "tls": "on", "pods": "2"}


@pytest.mark.parametrize(
    ("status", "owner"),
    [
        ({}, ""),
        (IDLE, ""),
        (JOINED, "belongs to a cluster, as node shed, and runs 2 pod(s)"),
        ({**IDLE, "role": "control-plane"}, "is the control plane of a cluster, as node shed"),
        ({**JOINED, "node": ownership.NODE_NAME, "link": "usb"}, ""),
        (
            {**JOINED, "node": ownership.NODE_NAME, "pods": "0"},
            "belongs to a cluster, as node conformance-board",
        ),
    ],
)
def test_only_an_unused_board_or_that_of_an_earlier_run_is_free(status, owner):
    assert ownership.owner_of(status) == owner


@pytest.mark.parametrize(
    ("written", "content"), [(0, ""), (16, ""), (200, "may hold files, in its partition vfs")]
)
def test_a_file_system_with_content_belongs_to_somebody(monkeypatch, written, content):
    partition = SimpleNamespace(name="vfs", type=1, subtype=0x81, offset=0, size=8192)
    monkeypatch.setattr(journals, "layout", lambda loader: [partition])
    loader = SimpleNamespace(read=lambda offset, size: bytes(written).ljust(size, b"\xff"))
    assert ownership.content_of(loader) == content


def test_a_tested_board_that_has_got_other_firmware_belongs_to_somebody(monkeypatch):
    files = SimpleNamespace(name="vfs", type=1, subtype=0x81, offset=0, size=8192)
    journal = SimpleNamespace(name="journal", type=1, subtype=0x40, offset=8192, size=8192)
    loader = SimpleNamespace(read=lambda offset, size: bytes(size))
    monkeypatch.setattr(journals, "layout", lambda loader: [files, journal])
    assert ownership.content_of(loader, was_tested=True) == ""
    monkeypatch.setattr(journals, "layout", lambda loader: [files])
    assert ownership.content_of(loader, was_tested=True) == "may hold files, in its partition vfs"


def test_a_journal_belongs_to_somebody_once_it_has_an_object(monkeypatch):
    flash = MemoryFlash(Geometry(64))
    log = FlashLog.open(flash, live_bytes=1 << 16, record_bytes=1024, revision_block=16)
    partition = SimpleNamespace(name="journal", type=1, subtype=0x40, offset=0, size=flash.geometry.size)
    monkeypatch.setattr(journals, "layout", lambda loader: [partition])
    assert journals.revision(flash.read(0, partition.size)) and ownership.content_of(flash) == ""
    log.commit([Write(b"/registry/configmaps/default/a", b"{}", log.next_revision)])
    assert ownership.content_of(flash) == "holds the objects of a cluster"


def test_the_logbook_follows_a_rotated_log_and_keeps_the_least_memory_of_all_boots(tmp_path):
    logbook, log = Logbook(tmp_path / "report.xml"), tmp_path / "log.txt"
    log.write_text("first line\n")
    assert logbook.read(log, "one") == "first line\n"
    (tmp_path / "log.txt.1").write_text("first line\nBacktrace: 0x1:0x2\n")
    log.write_text("boot\n")
    assert logbook.read(log, "two") == "Backtrace: 0x1:0x2\nboot\n"
    for free in (700, 900):
        logbook.note_memory({"internalLeastFreeBytes": str(free)}, {"main": f"stackFreeBytes {free} 5 ms"})
    logbook.write(lambda line: ["0x1 loop"])
    assert logbook.crash_file.read_text() == "Backtrace: 0x1:0x2\n    0x1 loop\n"
    assert logbook.memory_file.read_text().count("700") == 2
