"""Gives a project's objects its time zone, and warns of settings that its code needs or does not use."""

import re
from collections.abc import Container, Iterator
from pathlib import Path

import orjson

from kube32.console import findings
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.contract.devices import DESCRIPTIONS
from kube32.formats.user_files import file_at
from kube32.model.objects import labels_of, name_of, spec_of
from kube32.project import device_settings
from kube32.project.files import DEVICES, MANIFEST, RULES, files_of
from kube32.project.python import settings as python_settings
from kube32.project.wanted import Wanted
from kube32.rules import zones
from kube32.rules.project_zone import StandIn, zone_beside, zone_in

_OFFSETS, _MAX_AGE = "utc-offsets", "max-age-s"
_TIME_FIELD = re.compile(r"(?<!\{)(?:\{\{)*\{time[:}]")


def apply(wanted: Wanted, folder: Path) -> None:
    """Raises UserError."""
    settings = python_settings.read(folder)  # checks them also in a project without Python
    wanted.notes += _about_json(folder, settings.files)
    files = files_of(folder)
    places = {name: setting.place for name, setting in files.settings.items()}
    own = zone_beside(folder / RULES) if "timezone" in places else None
    of_rules = zone_in(file_at(wanted.rules)) if wanted.rules else None
    are_valid = not any(isinstance(zone, StandIn) for zone in (own, of_rules))
    if own and of_rules and are_valid and own.key != of_rules.key:
        problem = f"the time zone is {own}, but {RULES} has {of_rules}; remove one"
        findings.report(UserError(f"{places['timezone']}: {problem}"))
    wanted.zone = own or of_rules
    if wanted.zone:
        for obj in [*wanted.devices, *([wanted.program.main] if wanted.program else [])]:
            metadata = obj["metadata"]
            metadata["annotations"] = {
                **(metadata.get("annotations") or {}),
                NAMES.ann_timezone: wanted.zone.key,
            }
    if programs := wanted.python_programs:
        from kube32.project.python import volumes  # slow to import

        if not (settings.has_unread_files or any(files.problems())):
            of_opens = [each for obj, code in programs for each in volumes.warnings(obj, code, folder)]
            wanted.notes += dict.fromkeys(of_opens)
        if not findings.error_count():  # a faulty part may use any file
            wanted.notes += volumes.left_out(folder, [code for _, code in programs])
    if not findings.error_count():
        wanted.notes += _without_effect(wanted, places)
    wanted.notes += _about_defaults(wanted, folder, places)
    _set_displays(wanted, folder)


def _about_defaults(wanted: Wanted, folder: Path, places: dict[str, str]) -> list[str]:
    """Refuses the labels that ask for another behavior. Only `check` mentions the others, and the line."""
    subjects = [f"{places['defaults']}: defaults"] if "defaults" in places else []
    files = {name_of(entry.device): entry.place for entry in wanted.entries}
    for obj in wanted.objects:
        if value := labels_of(obj).get(NAMES.label_defaults):
            place = files.get(name_of(obj), folder / MANIFEST)
            subjects.append(f"{place}: the label {NAMES.label_defaults} of {name_of(obj)}")
            python_settings.check_defaults(subjects[-1], str(value))
    if not findings.is_collecting() or findings.error_count():
        return []
    return [findings.Note(f"{subject} has no effect, so you can remove it") for subject in subjects]


def expiry_warnings(wanted: Wanted, stored: Container[str]) -> list[str]:
    """For each Device that is not in `stored` and whose driver may stay silent for longer than its readings last."""
    return [
        f"device/{name_of(device)}: {program.needs.silence} reports nothing new, and a Device without new readings "
        f"becomes Unhealthy; set {_MAX_AGE} in its config to the longest silence, or to 0 for no limit"
        for device, program in wanted.python_programs
        if device["kind"] == "Device" and name_of(device) not in stored
        if program.needs.silence and not device_settings.has_setting(device, _MAX_AGE)
    ]


def _set_displays(wanted: Wanted, folder: Path) -> None:
    """The table takes a board's heap, so a display gets it only if the project's files show the time."""
    places = {name_of(entry.device): entry.place for entry in wanted.entries}
    sources = [file for _, program in wanted.python_programs for file in program.files]
    for device in wanted.devices:
        spec = spec_of(device)
        config = spec.get("config") or {}
        is_display = _OFFSETS in DESCRIPTIONS.get(str(spec.get("driver")), {}).get("config", ())
        if not is_display or spec.get("image") or not isinstance(config, dict):
            continue
        has_field = bool(_TIME_FIELD.search(str([*config.values()])))
        messages = [wanted.rules_text, *(file_at(file).text for file in sources)]
        if wanted.zone and (has_field or any(map(_TIME_FIELD.search, messages))):
            spec["config"] = config | {_OFFSETS: zones._hex_table_of(wanted.zone)}
        elif has_field and _OFFSETS not in config:
            raise UserError(
                f"{places.get(name_of(device), folder)}: {name_of(device)} shows {{time}}, which needs a time zone; "
                f'add a line such as "timezone: Europe/Berlin" to {DEVICES}'
            )


def _about_json(folder: Path, files: dict[str, bytes]) -> Iterator[str]:
    for name, content in files.items():
        try:
            if name.lower().endswith(".json"):
                orjson.loads(content)
        except orjson.JSONDecodeError as error:
            yield f"{folder / name}:{error.lineno}: the file is not valid JSON: {error.msg}"


def _without_effect(wanted: Wanted, places: dict[str, str]) -> Iterator[str]:
    programs = wanted.python_programs
    for name in ("files", "callbacks"):
        if name in places and not programs:
            yield f"{places[name]}: {name} has no effect, because the project has no Python code; remove it"
    has_app = any(obj["kind"] != "Device" or program.settings.storage is False for obj, program in programs)
    if "storage" in places and not has_app:
        yield f"{places['storage']}: storage has no effect, because the project has no Python program; remove it"
