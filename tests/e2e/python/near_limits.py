"""Seeded projects near the limits of a board, and clusters that deploy and probe them from this process."""

import asyncio
import io
import json
import random
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, replace

from kube32.boards import limits as boards_limits
from kube32.cli.report import show_one
from kube32.client.api import ApiError
from kube32.client.cluster import Target, connected
from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.contract.devices import NO_READING
from kube32.deploy import removal, workflow
from kube32.deploy.plan import Options
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from tests.e2e.python.cluster import write
from tests.e2e.support.devkit import devkit_program

# These only aim the generator. The firmware decides what fits.
AIMS = {
    "cardputer": {
        "pods": 8,
        "memory": 134,
        "drivers": 3,
        "message": 1024,
        "burst": 20,
        "secret": 2800,
        "scratch": 4096,
        "files": 32,
        "variable": 6050,
    },
    "devkit": {
        "pods": 20,
        "memory": boards_limits.named("devkit", is_worker=False).memory_bytes >> 10,
        "drivers": 20,
        "message": 4096,
        "burst": 40,
        "secret": 10000,
        "scratch": 256 << 10,
        "files": 64,
        "topics": 16,
        "stored": 184 << 10,
        "dimmers": 8,
        "frequencies": 4,
        "meters": 4,
        "senders": 3,
        "ports": 4,
    },
}
_OVERHEAD_KIB = 5.75
_SENSOR = "from kube32 import driver\ndriver.readings(level='m')(lambda: {'level': 1.5})\n"
_DRIVERS = {
    "sensor.py": _SENSOR,
    "relays.py": """
        from kube32 import driver
        NAMES, levels = ("pump", "fan", "lamp"), [False] * 3
        @driver.outputs(*NAMES)
        def switch(index, on):
            levels[index] = on
    """,
    "dimmer.py": f"""
        from machine import PWM, Pin
        from kube32 import driver
        output = PWM(Pin(driver.pin()), freq=1000)
        {_SENSOR.splitlines()[1]}
    """,
}
_PINS = {"cardputer": (1, 2), "devkit": (*range(1, 8), *range(10, 17), 21, 35, 36, 37, 39, 40, 41, 42)}
_WITH_PIN = ("light", "pulse-meter", "button", "ds18b20", "dimmer.py")
_ROUTES = {
    "/list": "import os\nopen('/tmp/log', 'a').close()\nkube32.route('/list')(lambda request: os.listdir('/tmp'))",
    "/time": "import time\nkube32.route('/time')(lambda request: time.strftime('%Y-%m-%d %H:%M'))",
    "/rows": "kube32.route('/rows')(lambda request: [{'n': n, 'text': str(n) * 8} for n in range(12)])",
}
_FILL = "with open({path!r}, 'wb') as file: return all(file.write(bytes(256)) for _ in range({{0}} // 256))"
# On a busy machine, a burst can take so long that its excess is within the rate. It is then repeated.
_BURST = """import time
    while True:
        began = time.ticks_ms()
        if not all(kube32.publish('news') for _ in range({0})):
            return False
        earned = (time.ticks_diff(time.ticks_ms(), began) + 1) * {limits.pod_publish_per_s} / 1000
        if not 0 < {0} - {limits.pod_publish_burst} <= earned:
            return True
        time.sleep({limits.pod_publish_burst} / {limits.pod_publish_per_s})"""
_PROBES = {
    "message": "return kube32.publish('news', bytes({0}))",
    "burst": _BURST,
    "secret": "return sum(len(kube32.env('KEY%d' % n) or '') for n in range(8)) > 0",
    "scratch": _FILL.format(path="/tmp/data"),
    "stored": _FILL.format(path="data"),
    "files": "open('/tmp/0', 'w').close()\n    return not any(open('/tmp/%d' % n, 'w').close() for n in range({0}))",
}


