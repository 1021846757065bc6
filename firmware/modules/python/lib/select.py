"""What asyncio needs to wait. Objects such as a UART are polled through their ioctl method."""

import sys

import _k32
from micropython import const

_USES_HELD_WRITES = const(0)
POLLIN = 1
POLLOUT = 4
POLLERR = 8
POLLHUP = 16
_POLL_REQUEST = const(3)
_POLL_MS = const(10)


class poll:
    def __init__(self) -> None:
        self._masks = {}

    def register(self, stream: object, mask: int = 5) -> None:
        self._masks[stream] = mask

    modify = register

    def unregister(self, stream: object) -> None:
        self._masks.pop(stream, None)

    def ipoll(self, ms: int = -1, flags: int = 0) -> list:
        core = sys.modules.get("asyncio.core")
        if not core or self is not core._io_queue.poller:
            return self.poll(ms)
        if _USES_HELD_WRITES and ms:
            from _held_writes import send_held

            send_held()
        # asyncio stops when no task sleeps and no stream is open, but a handler can still wake a task.
        if _k32.hook():
            core._io_queue.map[0] = (None, None, None)
        core.cur_task = None  # or a handler could not cancel the task that ran last
        if (task := core.__dict__.pop("cancel", None)) and task.cancel():  # see port/tasks.c
            return []
        while True:  # after an endless wait, asyncio expects a task to run
            if (ready := self._wait_once(ms)) or ms >= 0 or core._task_queue.peek():
                return ready

    def _wait_once(self, ms: int) -> list:
        """A handler of the pod ends the wait early."""
        ready = []
        for stream, mask in self._masks.items():
            if events := stream.ioctl(_POLL_REQUEST, mask):
                if events < 0:
                    raise OSError(-events)
                ready.append((stream, events))
        if self._masks and not 0 <= ms < _POLL_MS:
            ms = _POLL_MS
        if _k32.sleep(0 if ready else ms, True):  # the VM suspends at this branch
            pass
        return ready

    def poll(self, ms: int = -1) -> list:
        start = _k32.ticks_ms()
        while True:
            left = -1 if ms < 0 else max(0, ms - _k32.ticks_diff(_k32.ticks_ms(), start))
            if (ready := self._wait_once(left)) or not left:
                return ready


if False:  # for editors
    from _select import select as select

# deploy may enable: import _select
