"""Stores the bytes of modules as files in the data directory, named by their digest.

They come by PUT to a Module, or inside of pods and pod templates (data/inline_modules.py). The answer is sent only
after the bytes are durable. A file is kept while it is the newest data of a Module, or while a pod or a pod template
refers to its digest. Devices and Checkpoints also keep their Python programs.
"""

import asyncio
import errno
import hashlib
import os
import re
import secrets
from collections import Counter
from collections.abc import AsyncIterator, Iterable
from contextlib import suppress
from pathlib import Path
from typing import IO, Any

from kube32.api.admission.revisions import WORKLOADS, noted_digests
from kube32.api.http import BodyCut, Request
from kube32.api.identity.pki import private_directory
from kube32.api.status import (
    ApiFailure,
    bad_request,
    conflict,
    internal,
    not_found,
    too_large,
    unprocessable,
)
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.formats.wasm_module import ModuleInfo, ModuleRefused, parse_module
from kube32.model import releases
from kube32.model.pins import pins
from kube32.model.programs import REFERENCE
from kube32.store import Change, Entry, NotFound, StorageFull, Store
from kube32.system import files, names
from kube32.system.disk import commit_file, is_full, write_atomic

CONTENT_TYPE = "application/wasm"
_SUFFIX = ".wasm"
_INCOMING = ".incoming-"
_DIGEST = re.compile(r"[0-9a-f]{64}")
_PIECE = 262144
# So many modules outlive the deleted objects that brought them: `kubectl replace --force` deletes an object before it
# sends it again, and then names the module by its digest alone.
_OUTLIVE = 8
# In the object, its template, the templates of its history, and in texts that quote one of them.
_INLINE = re.compile(NAMES.ann_wasm_base64.encode() + rb'\\*":\\*"sha256:([0-9a-f]{64})')
_PROGRAM = re.compile(REFERENCE.pattern.encode())


