"""Seeded random edits of two projects on two boards. KUBE32_EDIT_SEEDS=1,2,3 runs other and longer sequences."""

import asyncio
import copy
import json
import os
from collections import Counter
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from random import Random
from unittest.mock import patch

import pytest
import wasmtime
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.client.http import HttpTransport
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.projects import DEPLOYMENTS, house_with_two_boards, switch

pytestmark = pytest.mark.both_control_planes
NODES, PINS, PODS = ("control", "card"), (4, 5, 6, 7, 15, 16, 17), 8
EDITS = ("add", "rename", "drop", "pin", "move", "fill", "number", "name", "clash")
SEEDS = os.environ.get("KUBE32_EDIT_SEEDS", "")
ROUNDS = 6 if SEEDS else 2
_NUMBERS = count()
# A project's program passes through these, one with each edit that is deployed.
STAGES = ("add", "edit", "keep", "rename", "drop")
PYTHON = "import time, kube32\nprint('version %04d')\nkube32.every(60)(time.time)"
COMPILED = """(module (import "env" "k32_log" (func $log (param i32 i32))) (memory 1)
  (data (i32.const 0) "version %04d") (func (export "k32_tick") (param i32))
  (func (export "k32_init") (result i32) (call $log (i32.const 0) (i32.const 12)) (i32.const 0)))"""
MANIFEST = """{apiVersion: apps/v1, kind: Deployment, metadata: {name: NAME},
  spec: {selector: {matchLabels: {app: NAME}},
  template: {metadata: {labels: {app: NAME}}, spec: {containers: [{name: NAME, image: NAME}]}}}}"""


class Interrupted(BaseException):
    pass


@dataclass
class Files:
    """The rules hold the first switch on. `values` are what a person has set the numbers to.

    The program of project a is in Python, and that of b is a module with a main.c.
    """

    name: str
    node: str
    pins: dict
    values: dict
    rules: str
    program: str = ""
    version: int = 0
    stage: int = -1

    def write(self, house):
        rule = {"while": f"{next(iter(self.values))} >= 0", "then": f"{next(iter(self.pins))} on"}
        rules = {"name": self.rules, "numbers": {name: {"max": 999} for name in self.values}, "rules": [rule]}
        devices = {"node": self.node, "devices": {name: switch(pin) for name, pin in self.pins.items()}}
        folder = Path(house.write(self.name, json.dumps(devices), json.dumps(rules)))
        for name in ("main.py", "main.c", "pod.yaml"):
            (folder / name).unlink(missing_ok=True)
        if self.program not in ("", "a"):
            (folder / "pod.yaml").write_text(MANIFEST.replace("NAME", self.program))
        if self.program and self.name == "a":
            (folder / "main.py").write_text(PYTHON % self.version)
        elif self.program:
            (folder / "main.c").touch()
            (folder / "build").mkdir(exist_ok=True)
            (folder / f"build/{self.program}.wasm").write_bytes(wasmtime.wat2wasm(COMPILED % self.version))
        return str(folder)

    def fits_beside(self, other):
        near = other.node == self.node
        pins = [*self.pins.values(), *(other.pins.values() if near else ())]
        pods = sum(
            len(files.pins) + len(files.values) + 1 + bool(files.program)
            for files in (self, other)[: 1 + near]
        )
        return len(set(pins)) == len(pins) and pods <= PODS and self.pins.keys().isdisjoint(other.pins)


def edited(files, other, edit, rng):
    files, name = copy.deepcopy(files), rng.choice(list(files.pins))
    free = [pin for pin in PINS if pin not in files.pins.values()]
    rng.shuffle(free)
    if edit in ("add", "fill"):
        for pin in free[: 1 if edit == "add" else rng.randint(2, 4)]:
            files.pins[f"s{next(_NUMBERS)}"] = pin
    elif edit in ("rename", "clash"):
        new = f"s{next(_NUMBERS)}" if edit == "rename" else rng.choice(list(other.pins))
        files.pins = {new if key == name else key: pin for key, pin in files.pins.items()}
    elif edit == "drop":
        files.pins = {name: files.pins[name]}
    elif edit == "pin":
        pin, before = rng.choice(PINS), files.pins[name]
        files.pins = {key: before if its == pin else its for key, its in files.pins.items()} | {name: pin}
    elif edit == "move":
        files.node = NODES[files.node == NODES[0]]
    elif edit == "number":
        files.values = {f"n{next(_NUMBERS)}": 0} | dict(list(files.values.items())[: rng.randint(0, 1)])
    else:
        files.rules = f"r{next(_NUMBERS)}"
    files.stage += 1
    stage = STAGES[files.stage % len(STAGES)]
    files.version += stage == "edit"
    files.program = {"add": files.name, "rename": f"p{next(_NUMBERS)}", "drop": ""}.get(stage, files.program)
    return files


