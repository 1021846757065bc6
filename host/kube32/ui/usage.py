"""Asks the nodes how much memory their pods hold. Requests and limits do not show that for a pod without them."""

import asyncio
from contextlib import suppress
from http import HTTPStatus

import orjson

from kube32.boards import limits
from kube32.boards.capacity import needs, offers
from kube32.client.api import ApiClient, ApiError
from kube32.contract import KUBELET, resource_of
from kube32.model.footprint import pool_overhead
from kube32.model.objects import is_finished
from kube32.ui.facts import Item
from kube32.ui.feed import Feed

_INTERVAL_S = 3.0
_TIMEOUT_S = 5.0


async def follow_usage(client: ApiClient, feed: Feed) -> None:
    """Keeps an item "usage" for each node while a page is open. Returns if the user lacks access to nodes/proxy."""
    while True:
        nodes = feed.all("node") if feed.has_readers else []
        for node in nodes:
            try:
                used = await _usage(client, node) if node["ready"] else None
            except ApiError as error:
                if error.code == HTTPStatus.FORBIDDEN:
                    return
                used = None
            feed.put("usage", node["name"], used)
        await asyncio.sleep(_INTERVAL_S if nodes else _INTERVAL_S / 10)


async def _usage(client: ApiClient, node: Item) -> Item | None:
    """As in the table of `kube32-cli check`. None if the node does not report it. Raises ApiError."""
    with suppress(OSError, ValueError, LookupError, TypeError, AttributeError):
        if board := node.get("limitsOf"):
            return {"memory": await _charges(client, node["name"], board)}
        path = resource_of("Node").object_path("", node["name"], "proxy") + KUBELET["capacity"].path()
        async with await client.raw("GET", path, timeout_s=_TIMEOUT_S) as response:
            await client.check(response)
            capacity = orjson.loads(await response.read())
        used = int(sum(capacity["pods"].values()))
        if capacity.get("podOverheadBytes"):  # a board, whose allocatable memory is less than its pod budget
            return {"memory": used, "capacity": used + int(capacity["freeBytes"])}
        return {"memory": used}
    return None


async def _charges(client: ApiClient, node: str, board: str) -> int:
    """What the pods of a simulated board would take of the real one's budget."""
    real = limits.named(board, is_worker=False)
    assert real
    overhead, unit_bytes = pool_overhead(real.limits), offers.unit_bytes(real.limits)
    pods = (await client.list("Pod", field_selector=f"spec.nodeName={node}")).items
    running = [pod for pod in pods if not is_finished(pod)]
    return sum(needs.charge(pod, overhead) + needs.socket_charge(pod, unit_bytes) for pod in running)