@dataclass(frozen=True)
class Case:
    """A project that uses `amount` of one limit. The seed chooses the rest."""

    board: str
    limit: str
    amount: int
    seed: int

    @property
    def routes(self):
        """Those beside the probe. Only a program with the default memory has any."""
        if self.limit not in ("drivers", "dimmers", "frequencies", "meters") or self._pods(self._rng())[1]:
            return []
        return self._rng().sample(sorted(_ROUTES), self._rng().randint(1, len(_ROUTES)))

    def _rng(self):
        return random.Random(self.seed)

    def files(self):
        rng = self._rng()
        devices, kib = self._pods(rng)
        pins = iter(_PINS[self.board])
        devices = [_wired(device, pins) for device in devices]
        limits = boards_limits.named(self.board, is_worker=False).limits
        probe = _PROBES.get(self.limit, "return True").format(self.amount, limits=limits)
        main = f"import kube32\ndef probe():\n    {probe}\nkube32.route('/')(lambda request: [probe()])\n"
        if self.limit == "topics":
            main += "".join(f"kube32.on('topic{n}')(print)\n" for n in range(self.amount))
        files = {"main.py": main + "\n".join(_ROUTES[path] for path in self.routes)}
        if self.limit == "ports":
            files["pod.yaml"] = _with_node_ports(self.amount)
        if devices:
            files["devices.yaml"] = json.dumps({"devices": {f"d{n}": one for n, one in enumerate(devices)}})
        files |= {name: code for name, code in _DRIVERS.items() if any(d["driver"] == name for d in devices)}
        if self.limit == "secret":
            keys = rng.randint(1, 8)
            files["secrets.yaml"] = "".join(f"KEY{n}: {'x' * (self.amount // keys)}\n" for n in range(keys))
        return files, kib and f"{kib}Ki"

    def _pods(self, rng):
        """The Devices, and the program's memory in KiB or None."""
        small = {"driver": "chip-temp"}
        if self.limit == "pods":
            return [small] * (self.amount - 1), 40
        if self.limit == "drivers":
            names = rng.choices(["sensor.py", "relays.py"], k=self.amount - 1)
            return [{"driver": name} for name in names], rng.choice([38, None])
        if self.limit == "dimmers":
            return [
                {"driver": name} for name in rng.choices(["light", "dimmer.py"], [3, 1], k=self.amount)
            ], None
        if self.limit == "frequencies":
            return [
                {"driver": "light", "config": {"frequency-hz": 500 * (n + 1)}} for n in range(self.amount)
            ], None
        if self.limit in ("meters", "buttons"):
            return [{"driver": "pulse-meter" if self.limit == "meters" else "button"}] * self.amount, None
        if self.limit == "senders":
            return [{"driver": "sensor.py", "hardware": {}}] * (self.amount - 1) + [
                {"driver": "ds18b20"}
            ], None
        if self.limit == "memory":
            count, kib = rng.randint(3, 5) + 13 * (self.board == "devkit"), rng.randint(38, 52)
            each = (self.amount - kib - _OVERHEAD_KIB) / count - _OVERHEAD_KIB
            return [small | {"memory": f"{max(4, round(each))}Ki"}] * count, kib
        others = [{"driver": name} for name in rng.sample(["light", "pulse-meter"], rng.randint(0, 2))]
        return [small] * rng.randint(0, 3) + others, None


def _wired(device, pins):
    if "hardware" in device:
        return device | {"hardware": {"rmt-tx": f"pin={next(pins)}"}}
    return device | {"pins": {"pin": next(pins)}} if device["driver"] in _WITH_PIN else device


