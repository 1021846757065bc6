"""A pod whose transfer waits for a Python part does not count as computing, however long the part stands."""

import threading
from types import SimpleNamespace

import pytest

from kube32.system.virtual_time import threads
from kube32.system.virtual_time.protocol import Fault

RULES = threads.Rules(1000, 200, 2000, stuck_cpu_ms=10_000, stuck_calls=100, log_bytes=100)


@pytest.mark.parametrize(("waits_for_test", "faults"), [(True, set()), (False, {(Fault.COMPUTING, "pod")})])
def test_the_cpu_time_of_timer_threads_counts_only_while_the_pod_runs(monkeypatch, waits_for_test, faults):
    """Each look of the loop's thread finds one more second of CPU time."""
    cpu_s, found, looked_enough = 0, set(), threading.Event()

    class Look:
        def acquire(self, timeout):
            nonlocal cpu_s
            has_begun.wait()
            cpu_s += 1
            if cpu_s < 30:
                return False
            looked_enough.set()
            return True

        def release(self):
            has_ended.set()

    def stand():
        has_begun.set()
        looked_enough.wait()

    has_begun, has_ended = threading.Event(), threading.Event()
    monkeypatch.setattr(threads, "time", SimpleNamespace(process_time=lambda: cpu_s))
    pods = threads.Threads(SimpleNamespace(now_ms=0), RULES, lambda *fault: found.add(fault), lambda: 0)
    pods._turn_over = Look()
    pods.start(lambda: pods.wait_for_test(stand) if waits_for_test else stand(), "thread", "pod")
    pods.run()
    has_ended.wait()
    assert found == faults
