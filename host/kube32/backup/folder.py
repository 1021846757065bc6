"""Restores a cluster into the data directory of kube32-sim or k32node.

The new files are staged first. While they change places with the old ones, a marker keeps both programs from starting.
"""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path

from kube32.backup import images, states
from kube32.backup.model import BackupError
from kube32.backup.plan import Plan
from kube32.contract import K32L, NAMES
from kube32.formats.k32l import Geometry
from kube32.model import state_records
from kube32.model.state_records import StateRecord
from kube32.store.flash import FileFlash, FlashError
from kube32.store.journal import open_log
from kube32.system.disk import sync_directory, write_atomic
from kube32.system.files import lock, make_private_folder, open_fd
from kube32.system.files import replace as rename
from kube32.system.names import join

_JOURNAL, _MODULES = "kube32/store/journal.img", "kube32/store/modules.img"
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


def saved_states(folder: Path) -> tuple[StateRecord, ...]:
    """The saved state that the control plane's own nodes have in a data directory. Raises BackupError."""
    with _errors(folder):
        files = [file.read_bytes() for file in folder.glob(f"node*/{states.FOLDER}/*")]
        journal = (folder / _JOURNAL).read_bytes() if (folder / _JOURNAL).exists() else b""
    return (*filter(None, map(state_records.parse, files)), *images.saved_states(journal))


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


def install(folder: Path, plan: Plan, files: dict[str, bytes]) -> Path | None:
    """Writes the cluster, and returns where the replaced one is kept, if any. Raises BackupError."""
    staged = folder / _STAGED
    with _errors(folder):
        make_private_folder(folder)
        with _locked(folder):
            shutil.rmtree(staged, ignore_errors=True)
            try:
                _stage(staged, plan, files)
                _write_states(folder, plan)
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


def _write_states(folder: Path, plan: Plan) -> None:
    """Into the folders of a simulator's nodes, which are not replaced."""
    for number, records in enumerate(plan.states, 1):
        is_first = number == 1 or number > len(plan.target.own_nodes)
        node = folder / ("node" if is_first else f"node-{number}")
        for record in records:
            for each in (node, node / states.FOLDER):
                each.mkdir(mode=0o700, exist_ok=True)
                sync_directory(each.parent)
            write_atomic(node / states.FOLDER / state_records.file_name(record.workload), record.encoded())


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
