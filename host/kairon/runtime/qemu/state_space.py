"""The disk space of a saved VM state: how much it can take, and how to release that of a failed save."""

import asyncio
import errno
import os
import re
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kairon.runtime import space
from kairon.runtime.errors import VmmFault, disk_faults
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.records import Hardware

# Video memory, firmware and the state of devices.
_DEVICES = 24 << 20
_METADATA = 2 << 20
_RELEASE_S = 600.0
_ATTEMPTS = 600


def _largest(hardware: Hardware) -> int:
    """QEMU adds 8 bytes to each page."""
    return ((hardware.memory_mib + sum(hardware.plugged_memory_mib)) << 20) * 513 // 512 + _DEVICES


def estimate(hardware: Hardware, pid: int) -> int:
    """An upper bound in bytes. A page that the guest has never written takes only those 8 bytes."""
    try:
        status = Path(f"/proc/{pid}/status").read_text(encoding="utf-8", errors="replace")
    except OSError:
        status = ""
    sizes = re.findall(r"^(?:RssAnon|RssShmem|VmSwap|HugetlbPages):\s*(\d+) kB", status, re.MULTILINE)
    largest = _largest(hardware)
    return min(largest, sum(map(int, sizes)) * 1024 + largest // 512) if sizes else largest


@contextmanager
def reserved(disk: Path, size: int) -> Iterator[None]:
    """Wraps a save into `disk`. It holds some space back, because `release` must first write the disk's metadata."""
    if not disk.is_file():
        yield
        return
    with (
        space.reserved(disk.parent, size, "the VM state"),
        disk_faults(disk.parent),
        tempfile.TemporaryFile(dir=disk.parent) as held_back,
    ):
        os.posix_fallocate(held_back.fileno(), 0, _METADATA)
        yield


async def release(monitor: Monitor, node: str, hardware: Hardware) -> None:
    """Frees what a failed save has written to the qcow2 disk `node`. The guest must be paused.

    qcow2 keeps the state beyond the end of the disk, from the next L2 table on, where no discard reaches it.
    Shrinking the disk discards what it cuts off, so the disk grows over the state and shrinks back.
    """
    nodes = await monitor.ask("query-named-block-nodes", flat=True)
    image = next(one["image"] for one in nodes if one["node-name"] == node)
    size, table_span = image["virtual-size"], image["cluster-size"] ** 2 // 8
    end = size + -size % table_span + _largest(hardware)
    for new_size in (end + -end % image["cluster-size"], size):
        await _resize(monitor, node, new_size)


async def _resize(monitor: Monitor, node: str, size: int) -> None:
    """Retries while the file system is full, because the guest must get its disk back at the former size."""
    for left in reversed(range(_ATTEMPTS)):
        try:
            await monitor.give("block_resize", {"node-name": node, "size": size}, _RELEASE_S)
            return
        except VmmFault as error:
            if not left or os.strerror(errno.ENOSPC) not in str(error):
                raise
        await asyncio.sleep(1)
