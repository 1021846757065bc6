"""`push --node`: modules and the files of images go onto one node's storage."""

from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

import orjson

from kube32.boards import flash_storage
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj, annotation, status_of
from kube32.project.modules import check_name, read_module

_IMAGES, _BLOBS = "images", "blobs"


async def push(cluster: Cluster, node: str, path: Path, name: str) -> tuple[str, int, int]:
    """Puts a module, a folder or a blob there. Returns its place on the storage, the number of files and of bytes.

    `name` may be NAME:TAG for a module; the files of an image are for all its tags. A folder replaces what was there of
    it: files that it does not have are deleted.
    """
    await _refuse_board(cluster, node)
    if path.is_dir():
        place = f"{_IMAGES}/{check_name(name)}"
        files = {f"{place}/{file.relative_to(path).as_posix()}": file for file in _files(path)}
        if not files:
            raise UserError(f"{path} is an empty directory")
        storage = _Storage(cluster, node)
        sizes = [await storage.put(target, _read(file)) for target, file in files.items()]
        await storage.prune(place, set(files))
        return place, len(files), sum(sizes)
    if path.suffix != ".wasm":
        place = f"{_BLOBS}/{name}"
        return place, 1, await _Storage(cluster, node).put(place, _read(path))
    data, _ = read_module(path)
    place = f"{_IMAGES}/{_file_name(name)}.wasm"
    return place, 1, await _Storage(cluster, node).put(place, data)


async def _refuse_board(cluster: Cluster, node: str) -> None:
    try:
        found = await cluster.client.get("Node", node)
    except ApiError:
        return  # the upload needs no permission to read Nodes, and reports a missing one itself
    if flash_storage.is_foreign(found):
        return  # the node's response names the remedy
    is_board = (status_of(found).get("nodeInfo") or {}).get("kernelVersion") == "k32node"
    if is_board and annotation(found, NAMES.ann_storage) != "true":
        raise UserError(
            f"node {node} is a board without a mounted microSD card, so it has no storage for assets, "
            "blobs or modules. Insert a FAT32-formatted card, or push modules without --node",
            code=1,
        )


def name_of(path: Path) -> str:
    """The name if none is given: that of the folder or file, of a module without its ending."""
    return path.resolve().name.removesuffix(".wasm")


def _file_name(name: str) -> str:
    """NAME or NAME-TAG."""
    image, colon, tag = name.partition(":")
    return f"{check_name(image)}-{tag}" if colon else check_name(image)


def _files(folder: Path) -> Iterator[Path]:
    return (file for file in sorted(folder.rglob("*")) if file.is_file())


def _read(file: Path) -> bytes:
    try:
        return file.read_bytes()
    except OSError as error:
        raise UserError(str(error.strerror), file=file) from None


class _Storage:
    """One node's storage, by way of the API server."""

    def __init__(self, cluster: Cluster, node: str) -> None:
        self._client = cluster.client
        self._path = f"{resource_of('Node').object_path('', quote(node, safe=''), 'proxy')}/storage"

    async def put(self, place: str, data: bytes) -> int:
        """Writes a file; returns its size."""
        headers = {"Content-Type": "application/octet-stream", "Content-Length": str(len(data))}
        await self._ask("PUT", place, headers, data)
        return len(data)

    async def prune(self, place: str, wanted: set[str]) -> None:
        """Deletes what is in a folder and not wanted, and folders that are empty then."""
        for entry in (await self._ask("GET", place))["entries"]:
            inner = f"{place}/{entry['name']}"
            if entry.get("dir"):
                await self.prune(inner, wanted)
                if any(file.startswith(f"{inner}/") for file in wanted):
                    continue
            if inner not in wanted:
                await self._ask("DELETE", inner)

    async def _ask(
        self, method: str, place: str, headers: dict[str, str] | None = None, data: bytes | None = None
    ) -> Obj:
        response = await self._client.raw(
            method, f"{self._path}/{quote(place)}", headers=headers or {}, body=data
        )
        async with response:
            await self._client.check(response)
            answer: Obj = orjson.loads(await response.read())
            return answer
