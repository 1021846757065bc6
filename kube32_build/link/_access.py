"""Where a board's connection may go. Only this computer's records decide that, because a board can claim anything."""

import asyncio
from contextlib import suppress

from kube32.console.errors import UserError
from kube32.formats.link_frames import NAMES, PURPOSE
from kube32.net import local_kubelets
from kube32_build.link import control, records
from kube32_build.link.records import Record, address


async def destination(record: Record, host: str, port: int, purpose: int) -> tuple[str, int] | None:
    """None if it is refused. Whatever a worker asks for, it gets its control plane."""
    if record.server:
        return address(record.server)
    if (host.lower(), port) in map(address, record.allow):
        return host, port
    claims_kubelet = purpose == PURPOSE.kubelet and host == NAMES.address
    if claims_kubelet and await _is_kubelet(record.main_port, port):
        return host, port
    return None


async def _is_kubelet(api_port: int, port: int) -> bool:
    """Whether a running worker of the control plane at `api_port` has this port."""
    if local_kubelets.is_registered(api_port, port):
        return True
    return await asyncio.to_thread(_is_of_linked_board, api_port, port)


def _is_of_linked_board(api_port: int, port: int) -> bool:
    """While a board is unplugged, another program may have its port."""
    for folder in records.folders():
        with suppress(UserError):
            worker = records.read(folder)
            if worker is None or not worker.server:
                continue
            has_ports = (address(worker.server)[1], worker.main_port) == (api_port, port)
            if has_ports and port in control.status(worker).get("listening", ()):
                return True
    return False
