"""Applies a board's memory for pods to a Python project, because the simulator that tests it has far more."""

import copy
import sys
from pathlib import Path

from kube32.cli.errors import CliError
from kube32.cli.projects import _program
from kube32.cli.projects._wanted import Wanted
from kube32.cli.testing import plan
from kube32.contract import K32S
from kube32.formats import boards
from kube32.formats.objects import spec_of
from kube32.formats.quantity import whole_quantity


def python_bytes(wanted: Wanted) -> int:
    """The memory of the project's Python program and Python drivers together."""
    limits, objects = [], wanted.objects
    if wanted.program and wanted.program.script:
        program = copy.copy(wanted.program)
        program.main = copy.deepcopy(program.main)
        wanted.program.script.add_defaults(program)
        objects = [program.main if obj is wanted.program.main else obj for obj in objects]
        if program.main["kind"] != "Device":
            limits.append(_program.limit_of(program, program.main) or 0)
    for spec in map(spec_of, objects):
        if "python" in spec:
            limits.append(whole_quantity(str(spec.get("memory", 0))) or 0)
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
