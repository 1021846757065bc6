"""Modules as files: what is in one, what its pod needs, and how it is pushed."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import orjson

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import CliError
from kube32.contract import ABI, K32S, LIMITS, Grant, resource_of, text
from kube32.formats.wasm_module import ModuleInfo, ModuleRefused, parse_module
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj

_CLEANUP_S = 5


@dataclass(frozen=True, slots=True)
class Needs:
    """What a module's imports need of its pod. `files`: a claim among its volumes."""

    grants: tuple[Grant, ...]
    files: bool


def needs_of(info: ModuleInfo) -> Needs:
    """Reads it from the names of the imports."""
    functions = [ABI.functions[name] for name in info.imported(ABI.module) if name in ABI.functions]
    names = sorted({function.grant for function in functions} - {""})
    return Needs(tuple(ABI.grants[name] for name in names), any(f.group == "files" for f in functions))


def read_module(path: Path) -> tuple[bytes, ModuleInfo]:
    """Returns the file and what its sections say. Raises CliError if it is not a module that pods can run."""
    try:
        if path.stat().st_size > LIMITS.module_bytes:
            cause = text.module_refusals.too_large(found=path.stat().st_size, limit=LIMITS.module_bytes)
            raise CliError(f"{path}: {cause}")
        data = path.read_bytes()
    except OSError as error:
        raise CliError(f"{path}: {error.strerror}") from None
    try:
        return data, parse_module(data, LIMITS)
    except ModuleRefused as error:
        raise CliError(f"{path}: {error}") from None


def check_name(name: str) -> str:
    """Returns `name` if a Module and a pod can have it, else raises CliError."""
    if not is_dns_label(name):
        raise CliError(
            f'"{name}" is not a valid name: use lowercase letters, digits and "-", at most 63 characters, '
            "starting and ending with a letter or digit"
        )
    return name


async def push(cluster: Cluster, path: Path, name: str) -> Obj:
    """Stores the file as data of the Module `name`, which is created if missing. Returns the Module."""
    return await _upload(cluster, read_module(path)[0], name)


async def _upload(cluster: Cluster, data: bytes, name: str) -> Obj:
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
    except (ApiError, OSError, asyncio.CancelledError):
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
