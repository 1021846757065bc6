"""Starts and stops the boards and workers of a background cluster."""

import asyncio
from collections.abc import Mapping, Sequence
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.kubeconfig import KubeconfigError
from kube32.console.errors import UserError
from kube32.contract import NODE_CREDENTIALS_PATH
from kube32.sim import background, boards, qemu, simulated_boards
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.options import check_name
from kube32.sim.startup import STATE_LOST


def start_boards(
    cluster: ClusterFolder,
    wanted: Sequence[str] = (),
    images: Mapping[str, str] | None = None,
    plain: bool = False,
) -> None:
    """Starts the boards that a running cluster has, and those of the `wanted` that it does not have yet.

    New boards that have one of the `images` run in QEMU. With `plain`, those without PSRAM join in plaintext.
    """
    removed = _removed_members(cluster)
    _restart_at_new_address(cluster, removed)
    _start_simulated_workers(cluster, removed)
    _start_simulated_boards(cluster, removed)
    there = {one.name: one for one in cluster.boards() if is_board(one)}
    for place, kind in enumerate(wanted):
        number = wanted[:place].count(kind) + 1
        name = check_name(
            f"{cluster.name}-{kind.lower().replace('_', '-')}" + (f"-{number}" if number > 1 else ""), ""
        )
        image = (images or {}).get(kind, "")
        if name in there:
            if image and not (there[name].record or Record(1)).qemu_image:
                raise UserError(
                    f"board {name} exists and runs without QEMU; to replace it: kube32-sim rm {name}"
                )
            continue
        one = there[name] = ClusterFolder(name)
        if one.exists:
            raise UserError(
                f"{one.path} already exists and is not a board of {cluster.name}; see kube32-sim ls"
            )
        new = Record(
            1, join=cluster.server, board=kind, cluster=cluster.name, boards_folder=boards.folder_of(kind)
        )
        new.qemu_image = image
        new.has_chip_limits = not image and boards.room(kind, new.boards_folder) is not None
        start_node(one, new, plain)
        _tell_board(one, new)
    for one in there.values():
        if one.name in removed:
            continue
        record = one.record
        if record is not None and not one.runs:
            record.join = cluster.server
            start_node(one, record)
            _tell_board(one, record, "Started")
        elif one.runs and not one.facts():
            print(f"Waiting for {one.name}, which was started with --alone, to join.", flush=True)
            if not background.wait_for_join(one):
                print(f"{one.name} has not joined. For the cause, run: kube32-sim logs {one.name}")


def add_simulated_boards(cluster: ClusterFolder, wanted: Mapping[str, str]) -> None:
    """Adds a worker for each of the `wanted` boards, by node, that a running cluster does not have yet."""
    existing = simulated_boards.of_cluster(cluster)
    for name, board in wanted.items():
        if name not in existing:
            start_node(ClusterFolder(name), simulated_boards.new_record(cluster, board))
            print(f"Added node {name} (simulated {board}).")


def stop_cluster(cluster: ClusterFolder) -> bool:
    """Stops it with its members, saving their pods. Returns whether it was running. Raises UserError."""
    # Workers hand their pods to a simulator, which saves them. A board has no capacity for them, so it stops
    # first and each worker saves its own.
    record = record_or_none(cluster)
    ran = bool(record and record.control_plane) and background.stop(cluster, _print)
    for board in cluster.boards():
        if background.stop(board, _print):
            _print(f"{'Board' if is_board(board) else 'Worker'} {board.name} is stopped.")
    return background.stop(cluster, _print) or ran


def _print(line: str) -> None:
    print(line, flush=True)


def record_or_none(cluster: ClusterFolder) -> Record | None:
    """How it was started, None also if that cannot be read."""
    try:
        return cluster.record
    except UserError:
        return None


def is_board(member: ClusterFolder) -> bool:
    record = member.record
    return bool(record and record.board)


def _removed_members(cluster: ClusterFolder) -> set[str]:
    """Names and returns the members whose credential the cluster no longer has.

    They read the cluster's current join token, so a start would add them again. Raises UserError.
    """
    starting = [
        member.name
        for member in cluster.boards()
        if (record := member.record) and (not member.runs or record.join != cluster.server)
    ]
    try:
        removed = asyncio.run(_without_credential(cluster, starting)) if starting else []
    except (ApiError, OSError, KubeconfigError) as error:
        raise UserError(
            f"cannot start the nodes of {cluster.name}: {error}; repeat kube32-sim start {cluster.name}"
        ) from None
    for name in removed:
        print(
            f"Node {name} is no longer in the cluster, and is not started. To add it again: kube32-sim start {name}. "
            f"To delete its data: kube32-sim rm {name}"
        )
    return set(removed)


async def _without_credential(cluster: ClusterFolder, names: list[str]) -> list[str]:
    from kube32.client.connect import connect  # slow to import

    client, _ = connect(cluster.path / "kubeconfig")
    found = []
    try:
        for name in names:
            path = NODE_CREDENTIALS_PATH.format(node=name)
            async with await client.raw("DELETE", path, query={"dryRun": "All"}) as response:
                if response.status == HTTPStatus.NOT_FOUND:
                    found.append(name)
                else:
                    await client.check(response)
    finally:
        await client.transport.close()
    return found


def _restart_at_new_address(cluster: ClusterFolder, removed: set[str]) -> None:
    """Restarts the running workers and boards that still call an earlier address of the API server."""
    for member in cluster.boards():
        record = member.record
        if record is None or record.join == cluster.server or not member.runs or member.name in removed:
            continue
        print(f"Restarting {member.name}, because the API server has moved to {cluster.server}.", flush=True)
        background.stop(member, print)
        record.join = cluster.server
        start_node(member, record)


def _start_simulated_workers(cluster: ClusterFolder, removed: set[str]) -> None:
    """The firmware is a single node, so each further one of --nodes is a process of its own."""
    record = cluster.record
    if record is None or not record.control_plane:
        return
    for number in range(2, record.nodes + 1):
        worker = ClusterFolder(f"{cluster.name}-{number}")
        if worker.exists and worker.owner != cluster.name:
            raise UserError(
                f"{worker.path} already exists and is not a node of {cluster.name}; see kube32-sim ls"
            )
        if not worker.runs and worker.name not in removed:
            start_node(worker, Record(1, join=cluster.server, cluster=cluster.name))


def _start_simulated_boards(cluster: ClusterFolder, removed: set[str]) -> None:
    for member in cluster.boards():
        if member.name in removed:
            continue
        record = member.record
        if record and (board := simulated_boards.board_of(record)) and not member.runs:
            record.join = cluster.server
            start_node(member, record)
            print(f"Started node {member.name} (simulated {board}).")


def _tell_board(board: ClusterFolder, record: Record, verb: str = "Added") -> None:
    has = boards.room(record.board, record.boards_folder)
    size = "" if has is None else f", with {has.memory_bytes // 1024} KiB of pod memory"
    size = " in QEMU" if record.qemu_image else size
    print(f"{verb} node {board.name} ({record.board}{size}).")


def start_node(node: ClusterFolder, record: Record, plain: bool = False) -> None:
    """Starts a worker or a board, and reports if it has lost its pods' state."""
    lost = node.lost_its_pods
    if record.cluster:
        qemu.give_token(node.name, record, plain)
    background.start(node, record)
    if lost:
        print(node.name, STATE_LOST)
