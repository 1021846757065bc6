"""The dashboard's API for guest files, runtime diagnostics, the cgroup freezer and the image catalog."""

from dataclasses import replace

from aiohttp import web

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster
from kairon.kinds.relay import stream_body

_MACHINE = "/api/v1/machines/{namespace}/{name}"
_CATALOG = "/api/v1/nodes/{node}/catalog"
_IMAGE_FIELDS = {"name", "url", "digest"}


class OperationsApi:
    """The handlers. Guest files are for admins, like the dashboard's exec."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def routes(self) -> list[web.RouteDef]:
        """All routes."""
        return [
            web.get(_MACHINE + "/{route:pressure|cpuset|frozen}", self._of_machine, allow_head=False),
            web.post(_MACHINE + "/{route:freeze|thaw}", self._of_machine),
            web.get(f"{_MACHINE}/files", self._download, allow_head=False),
            web.put(f"{_MACHINE}/files", self._upload),
            web.get(_CATALOG, self._catalog, allow_head=False),
            web.post(_CATALOG, self._catalog),
            web.delete(_CATALOG + "/{name}", self._catalog),
        ]

    def _machine(self, request: web.Request) -> tuple[Cluster, str]:
        return replace(self._cluster, namespace=request.match_info["namespace"]), request.match_info["name"]

    async def _of_machine(self, request: web.Request) -> web.Response:
        cluster, name = self._machine(request)
        return web.json_response(
            await tickets.call(cluster, request.method, request.match_info["route"], name)
        )

    async def _download(self, request: web.Request) -> web.StreamResponse:
        cluster, name = self._machine(request)
        async with tickets.request(
            cluster, "GET", "files", name, admin=True, params=_path(request)
        ) as answer:
            # The guest is untrusted, so a browser must not render its files on the dashboard's origin.
            headers = {"Content-Type": "application/octet-stream", "Content-Disposition": "attachment"}
            return await stream_body(request, answer, web.StreamResponse(headers=headers))

    async def _upload(self, request: web.Request) -> web.Response:
        cluster, name = self._machine(request)
        body = request.content.iter_any()
        return web.json_response(
            await tickets.call(cluster, "PUT", "files", name, admin=True, params=_path(request), data=body)
        )

    async def _catalog(self, request: web.Request) -> web.Response:
        params = dict(request.match_info)
        node = params.pop("node")
        if request.method == "POST":
            params = await request.json()
            is_complete = isinstance(params, dict) and params.keys() == _IMAGE_FIELDS
            if not is_complete or not all(isinstance(value, str) for value in params.values()):
                raise ValueError(
                    "the request body must be a JSON object with the strings name, url and digest"
                )
        return web.json_response(
            await tickets.call(self._cluster, request.method, "images", node=node, params=params)
        )


def _path(request: web.Request) -> dict[str, str]:
    if list(request.query) != ["path"]:
        raise ValueError(
            "the query must have exactly one parameter: path, the file's absolute path in the guest"
        )
    return dict(request.query)
