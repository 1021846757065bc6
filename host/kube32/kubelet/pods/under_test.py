"""What a container does only under `kube32-cli test`. firmware/src/kubelet/under_test.hpp does the same."""

import asyncio
import os
from collections.abc import Callable
from pathlib import Path

from kube32.contract import CONSTANTS
from kube32.kubelet.calls.calls import Exit
from kube32.kubelet.state.context import PodContext
from kube32.system import virtual_time

HOLD_VARIABLE = "KUBE32_HOLD_PODS"
_LOOK_S = 0.02


def is_held() -> bool:
    """Whether a test in real time is setting the inputs of a node that it has restarted."""
    file = os.environ.get(HOLD_VARIABLE, "")
    return bool(file) and Path(file).exists()


async def wait_for_inputs(is_stopping: Callable[[], bool]) -> None:
    """Returns once the node may start containers, or the container is to stop."""
    while is_held() and not is_stopping():  # noqa: ASYNC110
        await asyncio.sleep(_LOOK_S)


def note_exit(context: PodContext, exit_: Exit, *, restarts: bool, is_stopping: bool) -> None:
    """Tells a test in virtual time of an exit, unless the container has completed or the node has ended it."""
    has_completed = exit_.code == 0 and not restarts
    was_stopped = is_stopping and exit_.code in (0, CONSTANTS.pod_exit_killed)
    if virtual_time.current and not (has_completed or was_stopped):
        virtual_time.current.note_exit("/".join(context.key), exit_.code, exit_.message)
