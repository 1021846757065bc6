"""The values of `kube32-sim up --hardware`. Each board beside the first node's is a worker with a folder of its own."""

from collections.abc import Mapping, Sequence

from kube32.console.errors import UserError
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.options import check_name

_FLAG = "--hardware"


def parse(cluster: str, values: Sequence[str]) -> tuple[str | None, dict[str, str]]:
    """The first node's board, None if it is not given, and the board of each worker. Raises UserError."""
    boards: dict[str, str] = {}
    unnamed = 0
    for value in values:
        node, equals, board = value.rpartition("=")
        if not equals:
            unnamed += 1
            node = cluster if unnamed == 1 else f"{cluster}-board-{unnamed}"
        if check_name(node, f"{_FLAG} ") in boards:
            raise UserError(f'{_FLAG} "{value}": node {node} already has a board; give NODE=BOARD for each')
        if not board and node != cluster:
            raise UserError(f'{_FLAG} "{value}": give a board; to remove one, run kube32-sim rm {node}')
        boards[node] = board
    first = boards.pop(cluster, None)
    return first, boards


def check(cluster: ClusterFolder, nodes: int, wanted: Mapping[str, str]) -> None:
    """Raises UserError if a cluster with this value of --nodes cannot have the `wanted` workers."""
    existing = of_cluster(cluster)
    for name in (f"{cluster.name}-{number}" for number in range(2, nodes + 1)):
        if name in wanted or name in existing:
            raise UserError(f"a board and one of the {nodes} nodes of --nodes would both be named {name}")
    for name, board in wanted.items():
        from kube32.sim.hardware import layout_of  # slow to import

        layout_of(board)
        if existing.get(name, board) != board:
            raise UserError(f"node {name} is a {existing[name]}; to replace it: kube32-sim rm {name}")
        if name not in existing and (folder := ClusterFolder(name)).exists:
            raise UserError(
                f"{folder.path} already exists and is not a simulated board of {cluster.name}; see kube32-sim ls"
            )


def board_of(record: Record | None) -> str:
    """The board that the first node of a cluster or a worker simulates, or ""."""
    options = record.options if record else []
    return options[options.index(_FLAG) + 1] if _FLAG in options[:-1] else ""


def of_cluster(cluster: ClusterFolder) -> dict[str, str]:
    """The board of each worker that the cluster has."""
    return {member.name: board for member in cluster.boards() if (board := board_of(member.record))}


def new_record(cluster: ClusterFolder, board: str) -> Record:
    """That of a worker of a running cluster."""
    return Record(1, join=cluster.server, cluster=cluster.name, options=[_FLAG, board])
