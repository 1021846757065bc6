"""Gives a Python pod the volumes for its files, and warns of each `open` that has none."""

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kube32.console.findings import Errors, Finding, Place, Severity
from kube32.contract import NAMES
from kube32.model.objects import Obj, name_of
from kube32.project import manifests
from kube32.project.files import DEVICES
from kube32.project.left_out import warning_about
from kube32.project.python import programs as python_programs
from kube32.python.analysis import certainty
from kube32.python.analysis.opens import Open
from kube32.python.packing import optional
from kube32.python.program import Program

_TEMPORARY, _PROGRAM = "/tmp", "/python"
_NO_DATA_SUFFIXES = (".py", ".pyi", ".pyc", ".mpy", ".md", ".yaml", ".yml", ".toml", ".lock", "~")
_NO_DATA_PREFIXES = (".", "#", "LICENSE", "README", "Makefile", "pyrightconfig.", "requirements", "package.")
_NO_DATA_FOLDERS = ("lib", "typings", "build", "venv", "node_modules", "screenshots")


def attach(pod: Obj, name: str, program: Program) -> Program:
    """Adds the volumes in place. Returns the program for a pod with these volumes."""
    container, needs, storage = manifests.container_of(pod, name), program.needs, program.settings.storage
    if storage or (storage is None and any(not path.startswith("/") for path in needs.paths)):
        manifests.add_claim(pod, name)
    is_mounted = any(mount.get("mountPath") == _TEMPORARY for mount in container["volumeMounts"])
    paths = {*needs.paths, *(each.path for each in needs.opens)}
    if any(path.startswith(f"{_TEMPORARY}/") for path in paths) and not is_mounted:
        taken = {volume.get("name") for volume in pod["spec"]["volumes"]}
        volume = "python-tmp" if "tmp" in taken else "tmp"
        pod["spec"]["volumes"].append({"name": volume, "emptyDir": {}})
        container["volumeMounts"].append({"name": volume, "mountPath": _TEMPORARY})
    mounts, root = _paths_of(pod, name)
    maps_files, library = optional.FILESYSTEM in program.library, dict(program.library)
    if maps_files:
        library |= optional.filesystem(program.settings.files, mounts, root)
    if root and (maps_files or "os/__init__.py" in library):
        library |= optional.migration(root, is_root_folder=maps_files)
    return replace(program, library=library)


def _paths_of(pod: Obj, name: str) -> tuple[list[str], str]:
    """Those of all volumes, and that of the PVC or "". A node mounts the first PVC if the pod mounts none."""
    mounts = [
        (mount.get("name"), str(mount.get("mountPath")).rstrip("/"))
        for mount in manifests.container_of(pod, name)["volumeMounts"]
    ]
    kinds = {"persistentVolumeClaim", "ephemeral", NAMES.volume_sd}
    claims = [volume.get("name") for volume in pod["spec"]["volumes"] if kinds & volume.keys()]
    if claims and not any(volume in claims for volume, _ in mounts):
        mounts.append((claims[0], f"/volumes/{claims[0]}"))
    return [path for _, path in mounts], next((path for volume, path in mounts if volume in claims), "")


def keep_versions_apart(obj: Obj, program: Program, stored: Obj) -> None:
    """Stops the old pod first if it has another runtime, because the new one may convert the files that it uses."""
    pod = manifests.pod_of(obj)
    if not (pod and stored and optional.FILESYSTEM in program.library):
        return
    _, root = _paths_of(pod, name_of(obj))
    if (
        root
        and python_programs.image_holder(stored | {"kind": obj["kind"]}).get("image")
        != python_programs.image()
    ):
        manifests.avoid_rolling_update(obj, must_stop_first=True)


def warnings(obj: Obj, program: Program, folder: Path, errors: Errors) -> list[Finding]:
    """For a workload or Device of the project in `folder`. Reports each call that is certain to fail."""
    pod = manifests.pod_of(obj)
    mounts, root = _paths_of(pod, name_of(obj)) if pod else ([_PROGRAM], "")
    remedy = f'add the line "storage: true" to {DEVICES}' if pod else "a Device can only read data files"
    found: dict[Place, Finding] = {}
    for call in program.needs.opens:
        if any(map(call.is_below, mounts)) or _may_read_deployed(call, program, mounts):
            continue
        is_plain = not call.path.startswith("/")
        has_storage = root and (is_plain or optional.FILESYSTEM in program.library)
        if call.only_reads and call.is_known and _is_file(folder / call.name):
            problem = f'{call.name} is not deployed; add "files: [{call.name}]" to {DEVICES}'
            severity = (
                Severity.WARNING if has_storage else Severity.ERROR
            )  # the program may have stored a copy
            found[call.place] = call.place.finding(severity, problem)
        elif not has_storage and program.settings.storage is not False:
            may_be_mounted = not call.is_known and any(mount.startswith(call.path) for mount in mounts)
            severity = Severity.WARNING if may_be_mounted else Severity.ERROR
            found.setdefault(
                call.place, call.place.finding(severity, f"{call.text} has no storage; {remedy}")
            )
    return certainty.graded(found.values(), program.certain_places, errors)


def _is_file(path: Path) -> bool:
    with suppress(OSError):  # the name may be too long
        return path.is_file()
    return False


def _may_read_deployed(call: Open, program: Program, mounts: list[str]) -> bool:
    if not call.only_reads:
        return False
    if call.is_known:
        return call.name in program.settings.files
    may_be_mounted = not call.path and bool({*mounts} - {_PROGRAM, _TEMPORARY})
    return may_be_mounted or any(name.startswith(call.name) for name in program.settings.files)


def left_out(folder: Path, programs: list[Program]) -> list[Finding]:
    """A warning that names the unlisted data files, if some code may read a file."""
    listed = {name for program in programs for name in program.settings.files}
    reads = [call for program in programs for call in program.needs.opens if call.only_reads]
    if not (listed or reads):
        return []
    named = listed | {call.name for call in reads if call.is_known}  # those have a warning with a line
    names = [name if name.isprintable() else ascii(name) for name in _data_in(folder) if name not in named]
    if not names:
        return []
    advice = f'to deploy a data file, list it in {DEVICES}, as in "files: [{names[0]}]"'
    return [warning_about([folder / name for name in names], advice, most=8)]


def _data_in(folder: Path) -> Iterator[str]:
    for parent, folders, names in os.walk(folder):
        folders[:] = sorted(name for name in folders if name[0] != "." and name not in _NO_DATA_FOLDERS)
        for name in sorted(names):
            if not name.startswith(_NO_DATA_PREFIXES) and not name.endswith(_NO_DATA_SUFFIXES):
                yield Path(parent, name).relative_to(folder).as_posix()
