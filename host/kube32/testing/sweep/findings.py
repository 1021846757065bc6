"""Words a finding, and writes the test file that repeats it."""

import re
import textwrap
from pathlib import Path

from kube32.console.errors import about_file
from kube32.system.disk import write_atomic
from kube32.testing import plan
from kube32.testing.step import MAY_FAIL
from kube32.testing.sweep.faults import Trial
from kube32.testing.sweep.judge import Breach, Finding
from kube32.testing.sweep.replay import Outcome
from kube32.testing.sweep.scenario import Scenario
from kube32.testing.written import Data, duration_text, line_of_yaml

_LONGEST_CHECK_MS = 10_000


def sentence(trial: Trial, finding: Finding | None, outcome: Outcome) -> str:
    """Without a finding, the project has not recovered from the fault."""
    fault = f"{trial.words} {trial.schedule.moment.words}"
    if finding is None:
        return f"After {fault}, the project does not continue: {outcome.problem.splitlines()[0]}."
    name, first = finding.output.name, fault[0].upper() + fault[1:]
    return {
        Breach.TURNS_ON: f"{first} turns on {name}, which is off without the fault.",
        Breach.STAYS_ON: f"{first} keeps {name} on, which turns off without the fault.",
        Breach.STAYS_OFF: f"After {fault}, {name} stays off, although {finding.asker} asks for it.",
        Breach.IGNORES_FAILSAFE: f"During {fault}, {name} is off, although {finding.asker} asks for it.",
    }[finding.breach]


def remove_earlier(scenario: Scenario) -> None:
    """Raises UserError."""
    folder = scenario.stage.folder / plan.FINDINGS
    with about_file(folder):
        for file in folder.glob(f"{scenario.name}--*.yaml"):
            file.unlink(missing_ok=True)


def write(
    scenario: Scenario, trial: Trial, finding: Finding | None, outcome: Outcome, taken: set[Path]
) -> Path:
    """Returns the file, which is not among those that are `taken`. Raises UserError."""
    words = f"{finding.output.name} {finding.breach} {trial.kind}" if finding else f"no recovery {trial.kind}"
    stem = f"{scenario.name}--{re.sub(r'[^a-z0-9]+', '-', words.lower())}"
    folder = scenario.stage.folder / plan.FINDINGS
    files = (folder / f"{stem}{f'-{number}' * (number > 1)}.yaml" for number in range(1, len(taken) + 2))
    file = next(each for each in files if each not in taken)
    lines = textwrap.wrap(sentence(trial, finding, outcome), 108, initial_indent="# ", subsequent_indent="# ")
    # The sweep judges only outputs, so an exception must not end this test before its last step.
    settings = dict(sorted(scenario.stage.settings.items())) | {"strict": "false"}
    lines += [_entry({name: value}) for name, value in settings.items() if name != "faults"]
    for section, steps in (("setup", scenario.stage.setup), ("steps", _steps(trial, finding, outcome))):
        lines += [f"{section}:", *map(_item, steps)] if steps else []
    with about_file(file):
        folder.mkdir(parents=True, exist_ok=True)
        write_atomic(file, "".join(f"{line}\n" for line in lines).encode(), mode=0o644, durable=False)
    return file


def _steps(trial: Trial, finding: Finding | None, outcome: Outcome) -> list[dict[str, Data]]:
    """A check that would lie within a step directly follows it, and then finds the pulse."""
    count = len(outcome.steps) + 1
    if finding:
        count = max(trial.first + 1, sum(ran.begun_ms <= finding.period.start_ms for ran in outcome.steps))
    steps: list[dict[str, Data]] = []
    now_ms = outcome.deployed_ms
    for index, timed in enumerate(trial.steps[:count]):
        if timed.at_ms > now_ms:
            steps.append({"advance": {"to": duration_text(timed.at_ms)}})
        ran = outcome.steps[index] if index < len(outcome.steps) else None
        steps.append(timed.step | ({MAY_FAIL: "true"} if ran and ran.has_failed else {}))
        now_ms = ran.ended_ms if ran else now_ms
    if finding is None:
        return steps
    start_ms, end_ms = finding.period
    condition = finding.output.condition(is_on=finding.should_be_on)
    lead_ms = 1 if finding.breach == Breach.TURNS_ON else 0
    if start_ms - lead_ms > now_ms:
        steps.append({"advance": {"to": duration_text(start_ms - lead_ms)}})
    length_ms = max(1, min(end_ms - max(start_ms, now_ms), _LONGEST_CHECK_MS))
    return [*steps, {"stays": condition | {"for": duration_text(length_ms + lead_ms)}}]


def _item(step: dict[str, Data]) -> str:
    if len(step) == 1 and None in step.values():
        return f"  - {next(iter(step))}"
    return "  - " + "\n    ".join(_entry({name: value}) for name, value in step.items())


def _entry(entry: dict[str, Data]) -> str:
    return line_of_yaml(entry)[1:-1]
