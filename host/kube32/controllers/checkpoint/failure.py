"""How a step of a Checkpoint fails: with the text for status.message, and the blockers if there are any."""

from collections.abc import Sequence

from kube32.contract import text


class StepFailed(Exception):
    """The Checkpoint becomes Failed. `reason` is its status.reason."""

    def __init__(self, message: str, blockers: Sequence[str] = (), reason: str | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.blockers = list(blockers)
        self.reason = reason


class NoAnswer(StepFailed):
    """The node did not answer as it should, which may be over in a moment. It did not refuse either."""


class Busy(NoAnswer):
    """A call of the pod took longer than the node waits for a freeze."""


class Calling(Busy):
    """An outbound call of the pod did, and the pod has kept serving."""


class NoSuchPod(StepFailed):
    """The node does not have the pod."""


class NoRoom(StepFailed):
    """No other node takes the pod now."""


class NoSpace(StepFailed):
    """The control plane has no room for the snapshot. The node has the pod frozen."""


class OtherPod(StepFailed):
    """The pod that was meant is not there any more, but another of its name."""


class CheckpointGone(Exception):
    """The Checkpoint was deleted."""


def blocked(blockers: Sequence[str], reason: str | None = None) -> StepFailed:
    """Returns a failure that names every blocker."""
    return StepFailed(
        text.failures.blocked(count=len(blockers), blockers=", ".join(blockers)), blockers, reason
    )
