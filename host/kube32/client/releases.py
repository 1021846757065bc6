"""The version window for clients of the API, including those that may import only this package."""

from http import HTTPStatus

import orjson

from kube32.client.api import ApiClient
from kube32.model.releases import is_before, is_behind, is_outside_window, plain_version, server_version

__all__ = ["control_plane_version", "is_before", "is_behind", "is_outside_window", "plain_version"]


async def control_plane_version(client: ApiClient) -> str:
    """Kube32's version on the API server; "" for another Kubernetes, or if it refuses to tell. Raises OSError."""
    async with await client.raw("GET", "/version") as response:
        body = await response.read()
    if response.status != HTTPStatus.OK:
        return ""
    try:
        return server_version(orjson.loads(body)["gitVersion"])
    except ValueError, LookupError, TypeError:
        return ""
