"""How kube32-sim's subcommands end at a signal or a closed pipe."""

import functools
import os
import sys
from collections.abc import Callable
from typing import ParamSpec

from kube32.sim.interrupts import tidy_end

P = ParamSpec("P")


def ends_cleanly(verb: Callable[P, None]) -> Callable[P, None]:
    """The subcommand, which cleans up at a signal, and succeeds if the reader of its output exits."""

    @functools.wraps(verb)
    def run(*args: P.args, **fields: P.kwargs) -> None:
        try:
            with tidy_end():
                verb(*args, **fields)
        except BrokenPipeError:  # the reader of logs has enough
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())

    return run
