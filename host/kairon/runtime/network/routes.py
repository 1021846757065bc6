"""The runtime's network routes: policies, the four diagnostic views, and the steps of a migration."""

import json
from typing import Any

from aiohttp import web
from pydantic import BaseModel

from kairon.kinds.network_values import fingerprint
from kairon.runtime.errors import Conflict, NotFound
from kairon.runtime.held import Held
from kairon.runtime.http import body, whole
from kairon.runtime.machines import Machines
from kairon.runtime.network import firewall, flows
from kairon.runtime.network.flows import Flow
from kairon.runtime.network.tools import run
from kairon.runtime.request import Policy, Strict, Tap, read


class Policies(Strict):
    """All policies of a machine."""

    policies: list[Policy]


class Link(Strict):
    """Whether a guest's network is disconnected."""

    down: bool


class Exported(BaseModel):
    """The part of an export that the machine's record lacks."""

    flows: list[Flow] = []


async def update(machines: Machines, held: Held, **changes: Any) -> None:
    """Applies and stores the arguments of `Taps.update`, also during a migration."""
    async with held.lock:
        if held.gone:
            raise NotFound(f"machine {held.record.request.name} was deleted")
        await machines.taps.update(held.record, **changes)
        held.write()


async def export(held: Held) -> dict[str, Any]:
    """Returns the network's settings and tracked connections."""
    network = held.record.request.network
    tracked = await flows.tracked(network.tap.address) if network.tap else []
    return {"network": network.model_dump(exclude_none=True), **Exported(flows=tracked).model_dump()}


async def restore(held: Held, exported: Any) -> None:
    """Takes over the connections of an export."""
    if tap := held.record.request.network.tap:
        await flows.replace(tap.address, read(Exported, exported).flows)


class NetworkRoutes:
    """The handlers. All but the link's need a machine with a tap."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines

    def table(self) -> list[web.RouteDef]:
        """All routes."""
        network = "/v1/vms/{id}/network"
        return [
            web.post(f"{network}/policy", self._set_policies),
            web.post(f"{network}/link", self._set_link),
            web.get(f"{network}/effective", self._effective),
            web.get(f"{network}/stats", self._stats),
            web.get(f"{network}/flows", self._flows),
            web.get(f"{network}/drop-reasons", self._drop_reasons),
        ]

    def _find(self, request: web.Request) -> tuple[Held, Tap]:
        held = self._machines.get(request.match_info["id"])
        if (tap := held.record.request.network.tap) is None:
            raise Conflict(
                "network policies and diagnostics need a machine that was created with network mode tap "
                "(kaironctl create --network tap)"
            )
        return held, tap

    async def _set_policies(self, request: web.Request) -> web.Response:
        held, _ = self._find(request)
        await whole(update(self._machines, held, policies=read(Policies, await body(request)).policies))
        return web.json_response(held.answer())

    async def _set_link(self, request: web.Request) -> web.Response:
        held = self._machines.get(request.match_info["id"])
        await whole(self._machines.set_link(held, read(Link, await body(request)).down))
        return web.json_response(held.answer())

    async def _effective(self, request: web.Request) -> web.Response:
        held, tap = self._find(request)
        policies = [policy.model_dump() for policy in tap.policies]
        return web.json_response(
            {
                "address": tap.address,
                "tap_name": held.record.tap_name,
                "loaded": held.record.tap_name in await firewall.loaded(),
                "quiesced": held.record.network_quiesced,
                "default_allow": not any(policy.restricts and not policy.audit for policy in tap.policies),
                "fingerprint": fingerprint(policies),
                "policies": policies,
            }
        )

    async def _stats(self, request: web.Request) -> web.Response:
        device = self._find(request)[0].record.tap_name
        link = json.loads(await run("ip", "-json", "-stats", "link", "show", device))[0]["stats64"]
        dropped = [row for row in await firewall.drops(device) if not row["audit"]]
        groups = {"egress": [link["rx"]], "ingress": [link["tx"]], "dropped": dropped}
        return web.json_response(
            {
                name: {unit: sum(row[unit] for row in rows) for unit in ("packets", "bytes")}
                for name, rows in groups.items()
            }
        )

    async def _flows(self, request: web.Request) -> web.Response:
        return web.json_response({"items": (await export(self._find(request)[0]))["flows"]})

    async def _drop_reasons(self, request: web.Request) -> web.Response:
        return web.json_response({"items": await firewall.drops(self._find(request)[0].record.tap_name)})
