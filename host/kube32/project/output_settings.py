"""Finds the values of max-on-s, initial and restore that are wrong for a driver, and a missing restore."""

from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from kube32.console.findings import Finding, Severity
from kube32.contract.devices import setting_key
from kube32.formats.spelling import quoted, unknown
from kube32.model import outputs as model_outputs
from kube32.model.entities import mapping
from kube32.model.objects import Obj, name_of, spec_of
from kube32.project import device_settings
from kube32.project.files import DEVICES, MANIFEST
from kube32.project.lines import Lines
from kube32.project.wanted import Wanted

if TYPE_CHECKING:
    from kube32.python.program import Program  # slow to import

_LIMIT = model_outputs.LIMIT
_MAY_DECLARE_OUTPUTS = {f"kube32.driver.{name}" for name in ("output", "outputs", "action")}
_TRUE, _FALSE = ("true", "on", "1"), ("false", "off", "0")


def check(wanted: Wanted, folder: Path, *, is_dry_run: bool) -> None:
    """A driver that is certain to fail is an error, except in a dry run. Any other problem is a warning."""
    lines_of = cache(lambda name: Lines(folder / name))
    for device, program in wanted.python_programs:
        file = MANIFEST if wanted.program and device is wanted.program.main else DEVICES
        for key, problem, is_fatal in dict.fromkeys(_problems(_config_of(device), program)):
            place = lines_of(file).place_of(device, f"spec.config[{key}]")
            message = f"{name_of(device)}: {problem}"
            if is_fatal and not is_dry_run:
                wanted.findings.report(place.error(message))
            else:
                wanted.findings.add(place.warning(message))
        description = _description_of(device, program)
        for key, problem in faulty_limits(_config_of(device), description) if description else ():
            place = lines_of(file).place_of(device, f"spec.config[{key}]")
            wanted.findings.report(place.error(f"{name_of(device)}: {problem}"))


def _description_of(obj: Obj, program: "Program") -> Obj | None:
    """As far as the source is certain about its outputs."""
    if obj["kind"] != "Device":
        return None
    if program.declarations:
        return program.declarations.description(obj)
    return None if program.needs.names & _MAY_DECLARE_OUTPUTS else {"actions": {}}


def is_limit(key: str) -> bool:
    """Whether a key of spec.config is max-on-s or OUTPUT.max-on-s, in any spelling."""
    return f"-{setting_key(key)}".endswith(f"-{_LIMIT}")


def faulty_limits(config: Obj, description: Obj) -> Iterator[tuple[str, str]]:
    """The key and the problem of each limit that would not cover the outputs that its author expects."""
    main, outputs = model_outputs.main_of(description), model_outputs.names_in(description)
    unserved = ", ".join(model_outputs.unserved_in(description))
    for key in filter(is_limit, config):
        owner = setting_key(key).removesuffix(_LIMIT).removesuffix("-")
        if owner not in ("", model_outputs.ALL):
            if owner not in map(setting_key, outputs) and "." in key:  # pump-max-on-s may be its own
                yield key, f"{key} limits nothing: {unknown('output', owner, outputs, 'the driver')}"
        elif unserved:
            remedy = (
                "use @driver.outputs in Python or OUTPUT_ENTITIES in C"
                + f", or write {main}.{_LIMIT}" * bool(main)
            )
            yield key, f"{key} cannot limit {unserved}, which the driver does not serve as outputs; {remedy}"
        elif not outputs:
            yield (
                key,
                f"{key} limits nothing, because the driver declares no output; declare one, or remove it",
            )
        elif not owner and main and len(outputs) > 1:
            others = ", ".join(sorted(name for name in outputs if name != main))
            forms = f"{main}.{_LIMIT} for only the main output, or all.{_LIMIT} to include them"
            yield key, f"{key} is ambiguous beside the outputs {others}; write {forms}"


def _config_of(device: Obj) -> dict[str, str]:
    """The settings as the driver gets them, without those that the API server refuses."""
    return {
        str(key): str(value).lower() if isinstance(value, bool) else str(value)
        for key, value in mapping(spec_of(device).get("config")).items()
        if isinstance(value, str | int | float) and value != "" and str(key).isprintable()
    }


def _problems(config: dict[str, str], program: "Program") -> Iterator[tuple[str, str, bool]]:
    """Each has the key, a message, and whether the driver is certain to fail."""
    declared = program.declarations
    outputs, attached = (declared.outputs, declared.attached) if declared else ([], {})
    written = {setting_key(key): key for key in config}
    enforced = set()
    for name in outputs:
        keys = model_outputs.settings_of(written, name, is_main=name == model_outputs.MAIN)
        if name in attached:  # any other driver may give these settings its own meaning
            yield from ((key, problem, True) for key, problem in _in_flags(config, keys))
        if name in attached or name == model_outputs.MAIN:  # an entity is not an output in every cluster
            enforced.add(keys.get(_LIMIT))
    names_outputs = program.needs.names & {"kube32.driver.output", "kube32.driver.outputs"}
    if not (outputs or names_outputs or program.declared_outputs):
        return
    for key, value in config.items():
        is_time = key in enforced or setting_key(key.rpartition(".")[2]) == _LIMIT
        # The built-in switch has the same parser.
        if is_time and (found := device_settings.problem_of({"driver": "switch", "config": {_LIMIT: value}})):
            rule = found[1].removeprefix(_LIMIT).partition(", with ")[0]
            yield key, f"{key} is {quoted(value)}, but{rule}", key in enforced


def _in_flags(config: dict[str, str], keys: dict[str, str]) -> Iterator[tuple[str, str]]:
    """`keys` has the key in `config` of each setting of one output."""
    for setting, key in keys.items():
        if setting != _LIMIT and config[key] not in (*_TRUE, *_FALSE):
            yield key, f"{key} is {quoted(config[key])}; write true or false"
        elif setting == "initial" and config[key] in _TRUE and _LIMIT in keys:
            yield key, f"{key} must be false for an output with {keys[_LIMIT]}; remove one of them"


def start_notes(device: Obj, declared: Sequence[str]) -> list[Finding]:
    """Names the `declared` outputs on a bus that a driver's start turns off, until `restore` is set either way."""
    spec = spec_of(device)
    config = spec["config"] if isinstance(spec.get("config"), dict) else {}
    keys = {setting_key(str(key)) for key in config}
    names = [name for name in declared if name != "on" and setting_key(f"{name}.restore") not in keys]
    if not names or not spec.keys() & {"i2c", "uart"} or keys & {"restore", "all-restore"}:
        return []
    note = (
        f"each start of its driver turns off {', '.join(names)}, unless it has called "
        "state.load or that is a door; set restore: true in its config to keep the levels, or restore: false"
    )
    return [Finding(Severity.NOTE, note, device=name_of(device))]
