"""Boards that nobody has to own: their firmware as a process of this computer (k32node)."""

import os
import re
import shlex
import signal
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path

from kube32 import system
from kube32.boards import catalog, limits
from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import NAMES, paths
from kube32.formats import firmware_image
from kube32.model.hardware import layout_file
from kube32.sim.clusters import ClusterFolder, Record
from kube32.sim.process import DataDirLock
from kube32.sim.spawn import Process
from kube32.system import processes
from kube32.system.disk import write_atomic

PROGRAM_VARIABLE = "KUBE32_K32NODE"
_PROGRAM = "k32node"
_QUIET_S = 3  # a build that takes longer is told
_THIS_MACHINE = "native"
_I386_ELF = re.compile(rb"\x7fELF.{14}\x03\x00", re.DOTALL)  # a build with a board's heap
_EMULATED_CORE = "qemu-xtensa"  # runs tests only, not a node


@dataclass(frozen=True, slots=True)
class Room:
    """What a board has for pods, and the profile of its limits."""

    profile: str
    memory_bytes: int


@dataclass(frozen=True, slots=True)
class Model:
    """The program that runs a simulated board, and a clause for each limit of the chip that it lacks."""

    program: Path
    gaps: tuple[str, ...] = ()


def read(name: str, folder: str, flag: str = "--board") -> catalog.Board:
    """The board that `flag` names; `folder` is as for `room`. Raises UserError."""
    own = catalog.user_folder() or (Path(folder) if folder else None)
    known = [each for each in catalog.names(own) if each != _EMULATED_CORE]
    if name not in known and (own is None or own.is_dir()):
        raise UserError(f'{flag} "{name}": unknown board; the boards are {", ".join(known)}')
    return catalog.board(name, own)


def folder_of(board: str) -> str:
    """The absolute path of KUBE32_BOARDS if that folder defines the board, else ""."""
    own = catalog.user_folder()
    return str(own.absolute()) if own and any(own.glob(f"{board}.y*ml")) else ""


def room(board: str, folder: str = "") -> Room | None:
    """What a board with a chip has for pods; None for a board without a limit. Raises UserError for an unknown one.

    `folder` has the user's boards if KUBE32_BOARDS is not set.
    """
    facts = read(board, folder)
    if not facts.is_esp:
        return None
    worker = limits.of(facts, is_worker=True)
    return Room(worker.limits.profile, worker.memory_bytes)


def hardware_option(board: str) -> list[str]:
    """The words that give k32node the hardware of a built-in board."""
    return _hardware_words(catalog.board(board)) if board in catalog.names() else []


def _hardware_words(facts: catalog.Board) -> list[str]:
    if not facts.hardware:
        return []
    has_storage = "sd" in facts.components or facts.flash_storage_bytes
    return ["--hardware", facts.id, *([] if has_storage else ["--no-flash-storage"])]


def hardware_of(board: str, folder: str, cluster: ClusterFolder) -> list[str]:
    """Like `hardware_option`, also for a custom board in `folder`, whose layouts it writes to the cluster's folder.

    Raises UserError.
    """
    if not folder:
        return hardware_option(board)
    facts = read(board, folder)
    if not (layouts := facts.hardware):
        return []
    file = cluster.path.absolute() / "hardware.json"
    try:
        write_atomic(file, layout_file.encode(layouts))
    except OSError as error:
        raise UserError(f"{file} cannot be written: {error.strerror}") from None
    return [*_hardware_words(facts), "--hardware-file", str(file)]


def with_hardware(given: list[str], before: list[str], hardware: str | None, parts: str | None) -> list[str]:
    """The options of a cluster after `up`. None keeps the previous --hardware or --sim-i2c, and "" removes it."""
    options = list(given or before)
    for flag, value in (("--hardware", hardware), ("--sim-i2c", "" if hardware == "" else parts)):
        known = options if flag in options[:-1] else before
        if value is None and flag in known[:-1]:
            value = known[known.index(flag) + 1]
        if flag in options[:-1]:
            del options[options.index(flag) : options.index(flag) + 2]
        options += [flag, value] if value else []
    return options


def program(*, fresh: bool = False) -> Path:
    """The k32node that KUBE32_K32NODE names, or else the local build. With `fresh`, that build is first updated.

    Raises UserError, which says what is missing.
    """
    _need_linux()
    if os.environ.get(PROGRAM_VARIABLE):
        return _prebuilt().path
    try:
        return _built(_THIS_MACHINE, "", fresh=fresh)
    except UserError as error:
        raise UserError(f"the firmware for this machine cannot be built: {error}") from None


def model(board: str, folder: str = "", *, fresh: bool = False) -> Model:
    """The k32node that is closest to a board: a 32-bit build with its heap, or else `program`. Raises UserError."""
    _need_linux()
    facts = read(board, folder)
    if not facts.is_esp:
        return Model(program(fresh=fresh))
    gaps = []
    if facts.partition_table != paths.PARTITIONS:
        gaps.append("its flash is not modeled: the node has the partitions of an 8 MB board")
    if os.environ.get(PROGRAM_VARIABLE):
        if (prebuilt := _prebuilt(board)).kind != _THIS_MACHINE:
            return Model(prebuilt.path, tuple(gaps))
        cause = f"{PROGRAM_VARIABLE} is set, and overrides the board's 32-bit build"
    else:
        try:
            return Model(_built(board, folder, fresh=fresh), tuple(gaps))
        except UserError as error:
            cause = f"the 32-bit build failed: {' '.join(str(error).split())}"
    heap = f"its heap is not modeled, so a pod that runs here may not fit the chip ({cause})"
    return Model(program(fresh=fresh), (heap, *gaps))


