"""Seeded random edits of two projects on two boards, and incidents around them.

KUBE32_EDIT_SEEDS=1,2,3 runs other and longer sequences.
"""

import asyncio
import copy
import json
import os
import signal
from collections import Counter
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path
from random import Random
from unittest.mock import patch

import pytest
import wasmtime
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.client.http import HttpTransport
from kube32.model.objects import is_deleting, is_true
from tests.conftest import BIN
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.devkit import k32node
from tests.e2e.support.namesakes import ask_program, deploy_program, selectors, take_service
from tests.e2e.support.ota_images import NEXT, OLD, image
from tests.e2e.support.page import Phone
from tests.e2e.support.projects import DEPLOYMENTS, House, house_with_two_boards, switch
from tests.patience import PATIENCE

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
        if self.program and self.name != "a":
            devices["build"] = {"module": f"build/{self.program}.wasm"}
        folder = Path(house.write(self.name, json.dumps(devices), json.dumps(rules)))
        for name in ("main.py", "pod.yaml"):
            (folder / name).unlink(missing_ok=True)
        if self.program not in ("", "a"):
            (folder / "pod.yaml").write_text(MANIFEST.replace("NAME", self.program))
        if self.program and self.name == "a":
            (folder / "main.py").write_text(PYTHON % self.version)
        elif self.program:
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


def invoke(house, *words):
    done = CliRunner().invoke(
        app, ["--kubeconfig", str(house.cluster.kubeconfig), *words], catch_exceptions=False
    )
    print(done.output)
    return done


def changes_in(done):
    lines = [line.replace(" would be ", " ", 1) for line in done.stdout.splitlines()]
    return [line for line in lines if "/" in line.split()[0] and not line.endswith(" unchanged")]


def deploy_as_planned(house, files, *flags):
    """Returns what the command prints, once its actions have proved to be those of --plan."""
    planned = invoke(house, "deploy", files.write(house), *flags, "--plan")
    done = invoke(house, "deploy", files.write(house), *flags)
    assert done.exit_code == 0 and changes_in(done) == changes_in(planned)
    return done.output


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

    with patch.object(HttpTransport, "send", counted):
        return invoke(house, "deploy", files.write(house), "--prune")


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
                    planned = invoke(house, "deploy", new.write(house), "--prune", "--plan")
                    done = deploy(house, new, 1 if rival else writes, rival)
                    assert done.exit_code == 0 and changes_in(done) == changes_in(planned)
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


SHARED_NAMES = ("gate", "pump", "level")


