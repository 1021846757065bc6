"""A background cluster whose control plane is a board's firmware: `kube32-sim up --control-plane BOARD`."""

import subprocess
from collections.abc import Mapping, Sequence

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES
from kube32.net.hosts import is_loopback
from kube32.sim import boards
from kube32.sim.addresses import everywhere
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.options import parse_listen
from kube32.sim.spawn import Process

_FLAG = "--control-plane"


def check(cluster: ClusterFolder, board: str) -> None:
    """Raises UserError unless this board can be the cluster's control plane."""
    facts = boards.read(board, "", _FLAG)
    if facts.is_esp and not facts.psram_bytes:
        raise UserError(f"{_FLAG} {board}: a control plane needs PSRAM; use devkit")
    if CONTROL_PLANE not in facts.components:
        raise UserError(f"{_FLAG} {board}: its board file does not list the component {CONTROL_PLANE}")
    record = cluster.record
    if cluster.exists and not (record and record.control_plane):
        raise UserError(
            f"cluster {cluster.name} uses the simulator as its control plane, and its keys and modules "
            "cannot be transferred to the firmware: choose another name, or delete the cluster with "
            f"kube32-sim rm {cluster.name}"
        )


def check_size(record: Record, board_count: int) -> None:
    """Raises UserError if the cluster would have more nodes than its control plane admits."""
    if record.control_plane and record.nodes + board_count > CONSTANTS.cluster_nodes:
        raise UserError(
            f"a control plane on a board supports at most {CONSTANTS.cluster_nodes} nodes, including itself"
        )


def spawn(
    cluster: ClusterFolder, record: Record, options: Sequence[str], log: int, environment: Mapping[str, str]
) -> Process:
    """Runs k32node, which locks the folder itself and outlives this process. Raises UserError."""
    facts = boards.read(record.control_plane, record.boards_folder, _FLAG)
    host, port = parse_listen(record.listen)
    listen = f"{everywhere(host) if record.network and is_loopback(host) else host}:{port}"
    counted = boards.model(facts.id, record.boards_folder) if record.has_chip_limits else None
    for gap in counted.gaps if counted else ():
        print(f"Warning: node {cluster.name}: {gap}.", flush=True)
    command = [
        str(counted.program if counted else boards.program()),
        _FLAG,
        "--name",
        cluster.name,
        "--listen",
        listen,
    ]
    if facts.is_esp:
        command += ["--psram", str(facts.psram_bytes), "--label", f"{NAMES.label_board}={facts.id}"]
    command += boards.hardware_of(facts.id, record.boards_folder, cluster)
    if not any(word.partition("=")[0] == "--console" for word in options):
        command += ["--console", "console"]  # relative to its folder: a socket's path is limited to 107 bytes
    return subprocess.Popen(
        [*command, *options],
        stdin=subprocess.DEVNULL,
        stdout=log,
        stderr=log,
        cwd=cluster.path,
        env=environment,
        start_new_session=True,
    )
