"""Restores a cluster into the data directory of kube32-sim or k32node.

The new files are staged first. While they change places with the old ones, a marker keeps both programs from starting.
"""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path

from kube32.backup import flash_files, images, levels, states, volumes
from kube32.backup.model import SIMULATOR_LIMITS, BackupError
from kube32.backup.plan import Plan, Target, board_limits
from kube32.boards.catalog import Board
from kube32.contract import K32L, NAMES
from kube32.formats.k32l import Geometry
from kube32.model import output_levels, state_records
from kube32.model.output_levels import PinLevel
from kube32.store.flash import FileFlash, FlashError
from kube32.store.journal import open_log
from kube32.system.disk import sync_directory, write_atomic
from kube32.system.files import lock, make_private_folder, open_fd
from kube32.system.files import replace as rename
from kube32.system.names import join

_JOURNAL, _MODULES = "kube32/store/journal.img", "kube32/store/modules.img"
# k32node keeps files in one of these.
_FLASH, _CARD = "storage.img", "card"
# The control plane's state. That of its nodes stays: PVC data, and pods that were saved at a stop.
_STATE = ("pki", "modules", "kube32")
_STAGED, _REPLACED = ".restore", ".replaced"


def check(folder: Path, *, replace: bool) -> int:
    """Returns the first revision that the folder's cluster has not used. Raises BackupError if it must stay."""
    with _errors(folder):
        if folder.exists() and not folder.is_dir():
            raise BackupError(f"{folder} is not a directory")
        if any((folder / name).exists() for name in ("credentials.json", "node/credentials.json")):
            raise BackupError(f"{folder} belongs to a worker: choose another directory or name")
        if (folder / "lock").exists():
            with _locked(folder):
                pass
        if (folder / NAMES.restore_marker).exists():
            return 0
        present = [name for name in _STATE if (folder / name).exists()]
        if present and not any((folder / name).exists() for name in (_JOURNAL, "pki/tokens.json")):
            raise BackupError(
                f"{folder} is not a data directory, and a restore would replace {folder / present[0]}: "
                "choose another directory"
            )
        if present and not replace:
            raise BackupError(f"{folder} already has a cluster: add --replace to restore over it")
        return images.next_revision((folder / _JOURNAL).read_bytes()) if (folder / _JOURNAL).exists() else 0


def target(folder: Path, own_nodes: tuple[str, ...], board: Board | None, *, replace: bool) -> Target:
    """Describes the control plane that will run from a data directory. Raises BackupError if the folder must stay."""
    used = check(folder, replace=replace)
    with _errors(folder):
        journal = (folder / _JOURNAL).read_bytes() if (folder / _JOURNAL).exists() else b""
        files = [file.read_bytes() for file in folder.glob(f"node*/{states.FOLDER}/*")]
        kept_states = (*filter(None, map(state_records.parse, files)), *images.saved_states(journal))
        kept_levels = [_levels_of(_node_folder(folder, number)) for number in range(len(own_nodes))]
        kept_levels[0] += images.saved_levels(journal)
        flash = None
        if board and board.flash_storage_bytes:
            flash = (folder / _FLASH).read_bytes() if (folder / _FLASH).exists() else flash_files.BLANK
    limits = board_limits(board.psram_bytes) if board else SIMULATOR_LIMITS
    return Target(own_nodes, limits, used, kept_states, credential_files(folder), tuple(kept_levels), flash)


def _node_folder(folder: Path, number: int) -> Path:
    """Returns the folder of a simulator's node. The first has the number 0."""
    return folder / (f"node-{number + 1}" if number else "node")


def _levels_of(node: Path) -> list[PinLevel]:
    files = (node / levels.FOLDER).glob("*")
    return [level for file in files if (level := output_levels.of_file(file.name, file.read_bytes()))]


def credential_files(folder: Path) -> dict[str, bytes]:
    """The credentials of the cluster in a data directory, also after an interrupted restore. Raises BackupError."""
    with _errors(folder):
        places = [folder]
        if (folder / NAMES.restore_marker).exists():
            kept = sorted(folder.glob("before-restore-*"), key=lambda path: (len(path.name), path.name))
            places = [folder / _REPLACED, folder] if (folder / _REPLACED).exists() else kept[-1:]
        for place in places:
            files = {f"pki/{file.name}": file.read_bytes() for file in place.glob("pki/*") if file.is_file()}
            if not files and (place / _JOURNAL).exists():
                files = images.credential_files((place / _JOURNAL).read_bytes())
            if files:
                return files
    return {}


