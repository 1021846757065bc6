"""What the sweep keeps of a test that has passed: its settings, and its inputs with their times."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NamedTuple, Self

from kube32.console.findings import Place
from kube32.testing import preparing, written
from kube32.testing.fault_settings import FaultSettings
from kube32.testing.preparing import Choices
from kube32.testing.run import SIDES
from kube32.testing.session import Session, Taken
from kube32.testing.step import Step
from kube32.testing.steps.control_plane import ControlPlane
from kube32.testing.subject import Subject
from kube32.testing.written import Data


class Timed(NamedTuple):
    """A step that is to begin at a time of the test. `step` has its kind with its value."""

    at_ms: int
    step: dict[str, Data]
    summary: str = ""
    is_of_model: bool = False

    @property
    def kind(self) -> str:
        return next(iter(self.step))


@dataclass(frozen=True, slots=True)
class Stage:
    """All that another process needs to deploy the project as the test did. `settings` are those of a test file."""

    folder: Path
    settings: dict[str, Data]
    setup: list[dict[str, Data]]
    choices: Choices


@dataclass(frozen=True, slots=True)
class Scenario:
    """`name` begins the names of the files of its findings. The test has ended at `end_ms`."""

    name: str
    stage: Stage
    subject: Subject
    faults: FaultSettings
    inputs: list[Timed]
    end_ms: int

    @classmethod
    def of(cls, session: Session, choices: Choices, journal: Sequence[Taken], end_ms: int, name: str) -> Self:
        """Several boards get a control plane of their own, so that each can fail by itself.

        A single board does the same without its control plane, so the steps that stop it are left out.
        """
        plan, subject, folder = session.plan, session.subject, session.reporter.test.project
        settings = plan.settings | {"hardware": choices.board or choices.control_plane or plan.hardware}
        settings |= {"timeout": f"{choices.timeout_s:g}"} if choices.timeout_s else {}
        settings.pop("worker", None)
        has_one_board = len(subject.board_names) == 1
        if plan.is_worker or plan.stops_control_plane or not has_one_board:
            settings["worker"] = "true"
        engine = replace(
            choices, no_simulator=session.side != SIDES[0], sanitize=False, cabling=None, coverage=None
        )
        setup = [step.data for step in plan.setup if _is_written(step)]
        inputs = [
            Timed(taken.begun_ms, taken.step.data, taken.step.summary, taken.result is None)
            for taken in journal
            if taken.step.action.is_input
            and _is_written(taken.step)
            and not (taken.result and taken.result.skipped)
            and not (has_one_board and isinstance(taken.step.action, ControlPlane))
        ]
        _add_replay_of_parts(session, setup, inputs, end_ms)
        inputs.sort(key=lambda each: each.at_ms)
        preparing.build_normally(folder, plan)
        return cls(
            name, Stage(folder.resolve(), settings, setup, engine), subject, plan.faults, inputs, end_ms
        )

    @property
    def has_own_control_plane(self) -> bool:
        """Whether the control plane is apart from all boards."""
        choices = self.stage.choices
        return not choices.control_plane and (bool(choices.board) or "worker" in self.stage.settings)


def _add_replay_of_parts(
    session: Session, setup: list[dict[str, Data]], inputs: list[Timed], end_ms: int
) -> None:
    """Adds the scripted steps that stand in for a case's Python parts. Raises UserError if a part has no script."""
    parts = session.rig.parts
    for at_ms, recorded in parts.recorder.steps() if parts and parts.recorder else ():
        step = written.data_of(written.node_of(recorded, Place()))  # a finding's file has only texts
        (kind,) = step
        if at_ms == 0 and kind not in ("plug", "unplug"):  # the deployment connects a Device's part
            setup.append(step)
        elif at_ms <= end_ms:
            inputs.append(Timed(at_ms, step, kind, is_of_model=True))


def _is_written(step: Step) -> bool:
    """Whether a test file can have the step."""
    return step.value is not None or step.action.starts_pods
