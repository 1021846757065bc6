"""Completes the reading of a project's files with what the cluster knows of its earlier deployments."""

import copy
import io
from collections.abc import Callable
from contextlib import redirect_stderr

from kube32.cli import device_file, manifests
from kube32.cli._release_defaults import EARLIER, FIELD, MAX_AGE, has_setting, label_of
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.projects import _callbacks, _objects, _placement, inventory
from kube32.cli.projects._wanted import Wanted
from kube32.contract import NAMES
from kube32.formats._projects import owners_of
from kube32.formats.objects import Obj, annotation, name_of, spec_of
from kube32.python import archive
from kube32.sdk.projects import DEVICES


async def resolved(cluster: Cluster, wanted: Wanted) -> Wanted:
    """The project with the defaults that it has had, unless its files choose. Raises CliError, ApiError."""
    await _check_foreign_files(cluster, wanted)
    return await _with_stored_callbacks(cluster, await _with_stored_defaults(cluster, wanted))


async def _with_stored_defaults(cluster: Cluster, wanted: Wanted) -> Wanted:
    if wanted.defaults or wanted.reread is None:
        return wanted
    stored = await _stored_code(cluster, wanted)
    if not any(map(_has_earlier_defaults, stored)):
        return wanted
    with redirect_stderr(io.StringIO()):  # the first reading has printed the warnings
        adopted = wanted.reread(EARLIER)
    if not any(map(label_of, stored)):
        _objects.warn(
            f"project {wanted.project} keeps the defaults of {EARLIER}, which deployed it; "
            f'to keep them in another cluster too, add "{FIELD}: {EARLIER}" to {DEVICES}'
        )
    return adopted


async def _with_stored_callbacks(cluster: Cluster, wanted: Wanted) -> Wanted:
    """Callbacks keep waiting for handlers if they do so in the stored program or in a stored Python Device."""
    if not _callbacks.is_undecided(wanted):
        return wanted
    stored = [await _stored_program(cluster, wanted, _callbacks.may_wait)]
    stored += await _stored_drivers(cluster, wanted)
    stored = [obj for obj in stored if _code_of(obj) and _callbacks.may_wait(obj)]
    if not any(map(_callbacks.has_setting, stored)):
        are_earlier = [await _callbacks.are_handlers_in(cluster, _code_of(obj)) for obj in stored]
        if not any(are_earlier):
            return wanted
        _objects.warn(
            f"the callbacks of project {wanted.project} keep waiting for its handlers, as in the release that "
            f'deployed it; to keep that in another cluster too, add "callbacks: wait" to {DEVICES}'
        )
    adopted = copy.deepcopy(wanted)
    _callbacks.make_wait(adopted)
    return adopted


def _code_of(obj: Obj) -> str:
    pod = manifests.pod_of(obj) if obj else None
    return str(annotation(pod or {}, NAMES.ann_python_code) or spec_of(obj).get("python") or "")


def _has_earlier_defaults(obj: Obj) -> bool:
    """Only 0.4.0 packed no library with a program, and every library has the module of the REPL."""
    if release := label_of(obj):
        return release == EARLIER
    names = archive._names_in(_code_of(obj))
    return bool(names) and "_repl.mpy" not in names


async def _stored_code(cluster: Cluster, wanted: Wanted) -> list[Obj]:
    """The project's Python program or, without one, its Python Devices, which another project may share."""
    if _code_of(program := await _stored_program(cluster, wanted, _has_earlier_defaults)):
        return [program]
    return await _stored_drivers(cluster, wanted)


async def _stored_drivers(cluster: Cluster, wanted: Wanted) -> list[Obj]:
    devices = [await _objects.stored(cluster, entry.device) for entry in wanted.entries if entry.program]
    return list(filter(_code_of, devices))


async def _stored_program(cluster: Cluster, wanted: Wanted, is_relevant: Callable[[Obj], bool]) -> Obj:
    program = wanted.program
    if program is None or program.script is None:
        return {}
    if program.folder_name:
        deployments = await inventory._if_allowed(cluster, "Deployment", cluster.namespace) or []
        # Only then is the exact name worth its requests.
        if any(_code_of(each) and is_relevant(each) for each in deployments):
            named = copy.deepcopy(wanted)
            found = await inventory.read(cluster, needs_devices=False)
            await _placement.name_program(cluster, named, found)
            program = named.program or program
    return await _objects.stored(cluster, program.main)


async def _check_foreign_files(cluster: Cluster, wanted: Wanted) -> None:
    """A file that seems to be another tool's is damaged or misnamed if the project has deployed one of its kind."""
    if not (wanted.foreign_files and wanted.program):
        return
    found = await inventory.read(cluster, needs_devices=False)
    projects = {wanted.project, device_file.name_for(wanted.foreign_files[0].parent)}
    projects.update(owners_of(await _objects.stored(cluster, wanted.program.main)))
    listed = set(map(name_of, wanted.devices))
    devices = [
        obj for name, obj in found.devices.items() if name not in listed and not inventory.rules_of(obj)
    ]
    deployed = {"devices": devices, "rules": [] if wanted.rules else list(found.summaries.values())}
    for file in wanted.foreign_files:
        if any(projects.intersection(owners_of(obj)) for obj in deployed[file.stem]):
            raise CliError(
                f"{file} is not Kube32's {file.stem}.yaml, but the project has deployed one; "
                "correct the file or its name, or move it out of the folder"
            )


def expiry_warnings(wanted: Wanted, found: inventory.Inventory) -> list[str]:
    """For each new Device whose driver may stay silent for longer than its readings last."""
    return [
        f"device/{name_of(device)}: {program.needs.silence} reports nothing new, and a Device without new readings "
        f"becomes Unhealthy; set {MAX_AGE} in its config to the longest silence, or to 0 for no limit"
        for device, program in wanted.python_programs
        if device["kind"] == "Device" and name_of(device) not in found.devices
        if program.needs.silence and not has_setting(device, MAX_AGE)
    ]
