"""The steps of a live migration between two daemons, and the disk that arrives."""

import re
import subprocess
from typing import Any

from tests.kairon.conftest import PORTS, Pair
from tests.kairon.daemons import NAME
from tests.support.waiting import poll


def begin(pair: Pair, identity: str, target: str = "", memory_mib: int = 0, **options: Any) -> str:
    """Has the guest sent; where the transfer's state is. `memory_mib`: what the target is told instead."""
    offer = pair.source.adapter("POST", f"/source/{identity}/offer")
    offer["hardware"]["memory_mib"] = memory_mib or offer["hardware"]["memory_mib"]
    session = {
        "id": "kmm-1",
        "namespace": "default",
        "machine": "web",
        "sourceNode": pair.source.name,
        "targetNode": target or pair.target.name,
        "runtimeID": identity,
        "hardware": offer,
        "multifdChannels": options.get("multifdChannels", 0),
    }
    prepared = pair.target.adapter("POST", "/destination/prepare", {"session": session})
    assert prepared["transferSupported"] and prepared["dataPlaneEncrypted"], prepared
    ports = [int(port) for port in re.findall(r"(?::|disks=)([0-9]+)", prepared["endpoint"])]
    assert ports and all(PORTS[0] <= port <= PORTS[1] for port in ports), prepared
    order = {"session": session, "endpoint": prepared["endpoint"], "options": options}
    return f"/source/kmm-1/{pair.source.adapter('POST', '/source/start', order)['transferID']}"


def send(pair: Pair, identity: str, target: str = "") -> dict[str, Any]:
    """The same; the last state of the transfer."""
    return end(pair, begin(pair, identity, target))


def end(pair: Pair, path: str) -> dict[str, Any]:
    """Waits for the transfer's last state."""

    def ended() -> Any:
        state = pair.source.adapter("GET", f"{path}?wait_ms=1000")
        return state["phase"] in ("completed", "failed") and state

    return poll("the transfer ends", ended)  # type: ignore[no-any-return]


def commit(pair: Pair) -> None:
    """The target has it and runs it."""
    pair.target.adapter("GET", "/destination/kmm-1?wait_ms=30000")
    pair.target.adapter("POST", "/destination/kmm-1/commit")


def content(node, name=NAME):
    """What the guest reads."""
    raw = node.root / "content"
    subprocess.run(["qemu-img", "convert", "-U", node.machine(name)["disk"], raw], check=True)
    return raw.read_bytes()
