"""Pulled modules, stored as Module objects for as long as a pod is pinned to them."""

import asyncio
import hashlib
import logging
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar
from weakref import WeakValueDictionary

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.ownership import Owner
from kube32.contract import resource_of
from kube32.model.objects import Obj, metadata_of, name_of, status_of, uid_of
from kube32.model.pins import pins
from kube32.oci.credentials import Login, logins_of
from kube32.oci.reference import OciError, Reference

T = TypeVar("T")
_LOG = logging.getLogger(__name__)
# How long a module stays after a pull, until its pod is pinned.
_GRACE_S = 30.0
_Pull = tuple[Reference, Login | None]


def _record(reference: Reference, login: Login | None) -> str:
    """The label of the Module that a pull has returned. It depends on the Secret's UID, never on its password."""
    pull = (
        reference.registry,
        reference.repository,
        reference.digest or reference.tag,
        login.source if login else "",
    )
    return f"pulled.kube32.io/{hashlib.sha256(' '.join(pull).encode()).hexdigest()[:40]}"


async def _in_thread(function: Callable[[], T]) -> T:
    """Like asyncio.to_thread, but a stalled registry neither fills the shared pool nor delays the exit."""
    future: Future[T] = Future()

    def work() -> None:
        if future.set_running_or_notify_cancel():
            try:
                future.set_result(function())
            except Exception as error:
                future.set_exception(error)

    threading.Thread(target=work, name="pull", daemon=True).start()
    return await asyncio.wrap_future(future)


class ModuleCache:
    """Stores modules of up to `limit` bytes in the cluster of `pods`, under names that start with `prefix`."""

    def __init__(self, pods: Informer, owner: Owner, prefix: str, limit: int) -> None:
        self._pods = pods
        self._client = pods.client
        self._owner = owner
        self._prefix = prefix
        self._limit = limit
        # The login is part of the key, so a pod without access does not get another pod's private module.
        self._resolved: dict[_Pull, str] = {}
        self._recorded: dict[str, str] = {}
        self._pulling: WeakValueDictionary[_Pull, asyncio.Lock] = WeakValueDictionary()
        self._recent: set[str] = set()
        self._writing = asyncio.Lock()
        self._stale = asyncio.Event()
        pods.subscribe(self._on_pod)

    def name(self, sha256: str) -> str:
        """Returns the name of a module's Module object."""
        return f"{self._prefix}-{sha256[:24]}"

    async def pull(self, secrets: ApiClient, pod: Obj, container: Obj) -> str:
        """Stores a container's module and returns its SHA-256. `secrets` is the pod's cluster. Raises OciError."""
        reference = Reference.parse(container["image"])
        logins, problems = await logins_of(secrets, pod, reference)
        attempts: list[Login | None] = [*logins] or [None]
        for login in attempts:
            try:
                async with self._pulling.setdefault((reference, login), asyncio.Lock()):
                    sha256 = await self._pull(reference, login, container.get("imagePullPolicy", ""))
                    self._resolved[reference, login] = sha256
                    await self._remember(_record(reference, login), sha256)
                    return sha256
            except (OciError, ApiError) as error:
                problems.insert(0, str(error))
        raise OciError(f"cannot pull {container['image']}: {'; '.join(dict.fromkeys(problems))}")

    async def _pull(self, reference: Reference, login: Login | None, policy: str) -> str:
        known = self._resolved.get((reference, login)) or await self._recall(_record(reference, login))
        moving = not reference.digest and (policy == "Always" or reference.tag == "latest")
        if known and (policy == "Never" or not moving) and await self._has(known):
            return known
        if policy == "Never":
            raise OciError("it has not been pulled, and imagePullPolicy is Never")
        from kube32.oci import registry  # slow to import

        layer = await _in_thread(lambda: registry.resolve(reference, login, self._limit))
        # A manifest alone does not prove access to the layer that it names.
        if layer.sha256 != known or not await self._has(layer.sha256):
            module = await _in_thread(lambda: registry.download(reference, login, layer))
            if not await self._has(layer.sha256):
                await self._store(layer.sha256, module)
        return layer.sha256

    async def _labelled(self, label: str) -> list[Obj]:
        return (await self._client.list("Module", label_selector=f"{self._owner.selector},{label}")).items

    async def _recall(self, label: str) -> str:
        """Returns the SHA-256 that a pull before the last restart has recorded, "" if there is none."""
        return next((status_of(module).get("sha256", "") for module in await self._labelled(label)), "")

    async def _remember(self, label: str, sha256: str) -> None:
        """Moves the label to the module. It is removed first, so that a crash never leaves two."""
        name = self.name(sha256)
        if self._recorded.get(label) == name:
            return
        try:
            for former in map(name_of, await self._labelled(label)):
                if former != name:
                    await self._client.patch("Module", former, {"metadata": {"labels": {label: None}}})
            await self._client.patch("Module", name, {"metadata": {"labels": {label: ""}}})
            self._recorded[label] = name
        except ApiError as error:
            _LOG.warning(
                "cannot label Module %s, so its image must be pulled again after a restart: %s", name, error
            )

    async def _has(self, sha256: str) -> bool:
        async with self._writing:
            self._recent.add(self.name(sha256))
            self._stale.set()
        found = await self._client.find("Module", self.name(sha256))
        return found is not None and status_of(found).get("sha256") == sha256

    async def _store(self, sha256: str, module: bytes) -> None:
        name = self.name(sha256)
        async with self._writing:
            await self._owner.ensure(self._client, "Module", name)
            path = resource_of("Module").object_path("", name, "data")
            headers = {"Content-Type": "application/wasm"}
            async with await self._client.raw(
                "PUT", path, headers=headers, body=module, timeout_s=300
            ) as response:
                await self._client.check(response)
            self._recent.add(name)
            self._recorded = {label: other for label, other in self._recorded.items() if other != name}

    def _pinned(self, pod: Obj) -> set[str]:
        return {self.name(sha256) for sha256 in pins(metadata_of(pod).get("annotations") or {}).values()}

    def _on_pod(self, change: str, pod: Obj, old: Obj | None) -> None:
        if old is not None and (change == "DELETED" or self._pinned(old) - self._pinned(pod)):
            self._stale.set()

    async def run(self) -> None:
        """Deletes unused modules until cancelled."""
        while True:
            self._stale.clear()
            self._recent.clear()
            await asyncio.sleep(_GRACE_S)
            try:
                await self._collect()
            except (ApiError, OSError) as error:
                _LOG.info("cannot delete unused modules: %s", error)
                continue
            await self._stale.wait()

    async def _collect(self) -> None:
        async with self._writing:
            modules = await self._client.list("Module", label_selector=self._owner.selector)
            used = self._recent.union(*map(self._pinned, self._pods.items.values()))
            for module in modules.items:
                if name_of(module) not in used:
                    await self._client.delete("Module", name_of(module), uid=uid_of(module))
            self._recorded = {label: name for label, name in self._recorded.items() if name in used}
            self._resolved = {
                key: sha256 for key, sha256 in self._resolved.items() if self.name(sha256) in used
            }
