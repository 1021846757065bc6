"""Cuts the control plane's power inside flash operations. `make powercut-cluster` cuts inside every one."""

import hmac
import http.client
import itertools
import os
import signal
import subprocess
import time
from contextlib import closing, suppress

import pytest
import wasmtime

from kube32.contract import JOIN, LIMITS
from tests.e2e.support.devkit import CONFIG_MAPS
from tests.e2e.support.world import WITNESS, Seen
from tests.patience import PATIENCE_S

EVERY = "KUBE32_EVERY_POWER_CUT" in os.environ
CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"
MODULE = "/apis/kube32.io/v1/modules/m"
USERS = "/apis/kube32.io/v1/users"


class Power:
    """Runs an action again and again, and cuts the power one step later each time."""

    def __init__(self, devkit, step):
        self.devkit = devkit
        self.step = 1 if EVERY else step
        self.cuts = 0
        self.restore()

    def restore(self):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("KUBE32_POWER_CUT", str((self.cuts + 1) * self.step))
            self.process = self.devkit.boot()
        assert "damaged" not in self.process.log

    def interrupts(self, action):
        """False if the action and its delayed writes end before the cut."""
        time.sleep(LIMITS.journal_controller_flush_ms / 1000)  # delayed writes from before must not count
        self.process.popen.send_signal(signal.SIGUSR1)
        wait_s = PATIENCE_S
        with suppress(OSError, http.client.HTTPException):
            action()
            wait_s = LIMITS.journal_controller_flush_ms / 1000
        try:
            assert self.process.popen.wait(wait_s) == -signal.SIGKILL, self.process.log
        except subprocess.TimeoutExpired:
            print(f"{self.cuts} power cuts")
            assert self.cuts > 0 and wait_s != PATIENCE_S
            return False
        self.cuts += 1
        return True


def test_no_acknowledged_write_is_lost(blank):
    power, world = Power(blank, step=11), blank.world
    # Enough to go around the ring, so that garbage collection is interrupted too.
    ballast = [blank.put(f"ballast-{number}", "b" * 20_000) for number in range(15)]
    blank.put("changed", "")
    for number in range(30):
        world.json("PATCH", f"{CONFIG_MAPS}/changed", {"data": {"k": f"{number:020000}"}})

    def module(text):
        return bytes(wasmtime.wat2wasm(WITNESS.rstrip()[:-1] + f'(data (i32.const 20000) "{text}"))'))

    def state():
        values = {
            item["metadata"]["name"]: item["data"].get("k")
            for item in world.json("GET", CONFIG_MAPS)["items"]
        }
        users = [user["spec"]["groups"] for user in world.json("GET", USERS)["items"]]
        return [
            values.get("created"),
            values["changed"],
            values.get("deleted"),
            blank.http("GET", f"{MODULE}/data")[2],
            users,
        ]

    def write():
        user = {
            "apiVersion": "kube32.io/v1",
            "kind": "User",
            "metadata": {"name": "u"},
            "spec": {"groups": [text[-9:]]},
        }
        acknowledged.append(blank.put("created", text))
        acknowledged.append(world.json("PATCH", f"{CONFIG_MAPS}/changed", {"data": {"k": text}}))
        acknowledged.append(world.json("DELETE", f"{CONFIG_MAPS}/deleted"))
        acknowledged.append(world.push("m", module(text)))
        acknowledged.append(world.json("POST", USERS, user))

    world.push("m", module(""))
    while True:
        for name in ("created", "deleted"):
            blank.http("DELETE", f"{CONFIG_MAPS}/{name}")
        blank.put("deleted", "x")
        text, acknowledged, old = f"{power.cuts:05000}", [], state()
        if not power.interrupts(write):
            break
        power.restore()
        new = [text, text, None, module(text), [[text[-9:]]]]
        done = len(acknowledged)  # the next one is whole or absent
        assert state() in (new[:done] + old[done:], new[: done + 1] + old[done + 1 :]), power.cuts
        stored = world.json("GET", CONFIG_MAPS)["items"][: len(ballast)]
        assert {i["metadata"]["uid"]: i["data"] for i in stored} == {
            i["metadata"]["uid"]: i["data"] for i in ballast
        }


def answers(devkit):
    """Asks each running node for its own copy of the pod; (node, request count) of those that serve."""
    found = []
    path = "/proxy/default/witness/"
    if devkit.processes["control"].popen.poll() is None:
        status, _, body = devkit.http("GET", f"/api/v1/nodes/control/proxy{path}")
        found.append(("control", status, body))
    for node, process in devkit.processes.items():
        if node != "control":
            proof = hmac.digest(process.facts["token"].encode(), JOIN["proof"].encode(), "sha256").hex()
            with closing(
                http.client.HTTPConnection("127.0.0.1", process.facts["kubeletPort"], PATIENCE_S)
            ) as client:
                client.request("GET", path, headers={"Authorization": f"Bearer {proof}"})
                response = client.getresponse()
                found.append((node, response.status, response.read()))
    assert {status for _, status, _ in found} <= {200, 404, 503}, found
    return [(node, Seen.read(body).requests) for node, status, body in found if status == 200]


@pytest.mark.parametrize(("source", "target"), [("a", "b"), ("control", "a"), ("a", "control")])
def test_a_move_never_leaves_two_copies_serving(blank, source, target):
    power, world = Power(blank, step=19), blank.world
    for node in {source, target} - {"control"}:
        blank.plain_board(node)
    world.deploy("witness", WITNESS, source)
    world.ready("witness")
    for node in (target, source):  # both have the module, so that no cut leads into an image pull back-off
        world.moved("witness", node)

    def has_ended():
        return all(
            c.get("status", {}).get("phase") in ("Completed", "Failed")
            for c in world.json("GET", CHECKPOINTS)["items"]
        )

    def move():
        spec = {"podName": "witness", "action": "Move", "target": {"nodeName": target}}
        created.append(
            world.json(
                "POST",
                CHECKPOINTS,
                {"apiVersion": "kube32.io/v1", "kind": "Checkpoint", "metadata": {"name": "m"}, "spec": spec},
            )
        )
        blank.until("the move ends", has_ended)

    def has_settled():
        ended, serving = has_ended(), answers(blank)
        history.extend(serving)
        return ended and serving

    while True:
        world.json("DELETE", CHECKPOINTS)
        blank.until("the Checkpoints are gone", lambda: not world.json("GET", CHECKPOINTS)["items"])
        created, history = [], blank.until("the pod serves", lambda: answers(blank))
        if not power.interrupts(move):
            break
        during_outage = answers(blank)
        assert len(during_outage) <= 1, power.cuts
        history += during_outage
        power.restore()
        assert len(world.json("GET", CHECKPOINTS)["items"]) >= len(created)
        blank.until(f"the move settles after cut {power.cuts}", has_settled)
        owner = world.ready("witness")["spec"]["nodeName"]
        assert [node for node, _ in has_settled()] == [owner]
        assert [node for node, _ in itertools.groupby(node for node, _ in history)] in (
            [source],
            [source, target],
        )
        # Only a pod that the control plane's own node held at the cut starts afresh.
        breaks = [(a, b) for a, b in itertools.pairwise(history) if b[1] != a[1] + 1]
        assert len(breaks) <= 1 and all(b[1] == 1 and "control" in (a[0], b[0]) for a, b in breaks), history
        if owner != source:
            world.moved("witness", source)
