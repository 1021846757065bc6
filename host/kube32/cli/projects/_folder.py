"""Reads a project's folder, or a module, into what it asks for. Nothing here contacts a cluster."""

from dataclasses import replace
from pathlib import Path

from kube32.cli import (
    _delivery,
    _socket_settings,
    _unused_settings,
    device_file,
    device_project,
    drivers,
)
from kube32.cli.errors import CliError
from kube32.cli.manifests import PodFlags
from kube32.cli.projects import (
    _git,
    _layout_plan,
    _output_settings,
    _page_content,
    _page_layout,
    _page_settings,
    _placement,
    _program,
    _secrets,
    _service_name,
    _settings,
    _socket_findings,
)
from kube32.cli.projects._ownership import label
from kube32.cli.projects._wanted import Wanted
from kube32.formats import _findings
from kube32.formats._user_files import read_once
from kube32.formats.objects import Obj, name_of, node_of
from kube32.sdk import _left_out
from kube32.sdk._project_files import DEVICES, MANIFEST, RULES, ProjectFiles, files_of


@read_once()
def read(
    source: Path,
    name: str,
    flags: PodFlags,
    *,
    is_dry_run: bool = False,
    secrets: dict[str, str] | None = None,
) -> Wanted:
    """`name` is "" or the user's name for the program. Raises CliError.

    With `secrets`, secrets.yaml is not opened.
    """
    if not source.is_dir():
        alone = Wanted("", node=flags.node, program=_program.read_compiled(source, name, flags))
        alone.notes += _socket_findings.about(alone, _socket_settings.SocketSettings())
        return alone
    files = files_of(source)
    for problem in files.unusable():
        _findings.report(CliError(problem))
    used = {MANIFEST, _secrets.FILE}
    devices = device_project.DeviceProject([], None)
    if files.has_devices:
        devices = device_project.read(source, flags.node)
        used.update(filter(files.uses, (DEVICES, RULES)))
    own_name = device_file.project_name(source) if files.has_devices else ""
    wanted = Wanted(own_name, devices.entries, devices.rules, flags.node)
    wanted.home = "" if files.lists_devices else files.value("node")
    if not files.has_only_devices:
        node = flags.node or files.value("programNode")
        with _findings.tolerated():
            _add_program(wanted, files, name, replace(flags, node=node or wanted.home))
    elif name or flags != PodFlags(node=flags.node):
        raise CliError("only --node applies to a project with only Devices and rules")
    _output_settings.check(wanted, source, is_dry_run=is_dry_run)
    wanted.notes += dict.fromkeys(note for entry in wanted.entries for note in entry.notes)
    with _findings.tolerated():
        _settings.apply(wanted, source)
    used.update(name for _, program in wanted.python_programs for name in program.settings.files)
    with _findings.tolerated():
        if DEVICES in used:
            _add_page(wanted, files)
    if secrets is None:
        with _findings.within(source / _secrets.FILE), _findings.tolerated():
            _add_secrets(wanted, source / _secrets.FILE)
    else:
        wanted.secrets, wanted.secrets_file = secrets or None, "the secrets of test.yaml"
    with _findings.tolerated():
        if wanted.has_private_page and secrets is None:
            _page_settings.check_password(wanted.secrets or {}, source / _secrets.FILE)
    sources = [file for _, program in wanted.python_programs for file in program.files]
    if wanted.program and wanted.program.script:
        wanted.notes += wanted.program.script.program.warnings
    if not _findings.error_count():  # a faulty part may use any file
        wanted.notes += _socket_findings.about(wanted, _socket_settings.read(source))
        wanted.notes += _left_out.notes(files, {source / file for file in used}.union(sources))
    return wanted


def _add_program(wanted: Wanted, files: ProjectFiles, name: str, flags: PodFlags) -> None:
    if files.program:
        from kube32.cli.python import pods  # slow to import

        devices = tuple(entry.device["metadata"]["name"] for entry in wanted.entries)
        program = pods._read(files.folder, name, flags, device_names=devices)
    else:
        program = _program.read_compiled(files.folder, name, flags)
    wanted.program = program
    if program.main["kind"] == "Device" and program.script:
        wanted.notes += _unused_settings.in_python(program.main, program.script.program.file)
    elif program.main["kind"] == "Device":
        wanted.notes += _unused_settings.in_module(program.main, program.data)
    wanted.project = wanted.project or _placement.project_for(program.main)
    in_manifest = {name_of(obj) for obj in program.objects if obj["kind"] == "Device"}
    for entry in [entry for entry in wanted.entries if name_of(entry.device) in in_manifest]:
        name = name_of(entry.device)
        _findings.report(
            CliError(f"{entry.place}: {MANIFEST} also lists the Device {name}; remove one of them")
        )
        wanted.entries.remove(entry)


def _add_page(wanted: Wanted, files: ProjectFiles) -> None:
    with _findings.within(files.folder / DEVICES):
        wanted.layout = _page_layout.read(files)
        wanted.page = _page_settings.read(files)
    if wanted.page:
        wanted.page.node = wanted.node or wanted.page.node or wanted.home
        wanted.page.zone = str(wanted.zone or "")
    if not _findings.error_count():
        _page_content.check_names(wanted)


def _add_secrets(wanted: Wanted, file: Path) -> None:
    """A file without values counts as absent. Raises CliError."""
    values = _secrets.read(file) if file.exists() else {}
    if not values:
        return
    has_code = wanted.program or any(map(drivers.has_own_driver, wanted.objects))
    if has_code or wanted.has_private_page or _findings.error_count():
        wanted.secrets = values
    else:
        wanted.notes.append(
            _findings.Note(f"{file}: the project has no program, driver or page that reads it")
        )
    if warning := _git.exposure_of(file):
        wanted.notes.append(warning)


def manifests_of(wanted: Wanted) -> list[Obj]:
    """The objects for kubectl apply, without the Secret. Raises CliError."""
    wanted.notes += _service_name.choose(wanted)
    if wanted.program:
        _program.settle_memory(wanted.program, wanted.program.main)
        _placement.pin(wanted.program.main, [node_of(device) for device in wanted.devices], {}, [])
    if wanted.secrets is not None:
        name = _secrets.name_for(wanted.project)
        _secrets.attach(wanted, _secrets.manifest(name, _secrets.encoded(wanted.secrets), {}))
        wanted.notes.append(f"{_secrets.FILE} is not printed; create the Secret {name} with its values")
    for obj in wanted.objects:
        _delivery.wrap(obj, ())
    objects, count = [label(obj, wanted.project) for obj in wanted.objects], len(wanted.entries)
    rules = wanted.printed_rule_objects()
    wanted.notes += _page_content.manifest_notes(wanted)
    layout = _layout_plan.manifests(wanted, _page_content.devices_of(wanted, rules))
    return [*objects[:count], *rules, *objects[count:], *layout, *_page_content.manifests_of(wanted, rules)]
