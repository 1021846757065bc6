"""Starts a background control plane, and writes its kubectl context."""

from collections import Counter
from collections.abc import Collection, Sequence
from pathlib import Path

from kube32.client.kubeconfig import load_kubeconfig
from kube32.client.kubeconfig_file import drop_context, file_to_change, put_context
from kube32.console.errors import UserError
from kube32.sim import background, plaintext, simulated_boards
from kube32.sim.automatic_ports import AutomaticPorts
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.joining import DEFAULT_TTL, Invitation, JoinToken
from kube32.sim.options import parse_listen
from kube32.system import shell

STATE_LOST = (
    "was not shut down cleanly, so the memory of its pods was not saved. Pods that ran on this node restart, or "
    "resume from their last periodic checkpoint. For details: "
    "kubectl get events -A --field-selector reason=StateLost"
)
_TRIES = 10


def start_cluster(
    cluster: ClusterFolder,
    record: Record,
    target: Path,
    boards: Sequence[str] = (),
    simulated: Collection[str] = (),
) -> None:
    """Starts a cluster that does not run. An address that the user did not choose may be taken by now.

    The caller next adds the firmware of `boards` and the `simulated` nodes, so they are counted.
    """
    parse_listen(record.listen)
    known, lost = cluster.record is not None, cluster.lost_its_pods
    ports = AutomaticPorts(record)
    for tries_left in reversed(range(_TRIES)):
        ports.choose()
        try:
            background.start(cluster, record, lambda: _put_context(cluster, record, target))
            break
        except UserError as error:
            if not (tries_left and ports.give_up_cause_of(error)):
                raise
    if known:
        ports.report_changes(cluster.name)
    _tell(cluster, record, target, boards, simulated)
    if lost:
        print(cluster.name, STATE_LOST)


def connect(
    cluster: ClusterFolder,
    record: Record,
    target: Path,
    boards: Sequence[str] = (),
    simulated: Collection[str] = (),
) -> None:
    """Writes the context and says how to use the cluster."""
    _put_context(cluster, record, target)
    _tell(cluster, record, target, boards, simulated)


def _put_context(cluster: ClusterFolder, record: Record, target: Path) -> None:
    if record.kubeconfig and record.kubeconfig != str(target):
        drop_context(Path(record.kubeconfig), cluster.context)
    record.kubeconfig = str(target)
    cluster.write(record)
    put_context(target, (cluster.path / "kubeconfig").read_text(encoding="utf-8"), cluster.context)


def _tell(
    cluster: ClusterFolder, record: Record, target: Path, boards: Sequence[str], simulated: Collection[str]
) -> None:
    existing = Counter(found.board for member in cluster.boards() if (found := member.record) and found.board)
    nodes = record.nodes + (existing | Counter(boards)).total()
    nodes += len({*simulated_boards.of_cluster(cluster), *simulated})
    count = "1 node" if nodes == 1 else f"{nodes} nodes"
    print(f"Cluster {cluster.name} runs at {cluster.server} with {count}.")
    if record.control_plane:
        print(
            "Its control plane runs the firmware "
            f"({record.control_plane}{' in QEMU' * bool(record.qemu_image)})."
        )
    if found := cluster.facts().get("ingress"):
        print(f"Ingresses are at http://{found}.")
    if address := plaintext.address(record):
        print(f"Plaintext listener: http://{address}. Anyone on that network can read its traffic.")
    if target == file_to_change(None):
        print(f"Switched kubectl to context {cluster.context} in {target}.")
    else:
        print(f"To use it: {shell.set_variable('KUBECONFIG', target)}")
    for line in invitation(cluster):
        print(line)


def invitation(cluster: ClusterFolder, ttl: str = DEFAULT_TTL) -> list[str]:
    """What joins another computer, [] if the cluster runs for this one alone."""
    told = cluster.facts().get("invitation")
    if not told:
        return []
    # The removal of a node may have rotated the join token since the cluster started.
    secret = load_kubeconfig(cluster.path / "worker.kubeconfig").token or ""
    token = JoinToken(JoinToken.read(told["token"]).fingerprint, secret or "")
    return Invitation(**{**told, "token": str(token)}).lines(ttl)
