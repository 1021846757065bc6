"""Accesses the saved state on a node. The functions raise ApiError or OSError, and need nodes/proxy."""

from http import HTTPStatus

from kube32.client.api import ApiClient
from kube32.contract import KUBELET, resource_of
from kube32.model import state_records
from kube32.model.state_records import StateRecord
from kube32.model.workloads import Workload

_TIMEOUT_S = 20.0


def _path(node: str) -> str:
    return resource_of("Node").object_path("", node, "proxy") + KUBELET["savedStates"].path()


async def read(client: ApiClient, node: str) -> list[StateRecord]:
    """The state of all workloads."""
    async with await client.raw("GET", _path(node), timeout_s=_TIMEOUT_S) as response:
        await client.check(response)
        try:
            return state_records.split(await response.read())
        except ValueError as error:
            raise OSError(f"node {node}: {error}") from None


async def write(client: ApiClient, node: str, record: StateRecord) -> None:
    """Returns once the record is durable."""
    async with await client.raw("PUT", _path(node), body=record.encoded(), timeout_s=_TIMEOUT_S) as response:
        await client.check(response)


async def delete(client: ApiClient, node: str, workload: Workload) -> None:
    """Also succeeds if the node has no state of the workload."""
    query = KUBELET["savedStates"].query(workload=workload.path)
    async with await client.raw("DELETE", _path(node), query=query, timeout_s=_TIMEOUT_S) as response:
        # Nodes of 0.9.0 lack this method, but they give no state to a recreated workload either.
        if response.status != HTTPStatus.METHOD_NOT_ALLOWED:
            await client.check(response)
