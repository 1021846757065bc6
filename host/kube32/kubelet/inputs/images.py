"""From an image reference to a loaded module: by name, pinned by digest, cached on disk ("Modules").

What a pod runs does not change when a new version is pushed under its name.
"""

import asyncio
import contextlib
import hashlib
import os
import re
import time
from collections.abc import AsyncIterator
from http import HTTPStatus
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.formats.wasm_module import ModuleRefused
from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.inputs.counting import Counting, is_built_in
from kube32.kubelet.inputs.covering import Covering
from kube32.kubelet.inputs.storage import NodeStorage, stored_name
from kube32.model.images import module_of
from kube32.model.objects import Obj, annotation, key_of
from kube32.model.pins import pin_of
from kube32.system.disk import write_atomic
from kube32.wasm import Engine, LoadedModule
from kube32.wasm.plan import plan_memory

_DIGEST = re.compile(r"[0-9a-f]{64}")


class ImageError(Exception):
    """The module cannot be loaded now. `reason` is the waiting reason; `pull`: a later try may succeed."""

    def __init__(self, reason: str, message: str, *, pull: bool) -> None:
        super().__init__(message)
        self.reason = reason
        self.message = message
        self.pull = pull


class Images:
    """The node's modules. `cache_dir` holds <digest>.wasm files."""

    def __init__(
        self,
        client: ApiClient,
        engine: Engine,
        limits: Limits,
        cache_dir: Path,
        threads: NodeThreads,
        storage: NodeStorage | None = None,
        counting: Counting | Covering | None = None,
    ) -> None:
        self.counting = counting
        self._storage = storage
        self._client = client
        self._engine = engine
        self._limits = limits
        self._cache = cache_dir
        self._threads = threads
        self._loaded: dict[str, LoadedModule] = {}
        self._preloaded_until: dict[str, float] = {}
        # Images that named a module, by digest, the newest first.
        self._names: dict[str, list[str]] = {}
        # A listing sees a new file and its name together.
        self._cache_lock = asyncio.Lock()

    async def load(self, pod: Obj, container: Obj) -> LoadedModule:
        """Returns a container's module. Raises ImageError if it is missing or refused."""
        module = await self._module_of(pod, container)
        return self.counting.module(module) if self.counting and not is_built_in(pod, container) else module

    async def _module_of(self, pod: Obj, container: Obj) -> LoadedModule:
        image = str(container.get("image", ""))
        if not module_of(image):
            message = text.statuses.image_invalid(image=image)
            raise ImageError(text.reasons.image_invalid(), message, pull=False)
        pin = pin_of(pod, container)
        pinned = (annotation(pod, pin) or "").lower()
        if pinned and not _DIGEST.fullmatch(pinned):
            raise _refused(text.module_refusals.digest(found="unknown", expected=pinned))
        if not pinned and image.startswith(NAMES.image_oci):
            if cause := annotation(pod, NAMES.ann_pull_error):
                raise ImageError(text.reasons.image_pull(), cause, pull=True)
            raise ImageError(
                text.reasons.container_creating(), text.oci.awaiting_pull(image=image), pull=False
            )
        if pinned in self._loaded:
            self._note(image, pinned)
            return self._loaded[pinned]
        module = await self._obtain(image, pinned)
        if not pinned:
            await self._pin(pod, pin, module.digest)
        self._loaded[module.digest] = module
        return module

    async def _preload(self, image: str, digest: str, memory_limit: int | None) -> None:
        """Compiles a module for a pod that is about to migrate here, and keeps it for a while. Raises ImageError."""
        module = self._loaded.get(digest) or await self._obtain(image, digest)
        try:
            plan = plan_memory(module.info, memory_limit, self._limits)
            running = self.counting.module(module) if self.counting else module
            await self._threads.run(running.compiled, plan.sub_page)
        except ModuleRefused as refused:
            raise _refused_text(str(refused)) from None
        self._loaded[digest] = module
        self._preloaded_until[digest] = time.monotonic() + self._limits.module_preload_ms / 1000

    async def _obtain(self, image: str, pinned: str) -> LoadedModule:
        wasm = await self._stored_file(image, pinned) or await self._by_name(image, module_of(image), pinned)
        found = await asyncio.to_thread(_sha256, wasm)
        if pinned and found != pinned:
            raise _refused(text.module_refusals.digest(found=found, expected=pinned))
        module = await self._load(wasm)
        async with self._cache_lock:
            await asyncio.to_thread(self._store, found, wasm)
            self._note(image, found)
        return module

    def keep(self, digests: set[str]) -> None:
        """Forgets loaded modules that no pod of the node names or expects; the files stay, as many as may."""
        now = time.monotonic()
        self._preloaded_until = {d: until for d, until in self._preloaded_until.items() if until > now}
        for digest in self._loaded.keys() - digests - self._preloaded_until.keys():
            del self._loaded[digest]

    async def listed(self) -> list[Obj]:
        """The Node's status.images: cached modules, the largest first."""
        async with self._cache_lock:
            sizes = await asyncio.to_thread(self._sizes)
        self._names = {digest: names for digest, names in self._names.items() if digest in sizes}
        largest = sorted(sizes, key=lambda digest: (-sizes[digest], digest))[: self._limits.node_images]
        most = self._limits.node_image_names
        return [
            {"names": [f"wasm-sha256:{d}", *self._names.get(d, [])][:most], "sizeBytes": sizes[d]}
            for d in largest
        ]

    def _note(self, image: str, digest: str) -> None:
        others = [n for n in self._names.get(digest, []) if n != image]
        self._names[digest] = [image, *others][: self._limits.node_image_names]

    def _sizes(self) -> dict[str, int]:
        found = {}
        for path in self._cache.glob("*.wasm"):
            with contextlib.suppress(OSError):
                found[path.stem] = path.stat().st_size
        return found

    async def _stored_file(self, image: str, pinned: str) -> bytes | None:
        """The module that is a file on the node's storage, if the image means one and the pod may run it."""
        if self._storage is None or not image.startswith(NAMES.image_stored):
            return None
        limit = self._limits.module_bytes
        wasm = await asyncio.to_thread(self._storage.module, image, limit + 1)
        if wasm is not None and len(wasm) > limit:
            raise _refused(text.module_refusals.too_large(found=f"more than {limit}", limit=limit))
        same = wasm is not None and (not pinned or await asyncio.to_thread(_sha256, wasm) == pinned)
        return wasm if same else None

    async def _by_name(self, image: str, name: str, pinned: str) -> bytes:
        if pinned:
            cached = await asyncio.to_thread(self._cached, pinned)
            if cached is not None:
                return cached
        path = resource_of("Module").object_path("", name, "data")
        response = await self._client.raw("GET", path, query={"digest": pinned} if pinned else None)
        async with response:
            if response.status == HTTPStatus.NOT_FOUND:
                raise await self._missing(image, name, pinned)
            if response.status != 200:
                raise ImageError(
                    text.reasons.image_pull(), f"GET {path} returned HTTP {response.status}", pull=True
                )
            return await self._body(response.chunks())

    async def _body(self, chunks: AsyncIterator[bytes]) -> bytes:
        wasm = bytearray()
        async for chunk in chunks:
            wasm += chunk
            if len(wasm) > self._limits.module_bytes:
                limit = self._limits.module_bytes
                raise _refused(text.module_refusals.too_large(found=len(wasm), limit=limit))
        return bytes(wasm)

    async def _missing(self, image: str, name: str, pinned: str) -> ImageError:
        try:
            await self._client.get("Module", name)
        except ApiError as error:
            if error.code != HTTPStatus.NOT_FOUND:
                raise
            message = text.statuses.image_missing(name=name)
            if file := stored_name(image):
                message = text.statuses.image_not_stored(file=file, name=name)
        else:
            message = text.statuses.image_no_data(name=name)
            if pinned:
                message = text.statuses.image_digest(name=name, digest=pinned)
        return ImageError(text.reasons.image_pull(), message, pull=True)

    async def _load(self, wasm: bytes) -> LoadedModule:
        try:
            return await self._threads.run(self._engine.load, wasm)
        except ModuleRefused as refused:
            raise _refused_text(str(refused)) from None

    async def _pin(self, pod: Obj, pin: str, digest: str) -> None:
        namespace, name = key_of(pod)
        patch = {
            "metadata": {
                "uid": pod["metadata"]["uid"],
                "annotations": {pin: digest},
            }
        }
        await self._client.patch("Pod", name, patch, namespace)

    def _cached(self, digest: str) -> bytes | None:
        path = self._cache / f"{digest}.wasm"
        try:
            wasm = path.read_bytes()
            os.utime(path)
        except OSError:
            return None
        return wasm if _sha256(wasm) == digest else None

    def _store(self, digest: str, wasm: bytes) -> None:
        path = self._cache / f"{digest}.wasm"
        if path.exists() and path.stat().st_size == len(wasm):
            return
        self._cache.mkdir(parents=True, exist_ok=True)
        write_atomic(path, wasm)
        self._prune(path)

    def _prune(self, newest: Path) -> None:
        """Removes the files that were unused for longest, if there are too many."""
        used: list[tuple[float, Path]] = []
        for path in self._cache.glob("*.wasm"):
            if path != newest and path.stem not in self._loaded:
                with contextlib.suppress(OSError):
                    used.append((path.stat().st_mtime, path))
        most = max(self._limits.node_cached_modules - len(self._loaded) - 1, 0)
        for _, path in sorted(used)[: max(len(used) - most, 0)]:
            path.unlink(missing_ok=True)


def _sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def _refused(cause: str) -> ImageError:
    return _refused_text(text.module_refusals.prefix(cause=cause))


def _refused_text(message: str) -> ImageError:
    return ImageError(text.reasons.config_error(), message, pull=False)
