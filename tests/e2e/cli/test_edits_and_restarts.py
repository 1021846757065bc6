"""Seeded edits, stops, moves, reboots and power cuts of a project on a devkit that is often nearly full.

A client holds a stream open throughout. After each command, the pins, the running version and the stored data agree
with what it printed. KUBE32_EDIT_SEEDS=1,2,3 runs other and longer sequences.
"""

import json
import os
import signal
import socket
from collections import Counter
from contextlib import ExitStack, suppress
from pathlib import Path
from random import Random

import pytest

from tests.e2e.support.desk import CORE
from tests.e2e.support.full_devkit import full_devkit
from tests.e2e.support.projects import switch
from tests.patience import PATIENCE_S

pytestmark = [pytest.mark.both_control_planes, pytest.mark.tier("nightly")]
SEEDS = os.environ.get("KUBE32_EDIT_SEEDS", "")
ROUNDS = 4 if SEEDS else 1
COMMANDS = ("edit", "edit", "edit", "stop", "move", "move", "reboot", "power_cut")
LAMP, VALVE = 4, 5
# Beside a worker, the control plane has the memory for only one pod of the larger size.
MEMORIES = ("128Ki", "320Ki")
RULES = "flags: [go]\nrules: [{name: cycle, when: go, then: 'wait 1s, valve on for %ds'}]"
PROGRAM = """
import asyncio, json

visits = 0

def stored():
    try:
        with open("count") as file:
            return int(file.read())
    except OSError:
        return 0

async def serve(reader, writer):
    global visits
    line = await reader.readline()
    try:
        writer.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n")
        while b"/events" in line:
            writer.write(b"data: %%d\\n\\n" %% visits)
            await writer.drain()
            await asyncio.sleep(0.5)
        if b"/visit" in line:
            visits, count = visits + 1, stored() + 1
            with open("count", "w") as file:
                file.write(str(count))
        writer.write(json.dumps({"version": %d, "visits": visits, "stored": stored()}).encode())
        await writer.drain()
    except OSError:
        pass
    writer.close()
    await writer.wait_closed()

async def main():
    await asyncio.start_server(serve, "0.0.0.0", 80)
    while True:
        await asyncio.sleep(60)

asyncio.run(main())
"""


