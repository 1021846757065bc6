"""Reads and validates test.yaml (docs/reference/testing.md)."""

import os
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from kube32.console.errors import UserError, about_file
from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.formats.text_files import TextError
from kube32.formats.user_files import file_at
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.project import secrets as project_secrets
from kube32.project.files import DEVICES, MANIFEST, RULES
from kube32.project.source import Project
from kube32.testing import fault_settings, never, step, written
from kube32.testing import neighbors as testing_neighbors
from kube32.testing.action import Action
from kube32.testing.fault_settings import FaultSettings
from kube32.testing.never import Never
from kube32.testing.step import Step
from kube32.testing.steps.control_plane import ControlPlane
from kube32.testing.steps.migrate import Migrate

FILE = "test.yaml"
FOLDER = "tests"
"""The folder of a project's further test files."""
FINDINGS = Path("build", "test", "faults")
"""The folder of the test files that the sweep of faults writes."""
FILE_BYTES = 1 << 20
FAIL, CALL = "fail", "call"
FIELDS = (
    "steps",
    "setup",
    "never",
    "hardware",
    "timeout",
    "strict",
    "worker",
    "secrets",
    "unmocked",
    "projects",
    "faults",
)


@dataclass(frozen=True, slots=True)
class Plan:
    """`setup` runs before the pod is deployed. `timeout_s` applies to each step.

    `hardware` is "" if the file names none.
    """

    hardware: str
    timeout_s: float
    setup: list[Step]
    steps: list[Step]
    strict: bool = True
    is_worker: bool = False
    secrets: dict[str, str] | None = field(default_factory=dict, repr=False)
    """They replace the secrets.yaml of every project in the test. With None, the test reads those files."""
    unmocked: str = FAIL
    """FAIL or CALL, for a call of a host without a mock."""
    neighbors: tuple[testing_neighbors.Neighbor, ...] = ()
    never: tuple[Never, ...] = ()
    faults: FaultSettings = field(default_factory=FaultSettings)
    is_open: bool = False
    """Whether further steps will follow that are not known yet, as in pytest."""
    is_virtual: bool = False
    """Whether it runs in virtual time whatever its steps are."""
    may_migrate: bool = False
    """Whether it has a node to migrate to whatever its steps are."""
    settings: dict[str, written.Data] = field(default_factory=dict, repr=False)
    """Its fields as they are written, without the steps and `never`."""

    @property
    def has_virtual_time(self) -> bool:
        return self.is_virtual or bool(self.never) or any(each.action.virtual_ms for each in self.steps)

    @property
    def migrates(self) -> bool:
        return self.may_migrate or self.has(Migrate)

    @property
    def stops_control_plane(self) -> bool:
        return self.has(ControlPlane)

    def has(self, kind: type[Action]) -> bool:
        """Whether the action of a step, also of `setup`, has this class."""
        return self.first(lambda action: isinstance(action, kind)) is not None

    def first(self, matches: Callable[[Action], bool]) -> Step | None:
        """The first step, also of `setup`, whose action matches."""
        return next((each for each in (*self.setup, *self.steps) if matches(each.action)), None)


def project_of(file: Path) -> Path:
    """Returns the folder of a test file's project, to which the paths in that file are relative."""
    folder = file.parent
    if folder.resolve().parts[-len(FINDINGS.parts) :] == FINDINGS.parts:
        return Path(os.path.normpath(folder.joinpath(*[".."] * len(FINDINGS.parts))))
    if folder.resolve().name != FOLDER or any(
        (folder / name).exists() for name in (DEVICES, RULES, MANIFEST)
    ):
        return folder
    above = Project(folder.parent if folder.name == FOLDER else folder / "..")
    is_project = above.has_devices or above.is_python or above.is_compiled or above.uses(MANIFEST)
    return above.folder if is_project else folder


def read(file: Path, errors: Errors = FIRST_ERROR) -> Plan:
    """It leaves out the faulty steps. Raises UserError."""
    with about_file(file):
        is_missing = not file.exists()
    if is_missing:
        raise UserError(
            f"{file} does not exist. Create it with a list of steps, such as: steps: [sleep: 1s, power-cut]"
        )
    text = file_at(file).read_yaml(FILE_BYTES)
    if (root := fields.only(fields.documents(text, file))) is None:
        raise TextError("the file is empty; it needs a list named steps", 1, file)
    given = fields.mapping(root, file.name, FIELDS, errors=errors)
    if "steps" not in given:
        raise error_at(root, 'the field "steps" is missing')
    return _plan(given, text, file, project_of(file), errors)


def without_steps(data: dict[str, written.Data], place: Place, folder: Path) -> Plan:
    """Reads the other fields of a test from Python's data. `folder` is the project's. Raises UserError."""
    given = fields.mapping(written.node_of(data, place), "the test", FIELDS)
    return _plan(given, "", place.file or folder, folder, FIRST_ERROR)


def _plan(given: dict[str, yaml.Node], text: str, file: Path, folder: Path, errors: Errors) -> Plan:
    plan = Plan(
        fields.text(given["hardware"], "hardware") if "hardware" in given else "",
        fields.number(given["timeout"], "timeout", 0.1, 3600) if "timeout" in given else 30,
        _steps(given["setup"], "setup", file, folder, errors) if "setup" in given else [],
        _steps(given["steps"], "steps", file, folder, errors) if "steps" in given else [],
        fields.flag(given.get("strict"), "strict", True),
        fields.flag(given.get("worker"), "worker", False),
        _own_secrets(given["secrets"], text) if "secrets" in given else {},
        fields.choice(given["unmocked"], "unmocked", (FAIL, CALL)) if "unmocked" in given else FAIL,
        testing_neighbors.read(given["projects"], file, folder) if "projects" in given else (),
        never.read(given["never"], file, errors) if "never" in given else (),
        fault_settings.read(given["faults"]) if "faults" in given else FaultSettings(),
        settings={name: written.data_of(given[name]) for name in given.keys() - {"setup", "steps", "never"}},
    )
    if plan.has_virtual_time and plan.unmocked == CALL:
        raise error_at(
            given["unmocked"],
            "a real host does not follow the clock of advance and stays, which never, within and a power-cut with a "
            "length use too; mock it, or use sleep and wait instead",
        )
    return plan


def _own_secrets(node: yaml.Node, text: str) -> dict[str, str] | None:
    if isinstance(node, yaml.ScalarNode) and node.value == project_secrets.FILE:
        return None
    if not isinstance(node, yaml.MappingNode):
        raise error_at(
            node,
            f"secrets must be a mapping such as {{TOKEN: 'a'}}, or {project_secrets.FILE} for the real ones",
        )
    return project_secrets.values_of(node.value, text)


def _steps(node: yaml.Node, section: str, file: Path, folder: Path, errors: Errors) -> list[Step]:
    if not isinstance(node, yaml.SequenceNode) or not node.value:
        raise error_at(node, f'{section} must be a non-empty list: start each step with "- "')
    steps = []
    for item in node.value:
        with errors.tolerated():
            steps.append(step.read(item, file, folder))
    for each in steps if section == "setup" else ():
        if not each.action.suits_setup:
            raise each.place.error(
                "setup runs before the pod starts, so it accepts only plug, unplug, set, pin, clock and mock steps, "
                "a send with every, the replies of uart, i2c and spi, a signal with a trigger, "
                "a retained mqtt message, and a peer without send or reset"
            )
    return steps
