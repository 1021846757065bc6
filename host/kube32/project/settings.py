"""Gives a project's objects its time zone, and warns of settings that its code needs or does not use."""

import re
from collections.abc import Container, Iterator
from itertools import chain
from pathlib import Path

import orjson

from kube32.console.findings import Finding, Place, device_warning
from kube32.contract import NAMES
from kube32.contract.devices import DESCRIPTIONS
from kube32.formats.user_files import file_at
from kube32.model.objects import labels_of, name_of, spec_of
from kube32.project import device_settings
from kube32.project.files import DEVICES, MANIFEST, RULES, files_of
from kube32.project.migrations import check_defaults
from kube32.project.python import settings as python_settings
from kube32.project.wanted import Wanted
from kube32.rules import zones
from kube32.rules.project_zone import StandIn, zone_beside, zone_in

_OFFSETS, _MAX_AGE = "utc-offsets", "max-age-s"
_TIME_FIELD = re.compile(r"(?<!\{)(?:\{\{)*\{time[:}]")


def apply(wanted: Wanted, folder: Path) -> None:
    """Adds to the project's findings. Raises UserError."""
    findings = wanted.findings
    settings = python_settings.read(folder, findings)  # checks them also in a project without Python
    findings.extend(_about_json(folder, settings.files))
    files = files_of(folder)
    places = {name: setting.place for name, setting in files.settings.items()}
    own = zone_beside(folder / RULES, stands_in=True) if "timezone" in places else None
    of_rules = zone_in(file_at(wanted.rules), stands_in=True) if wanted.rules else None
    are_valid = not any(isinstance(zone, StandIn) for zone in (own, of_rules))
    if own and of_rules and are_valid and own.key != of_rules.key:
        problem = f"the time zone is {own}, but {RULES} has {of_rules}; remove one"
        findings.report(places["timezone"].error(problem))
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
            for obj, code in programs:
                findings.extend(volumes.warnings(obj, code, folder, findings))
        if not findings.error_count:  # a faulty part may use any file
            findings.extend(volumes.left_out(folder, [code for _, code in programs]))
    if not findings.error_count:
        findings.extend(_without_effect(wanted, places))
    for place, subject, value in defaults_in(wanted, folder):
        check_defaults(subject, value, findings.at(place))
    _set_displays(wanted, folder)


def defaults_in(wanted: Wanted, folder: Path) -> Iterator[tuple[Place, str, str]]:
    """The place, a name for a message, and the value of each label `defaults`."""
    places = {name_of(entry.device): entry.place for entry in wanted.entries}
    for obj in wanted.objects:
        if value := labels_of(obj).get(NAMES.label_defaults):
            place = places.get(name_of(obj), Place(folder / MANIFEST))
            yield place, f"the label {NAMES.label_defaults} of {name_of(obj)}", str(value)


def expiry_warnings(wanted: Wanted, stored: Container[str]) -> list[Finding]:
    """For each Device that is not in `stored` and whose driver may stay silent for longer than its readings last."""
    return [
        device_warning(
            name_of(device),
            f"{program.needs.silence} reports nothing new, and a Device without new readings "
            f"becomes Unhealthy; set {_MAX_AGE} in its config to the longest silence, or to 0 for no limit",
        )
        for device, program in wanted.python_programs
        if device["kind"] == "Device" and name_of(device) not in stored
        if program.needs.silence and not device_settings.has_setting(device, _MAX_AGE)
    ]


def _set_displays(wanted: Wanted, folder: Path) -> None:
    """The table takes a board's heap, so a display gets it only if the project's files show the time."""
    places = {name_of(entry.device): entry.place for entry in wanted.entries}
    sources = [file for _, program in wanted.python_programs for file in program.files]
    messages = chain([wanted.rules_text], (file_at(file).text for file in sources))
    sends_time = bool(wanted.zone) and any(map(_TIME_FIELD.search, messages))
    for device in wanted.devices:
        spec = spec_of(device)
        config = spec.get("config") or {}
        is_display = _OFFSETS in DESCRIPTIONS.get(str(spec.get("driver")), {}).get("config", ())
        if not is_display or spec.get("image") or not isinstance(config, dict):
            continue
        has_field = bool(_TIME_FIELD.search(str([*config.values()])))
        if wanted.zone and (has_field or sends_time):
            spec["config"] = config | {_OFFSETS: zones.hex_table_of(wanted.zone)}
        elif has_field and _OFFSETS not in config:
            raise places.get(name_of(device), Place(folder)).error(
                f"{name_of(device)} shows {{time}}, which needs a time zone; "
                f'add a line such as "timezone: Europe/Berlin" to {DEVICES}'
            )


def _about_json(folder: Path, files: dict[str, bytes]) -> Iterator[Finding]:
    for name, content in files.items():
        try:
            if name.lower().endswith(".json"):
                orjson.loads(content)
        except orjson.JSONDecodeError as error:
            yield Place(folder / name, error.lineno).warning(f"the file is not valid JSON: {error.msg}")


def _without_effect(wanted: Wanted, places: dict[str, Place]) -> Iterator[Finding]:
    programs = wanted.python_programs
    for name in ("files", "callbacks"):
        if name in places and not programs:
            yield places[name].warning(
                f"{name} has no effect, because the project has no Python code; remove it"
            )
    has_app = any(obj["kind"] != "Device" or program.settings.storage is False for obj, program in programs)
    if "storage" in places and not has_app:
        yield places["storage"].warning(
            "storage has no effect, because the project has no Python program; remove it"
        )
