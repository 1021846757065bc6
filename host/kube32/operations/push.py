"""Stores a module in the cluster."""

import asyncio
from contextlib import suppress
from pathlib import Path

import orjson

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import K32S, resource_of
from kube32.model.objects import Obj
from kube32.project.modules import read_module

_CLEANUP_S = 5


async def push(cluster: Cluster, path: Path, name: str) -> Obj:
    """Stores the file as data of the Module `name`, which is created if missing. Returns the Module."""
    return await upload(cluster, read_module(path)[0], name)


async def upload(cluster: Cluster, data: bytes, name: str) -> Obj:
    """A Module that it has created is deleted again if the upload is refused or interrupted."""
    module = resource_of("Module")
    manifest = {"apiVersion": module.api_version, "kind": module.kind, "metadata": {"name": name}}
    try:
        created = await cluster.client.create("Module", manifest)
    except ApiError as error:
        if error.reason != "AlreadyExists":
            raise
        return await _put_data(cluster, data, name)
    try:
        return await _put_data(cluster, data, name)
    except ApiError, OSError, asyncio.CancelledError:
        with suppress(ApiError, OSError):
            async with asyncio.timeout(_CLEANUP_S):  # the version differs once any upload has arrived
                await cluster.client.delete(
                    "Module", name, resource_version=created["metadata"]["resourceVersion"]
                )
        raise


async def _put_data(cluster: Cluster, data: bytes, name: str) -> Obj:
    response = await cluster.client.raw(
        "PUT",
        resource_of("Module").object_path("", name, "data"),
        headers={"Content-Type": K32S.content_type, "Content-Length": str(len(data))},
        body=data,
    )
    async with response:
        await cluster.client.check(response)
        pushed: Obj = orjson.loads(await response.read())
        return pushed
