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

import pytest

from kube32.cli import device_project
from kube32.cli.cluster import Target, connected
from kube32.cli.errors import CliError
from kube32.cli.projects.plan import Options
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.projects import house_with_two_boards, switch

pytestmark = pytest.mark.both_control_planes
NODES, PINS, PODS = ("control", "card"), (4, 5, 6, 7, 15, 16, 17), 7
EDITS = ("add", "rename", "drop", "pin", "move", "fill", "number", "name", "clash")
SEEDS = os.environ.get("KUBE32_EDIT_SEEDS", "")
ROUNDS = 6 if SEEDS else 2
_NUMBERS = count()


class Interrupted(BaseException):
    pass


@dataclass
class Files:
    """The rules hold the first switch on. `values` are what a person has set the numbers to."""

    name: str
    node: str
    pins: dict
    values: dict
    rules: str

    def write(self, house):
        rule = {"while": f"{next(iter(self.values))} >= 0", "then": f"{next(iter(self.pins))} on"}
        rules = {"name": self.rules, "numbers": {name: {"max": 999} for name in self.values}, "rules": [rule]}
        devices = {"node": self.node, "devices": {name: switch(pin) for name, pin in self.pins.items()}}
        return Path(house.write(self.name, json.dumps(devices), json.dumps(rules)))

    def fits_beside(self, other):
        near = other.node == self.node
        pins = [*self.pins.values(), *(other.pins.values() if near else ())]
        pods = sum(len(files.pins) + len(files.values) + 1 for files in (self, other)[: 1 + near])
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
    return files


def deploy(house, files, writes=None):
    """With `writes`, the command is interrupted once it has made so many."""

    async def verb(cluster):
        send, made = cluster.client.transport.send, count(1)

        async def counted(method, path, **options):
            response = await send(method, path, **options)
            is_write = method != "GET" and "dryRun" not in (options.get("query") or ())
            if is_write and "/leases" not in path and next(made) == writes:
                async with response:
                    raise Interrupted
            return response

        cluster.client.transport.send = counted
        project = device_project.read(files.write(house))
        await device_project.deploy(cluster, project, quiet=True, options=Options(prune=True))

    asyncio.run(connected(Target(house.cluster.kubeconfig, "", ""), verb))


def check(house, files):
    query = f"?labelSelector=kube32.io/project%3D{files.name}"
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
            deploy(house, files)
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
                try:
                    deploy(house, new, writes)
                except Interrupted:
                    outcomes["interrupted"] += 1
                    deploy(house, new)
                outcomes["deployed"] += 1
                projects[0] = new
            else:
                with pytest.raises(CliError):
                    deploy(house, new)
                outcomes["refused"] += 1
                assert house.snapshot() == everything
            assert house.snapshot(other.name) == others
            assert house.is_high(other.node, next(iter(other.pins.values())))
            for files in projects:
                check(house, files)
    assert len(outcomes) == 3, outcomes
