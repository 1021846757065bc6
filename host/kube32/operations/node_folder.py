"""Reads and mirrors a folder in a node's storage. The functions raise ApiError or OSError."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from http import HTTPStatus
from pathlib import PurePosixPath
from typing import Protocol
from urllib.parse import quote

import orjson

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import ABI, limits_for, resource_of
from kube32.formats import fat_names

REPLACED = "replaced"
_UNNAMED = " with a space or special character"
_PLACEHOLDER = ".k32copy"


class Source(Protocol):
    """A folder that can be copied to a node. NodeFolder describes the methods."""

    def can_address(self, name: str) -> bool: ...

    async def sizes(self) -> dict[str, int]: ...

    async def content(self, name: str) -> bytes: ...


@dataclass(slots=True)
class NodeFolder:
    """`sizes` finds out whether the folder is on a FAT file system, which refuses some names."""

    cluster: Cluster
    node: str
    path: str
    is_fat: bool | None = None
    upload_bytes: int = limits_for("board").storage_file_bytes

    def url(self, name: str = "") -> str:
        below = quote(f"{self.path}/{name}".strip("/"))
        return f"{resource_of('Node').object_path('', self.node, 'proxy')}/storage/{below}".rstrip("/")

    def can_address(self, name: str) -> bool:
        path = f"{self.path}/{name}".strip("/")
        is_refused = self.is_fat and not all(map(fat_names.is_valid, path.split("/")))
        fits = len(path.encode()) <= ABI.limits["storage_path_bytes"]
        return fits and not is_refused and not name.endswith(_UNNAMED)

    async def request(self, method: str, name: str, body: bytes | None = None) -> bytes:
        headers = {} if body is None else {"Content-Length": str(len(body))}
        async with await self.cluster.client.raw(
            method, self.url(name), headers=headers, body=body
        ) as response:
            await self.cluster.client.check(response)
            return await response.read()

    async def content(self, name: str) -> bytes:
        return await self.request("GET", name)

    async def sizes(self, prefix: str = "") -> dict[str, int]:
        """Of all files, by their relative path. That of an empty folder ends with a slash.

        Those that the node only counts get a description instead.
        """
        if self.is_fat is None:
            self.is_fat = not await self._accepts("a:b")
        try:
            listing = orjson.loads(await self.request("GET", prefix))
        except ApiError as error:
            if not error.is_not_found:
                raise
            return {}
        found: dict[str, int] = {}
        if count := listing.get("omitted"):
            found[f"{count} in ./{prefix}{_UNNAMED}"] = 0
        for entry in listing["entries"]:
            name = prefix + entry["name"]
            if entry.get("dir") and self.can_address(name):
                found |= await self.sizes(f"{name}/") or {f"{name}/": 0}
            else:
                found[name] = entry.get("size", 0)
        return found

    async def _accepts(self, name: str) -> bool:
        try:
            await replace(self, path="volumes").request("GET", name)
        except ApiError as error:
            if error.code not in (HTTPStatus.BAD_REQUEST, HTTPStatus.NOT_FOUND):
                raise
            return error.is_not_found
        return True


def copyable(sizes: dict[str, int], *folders: *tuple[*tuple[Source, ...], NodeFolder]) -> list[str]:
    """The files that these nodes can read and write. A card would merge those whose names differ only in case."""
    limit = folders[-1].upload_bytes
    spellings = Counter(map(_folded, sizes))
    is_fat = folders[-1].is_fat
    return [
        name
        for name, size in sizes.items()
        if size <= limit
        and all(folder.can_address(name) for folder in folders)
        and not (is_fat and spellings[_folded(name)] > 1)
    ]


def _folded(path: str) -> tuple[bytes, ...]:
    return tuple(map(fat_names.folded, path.strip("/").split("/")))


def folders_of(paths: Iterable[str]) -> set[str]:
    """Those that the paths are in, with the top folder as "."."""
    return {str(parent) for path in paths for parent in PurePosixPath(path).parents}


def files_of(paths: Iterable[str]) -> list[str]:
    return [path for path in paths if not path.endswith("/")]


async def mirror(old: Source, new: NodeFolder, on_set_aside: Callable[[str, str], None]) -> None:
    """Sets a file of the new node aside, unless the copy starts with its content. The callback gets name and URL."""
    sizes, present = await old.sizes(), await new.sizes()
    names = copyable(sizes, old, new)
    aside = replace(new, path=f"{REPLACED}/{datetime.now(UTC):%Y%m%d-%H%M%S-%f}")

    async def set_aside(name: str, content: bytes) -> None:
        await aside.request("PUT", name, content)
        on_set_aside(name, aside.url(name))

    stale = [name for name in copyable(present, new) if name not in names]
    for name in files_of(stale):
        await set_aside(name, await new.request("GET", name))
        await new.request("DELETE", name)
    await _remove_folders(new, stale, names)
    for name in names:
        if name.endswith("/"):
            await _make_folder(new, name)
            continue
        content = await old.content(name)
        if name in present and not content.startswith(earlier := await new.request("GET", name)):
            await set_aside(name, earlier)
        await new.request("PUT", name, content)


async def _remove_folders(folder: NodeFolder, stale: Collection[str], kept: Collection[str]) -> None:
    """One of them could have the name of a file of the copy."""

    def folders(paths: Collection[str]) -> set[str]:
        return folders_of(path + _PLACEHOLDER if path.endswith("/") else path for path in paths)

    for name in sorted(folders(stale) - folders(kept) - {"."}, reverse=True):
        with suppress(ApiError):  # it has a file that stays
            await folder.request("DELETE", name)


async def _make_folder(folder: NodeFolder, name: str) -> None:
    """The storage API creates folders only for an upload."""
    if folder.can_address(name + _PLACEHOLDER):
        await folder.request("PUT", name + _PLACEHOLDER, b"")
        await folder.request("DELETE", name + _PLACEHOLDER)
