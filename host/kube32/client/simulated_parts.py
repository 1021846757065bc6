"""Connects the parts that Devices describe to simulated boards. The functions raise ApiError or OSError."""

from collections.abc import Iterable
from contextlib import suppress
from itertools import count

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.board import RemoteBoard
from kube32.contract.hardware import PARTS
from kube32.model.devices import i2c_of
from kube32.model.hardware.parts import normalized
from kube32.model.objects import Obj, node_of, spec_of, status_of


def _number(written: object) -> int:
    return int(str(written), 0)


def parts_of(device: Obj) -> list[tuple[str, Obj]]:
    """The kind and the place of its multiplexer, if it has one, and of its part. Nothing for a plain pin."""
    spec = spec_of(device)
    kind = str(spec.get("driver"))
    if spec.get("image") or kind not in PARTS:
        return []
    with suppress(KeyError, ValueError, TypeError):  # the API server reports an invalid spec
        if "pin" in PARTS[kind]:
            return [(kind, {"pin": spec["pins"]["data" if "data" in spec["pins"] else "pin"]})]
        i2c = i2c_of(device)
        mux = i2c.get("mux", {})
        part = kind, {"address": _number(i2c["address"]), "channel": mux.get("channel", -1)}
        return [("pahub", {"address": _number(mux["address"]), "channel": -1}), part] if mux else [part]
    return []


def _at(parts: Obj, place: Obj) -> str:
    return next((name for name, part in parts.items() if all(part.get(k) == v for k, v in place.items())), "")


def part_name(state: Obj, device: Obj) -> str:
    """The name of the part that a Device's driver talks to, on a board with this state; "" if there is none."""
    return next((_at(state.get("parts", {}), place) for _, place in parts_of(device)[-1:]), "")


async def plug(board: RemoteBoard, devices: Iterable[Obj]) -> list[str]:
    """Returns the names of the new parts. A place that has a part keeps it, and a physical board is not changed."""
    wanted = [part for device in devices for part in parts_of(device)]
    if not wanted or "parts" not in (state := await board.state()):
        return []
    parts, added = state["parts"], []
    for kind, place in wanted:
        if not _at(parts, place):
            name = next(name for n in count(1) if (name := f"{kind}-{n}" if n > 1 else kind) not in parts)
            await board.request(
                "PUT", "parts", name, body=orjson.dumps(normalized(name, PARTS[kind] | place))
            )
            parts[name] = place
            added.append(name)
    return added


async def plug_everywhere(client: ApiClient, devices: list[Obj]) -> dict[str, list[str]]:
    """Returns the new parts of each node. It skips nodes that cannot be reached or operated."""
    by_node: dict[str, list[Obj]] = {}
    for device in devices:
        by_node.setdefault(node_of(device) or status_of(device).get("nodeName", ""), []).append(device)
    added = {}
    for node in sorted(by_node.keys() - {""}):
        with suppress(ApiError, OSError, ValueError):
            added[node] = await plug(RemoteBoard(client, node), by_node[node])
    return added