class Street:
    """Programs, and a shop whose rules hold a switch on while a number is set. All draw from the same names.

    Each on_ method is an edit.
    """

    def __init__(self, house, rng):
        self.house, self.rng = house, rng
        self.programs = {}  # with the names of their Services
        self.output = self.number = self.node = self.phone = None
        self.cases = set()

    def on_program(self):
        name = self.rng.choice([name for name in SHARED_NAMES if name not in self.programs] or SHARED_NAMES)
        said = deploy_program(self.house, name)
        is_second = name in (self.output, self.number)
        if name not in self.programs:
            assert (f"device/{name} has the name" in said) == is_second, said
            self.programs[name] = f"{name}-program" if is_second else name
            self.cases.add("program second" if is_second else "")

    def on_shop(self):
        self.output, self.number = self.rng.sample(SHARED_NAMES, 2)
        self.node = self.rng.choice(NODES)
        self.house.cluster.cli("remove", "shop", "--yes", code=None)
        self.wait_for_services(without_devices=True)
        devices = {"node": self.node, "page": "public", "devices": {self.output: switch(PINS[0])}}
        rule = {"while": f"{self.number} > 0", "then": f"{self.output} on"}
        rules = {"name": "shop", "numbers": {self.number: {"max": 9}}, "rules": [rule]}
        said = self.house.cluster.cli(
            "deploy", self.house.write("shop", json.dumps(devices), json.dumps(rules)), code=None
        )
        for name, kind in ((self.output, "Device"), (self.number, "number")):
            is_taken = name in self.programs.values()
            assert (f"device/{name}: the Service {name} belongs to project {name}" in said) == is_taken, said
            self.cases.add(f"{kind} second" if is_taken else "")
        self.phone = Phone(said).wait(self.house.cluster)

    def on_removed_program(self):
        if self.programs:
            name = self.rng.choice(sorted(self.programs))
            self.house.cluster.cli("remove", name, "--yes")
            del self.programs[name]
            self.wait_for_services()

    def on_other_tool(self):
        free = [name for name in (self.output, self.number) if name and name not in self.programs.values()]
        if free and self.programs:
            take_service(self.house, self.rng.choice(free), self.rng.choice(sorted(self.programs)))
            self.cases.add("taken")

    def wait_for_services(self, *, without_devices=False):
        wanted = {*self.programs.values(), *(() if without_devices else (self.output, self.number))}
        self.house.cluster.until(
            "the Services", lambda: selectors(self.house).keys() & {*SHARED_NAMES} == wanted & {*SHARED_NAMES}
        )

    def check(self):
        for value in (1, 0) if self.output else ():
            self.house.act(self.number, action="set", value=value)
            self.house.turns(self.node, PINS[0], bool(value))
        for name in (self.output, self.number) if self.output else ():
            report = f'"device":"{name}"'.encode()
            self.house.cluster.until(
                f"the page has {name}", lambda part=report: part in self.phone.ask("state")[1]
            )
        for name, service in self.programs.items():
            assert selectors(self.house)[service][1] == {"app": name}
            assert ask_program(self.house, service, "seen") == []


@pytest.mark.parametrize("seed", SEEDS.split(",") if SEEDS else ["1"])
def test_rules_and_pages_reach_their_devices_whatever_shares_their_names(tmp_path, control_plane_kind, seed):
    rng = Random(seed)
    edits = ("on_program", "on_shop", "on_removed_program", "on_other_tool")
    with house_with_two_boards(tmp_path, control_plane_kind, PODS) as house:
        street = Street(house, rng)
        first = (*["on_program"] * len(SHARED_NAMES), "on_shop")
        for edit in (*first, *(edit for _ in range(ROUNDS) for edit in rng.sample(edits, len(edits)))):
            getattr(street, edit)()
            print(edit, street.programs, street.output, street.number, street.node)
            street.check()
    assert SEEDS or street.cases >= {"program second", "Device second", "number second", "taken"}


BOARDS = ("card", "shed")
KEEPER = """
from kube32 import env, route, state
value = state.load(0)

@route("/")
def index(request):
    return [%d, env("TOKEN"), value, stored()]

@route("/add")
def add(request):
    global value
    value += 1
    store()
    return [state.save(value)]
"""
IN_MEMORY = "stored = store = lambda: value"
IN_A_FILE = """
def store():
    with open("log.txt", "a") as file:
        file.write("x")

def stored():
    try:
        with open("log.txt") as file:
            return len(file.read())
    except OSError:
        return 0
"""
PUMP = """
from machine import Pin
from kube32 import driver
coil = Pin(driver.pin(), Pin.OUT, value=0)

@driver.output
def switch(on):
    coil(on)
"""


@dataclass
class Keeper:
    """A project whose program counts in its saved state. That of "log" also counts in a file."""

    name: str
    node: str
    version: int = 0
    token: str = "first"
    value: int = 0
    secrets: str | None = "TOKEN: %s"

    def write(self, house):
        own = (
            {"pump": {"driver": "pump.py", "pins": {"pin": 1}}}
            if self.name == "heat"
            else {"lamp": switch(2)}
        )
        folder = Path(
            house.write(self.name, json.dumps({"node": self.node, "programNode": self.node, "devices": own}))
        )
        (folder / "main.py").write_text(KEEPER % self.version + (IN_MEMORY if "pump" in own else IN_A_FILE))
        if "pump" in own:
            (folder / "pump.py").write_text(PUMP)
        (folder / "secrets.yaml").unlink(missing_ok=True)
        if self.secrets:
            (folder / "secrets.yaml").write_text(self.secrets % self.token)
        return str(folder)


