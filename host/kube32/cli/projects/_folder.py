"""Reads a project's folder, or a module, into what it asks for. Nothing here contacts a cluster."""

import ast
import re
import warnings
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from kube32.cli import (
    _delivery,
    _destinations,
    _release_defaults,
    _unused_settings,
    device_file,
    device_project,
    drivers,
)
from kube32.cli.errors import CliError
from kube32.cli.manifests import PodFlags
from kube32.cli.projects import (
    _git,
    _output_settings,
    _page_content,
    _page_settings,
    _placement,
    _program,
    _secrets,
    _service_name,
    _settings,
)
from kube32.cli.projects._ownership import label
from kube32.cli.projects._wanted import Wanted
from kube32.formats import _findings
from kube32.formats.names import is_dns_label
from kube32.formats.objects import Obj, name_of, namespace_of, node_of
from kube32.sdk import _imports, manifests
from kube32.sdk.errors import SdkError
from kube32.sdk.projects import DEVICES, LANGUAGES, MANIFEST, MISNAMED, PYTHON_MAIN, RULES, Project

_DEPLOYABLE = re.compile(r"^(?:kind|rules|devices):", re.MULTILINE)
_APPLIED_SEPARATELY = re.compile(r"^#.*\b(?:kubectl|kube32-cli rules) apply\b", re.MULTILINE)


def read(
    source: Path,
    name: str,
    flags: PodFlags,
    defaults: str = "",
    *,
    is_dry_run: bool = False,
    secrets: dict[str, str] | None = None,
) -> Wanted:
    """`name` is "" or the user's name for the program. `defaults` overrides the files' choice. Raises CliError.

    With `secrets`, secrets.yaml is not opened.
    """
    if not source.is_dir():
        return Wanted("", node=flags.node, program=_program.read_compiled(source, name, flags))
    project, used = Project(source), {MANIFEST, _secrets.FILE}
    defaults = defaults or _release_defaults.chosen_in(source)
    devices = device_project.DeviceProject([], None)
    if project.has_devices and not _is_for_kubectl(project):
        devices = device_project.read(source, flags.node, defaults)
        used.update(filter(project.uses, (DEVICES, RULES)))
    own_name = device_file.project_name(source) if project.has_devices else ""
    wanted = Wanted(own_name, devices.entries, devices.rules, flags.node, defaults=defaults)
    wanted.reread = partial(read, source, name, flags, secrets=secrets)
    candidates = [source / file for file in (DEVICES, RULES, *MISNAMED)]
    wanted.foreign_files = [file for file in candidates if file.exists() and not project.uses(file.name)]
    if not project.has_only_devices:
        node = flags.node or _imports.setting(source / DEVICES, "programNode")
        with _findings.tolerated():
            _add_program(wanted, project, name, replace(flags, node=node))
    elif name or flags != PodFlags(node=flags.node):
        raise CliError("only --node applies to a project with only Devices and rules")
    _output_settings.check(wanted, source, is_dry_run=is_dry_run)
    wanted.notes += dict.fromkeys(note for entry in wanted.entries for note in entry.notes)
    with _findings.tolerated():
        _settings.apply(wanted, source)
    used.update(name for _, program in wanted.python_programs for name in program.settings.files)
    with _findings.tolerated():
        if DEVICES in used:
            _add_page(wanted, source / DEVICES)
    if secrets is None:
        _add_secrets(wanted, source / _secrets.FILE)
    else:
        wanted.secrets = secrets or None
    with _findings.tolerated():
        if wanted.has_private_page and secrets is None:
            _page_settings.check_password(wanted.secrets or {}, source / _secrets.FILE)
    wanted.unreadable = _unreadable(project)
    sources = [file for _, program in wanted.python_programs for file in program.files]
    if wanted.program and wanted.program.script:
        wanted.notes += wanted.program.script.program.warnings
    if not _findings.error_count():  # a faulty part may use any file
        wanted.notes += _left_out(project, {source / file for file in used}.union(sources))
    wanted.uses_https = any(url.startswith("https:") for url in _destinations.urls_of(wanted))
    return wanted


def _add_program(wanted: Wanted, project: Project, name: str, flags: PodFlags) -> None:
    if project.is_python:
        from kube32.cli.python import pods  # slow to import

        program = pods._read(project.folder, name, flags, defaults=wanted.defaults)
    else:
        program = _program.read_compiled(project.folder, name, flags)
    wanted.program = program
    if program.main["kind"] == "Device" and program.script:
        wanted.notes += _unused_settings.in_python(program.main, program.script.program.file)
    elif program.main["kind"] == "Device":
        wanted.notes += _unused_settings.in_module(program.main, program.data)
    wanted.project = wanted.project or _placement.project_for(program.main)
    # A Device has a Service of its own name.
    if is_dns_label(program.folder_name) and program.name in map(name_of, wanted.devices):
        _program.use_default_objects(program, program.folder_name)
    in_manifest = {name_of(obj) for obj in program.objects if obj["kind"] == "Device"}
    for entry in [entry for entry in wanted.entries if name_of(entry.device) in in_manifest]:
        wanted.notes.append(f"{entry.place}: {name_of(entry.device)} is left out: {MANIFEST} also lists it")
        wanted.entries.remove(entry)


