"""Delivers the data file of a chip's image during an OTA update. firmware/node/image_data.hpp has the node's part.

A control plane reads the data from its first boot on, so it gets the data beforehand, as a temporary Module. A worker
only keeps the data for a later change of its role, so it gets the data after the verification.
"""

import asyncio
import hashlib
import time
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import quote

import orjson

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import KUBELET, NAMES, resource_of
from kube32.formats.firmware_image import FirmwareImage
from kube32.model.objects import Obj, annotation, name_of, status_of
from kube32.operations.push import upload

MODULE = "kube32-firmware-data"

_LISTED_MODULES = 5
_POLL_S = 0.5
# A node begins to move the data 10 s after its boot, and needs a few seconds for it.
_MOVE_S = 60
# A board says nothing while it writes its flash.
_UPLOAD_S = 600


async def put(cluster: Cluster, node: str, content: bytes, **parameters: str | None) -> None:
    """Uploads an image, or the running image's data file, to a node's inactive slot. Raises ApiError."""
    response = await cluster.client.raw(
        "PUT",
        _path(node),
        query=KUBELET["firmware"].query(sha256=hashlib.sha256(content).hexdigest(), **parameters),
        headers={"Content-Type": "application/octet-stream", "Content-Length": str(len(content))},
        body=content,
        timeout_s=_UPLOAD_S,
    )
    async with response:
        await cluster.client.check(response)


async def store_module(cluster: Cluster, node: str, image: FirmwareImage) -> None:
    """Stores the image's data on a control plane. Raises UserError, which says what to free if it does not fit."""
    try:
        await upload(cluster, image.data, MODULE)
    except ApiError as error:
        problem = (
            f"node {node} keeps its firmware, because it cannot store the update's data file: {error.message}"
        )
        if error.code == HTTPStatus.INSUFFICIENT_STORAGE:
            problem += await what_to_free(cluster, image)
        raise UserError(problem, 1) from None


async def what_to_free(cluster: Cluster, image: FirmwareImage) -> str:
    """The advice that follows a refusal for lack of flash."""
    pods = (await cluster.client.list("Pod", metadata_only=True)).items
    used = {annotation(pod, NAMES.ann_wasm_sha256) for pod in pods}
    modules = [module for module in (await cluster.client.list("Module")).items if name_of(module) != MODULE]
    unused = [module for module in modules if status_of(module).get("sha256") not in used]
    advice = f". The data file takes {len(image.data):,} bytes until the update ends"
    if any(map(_size, unused)):
        return f"{advice}. No pod uses these Modules, which kubectl delete module frees: {_largest(unused)}"
    if any(map(_size, modules)):
        return (
            f"{advice}. Deleting a workload and its Module frees flash. The largest are: {_largest(modules)}"
        )
    return advice


async def complete(cluster: Cluster, node: str, image: FirmwareImage, *, is_control_plane: bool) -> bool:
    """Makes sure that a node that runs the image has its data, and returns whether it had to be sent.

    Raises UserError.
    """
    if not image.data:
        return False
    try:
        is_missing = (await _state(cluster, node)).get("data") == "missing"
        if is_missing:
            await put(cluster, node, image.data)
    except ApiError as error:
        raise UserError(
            f"node {node} runs {image.version}, but its data file was not stored: {error.message}. "
            "Run this command again",
            1,
        ) from None
    if is_control_plane:
        await delete_module(cluster, node)
    return is_missing


async def delete_module(cluster: Cluster, node: str) -> None:
    """Deletes the temporary Module once no image depends on it. If that fails, the next update deletes it."""
    until = time.monotonic() + _MOVE_S
    while time.monotonic() < until:
        with suppress(ApiError, OSError):
            if await cluster.client.find("Module", MODULE) is None:
                return
            state = await _state(cluster, node)
            if not state["onTrial"] and state.get("data") != "file":
                await cluster.client.delete("Module", MODULE)
                return
        await asyncio.sleep(_POLL_S)


def _path(node: str) -> str:
    return resource_of("Node").object_path("", quote(node, safe=""), "proxy") + KUBELET["firmware"].path()


async def _state(cluster: Cluster, node: str) -> Obj:
    async with await cluster.client.raw("GET", _path(node)) as response:
        await cluster.client.check(response)
        state: Obj = orjson.loads(await response.read())
    return state


def _size(module: Obj) -> int:
    return int(status_of(module).get("sizeBytes", 0))


def _largest(modules: list[Obj]) -> str:
    largest = sorted(filter(_size, modules), key=_size, reverse=True)[:_LISTED_MODULES]
    return ", ".join(f"{name_of(module)} ({_size(module):,} bytes)" for module in largest)
