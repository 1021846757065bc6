"""Clusters of this user as they lie in ~/.kube32: which there are, whether they run, and how they were started."""

import json
import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from kube32.client.kubeconfig import KubeconfigError, server_of
from kube32.console.errors import UserError
from kube32.console.messages import SIM
from kube32.sim.options import default_data_dir, prepare_data_dir
from kube32.sim.process import DataDirLock, write_private
from kube32.system import files

_PID_BYTES = 32
_PID_AGAIN_S = 0.05
_PID_LOOKS = 20


@dataclass(slots=True)
class Record:
    """How a cluster is started: what was asked for, the addresses that were chosen, where its context is.

    A worker has `join`, the URL of the control plane, and `token`; one with the firmware of a board has its `board`,
    and `cluster` if it is part of one of this user's.
    """

    nodes: int
    listen: str = ""
    # Whether the user has said where it listens; otherwise it may be another port each time.
    fixed: bool = False
    ingress: str = ""
    network: bool = False
    join: str = ""
    token: str = ""
    board: str = ""
    cluster: str = ""
    options: list[str] = field(default_factory=list)
    kubeconfig: str = ""
    # Where a user-defined board is described, so that it restarts without KUBE32_BOARDS.
    boards_folder: str = ""
    plain: str = ""  # see sim/plaintext.py
    # Whether `up` has chosen that port. In a folder of 0.9.0 or earlier, the port counts as the user's.
    has_automatic_plain: bool = False
    # The board whose firmware is the control plane. Further nodes are then workers with folders of their own.
    control_plane: str = ""
    # The folder of the chip image, for a board or control plane that runs in QEMU, and its forwarded kubelet port.
    qemu_image: str = ""
    kubelet_port: int = 0
    # Whether a board runs in its chip's heap and keeps its files on simulated flash. Older ones have plain files.
    has_chip_limits: bool = False


