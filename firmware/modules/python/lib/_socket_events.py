"""The ESP32 port's socket option 20, with which FTP and Telnet servers run in the background."""

from kube32._timers import Timer
from micropython import const

from kube32 import _call

_PERIOD_MS = const(100)
_IOCTL_POLL = const(3)
_READABLE = const(1)
_watchers = {}


def watch(stream: object, function: object) -> None:
    if function:
        _watchers[stream] = function
    else:
        _watchers.pop(stream, None)


def _run() -> None:
    for stream in list(_watchers):
        if stream.fileno() < 0:
            watch(stream, None)
        if stream in _watchers and stream.ioctl(_IOCTL_POLL, _READABLE) == _READABLE:
            _call(_watchers[stream], stream)


Timer(_run, _PERIOD_MS, _PERIOD_MS)
