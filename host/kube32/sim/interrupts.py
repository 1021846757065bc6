"""Being told to end (`timeout`, a service manager, a terminal that closes) is tidied up after like Ctrl-C."""

import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

from kube32.system.processes import HANGUP

_SIGNALS = (signal.SIGTERM, HANGUP)


def _end(number: int, _: FrameType | None) -> None:
    # A parent may pass on a signal that its whole group has received. That must not abort the cleanup.
    if not isinstance(sys.exception(), KeyboardInterrupt | SystemExit):
        raise SystemExit(128 + number)


@contextmanager
def tidy_end() -> Iterator[None]:
    """Inside, these signals raise SystemExit. Whoever ignores one, as `nohup` does, goes on ignoring it."""
    taken = [number for number in _SIGNALS if signal.getsignal(number) == signal.SIG_DFL]
    for number in taken:
        signal.signal(number, _end)
    try:
        yield
    finally:
        for number in taken:
            signal.signal(number, signal.SIG_DFL)


def forget() -> None:
    """For a process that was forked inside: it ends at these signals as any other."""
    for number in _SIGNALS:
        if signal.getsignal(number) is _end:
            signal.signal(number, signal.SIG_DFL)
