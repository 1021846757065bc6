"""Reads one step of a test, which is an item of a file or a call in Python."""

import reprlib
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import Place
from kube32.formats.spelling import quoted, suggestion
from kube32.formats.text_files import TextError
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at, line_of
from kube32.testing import written
from kube32.testing.action import Action
from kube32.testing.steps.kinds import READERS, WORDS
from kube32.testing.steps.waits.base import Wait

SIMULATOR_ONLY, MAY_FAIL = "simulator-only", "may-fail"
KINDS = tuple(dict.fromkeys((*READERS, *WORDS)))


@dataclass(frozen=True, slots=True)
class Step:
    """`summary` is its kind and its main value. `value` is None for a step that has none."""

    summary: str
    action: Action
    place: Place
    is_simulator_only: bool = False
    """Whether a physical board leaves it out."""
    may_fail: bool = False
    """Whether its failure is only a warning."""
    value: yaml.Node | None = field(default=None, repr=False, compare=False)

    @property
    def title(self) -> str:
        """Its name in a report."""
        return f"{Path(str(self.place)).name} {self.summary}"

    @property
    def data(self) -> dict[str, written.Data]:
        """Its kind with its value, from which `from_data` makes the same action."""
        kind = self.summary.partition(" ")[0]
        return {kind: None if self.value is None else written.data_of(self.value)}

    def error(self, problem: str) -> UserError:
        """For a step that cannot apply."""
        return self.place.error(f"{self.summary}: {problem}")


def is_step(node: yaml.Node) -> bool:
    """Whether an item of a list begins like a step."""
    first = node.value[0][0] if isinstance(node, yaml.MappingNode) and node.value else node
    return isinstance(first, yaml.ScalarNode) and first.value in KINDS


def from_data(data: written.Data, place: Place, folder: Path) -> Step:
    """As `read`, for a step that is given as Python's data."""
    return read(written.node_of(data, place), place.file, folder)


def read(node: yaml.Node, file: Path | None, folder: Path) -> Step:
    """Paths in the step are relative to the project's `folder`. Raises TextError."""
    is_word = isinstance(node, yaml.ScalarNode)
    given = {} if is_word else written.entries(node, "a step")
    marks = [name for name in (SIMULATOR_ONLY, MAY_FAIL) if name in given]
    is_simulator_only = fields.flag(given.pop(SIMULATOR_ONLY, None), SIMULATOR_ONLY, False)
    may_fail = fields.flag(given.pop(MAY_FAIL, None), MAY_FAIL, False)
    if marks and not given:
        raise error_at(node, f'{marks[0]} belongs to a step: write it below one, without "- "')
    kind, value = (fields.text(node, "a step"), None) if is_word else _only_entry(given)
    if kind not in KINDS:
        raise error_at(node, f"unknown step {quoted(kind)}; {suggestion(kind, KINDS, 'steps')}")
    if value is None and kind not in WORDS:
        raise error_at(node, f"{kind} needs a value; quote text that starts with #")
    summary, action = (kind, WORDS[kind]) if value is None else _read_value(kind, value, folder)
    return Step(summary, action, Place(file, line_of(node)), is_simulator_only, may_fail, value)


def _only_entry(given: dict[str, yaml.Node]) -> tuple[str, yaml.Node | None]:
    (kind, value), *others = given.items()
    if others and kind in KINDS:
        name, extra = others[0]
        advice = f'indent it below {kind}, or start a new step with "- "'
        raise error_at(extra, f"unexpected field {reprlib.repr(name)}: {advice}")
    return kind, None if fields.is_null(value) and not value.value else value


def _read_value(kind: str, value: yaml.Node, folder: Path) -> tuple[str, Action]:
    if kind not in READERS:
        raise error_at(value, f"{kind} takes no value")
    try:
        words, action = READERS[kind](value, folder)
    except TextError:
        raise
    except UserError as error:
        raise error_at(value, str(error)) from None
    summary = f"{kind} {' '.join(words.split()):.60}".rstrip()
    if isinstance(action, Wait) and action.within:
        summary += f" within {action.within}"
    return summary, action
