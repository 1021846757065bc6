"""A supervisor may send SIGTERM to a process and to its group, which must not cut a worker's departure short."""

import signal
import subprocess

import pytest


@pytest.mark.parametrize("node", ["firmware", "simulator"])
def test_only_ctrl_c_ends_the_wait_for_departing_pods(own_cluster, node):
    own_cluster.control_plane("control")
    (own_cluster.board if node == "firmware" else own_cluster.worker)(node)
    control, worker = (own_cluster.processes[name].popen for name in ("control", node))
    control.send_signal(signal.SIGSTOP)  # the departure cannot finish
    try:
        for _ in range(2):
            worker.send_signal(signal.SIGTERM)
            with pytest.raises(subprocess.TimeoutExpired):
                worker.wait(1)
        worker.send_signal(signal.SIGINT)
        worker.wait(15)  # less than node_leave_ms
    finally:
        control.send_signal(signal.SIGCONT)
