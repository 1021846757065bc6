"""Copies the files of a program's PVCs to its new node, or names those that stay behind.

A volume has the same path on every node. The originals stay, and no content on the new node is lost.
"""

from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from http import HTTPStatus
from pathlib import PurePosixPath

import orjson

from kube32.cli import manifests
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import inventory
from kube32.cli.projects._actions import Actions
from kube32.cli.projects._change import Change
from kube32.cli.projects._objects import warn
from kube32.cli.projects.inventory import Inventory
from kube32.client.api import ApiError
from kube32.contract import ABI, NAMES, limits_for, resource_of
from kube32.controllers.claims.facts import holder_of, uses
from kube32.formats import _flash_storage
from kube32.formats.needs import volume_claims
from kube32.formats.objects import Obj, annotation, name_of, namespace_of, node_of, spec_of
from kube32.formats.quantity import human_bytes

_KIND = "PersistentVolumeClaim"
_REPLACED = "replaced"
_NAMED_FILES = 5
_UNNAMED = " with a space or special character"


@dataclass(frozen=True, slots=True)
class _Folder:
    """A folder in a node's storage. The methods raise ApiError or OSError."""

    cluster: Cluster
    node: str
    path: str

    @property
    def url(self) -> str:
        return f"{resource_of('Node').object_path('', self.node, 'proxy')}/storage/{self.path}".rstrip("/")

    def can_address(self, name: str) -> bool:
        return len(f"{self.path}/{name}") <= ABI.limits["file_path_bytes"] and not name.endswith(_UNNAMED)

    async def request(self, method: str, name: str, body: bytes | None = None) -> bytes:
        headers = {} if body is None else {"Content-Length": str(len(body))}
        url = f"{self.url}/{name}".rstrip("/")
        async with await self.cluster.client.raw(method, url, headers=headers, body=body) as response:
            await self.cluster.client.check(response)
            return await response.read()

    async def sizes(self, prefix: str = "") -> dict[str, int]:
        """Of all files, by their relative path. Those that the node only counts get a description instead."""
        try:
            listing = orjson.loads(await self.request("GET", prefix))
        except ApiError as error:
            if not error.is_not_found:
                raise
            return {}
        found: dict[str, int] = {}
        if count := listing.get("omitted"):
            found[f"{count} in ./{prefix}{_UNNAMED}"] = 0
        for entry in listing["entries"]:
            name = prefix + entry["name"]
            if entry.get("dir") and self.can_address(name):
                found |= await self.sizes(f"{name}/")
            else:
                found[name] = entry.get("size", 0)
        return found

    def copyable(self, sizes: dict[str, int]) -> list[str]:
        limit = limits_for("board").storage_file_bytes
        return [name for name, size in sizes.items() if self.can_address(name) and size <= limit]


def claims_in(obj: Obj) -> list[str]:
    """The names of the volumes that a workload has in its node's storage."""
    return list(volume_claims(manifests.pod_of(obj) or {})) if obj else []


def separations(found: Inventory, pod: Obj, claims: list[Obj]) -> list[str]:
    """Describes each PVC of the pod that is on another node, as after rollout undo."""
    others = {name for name in found.nodes or () if name != node_of(pod) and _has_storage(found, name)}
    return [
        f"runs without the files of pvc/{name_of(claim)} on node {holder_of(claim)}"
        for claim in claims
        if uses(pod, name_of(claim)) and holder_of(claim) in others
    ]


async def actions_for(cluster: Cluster, found: Inventory, change: Change, source: str) -> Actions:
    """`source` is the node that the workload leaves, or "". Run the actions while it is stopped. Raises CliError."""
    actions, names = Actions(), claims_in(change.after)
    if not (names and change.node):
        return actions
    namespace = namespace_of(change.after) or cluster.namespace
    claims = {name_of(claim): claim for claim in await inventory._if_allowed(cluster, _KIND, namespace) or ()}
    for name in names:
        if spec_of(claims.get(name, {})).get("volumeName"):
            await _add_claim(actions, cluster, found, change, claims[name], source)
        elif source and name in claims_in(change.before):
            actions.warnings.append(f"any files of the volume {name} stay on node {source}")
    return actions


async def _add_claim(
    actions: Actions, cluster: Cluster, found: Inventory, change: Change, claim: Obj, source: str
) -> None:
    """A program that has run away from its PVC's node has files on two nodes. One set is used, and the other named."""
    holder = holder_of(claim)
    latest = source if source and _has_storage(found, source) else holder
    stays = bool(change.before) and not source
    used = change.node if stays or holder == change.node else latest

    def folder(node: str) -> _Folder:
        return _Folder(cluster, node, f"volumes/{spec_of(claim)['volumeName']}")

    for node in sorted({holder, latest}.intersection(found.nodes or ()) - {used}):
        sizes, obstacle = await _inspect(found, folder(node))
        if sizes or (obstacle and _has_storage(found, node)):
            actions.warnings.append(
                _staying(claim, folder(node), list(sizes), f"the program uses those of {used}")
            )
    if used not in ("", change.node):
        await _add_copy(actions, found, change, claim, folder(used), folder(change.node))


def _staying(claim: Obj, folder: _Folder, files: list[str], cause: str) -> str:
    named = f" ({_listed(files)})" if files else ""
    return (
        f"files of pvc/{name_of(claim)}{named} stay on node {folder.node}, because {cause}; "
        f"to list or read them: kubectl get --raw {folder.url}"
    )


