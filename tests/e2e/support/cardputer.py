"""k32node in a Cardputer's counted heap, provisioned through its stored settings like a board."""

import json
import os
import socket
from contextlib import suppress
from functools import cache
from pathlib import Path
from unittest import mock

import pytest
from kube32_build.compile.build import need_32_bits

from kube32.console.errors import UserError
from kube32.contract import LIMITS
from tests.patience import PATIENCE_S
from tests.support.builds import build


@cache
def cardputer():
    """The program; skips where it cannot be built."""
    try:
        need_32_bits("cardputer")
    except UserError as missing:
        pytest.skip(f"no 32-bit build: {missing}")
    program = Path(os.environ.get("KUBE32_TINY_PROGRAM") or build("cardputer", target="k32node") / "k32node")
    if not program.exists():
        pytest.skip("mbedTLS in 32 bits cannot be had")
    return program


def provision(cluster, name, *, plain=False, **overrides):
    """Stores the settings that `kube32-build provision` sends, and returns what the control plane issued."""
    issued = json.loads(cluster.cli("node", *(("add", name) if plain else ("invite",)), "-o", "json"))
    folder = cluster.folder / name / "settings"
    folder.mkdir(parents=True, exist_ok=True)
    for setting, value in {
        "name": name,
        "api": issued["server"],
        "token": issued["token"],
        **overrides,
    }.items():
        (folder / setting).write_text(value)
    return issued


def boot(cluster, name, *arguments, failing=0, keeps=False):
    """Starts a provisioned board. One of `failing` to twice as many of its allocations fails."""
    program, console = cardputer(), str(cluster.folder / f"{name}.tty")
    with mock.patch.dict(os.environ, {"KUBE32_FAILING_ALLOCATIONS": str(failing)} if failing else {}):
        return cluster.start(name, "--worker", "--console", console, *arguments, program=program, keeps=keeps)


def facts(cluster, node, command):
    """A console command's report. The console has one client at a time, and may not know yet that the last has gone."""

    def ask_once():
        with socket.socket(socket.AF_UNIX) as console, suppress(ConnectionError):
            console.settimeout(PATIENCE_S)
            console.connect(str(cluster.folder / f"{node}.tty"))
            console.sendall(f"K32_CMD:{command}\r".encode())
            answer = b""
            while b"K32_OK" not in answer and (more := console.recv(4096)):
                answer += more
            if b"K32_OK" in answer:
                lines = [line for line in answer.decode().splitlines() if line.startswith(f"K32_{command}:")]
                return dict(line.partition(":")[2].split("=", 1) for line in lines)
        return None

    return cluster.until("the console answers", ask_once)


def heap(cluster, node="tiny"):
    """Bytes of the heap in use."""
    return int(facts(cluster, node, "HEAP")["usedBytes"])


def has_no_pressure(world, node):
    """A pod of 64 KiB fills the pool, and the node stays tainted for a moment after it has left."""
    found = world.json("GET", f"/api/v1/nodes/{node}")
    conditions = {one["type"]: one["status"] for one in found["status"]["conditions"]}
    return conditions["MemoryPressure"] == "False" and not found["spec"].get("taints")


def heap_without_connections(cluster, node="tiny"):
    """For leak checks: the number of idle TLS connections varies, and each takes about 3 KiB."""
    used = heap(cluster, node)
    tables = Path(f"/proc/{cluster.processes[node].facts['pid']}")
    sockets = set()
    for file in (tables / "fd").iterdir():
        with suppress(FileNotFoundError):  # the node has closed it since the listing
            sockets.add(file.readlink().name)
    rows = [line.split() for line in (tables / "net/tcp").read_text().splitlines()[1:]]
    established = sum(row[3] == "01" and f"socket:[{row[9]}]" in sockets for row in rows)
    # The watch and the Lease have one each.
    return used - 3072 * min(established, 2 + 2 * LIMITS.tls_idle_connections)
