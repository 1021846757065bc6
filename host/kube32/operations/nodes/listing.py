"""The rows of `kube32-cli node list`."""

from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.model.objects import Obj, labels_of, name_of, spec_of
from kube32.operations.firmware import Standing

COLUMNS = ("name", "status", "role", "board", "version")


async def listed(cluster: Cluster) -> list[dict[str, str]]:
    """The COLUMNS of each node, sorted by name. Raises ApiError."""
    nodes = (await cluster.client.list("Node")).items
    return [_row(node) for node in sorted(nodes, key=name_of)]


def _row(node: Obj) -> dict[str, str]:
    standing = Standing.of(node)
    status = "Ready" if standing.is_ready else "NotReady"
    if spec_of(node).get("unschedulable"):
        status += ",SchedulingDisabled"
    role = "control-plane" if standing.is_control_plane else "worker"
    board = labels_of(node).get(NAMES.label_board, "")
    return dict(zip(COLUMNS, (standing.node, status, role, board, standing.version), strict=True))
