"""What a scenario is, and the list of all scenarios."""

import pkgutil
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from importlib import import_module
from pathlib import Path
from typing import Any

from kube32.conformance import scenarios
from kube32.conformance._conditions import Needs
from kube32.conformance.session import Session
from kube32.conformance.side import Side

Steps = Callable[[Session], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class Scenario:
    """Steps that run on each cluster, and their preconditions."""

    name: str
    """AREA/TITLE."""
    steps: Steps
    needs: tuple[str, ...] = ()
    """Kinds ("Job") and subresources ("Pod/log")."""
    nodes: int = 1
    pods: int = 0
    """Capacity for this many pods with one page of memory."""
    kubectl: bool = False
    on_node: bool = False
    """It tests the kubelet of Session.nodes[0], so it runs on each board, and --node selects it."""
    disruptive: bool = False
    power_cycle: bool = False
    only_if: Callable[[Side], bool] | None = None
    folder: Path | None = None
    """Where a user's own scenario is defined."""
    fault: bool = False
    """It is a cell of the fault matrix, and needs --fault."""
    may_skip: bool = False
    """It needs something optional, so --strict accepts that it is skipped."""
    rotates_join_token: bool = False
    jumper: bool = False
    """It uses the pins of --jumper."""
    _visits_each_board: bool = False
    """It tests every suitable board in one run."""
    _resets: bool = False
    """It resets the tested board through its cable."""

    def matches(self, pattern: str) -> bool:
        """Whether --only selects it: by area, title, full name or a shell pattern for one of them."""
        return any(fnmatchcase(part, pattern) for part in (self.name, *self.name.split("/")))

    def applies_to(self, side: Side) -> bool:
        """Whether a cluster with this profile has the behaviour at all."""
        return not self.why_inapplicable(side)

    def why_inapplicable(self, side: Side) -> str:
        """What such a cluster lacks by design; "" if the scenario applies to it."""
        if missing := [name for name in self.needs if not side.should_serve(name)]:
            return f"needs {', '.join(missing)}, which the profile {side.limits.profile} does not serve"
        if self.only_if is None or self.only_if(side):
            return ""
        if isinstance(self.only_if, Needs):
            return f"needs {self.only_if.missing(side)}"
        return "its only_if condition is false"

    def lacking(self, side: Side) -> str:
        """Why it must be skipped on this cluster; "" if it can run."""
        if missing := [name for name in self.needs if name not in side.served]:
            return f"the {side.label} cluster does not serve {', '.join(missing)}"
        if len(side.schedulable) < self.nodes:
            return (
                f"needs {self.nodes} schedulable nodes; the {side.label} cluster has {len(side.schedulable)}"
            )
        if (free := sum(node.free_pods for node in side.schedulable)) < self.pods:
            return f"needs capacity for {self.pods} pods; the {side.label} cluster can fit {free}"
        return ""


def scenario(*needs: str, **conditions: Any) -> Callable[[Steps], Scenario]:
    """Makes a scenario of a function, named after it and its module. `conditions` are fields of Scenario."""

    def make(steps: Steps) -> Scenario:
        name = f"{steps.__module__.rpartition('.')[2].lstrip('_')}/{steps.__name__}".replace("_", "-")
        return Scenario(name, steps, needs, **conditions)

    return make


def all_scenarios() -> list[Scenario]:
    """The decorated functions and the list SCENARIOS of each module, with the most invasive ones last."""
    found: list[Scenario] = []
    for module in pkgutil.iter_modules(scenarios.__path__, f"{scenarios.__name__}."):
        members = vars(import_module(module.name))
        found += [*members.get("SCENARIOS", ()), *(v for v in members.values() if isinstance(v, Scenario))]
    return sorted(found, key=lambda one: (one.fault, one.power_cycle or one._resets, one.disruptive))