def _add_page(wanted: Wanted, file: Path) -> None:
    with _findings.within(file):
        wanted.page = _page_settings.read(file)
    if wanted.page:
        wanted.page.node = wanted.node or wanted.page.node
        wanted.page.zone = str(wanted.zone or "")
    if not _findings.error_count():
        _page_content.check_history(wanted)


def _is_for_kubectl(project: Project) -> bool:
    """Beside compiled code, devices.yaml could be any manifest until 0.4.0."""
    with suppress(SdkError):
        if not (project.is_python or project.has_only_devices):
            objects = manifests.read(project.folder / DEVICES)
            return any(obj["kind"] != "Device" or namespace_of(obj) for obj in objects)
    return False


def _add_secrets(wanted: Wanted, file: Path) -> None:
    """A faulty file may be another tool's, so the planner refuses it only if the project already has its Secret."""
    if not (file.exists() or file.is_symlink()):
        wanted.has_unusable_secrets = file.with_suffix(".yml").exists()
        return
    cause = "it is empty or has nested values; write NAME: 'VALUE' on each line"
    values, fault = None, ""
    try:
        values = _secrets.read(file) or None
    except CliError as error:
        cause = fault = str(error)
    has_code = wanted.program or any(map(drivers.has_own_driver, wanted.objects))
    if has_code or wanted.has_private_page or _findings.error_count():
        wanted.secrets, wanted.secrets_error = values, fault
    else:
        cause = "the project has no program or driver that could read it"
    wanted.has_unusable_secrets = values is None
    if wanted.secrets is None:
        wanted.notes.append(f"{file} is left out: {cause}")
    elif warning := _git.exposure_of(file):
        wanted.notes.append(warning)


def _unreadable(project: Project) -> list[Path]:
    """Broken links and, if main.py does not seem to be the program, the code that could not be examined."""
    named = [project.folder / name for name in (DEVICES, RULES, MANIFEST, PYTHON_MAIN)]
    found = [file for file in named if file.is_symlink() and not file.exists()]
    main = project.folder / PYTHON_MAIN
    is_guessed = project.has_only_devices and not _imports.setting(project.folder / DEVICES, "program")
    if is_guessed and main.exists():
        found += [file for file in sorted(project.folder.glob("*.py")) if not _is_code(file)]
    return found


def _is_code(file: Path) -> bool:
    with (
        suppress(SyntaxError, ValueError, RecursionError, MemoryError),
        warnings.catch_warnings(action="ignore"),
    ):
        return bool(ast.parse(_imports.text_of(file)).body)
    return False


def _left_out(project: Project, used: set[Path]) -> list[str]:
    """A line for the files in the folder and in its lib that look like part of the project, for each cause."""
    causes: dict[str, list[str]] = {}
    for file in sorted([*project.folder.iterdir(), *project.folder.glob("lib/*.py")]):
        is_candidate = file not in used and not file.name.startswith(".") and file.is_file()
        if is_candidate and (cause := _cause(project, file)):
            causes.setdefault(cause, []).append(str(file) if file.name.isprintable() else ascii(str(file)))
    return [
        f"{', '.join(files)} {'are' if files[1:] else 'is'} left out: {cause}"
        for cause, files in causes.items()
    ]


def _cause(project: Project, file: Path) -> str:
    if file.name in ("pod.yml", "secrets.yml", *MISNAMED):
        return "a project's files end in .yaml"
    if not project.uses(file.name):
        return "it defines no Devices or rules for Kube32"
    text = _imports.text_of(file) if file.suffix in (".yaml", ".yml") else ""
    if _DEPLOYABLE.search(text) and not _APPLIED_SEPARATELY.search(text):
        return "apply other manifests with kubectl, and other rules with kube32-cli rules apply"
    if not (project.is_python or project.has_only_devices):
        language = LANGUAGES[project.language]
        others = {
            PYTHON_MAIN,
            *(mark for kind in LANGUAGES.values() if kind != language for mark in kind.marks),
        }
        return f"the project's program is in {language.title}" if file.name in others else ""
    if file.suffix != ".py" or _imports.setting(project.folder / DEVICES, "program") == "none":
        return ""
    if file == project.folder / "boot.py" and project.is_python:
        return ""  # the program has a warning with the cause
    if file != project.folder / PYTHON_MAIN:
        return "no program or driver imports this code"
    is_short = "devices" in _imports.top_level(project.folder / DEVICES)
    line = f'"program: {PYTHON_MAIN}" to {DEVICES}' if is_short else '"import kube32" to it'
    return f"it imports neither kube32 nor machine; to deploy it, add the line {line}"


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
    return [*objects[:count], *rules, *objects[count:], *_page_content.manifests_of(wanted, rules)]
