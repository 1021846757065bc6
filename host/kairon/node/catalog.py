"""A node's image catalog: names for verified downloads, as symbolic links in the image directory."""

import re
from pathlib import Path

from aiohttp import web

from kairon.kinds.machine import Impossible
from kairon.node.context import Context
from kairon.node.images import CATALOG, Images
from kairon.node.runtime import RuntimeFault
from kube32.client.objects import name_of, spec_of
from kube32.system.disk import sync_directory

_FORMS = {
    "name": r"[A-Za-z0-9][A-Za-z0-9._-]{0,127}",
    "digest": r"sha256:[0-9a-f]{64}",
    "url": r"https?://\S+",
}


def _parameter(request: web.Request, name: str) -> str:
    if not re.fullmatch(_FORMS[name], value := request.query.get(name, "")):
        raise RuntimeFault(
            400,
            f'the image {name} "{value}" does not match the pattern {_FORMS[name]}; '
            "to add an image, run kaironctl image add NODE NAME URL#sha256:DIGEST",
        )
    return value


class Catalog:
    """The handler of the relay's image routes."""

    def __init__(self, context: Context, images: Images) -> None:
        self._context = context
        self._images = images
        self._folder = context.options.images / CATALOG

    async def handle(self, request: web.Request) -> web.Response:
        """POST adds an image and DELETE removes one. Every method returns the catalog. Raises RuntimeFault."""
        if request.method == "POST":
            await self._add(*(_parameter(request, name) for name in ("name", "url", "digest")))
        elif request.method == "DELETE":
            await self._remove(_parameter(request, "name"))
        items = [
            {"name": link.name, "digest": f"sha256:{link.readlink().name}", "size_bytes": link.stat().st_size}
            for link in self._links()
            if link.exists()
        ]
        return web.json_response({"items": items})

    def _links(self) -> list[Path]:
        return sorted(path for path in self._folder.glob("*") if path.is_symlink())

    async def _add(self, name: str, url: str, digest: str) -> None:
        link = self._folder / name
        exists = link.is_symlink()
        if exists and f"sha256:{link.readlink().name}" != digest:
            raise RuntimeFault(
                409, f"image {name} exists with another digest; remove it first with kaironctl image remove"
            )
        try:
            path = await self._images.fetch(url, digest)
        except Impossible as error:
            raise RuntimeFault(502, str(error)) from None
        if not exists:
            self._folder.mkdir(exist_ok=True)
            link.symlink_to(Path("..", path))
            sync_directory(self._folder)

    async def _remove(self, name: str) -> None:
        records, link = await self._context.runtime.all(), self._folder / name
        records += await self._context.runtime.templates()
        if not link.is_symlink():
            node = self._context.node
            raise RuntimeFault(404, f"node {node} has no image {name}: see kaironctl image list {node}")
        file = link.resolve()
        # Local disks are overlays on the file, also those of halted machines.
        users = [
            r.name
            for r in records
            if file.name in (Path(r.request.get(k, "")).name for k in ("image", "kernel"))
        ]
        users = users or [
            name_of(machine)
            for machine in self._context.machines.items.values()
            if (spec_of(machine).get("image") or {}).get("catalogName") == name
        ]
        if users:
            raise RuntimeFault(
                409, f"image {name} is in use by {', '.join(users)}; first delete those machines or templates"
            )
        link.unlink()
        sync_directory(self._folder)
        # Other nodes may share a directory outside this node's data, and their machines are not known here.
        root = self._context.options.state.resolve().parent
        own = file.parents[1] == root / "images" and not file.parents[1].is_mount()
        if own and all(other.resolve() != file for other in self._links()):
            file.unlink(missing_ok=True)
