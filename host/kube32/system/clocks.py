"""Clocks and dates."""

import sys
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

from kube32.system import virtual_time

if sys.platform == "win32":
    from kube32.system import _windows

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def boot_seconds() -> float:
    """Seconds on a clock that keeps running while the machine sleeps."""
    if virtual_time.current:
        return time.monotonic()
    if sys.platform == "win32":
        return _windows.uptime_ms() / 1000
    elif sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    else:
        return time.clock_gettime(time.CLOCK_MONOTONIC)


def thread_clock() -> Callable[[], int] | None:
    """A function with which any thread reads the calling thread's CPU time in ns. Only Linux has one."""
    if sys.platform == "linux":
        return partial(time.clock_gettime_ns, time.pthread_getcpuclockid(threading.get_ident()))
    else:
        return None


def utc(unix_s: float) -> datetime:
    """Like datetime.fromtimestamp, which on Windows accepts only the years 1970 to 3000."""
    return (
        _EPOCH + timedelta(seconds=unix_s) if sys.platform == "win32" else datetime.fromtimestamp(unix_s, UTC)
    )
