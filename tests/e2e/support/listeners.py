"""A computer of its own for a test, on which every listening socket belongs to what the test has started."""

import ctypes
import os
import re
import shutil
import subprocess
import sys
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

_CLONE_NEWNET = 0x40000000
_NETWORK = """
link set lo up
link add eth0 type veth peer name nobody
address add 192.0.2.1/24 dev eth0
link set eth0 up
link set nobody up
route add default dev eth0
"""


@dataclass(frozen=True)
class Listener:
    protocol: str
    host: str
    port: int
    command: str

    @property
    def is_local(self):
        return self.host.startswith("127.") or self.host == "::1"


@contextmanager
def own_network():
    """Moves this thread, and what it starts, to a network namespace whose one interface leads nowhere."""
    if sys.platform != "linux" or not shutil.which("ss"):
        pytest.skip("a network namespace needs Linux and iproute2")
    libc = ctypes.CDLL(None, use_errno=True)
    with Path("/proc/thread-self/ns/net").open("rb") as original:
        if libc.unshare(_CLONE_NEWNET):
            pytest.skip(f"a network namespace needs root: {os.strerror(ctypes.get_errno())}")
        try:
            subprocess.run(["ip", "-batch", "-"], input=_NETWORK, text=True, check=True)
            yield
        finally:
            assert libc.setns(original.fileno(), _CLONE_NEWNET) == 0


def listeners():
    """The TCP and UDP sockets that other processes listen on in this thread's network namespace."""
    found = []
    for line in subprocess.check_output(["ss", "-Hlntup"], text=True).splitlines():
        protocol, _, _, _, address, _, *owner = line.split()
        host, _, port = address.rpartition(":")
        if f"pid={os.getpid()}," not in line:
            found.append(Listener(protocol, re.sub(r"[][]|%.*", "", host), int(port), " ".join(owner)))
    return found
