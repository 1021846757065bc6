"""The I2C parts that nodes have discovered and that nothing uses, as lines for devices.yaml."""

import asyncio
import json
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.contract.devices import DRIVERS
from kube32.contract.hardware import NAMES
from kube32.model.hardware.requests import request_of
from kube32.model.objects import Obj, metadata_of, name_of, status_of

_LABEL = re.compile(re.escape(NAMES.label_i2c_prefix) + "([0-7][0-9a-f])")
_PLACE = re.compile(r"bus-0(?:\.mux-(7[0-7])\.([0-7]))?")
# The addresses that a part has with its address pin at the other level.
_SECOND_ADDRESSES = {
    0x3D: ("sh1106", "ssd1306"),
    0x45: ("sht3x", "sht4x"),
    0x5C: ("bh1750",),
    0x76: ("bme688",),
    0x77: ("bme280", "bmp280"),
}
_SCAN_INTERVAL_S = limits_for("laptop").node_status_ms / 1000
_SCAN_MARGIN_S = 4
_POLL_S = 0.5


@dataclass(frozen=True, slots=True)
class Part:
    """An address that has answered on a node's bus 0. `mux` is the address and the channel of its multiplexer."""

    node: str
    address: int
    mux: tuple[int, int] | None = None


def discovered(node: Obj) -> list[Part]:
    """The parts in a Node's labels, without the multiplexers that have parts behind them."""
    parts = []
    for key, value in sorted((metadata_of(node).get("labels") or {}).items()):
        if (label := _LABEL.fullmatch(key)) and (place := _PLACE.fullmatch(value)):
            mux = (int(place[1], 16), int(place[2])) if place[1] else None
            parts.append(Part(name_of(node), int(label[1], 16), mux))
    muxes = {part.mux[0] for part in parts if part.mux}
    return [part for part in parts if part.address not in muxes]


async def unused(cluster: Cluster, node: Obj) -> list[Part]:
    """The discovered parts that no driver or other pod of the node holds."""
    if not (parts := discovered(node)):
        return []
    pods = await cluster.client.list("Pod", field_selector=f"spec.nodeName={name_of(node)}")
    held: set[int] = set()
    for pod in pods.items:
        request = request_of(pod)
        if request is None or status_of(pod).get("phase") in ("Succeeded", "Failed"):
            continue
        if 0 in request.named["i2c-bus"]:
            return []
        if (device := request.settings.get("i2c-device")) and device["bus"] == 0:
            held |= {device["addr"], device["mux"]}
    return [part for part in parts if part.address not in held]


async def scan(cluster: Cluster, name: str) -> Obj:
    """Lets a node scan its bus, and returns the Node afterwards. Its setting stays as it was. Raises UserError."""
    node = await cluster.client.get("Node", name)
    setting = (metadata_of(node).get("labels") or {}).get(NAMES.label_i2c_scan)
    if setting == "false":
        raise UserError(f"node {name} has the label {NAMES.label_i2c_scan}=false, which forbids a scan")
    if setting is not None:
        return await _after_scan(cluster, node)
    await _set_scanning(cluster, name, "true")
    try:
        return await _after_scan(cluster, node)
    finally:
        await _set_scanning(cluster, name, None)


async def _set_scanning(cluster: Cluster, name: str, setting: str | None) -> None:
    await cluster.client.patch("Node", name, {"metadata": {"labels": {NAMES.label_i2c_scan: setting}}})


async def _after_scan(cluster: Cluster, node: Obj) -> Obj:
    """A node does not report a scan that finds nothing new, and removes a label only at its second miss."""
    had_parts = bool(discovered(node))
    clock = asyncio.get_running_loop()
    deadline = clock.time() + _SCAN_INTERVAL_S * (2 if had_parts else 1) + _SCAN_MARGIN_S
    while clock.time() < deadline and (had_parts or not discovered(node)):
        await asyncio.sleep(_POLL_S)
        node = await cluster.client.get("Node", name_of(node))
    return node


def listing(parts: Sequence[Part]) -> str:
    """A heading, and a line for each part that can be pasted below `devices:`."""
    return "\n".join(["I2C parts without a Device, as lines for devices.yaml:", *_lines(parts)])


def _lines(parts: Sequence[Part]) -> Iterator[str]:
    uses = Counter[str]()
    for part in parts:
        usual = [name for name, driver in DRIVERS.items() if driver.get("address") == f"{part.address:#04x}"]
        drivers = [*usual, *_SECOND_ADDRESSES.get(part.address, ())]
        if not drivers:
            yield f"  # {part.address:#04x} on {part.node} has no built-in driver"
            continue
        driver, *others = drivers
        uses[driver] += 1
        name = driver if uses[driver] == 1 else f"{driver}-{uses[driver]}"
        fields = f"driver: {driver}, nodeName: {json.dumps(part.node)}, i2c: {{{_wiring(part)}}}"
        yield f"  {name}: {{{fields}}}" + (f"  # or {', '.join(others)}" if others else "")


def _wiring(part: Part) -> str:
    address = f"address: {part.address:#04x}"
    if part.mux is None:
        return address
    return f"{address}, mux: {{address: {part.mux[0]:#04x}, channel: {part.mux[1]}}}"
