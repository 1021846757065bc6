"""The pod's interface to its node. Each part is loaded on first use, because its code takes the pod's memory."""

import _k32
from micropython import const

if False:  # for editors
    from collections.abc import Callable

    from . import driver as driver
    from . import keyboard as keyboard
    from . import mqtt as mqtt
    from . import screen as screen
    from . import state as state
    from ._devices import Device as Device
    from ._events import on as on
    from ._events import publish as publish
    from ._events import stream as stream
    from ._forms import escape as escape
    from ._server import Request as Request
    from ._server import Response as Response
    from ._server import route as route
    from ._timers import Timer as Timer
    from ._timers import after as after
    from ._timers import every as every

_USES_ASYNC = const(1)  # as in _driver_switch.py
_PARTS = (
    ("_server", "route", "Request", "Response"),
    ("_timers", "every", "after", "Timer"),
    ("_events", "on", "publish", "stream"),
    ("_devices", "Device"),
    ("_forms", "escape"),
)


def __getattr__(name: str) -> object:
    for part in _PARTS:
        if name in part[1:]:
            return getattr(__import__("kube32." + part[0], None, None, True), name)
    if name in ("driver", "keyboard", "mqtt", "screen", "state"):
        return __import__("kube32." + name, None, None, True)
    raise AttributeError(name)


def env(name: str, default: str | None = None) -> str | None:
    """An environment variable."""
    return _k32.getenv(name, default)


def on_restore(handler: Callable[[], object]) -> Callable[[], object]:
    """Decorates the function to call after a live migration, or after a restart that kept the pod's memory."""
    _k32.hook(3, handler)
    return handler


def led(color: int) -> None:
    """Sets the board's LED to 0xRRGGBB."""
    _k32.led_set(0, color)


def tone(hz: int, ms: int, percent: int = 10) -> None:
    """Plays a tone on the board's speaker, and blocks until it ends."""
    _k32.tone(hz, ms, percent)


def _call(handler: Callable, *arguments: object) -> None:
    """Logs a handler's exception, so that the other handlers still run. A coroutine becomes a task."""
    import sys

    try:
        result = handler(*arguments)
        if _USES_ASYNC and hasattr(result, "send"):
            core = sys.modules.get("asyncio.core")
            if not (core and core._io_queue.map):
                raise RuntimeError("an async handler needs asyncio.run() in the main program")
            core.create_task(_awaited(result))
    except Exception as error:
        _k32.failed(error)


async def _awaited(coroutine: object) -> None:
    try:
        await coroutine
    except Exception as error:
        _k32.failed(error)
