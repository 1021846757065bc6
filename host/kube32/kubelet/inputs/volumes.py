"""A pod's volumes as directories: below data_dir/pods/<uid>, or for claims on the node's storage."""

import asyncio
import secrets
from collections.abc import Awaitable, Callable
from pathlib import Path, PurePosixPath

from kube32.client.api import ApiError
from kube32.contract import ABI, NAMES, Limits, text
from kube32.kubelet.inputs.config import ConfigSource, expand
from kube32.kubelet.inputs.downward import ConfigError
from kube32.kubelet.inputs.empty_dirs import place_of, quota_of
from kube32.kubelet.inputs.projections import (
    KINDS,
    Projected,
    Projections,
    inside,
    write,
)
from kube32.kubelet.inputs.storage import NodeStorage
from kube32.model.objects import Obj, metadata_of, spec_of, uid_of
from kube32.system.files import follow_alias, is_alias, make_alias, remove_tree
from kube32.system.names import child, join
from kube32.wasm import Mount

_DIRECTORY_MODE = 0o700


class MountFailed(ConfigError):
    """A volume cannot be made ready now: the container waits, and an event says why."""

    def __init__(self, volume: str, cause: str) -> None:
        super().__init__(cause)
        self.volume = volume


class Volumes:
    """Makes and removes what pods mount. `storage` is the node's own storage, None if it has none."""

    def __init__(self, pods_dir: Path, storage: NodeStorage | None, node: str, limits: Limits) -> None:
        self._pods = pods_dir
        self._storage = storage
        self._node = node
        self._limits = limits

    @property
    def outputs(self) -> Path:
        """The folder of saved output states. Its files outlive their pods."""
        return self._pods.with_name("outputs")

    def directory(self, uid: str) -> Path:
        """The folder of a pod's own files."""
        return follow_alias(self._entry(uid))

    def _entry(self, uid: str) -> Path:
        """The pod's folder, or its alias of another pod's. A uid may come from a backup."""
        return child(self._pods, PurePosixPath(uid).name)

    async def mounts(
        self,
        pod: Obj,
        container: Obj,
        source: ConfigSource,
        projections: Projections,
        environment: dict[str, str],
    ) -> tuple[list[Mount], list[Projected]]:
        """The container's mounts, with their volumes filled, and those that can change.

        Raises MountFailed with the name of a volume that cannot be had, ConfigError if the mount itself is wrong.
        """
        volumes = {str(v.get("name", "")): v for v in spec_of(pod).get("volumes") or []}
        mounts, changing = [], []
        for mount in [*(container.get("volumeMounts") or []), *_unmounted_claim(volumes, container)]:
            name, path = str(mount.get("name", "")), str(mount.get("mountPath", ""))
            if name not in volumes:
                raise ConfigError(text.statuses.volume_missing(mount=path, volume=name))
            volume, placed = volumes[name], _with_sub_path(mount, environment)
            inside(name, str(placed.get("subPath") or ""))
            try:
                if any(volume.get(k) is not None for k in KINDS):
                    made, projected = await self._project(pod, container, volume, placed, source, projections)
                    mounts.append(made)
                    changing += projected
                else:
                    mounts.append(await self._mount(pod, volume, placed, source))
            except (ConfigError, ApiError, OSError) as error:
                cause = error.message if isinstance(error, ApiError) else str(error)
                raise MountFailed(name, cause or type(error).__name__) from error
        return mounts, changing

    def last_words(self, pod: Obj, container: Obj) -> Mount | None:
        """The file terminationMessagePath, a new one for each run. It exists once the pod has written it."""
        path = container.get("terminationMessagePath")
        if not path:
            return None
        file = child(
            self.directory(uid_of(pod)), f"last-words-{container.get('name', '')}-{secrets.token_hex(4)}"
        )
        return Mount(str(path), file, False, self._limits.pod_last_words_bytes)

    async def _project(
        self,
        pod: Obj,
        container: Obj,
        volume: Obj,
        mount: Obj,
        source: ConfigSource,
        projections: Projections,
    ) -> tuple[Mount, list[Projected]]:
        """A volume of files, in a directory for each container that mounts it.

        Its subPath mounts are never updated, so they use a second directory, which an update does not remove.
        """
        files = await projections.files(pod, volume, source)
        suffix = "@fixed" if mount.get("subPath") else ""
        name = inside(volume["name"], f"{volume['name']}@{container.get('name', '')}{suffix}")
        directory = join(self.directory(uid_of(pod)), ("volumes", *name.parts))
        await write(directory, files)
        sub_path = inside(volume["name"], str(mount.get("subPath") or ""))
        made = Mount(str(mount["mountPath"]), join(directory, sub_path.parts), True)
        return made, [] if mount.get("subPath") else [Projected(volume, made, files, directory)]

    def pass_on(self, before: str, now: str) -> None:
        """What the pod `before` has on the node is the pod `now`'s too. The old paths stay valid: mounts have them."""
        link = self._entry(now)
        if not link.exists():
            link.unlink(missing_ok=True)
            make_alias(link, self.directory(before).resolve().name)

    async def remove(self, uid: str) -> None:
        """Removes all that the pod had on the node; its claims stay."""

        def remove() -> None:
            remove_tree(self.directory(uid).resolve())
            if is_alias(entry := self._entry(uid)):
                entry.unlink(missing_ok=True)

        await asyncio.to_thread(remove)

    async def remove_others(self, uids: set[str]) -> None:
        """Removes the directories of pods that are gone, after a restart of the node."""

        def sweep() -> None:
            keep = {place.name for uid in uids for place in (self._entry(uid), self.directory(uid).resolve())}
            for entry in self._pods.iterdir() if self._pods.is_dir() else ():
                if entry.name in keep:
                    continue
                if is_alias(entry):
                    entry.unlink(missing_ok=True)
                else:
                    remove_tree(entry)

        await asyncio.to_thread(sweep)

    async def _mount(self, pod: Obj, volume: Obj, mount: Obj, source: ConfigSource) -> Mount:
        name = str(volume["name"])
        makers: dict[str, Callable[[Obj, Obj, ConfigSource], Awaitable[tuple[Path, bool, int | None]]]] = {
            "emptyDir": self._empty_dir,
            "persistentVolumeClaim": self._claim,
            "ephemeral": self._ephemeral,
            "csi": self._driver,
            "flexVolume": self._driver,
        }
        kind = next((k for k in makers if volume.get(k) is not None), None)
        if kind is None:
            raise ConfigError(text.statuses.volume_type(volume=name))
        directory, read_only, quota = await makers[kind](pod, volume, source)
        below = join(directory, inside(name, str(mount.get("subPath") or "")).parts)
        if not read_only and not below.exists():
            below.mkdir(parents=True, mode=_DIRECTORY_MODE)
        protected = read_only or bool(mount.get("readOnly"))
        claimed = kind in ("persistentVolumeClaim", "ephemeral")
        return Mount(str(mount["mountPath"]), below, protected, quota, claimed)

    async def _empty_dir(self, pod: Obj, volume: Obj, source: ConfigSource) -> tuple[Path, bool, int | None]:
        directory = place_of(self.directory(uid_of(pod)), str(volume["name"]))
        directory.mkdir(parents=True, exist_ok=True, mode=_DIRECTORY_MODE)
        return directory, False, quota_of(volume, self._limits)

    async def _claim(self, pod: Obj, volume: Obj, source: ConfigSource) -> tuple[Path, bool, int | None]:
        """The directory of a bound claim, named after its volume: a new claim of the same name has another one."""
        claim = volume["persistentVolumeClaim"]
        directory = await self._claimed(volume, str(claim.get("claimName", "")), source)
        return directory, bool(claim.get("readOnly")), None

    async def _ephemeral(self, pod: Obj, volume: Obj, source: ConfigSource) -> tuple[Path, bool, int | None]:
        name = f"{metadata_of(pod).get('name', '')}-{volume['name']}"
        return await self._claimed(volume, name, source), False, None

    async def _claimed(self, volume: Obj, name: str, source: ConfigSource) -> Path:
        storage = self._on_storage(volume)
        found = await source.volume_of(name)
        directory = join(storage.volumes, inside(volume["name"], found).parts)
        directory.mkdir(parents=True, exist_ok=True, mode=_DIRECTORY_MODE)
        return directory

    async def remove_claim(self, name: str) -> None:
        """Removes the data of a claim's volume. Raises ValueError if `name` cannot be a volume's."""
        if self._storage is None:
            return
        if not name or name != PurePosixPath(name).name or name in (".", ".."):
            raise ValueError(text.storage.path(path=name[:200], limit=ABI.limits["file_path_bytes"]))
        await asyncio.to_thread(remove_tree, child(self._storage.volumes, name))

    async def _driver(self, pod: Obj, volume: Obj, source: ConfigSource) -> tuple[Path, bool, int | None]:
        wanted = volume.get("csi") or volume.get("flexVolume") or {}
        if wanted.get("driver") != NAMES.volume_driver_sd:
            raise ConfigError(text.statuses.volume_type(volume=volume["name"]))
        directory = self._on_storage(volume).directory / "sd"
        directory.mkdir(parents=True, exist_ok=True, mode=_DIRECTORY_MODE)
        return directory, bool(wanted.get("readOnly")), None

    def _on_storage(self, volume: Obj) -> NodeStorage:
        if self._storage is None:
            raise ConfigError(text.statuses.volume_storage(volume=volume["name"], node=self._node))
        return self._storage


def _unmounted_claim(volumes: dict[str, Obj], container: Obj) -> list[Obj]:
    """A mount for the pod's first claim if the container mounts none: its files are found without one."""
    claims = [name for name, volume in volumes.items() if volume.get("persistentVolumeClaim") is not None]
    mounted = {str(mount.get("name", "")) for mount in container.get("volumeMounts") or []}
    if not claims or not mounted.isdisjoint(claims):
        return []
    return [{"name": claims[0], "mountPath": f"/volumes/{claims[0]}"}]


def _with_sub_path(mount: Obj, environment: dict[str, str]) -> Obj:
    """The mount with its subPathExpr filled in from the container's environment."""
    wanted = mount.get("subPathExpr")
    if not wanted:
        return mount
    found = expand(str(wanted), environment)
    if "$(" in found:
        raise ConfigError(text.statuses.sub_path_variable(path=wanted))
    return {**mount, "subPath": found}
