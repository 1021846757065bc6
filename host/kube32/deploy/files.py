"""Copies the files of a program's PVCs to its new node, and records as a loss those that cannot follow it.

A volume has the same path on every node. The originals stay, and no content on the new node is lost.
"""

from functools import partial
from http import HTTPStatus

from kube32.boards import flash_storage
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.controllers.claims.facts import holder_of, uses
from kube32.deploy import inventory
from kube32.deploy.actions import Actions, Loss
from kube32.deploy.change import Change, destination_of
from kube32.deploy.consents import Consent
from kube32.deploy.inventory import Inventory
from kube32.formats.quantity import human_bytes
from kube32.model.needs import volume_claims
from kube32.model.objects import Obj, annotation, name_of, namespace_of, node_of, spec_of
from kube32.operations import node_folder
from kube32.operations.node_folder import NodeFolder, copyable, files_of
from kube32.project import manifests

_KIND = "PersistentVolumeClaim"
_NAMED_FILES = 5


def claims_in(obj: Obj) -> list[str]:
    """The names of the volumes that a workload has in its node's storage."""
    return list(volume_claims(manifests.pod_of(obj) or {})) if obj else []


def separations(found: Inventory, pod: Obj, claims: list[Obj]) -> list[str]:
    """Describes each PVC of the pod that is on another node, as after a move that could not copy it."""
    others = {name for name in found.nodes or () if name != node_of(pod) and _has_storage(found, name)}
    return [
        f"runs without the files of pvc/{name_of(claim)} on node {holder_of(claim)}"
        for claim in claims
        if uses(pod, name_of(claim)) and holder_of(claim) in others
    ]


async def actions_for(cluster: Cluster, found: Inventory, change: Change, source: str) -> Actions:
    """`source` is the node that the workload leaves, or "". Run the actions while it is stopped. Raises UserError."""
    actions, names = Actions(), claims_in(change.after)
    if not (names and change.node):
        return actions
    namespace = namespace_of(change.after) or cluster.namespace
    listed = await inventory._if_allowed(cluster, _KIND, namespace)
    claims = {name_of(claim): claim for claim in listed or ()}
    for name in names:
        if spec_of(claims.get(name, {})).get("volumeName"):
            await _add_claim(actions, cluster, found, change, claims[name], source)
        elif listed is None and source and name in claims_in(change.before):
            _add_loss(
                actions,
                change,
                f"any files of pvc/{name} stay on node {source}, because you may not list PVCs",
            )
    return actions


async def _add_claim(
    actions: Actions, cluster: Cluster, found: Inventory, change: Change, claim: Obj, source: str
) -> None:
    """A program that has run on two nodes has files on both. It keeps the set that it used last."""

    def folder(node: str) -> NodeFolder:
        return NodeFolder(cluster, node, f"volumes/{spec_of(claim)['volumeName']}")

    holder = holder_of(claim)
    # The API server refuses a pod on any other node, so an edit of nodeName alone has not moved the program.
    visited = {*change.homes, annotation(claim, NAMES.ann_without_files_on)}
    latest = source if source in visited and _has_storage(found, source) else holder
    used = change.node if change.before and not source and change.node in visited else latest
    if holder == change.node != used and await _adds_nothing(found, folder(used), folder(holder)):
        used = holder  # the program returns to its files
    for node in sorted({holder, latest}.intersection(found.nodes or ()) - {used, change.node}):
        await _name_staying(actions, found, claim, folder(node), used)
    is_bound = holder in ("", change.node)
    if used not in ("", change.node):
        is_bound |= await _add_copy(actions, found, change, claim, folder(used), folder(change.node))
    elif not is_bound and holder == destination_of(change.before):  # a move there is abandoned
        actions.add(partial(_bind, cluster, claim, change.node))
        is_bound = True
    apart = None if is_bound else change.node
    if annotation(claim, NAMES.ann_without_files_on) != apart:
        actions.add(partial(_annotate, cluster, claim, NAMES.ann_without_files_on, apart))


async def _adds_nothing(found: Inventory, away: NodeFolder, home: NodeFolder) -> bool:
    """Whether `away` has no files, or only an earlier copy: each file in `home` starts with its content."""
    sizes, _ = await _inspect(found, away)
    try:
        for name in files_of(sizes):
            earlier = await away.request("GET", name)
            current = await home.request("GET", name)
            if not current.startswith(earlier):
                return False
    except ApiError, OSError:
        return False
    return True


async def _name_staying(
    actions: Actions, found: Inventory, claim: Obj, folder: NodeFolder, used: str
) -> None:
    sizes, obstacle = await _inspect(found, folder)
    if files_of(sizes) or (obstacle and _has_storage(found, folder.node)):
        actions.findings.warn(_staying(claim, folder, list(sizes), f"the program uses those of {used}"))


def _staying(claim: Obj, folder: NodeFolder, files: list[str], cause: str) -> str:
    named = f" ({_listed(files)})" if files else ""
    return (
        f"files of pvc/{name_of(claim)}{named} stay on node {folder.node}, because {cause}; "
        f"to list or read them: kubectl get --raw {folder.url()}"
    )


