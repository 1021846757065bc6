"""Applies a board's memory for pods to a Python project, because the simulator that tests it has far more."""

import copy
import sys
from pathlib import Path

from kube32.cli.errors import CliError
from kube32.cli.projects._wanted import Wanted
from kube32.cli.testing import plan
from kube32.contract import K32S
from kube32.formats import boards


def python_bytes(wanted: Wanted) -> int:
    """The least memory with which deploy would run the project's Python program and Python drivers."""
    from kube32.cli.python import _sizing, installing  # slow to import

    wanted = copy.deepcopy(wanted)
    if wanted.program and wanted.program.script:
        wanted.program.script.add_defaults(wanted.program)
    for pod in _sizing.pods_of(wanted):
        pod.resize(pod.within(0))
    limits = [installing._limit_of(obj) for obj in wanted.objects if installing.program_of(obj)]
    return sum(limit - limit % K32S.page_bytes or limit for limit in limits)


def check(needed: int, hardware: str, folder: Path) -> None:
    """Raises CliError if test.yaml names a board that is too small. Any other such board gets a warning."""
    try:
        board = boards.board(hardware, boards.user_folder())
    except boards.BoardError:  # the simulator reports it
        return
    budget = (
        board.psram_bytes - sum(board.psram_taken_bytes.values())
        if board.psram_bytes
        else board.internal_pod_bytes
    )
    if needed <= budget:
        return
    message = (
        f"the Python code has {needed >> 10}Ki of memory, and a {hardware} has {budget >> 10}Ki for pods; "
        f"lower the limits, or name a larger board as hardware in {plan.FILE}"
    )
    if plan.read(folder / plan.FILE, "").hardware == hardware:
        raise CliError(message, 1)
    print(f"kube32-cli: warning: {message}", file=sys.stderr, flush=True)
