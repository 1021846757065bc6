"""The disk images of a node: files below one folder, downloads by digest among them."""

import asyncio
import hashlib
import os
from pathlib import Path

import aiohttp

from kairon.kinds.machine import Impossible
from kairon.kinds.tables import words
from kube32.client.objects import Obj
from kube32.client.queue import NotYet
from kube32.client.tasks import Tasks
from kube32.system.disk import commit_file

_ENDINGS = tuple(
    disk + compression
    for compression in ("", ".xz", ".gz", ".zst", ".bz2")
    for disk in ("", ".qcow2", ".img", ".raw", ".vmdk", ".vhdx", ".vhd", ".vdi")
)
CATALOG = "catalog"
_DOWNLOADS = "downloads"
_BLOCK = 1 << 20


class Images:
    """The images below `root`. Checked digests are remembered as long as the file stays as it is."""

    def __init__(self, root: Path, node: str) -> None:
        self._root = root
        self._node = node
        self._checked: dict[tuple[Path, int, int, int], str] = {}
        self._tasks = Tasks()
        self._downloads: dict[str, asyncio.Task[None]] = {}

    async def path(self, image: Obj) -> str:
        """Returns the file of a Machine's spec.image below the folder, "" if it names none.

        Raises Impossible if it cannot be had, NotYet while it is being downloaded.
        """
        digest = str(image.get("digest") or "")
        if url := (image.get("source") or {}).get("httpURL"):
            return self._below(await self._downloaded(str(url), digest))
        if name := image.get("catalogName"):
            if (self._root / CATALOG / name).is_symlink():
                name = f"{CATALOG}/{name}"
            return self._below(await self._file(str(name), digest, _ENDINGS))
        if name := image.get("path"):
            return self._below(await self._file(str(name), digest, ("",)))
        return ""

    async def fetch(self, url: str, digest: str) -> str:
        """Like `path` for a download, but waits for it."""
        while True:
            try:
                return self._below(await self._downloaded(url, digest))
            except NotYet:
                if task := self._downloads.get(digest):
                    await asyncio.wait([task])

    def _below(self, path: Path) -> str:
        """The path as every node has it, wherever its folder is."""
        return str(path.resolve().relative_to(self._root.resolve()))

    async def _file(self, name: str, digest: str, endings: tuple[str, ...]) -> Path:
        root = self._root.resolve()
        for ending in endings:
            # An absolute path is allowed if it leads into the folder.
            path = (root / f"{name}{ending}").resolve()
            if root not in path.parents:
                linked = root in Path(os.path.normpath(root / name)).parents
                raise Impossible(words("image_linked" if linked else "image_outside", path=name, place=path))
            if path.is_file():
                if digest and (found := await self._digest(path)) != digest:
                    raise Impossible(words("image_digest", path=name, found=found, wanted=digest))
                return path
        raise Impossible(words("image_missing", path=name, node=self._node))

    async def _digest(self, path: Path) -> str:
        facts = path.stat()
        key = (path, facts.st_ino, facts.st_size, facts.st_ctime_ns)
        if key not in self._checked:
            self._checked[key] = await asyncio.to_thread(_digest_of, path)
        return self._checked[key]

    async def _downloaded(self, url: str, digest: str) -> Path:
        if not digest:
            raise Impossible(words("image_no_digest", url=url))
        path = self._root / _DOWNLOADS / digest.removeprefix("sha256:")
        if path.is_file() and await self._digest(path) == digest:
            return path
        task = self._downloads.get(digest)
        if task is None:
            self._downloads[digest] = self._tasks.spawn(self._download, url, digest, path)
        elif task.done():
            del self._downloads[digest]
            if task.exception() is not None:
                raise Impossible(words("image_download", url=url, error=task.exception()))
        raise NotYet(words("image_fetching", url=url))

    async def _download(self, url: str, digest: str, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        draft = path.with_suffix(".part")
        found = hashlib.sha256()
        try:
            timeout = aiohttp.ClientTimeout(total=None, sock_connect=10, sock_read=60)
            async with aiohttp.ClientSession(timeout=timeout) as session, session.get(url) as response:
                response.raise_for_status()
                with draft.open("wb") as file:
                    async for block in response.content.iter_chunked(_BLOCK):
                        found.update(block)
                        await asyncio.to_thread(file.write, block)
            if f"sha256:{found.hexdigest()}" != digest:
                raise ValueError(
                    f"its digest is sha256:{found.hexdigest()}, not {digest}; check the URL and the expected digest"
                )
            draft.chmod(0o444)
            await asyncio.to_thread(commit_file, draft, path)
        finally:
            draft.unlink(missing_ok=True)

    async def close(self) -> None:
        """Ends the downloads."""
        await self._tasks.close()


def _digest_of(path: Path) -> str:
    with path.open("rb") as file:
        return f"sha256:{hashlib.file_digest(file, 'sha256').hexdigest()}"