def deploy(house, files, writes=None, rival=None):
    """Returns the command's result. After so many `writes`, it is interrupted, or the command `rival` runs."""
    send, made = HttpTransport.send, count(1)

    async def counted(transport, method, path, **options):
        response = await send(transport, method, path, **options)
        is_write = method != "GET" and "dryRun" not in (options.get("query") or ())
        if is_write and "/leases" not in path and next(made) == writes:
            if not rival:
                async with response:
                    raise Interrupted
            said = await asyncio.to_thread(house.cluster.cli, *rival, code=1)
            assert f"another command is changing project {files.name}" in said
        return response

    words = ["--kubeconfig", str(house.cluster.kubeconfig), "deploy", files.write(house), "--prune"]
    with patch.object(HttpTransport, "send", counted):
        done = CliRunner().invoke(app, words, catch_exceptions=False)
    print(done.output)
    return done


def check_program(house, files, query):
    assert house.items(DEPLOYMENTS + query).keys() == {files.program} - {""}
    if files.program:
        path = f"{CORE}/pods?labelSelector=app%3D{files.program}"
        (pod,) = house.wait(path, lambda pods: len(pods["items"]) == 1)["items"]
        assert pod["spec"]["nodeName"] == files.node
        log, line = f"{CORE}/pods/{pod['metadata']['name']}/log", b"version %04d" % files.version
        house.cluster.until(str(line), lambda: line in house.cluster.http("GET", log)[2])


def check(house, files):
    query = f"?labelSelector=kube32.io/project%3D{files.name}"
    check_program(house, files, query)
    found = {
        name: (each["spec"]["nodeName"], each["spec"].get("pins"))
        for name, each in house.items(DEVICES + query).items()
    }
    wanted = {name: {"pin": pin} for name, pin in files.pins.items()} | dict.fromkeys(files.values)
    assert found == {name: (files.node, pins) for name, pins in wanted.items()}
    assert house.items(f"{CORE}/configmaps{query}").keys() == {f"{files.rules}-rules"}
    pods = {f"{files.rules}-rules", *(f"{name}-driver" for name in wanted)}
    house.cluster.until("the project's pods", lambda: house.items(f"{CORE}/pods{query}").keys() == pods)
    for name, device in house.items(DEVICES + query).items():
        labels = device["metadata"]["labels"].items()
        house.wait(
            f"{CORE}/pods/{name}-driver",
            lambda pod, labels=labels: labels <= pod["metadata"]["labels"].items(),
        )
    assert {name: house.readings(name)["value"] for name in files.values} == files.values
    house.turns(files.node, next(iter(files.pins.values())), True)


@pytest.mark.parametrize("seed", SEEDS.split(",") if SEEDS else ["1"])
def test_an_edit_takes_effect_whole_or_changes_nothing(tmp_path, control_plane_kind, seed):
    rng, outcomes = Random(seed), Counter()
    projects = [
        Files(name, node, {f"{name}-out": pin}, {f"{name}-set": 0}, name)
        for name, node, pin in zip("ab", NODES, PINS, strict=False)
    ]
    with house_with_two_boards(tmp_path, control_plane_kind, PODS) as house:
        for files in projects:
            assert deploy(house, files).exit_code == 0
        for edit in [edit for _ in range(ROUNDS) for edit in rng.sample(EDITS, len(EDITS))]:
            rng.shuffle(projects)
            old, other = projects
            for name in old.values:
                old.values[name] = rng.randint(1, 999)
                house.act(name, action="set", value=old.values[name])
            new, writes = edited(old, other, edit, rng), rng.choice([None, 1, 2, 3, 4, 5, 6, 8])
            print(edit, writes, new, other)
            everything, others = house.snapshot(), house.snapshot(other.name)
            if new.fits_beside(other):
                rival = {3: ("deploy", new.write(house)), 6: ("remove", new.name, "--yes")}.get(
                    outcomes["deployed"]
                )
                try:
                    assert deploy(house, new, 1 if rival else writes, rival).exit_code == 0
                except Interrupted:
                    outcomes["interrupted"] += 1
                    assert deploy(house, new).exit_code == 0
                outcomes["deployed"] += 1
                projects[0] = new
            else:
                assert deploy(house, new).exit_code
                outcomes["refused"] += 1
                assert house.snapshot() == everything
            assert house.snapshot(other.name) == others
            assert house.is_high(other.node, next(iter(other.pins.values())))
            for files in projects:
                check(house, files)
    assert len(outcomes) == 3, outcomes
    assert all(files.stage >= STAGES.index("drop") for files in projects)
