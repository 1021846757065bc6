"""Gives a node the values that a backup has of another node: saved state, levels and the files of PVCs."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from kube32.backup import carrying, volumes
from kube32.backup.levels import Outputs
from kube32.backup.model import SIMULATOR_LIMITS, Backup, Volume, counted, listed, shown
from kube32.client import saved_outputs, saved_states
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.model.needs import volume_claims
from kube32.model.objects import (
    Obj,
    annotation,
    controller_of,
    is_finished,
    key_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.output_levels import PinLevel, with_outputs_off
from kube32.model.state_records import MAX_GENERATION, StateRecord
from kube32.model.workloads import KINDS, Workload, workload_of
from kube32.operations import node_folder
from kube32.operations.node_folder import NodeFolder

_CLAIM = "PersistentVolumeClaim"


@dataclass(frozen=True, slots=True)
class _Values:
    """What the backup has of the old node, for owners that still exist. `owners` has those of `levels`, by uid."""

    records: list[StateRecord]
    levels: list[PinLevel]
    owners: dict[str, Obj]
    volumes: list[tuple[Obj, Volume]]


@dataclass(frozen=True, slots=True)
class _SavedFolder:
    """A backup's volume as the source of a copy."""

    volume: Volume

    def can_address(self, name: str) -> bool:
        return True

    async def sizes(self) -> dict[str, int]:
        return self.volume.sizes

    async def content(self, name: str) -> bytes:
        return self.volume.read(name)


async def restore(
    cluster: Cluster, backup: Backup, old: str, new: str, report: Callable[[str], None], *, outputs_on: bool
) -> bool:
    """Writes the values of node `old` to node `new`. Returns whether it has all. Raises UserError or ApiError."""
    known = sorted({*backup.states, *backup.levels, *backup.volumes})
    if old not in known:
        others = f"; it has those of {', '.join(known)}" if known else ""
        raise UserError(f"the backup has no values of node {old}{others}", 1)
    await cluster.check_node(new)
    values = await _values_of(cluster, backup, old, new)
    skipped: list[str] = []
    if old == new:
        values, skipped = await _without_running(cluster, values, new)
    await _check(cluster, values, old, new)
    for line in carrying.ages(backup, [old]):
        cluster.findings.warn(line)
    outputs = Outputs(values.owners, is_on_wanted=outputs_on)
    try:
        await _write_states(cluster, values.records, new, outputs, report)
        gaps = skipped + await _write_levels(cluster, values, new, outputs, report)
        # The files come last, because a program that waits for its PVC starts once that is bound to the new node.
        for claim, volume in values.volumes:
            gaps += await _write_files(cluster, claim, volume, new, report)
    except OSError as error:
        raise UserError(f"node {new} is not responding ({error}); repeat the command", 1) from None
    for line in (*outputs.take_warnings(), *gaps):
        cluster.findings.warn(line)
    return not gaps


async def _values_of(cluster: Cluster, backup: Backup, old: str, new: str) -> _Values:
    records = [record for record in backup.states.get(old, ()) if await _exists(cluster, record.workload)]
    saved_owners, owners = backup.by_uid(), {}
    for holder in {level.holder for level in backup.levels.get(old, ())} & saved_owners.keys():
        namespace, name = key_of(saved_owners[holder])
        if found := await cluster.client.find(saved_owners[holder]["kind"], name, namespace):
            owners[uid_of(found)] = found
    levels = [level for level in backup.levels.get(old, ()) if level.holder in owners]
    claims = {
        str(spec_of(claim).get("volumeName")): claim for claim in (await cluster.client.list(_CLAIM)).items
    }
    folders = []
    for name, volume in backup.volumes.get(old, {}).items():
        if name not in claims:
            continue
        if (holder := volumes.holder_of(claims[name])) in (old, new):
            folders.append((claims[name], volume))
        elif volume.sizes:
            cluster.findings.warn(
                f"PVC {shown(claims[name])} is not restored, because it is bound to node {holder}"
            )
    for name, claim in claims.items():
        if volumes.holder_of(claim) == old and name not in backup.volumes.get(old, {}):
            cluster.findings.warn(f"the backup lacks the files of PVC {shown(claim)}")
    return _Values(records, levels, owners, folders)


async def _exists(cluster: Cluster, workload: Workload) -> bool:
    namespace, plural, name = workload.path.split("/")
    return await cluster.client.find(KINDS[plural], name, namespace) is not None


async def _without_running(cluster: Cluster, values: _Values, node: str) -> tuple[_Values, list[str]]:
    """Leaves out the values that the node's pods use, unless no others remain. Also returns a line that names them."""
    pods = [pod for pod in await _pods_on(cluster, node) if not is_finished(pod) and _uses(pod, values)]
    busy = {workload_of(pod).path for pod in pods}
    holders = {(controller_of(pod) or {}).get("uid") or uid_of(pod) for pod in pods}
    mounted = {(namespace_of(pod), name) for pod in pods for name in volume_claims(pod)}
    idle = _Values(
        [record for record in values.records if record.workload.path not in busy],
        [level for level in values.levels if level.holder not in holders],
        {uid: owner for uid, owner in values.owners.items() if uid not in holders},
        [(claim, volume) for claim, volume in values.volumes if key_of(claim) not in mounted],
    )
    if not pods or not (idle.records or idle.levels or idle.volumes):
        return values, []
    return idle, [
        f"these workloads are running, so they keep their present values: {', '.join(sorted(busy))}"
    ]


