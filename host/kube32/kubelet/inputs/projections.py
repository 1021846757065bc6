"""The files of configMap, secret, downwardAPI and projected volumes: what they are to hold, and how they are renewed.

A volume's files lie in a directory of their own for each state; a mount is switched to the newer one, so a pod
sees all of a change or nothing of it, and a file that is open keeps its content.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from kube32.contract import CONSTANTS, text
from kube32.kubelet.inputs.config import ConfigSource
from kube32.kubelet.inputs.downward import ConfigError, InputMissing, NodeFacts, field_value, resource_value
from kube32.kubelet.inputs.tokens import AccountTokens
from kube32.model.luggage import Files
from kube32.model.objects import Obj
from kube32.model.programs import reference_of
from kube32.system.files import open_fd, remove_tree
from kube32.system.names import join
from kube32.wasm import Mount

_DIRECTORY_MODE = 0o700
KINDS = ("configMap", "secret", "downwardAPI", "projected")


@dataclass(slots=True)
class Projected:
    """One mounted volume that can change: what it holds now, and where its next state may lie."""

    volume: Obj
    mount: Mount
    files: Files
    directory: Path
    number: int = 0


def inside(volume: object, path: str) -> PurePosixPath:
    """`path` as a path below a volume. Raises ConfigError if it would leave it."""
    found = PurePosixPath(path)
    if found.is_absolute() or ".." in found.parts or "\0" in path:
        raise ConfigError(text.statuses.volume_path(volume=volume, path=path))
    return found


class Projections:
    """Reads what the volumes of one run of a container are to hold. `load_program` resolves a reference."""

    def __init__(
        self,
        tokens: AccountTokens,
        node: NodeFacts,
        load_program: Callable[[str], Awaitable[bytes]] | None = None,
    ) -> None:
        self._load_program = load_program
        self._tokens = tokens
        self._node = node

    async def files(self, pod: Obj, volume: Obj, source: ConfigSource) -> Files:
        """Returns paths below the volume with their contents. Raises ConfigError with the name of what is missing."""
        makers: dict[str, Callable[[Obj, Obj, ConfigSource, Obj], Awaitable[Files]]] = {
            "configMap": self._config_map,
            "secret": self._secret,
            "downwardAPI": self._downward,
            "projected": self._projected,
        }
        kind = next(k for k in KINDS if volume.get(k) is not None)
        return await makers[kind](volume, volume[kind], source, pod)

    async def _config_map(self, volume: Obj, wanted: Obj, source: ConfigSource, pod: Obj) -> Files:
        return await self._keys(volume, wanted, "ConfigMap", str(wanted.get("name", "")), source)

    async def _secret(self, volume: Obj, wanted: Obj, source: ConfigSource, pod: Obj) -> Files:
        # In a volume it is secretName, in a projection name.
        name = str(wanted.get("secretName") or wanted.get("name") or "")
        return await self._keys(volume, wanted, "Secret", name, source)

    async def _keys(self, volume: Obj, wanted: Obj, kind: str, name: str, source: ConfigSource) -> Files:
        given = source.files(str(volume["name"]))
        if given is not None:
            return given
        optional = bool(wanted.get("optional"))
        held = await source.keys(kind, name, optional)
        keys = held.data | held.binary
        found: Files = {}
        for item in wanted.get("items") or [{"key": k, "path": k} for k in keys]:
            key, path = str(item.get("key", "")), str(item.get("path", ""))
            if key in keys:
                found[inside(volume["name"], path)] = keys[key]
            elif not optional:
                raise InputMissing(text.statuses.volume_key(key=key))
        source.given.files.setdefault(str(volume["name"]), {}).update(found)
        return found

    async def _downward(self, volume: Obj, wanted: Obj, source: ConfigSource, pod: Obj) -> Files:
        found: Files = {}
        for item in wanted.get("items") or []:
            path = inside(volume["name"], str(item.get("path", "")))
            if ref := item.get("fieldRef"):
                value = field_value(pod, str(ref.get("fieldPath", "")), self._node)
                if self._load_program and value == reference_of(pod):
                    found[path] = await self._load_program(value)
                else:
                    found[path] = value.encode()
            elif ref := item.get("resourceFieldRef"):
                found[path] = resource_value(pod, ref, None, self._node).encode()
        return found

    async def _projected(self, volume: Obj, wanted: Obj, source: ConfigSource, pod: Obj) -> Files:
        found: Files = {}
        for part in wanted.get("sources") or []:
            if (token := part.get("serviceAccountToken")) is not None:
                audience = str(token.get("audience") or "")
                seconds = int(token.get("expirationSeconds") or CONSTANTS.token_seconds)
                value = await self._tokens.token(pod, audience, seconds)
                found[inside(volume["name"], str(token.get("path", "")))] = value.encode()
            elif any(part.get(k) is not None for k in KINDS[:3]):
                found |= await self.files(pod, {"name": volume["name"], **part}, source)
        given = source.given.files.get(str(volume["name"]), {})
        for path in [
            p for p, data in given.items() if found.get(p) != data
        ]:  # a token or a field has its place
            del given[path]
        return found


async def write(directory: Path, files: Files) -> None:
    """Makes a directory of exactly these files."""
    await asyncio.to_thread(_write, directory, files)


def _write(directory: Path, files: Files) -> None:
    remove_tree(directory)
    directory.mkdir(parents=True, mode=_DIRECTORY_MODE)
    for path, data in files.items():
        target = join(directory, path.parts)
        target.parent.mkdir(parents=True, exist_ok=True, mode=_DIRECTORY_MODE)
        with open(target, "wb", opener=open_fd) as file:
            file.write(data)
