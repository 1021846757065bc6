"""Reads saved state, the levels of outputs and the files of PVCs from each node, for a backup."""

import asyncio
import tempfile
from http import HTTPStatus
from pathlib import Path

from kube32.backup import archive, levels, volumes
from kube32.backup.download import SILENCE_S
from kube32.backup.model import Backup, Volume, listed, shown
from kube32.client import saved_outputs, saved_states
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.model.devices import home_of
from kube32.model.objects import Obj, annotation, is_true, name_of, node_of, status_of
from kube32.operations.node_folder import NodeFolder, files_of

_ATTEMPTS = 3


class _Changed(OSError):
    """A program has changed a volume while it was read."""


async def read_all(cluster: Cluster, backup: Backup, spool: Path) -> dict[str, str]:
    """Adds the values to `backup`, with their files in `spool`. Returns why nodes were not read completely."""
    nodes = {name_of(node): node for node in backup.of_kind("Node").values()}
    unread = {}
    for name in (*backup.source.own_nodes, *map(name_of, backup.workers)):
        if name in backup.source.own_nodes or is_true(nodes[name], "Ready"):
            causes = await _read_node(cluster, backup, name, nodes.get(name, {}), spool)
        else:
            causes = ["it is not Ready"]
        if causes:
            unread[name] = "; ".join(causes)
    return unread


def note_unused(backup: Backup, unread: dict[str, str]) -> None:
    """Counts what has no values as read: a volume without a folder, and a node that no workload has used."""
    for name in [name for name in unread if not _may_have_values(backup, name)]:
        del unread[name]
        backup.states.setdefault(name, [])
    for name in {*backup.source.own_nodes, *map(name_of, backup.workers)} - unread.keys():
        for volume in volumes.used_on(backup, name):
            backup.volumes.setdefault(name, {}).setdefault(volume, Volume({}, lambda _: b""))


def _may_have_values(backup: Backup, node: str) -> bool:
    reported = (status_of(one).get("volumesInUse") for one in backup.workers if name_of(one) == node)
    return (
        node in backup.source.own_nodes
        or node in backup.carried
        or any(reported)
        or bool(volumes.used_on(backup, node))
        or any(node_of(pod) == node for pod in backup.of_kind("Pod").values())
        or any(home_of(device) == node for device in backup.of_kind("Device").values())
    )


async def _read_node(cluster: Cluster, backup: Backup, name: str, node: Obj, spool: Path) -> list[str]:
    """Returns a cause for each part that it could not read."""
    causes = []
    try:
        backup.states[name] = await saved_states.read(cluster.client, name)
        found = await saved_outputs.read(cluster.client, name)
    except (ApiError, OSError) as error:
        is_outdated = (
            isinstance(error, ApiError) and error.is_not_found and node
        )  # outside the version window
        return ["its release cannot send saved state; update it" if is_outdated else _cause(error)]
    devices = backup.of_kind("Device").values()
    if found is not None:
        backup.levels[name] = [level for level in found if level.holder in backup.by_uid()]
    elif any(home_of(device) == name and levels.has_restore(device) for device in devices):
        causes.append("its release cannot send the levels of outputs; update it")  # for nodes of 0.9.0
    for volume, claim in volumes.used_on(backup, name).items():
        if annotation(node, NAMES.ann_storage) == "false" and volumes.holder_of(claim) != name:
            continue
        try:
            read = await _read_volume(NodeFolder(cluster, name, f"volumes/{volume}"), spool)
        except (ApiError, OSError) as error:
            causes.append(f"the files of PVC {shown(claim)} are unreadable ({_cause(error)})")
            continue
        if read is not None:
            backup.volumes.setdefault(name, {})[volume] = read
        if read is not None and read.omitted:
            causes.append(f"the name or size of files of PVC {shown(claim)} does not allow a copy")
    return causes


def _cause(error: Exception) -> str:
    return str(error) or "it is not responding"


async def _read_volume(folder: NodeFolder, spool: Path) -> Volume | None:
    """Returns None if the node has no such folder. It starts again if the program changes a file meanwhile."""
    for _ in range(_ATTEMPTS - 1):
        try:
            return await _read_once(folder, spool)
        except _Changed, ConnectionError:  # a node ends the response if the file becomes shorter
            continue
    return await _read_once(folder, spool)


async def _read_once(folder: NodeFolder, spool: Path) -> Volume | None:
    try:
        await folder.request("GET", "")
    except ApiError as error:
        if not error.is_not_found:
            raise
        return None
    listing = await folder.sizes()
    omitted = [
        path
        for path, size in listing.items()
        if size > archive.MOST_FILE_BYTES or not folder.can_address(path)
    ]
    sizes = {path: size for path, size in listing.items() if path not in omitted}
    place = Path(tempfile.mkdtemp(dir=spool))
    copies = {path: place / str(number) for number, path in enumerate(files_of(sizes))}
    for path, copy in copies.items():
        sizes[path] = await _download(folder, path, copy)
    # A file is empty for a moment while a program rewrites it.
    if empty := [path for path in copies if not sizes[path]]:
        later = await folder.sizes()
        if filled := [path for path in empty if listing[path] or later.get(path)]:
            raise _Changed(f"the program keeps rewriting {listed(map(repr, filled))}")
    return Volume(sizes, lambda path: copies[path].read_bytes(), tuple(omitted))


async def _download(folder: NodeFolder, path: str, copy: Path) -> int:
    """Returns the file's size. A board sends a large file slowly, so only silence ends the download."""
    client, loop = folder.cluster.client, asyncio.get_running_loop()
    request = client.raw("GET", folder.url(path), timeout_s=None)
    async with asyncio.timeout(SILENCE_S) as silence, await request as response:
        if response.status == HTTPStatus.NOT_FOUND:
            raise _Changed(f"the program keeps removing {path!r}")
        await client.check(response)
        with copy.open("wb") as file:
            async for chunk in response.chunks():
                file.write(chunk)
                silence.reschedule(loop.time() + SILENCE_S)
            if file.tell() > archive.MOST_FILE_BYTES:
                raise _Changed(f"{path!r} has become too large")
            return file.tell()
