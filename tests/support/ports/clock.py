"""Virtual time for kube32-build and its link processes, which become threads of the test.

One thread runs at a time, and time passes only when all of them wait. So a timeout costs nothing, and a busy machine
changes no result.
"""

import asyncio
import logging
import math
import os
import random
import select
import selectors
import socket
import subprocess
import threading
import time
from collections import deque
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

from kube32_build.link import _line, process

_STEP_S = 0.0001  # each wait takes this long at least, so that a busy loop reaches its deadline
_select = select.select
_sleep = time.sleep


class _Task:
    def __init__(self):
        self.turn = threading.Semaphore(0)
        self.is_done = False
        self.is_ready, self.deadline = (lambda: True), math.inf


class Clock:
    """`pump` is called whenever a thread waits, and returns when it wants to be called again."""

    def __init__(self, monkeypatch, pump):
        self.now = 1000.0
        self.failures = []
        self._pump = pump
        self._tasks = deque([_Task()])  # the first one is running
        self._strangers = set(threading.enumerate()) - {threading.current_thread()}
        self._install(monkeypatch.setattr)

    def wait(self, is_ready, timeout_s=None):
        """Lets others run until the condition holds, or the time has passed."""
        self.now += _STEP_S
        task = self._tasks[0]
        task.is_ready, task.deadline = is_ready, math.inf if timeout_s is None else self.now + timeout_s
        if self._next() is not task:
            self._tasks[0].turn.release()
            task.turn.acquire()

    def sleep(self, seconds):
        if threading.current_thread() in self._strangers:  # such as the ticker of an earlier test's engine
            _sleep(seconds)
        else:
            self.wait(lambda: False, seconds)

    def select(self, readers, writers, others, timeout_s=None):
        def is_ready():
            try:
                return any(_select(readers, writers, others, 0))
            except OSError, ValueError:  # another thread has closed it
                return True

        if timeout_s != 0 and not is_ready():
            self.wait(is_ready, timeout_s)
        return _select(readers, writers, others, 0)

    def spawn(self, work):
        """Returns the task, which runs when its creator next waits."""
        task = _Task()
        self._tasks.append(task)

        def run():
            task.turn.acquire()
            try:
                work()
            except BaseException as error:
                self.failures.append(error)
            task.is_done = True
            self._tasks.popleft()
            self._next().turn.release()

        threading.Thread(target=run, daemon=True).start()
        return task

    def _next(self):
        while True:
            due = self._pump()
            for _ in self._tasks.copy():
                self._tasks.rotate(-1)
                if self.now >= self._tasks[0].deadline or self._tasks[0].is_ready():
                    return self._tasks[0]
            self.now = max(self.now, min(due, *(task.deadline for task in self._tasks)))
            assert self.now < math.inf, "every thread waits forever"

    def _install(self, patch):
        patch(time, "monotonic", lambda: self.now)
        patch(_line, "time", SimpleNamespace(time=lambda: 1.8e9 + self.now))
        patch(_line, "secrets", SimpleNamespace(randbits=random.Random(0).getrandbits))
        patch(time, "sleep", self.sleep)
        patch("esptool.targets.esp32s3.sleep", self.sleep)
        patch(select, "select", self.select)
        patch(selectors, "DefaultSelector", lambda: _Selector(self))
        patch(asyncio, "to_thread", _in_this_thread)
        defaults = _line.Line.__init__.__defaults__
        patch(_line.Line.__init__, "__defaults__", (time.monotonic, *defaults[1:]))
        threads = SimpleNamespace(
            Thread=lambda target, args, daemon: _Thread(self, lambda: target(*args)),
            Timer=lambda seconds, work: _Thread(self, lambda: (self.sleep(seconds), work())),
            Event=lambda: _Event(self),
        )
        patch("kube32_build.link._wire.threading", threads)
        patch("kube32_build.device.monitor.threading", threads)
        patch("kube32_build.link._wire.queue", SimpleNamespace(SimpleQueue=lambda: _Queue(self)))
        sockets = SimpleNamespace(socket=lambda: Socket(self), MSG_PEEK=socket.MSG_PEEK)
        patch("kube32_build.link.control.socket", sockets)
        processes = SimpleNamespace(Popen=self._start_link, DEVNULL=subprocess.DEVNULL)
        patch("kube32_build.link.control.subprocess", processes)
        patch("kube32.system.loop.on_signal", lambda number, callback: None)
        patch(logging, "basicConfig", lambda **options: None)
        # Neither can matter within one process, and both take real time.
        patch("kube32_build.device.ports._users", lambda path, ignored: [])
        patch(os, "fsync", lambda descriptor: None)

    def _start_link(self, command, **_):
        task = self.spawn(lambda: process.run(Path(command[-1])))
        return SimpleNamespace(poll=lambda: 1 if task.is_done else None, kill=int, wait=int)


async def _in_this_thread(work, *arguments):
    await asyncio.sleep(0)
    return work(*arguments)


class _Selector(selectors.EpollSelector):
    def __init__(self, clock):
        super().__init__()
        self._clock = clock

    def select(self, timeout=None):
        self._clock.select([self.fileno()], [], [], timeout)
        return super().select(0)


class Socket(socket.socket):
    """A blocking TCP socket whose reads wait in virtual time."""

    def __init__(self, clock):
        super().__init__()
        self.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # the kernel's timers run in real time
        self._clock = clock

    def recv(self, *arguments):
        if self.getblocking() and not self._clock.select([self], [], [], self.gettimeout())[0]:
            raise TimeoutError
        return super().recv(*arguments)

    def makefile(self, *_, **__):
        """Enough of a file for one short line, which arrives whole."""

        def readline():
            return self.recv(self.recv(4096, socket.MSG_PEEK).find(b"\n") + 1 or 4096)

        return nullcontext(SimpleNamespace(readline=readline))


class _Thread:
    def __init__(self, clock, work):
        self._clock, self._work = clock, work

    def start(self):
        self._task = self._clock.spawn(self._work)

    def is_alive(self):
        return not self._task.is_done

    def join(self, timeout_s=None):
        self._clock.wait(lambda: self._task.is_done, timeout_s)


class _Event:
    def __init__(self, clock):
        self._clock, self._is_set = clock, False

    def set(self):
        self._is_set = True

    def is_set(self):
        return self._is_set

    def wait(self, timeout_s=None):
        self._clock.wait(self.is_set, timeout_s)


class _Queue:
    def __init__(self, clock):
        self._clock, self._items = clock, deque()
        self.put, self.qsize = self._items.append, self._items.__len__

    def get(self):
        if not self._items:
            self._clock.wait(self.qsize)
        return self._items.popleft()
