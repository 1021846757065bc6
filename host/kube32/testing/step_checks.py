"""Finds the steps of a test that cannot apply to its project. It needs no cluster."""

from collections.abc import Iterator, Mapping
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract.hardware import PARTS
from kube32.formats.spelling import unknown
from kube32.model.objects import Obj, spec_of
from kube32.rules.catalog import known
from kube32.testing.action import Facts
from kube32.testing.plan import Plan
from kube32.testing.steps.plug import Plug
from kube32.testing.steps.set import Measure
from kube32.testing.steps.stays import problem_of
from kube32.testing.steps.waits.log import missing_log


def unknown_values(
    plan: Plan, devices: Mapping[str, Obj], descriptions: Mapping[str, Obj]
) -> Iterator[UserError]:
    """For each `set` of a reading that its Device lacks. An input or a part of the same name takes precedence."""
    steps = (*plan.setup, *plan.steps)
    plugs = [step.action for step in steps if isinstance(step.action, Plug)]
    part_files = {Path(each.part).stem for each in plugs if each.part not in devices}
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


def problems(plan: Plan, facts: Facts) -> Iterator[UserError]:
    """Checks each step, and then each entry of `never`."""
    for step in (*plan.setup, *plan.steps):
        if problem := step.action.problem(facts):
            yield step.error(problem)
    for never in plan.never:
        found = [problem_of(condition, facts) for condition in never.conditions] or [missing_log(facts)]
        yield from map(never.error, filter(None, found))
    if plan.never and plan.steps and isinstance(plan.steps[-1].action, Measure):
        yield plan.steps[-1].error(
            "the test ends before a sensor has read this; add an advance, so that never sees it"
        )