class ModuleStore:
    """The bytes of all modules, one file for each digest. Raises OSError if the directory is not usable."""

    def __init__(self, directory: Path, store: Store, limits: Limits) -> None:
        private_directory(directory)
        for leftover in directory.glob(f"{_INCOMING}*"):
            leftover.unlink(missing_ok=True)
        self._directory = directory
        self._store = store
        self._limits = limits
        self._named: Counter[str] = Counter()
        self._arriving: Counter[str] = Counter()
        self._outliving: dict[str, None] = {}
        self._min_releases: dict[str, str] = {}
        self._validating = asyncio.Lock()
        self.capacity_bytes: int | None = None
        store.subscribe(resource_of("Module").prefix, self._module_changed)
        for prefix in (resource_of(kind).prefix for kind in ("Pod", *WORKLOADS, "Device", "Checkpoint")):
            store.subscribe(prefix, self._user_changed)
            for entry in store.scan(prefix)[0]:
                self._named.update(_digests_named(entry))

    def digest_of(self, name: str) -> str | None:
        """Returns the digest of a Module's newest data, or None if it has no data."""
        entry = self._store.get(resource_of("Module").object_key("", name))
        return None if entry is None else newest(entry)

    def has(self, digest: str) -> bool:
        """Whether the file with this digest is there."""
        return self._path(digest).exists()

    def min_release(self, digest: str) -> str:
        """The oldest release that has a module's imports, or "". The first call after a restart reads its file."""
        if digest not in self._min_releases and _DIGEST.fullmatch(digest):
            with suppress(OSError, ModuleRefused):
                info = parse_module(self._path(digest).read_bytes(), self._limits)
                self._min_releases[digest] = releases.min_release(info)
        return self._min_releases.get(digest, "")

    def add(self, module: bytes) -> str:
        """Stores a small module unchecked, and returns its digest. An object must name it next. Raises OSError."""
        digest = hashlib.sha256(module).hexdigest()
        if not self.has(digest):
            write_atomic(self._path(digest), module)
        return digest

    def open(self, digest: str) -> IO[bytes] | None:
        """Opens the file with this digest. Returns None if it does not exist."""
        try:
            return self._path(digest).open("rb")
        except FileNotFoundError:
            return None

    async def receive(self, request: Request, entry: Entry, name: str, size: int) -> Entry:
        """Stores a request body of `size` bytes as the newest data of the Module `entry`. Returns the updated Module.

        Raises ApiFailure 400 if the body has another length, 404 or 409 if the Module is deleted or replaced
        meanwhile, 422 if the body is not a valid module, 507 or 500 if the disk is full or not writable. A
        failure leaves no partial file.
        """
        info = await self._take(request.chunks(), name, size, exact=True)
        try:
            updated = self._note(entry, name, info)
        finally:
            self.release([info.digest])
        self.collect()
        return updated

    async def keep(self, chunks: AsyncIterator[bytes]) -> str:
        """Stores a module that came inside an object and returns its digest. It stays until `release` at least.

        Raises ApiFailure 413 if it is too large, else the same as `receive`.
        """
        return (await self._take(chunks, NAMES.ann_wasm_base64, self._limits.module_bytes)).digest

    def hold(self, digest: str) -> bool:
        """Keeps a module that is stored already until `release`. Returns False if it is not."""
        if not self.has(digest):
            return False
        self._arriving[digest] += 1
        return True

    def hold_all(self) -> list[str]:
        """Keeps every stored module until `release`, and returns their digests."""
        return [path.stem for path in sorted(self._directory.glob(f"*{_SUFFIX}")) if self.hold(path.stem)]

    def note_missing(self) -> None:
        """Sets status.dataGone of the Modules whose file is missing, and clears it where the file is back."""
        for entry in self._store.scan(resource_of("Module").prefix)[0]:
            digest = newest(entry)
            if digest is not None and self.has(digest) == ("dataGone" in entry.obj["status"]):
                status = _without_data_gone(entry.obj)
                if not self.has(digest):
                    status["dataGone"] = text.backup.module_missing()
                with suppress(StorageFull):
                    self._store.put(entry.key, {**entry.obj, "status": status})

    def release(self, digests: Iterable[str]) -> None:
        """Ends what `keep` and `hold` began, once for each digest. What no object names by now is deleted."""
        for digest in digests:
            self._arriving[digest] -= 1
            self._drop_unused(digest)

    async def _take(
        self, chunks: AsyncIterator[bytes], name: str, size: int, *, exact: bool = False
    ) -> ModuleInfo:
        """Stores a module of at most `size` bytes, or exactly so many. Its digest is held."""
        temporary = self._directory / f"{_INCOMING}{secrets.token_hex(8)}"
        try:
            found, digest = await self._write(chunks, temporary, size)
            if exact and found != size:
                raise bad_request(text.answers.body_length(found=found, expected=size))
            if found > size:
                raise too_large(size, text.module_refusals.too_large(found=found, limit=size))
            self._check_capacity(found, digest)
            info = await self._validate(temporary, digest)
            self._min_releases[digest] = releases.min_release(info)
            self._arriving[digest] += 1
            try:
                await asyncio.to_thread(self._settle, temporary, digest)
            except BaseException:
                self.release([digest])
                raise
            return info
        except OSError as error:
            cause = error.strerror or str(error)
            if is_full(error):
                message = text.answers.module_no_room(name=name, cause=cause)
                raise ApiFailure(507, message, reason="InsufficientStorage") from error
            raise internal(text.answers.module_not_stored(name=name, cause=cause)) from error
        finally:
            temporary.unlink(missing_ok=True)

    def _check_capacity(self, size: int, digest: str) -> None:
        """Raises OSError if a new module does not fit, even without those of deleted objects."""
        if self.capacity_bytes is None or self.has(digest):
            return
        while (
            size + sum(path.stat().st_size for path in self._directory.glob(f"*{_SUFFIX}"))
            > self.capacity_bytes
        ):
            if not self._outliving:
                raise OSError(errno.ENOSPC, text.workloads.modules_full(limit=self.capacity_bytes))
            self._outliving.clear()
            self.collect()

    def collect(self) -> None:
        """Deletes all files that are no longer needed, including leftovers of an earlier run."""
        newest = self._all_newest()
        for path in self._directory.glob(f"*{_SUFFIX}"):
            if not self._is_kept(path.stem, newest):
                path.unlink(missing_ok=True)

    async def _write(self, chunks: AsyncIterator[bytes], temporary: Path, size: int) -> tuple[int, str]:
        """Writes the bytes to a file and returns their number and digest. It stops when there are more than `size`.

        Small chunks are combined into larger writes.
        """
        running = hashlib.sha256()
        found = 0
        gathered = bytearray()
        await asyncio.to_thread(_append, temporary, b"", new=True)
        try:
            async for chunk in chunks:
                found += len(chunk)
                if found > size:
                    break
                running.update(chunk)
                gathered += chunk
                if len(gathered) >= _PIECE:
                    await asyncio.to_thread(_append, temporary, gathered)
                    gathered = bytearray()
        except BodyCut as error:
            raise bad_request(text.answers.body_incomplete(cause=error)) from None
        if found <= size:
            await asyncio.to_thread(_append, temporary, gathered, sync=True)
        return found, running.hexdigest()

    async def _validate(self, temporary: Path, digest: str) -> ModuleInfo:
        """Parses the module's sections. Only one module at a time is held in memory."""
        async with self._validating:
            try:
                info = await asyncio.to_thread(lambda: parse_module(temporary.read_bytes(), self._limits))
            except ModuleRefused as refusal:
                raise unprocessable(str(refusal)) from None
        if info.digest != digest:
            raise internal(text.workloads.module_differs())
        return info

    def _settle(self, temporary: Path, digest: str) -> None:
        commit_file(temporary, self._path(digest))

    def _note(self, entry: Entry, name: str, info: ModuleInfo) -> Entry:
        """Updates the Module's status with the new digest, size and exports."""
        resource = resource_of("Module")

        def note(module: dict[str, Any]) -> dict[str, Any]:
            if module["metadata"].get("uid") != entry.obj["metadata"].get("uid"):
                raise conflict(resource, name, text.workloads.module_replaced())
            module["status"] = {
                **_without_data_gone(module),
                "sha256": info.digest,
                "sizeBytes": info.size,
                "podKind": info.kind,
                "exports": list(info.abi_exports),
            }
            return module

        try:
            return self._store.update(entry.key, note)
        except NotFound:
            raise not_found(resource, name) from None

    def _user_changed(self, change: Change) -> None:
        if change.type == "DELETED":
            self._outlive(_digests_inline(change.entry))
        else:
            self._named.update(_digests_named(change.entry))
        if change.old is not None:
            for digest in _digests_named(change.old):
                self._named[digest] -= 1
                self._drop_unused(digest)

    def _outlive(self, digests: Iterable[str]) -> None:
        """Keeps modules of a deleted object, until as many others have come."""
        for digest in digests:
            self._outliving.pop(digest, None)
            self._outliving[digest] = None
        for oldest in list(self._outliving)[:-_OUTLIVE]:
            del self._outliving[oldest]
            self._drop_unused(oldest)

    def _module_changed(self, change: Change) -> None:
        old = None if change.old is None else newest(change.old)
        if old is not None:
            self._drop_unused(old)

    def _drop_unused(self, digest: str) -> None:
        if not self._is_kept(digest, self._all_newest()):
            files.remove(self._path(digest))
            self._min_releases.pop(digest, None)
        for counted in (self._named, self._arriving):
            if counted[digest] <= 0:
                del counted[digest]

    def _is_kept(self, digest: str, newest: set[str]) -> bool:
        in_use = digest in newest or self._named[digest] > 0 or self._arriving[digest] > 0
        return in_use or digest in self._outliving

    def _all_newest(self) -> set[str]:
        entries, _ = self._store.scan(resource_of("Module").prefix)
        return {digest for entry in entries if (digest := newest(entry)) is not None}

    def _path(self, digest: str) -> Path:
        return names.child(self._directory, f"{digest}{_SUFFIX}")


