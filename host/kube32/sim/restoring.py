"""kube32-sim up --restore: fills a background cluster's folder from a backup."""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path

from kube32.backup import archive, folder, plan, refill, startup
from kube32.backup.model import Backup
from kube32.backup.options import Choices
from kube32.console.errors import UserError
from kube32.net.hosts import is_loopback
from kube32.sim import boards, plaintext
from kube32.sim.addresses import everywhere
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.options import parse_listen, prepare_data_dir
from kube32.system.sockets import is_free

# They select a journal or limits against which the backup is not checked.
_OTHER_LIMITS = ("--enable-flash", "--profile", "--cluster-limits")


@contextmanager
def opened(file: str) -> Iterator[Backup]:
    """The verified backup. Raises UserError."""
    with _as_start_error(), archive.opened(file) as backup:
        yield backup


@contextmanager
def _as_start_error() -> Iterator[None]:
    yield


def adopt(record: Record, backup: Backup, *, is_firmware: bool) -> None:
    """Gives a new cluster the old control plane's ports and nodes, as defaults for the user's options."""
    record.listen, record.fixed = startup.listen_address(backup), bool(backup.credentials["nodes"])
    record.network = startup.needs_network(backup)
    record.nodes = 1 if is_firmware else len(backup.source.own_nodes)
    record.plain = str(backup.source.plain_port or "")


@_as_start_error()
def restore(cluster: ClusterFolder, record: Record, backup: Backup, choices: Choices) -> None:
    """Writes the backup into a stopped cluster's folder. Raises UserError."""
    if record.qemu_image:
        raise UserError("--restore does not apply to a control plane in QEMU")
    given = [word.partition("=")[0] for word in record.options]
    if other := [flag for flag in _OTHER_LIMITS if flag in given and not record.control_plane]:
        raise UserError(
            f"--restore cannot be combined with {other[0]}; for a board's limits, use --control-plane devkit"
        )
    board = boards.read(record.control_plane, record.boards_folder) if record.control_plane else None
    own_nodes = startup.own_nodes(cluster.name, 1 if board else record.nodes)
    target = folder.target(cluster.path, own_nodes, board, replace=choices.replace)
    if backup.source.mdns_name and "--mdns" not in given:
        record.options = [*record.options, "--mdns", backup.source.mdns_name]
    planned = plan.prepare(backup, target, choices)
    files = folder.contents(planned)
    _check_addresses(record)
    prepare_data_dir(cluster.path, "", "this path must be a writable directory")
    cluster.write(record)
    kept = folder.install(cluster.path, planned, files, _storage_of(record))
    refill.run(planned)
    startup.report(planned, kept)


def _storage_of(record: Record) -> Path | None:
    """Returns the value of the last --storage among the cluster's options."""
    words = [part for word in record.options for part in word.split("=", word.startswith("--"))]
    given = [value for flag, value in pairwise(words) if flag == "--storage"]
    return Path(given[-1]) if given else None


def _check_addresses(record: Record) -> None:
    for flag, address in (("--listen", record.listen * record.fixed), ("--plain", plaintext.address(record))):
        if address:
            host, port = parse_listen(address)
            if not is_free(everywhere(host) if record.network and is_loopback(host) else host, port):
                raise UserError(
                    f"{address} is in use: stop the program that uses it, or choose another address with {flag}"
                )
