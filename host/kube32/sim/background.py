"""Starts and ends the process of a cluster that runs in the background."""

import os
import re
import signal
import time
from collections.abc import Callable, Mapping
from contextlib import suppress

from kube32.console.errors import UserError
from kube32.console.messages import SIM
from kube32.contract import text
from kube32.sim import boards, firmware_control_plane, plaintext, qemu
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.options import prepare_data_dir
from kube32.sim.spawn import Process, spawn
from kube32.system import files, processes, shell

_LOOK_S = 0.02
_STOP_S = 90.0
_REJOIN_S = 45.0  # longer than a node's longest pause between attempts to join
_EXIT_S = 0.5  # for a process whose first line was a fatal error
_LOG_BYTES = 1 << 20
_PREFIXES = ("kube32-sim: ", "k32node: ")
_ESP_IDF_LOG = re.compile(r"[EWI] \(\d+\) ")  # of a board in QEMU
# A worker logs this when its control plane has stopped first.
# A driver keeps what matters as saved state.
_DRIVER_RESTARTS = re.compile(r"cannot save pod \S+-driver, container driver, ")
_LEASE_FAILED = text.backup.lease_failed(node="\0", cause="").partition("\0")[2]
_REGISTER_FAILED = text.backup.register_failed(node="\0", cause="").partition("\0")[2]
_OPTIONS = ("KUBE32_NAME", "KUBE32_DATA_DIR", "KUBE32_NETWORK", "KUBE32_TOKEN")


def start(cluster: ClusterFolder, record: Record, then: Callable[[], None] = lambda: None) -> None:
    """Starts the cluster and returns when all its nodes are Ready and `then` is done.

    Raises UserError with what it said if it ends before that. Whatever is raised, Ctrl-C too, nothing of it runs: a
    folder that is new is deleted then, and an old one is as it was.
    """
    new, before = not cluster.path.exists(), cluster.record
    prepare_data_dir(cluster.path, "", "this path must be a writable directory")
    try:
        cluster.write(record)
        _start(cluster, record, then)
    except BaseException:
        if new:
            stop(cluster, lambda _: None, saves=False)  # a signal may have come before the process was known
            files.remove_tree(cluster.path)
        else:
            cluster.write(before)
        raise


def start_alone(cluster: ClusterFolder, record: Record) -> None:
    """Starts a worker and returns at its first log line, not at its join. Raises UserError if it ends instead."""
    process, begin = _launch(cluster, record)
    while not said_since(cluster, begin) and process.poll() is None:
        time.sleep(_LOOK_S)
    time.sleep(_EXIT_S)
    if process.poll() is not None:
        said = said_since(cluster, begin)
        raise UserError(said[-1] if said else f"{cluster.name} exited with code {process.returncode}")


def wait_for_join(cluster: ClusterFolder) -> bool:
    """Waits for a worker that was started alone. False if it ends or does not join in time."""
    deadline = time.monotonic() + _REJOIN_S
    while not cluster.facts() and cluster.runs and time.monotonic() < deadline:
        time.sleep(_LOOK_S)
    return bool(cluster.facts())


def _launch(cluster: ClusterFolder, record: Record) -> tuple[Process, int]:
    """Returns the new process, and the size that its log had before."""
    with suppress(FileNotFoundError):
        if cluster.log.stat().st_size > _LOG_BYTES:
            files.replace(cluster.log, cluster.log.with_name("log.1.txt"))
    files.remove(cluster.ready_file)
    with cluster.log.open("ab") as log:
        begin = log.tell()
        start_it = qemu.spawn if record.qemu_image else boards.spawn if record.board else _spawn
        return start_it(cluster, record, log.fileno(), _environment(record)), begin


def _start(cluster: ClusterFolder, record: Record, then: Callable[[], None]) -> None:
    process, begin = _launch(cluster, record)
    unread = begin
    try:
        while cluster.facts().get("pid") != process.pid:
            if process.poll() is not None:
                said = said_since(cluster, begin)
                raise UserError(said[-1] if said else f"{cluster.name} exited with code {process.returncode}")
            unread = _pass_on(cluster, unread, _print_refusal)
            time.sleep(_LOOK_S)
        then()
    except BaseException:
        if process.poll() is None:
            processes.signal_child(process, signal.SIGTERM)
            process.wait()
        raise