def _other_user(found: Inventory, change: Change, claim: Obj) -> str:
    """As an obstacle to the copy, or ""."""
    for pod in found.pods.values():
        if namespace_of(pod) == namespace_of(claim) and uses(pod, name_of(claim)) and pod not in change.pods:
            return f"pod/{name_of(pod)} also uses them"
    return ""


def _flash_bytes(sizes: dict[str, int]) -> int:
    """With their directories."""
    directories = {parent for name in sizes for parent in PurePosixPath(name).parents}
    return _flash_storage.bytes_needed([*sizes.values(), *[0] * len(directories)])


async def _shortage(found: Inventory, new: _Folder, sizes: dict[str, int], present: dict[str, int]) -> str:
    """Why files of these `sizes` may not fit into a node's flash, or "". Those `present` may be set aside."""
    capacity = _flash_storage.capacity_of((found.nodes or {}).get(new.node, {}))
    if not capacity:
        return ""
    stored, obstacle = await _inspect(found, _Folder(new.cluster, new.node, ""))
    copies = {f"{new.path}/{name}": sizes[name] for name in new.copyable(sizes)}
    if present:  # one file at a time exists twice while it is set aside
        copies[f"{_REPLACED}/date/file"] = max(present.values())
    needed, free = _flash_bytes(copies), max(capacity - _flash_bytes(stored), 0)
    if obstacle or needed <= free:
        return obstacle
    return (
        f"the copy needs {human_bytes(needed)}, and the flash of node {new.node} has {human_bytes(free)} free"
    )


async def _add_copy(
    actions: Actions, found: Inventory, change: Change, claim: Obj, old: _Folder, new: _Folder
) -> None:
    subject = f"pvc/{name_of(claim)}"
    sizes, unreadable = await _inspect(found, old) if _has_storage(found, old.node) else ({}, "")
    present, unwritable = await _inspect(found, new)
    obstacle = unreadable or unwritable or _other_user(found, change, claim)
    if obstacle := obstacle or await _shortage(found, new, sizes, present):
        if sizes or unreadable:
            actions.warnings.append(_staying(claim, old, list(sizes), obstacle))
        return
    if not _has_storage(found, old.node):
        actions.warnings.append(f"node {old.node} has no microSD card, so no files of {subject} are copied")
        return
    names = old.copyable(sizes)
    if rest := sorted(sizes.keys() - names):
        nodes = [(found.nodes or {}).get(folder.node, {}) for folder in (old, new)]
        remedy = f"; copy them from kube32/{old.path} on its card to the same folder on that of {new.node}"
        if any(map(_flash_storage.capacity_of, nodes)):
            remedy = ""
        actions.warnings.append(
            f"files of {subject} ({_listed(rest)}) stay on node {old.node}, because their name or size does not "
            f"allow an upload{remedy}"
        )
    if present:
        actions.warnings.append(
            f"the copy replaces earlier files of {subject} ({_listed(list(present))}) on node {new.node}; "
            "any whose content would be lost is set aside and named"
        )
    detail = f"copied from {old.node} to {new.node} with {_listed(names) or 'no files'}; the originals stay"
    actions.add(partial(_copy, claim, old, new), subject, detail)


def _has_storage(found: Inventory, node: str) -> bool:
    return annotation((found.nodes or {}).get(node, {}), NAMES.ann_storage) != "false"


def _listed(names: list[str]) -> str:
    more = len(names) - _NAMED_FILES
    return ", ".join(sorted(names)[:_NAMED_FILES]) + (f" and {more} more" if more > 0 else "")


async def _inspect(found: Inventory, folder: _Folder) -> tuple[dict[str, int], str]:
    """The sizes of the files, and why they cannot be read, or ""."""
    if found.is_down(folder.node):
        return {}, f"node {folder.node} is not Ready"
    if not _has_storage(found, folder.node):
        return {}, f"node {folder.node} has no microSD card"
    try:
        return await folder.sizes(), ""
    except (ApiError, OSError) as error:
        if isinstance(error, ApiError) and error.code == HTTPStatus.FORBIDDEN:
            return {}, "you may not use nodes/proxy"
        return {}, f"the storage of node {folder.node} is not responding"


async def _copy(claim: Obj, old: _Folder, new: _Folder) -> None:
    """Lists the files again, because the program has run since the plan."""
    try:
        await _mirror(old, new)
    except (ApiError, OSError) as error:
        raise CliError(
            f"the program is stopped, because the files of pvc/{name_of(claim)} could not be copied to node "
            f"{new.node}: {error}. They are intact on {old.node}; try again, or deploy with --node {old.node}",
            1,
        ) from None
    patch = {"metadata": {"annotations": {NAMES.ann_selected_node: new.node}}}
    await old.cluster.client.patch(_KIND, name_of(claim), patch, namespace_of(claim))


async def _set_aside(aside: _Folder, name: str, content: bytes) -> None:
    await aside.request("PUT", name, content)
    warn(f"the earlier {name} of node {aside.node} is set aside: kubectl get --raw {aside.url}/{name}")


async def _mirror(old: _Folder, new: _Folder) -> None:
    """Sets a file of the new node aside, unless the copy starts with its content."""
    aside = _Folder(new.cluster, new.node, f"{_REPLACED}/{datetime.now(UTC):%Y%m%d-%H%M%S-%f}")
    names, present = old.copyable(await old.sizes()), await new.sizes()
    for name in new.copyable(present):
        if name not in names:
            await _set_aside(aside, name, await new.request("GET", name))
            await new.request("DELETE", name)
    for name in names:
        content = await old.request("GET", name)
        if name in present and not content.startswith(earlier := await new.request("GET", name)):
            await _set_aside(aside, name, earlier)
        await new.request("PUT", name, content)
