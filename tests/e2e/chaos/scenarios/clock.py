"""Virtual time for threads: the clock moves only while all of them wait for it, or for a response."""

import asyncio
import threading
from concurrent.futures import Future

from kube32.system.virtual_time.loop import VirtualLoop
from kube32.testing.timing.conductor import Conductor
from tests.patience import PATIENCE_S


class Clock:
    """For the thread that makes it, and those of `side_by_side`. `faults` are the reasons why nodes have ended."""

    def __init__(self):
        self.faults = []
        self.conductor = Conductor(self.faults.append)
        self.conductor.pod_offset_ms = self.conductor.unix_offset_ms
        self.conductor.standstills = 1
        self._commands = 0
        self._loop = VirtualLoop(self.conductor)
        self._thread = threading.Thread(target=self._loop.run_forever)
        self._thread.start()

    def close(self):
        """The nodes exit."""
        self.conductor.is_abandoned = True
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def now(self):
        return self.conductor.now_ms / 1000

    def wait(self, work):
        """Runs a coroutine in virtual time."""

        async def run():
            self.conductor.standstills -= 1
            try:
                return await work
            finally:
                self.conductor.standstills += 1

        return asyncio.run_coroutine_threadsafe(run(), self._loop).result()

    def sleep(self, seconds):
        self.wait(asyncio.sleep(seconds))

    def poll(self, what, check, timeout_s=PATIENCE_S):
        """As tests.support.waiting.poll."""
        began_s = self.now()
        while True:
            try:
                if found := check():
                    return found
            except LookupError:
                pass
            if (waited_s := self.now() - began_s) >= timeout_s:
                raise AssertionError(f"not within {timeout_s} s: {what}")
            self.sleep(min(max(waited_s / 8, 0.05), 0.5))

    def side_by_side(self, actions, at_once=None):
        """Returns the result of each, from a thread of its own."""

        async def run_all():
            slots = asyncio.Semaphore(at_once or len(actions) or 1)

            async def run(action):
                async with slots:
                    self.conductor.standstills += 1
                    try:
                        return await _on_thread(action)
                    finally:
                        self.conductor.standstills -= 1

            return await asyncio.gather(*map(run, actions))

        return self.wait(run_all())

    def command(self, action):
        """For a process that talks to the cluster. The clock runs at the computer's pace meanwhile."""

        async def run():
            self._commands += 1
            self.conductor.pace_from_joins = 0
            try:
                return await _on_thread(action)
            finally:
                self._commands -= 1
                self.conductor.pace_from_joins = 0 if self._commands else None

        return self.wait(run())

    def admit(self, joins):
        """Waits until so many nodes have joined in all."""

        async def run():
            self.conductor.pace_from_joins = joins
            await asyncio.sleep(0.001)
            self.conductor.pace_from_joins = None

        self.wait(run())


def _on_thread(action):
    done = Future()

    def run():
        try:
            done.set_result(action())
        except BaseException as error:
            done.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return asyncio.wrap_future(done)
