"""Conditions for `Scenario.only_if` that can name what a cluster lacks."""

from collections.abc import Callable
from dataclasses import dataclass

from kube32.conformance.side import Side


@dataclass(frozen=True, slots=True)
class Needs:
    """`what` completes the sentence "The scenario needs ..."."""

    what: str
    holds: Callable[[Side], bool]
    also: Needs | None = None
    """A condition that is checked first."""

    def __call__(self, side: Side) -> bool:
        return not self.missing(side)

    def missing(self, side: Side) -> str:
        """The `what` of the first condition that fails, or nothing."""
        if self.also is not None and (first := self.also.missing(side)):
            return first
        return "" if self.holds(side) else self.what


CLUSTER_LIMITS = Needs("the cluster limits of a board as control plane", lambda side: side.psram_bytes > 0)
SMALL_PROFILE = Needs(
    "a control plane with a smaller profile than laptop", lambda side: side.limits.profile != "laptop"
)
