"""Downloads the stored Python program of a pod, and keeps it in the pod's folder for an offline start."""

import asyncio
import hashlib
from contextlib import suppress
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.contract import NAMES, resource_of, text
from kube32.kubelet.inputs.downward import ConfigError
from kube32.model.programs import plain_of
from kube32.system.disk import write_atomic


async def load_program(client: ApiClient, folder: Path, reference: str) -> bytes:
    """Returns the code. Raises ConfigError, or OSError of the file."""
    digest, file = reference.removeprefix(NAMES.program_reference_prefix), folder / "program.wasm"
    with suppress(FileNotFoundError):
        if hashlib.sha256(module := await asyncio.to_thread(file.read_bytes)).hexdigest() == digest:
            return plain_of(module)
    path = resource_of("Module").object_path("", NAMES.program_module, "data")
    try:
        async with await client.raw("GET", path, query={"digest": digest}) as response:
            await client.check(response)
            module = await response.read()
    except (ApiError, OSError) as error:
        raise ConfigError(text.statuses.program_missing(cause=error)) from error
    if (found := hashlib.sha256(module).hexdigest()) != digest:
        cause = text.module_refusals.digest(found=found, expected=digest)
        raise ConfigError(text.statuses.program_missing(cause=cause))
    await asyncio.to_thread(folder.mkdir, 0o700, parents=True, exist_ok=True)
    await asyncio.to_thread(write_atomic, file, module)
    return plain_of(module)