def _need_linux() -> None:
    if refusal := system.needs_linux("k32node, which runs the firmware for --board and --control-plane,"):
        raise UserError(refusal)


def _built(board: str, folder: str, *, fresh: bool) -> Path:
    """Builds k32node with a board's heap, unless it exists and need not be `fresh`. Raises UserError."""
    found = paths.build_dir() / board / _PROGRAM
    if found.exists() and not fresh:
        return found
    own = ["--boards", folder] if folder and catalog.user_folder() is None else []
    command = [sys.executable, "-P", "-m", "kube32_build.main", *own, "build", "--board", board]
    with subprocess.Popen(
        [*command, "--target", _PROGRAM],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        errors="replace",
        start_new_session=True,
    ) as build:
        try:
            output, errors = _said(build, _QUIET_S if found.exists() else 0)
        except BaseException:  # also the compilers that it has started
            processes.signal_group(build.pid, signal.SIGTERM)
            raise
    if build.returncode != 0 or not found.exists():
        said = (errors or output).strip().removeprefix("kube32-build: ")
        raise UserError(said or f"kube32-build exited with code {build.returncode} and did not build {found}")
    return found


def named_image() -> firmware_image.FirmwareImage:
    """The file that KUBE32_K32NODE names. It is read again only when it has changed. Raises UserError."""
    path = Path(os.environ[PROGRAM_VARIABLE]).expanduser().absolute()
    try:
        status = path.stat()
        stamp = (status.st_ino, status.st_ctime_ns, status.st_size)
    except OSError:  # the reader reports it
        stamp = None
    try:
        return _read_image(path, stamp)
    except UserError as error:
        raise UserError(f"{PROGRAM_VARIABLE}: {error}") from None


@lru_cache(maxsize=1)
def _read_image(path: Path, _stamp: object) -> firmware_image.FirmwareImage:
    return firmware_image.read(path)


def _prebuilt(board: str = "") -> firmware_image.FirmwareImage:
    """The k32node that KUBE32_K32NODE names. It may have the heap of `board`, but of no other. Raises UserError."""
    image = named_image()
    path = image.path
    has_board_heap = image.kind != _THIS_MACHINE
    if has_board_heap and not _I386_ELF.match(image.content):
        raise UserError(f"{PROGRAM_VARIABLE}: {path} is firmware for {image.kind}, not a k32node for Linux")
    if has_board_heap and not (board and image.board == board):
        uses = f"--board {image.board}"
        if CONTROL_PLANE in image.components:
            uses += f" or --control-plane {image.board} --chip-heap"
        raise UserError(
            f"{PROGRAM_VARIABLE}: {path} has the heap of the board {image.board}, so it runs only as {uses}; "
            "for other nodes, name a release's k32node or unset the variable"
        )
    if not os.access(path, os.X_OK):
        raise UserError(f"{PROGRAM_VARIABLE}: {path} is not executable: chmod +x {shlex.quote(str(path))}")
    try:
        probe = subprocess.run([path, "--help"], capture_output=True, text=True, errors="replace")
    except OSError as error:
        cause = error.strerror
    else:
        if probe.returncode == 0:
            return image
        cause = probe.stderr.strip().partition("\n")[0] or f"exit code {probe.returncode}"
    raise UserError(f"{PROGRAM_VARIABLE}: {path} does not run on this machine: {cause}")


def _said(build: subprocess.Popen[str], quiet_s: float) -> tuple[str, str]:
    """Its output and errors, when it has ended."""
    try:  # most often nothing has changed, and there is nothing to say
        return build.communicate(timeout=quiet_s)
    except subprocess.TimeoutExpired:
        first = "Building the firmware for this machine. This may take a few minutes."
        again = "Checking the firmware for changes. A rebuild may take a few minutes."
        print(again if quiet_s else first, flush=True)
        return build.communicate()


def spawn(cluster: ClusterFolder, record: Record, log: int, environment: Mapping[str, str]) -> Process:
    """Runs a board. It writes to the open file `log`, and outlives this process. Raises UserError."""
    place = ["--join", record.join]
    if record.cluster and not record.token:
        place = ["--kubeconfig", str(ClusterFolder(record.cluster).path / "worker.kubeconfig")]
    place += ["--label", f"{NAMES.label_worker}="]
    if has := room(record.board, record.boards_folder):
        place += ["--profile", has.profile, "--memory", str(has.memory_bytes)]
        place += ["--label", f"{NAMES.label_board}={record.board}"]
    runs = model(record.board, record.boards_folder) if record.has_chip_limits else Model(program())
    place += ["--worker-flash"] if record.has_chip_limits else []
    for gap in runs.gaps:
        print(f"Warning: node {cluster.name}: {gap}.", flush=True)
    # The board holds the lock of its folder, as a kube32-sim does, but has it from here.
    with DataDirLock(cluster.path) as lock:
        place += hardware_of(record.board, record.boards_folder, cluster)
        process = subprocess.Popen(
            [
                *(str(runs.program), "--worker", "--name", cluster.name, *place),
                *("--data-dir", str(cluster.path / "node"), "--ready-file", str(cluster.ready_file)),
                *("--console", "console"),  # relative to its folder: a socket's path is limited to 107 bytes
                *record.options,
            ],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=cluster.path,
            env=environment,
            start_new_session=True,
            pass_fds=[lock.fd],
        )
        lock.name_holder(process.pid)
    return process
