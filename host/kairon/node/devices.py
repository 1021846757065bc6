"""ResourceClaims to PCI addresses, and the node's list of devices that machines may have.

The list belongs to the node's owner: whoever may edit annotations gets no other device by that.
"""

import re

from kairon.kinds.device_claims import allocated_claims, is_available_on
from kairon.kinds.machine import Impossible, node_of
from kairon.kinds.tables import NAMES, words
from kube32.client.api import ApiClient
from kube32.client.kinds import custom
from kube32.client.objects import Obj, annotation, name_of, spec_of, status_of

_SLICE = custom("resource.k8s.io", "v1", "ResourceSlice", "resourceslices", namespaced=False)
_BUS_ID = "resource.kubernetes.io/pciBusID"
_ADDRESS = re.compile(r"(?:([0-9a-f]{4}):)?([0-9a-f]{2}):([0-9a-f]{2})\.([0-7])")


def normal(address: str) -> str:
    """Returns a PCI address as 0000:3b:00.0, "" if it is none."""
    found = _ADDRESS.fullmatch(address.strip().lower())
    return f"{found[1] or '0000'}:{found[2]}:{found[3]}.{found[4]}" if found else ""


class Devices:
    """The devices of machines, from the addresses that the node allows."""

    def __init__(self, client: ApiClient, allowed: tuple[str, ...]) -> None:
        self._client = client
        self._allowed = {normal(address) for address in allowed} - {""}

    async def addresses(self, machine: Obj) -> tuple[str, ...]:
        """Returns the PCI addresses of a machine's claims. Raises Impossible."""
        found: list[str] = []
        for claim in await allocated_claims(self._client, machine):
            if not is_available_on(claim, await self._client.get("Node", node_of(machine))):
                raise Impossible(words("device_elsewhere", name=name_of(claim), node=node_of(machine)))
            found += await self._of(claim, node_of(machine))
        return tuple(found)

    async def _of(self, claim: Obj, node: str) -> list[str]:
        written, name = annotation(claim, NAMES.ann_vfio_bdf), name_of(claim)
        rows = (status_of(claim)["allocation"].get("devices") or {}).get("results") or []
        named = written.split(",") if written else [await self._address(row, name, node) for row in rows]
        for address in named or [""]:
            if normal(address) not in self._allowed:
                raise Impossible(words("device_refused", address=address or "(none)", name=name))
        return [normal(address) for address in named]

    async def _address(self, result: Obj, claim: str, node: str) -> str:
        """Looks an allocated device up in the newest ResourceSlices of its pool."""
        name = str(result.get("device", ""))
        if normal(name):
            return name
        slices = map(spec_of, (await self._client.list(_SLICE)).items)
        pool = [
            s
            for s in slices
            if (s["driver"], s["pool"]["name"]) == (result.get("driver"), result.get("pool"))
        ]
        newest = max((s["pool"]["generation"] for s in pool), default=0)
        for spec in (s for s in pool if s["pool"]["generation"] == newest):
            for device in (d for d in spec.get("devices") or [] if d["name"] == name):
                if (device.get("nodeName") or spec.get("nodeName") or node) != node:
                    raise Impossible(words("device_elsewhere", name=claim, node=node))
                if address := (device.get("attributes") or {}).get(_BUS_ID, {}).get("string"):
                    return str(address)
        raise Impossible(words("device_no_address", device=name, name=claim, attribute=_BUS_ID))
