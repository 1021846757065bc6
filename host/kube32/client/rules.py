"""Talks to a pod that runs rules. The functions raise ApiError or OSError, and need access to pods/proxy."""

import orjson

from kube32.client.api import ApiClient
from kube32.contract import resource_of
from kube32.formats.objects import Obj, name_of, namespace_of, uid_of

_TIMEOUT_S = 10.0


async def status(client: ApiClient, pod: Obj) -> Obj:
    """`id` of its program, `ready`, `clock`, the `unavailable` Devices, and `state` and `fired` of its `rules`."""
    return await _send(client, pod, "GET", "", None)


async def load(client: ApiClient, pod: Obj, program: bytes) -> Obj:
    """Makes the pod run a program, unless it already does. Returns its status."""
    return await _send(client, pod, "POST", uid_of(pod), program)


async def _send(client: ApiClient, pod: Obj, method: str, path: str, body: bytes | None) -> Obj:
    target = f"{resource_of('Pod').object_path(namespace_of(pod), name_of(pod), 'proxy')}/{path}"
    response = await client.raw(method, target, body=body, timeout_s=_TIMEOUT_S)
    async with response:
        await client.check(response)
        try:
            found: Obj = orjson.loads(await response.read())
        except orjson.JSONDecodeError:
            raise OSError(f"pod {name_of(pod)} did not respond with JSON") from None
        return found
