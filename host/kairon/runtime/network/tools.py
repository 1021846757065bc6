"""Runs ip, nft and conntrack, the only child processes that inherit the runtime's CAP_NET_ADMIN."""

import asyncio
import ctypes
import subprocess
from concurrent.futures import ThreadPoolExecutor

from kairon.runtime.errors import NotOffered, VmmFault

_PACKAGES = {"ip": "iproute2", "nft": "nftables", "conntrack": "conntrack"}
_PR_CAP_AMBIENT, _RAISE, _CLEAR_ALL = 47, 2, 4
_CAP_NET_ADMIN = 12
_TIMEOUT_S = 50


def _ambient(operation: int, capability: int = 0) -> None:
    """Changes the calling thread's ambient set. A failure is harmless for root; otherwise the tool reports it."""
    ctypes.CDLL(None).prctl(_PR_CAP_AMBIENT, *map(ctypes.c_ulong, (operation, capability, 0, 0)))


_PRIVILEGED = ThreadPoolExecutor(4, initializer=_ambient, initargs=(_RAISE, _CAP_NET_ADMIN))


def drop_ambient_capabilities() -> None:
    """Keeps the service's capabilities from QEMU. Call it before any thread starts."""
    _ambient(_CLEAR_ALL)


async def run(*command: str, script: str = "", check: bool = True) -> str:
    """Returns the output. `script` is the standard input. Raises NotOffered or VmmFault."""

    def call() -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command, input=script, capture_output=True, text=True, timeout=_TIMEOUT_S, check=False
        )

    try:
        done = await asyncio.get_running_loop().run_in_executor(_PRIVILEGED, call)
    except FileNotFoundError:
        raise NotOffered(
            f"tap networks need {command[0]}: install the package {_PACKAGES[command[0]]}"
        ) from None
    except (OSError, subprocess.TimeoutExpired) as error:
        raise VmmFault(f"{command[0]}: {error}") from None
    if check and done.returncode:
        raise VmmFault(f"{command[0]}: {' '.join(done.stderr.split())[:300]}")
    return done.stdout


async def ip(*commands: str, check: bool = True) -> None:
    """Runs several commands in one process, even if some fail."""
    await run("ip", "-force", "-batch", "-", script="\n".join(commands) + "\n", check=check)
