"""Adds vCPUs, memory and volume capacity to an existing machine. The caller holds the machine's lock."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from kairon.runtime.errors import Conflict, NotFound, disk_faults
from kairon.runtime.held import Held

_SECTOR = 512


async def add_vcpus(held: Held, more: int) -> int:
    """Returns the new number of vCPUs. Raises Conflict above `max_vcpus`."""
    hardware, most = held.record.hardware, held.record.request.max_vcpus or held.record.request.vcpus
    now = hardware.vcpus + hardware.plugged_vcpus
    if now + more > most:
        raise Conflict(
            f"adding {more} vCPU(s) to {now} would exceed max_vcpus ({most}), "
            "which spec.resources.maxCpu sets at creation"
        )
    await held.live.plug(vcpus=more)
    hardware.plugged_vcpus += more
    held.write()
    return now + more


async def add_memory(held: Held, more: int) -> int:
    """Returns the new memory size in MiB. Raises Conflict above `max_memory_mib`."""
    hardware = held.record.hardware
    most = held.record.request.max_memory_mib or held.record.request.memory_mib
    now = hardware.memory_mib + sum(hardware.plugged_memory_mib)
    if now + more > most:
        raise Conflict(
            f"adding {more} MiB to {now} MiB would exceed max_memory_mib ({most}), "
            "which spec.resources.maxMemory sets at creation"
        )
    await held.live.plug(memory_mib=more)
    hardware.plugged_memory_mib.append(more)
    held.write()
    return now + more


@asynccontextmanager
async def as_saved(held: Held, tag: str) -> AsyncIterator[None]:
    """Wraps the start from a saved state, whose guest knows only the hardware that it had then.

    Later additions are left out of the start and hot-plugged again, so that the guest is notified of them.
    """
    hardware, saved = held.record.hardware, held.record.saved_hardware.get(tag)
    vcpus, dimms = hardware.plugged_vcpus, hardware.plugged_memory_mib
    if saved is not None:
        hardware.plugged_vcpus, hardware.plugged_memory_mib = saved.vcpus, dimms[: saved.dimms]
    try:
        yield
    except BaseException:
        if held.guest is None:
            hardware.plugged_vcpus, hardware.plugged_memory_mib = vcpus, dimms
        raise
    if vcpus > hardware.plugged_vcpus:
        await add_vcpus(held, vcpus - hardware.plugged_vcpus)
    for mib in dimms[len(hardware.plugged_memory_mib) :]:
        await add_memory(held, mib)


async def expand_volume(held: Held, name: str, size: int) -> None:
    """Enlarges a raw volume to `size` bytes, rounded up to a sector. A larger volume is left unchanged."""
    disk = next(
        (d for d in held.record.hardware.disks if (d.name, d.kind, d.format) == (name, "volume", "raw")),
        None,
    )
    if disk is None:
        raise NotFound(
            f"machine {held.record.request.name} has no raw volume {name}; "
            "only volumes in raw format can be expanded"
        )
    size += -size % _SECTOR
    with disk_faults(Path(disk.path)):
        if size <= (await asyncio.to_thread(os.stat, disk.path)).st_size:
            return
        if held.guest is None:
            os.truncate(disk.path, size)
        else:
            await held.guest.resize(disk, size)