def _add_loss(actions: Actions, change: Change, cause: str) -> None:
    fate = f"start on node {change.node} with files missing: {cause}"
    actions.losses.append(Loss("the program", fate, Consent.LOSE_FILES))


def _other_user(found: Inventory, change: Change, claim: Obj) -> str:
    """As an obstacle to the copy, or ""."""
    for pod in found.pods.values():
        if namespace_of(pod) == namespace_of(claim) and uses(pod, name_of(claim)) and pod not in change.pods:
            return f"pod/{name_of(pod)} also uses them"
    return ""


def _flash_bytes(sizes: dict[str, int]) -> int:
    """With their directories."""
    directories = node_folder.folders_of(sizes)
    return flash_storage.bytes_needed([*sizes.values(), *[0] * len(directories)])


async def _shortage(found: Inventory, new: NodeFolder, sizes: dict[str, int], present: dict[str, int]) -> str:
    """Why files of these `sizes` may not fit into a node's flash, or "". Those `present` may be set aside."""
    capacity = flash_storage.capacity_of((found.nodes or {}).get(new.node, {}))
    if not capacity:
        return ""
    stored, obstacle = await _inspect(found, NodeFolder(new.cluster, new.node, ""))
    copies = {f"{new.path}/{name}": sizes[name] for name in copyable(sizes, new)}
    if present:  # one file at a time exists twice while it is set aside
        copies[f"{node_folder.REPLACED}/date/file"] = max(present.values())
    needed, free = _flash_bytes(copies), max(capacity - _flash_bytes(stored), 0)
    if obstacle or needed <= free:
        return obstacle
    return (
        f"the copy needs {human_bytes(needed)}, and the flash of node {new.node} has {human_bytes(free)} free"
    )


async def _add_copy(
    actions: Actions, found: Inventory, change: Change, claim: Obj, old: NodeFolder, new: NodeFolder
) -> bool:
    """Returns whether the files will be copied."""
    subject = f"pvc/{name_of(claim)}"
    sizes, unreadable = await _inspect(found, old) if _has_storage(found, old.node) else ({}, "")
    present, unwritable = await _inspect(found, new)
    obstacle = unreadable or unwritable or _other_user(found, change, claim)
    if obstacle := obstacle or await _shortage(found, new, sizes, present):
        if sizes or unreadable:
            _add_loss(actions, change, _staying(claim, old, list(sizes), obstacle))
        return False
    if not _has_storage(found, old.node):
        actions.findings.warn(f"node {old.node} has no microSD card, so no files of {subject} are copied")
        return False
    names = copyable(sizes, old, new)
    if rest := sorted(sizes.keys() - names):
        nodes = [(found.nodes or {}).get(folder.node, {}) for folder in (old, new)]
        remedy = f"; copy them from kube32/{old.path} on its card to the same folder on that of {new.node}"
        if new.is_fat and not all(map(new.can_address, rest)):
            remedy = "; a microSD card refuses some characters"
        elif any(map(flash_storage.capacity_of, nodes)):
            remedy = ""
        _add_loss(
            actions,
            change,
            f"files of {subject} ({_listed(rest)}) stay on node {old.node}, because their name or size does not "
            f"allow an upload{remedy}",
        )
    if files_of(present):
        actions.findings.warn(
            f"the copy replaces earlier files of {subject} ({_listed(list(present))}) on node {new.node}; "
            "any whose content would be lost is set aside and named"
        )
    detail = f"copied from {old.node} to {new.node} with {_listed(names) or 'no files'}; the originals stay"
    actions.add(partial(_copy, claim, old, new), subject, detail)
    return True


def _has_storage(found: Inventory, node: str) -> bool:
    return annotation((found.nodes or {}).get(node, {}), NAMES.ann_storage) != "false"


def _listed(names: list[str]) -> str:
    more = len(names) - _NAMED_FILES
    return ", ".join(map(_shown, sorted(names)[:_NAMED_FILES])) + (f" and {more} more" if more > 0 else "")


def _shown(name: str) -> str:
    return name if name.isprintable() else ascii(name)


async def _inspect(found: Inventory, folder: NodeFolder) -> tuple[dict[str, int], str]:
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


async def _copy(claim: Obj, old: NodeFolder, new: NodeFolder) -> None:
    """Lists the files again, because the program has run since the plan."""

    def name_set_aside(name: str, url: str) -> None:
        new.cluster.findings.warn(
            f"the earlier {_shown(name)} of node {new.node} is set aside: kubectl get --raw {url}"
        )

    try:
        await node_folder.mirror(old, new, name_set_aside)
    except (ApiError, OSError) as error:
        raise UserError(
            f"the program is stopped, because the files of pvc/{name_of(claim)} could not be copied to node "
            f"{new.node}: {error}. They are intact on {old.node}; try again, or deploy with --node {old.node}",
            1,
        ) from None
    await _bind(old.cluster, claim, new.node)


async def _bind(cluster: Cluster, claim: Obj, node: str) -> None:
    await _annotate(cluster, claim, NAMES.ann_selected_node, node)


async def _annotate(cluster: Cluster, claim: Obj, key: str, value: str | None) -> None:
    patch = {"metadata": {"annotations": {key: value}}}
    await cluster.client.patch(_KIND, name_of(claim), patch, namespace_of(claim))
