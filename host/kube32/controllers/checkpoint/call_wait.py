"""How long a Checkpoint waits for an outbound call of its pod.

Each request to the node waits one freeze timeout, so that the node's other pods get their turns in between.
"""

from kube32.contract import Limits
from kube32.controllers.checkpoint.failure import Calling, StepFailed
from kube32.model.checkpoints import is_eviction, is_periodic
from kube32.model.objects import Obj


class CallWait:
    """Counts the attempts of one Checkpoint that an outbound call has outlasted."""

    def __init__(self, limits: Limits) -> None:
        self._retries = limits.pod_call_wait_ms // limits.pod_freeze_timeout_ms - 1

    def allows_retry(self, error: StepFailed) -> bool:
        """Counts the failure if an outbound call has caused it. Returns whether the node is to be asked again."""
        if not isinstance(error, Calling) or self._retries <= 0:
            return False
        self._retries -= 1
        return True

    def forces(self, checkpoint: Obj) -> bool:
        """A drain and a periodic checkpoint must not fail for an outbound call, so their last attempt is forced."""
        return self._retries <= 0 and (is_eviction(checkpoint) or is_periodic(checkpoint))
