"""What each step of a test must be able to tell and to do. docs/internals/testing.md has the recipe for a new one."""

from abc import ABC, abstractmethod
from collections.abc import Collection, Hashable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from kube32.model.objects import Obj
from kube32.testing.changes import Change
from kube32.testing.incidents import Later

if TYPE_CHECKING:
    from kube32.testing.rig.rig import Rig  # slow to import, and `check` runs no step
    from kube32.testing.rig.workload import Response

type Observation = Response | bytes | None
"""What a step has seen: a response, or the pixels of a screenshot."""

STOP, START = "stop-control-plane", "start-control-plane"
NEEDS_CODE = "this step needs a project with source code"
_MOST_NAMES = 40


@dataclass(frozen=True, slots=True)
class Facts:
    """What is known about a project before it runs. `host_ports` and `boards` are None if they are unknown."""

    devices: Mapping[str, Obj]
    has_code: bool
    has_rules: bool
    host_ports: Collection[str] | None = None
    boards: Collection[str] | None = None
    earlier: set[Hashable] = field(default_factory=set)
    """The marks that the checks of earlier steps have left for those of later ones."""
    stopped: set[str] = field(default_factory=set)
    """The steps that would start what earlier ones have stopped."""

    def while_stopped(self, kind: str) -> str:
        """Returns the problem of a step that needs all nodes, or ""."""
        return f"{kind} needs {min(self.stopped)} before it" if self.stopped else ""

    def without_control_plane(self, kind: str) -> str:
        """Returns the problem of a step that needs the control plane, or ""."""
        return f"{kind} needs {START} before it" if START in self.stopped else ""

    def unknown_device(self, name: str) -> str:
        """Returns the problem with the name of a Device or of its output, or ""."""
        if name.partition(".")[0] in self.devices:
            return ""
        count = len(self.devices)
        names = ", ".join(self.devices) if count <= _MOST_NAMES else f"{count} Devices"
        return f"unknown Device; the project has {names or 'none'}"


@dataclass(frozen=True, slots=True)
class OnCable:
    """A physical board, whose Devices may have stand-ins. With `is_alone`, it is its own control plane."""

    devices: Mapping[str, Obj]
    stand_ins: Collection[str]
    is_alone: bool


class Action(ABC):
    """The part of a step that depends on its kind. A subclass overrides the defaults that do not suit it."""

    __slots__ = ()

    @abstractmethod
    async def run(self, rig: Rig) -> Observation:
        """Carries out the step. Raises UserError or ApiError if it fails."""

    def problem(self, facts: Facts) -> str:
        """Returns why the step cannot apply to the project, or "". It is called for each step in order."""
        return ""

    def cable_problem(self, board: OnCable) -> str:
        """Returns why the step cannot run on a physical board, or ""."""
        return ""

    def why_skipped(self, rig: Rig) -> str:
        """Returns why this cluster leaves the step out, or ""."""
        return ""

    async def evidence(self, rig: Rig) -> list[str]:
        """Returns further lines for the report after the step has failed."""
        return []

    @property
    def acts(self) -> bool:
        """Whether the step acts on the project, so that `wait` and `stays` look back only to its start."""
        return True

    @property
    def is_input(self) -> bool:
        """Whether the sweep of faults replays the step. It leaves out those that only check or wait."""
        return self.acts

    @property
    def suits_setup(self) -> bool:
        """Whether the step can run before the deployment."""
        return False

    @property
    def starts_pods(self) -> bool:
        """Whether the step stops or starts nodes or pods."""
        return False

    @property
    def is_compared(self) -> bool:
        """Whether its observation must be the same on the simulator and the firmware."""
        return False

    @property
    def virtual_ms(self) -> int:
        """The time that the step may take if it makes the test run in virtual time, and otherwise 0."""
        return 0

    @property
    def named_device(self) -> str:
        """The Device, or its output, that the step addresses."""
        return ""

    @property
    def mqtt_topic(self) -> str:
        """The MQTT topic or filter that the step uses. A test with such a step gets a broker before its setup."""
        return ""

    @property
    def driven_pins(self) -> tuple[int, ...]:
        """The GPIOs whose level the step sets."""
        return ()

    @property
    def changes(self) -> Mapping[str, Change]:
        """What the step does to sensors, by the name of each Device, part or input."""
        return {}

    @property
    def expects(self) -> Later:
        """The incidents that the step expects, which may have occurred before it."""
        return Later()
