"""The files of PVCs: where a backup reads them, and where a restore puts those of the control plane."""

import shutil
from collections.abc import Sequence
from pathlib import Path

from kube32.backup.model import Backup, Volume
from kube32.contract import NAMES
from kube32.model.needs import volume_claims
from kube32.model.objects import Obj, annotation, is_finished, name_of, namespace_of, node_of, spec_of
from kube32.system.disk import sync_directory, write_atomic
from kube32.system.files import make_private_folder
from kube32.system.files import replace as rename
from kube32.system.names import child, join

FOLDER = "kube32/volumes"
"""The folder of all volumes in a node's storage."""
# No path of the storage API has this name at the top of a node's storage.
_STAGED = "kube32/~restore"


def claims(backup: Backup) -> dict[str, Obj]:
    """Returns the PVCs that are bound to a node, by the name of their volume."""
    found = backup.of_kind("PersistentVolumeClaim").values()
    return {
        spec_of(one)["volumeName"]: one for one in found if spec_of(one).get("volumeName") and holder_of(one)
    }


def holder_of(claim: Obj) -> str:
    """Returns the node that a PVC is bound to."""
    return annotation(claim, NAMES.ann_selected_node) or ""


def lacking(backup: Backup) -> list[Obj]:
    """Returns the PVCs whose files the backup does not have."""
    return [
        claim
        for name, claim in claims(backup).items()
        if name not in backup.volumes.get(holder_of(claim), {})
    ]


def used_on(backup: Backup, node: str) -> dict[str, Obj]:
    """Returns the PVCs that are bound to the node, and those of a program that has moved there without them."""
    pods = [pod for pod in backup.of_kind("Pod").values() if node_of(pod) == node and not is_finished(pod)]
    mounted = {(namespace_of(pod), name) for pod in pods for name in volume_claims(pod)}
    return {
        volume: claim
        for volume, claim in claims(backup).items()
        if holder_of(claim) == node or (namespace_of(claim), name_of(claim)) in mounted
    }


def of_own_nodes(backup: Backup, new_nodes: Sequence[str]) -> list[dict[str, Volume]]:
    """Returns the volumes for each node of the new control plane, and binds their PVCs to those nodes.

    The first node also gets the volumes of the nodes that the new control plane lacks.
    """
    placed: list[dict[str, Volume]] = [{} for _ in new_nodes]
    bound = claims(backup)
    for number, node in enumerate(backup.source.own_nodes):
        place = number if number < len(new_nodes) else 0
        for name, volume in backup.volumes.get(node, {}).items():
            if name in bound and holder_of(bound[name]) == node:
                bound[name]["metadata"]["annotations"][NAMES.ann_selected_node] = new_nodes[place]
                placed[place][name] = volume
            else:
                placed[place].setdefault(name, volume)
    return [{name: volume for name, volume in each.items() if volume.sizes} for each in placed]


def write_missing(storage: Path, volumes: dict[str, Volume]) -> None:
    """Writes each volume that a storage folder lacks, completely or not at all. Raises OSError."""
    parent, staged = join(storage, FOLDER.split("/")), join(storage, _STAGED.split("/"))
    for name, volume in volumes.items():
        if child(parent, name).exists():
            continue
        shutil.rmtree(staged, ignore_errors=True)
        make_private_folder(staged)
        for path in volume.sizes:
            place = join(staged, path.rstrip("/").split("/"))
            make_private_folder(place if path.endswith("/") else place.parent)
            if not path.endswith("/"):
                write_atomic(place, volume.read(path))
        make_private_folder(parent)
        for folder, _, _ in staged.walk():
            sync_directory(folder)
        rename(staged, child(parent, name))
        for folder in (parent, parent.parent, storage, storage.parent):
            sync_directory(folder)
