"""Sets, unplugs and plugs in what a Device measures on a simulated board.

The board has no model of a Python driver's part, so the driver's library stands in for it. It is told through the
REPL's annotation, and not by a request, which anyone could send to a real board through an Ingress.
"""

import json
import re
import secrets
from collections.abc import Mapping
from contextlib import suppress

from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.board import RemoteBoard
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.contract.hardware import PARTS
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj, name_of, node_of, spec_of, status_of
from kube32.operations.board import actions
from kube32.operations.board.inputs import BOOLEANS, set_target, uncalibrated

_TEXT_UNITS = ("text", "str", "string", "uid")
_DONE = "the part is simulated"  # as in _driver_simulation.py


async def is_python_device(board: RemoteBoard, name: str, devices: Mapping[str, Obj]) -> bool:
    """An input or a part of the board with the same name takes precedence."""
    if "python" not in spec_of(devices.get(name, {})):
        return False
    return name not in ("adc", "uart", "chip", *(await board.state()).get("parts", ()))


async def measure(
    cluster: Cluster, board: RemoteBoard, target: str, values: Mapping[str, str], devices: Mapping[str, Obj]
) -> None:
    """As inputs.set_target, also for a Python Device. Raises UserError, ApiError."""
    if not await is_python_device(board, target, devices):
        await set_target(board, target, values, devices)
        return
    remote = RemoteDevice(cluster.client, {"metadata": {"namespace": cluster.namespace, "name": target}})
    description, readings = await remote.description(), {}
    units = description["readings"]
    for name, value in (uncalibrated(spec_of(devices[target]), *pair) for pair in values.items()):
        if name not in units:
            raise UserError(f"{target}: give one of its readings: {', '.join(map(ascii, units))}")
        if name == "on" and name in description["actions"].get("set", ()):
            raise UserError(f"{target}: operate an output with kube32-cli devices set")
        readings[name] = _as_json(name, value, units[name])
    await _tell(cluster, board, target, readings)


def _as_json(name: str, value: str, unit: str) -> str:
    if unit in _TEXT_UNITS:
        return json.dumps(value, ensure_ascii=False)
    if unit == "bool":
        if value not in BOOLEANS:
            raise UserError(f"give {name}=true or {name}=false")
        return value
    return str(int(value)) if re.fullmatch("-?[0-9]{1,18}", value) else repr(actions.number_of(name, value))


async def connect(
    cluster: Cluster, board: RemoteBoard, name: str, devices: Mapping[str, Obj], *, is_plugged: bool
) -> None:
    """`name` is one of `devices`, or what board_actions.plug takes. Raises UserError, ApiError."""
    if await is_python_device(board, name, devices):
        if is_plugged and name in PARTS:  # its driver may use that part
            await actions.plug(board, name)
        await _tell(cluster, board, name, is_plugged)
        return
    if name in devices and name not in (state := await board.state()).get("parts", ()):
        if is_plugged and name not in PARTS:
            await simulated_parts.plug(board, [devices[name]])
            state = await board.state()
        part = simulated_parts.part_name(state, devices[name])
        if not part and name not in PARTS:
            raise UserError(f"the Device {name_of(devices[name])} has no simulated part", 1)
        name = part or name
    await (actions.plug if is_plugged else actions.unplug)(board, name)


async def _tell(cluster: Cluster, board: RemoteBoard, name: str, change: bool | dict[str, str]) -> None:
    from kube32.operations import python_pods
    from kube32.operations import repl as operations_repl  # slow to import

    state = await board.state()
    if not (state.get("simulated") or state.get("test")):
        raise UserError(f"the Device {name} is on a physical board, whose parts cannot be simulated", 1)
    text = json.dumps(change, ensure_ascii=False)
    statement = f"__import__('kube32').driver._simulate({text!a})"
    pod, number = await operations_repl.running_pod(cluster, f"{name}-driver"), secrets.token_hex(4)
    await python_pods.annotate(cluster, pod, NAMES.ann_python_repl, f"{number}\n{statement}\n")
    try:
        lines = await operations_repl.output_of(cluster, pod, number)
    finally:
        await python_pods.annotate(cluster, pod, NAMES.ann_python_repl, None)
    if _DONE not in lines:
        cause = lines[-1] if lines else "see its log"
        raise UserError(f"{name}: {'deploy it again first' if '_simulate' in cause else ascii(cause)}", 1)


async def device_named(cluster: Cluster, node: str, name: str) -> dict[str, Obj]:
    """The Device of this name, by its name, if it is on the node."""
    with suppress(ApiError):
        device = await cluster.client.get("Device", name, cluster.namespace) if is_dns_label(name) else {}
        if node in (node_of(device), status_of(device).get("nodeName")):
            return {name: device}
    return {}