def _append(path: Path, data: bytes | bytearray, *, new: bool = False, sync: bool = False) -> None:
    """Appends to a file.

    Each call opens its own descriptor, so a cancelled request cannot close one that is in use.
    """
    flags = os.O_CREAT | os.O_EXCL if new else os.O_APPEND
    with os.fdopen(files.open_fd(path, os.O_WRONLY | flags), "wb") as file:
        file.write(data)
        if sync:
            file.flush()
            files.sync(file.fileno())


def _without_data_gone(module: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in (module.get("status") or {}).items() if name != "dataGone"}


def newest(entry: Entry) -> str | None:
    digest = (entry.obj.get("status") or {}).get("sha256")
    return digest if isinstance(digest, str) and _DIGEST.fullmatch(digest) else None


def _digests_named(entry: Entry) -> list[str]:
    """Returns the module digests that a pod or an owner of pods refers to."""
    named = [*pins(entry.obj["metadata"].get("annotations") or {}).values(), *noted_digests(entry.obj)]
    pinned = [digest for digest in named if isinstance(digest, str) and _DIGEST.fullmatch(digest)]
    return pinned + _digests_inline(entry)


def _digests_inline(entry: Entry) -> list[str]:
    """Returns the digests of the modules and programs that came with an object."""
    return [digest.decode() for pattern in (_INLINE, _PROGRAM) for digest in pattern.findall(entry.value)]
