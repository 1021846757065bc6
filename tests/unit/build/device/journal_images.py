"""The content of a board's journal partition."""

from kube32.contract import K32L, limits_for
from kube32.formats.k32l import Geometry
from kube32.store.flash_log import FlashLog
from kube32.store.flash_memory import MemoryFlash
from kube32.store.recovery import Write


def journal(writes: int) -> bytes:
    """A board's journal after so many writes."""
    limits = limits_for("board")
    flash = MemoryFlash(Geometry(limits.journal_bytes // K32L.sector_bytes))
    log = FlashLog.open(flash, live_bytes=limits.journal_live_bytes, record_bytes=70_000, revision_block=16)
    for number in range(writes):
        log.commit([Write(b"/registry/configmaps/default/a", b"{}", log.next_revision + number)])
    return flash.read(0, flash.geometry.size)
