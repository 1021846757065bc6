"""Finds the steps of a test that cannot apply to its project. It needs no cluster."""

from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from urllib.parse import urlsplit

from kube32.console.errors import UserError
from kube32.contract.hardware import PARTS
from kube32.formats.spelling import unknown
from kube32.model.objects import Obj, spec_of
from kube32.operations.board.pin_conditions import PinCondition
from kube32.rules.catalog import known
from kube32.testing.device_steps import Click, Expect, Operate
from kube32.testing.mock_calls import ExpectedCall
from kube32.testing.never import Never
from kube32.testing.plan import Action, Disruption, Input, Measure, Plan, Request, Sleep, Step, Wait
from kube32.testing.socket_steps import PeerScript, PeerUse, Send
from kube32.testing.time_steps import Advance
from kube32.testing.world import Mock

_MOST_NAMES = 40


def _missing_reading(expect: Expect, device: Obj) -> str:
    """Only a built-in driver's readings are known before it runs."""
    readings = known(device).readings
    if readings is None:
        return ""
    if expect.reading in readings:
        is_mistyped = readings[expect.reading] == "bool" and not expect.fits(True)
        return f"{expect.reading} is true or false, and never {expect.value}" if is_mistyped else ""
    return str(unknown("reading", expect.reading, readings, expect.device))


def unknown_values(
    plan: Plan, devices: Mapping[str, Obj], descriptions: Mapping[str, Obj]
) -> Iterator[UserError]:
    """For each `set` of a reading that its Device lacks. An input or a part of the same name takes precedence."""
    steps = (*plan.setup, *plan.steps)
    inputs = [step.action for step in steps if isinstance(step.action, Input)]
    part_files = {Path(each.part).stem for each in inputs if each.part not in devices}
    for step in steps:
        for target, values in step.action.targets.items() if isinstance(step.action, Measure) else ():
            if target not in devices or target in ("adc", "uart", "chip", *part_files):
                continue
            readings = known(devices[target], descriptions.get(target)).readings
            parts = (PARTS.get(name, {}) for name in (target, str(spec_of(devices[target]).get("driver"))))
            of_parts = {"state", *(name for part in parts for name in part.get("values", ()))}
            for name in values:
                if readings is not None and name not in readings and name not in of_parts:
                    yield step.error(str(unknown("reading", name, readings, target)))


def _actions_of(plan: Plan) -> Iterator[tuple[Step | Never, Action | PinCondition | None]]:
    """Yields the action of each step or the condition of a `stays`, and then the conditions of `never`."""
    for step in plan.steps:
        yield step, step.action.condition if isinstance(step.action, Advance) else step.action
    for never in plan.never:
        for condition in never.conditions or [Wait("log", never.log)]:
            yield never, condition


def problems(
    plan: Plan,
    devices: dict[str, Obj],
    *,
    has_code: bool,
    has_log: bool,
    host_ports: Collection[str] | None = None,
) -> Iterator[UserError]:
    """`host_ports` is None if they are unknown."""
    peers = {step.action.target for step in plan.setup if isinstance(step.action, PeerScript)}
    has_log = has_log or any("python" in spec_of(device) for device in devices.values())
    mocked = {
        urlsplit(step.action.url).hostname
        for step in (*plan.setup, *plan.steps)
        if isinstance(step.action, Mock)
    }
    names = ", ".join(devices) if len(devices) <= _MOST_NAMES else f"{len(devices)} Devices"
    pulsed: set[int] = set()
    for step, action in _actions_of(plan):
        if isinstance(action, Sleep) and action.after and not action.seconds:
            pulsed.update(action.after.pins)
        problem = ""
        if isinstance(action, Click | Expect | Operate) and action.device:
            spec = spec_of(devices.get(action.device, {}))
            if action.device.partition(".")[0] not in devices:
                problem = f"unknown Device; the project has {names or 'none'}"
            elif isinstance(action, Click) and not (
                spec.get("driver") == "button" and "pin" in (spec.get("pins") or {})
            ):
                problem = "click needs a GPIO number, or a Device with the driver button"
            elif isinstance(action, Expect):
                problem = _missing_reading(action, devices[action.device])
        elif isinstance(action, PinCondition) and action.pin in pulsed:
            problem = (
                "a pulse step drives this input, whose edges a test does not record; use a Device's reading"
            )
        elif not has_code and (isinstance(action, Request | Send) or action == Disruption("migrate")):
            problem = "this step needs a project with source code"
        elif not has_log and isinstance(action, Wait) and action.kind == "log":
            problem = "the project has no rules, and so no log"
        elif isinstance(action, ExpectedCall) and urlsplit(action.url).hostname not in mocked:
            problem = "the test has no mock for this host; add a mock step before this one"
        elif isinstance(action, PeerScript):
            peers.add(action.target)
        elif isinstance(action, PeerUse) and action.target not in peers:
            problem = "the test has no peer at this address; add a peer step to setup"
        elif isinstance(action, Send) and host_ports is not None and action.port not in host_ports:
            problem = (
                f"the pod has no host port {action.port}; add it to listen in devices.yaml, "
                "or use a request step for the port of its Service"
            )
        if problem:
            yield step.error(problem)
    if plan.never and plan.steps and isinstance(plan.steps[-1].action, Measure):
        yield plan.steps[-1].error(
            "the test ends before a sensor has read this; add an advance, so that never sees it"
        )