class Site(House):
    """The firmware runs card, and the simulator runs shed and the user's computer. Each on_ method is an incident."""

    def __init__(self, cluster, rng):
        super().__init__(cluster)
        self.rng, self.updates = rng, count()
        self.heat, self.log = self.projects = Keeper("heat", "card"), Keeper("log", "shed")
        cluster.control_plane()
        cluster.kubectl("cordon", "control")
        for name in (*BOARDS, "laptop"):
            self.start(name)

    def start(self, name):
        # Both projects meet on one board during a move, which a simulated Cardputer would refuse.
        options = ("--hardware", "cardputer" if name == "card" else "devkit") if name in BOARDS else ()
        if name == "card":
            self.cluster.board(name, *options, keeps=True)
        else:
            access = str(self.cluster.kubeconfig.with_name("worker.kubeconfig"))
            self.cluster.start(name, "--worker", "--kubeconfig", access, *options, keeps=True)
        self.wait(f"/api/v1/nodes/{name}", lambda node: not node["spec"].get("taints"))

    def pod(self, files, nodes=None):
        """Waits until the program has one pod, which is Ready on one of the nodes."""

        def is_settled(pods):
            states = [(is_true(pod, "Ready"), is_deleting(pod)) for pod in pods["items"]]
            return states == [(True, False)] and pods["items"][0]["spec"]["nodeName"] in (
                nodes or [files.node]
            )

        return self.wait(f"{CORE}/pods?labelSelector=app%3D{files.name}", is_settled)["items"][0]

    def ask(self, files, path=""):
        def attempt():
            status, _, body = self.cluster.http("GET", f"{CORE}/services/{files.name}/proxy/{path}")
            return status == 200 and json.loads(body)

        return self.cluster.until(f"{files.name} responds", attempt)

    def count_on(self, files):
        assert self.ask(files) == [files.version, files.token, files.value, files.value]
        files.value += 1
        assert self.ask(files, "add") == [True]

    def listed(self, files):
        items = json.loads(invoke(self, "projects", "-o", "json").stdout)["items"]
        return next(item for item in items if item["name"] == files.name)

    def check(self):
        for files in self.projects:
            self.pod(files)
            self.count_on(files)
        for name in ("pump", "lamp"):
            self.readings(name)
            self.has_health(name, "Healthy")
        for files in self.projects:
            assert self.listed(files)["nodes"] == [files.node]

    def drain(self):
        """Returns the pod of heat, which has counted on the computer."""
        self.cluster.kubectl("cordon", *BOARDS)
        self.cluster.kubectl("drain", self.heat.node, "--pod-selector=app=heat", PATIENCE)
        pod = self.pod(self.heat, ["laptop"])
        self.count_on(self.heat)
        return pod["metadata"]["name"]

    def on_edit(self):
        files = self.rng.choice(self.projects)
        files.version += 1
        assert f"on node {files.node}, also offline; it restarts" in deploy_as_planned(self, files)

    def on_move(self):
        for files in self.projects:
            files.node = BOARDS[files.node == BOARDS[0]]
            deploy_as_planned(self, files)

    def on_interrupted_move(self):
        self.log.node = BOARDS[self.log.node == BOARDS[0]]
        with pytest.raises(Interrupted):
            deploy(self, self.log, self.rng.randint(3, 8))
        assert deploy(self, self.log).exit_code == 0

    def on_restart(self):
        self.cluster.processes[self.heat.node].stop()
        self.start(self.heat.node)

    def on_update(self):
        if self.heat.node != "card":
            self.on_move()
        file = image(self.cluster.folder, k32node().read_bytes(), (NEXT, OLD)[next(self.updates) % 2])
        self.cluster.run(str(BIN / "kube32-build"), "update", "card", "--older", "--image", str(file))

    def on_drain(self):
        self.drain()
        assert f"heat unchanged: on node laptop while its home {self.heat.node} is" in deploy_as_planned(
            self, self.heat
        )
        assert f"is on node laptop instead of {self.heat.node}" in str(self.listed(self.heat)["problems"])
        self.cluster.kubectl("uncordon", *BOARDS)

    def on_stranding_by_0_5_0(self):
        self.cluster.kubectl("annotate", "pod", self.drain(), "kube32.io/away-")
        self.cluster.kubectl("uncordon", *BOARDS)
        problems = self.listed(self.heat)["problems"]
        assert "heat moved from laptop back to" in deploy_as_planned(self, self.heat)
        assert "to bring it back, deploy the project" in str(problems)

    def on_move_by_hand(self):
        self.cluster.cli("move", self.pod(self.heat)["metadata"]["name"], "--to", "laptop")
        assert "heat unchanged: on node laptop, to which it was moved" in deploy_as_planned(self, self.heat)
        self.pod(self.heat, ["laptop"])
        self.count_on(self.heat)
        deploy_as_planned(self, self.heat, "--node", self.heat.node)

    def on_computer_off(self):
        self.drain()
        self.cluster.kubectl("uncordon", *BOARDS)
        self.pod(self.heat)
        self.cluster.processes["laptop"].stop(self.rng.choice([signal.SIGTERM, signal.SIGKILL]))
        self.check()
        self.start("laptop")

    def on_deleted_pods(self):
        self.drain()
        self.delete_pods("-l", "app in (heat, log)")
        self.cluster.kubectl("uncordon", *BOARDS)

    def on_undo(self):
        earlier = {files.name: files.node for files in self.projects}
        self.on_move()
        self.check()
        self.cluster.kubectl("annotate", "pvc", "log", f"kube32.io/without-files-on={earlier['log']}")
        for files in self.projects:
            self.cluster.kubectl("rollout", "undo", f"deployment/{files.name}")
            self.pod(files, [earlier[files.name]])
        self.count_on(self.heat)
        assert f"without the files of pvc/log on node {self.log.node}" in str(
            self.listed(self.log)["problems"]
        )
        for files in self.projects:
            deploy_as_planned(self, files)

    def on_new_password(self):
        self.act("pump", action="set", on=True)
        self.heat.token += "!"
        deploy_as_planned(self, self.heat)
        assert self.is_high(self.heat.node, 1)

    def on_lost_secrets(self):
        before = self.snapshot()
        nested = replace(self.heat, secrets="TOKEN: %s\nwifi:\n  name: x").write(self)
        refusal = invoke(self, "deploy", nested, "--prune")
        assert refusal.exit_code == 2 and "secrets.yaml:2: values cannot be nested" in refusal.output
        assert self.snapshot() == before
        assert "--prune" not in deploy_as_planned(self, replace(self.heat, secrets=None))
        assert self.snapshot() == before


INCIDENTS = [name for name in vars(Site) if name.startswith("on_")]


@pytest.mark.parametrize("seed", SEEDS.split(",") if SEEDS else ["1"])
def test_a_program_keeps_its_board_state_files_and_secrets(own_cluster, monkeypatch, seed):
    monkeypatch.setenv("KUBE32_TRIAL_MS", "500 300000")
    rng = Random(seed)
    site = Site(own_cluster, rng)
    for files in site.projects:
        assert deploy(site, files).exit_code == 0
    site.check()
    for _ in range(ROUNDS // 2):
        for incident in rng.sample(INCIDENTS, len(INCIDENTS)):
            print(incident, site.projects)
            getattr(site, incident)()
            site.check()
