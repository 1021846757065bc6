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
_PROXY_SOCKET = re.compile(rf"TCP\[(\w+)\] +\d+ +({re.escape(_PROXY_NETWORK)}\.\S+) +(\d+) ")
# Holds back the frames to the guest until it is deleted. Its interval is the longest possible, in microseconds.
_HOLD = {
    "qom-type": "filter-buffer",
    "id": "proxy-hold",
    "netdev": "net0",
    "queue": "tx",
    "interval": 0xFFFFFFFF,
}
_HOLD_POLL_S = 0.5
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
    """Connects to a guest's TCP port. Raises VmmFault or OSError.

    QEMU forwards only from TCP ports, which cannot ask for a credential. So each connection gets a forward on a
    random address, which is removed as soon as QEMU has accepted the connection. The guest receives nothing until it
    is certain that no other process has connected meanwhile.
    """
    address = f"{_PROXY_NETWORK}.{secrets.randbelow(256)}.{secrets.randbelow(256)}"
    own = socket.socket()
    try:
        await monitor.give("object-add", dict(_HOLD))
        error = await _human(monitor, f"hostfwd_add tcp:{address}:0-:{port}")
        own_port = dict(await _proxy_sockets(monitor, "HOST_FORWARD")).get(address)
        if own_port is None:
            raise VmmFault(f"cannot forward port {port}: {error.strip()}")
        own.setblocking(False)
        await asyncio.get_running_loop().sock_connect(own, (address, own_port))
        # Each command makes QEMU's main loop run, which accepts a waiting connection. Any others are reset.
        await _remove_forwards(monitor)
        accepted = (await _proxy_sockets(monitor, "SYN_SENT")).count((address, own_port))
        if accepted != 1 or own.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            raise VmmFault(
                f"another process on the node interfered with the proxy's connection to port {port}, "
                "so the guest has received neither connection: retry, and look for a port scanner on the node"
            )
        await monitor.give("object-del", {"id": _HOLD["id"]})
    except BaseException:
        own.close()
        await close_forwards(monitor)
        raise
    return await asyncio.open_connection(sock=own)


async def close_forwards(monitor: Monitor) -> None:
    """Cleans up after a failed or interrupted `connect`. Established connections stay.

    QEMU cannot close a connection that it has accepted. The guest therefore stays cut off until libslirp gives up
    the unverified ones, which takes 75 s.
    """
    await _remove_forwards(monitor)
    if any(one["name"] == _HOLD["id"] for one in await monitor.ask("qom-list", path="/objects")):
        while await _proxy_sockets(monitor, "SYN_SENT"):  # noqa: ASYNC110
            await asyncio.sleep(_HOLD_POLL_S)
        await monitor.give("object-del", {"id": _HOLD["id"]})


async def _remove_forwards(monitor: Monitor) -> None:
    for address, port in await _proxy_sockets(monitor, "HOST_FORWARD"):
        await _human(monitor, f"hostfwd_remove tcp:{address}:{port}")


async def _proxy_sockets(monitor: Monitor, state: str) -> list[tuple[str, int]]:
    """Returns the local address and port of each of libslirp's sockets for the proxy that is in this state."""
    rows = _PROXY_SOCKET.findall(await _human(monitor, "info usernet"))
    return [(address, int(port)) for found, address, port in rows if found == state]


async def _human(monitor: Monitor, line: str) -> str:
    return str(await monitor.ask("human-monitor-command", command_line=line))
