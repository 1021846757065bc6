"""Finds the steps of a test that cannot apply to its project. It needs no cluster."""

from collections.abc import Iterator

from kube32.cli.testing._mock_calls import ExpectedCall
from kube32.cli.testing.device_steps import Click, Expect, Operate
from kube32.cli.testing.plan import Disruption, Plan, Request, Wait
from kube32.formats.objects import Obj, spec_of


def problems(plan: Plan, devices: dict[str, Obj], *, has_code: bool, has_log: bool) -> Iterator[str]:
    """Each starts with its step's place."""
    has_log = has_log or any("python" in spec_of(device) for device in devices.values())
    for step in plan.steps:
        action, problem = step.action, ""
        if isinstance(action, Click | Expect | Operate) and action.device:
            spec = spec_of(devices.get(action.device, {}))
            if action.device.partition(".")[0] not in devices:
                problem = f"unknown Device; the project has {', '.join(devices) or 'none'}"
            elif isinstance(action, Click) and not (
                spec.get("driver") == "button" and "pin" in (spec.get("pins") or {})
            ):
                problem = "click needs a GPIO number, or a Device with the driver button"
        elif not has_code and (isinstance(action, Request) or action == Disruption("migrate")):
            problem = "this step needs a project with source code"
        elif not has_log and isinstance(action, Wait) and action.kind == "log":
            problem = "the project has no rules, and so no log"
        elif isinstance(action, ExpectedCall) and not plan.first(action.is_served_by):
            problem = "the test has no mock for this host; add a mock step before this one"
        if problem:
            yield f"{step.title}: {problem}"
