"""Turns a Device whose driver is a Python file into one that runs the Python runtime."""

import re
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import Errors, Finding
from kube32.contract import NAMES
from kube32.contract.devices import DRIVERS
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.objects import Obj, name_of
from kube32.project import drivers
from kube32.project.python import callbacks, identity, programs, topics, wiring
from kube32.python.analysis import certainty
from kube32.python.heap import limits
from kube32.python.program import Program

_LABEL_CHARS = 56
_ONLY_PODS = (
    "kube32.mqtt",
    "kube32.screen",
    "kube32.keyboard",
    "kube32.led",
    "kube32.tone",
    "kube32.route",
    "kube32.stream",
    "umqtt",
)


def resolve(device: Obj, folder: Path, errors: Errors) -> tuple[Program, list[Finding]]:
    """Completes the spec in place, and returns its driver, which is a file of the project, and the warnings."""
    driver = device["spec"]["driver"]
    for field in ("image", "python"):
        if field in device["spec"]:
            raise UserError(f"{name_of(device)}: omit {field}, because the driver is {driver}")
    if "\0" in driver or not (folder / driver).is_file():
        raise UserError(f"{name_of(device)}: its driver {folder / driver} does not exist")
    label = re.sub(r"[^a-z0-9]+", "-", Path(driver).stem.lower())[:_LABEL_CHARS].strip("-") or "script"
    is_reserved = label in DRIVERS and not DRIVERS[label].get("yields_to_image")
    device["spec"]["driver"] = f"{label}-py" if is_reserved else label
    own_lists = topics.lists_in(device)
    run_program(device, program := programs.read(folder / driver, folder, errors))
    callbacks.add_setting(device, program)
    identity.request(device, program)
    device["spec"].setdefault("memory", programs.default_memory(program, is_device=True))
    findings = wiring.warnings(device, program.needs) + topics.warnings(device, program.needs, own_lists)
    findings = certainty.graded(findings, program.certain_places, errors)
    findings += drivers.settle_memory(device, name_of(device), programs.minimum_for(program, is_device=True))
    return program, [*findings, *program.warnings]


def form_for(device: Obj, program: Program) -> Program:
    """The whole library is preferred, because the REPL may call any of it."""
    memory = device["spec"].get("memory") or programs.default_memory(program, is_device=True)
    try:
        limit = int(parse_quantity(str(memory)))
    except ValueError:  # settle_memory refuses it
        return program
    is_short = not limits.holds_whole_library(program, limit)
    return program.compact if is_short and program.compact else program


def run_program(device: Obj, program: Program) -> None:
    """Sets the image and the program, and adds the wiring that the program names. Raises UserError."""
    spec, needs = device["spec"], program.needs
    if "kube32.driver" not in needs.names:
        raise UserError(
            "a driver needs @driver.readings or @driver.action, from kube32.driver", 1, file=program.file
        )
    other_topics = [topic for topic in needs.topics if not topic.startswith(NAMES.device_topic_prefix)]
    unsupported = [name for name in _ONLY_PODS if name in needs.names]
    if unsupported := [*unsupported, *(f"the topic {topic}" for topic in other_topics), *needs.paths]:
        raise UserError(f"a Device cannot use {unsupported[0]}; do that in a pod", 1, file=program.file)
    for field, kind in (
        ("pins", dict),
        ("adc", dict),
        ("uart", dict),
        ("i2c", dict),
        ("hardware", dict),
        ("inputs", list),
    ):
        if not isinstance(spec.get(field, kind()), kind):
            raise UserError(f"{name_of(device)}: {field} must be a {'list' if kind is list else 'mapping'}")
    spec["image"] = programs.image()
    spec["python"] = form_for(device, program).packed()
    wiring.wire_device(device, needs, program.file)
    named = {name.partition(".")[0] for name in needs.devices}
    named |= {topic.removeprefix(NAMES.device_topic_prefix) for topic in needs.topics}
    if "kube32.Device" in needs.names and not (named or spec.get("inputs")):
        raise UserError(
            f"{name_of(device)}: list the Devices that {program.file.name} reads in inputs: [NAME]"
        )
    # Only a Device with inputs may make calls.
    if inputs := {*map(str, spec.get("inputs", ())), *named} or {
        name_of(device) for _ in needs.grants & {"call"}
    }:
        spec["inputs"] = sorted(inputs)