def _print_refusal(line: str) -> None:
    """A node that the control plane refuses keeps trying, so the user must learn what it waits for."""
    if _REGISTER_FAILED in line:
        SIM.say(f"{line}; it keeps trying")


def _spawn(cluster: ClusterFolder, record: Record, log: int, environment: Mapping[str, str]) -> Process:
    options = ["--data-dir", str(cluster.path), "--ready-file", str(cluster.ready_file)]
    options += ["--plain", plaintext.address(record)] if record.plain else []
    options += [*_ingress(record), *record.options]
    if record.control_plane:
        return firmware_control_plane.spawn(cluster, record, options, log, environment)
    command = ["--name", cluster.name, "--nodes", str(record.nodes)]
    if record.cluster and not record.token:
        command += ["--worker", "--kubeconfig", str(ClusterFolder(record.cluster).path / "worker.kubeconfig")]
    else:
        command += ["--worker", "--join", record.join] if record.join else ["--listen", record.listen]
    command += ["--network"] if record.network else []
    return spawn([*command, *options], cluster.path, log, environment)


def _environment(record: Record) -> dict[str, str]:
    """This one, without options, which the record has. The token is no argument, since everybody sees those."""
    kept = {name: value for name, value in os.environ.items() if name not in _OPTIONS}
    return {**kept, "KUBE32_TOKEN": record.token} if record.token else kept


def _ingress(record: Record) -> list[str]:
    if record.ingress:
        return ["--ingress", record.ingress]
    chosen = any(word.partition("=")[0] == "--ingress" for word in record.options)
    return [] if chosen or record.join else ["--no-ingress"]


def stop(cluster: ClusterFolder, tell: Callable[[str], None], *, saves: bool = True) -> bool:
    """Stops the process and waits until its folder is free. Returns False if it was not running.

    `tell` gets each line that it logs meanwhile. Unless it `saves` its pods, it is killed.
    Raises UserError if it does not stop.
    """
    pid = cluster.pid()
    if pid is None:
        return False
    if pid == 0:
        raise UserError(
            f"cluster {cluster.name} is running, but {cluster.path / 'lock'} does not contain its process ID"
        )
    begin = cluster.log.stat().st_size if cluster.log.exists() else 0
    try:
        processes.send_signal(pid, signal.SIGTERM if saves else processes.KILL)
    except ProcessLookupError:
        return False
    except PermissionError:
        raise UserError(
            f"cannot stop cluster {cluster.name}: its process {pid} belongs to another user"
        ) from None
    end = time.monotonic() + _STOP_S
    while cluster.pid() == pid or processes.blocks_its_files(pid):
        if time.monotonic() > end:
            raise UserError(
                f"cluster {cluster.name} did not stop yet, and keeps trying; "
                f"{shell.kill(pid)} terminates it without saving its pods"
            )
        time.sleep(_LOOK_S)
        begin = _pass_on(cluster, begin, tell)
    _pass_on(cluster, begin, tell)
    files.remove(cluster.ready_file)
    return True


def _pass_on(cluster: ClusterFolder, begin: int, tell: Callable[[str], None]) -> int:
    """Tells the whole lines that the log has from `begin` on. Returns where they end."""
    try:
        with cluster.log.open("rb") as log:
            log.seek(begin)
            said = log.read()
    except OSError:
        return begin
    end = said.rfind(b"\n") + 1
    for line in said[:end].decode("utf-8", "replace").splitlines():
        words = _plain(line)
        is_noise = (
            words == "stopping"
            or _ESP_IDF_LOG.match(words)
            or _LEASE_FAILED in words
            or _DRIVER_RESTARTS.match(words)
        )
        if words.strip() and not is_noise:
            tell(words)
    return begin + end


def said_since(cluster: ClusterFolder, begin: int) -> list[str]:
    """What the process has printed since the log had `begin` bytes."""
    try:
        with cluster.log.open("rb") as log:
            log.seek(begin)
            lines = log.read().decode("utf-8", "replace").splitlines()
    except OSError:
        return []
    return [_plain(line) for line in lines if line.strip()]


def _plain(line: str) -> str:
    """A line without the name of the program that said it."""
    for prefix in _PREFIXES:
        line = line.removeprefix(prefix)
    return line
