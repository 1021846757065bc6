"""An event loop on a clock of whole milliseconds, for a test and for its simulator nodes."""

import asyncio
import math
import selectors
import sys
from collections.abc import Callable, Mapping
from contextvars import Context
from typing import Any

from kube32.system.virtual_time.protocol import NEVER

DELIVERY_S = 0.0 if sys.platform == "linux" else 0.002
"""How long data may take on the loopback interface. Linux delivers it before `send` returns."""

_FLOAT_ERROR_MS = 1e-3

type Ready = list[tuple[selectors.SelectorKey, int]]


def whole_ms(seconds: float) -> int:
    """Rounds up. Any wait but 0 lasts a millisecond, so that a loop of short waits cannot stop the clock."""
    if seconds <= 0:
        return 0
    return max(1, math.ceil(min(seconds * 1000 - _FLOAT_ERROR_MS, NEVER)))


class ClockSelector(selectors.BaseSelector):
    """A selector that owns a clock. A subclass implements `run_until`."""

    def __init__(self, now_ms: int) -> None:
        self.now_ms = now_ms
        self.sockets = selectors.DefaultSelector()

    def run_until(self, timer_ms: int) -> Ready:
        """Returns when a socket is ready, the clock has reached the loop's next timer, or the loop has other work."""
        raise NotImplementedError

    def select(self, timeout: float | None = None) -> Ready:
        return self.run_until(NEVER if timeout is None else self.now_ms + round(timeout * 1000))

    def register(self, fileobj: Any, events: int, data: Any = None) -> selectors.SelectorKey:
        return self.sockets.register(fileobj, events, data)

    def unregister(self, fileobj: Any) -> selectors.SelectorKey:
        return self.sockets.unregister(fileobj)

    def modify(self, fileobj: Any, events: int, data: Any = None) -> selectors.SelectorKey:
        return self.sockets.modify(fileobj, events, data)

    def get_map(self) -> Mapping[Any, selectors.SelectorKey]:
        return self.sockets.get_map()

    def close(self) -> None:
        self.sockets.close()


class VirtualLoop(asyncio.SelectorEventLoop):
    """Jobs for an executor run at once, so that they take no time and end in a fixed order."""

    def __init__(self, clock: ClockSelector) -> None:
        self._clock = clock
        super().__init__(clock)
        self._clock_resolution = _FLOAT_ERROR_MS / 1000

    def time(self) -> float:
        return self._clock.now_ms / 1000

    def call_at[*Ts](
        self, when: float, callback: Callable[[*Ts], object], *args: *Ts, context: Context | None = None
    ) -> asyncio.TimerHandle:
        at_ms = self._clock.now_ms + whole_ms(when - self.time())
        return super().call_at(at_ms / 1000, callback, *args, context=context)

    def run_in_executor[T, *Ts](
        self, executor: Any, func: Callable[[*Ts], T], *args: *Ts
    ) -> asyncio.Future[T]:
        done: asyncio.Future[T] = self.create_future()

        def work() -> None:
            try:
                result = func(*args)
            except Exception as error:
                if not done.cancelled():
                    done.set_exception(error)
            else:
                if not done.cancelled():
                    done.set_result(result)

        self.call_soon(work)
        return done