async def _check(cluster: Cluster, values: _Values, old: str, new: str) -> None:
    """Raises UserError for what is known to fail, before anything is written."""
    if not (values.records or values.levels or values.volumes):
        raise UserError(f"the backup's node {old} has no values of a workload of this cluster", 1)
    pods = (await cluster.client.list("Pod")).items
    running = [pod for pod in pods if node_of(pod) == new and not is_finished(pod)]
    if busy := sorted({workload_of(pod).path for pod in running if _uses(pod, values)}):
        raise UserError(
            f"nothing was restored, because {', '.join(busy)} would overwrite the values while running on node "
            f"{new}; restore to another node with --node, and then deploy there",
            1,
        )
    has_storage = annotation(await cluster.client.get("Node", new), NAMES.ann_storage) != "false"
    if not has_storage and (claims := [shown(claim) for claim, volume in values.volumes if volume.sizes]):
        raise UserError(
            f"nothing was restored, because node {new} has no storage for the files of PVC {listed(claims)}; "
            "insert a microSD card, or choose another node",
            1,
        )


def _uses(pod: Obj, values: _Values) -> bool:
    mounted = {(namespace_of(pod), name) for name in volume_claims(pod)}
    return (
        any(record.workload == workload_of(pod) for record in values.records)
        or ((controller_of(pod) or {}).get("uid") or uid_of(pod)) in values.owners
        or any(key_of(claim) in mounted for claim, _ in values.volumes)
    )


async def _write_states(
    cluster: Cluster, records: list[StateRecord], node: str, outputs: Outputs, report: Callable[[str], None]
) -> None:
    present = {record.workload: record for record in await saved_states.read(cluster.client, node)}
    for record in records:
        kept = present.get(record.workload)
        differs = kept is not None and with_outputs_off(kept).value != with_outputs_off(record).value
        if kept and differs and kept.generation >= record.generation:
            await saved_states.write(cluster.client, node, outputs.state(kept))
            report(f"{record.workload.path} unchanged: node {node} has a copy that is at least as new")
            continue
        # The higher generation shows a later backup that the old node's copy is no longer the last one.
        generation = max(min(record.generation + 1, MAX_GENERATION), kept.generation if kept else 0)
        await saved_states.write(cluster.client, node, outputs.state(replace(record, generation=generation)))
        report(f"{record.workload.path} restored on node {node}")


async def _write_levels(
    cluster: Cluster, values: _Values, node: str, outputs: Outputs, report: Callable[[str], None]
) -> list[str]:
    """Returns a line for each level that the node does not take."""
    gaps = []
    present = (await saved_outputs.read(cluster.client, node) or []) if values.levels else []
    in_use = {(controller_of(pod) or {}).get("uid") or uid_of(pod) for pod in await _pods_on(cluster, node)}
    taken = {level.pin for level in present if level.holder in in_use}
    restored = {level.pin for level in values.levels}
    # An earlier stay on this node may have left an "on" with another pin.
    earlier = [level for level in present if level.pin not in restored]
    for level in outputs.pins(earlier, values.levels):
        subject = f"the level of {shown(values.owners[level.holder])}"
        if level.pin in taken:
            gaps.append(
                f"{subject} is not restored, because another pod uses GPIO {level.pin} of node {node}"
            )
            continue
        try:
            await saved_outputs.write(cluster.client, node, level)
        except ApiError as error:
            if not error.is_not_found:
                raise
            gaps.append(f"{subject} is not restored, because node {node} has no hardware or needs an update")
            continue
        if level.pin in restored:
            report(f"{subject} restored on node {node}")
    return gaps


async def _pods_on(cluster: Cluster, node: str) -> list[Obj]:
    return (await cluster.client.list("Pod", field_selector=f"spec.nodeName={node}")).items


async def _write_files(
    cluster: Cluster, claim: Obj, volume: Volume, node: str, report: Callable[[str], None]
) -> list[str]:
    """Copies the files and binds the PVC to the node. Returns a line if the node does not take some files."""

    def name_set_aside(name: str, url: str) -> None:
        cluster.findings.warn(f"the earlier {name!r} of node {node} is set aside: kubectl get --raw {url}")

    folder = NodeFolder(cluster, node, f"volumes/{spec_of(claim)['volumeName']}")
    info = status_of(await cluster.client.get("Node", node)).get("nodeInfo") or {}
    if info.get("kernelVersion") != "k32node":
        folder.upload_bytes = SIMULATOR_LIMITS.storage_file_bytes
    if volume.sizes:
        await node_folder.mirror(_SavedFolder(volume), folder, name_set_aside)
    patch = {"metadata": {"annotations": {NAMES.ann_selected_node: node}}}
    await cluster.client.patch(_CLAIM, name_of(claim), patch, namespace_of(claim))
    copied = node_folder.copyable(volume.sizes, folder)
    report(
        f"PVC {shown(claim)} restored on node {node} with {counted(len(node_folder.files_of(copied)), 'file')}"
    )
    if rest := [*(volume.sizes.keys() - copied), *volume.omitted]:
        return [
            f"these files of PVC {shown(claim)} are not restored, because their name or size does not allow a "
            f"copy: {listed(map(repr, rest))}"
        ]
    return []
