"""What QEMU does for sandboxes: saving and loading a template's state, and connections to a guest's ports."""

import asyncio
import re
import secrets
import shutil
import socket
from pathlib import Path

from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.vmm import ENDED
from kube32.system.disk import atomic_file

# The proxy's addresses. A random one of them is hard to guess.
_PROXY_NETWORK = "127.32"
_PROXY_FORWARD = re.compile(rf"TCP\[HOST_FORWARD\] +\d+ +({re.escape(_PROXY_NETWORK)}\.\S+) +(\d+) ")
_STATE_TIMEOUT_S = 600
STATE = "state"


def copy(file: Path, folder: Path) -> Path:
    """Copies a disk into `folder`, durably, and returns its new path."""
    with file.open("rb") as source, atomic_file(folder / file.name) as target:
        shutil.copyfileobj(source, target)
    return folder / file.name


async def save_state(monitor: Monitor, folder: Path, file: Path) -> None:
    """Writes a paused guest's migration stream to `file`. A socket carries it: `file:` URIs need QEMU 8.2."""
    loop, path = asyncio.get_running_loop(), str(folder / "state.sock")
    await monitor.ask("migrate-set-parameters", max_bandwidth=1 << 40)
    with socket.create_server(path, family=socket.AF_UNIX) as listener, atomic_file(file) as output:
        listener.setblocking(False)
        await monitor.ask("migrate", uri=f"unix:{path}")
        async with asyncio.timeout(_STATE_TIMEOUT_S):
            with (await loop.sock_accept(listener))[0] as stream:
                while data := await loop.sock_recv(stream, 1 << 20):
                    await asyncio.to_thread(output.write, data)
            await _completed(monitor)


async def load_state(monitor: Monitor, folder: Path, file: Path) -> None:
    """Loads such a file into a QEMU that was started with `-incoming defer`."""
    loop, path = asyncio.get_running_loop(), str(folder / "state.sock")
    await monitor.ask("migrate-incoming", uri=f"unix:{path}")
    async with asyncio.timeout(_STATE_TIMEOUT_S):
        with socket.socket(socket.AF_UNIX) as stream, file.open("rb") as state:
            stream.setblocking(False)
            await loop.sock_connect(stream, path)
            await loop.sock_sendfile(stream, state)
        await _completed(monitor)


async def _completed(monitor: Monitor) -> None:
    while (info := await monitor.ask("query-migrate")).get("status") not in ENDED:  # noqa: ASYNC110
        await asyncio.sleep(0.01)
    if info["status"] != "completed":
        raise VmmFault(f"the transfer of the VM state failed: {info.get('error-desc', info['status'])}")


async def connect(monitor: Monitor, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Connects to a guest's TCP port.

    QEMU forwards only from TCP ports, which cannot ask for a credential. So each connection gets a forward on a
    random address, which is removed as soon as QEMU has accepted the connection.
    """
    address = f"{_PROXY_NETWORK}.{secrets.randbelow(256)}.{secrets.randbelow(256)}"
    try:
        error = await _human(monitor, f"hostfwd_add tcp:{address}:0-:{port}")
        own_port = dict(await _forwards(monitor)).get(address)
        if own_port is None:
            raise VmmFault(f"cannot forward port {port}: {error.strip()}")
        reader, writer = await asyncio.open_connection(address, own_port)
    finally:
        # Its first command makes QEMU's main loop run, which accepts the connection.
        await close_forwards(monitor)
    return reader, writer


async def close_forwards(monitor: Monitor) -> None:
    """Removes the proxy's forwards. Open connections stay."""
    for address, port in await _forwards(monitor):
        await _human(monitor, f"hostfwd_remove tcp:{address}:{port}")


async def _forwards(monitor: Monitor) -> list[tuple[str, int]]:
    table = await _human(monitor, "info usernet")
    return [(address, int(port)) for address, port in _PROXY_FORWARD.findall(table)]


async def _human(monitor: Monitor, line: str) -> str:
    return str(await monitor.ask("human-monitor-command", command_line=line))
