"""Chooses the name and the node of a project's program."""

import hashlib
import os
from collections import Counter

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy import migrations
from kube32.deploy.change import destination_of
from kube32.deploy.consents import Consent
from kube32.deploy.inventory import Inventory
from kube32.model.objects import Obj, annotation, name_of, node_of, spec_of
from kube32.model.programs import as_reference
from kube32.model.projects import owners_of
from kube32.model.rule_sets import rules_of
from kube32.operations import objects
from kube32.project import manifests
from kube32.project import program as project_program
from kube32.project.wanted import Wanted


def twins(wanted: Wanted, found: Inventory) -> set[str]:
    """The other projects with exactly these Devices, as after a folder was copied or renamed."""
    listed: dict[str, set[str]] = {}
    for name, device in found.devices.items():
        for owner in () if rules_of(device) else owners_of(device):
            listed.setdefault(owner, set()).add(name)
    own = set(map(name_of, wanted.devices))
    return {owner for owner, names in listed.items() if names == own} - {wanted.project}


def _code(obj: Obj) -> str | None:
    code = annotation(spec_of(obj).get("template", {}), NAMES.ann_python_code)
    return code and as_reference(code)


def has_devices(found: Inventory, project: str) -> bool:
    """Whether a deployed project has Devices or rules."""
    return any(obj["kind"] == "Device" or rules_of(obj) for obj in found.objects_of(project))


def _folder_digest(program: project_program.Program) -> str:
    assert program.script
    return hashlib.sha256(os.fsencode(program.script.program.file.parent.resolve())).hexdigest()[:8]


def record_folder(program: project_program.Program, before: Obj) -> None:
    """Marks an unnamed program with the folder from which it was first deployed."""
    if program.folder_name:
        recorded = annotation(before, project_program.DEFAULT_NAME) or project_program.ANY_FOLDER
        digest = _folder_digest(program) if recorded == project_program.ANY_FOLDER else recorded
        objects.annotate(program.main, project_program.DEFAULT_NAME, digest)


def _is_from_same_folder(program: project_program.Program, deployment: Obj) -> bool:
    """Folders of one name can hold different programs. Without a recorded folder, the code must match."""
    recorded = annotation(deployment, project_program.DEFAULT_NAME)
    if recorded == project_program.ANY_FOLDER:
        return _code(deployment) == _code(program.main)
    return recorded == _folder_digest(program)


async def name_program(
    cluster: Cluster, wanted: Wanted, found: Inventory, consents: frozenset[Consent] = frozenset()
) -> None:
    """A program that the user has not named keeps its Deployment, which owns its saved state."""
    program = wanted.program
    if program and program.folder_name:
        project_program.use_default_objects(program, await _name(cluster, wanted, program, found, consents))


async def _name(
    cluster: Cluster,
    wanted: Wanted,
    program: project_program.Program,
    found: Inventory,
    consents: frozenset[Consent],
) -> str:
    project, copies = wanted.project, twins(wanted, found)
    unnamed = [obj for obj in found.others if annotation(obj, project_program.DEFAULT_NAME)]
    own = [obj for obj in unnamed if project in owners_of(obj)]
    own += [obj for obj in unnamed if copies & {*owners_of(obj)} and _code(obj) == _code(program.main)]
    # Before it had Devices, the project had its program's name.
    alone = [
        obj for obj in unnamed if owners_of(obj) == [name_of(obj)] and not has_devices(found, name_of(obj))
    ]
    namesakes = [obj for obj in alone if name_of(obj) == program.folder_name]
    is_confirmed = Consent.SAME_PROJECT in consents
    own += [obj for obj in namesakes if is_confirmed or _is_from_same_folder(program, obj)]
    if own:
        return name_of(own[0])
    is_deployed = copies or found.objects_of(project)
    if is_deployed and await migrations.has_unlabeled_program(cluster, program.folder_name):
        return program.folder_name
    if Consent.TAKE_OVER not in consents:
        await _check_name_is_free(cluster, project)
    return project


async def _check_name_is_free(cluster: Cluster, name: str) -> None:
    """The planner would adopt a Deployment without an owner, also one that runs something else."""
    stored = await cluster.found("Deployment", name)
    if stored and not (_code(stored) or owners_of(stored)):
        raise UserError(
            f"deployment/{name} exists, and is no Python program; give the project another name with "
            f'"name: NAME" in devices.yaml, or add {Consent.TAKE_OVER} to replace it',
            1,
        )


def pin(main: Obj, homes: list[str], before: Obj, running_on: list[str]) -> str:
    """Puts a single pod on the node with most of the Devices, unless the user has chosen. Returns that node, or "".

    `homes` has the node of each Device. A program with a PVC stays with its files, unless its move was interrupted.
    """
    pod, counts = manifests.pod_of(main), Counter(filter(None, homes))
    replicas = spec_of(main).get("replicas", spec_of(before).get("replicas", 1))
    if pod is None or not counts or main["kind"] not in ("Deployment", "Pod") or replicas not in (0, 1):
        return ""
    spec, earlier = spec_of(pod), (manifests.pod_of(before) if before else None) or {}
    if spec.keys() & {"nodeName", "nodeSelector", "affinity"}:
        return ""
    node = max(counts, key=lambda name: (counts[name], name == node_of(earlier), name in running_on))
    volumes = spec_of(earlier).get("volumes") or []
    has_files = any("persistentVolumeClaim" in volume or NAMES.volume_sd in volume for volume in volumes)
    if has_files and node != destination_of(before):
        node = next(iter(running_on), node_of(earlier))
    if node:
        spec["nodeName"] = node
    return node
