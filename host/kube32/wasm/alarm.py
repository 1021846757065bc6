"""Ends what keeps Python's lock too long: a timer of the system that counts up the engine's epoch by itself.

A Python thread could not: it would wait for that lock. Only Linux has such timers; elsewhere no call keeps the lock.
"""

import ctypes
import sys
import time
from typing import Any

import wasmtime

from kube32 import system
from kube32.wasm.borrowed import epoch_counter

ALARM_NS = 5_000_000
"""A call that keeps the lock is looked at after this long at most."""

_MONOTONIC = 1
_BY_THREAD = 2


class _Event(ctypes.Structure):
    """sigevent of signal.h on systems with addresses of 64 bits."""

    _fields_ = (
        ("value", ctypes.c_void_p),
        ("signal", ctypes.c_int),
        ("notify", ctypes.c_int),
        ("function", ctypes.c_void_p),
        ("rest", ctypes.c_char * 40),
    )


class _Times(ctypes.Structure):
    """itimerspec of time.h."""

    _fields_ = tuple((name, ctypes.c_long) for name in ("every_s", "every_ns", "first_s", "first_ns"))


class Alarm:
    """One for each engine. Any thread."""

    def __init__(self, library: Any, timer: ctypes.c_void_p, engine: wasmtime.Engine) -> None:
        self._library = library
        self._timer = timer
        self._engine = engine
        self._times = _Times(first_ns=ALARM_NS)
        self._due_ns = 0
        self._open = True

    def arm(self) -> None:
        """Counts up the epoch within ALARM_NS. Once for many calls: whoever meets it early goes on."""
        now_ns = time.perf_counter_ns()  # the computer's clock, also in virtual time
        if now_ns >= self._due_ns and self._open:
            self._due_ns = now_ns + ALARM_NS
            self._library.timer_settime(self._timer, 0, ctypes.byref(self._times), None)

    def close(self) -> None:
        """Deletes the timer. No call may be in progress."""
        if self._open:
            self._open = False
            self._library.timer_delete(self._timer)


def make_alarm(engine: wasmtime.Engine) -> Alarm | None:
    """An alarm for an engine; None where the system has none."""
    if system.NAME != "linux" or sys.maxsize < 1 << 32:
        return None
    library = ctypes.PyDLL(None)
    if not hasattr(library, "timer_create"):  # a C library from before 2021 has it elsewhere
        return None
    function, value = epoch_counter(engine)
    event, timer = _Event(value=value, notify=_BY_THREAD, function=function), ctypes.c_void_p()
    library.timer_settime.argtypes = [ctypes.c_void_p, ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p]
    library.timer_delete.argtypes = [ctypes.c_void_p]
    if library.timer_create(_MONOTONIC, ctypes.byref(event), ctypes.byref(timer)) != 0:
        return None
    # timer_delete does not wait for a notification thread that has started, and that thread writes to the engine.
    # This reference is never released, so the engine also outlives the interpreter's shutdown.
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(engine))
    return Alarm(library, timer, engine)