class Garden:
    """What must be true of the project. Each on_ method runs a command, and updates that by its output."""

    def __init__(self, devkit, rng):
        self.devkit, self.rng = devkit, rng
        self.node, self.version, self.seconds = "control", 0, 500
        self.visits = self.stored = 0
        self.is_lit = False
        self.fullness = "free"
        self.outcomes = Counter()

    def deploy(self, version, seconds, *options):
        outputs = {"lamp": switch(LAMP, restore="true"), "valve": switch(VALVE)}
        devices = {"program": "main.py", "storage": True, "devices": outputs}
        folder = Path(self.devkit.write("garden", json.dumps(devices), RULES % seconds))
        (folder / "main.py").write_text(PROGRAM % version)
        return self.devkit.cli("deploy", folder, *options)

    def try_to_deploy(self, version, seconds, *options):
        """Returns whether it was deployed. Otherwise the old version must still run."""
        before, done = self.devkit.snapshot("garden"), self.deploy(version, seconds, *options)
        if done.exit_code == 0:
            self.outcomes["deployed"] += 1
            if "it restarts" in done.stdout or "it stops" in done.stdout or " moved from " in done.stdout:
                self.visits = 0
            self.version, self.seconds = version, seconds
            return True
        self.outcomes["refused"] += 1
        assert self.fullness != "free" and (" is full" in done.stderr or " too full" in done.stderr)
        if "nothing was changed" in done.stderr:
            assert self.devkit.snapshot("garden") == before
        elif "was restored and runs again" in done.stderr:
            self.visits = 0
        else:
            assert "the previous version keeps running" in done.stderr
            self.check()
            assert self.deploy(self.version, self.seconds, *self.reverted()).exit_code == 0
        return False

    def reverted(self):
        (pod,) = self.devkit.items(f"{CORE}/pods?labelSelector=app%3Dgarden").values()
        return "--memory", pod["spec"]["containers"][0]["resources"]["limits"]["memory"]

    def fill(self, fullness):
        self.fullness = fullness
        self.devkit.empty_store()
        self.devkit.empty_modules()
        if fullness == "store":
            self.devkit.fill_store(self.rng.choice([0, 0, 600, 1500, 6000]))
        elif fullness == "modules":
            self.devkit.fill_modules(self.rng.choice([0, 3000, 40_000]))

    def on_edit(self):
        self.try_to_deploy(self.version + 1, self.seconds, "--memory", self.rng.choice(MEMORIES))

    def on_stop(self):
        """The sequence is edited while its valve is open."""
        # A flag that is already on when the rules first read it starts no sequence.
        self.devkit.wait(
            f"{CORE}/pods/rules/proxy/", lambda status: status.get("ready") and not status["unavailable"]
        )
        assert self.devkit.cli("devices", "set", "go", "on").exit_code == 0
        self.devkit.turns(self.node, VALVE, True)
        self.try_to_deploy(self.version, self.seconds + 1)
        assert self.devkit.is_high(self.node, VALVE)
        done = self.devkit.cli("rules", "stop", "cycle")
        assert done.exit_code == 0 and "was not running" not in done.output
        self.devkit.turns(self.node, VALVE, False)
        assert self.devkit.cli("devices", "set", "go", "off").exit_code == 0

    def on_move(self):
        target = "card" if self.node == "control" else "control"
        if self.try_to_deploy(self.version, self.seconds, "--node", target):
            self.devkit.turns(self.node, LAMP, False)
            self.node = target
            self.is_lit = self.devkit.readings("lamp")["on"]  # outputs start as on a new board

    def on_reboot(self):
        """With full module storage, a board may have no flash to save the pod in."""
        if self.fullness == "modules":
            self.fill("free")
        self.devkit.restart(self.node, signal.SIGTERM)

    def on_power_cut(self):
        self.devkit.restart(self.node, signal.SIGKILL)
        self.visits = 0

    def request(self, path):
        def response():
            status, _, body = self.devkit.cluster.http("GET", f"{CORE}/services/garden/proxy{path}")
            return status == 200 and json.loads(body)

        return self.devkit.cluster.until(f"the program responds to {path}", response)

    def check(self):
        assert self.request("/") == {"version": self.version, "visits": self.visits, "stored": self.stored}
        assert self.devkit.readings("lamp")["on"] == self.is_lit
        self.devkit.turns(self.node, LAMP, self.is_lit)
        assert not self.devkit.readings("valve")["on"] and not self.devkit.is_high(self.node, VALVE)

    def use(self):
        self.request("/visit")
        self.visits, self.stored, self.is_lit = self.visits + 1, self.stored + 1, not self.is_lit
        self.devkit.act("lamp", action="set", on=self.is_lit)

    def open_stream(self, stack):
        port = self.devkit.items(f"{CORE}/services")["garden"]["spec"]["ports"][0]["nodePort"]

        def has_event():
            with suppress(OSError):
                client = stack.enter_context(
                    socket.create_connection((self.devkit.ADDRESSES[self.node], port))
                )
                client.settimeout(PATIENCE_S)
                client.sendall(b"GET /events HTTP/1.1\r\nHost: garden\r\n\r\n")
                return any(line.startswith(b"data:") for line in stack.enter_context(client.makefile("rb")))

        self.devkit.cluster.until("the stream has an event", has_event)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("seed", SEEDS.split(",") if SEEDS else ["1"])
def test_each_command_does_what_it_reports(tmp_path, control_plane_kind, seed):
    rng = Random(seed)
    with full_devkit(tmp_path, control_plane_kind) as devkit:
        devkit.boot_worker()
        garden = Garden(devkit, rng)
        assert garden.deploy(0, garden.seconds, "--node", "control", "--memory", MEMORIES[1]).exit_code == 0
        for command in [each for _ in range(ROUNDS) for each in rng.sample(COMMANDS, len(COMMANDS))]:
            garden.fill(rng.choice(["free", "store", "store", "modules"]))
            print(f"--- {command} on {garden.node}, with {garden.fullness} full")
            garden.use()
            with ExitStack() as stack:
                garden.open_stream(stack)
                getattr(garden, f"on_{command}")()
                garden.check()
    assert garden.outcomes.keys() == {"deployed", "refused"}, garden.outcomes