class ClusterFolder:
    """The data directory of a cluster, ~/.kube32/NAME."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.path = default_data_dir(name)
        self.log = self.path / "log.txt"
        self.ready_file = self.path / "ready.json"
        self._record = self.path / "cluster.json"

    @property
    def context(self) -> str:
        """The name of its context in kubeconfigs."""
        return f"kube32-{self.name}"

    @property
    def exists(self) -> bool:
        """Whether a kube32-sim has ever used the folder."""
        return (self.path / "lock").exists()

    @property
    def is_worker(self) -> bool:
        """Whether it is that of a worker, which has joined another cluster."""
        return (self.path / "node" / "credentials.json").exists() or bool(self.owner)

    @property
    def server(self) -> str:
        """The URL of its API server, "" if it has none."""
        try:
            return server_of(self.path / "kubeconfig")
        except KubeconfigError:
            return ""

    def pid(self) -> int | None:
        """As process_of."""
        return process_of(self.path)

    @property
    def runs(self) -> bool:
        """Whether a process uses the folder."""
        return self.pid() is not None

    @property
    def lost_its_pods(self) -> bool:
        """Whether its process was killed, or the computer lost power, while there were pods: none was saved."""
        if not self.ready_file.exists() or self.runs:
            return False
        record = self.record
        if record is not None and (record.board or record.control_plane):
            return True  # the firmware's folder does not show whether it had pods
        return any(self.path.glob("node*/pods/*"))

    @property
    def can_start(self) -> bool:
        """Whether `start` would start it: it is stopped, and `up` or `join` has made it."""
        return self._record.exists() and not self.runs

    def boards(self) -> "list[ClusterFolder]":
        """The boards that are part of it. They have folders of their own."""
        return [board for board in all_clusters() if board.owner == self.name]

    @property
    def owner(self) -> str:
        """The cluster that it is a board of, "" if it is none."""
        try:
            record = self.record
        except UserError:
            return ""
        return record.cluster if record else ""

    def facts(self) -> dict[str, Any]:
        """What the ready file says, {} if there is none."""
        try:
            found = json.loads(files.read_shared(self.ready_file))
        except OSError, ValueError:
            return {}
        return found if isinstance(found, dict) else {}

    @property
    def record(self) -> Record | None:
        """How it was started, None if it never was by `up`. Raises UserError if that cannot be read."""
        try:
            return Record(**json.loads(files.read_shared(self._record)))
        except FileNotFoundError:
            return None
        except (OSError, ValueError, TypeError) as error:
            raise UserError(
                f"{self._record}: cannot be read ({error}); delete it and run kube32-sim up or join again"
            ) from None

    def write(self, record: Record | None) -> None:
        """Keeps how it is started; None: it never was. Raises OSError."""
        if record is None:
            self._record.unlink(missing_ok=True)
            return
        write_private(self._record, json.dumps(asdict(record), indent=2) + "\n")

    def remove(self) -> None:
        """Deletes the folder with everything in it. Raises UserError if a process uses it, OSError."""
        gone = self.path.with_name(f".{self.name}.removed")
        with DataDirLock(self.path) as lock:
            files.remove_tree(gone)
            # Renamed first: what is deleted halfway is no cluster any more.
            files.rename_locked_folder(self.path, gone, lock.release)
        files.remove_tree(gone, ignore_errors=False)


@contextmanager
def changing() -> Iterator[None]:
    """One command at a time starts, stops or removes clusters of this user."""
    folder = default_data_dir("x").parent
    prepare_data_dir(folder, "", "clusters are stored here: make it writable, or set KUBE32_HOME")
    fd = files.open_folder_lock(folder)
    try:
        try:
            files.lock(fd)
        except BlockingIOError:
            SIM.say("waiting for another kube32-sim command to finish")
            files.lock(fd, wait=True)
        yield
    finally:
        os.close(fd)


def process_of(data_dir: Path) -> int | None:
    """The process that uses a data directory, None if there is none, 0 if nobody knows its number.

    The lock tells whether one runs: a number that a killed process has left behind means nothing.
    """
    before = 0
    for _ in range(_PID_LOOKS):
        found = _holder(data_dir / "lock")
        if found is None or found == before != 0:
            return found
        # The number is written right after the lock is taken: one that stays is the holder's.
        before = found
        time.sleep(_PID_AGAIN_S)
    return 0


def _holder(lock: Path) -> int | None:
    try:
        fd = files.open_fd(lock, os.O_RDONLY)
    except OSError:
        return None
    try:
        files.lock(fd, shared=True)
        return None
    except OSError:
        number = files.read_at(fd, _PID_BYTES, 0).strip()
        return int(number) if number.isdigit() else 0
    finally:
        os.close(fd)


def all_clusters() -> Iterator[ClusterFolder]:
    """Every cluster and worker that has a folder, by name."""
    folder = default_data_dir("x").parent
    for lock in sorted(folder.glob("*/lock")):
        if not lock.parent.name.startswith("."):
            yield ClusterFolder(lock.parent.name)


def find_cluster(name: str, likely: Callable[[ClusterFolder], bool] = lambda _: True) -> ClusterFolder:
    """The cluster of a name; without one, the only cluster there is, or the only `likely` one of several.

    Raises UserError, which names those there are.
    """
    there = list(all_clusters())
    if not name:
        meant = [cluster for cluster in there if not cluster.owner]
        meant = meant if len(meant) == 1 else [cluster for cluster in meant if likely(cluster)]
        if len(meant) == 1:
            return meant[0]
    found = next((cluster for cluster in there if cluster.name == name), None)
    if found is not None:
        return found
    if not there:
        raise UserError("there is no cluster; start one with kube32-sim up")
    own = [cluster for cluster in there if not cluster.owner]
    names = ", ".join(cluster.name for cluster in (there if name else own or there))
    raise UserError(
        f"cluster {name} not found; existing clusters: {names}" if name else f"specify a cluster: {names}"
    )
