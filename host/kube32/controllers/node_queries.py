"""Asks kubelets for their capacity and for the footprints of their pods."""

import asyncio
from contextlib import suppress
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.contract import KUBELET, limits_for, resource_of
from kube32.controllers.fit import Capacity
from kube32.controllers.resources import allocatable
from kube32.model.footprint import Footprint, ceilings, profiles_by_pods
from kube32.model.needs import runs_firmware
from kube32.model.objects import Obj, key_of, name_of, node_of

_TIMEOUT_S = 3.0
_NO_ANSWER = (OSError, ApiError, ValueError, KeyError, TypeError, AttributeError)


class NodeQueries:
    """Never raises: what a node does not report stays unknown."""

    def __init__(self, client: ApiClient) -> None:
        self._client = client
        # Until when a node that timed out is not asked, so that it delays one decision and not each.
        self._silent: dict[str, float] = {}

    async def footprint(self, pod: Obj, container: str) -> Footprint:
        """What a container of the pod holds now."""
        with suppress(*_NO_ANSWER):
            found = await self._get(node_of(pod), KUBELET["footprint"].path(*key_of(pod), container))
            return {name: str(value) if name == "assets" else int(value) for name, value in found.items()}
        return {}

    async def capacity(self, node: Obj) -> Capacity:
        """What the node can restore now. The limits of a board that does not respond are those of its profile."""
        profile = _firmware_profile(node)
        known = Capacity(ceilings(limits_for(profile)), assets=frozenset()) if profile else Capacity()
        with suppress(*_NO_ANSWER):
            return _parse(await self._get(name_of(node), "/capacity"))
        return known

    async def _get(self, node: str, path: str) -> Obj:
        now = asyncio.get_running_loop().time()
        self._silent = {name: until for name, until in self._silent.items() if until > now}
        if node in self._silent:
            raise TimeoutError
        proxy = resource_of("Node").object_path("", quote(node, safe=""), "proxy")
        try:
            async with asyncio.timeout(_TIMEOUT_S), await self._client.raw("GET", proxy + path) as response:
                await self._client.check(response)
                return dict(orjson.loads(await response.read()))
        except TimeoutError:
            self._silent[node] = now + 2 * _TIMEOUT_S
            raise


def _parse(found: Obj) -> Capacity:
    return Capacity(
        limits={name: int(value) for name, value in found["limits"].items()},
        free_bytes=int(found["freeBytes"]),
        largest_bytes=int(found["largestBytes"]) if "largestBytes" in found else None,
        pod_overhead_bytes=int(found.get("podOverheadBytes", 0)),
        pods={name: int(value) for name, value in found["pods"].items()},
        modules=frozenset(found["modules"]) if "modules" in found else None,
        assets=frozenset(found.get("assets") or ()),
        socket_bytes=int(found.get("socketBytes", 0)),
        tls_session_bytes=int(found.get("tlsSessionBytes", 0)),
    )


def _firmware_profile(node: Obj) -> str:
    """The profile of a node that runs the firmware, recognized by its number of pods. "" for other nodes."""
    if not runs_firmware(node):
        return ""
    return profiles_by_pods().get(allocatable(node).get("pods", 0), "")