def _with_node_ports(count):
    labels = {"app": "probe"}
    container = {"name": "probe", "ports": [{"name": "http", "containerPort": 7000}]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    ports = [{"name": f"p{n}", "port": 80 + n, "targetPort": "http"} for n in range(count)]
    specs = {
        ("apps/v1", "Deployment"): {"selector": {"matchLabels": labels}, "template": template},
        ("v1", "Service"): {"type": "NodePort", "selector": labels, "ports": ports},
    }
    return "\n---\n".join(
        json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": "probe"}, "spec": spec})
        for (version, kind), spec in specs.items()
    )


def generate(board, count, seed):
    """Takes the limits in turn, each alternately from below and from above. A third are at the very edge."""
    rng, aims = random.Random(f"{board} {seed}"), list(AIMS[board].items())
    for number in range(count):
        limit, aim = aims[number // 2 % len(aims)]
        distance = round(aim * rng.choice([0, rng.uniform(0, 0.1), rng.uniform(0.1, 0.3)]))
        amount = aim + 1 + distance if number % 2 else aim - distance
        yield Case(board, limit, amount, rng.getrandbits(32))


@dataclass(frozen=True)
class Outcome:
    """`failure` is "" if the project worked. `warnings` are those of `deploy` and of the node."""

    failure: str
    warnings: list


class Site:
    """A cluster with a board, which is empty again after each trial."""

    def __init__(self, cluster, node):
        self.cluster, self.node, self._trials = cluster, node, 0

    def read(self, case):
        self._trials += 1
        folder = self.cluster.folder / f"{self.node}-{self._trials}"
        files, memory = case.files()
        write(folder, files)
        env = {"LARGE": "x" * case.amount} if case.limit == "variable" else {}
        return project_folder.read(folder, "", PodFlags(env, node=self.node, memory=memory))

    def trial(self, case):
        wanted, printed, log = self.read(case), io.StringIO(), ""
        shown = Findings(show=show_one)
        with redirect_stderr(printed):
            try:
                self.run(
                    lambda cluster: workflow.run(
                        replace(cluster, findings=shown), wanted, Options(), quiet=True
                    )
                )
                failure, log = self._probe(case)
            except (UserError, ApiError) as error:
                failure = f"{error} {printed.getvalue()}"
        self.remove(wanted.project)
        lines = (printed.getvalue() + log).splitlines()
        return Outcome(failure, [line for line in lines if "warning:" in line or line.startswith("[LIMIT]")])

    def run(self, verb):
        return asyncio.run(connected(Target(self.cluster.kubeconfig, "", ""), verb))

    def listed(self, plural):
        return json.loads(self.cluster.http("GET", f"/api/v1/namespaces/default/{plural}")[2])["items"]

    def _probe(self, case):
        (pod,) = self.listed("pods?labelSelector=app")
        path = f"/api/v1/namespaces/default/pods/{pod['metadata']['name']}"
        body = self.cluster.http("GET", f"{path}/proxy/")[2]
        failures = [] if body.strip() == b"[true]" else [body.decode()]
        for route in case.routes * 3:  # the later requests find garbage in the heap
            if (status := self.cluster.http("GET", f"{path}/proxy{route}")[0]) != 200:
                failures.append(f"{route}: {status}")
        failures += filter(None, map(self._error_of, self.listed("pods?labelSelector=kube32.io%2Fdevice")))
        log = self.cluster.http("GET", f"{path}/log")[2].decode()
        return f"{' '.join(failures)} {log}" if failures else "", log

    def _error_of(self, driver):
        def report():
            path = f"/api/v1/namespaces/default/pods/{driver['metadata']['name']}/proxy/"
            body = self.cluster.http("GET", path)[2].decode()
            return NO_READING not in body and body

        body = self.cluster.until("the driver has a reading or an error", report)
        return "" if '"ok":true' in body.replace(" ", "") else body

    def remove(self, project):
        async def remove(cluster):
            await removal.carry_out(cluster, await removal.find(cluster, f"project/{project}", force=True))

        if self.listed("pods"):
            with redirect_stdout(io.StringIO()):
                self.run(remove)
        self.cluster.until("the pods have ended", lambda: not self.listed("pods"))
        self.cluster.http("DELETE", f"/api/v1/namespaces/default/persistentvolumeclaims/{project}")
        self.cluster.until("the files are deleted", lambda: not self._volumes())

    def _volumes(self):
        return json.loads(self.cluster.http("GET", "/api/v1/persistentvolumes")[2]).get("items")


class DevkitSite(Site):
    """The firmware as its own control plane. It reboots for each kind of limit, and after its pod pool has shrunk.

    Otherwise the pool would stay small, or keep the memory of the previous trial's pods for their replacement.
    """

    def __init__(self, devkit):
        super().__init__(devkit, "control")
        self._boot()
        self._full_pool, self._limit = self._pool(), None

    def trial(self, case):
        is_other_limit = self._limit not in (None, case.limit)
        self._limit = case.limit
        if is_other_limit or self._pool() < self._full_pool:
            self.cluster.processes[self.node].stop()
            self._boot()
            assert self._pool() == self._full_pool
        return super().trial(case)

    def _boot(self):
        self.cluster.boot("--hardware", "devkit", "--psram", str(2 << 20), program=devkit_program())

    def _pool(self):
        def ask():
            status, _, body = self.cluster.http("GET", f"/api/v1/nodes/{self.node}/proxy/capacity")
            return status == 200 and json.loads(body)

        capacity = self.cluster.until("the node reports its capacity", ask)
        return capacity["freeBytes"] + sum(capacity["pods"].values())
