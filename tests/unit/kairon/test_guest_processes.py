"""Cleaning up after a runtime ends its guests, and no other process."""

import json
import signal
import subprocess
import sys

import pytest
from tests.kairon.daemons import kill_machines
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.tier("medium")


def recorded(folder, argument):
    """Starts a process that runs until its input ends, and records it as the machine in `folder`."""
    command = [sys.executable, "-c", "print(flush=True); open(0).read()", argument]
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    process.stdout.readline()  # its command line in /proc is empty until exec has finished
    folder.mkdir(parents=True)
    (folder / "vm.json").write_text(json.dumps({"pid": process.pid, "hardware": {"machine_type": "microvm"}}))
    return process


def test_a_process_that_has_the_id_of_a_stopped_machine_survives(tmp_path):
    running, stopped = tmp_path / "vms/running", tmp_path / "vms/stopped"
    with recorded(running, f"path={running}/qmp.sock") as guest, recorded(stopped, "other") as stranger:
        kill_machines(tmp_path)
        assert guest.wait(PATIENCE_S) == -signal.SIGKILL
    assert stranger.returncode == 0
