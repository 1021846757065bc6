"""Chooses the boards that take part in a run, and the node that each scenario tests."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

from kube32.conformance.scenario import Scenario
from kube32.conformance.side import Node, Side
from kube32.contract import NAMES
from kube32.model.objects import annotation, spec_of, status_of


@dataclass(frozen=True, slots=True)
class Case:
    """One run of a scenario. `subject` is the node that it tests; without one, the scenario chooses its nodes."""

    name: str
    scenario: Scenario
    subject: str = ""
    obstacle: str = ""
    """Why it must be skipped."""
    has_fallback: bool = False
    """Whether it runs again without a subject if it is skipped, because another node may have what it needs."""


def obstacle_of(node: Node) -> str:
    """Why a node can take no pod; "" if it can."""
    spec = spec_of(node.obj)
    if not node.capacity:
        return "it is not Ready"
    if spec.get("unschedulable"):
        return f"it is cordoned (kubectl uncordon {node.name})"
    if taints := spec.get("taints"):
        return f"it has the taint {taints[0]['key']}"
    if node.free_pods < 1:
        return (
            f"it is full, with {len(node.capacity['pods'])} pods and {node.capacity['freeBytes']} bytes free"
        )
    return ""


def _board_and_build(node: Node) -> tuple[str | None, ...]:
    keys = (NAMES.ann_firmware_kind, NAMES.ann_firmware_board, NAMES.ann_firmware_sha256)
    version = status_of(node.obj).get("nodeInfo", {}).get("kubeletVersion")
    return (
        node.hardware.get("board"),
        node.limits.profile,
        version,
        *(annotation(node.obj, key) for key in keys),
    )


class Boards:
    """The firmware nodes of the tested cluster. `named` is the node of --node, which then counts alone."""

    def __init__(self, tested: Side, named: str) -> None:
        self._tested = tested
        self._named = named
        self.subjects: list[str] = [named] if named else []
        """One node of each distinct board and build."""
        self.obstacles: dict[str, str] = {}
        """Why each board that should take part cannot."""
        self.unused: dict[str, str] = {}
        """The reason that is reported for each board, if it takes no part."""
        first_of: dict[tuple[str | None, ...], str] = {}
        for node in (node for node in tested.nodes if node.is_firmware):
            if named and node.name != named:
                self.unused[node.name] = f"--node selects {named}"
            elif not named and (obstacle := obstacle_of(node)):
                self.unused[node.name] = self.obstacles[node.name] = obstacle
            elif (first := first_of.setdefault(_board_and_build(node), node.name)) != node.name:
                self.unused[node.name] = f"it has the same board and build as {first}"
            else:
                self.unused[node.name] = "no scenario that ran has used it"
        self.subjects = self.subjects or list(first_of.values())

    @property
    def full(self) -> set[str]:
        """The boards that the scheduler still uses, although they cannot take part."""
        return {
            node.name for node in self._tested.nodes if node.is_schedulable and node.name in self.obstacles
        }

    def cases(self, scenario: Scenario, is_repeated: Callable[[Scenario], bool]) -> list[Case]:
        """The first case has the name of the scenario. There is none if the scenario does not apply."""
        first = next((node.name for node in self._tested.schedulable), "")
        finds_its_boards = scenario._visits_each_board or scenario.jumper
        is_for_each_board = scenario.on_node and scenario.folder is None and not finds_its_boards
        if self._named or (is_for_each_board and is_repeated(scenario)):
            subjects = [name for name in self.subjects if self._applies(scenario, name)]
            if subjects:
                has_fallback = not self._named and subjects[0] != first and scenario.applies_to(self._tested)
                further = [Case(f"{scenario.name}@{name}", scenario, name) for name in subjects[1:]]
                return [Case(scenario.name, scenario, subjects[0], has_fallback=has_fallback), *further]
        if self._named or not scenario.applies_to(self._tested):
            return []
        needs_full_board = is_for_each_board and first in self.obstacles
        return [Case(scenario.name, scenario, obstacle=f"node {first} is full" if needs_full_board else "")]

    def _applies(self, scenario: Scenario, subject: str) -> bool:
        with testing([self._tested], subject):
            return scenario.applies_to(self._tested)


@contextmanager
def testing(sides: Sequence[Side], subject: str) -> Iterator[None]:
    """Makes a node the subject of the tested cluster, and the node in the same position that of the reference."""
    before = [side.subject for side in sides]
    for side in sides:
        side.subject = ""
    if subject:
        position = [node.name for node in sides[0].schedulable].index(subject)
        for side in sides:
            if nodes := side.schedulable:
                side.subject = nodes[min(position, len(nodes) - 1)].name
    try:
        yield
    finally:
        for side, name in zip(sides, before, strict=True):
            side.subject = name
