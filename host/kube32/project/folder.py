"""Reads a project's folder, or a module, into what it asks for. Nothing here contacts a cluster."""

from dataclasses import replace
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import Findings, Place
from kube32.formats.user_files import read_once
from kube32.model.objects import name_of
from kube32.project import (
    browser_settings,
    build_settings,
    device_file,
    device_project,
    drivers,
    git,
    left_out,
    output_settings,
    socket_findings,
    socket_settings,
    unused_settings,
)
from kube32.project import program as project_program
from kube32.project import secrets as project_secrets
from kube32.project import settings as project_settings
from kube32.project.files import DEVICES, MANIFEST, RULES, ProjectFiles, files_of
from kube32.project.manifests import PodFlags
from kube32.project.page import content, settings
from kube32.project.page import layout as layout_module
from kube32.project.wanted import Wanted
from kube32.rules import read_file


def read(source: Path, name: str, flags: PodFlags, *, secrets: dict[str, str] | None = None) -> Wanted:
    """As `collect`, and raises the first error."""
    wanted = collect(source, name, flags, secrets=secrets)
    wanted.findings.raise_first_error()
    return wanted


@read_once()
def collect(
    source: Path,
    name: str,
    flags: PodFlags,
    *,
    is_dry_run: bool = False,
    secrets: dict[str, str] | None = None,
) -> Wanted:
    """Continues after each mistake in a folder. `name` is "" or the user's name for the program.

    With `secrets`, secrets.yaml is not opened. Raises UserError for a faulty module by itself.
    """
    if not source.is_dir():
        alone = Wanted("", node=flags.node, program=project_program.read_compiled(source, name, flags))
        socket_findings.check(alone, socket_settings.SocketSettings())
        return alone
    files, findings = files_of(source), Findings()
    for error in files.unusable():
        findings.report(error)
    build_settings.read(files, findings)
    used = {MANIFEST, project_secrets.FILE}
    devices = device_project.DeviceProject([], None)
    if files.has_devices:
        devices = device_project.read(source, flags.node, findings)
        used.update(filter(files.uses, (DEVICES, RULES)))
    own_name = device_file.project_name(source, findings) if files.has_devices else ""
    wanted = Wanted(own_name, devices.entries, node=flags.node, findings=findings)
    if devices.rules:
        with findings.tolerated():
            wanted.rules_text = read_file(devices.rules)
            wanted.rules = devices.rules
    wanted.home = "" if files.lists_devices else files.value("node")
    if not files.has_only_devices:
        node = flags.node or files.value("programNode")
        with findings.tolerated():
            _add_program(wanted, files, name, replace(flags, node=node or wanted.home))
    elif name or flags != PodFlags(node=flags.node):
        findings.report(UserError("only --node applies to a project with only Devices and rules"))
    if not (name or files.value("name")) and wanted.project == device_file.name_for(source):
        wanted.folder = source.resolve()
    output_settings.check(wanted, source, is_dry_run=is_dry_run)
    findings.extend(each for entry in wanted.entries for each in entry.warnings)
    with findings.tolerated():
        project_settings.apply(wanted, source)
    used.update(name for _, program in wanted.python_programs for name in program.settings.files)
    with findings.tolerated():
        if DEVICES in used:
            _add_page(wanted, files)
    _add_browser_settings(wanted, files)
    if secrets is None:
        with findings.tolerated():
            _add_secrets(wanted, source / project_secrets.FILE)
    else:
        wanted.secrets, wanted.secrets_file = secrets or None, "the secrets of test.yaml"
    with findings.tolerated():
        if wanted.has_private_page and secrets is None:
            settings.check_password(wanted.secrets or {}, source / project_secrets.FILE)
    sources = [file for _, program in wanted.python_programs for file in program.files]
    if wanted.program and wanted.program.script:
        findings.extend(wanted.program.script.program.warnings)
    if not findings.error_count:  # a faulty part may use any file
        socket_findings.check(wanted, socket_settings.read(source, findings))
        findings.extend(left_out.warnings(files, {source / file for file in used}.union(sources)))
    return wanted


def _add_program(wanted: Wanted, files: ProjectFiles, name: str, flags: PodFlags) -> None:
    findings = wanted.findings
    if files.program:
        from kube32.project.python import pods  # slow to import

        devices = tuple(entry.device["metadata"]["name"] for entry in wanted.entries)
        program = pods._read(files.folder, name, flags, devices, findings)
    else:
        program = project_program.read_compiled(files.folder, name, flags, findings)
        if program.from_file and files.uses(MANIFEST):
            findings.warn(f"{files.folder / MANIFEST} defines no objects, so only the module is deployed")
    wanted.program = program
    if program.main["kind"] == "Device" and program.script:
        findings.extend(unused_settings.in_python(program.main, program.script.program.file))
    elif program.main["kind"] == "Device":
        findings.extend(unused_settings.in_module(program.main, program.data))
    wanted.project = wanted.project or project_program.project_for(program.main)
    in_manifest = {name_of(obj) for obj in program.objects if obj["kind"] == "Device"}
    for entry in [entry for entry in wanted.entries if name_of(entry.device) in in_manifest]:
        name = name_of(entry.device)
        findings.report(entry.place.error(f"{MANIFEST} also lists the Device {name}; remove one of them"))
        wanted.entries.remove(entry)


def _add_page(wanted: Wanted, files: ProjectFiles) -> None:
    wanted.layout = layout_module.read(files, wanted.findings)
    wanted.page = settings.read(files, wanted.findings)
    if wanted.page:
        wanted.page.node = wanted.node or wanted.page.node or wanted.home
        wanted.page.zone = str(wanted.zone or "")
    if not wanted.findings.error_count:
        content.check_names(wanted)


def _add_browser_settings(wanted: Wanted, files: ProjectFiles) -> None:
    found = browser_settings.read(files, wanted.findings)
    services = project_program.services_of(wanted.program) if wanted.program else []
    if wanted.program:
        wanted.program.browsers = found
        browser_settings.protect(services, found)
    if wanted.page:
        wanted.page.hosts = found.hosts
    if services or wanted.findings.error_count:
        return
    if found.origins:
        problem = "origins has no effect, because the project has no program with a Service; remove it"
        wanted.findings.add(files.settings["origins"].place.warning(problem))
    if found.hosts and not wanted.page:
        problem = "hosts has no effect, because the project has neither a page nor a program with a Service; remove it"
        wanted.findings.add(files.settings["hosts"].place.warning(problem))


def _add_secrets(wanted: Wanted, file: Path) -> None:
    """A file without values counts as absent. Raises UserError."""
    values = project_secrets.read(file) if file.exists() else {}
    if not values:
        return
    has_code = wanted.program or any(map(drivers.has_own_driver, wanted.objects))
    if has_code or wanted.has_private_page or wanted.findings.error_count:
        wanted.secrets = values
    else:
        wanted.findings.add(Place(file).note("the project has no program, driver or page that reads it"))
    if warning := git.exposure_of(file):
        wanted.findings.warn(warning)