def contents(plan: Plan) -> dict[str, bytes]:
    """The files to write, except a simulator's journal and modules. Raises BackupError if they do not fit."""
    if not plan.target.is_board:
        return plan.files
    made = images.build(plan, plan.target.limits.journal_bytes, images.MODULES_BYTES)
    return {_JOURNAL: made.journal, _MODULES: made.modules.ljust(images.MODULES_BYTES, bytes([K32L.blank]))}


def install(folder: Path, plan: Plan, files: dict[str, bytes], storage: Path | None = None) -> Path | None:
    """Writes the cluster, and returns where the replaced one is kept, if any. Raises BackupError.

    `storage` is the value of the simulator's --storage.
    """
    staged = folder / _STAGED
    with _errors(folder):
        make_private_folder(folder)
        with _locked(folder):
            shutil.rmtree(staged, ignore_errors=True)
            try:
                _stage(staged, plan, files)
                _write_values(folder, plan)
                _write_volumes(folder, plan, storage)
                return _swap(folder)
            finally:
                shutil.rmtree(staged, ignore_errors=True)


def _stage(staged: Path, plan: Plan, files: dict[str, bytes]) -> None:
    staged.mkdir(mode=0o700)
    for name in ("kube32", "kube32/store", *(() if plan.target.is_board else ("pki", "modules"))):
        (staged / name).mkdir(mode=0o700)
    sync_directory(staged / "kube32")
    for name, data in files.items():
        write_atomic(join(staged, name.split("/")), data)
    if plan.target.is_board:
        return
    for digest in plan.backup.module_sizes:
        write_atomic(join(staged, ("modules", f"{digest}.wasm")), plan.backup.read_module(digest))
    limits = plan.target.limits
    flash = FileFlash.open(staged / _JOURNAL, Geometry(limits.journal_bytes // K32L.sector_bytes))
    try:
        open_log(flash, limits).commit(plan.writes, plan.next_revision)
    finally:
        flash.close()


def _write_values(folder: Path, plan: Plan) -> None:
    """Writes into the folders of a simulator's nodes, which are not replaced."""
    for number, records in enumerate(plan.states):
        node = _node_folder(folder, number if number < len(plan.target.own_nodes) else 0)
        for record in records:
            _write_value(node / states.FOLDER / state_records.file_name(record.workload), record.encoded())
    for number, pins in enumerate(plan.levels):
        for level in pins:
            _write_value(_node_folder(folder, number) / levels.FOLDER / str(level.pin), level.file_content())


def _write_value(file: Path, data: bytes) -> None:
    for each in (file.parent.parent, file.parent):
        each.mkdir(mode=0o700, exist_ok=True)
        sync_directory(each.parent)
    write_atomic(file, data)


def _write_volumes(folder: Path, plan: Plan, storage: Path | None) -> None:
    if plan.flash_storage is not None:
        write_atomic(folder / _FLASH, plan.flash_storage)
    for number, wanted in enumerate(plan.volumes):
        if plan.target.is_board:
            place = folder / _CARD
        elif storage is None:
            place = _node_folder(folder, number) / "storage"
        else:
            place = storage / plan.target.own_nodes[number] if number else storage
        volumes.write_missing(place, wanted)


def _swap(folder: Path) -> Path | None:
    """Can be repeated after a crash. With the marker but no `_REPLACED`, the state is an unfinished restore's."""
    marker, replaced, kept = folder / NAMES.restore_marker, folder / _REPLACED, None
    if not marker.exists():
        replaced.mkdir(mode=0o700, exist_ok=True)
        marker.touch()
        sync_directory(folder)
    if replaced.exists():
        _move(folder, replaced)
        if any(replaced.iterdir()):
            kept = next(path for n in count(1) if not (path := folder / f"before-restore-{n}").exists())
            rename(replaced, kept)
        else:
            replaced.rmdir()
        sync_directory(folder)
    for name in _STATE:
        with suppress(FileNotFoundError):
            shutil.rmtree(folder / name)
    _move(folder / _STAGED, folder)
    marker.unlink()
    sync_directory(folder)
    return kept


def _move(source: Path, target: Path) -> None:
    for name in _STATE:
        if (source / name).exists():
            rename(source / name, target / name)
    sync_directory(target)
    sync_directory(source)


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    descriptor = open_fd(folder / "lock", os.O_RDWR | os.O_CREAT)
    try:
        try:
            lock(descriptor)
        except BlockingIOError:
            raise BackupError(f"{folder} is in use: stop its control plane first") from None
        yield
    finally:
        os.close(descriptor)


@contextmanager
def _errors(folder: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise BackupError(f"{error.filename or folder}: {error.strerror or error}") from None
    except FlashError as error:
        raise BackupError(str(error)) from None
