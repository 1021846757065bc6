"""Seeded projects near the limits of a board, and clusters that deploy and probe them from this process."""

import asyncio
import io
import json
import random
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass

from kube32.cli.cluster import Target, connected
from kube32.cli.errors import CliError
from kube32.cli.manifests import PodFlags
from kube32.cli.projects import _deploy, _folder, removal
from kube32.cli.projects.plan import Options
from kube32.client.api import ApiError
from tests.python.cluster import write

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
        "memory": 279,
        "drivers": 6,
        "message": 4096,
        "burst": 40,
        "secret": 10000,
        "scratch": 256 << 10,
        "files": 64,
        "topics": 16,
        "stored": 184 << 10,
    },
}
_OVERHEAD_KIB = 5.75
_SENSOR = "from kube32 import driver\ndriver.readings(level='m')(lambda: {'level': 1.5})\n"
_FILL = "with open({path!r}, 'wb') as file: return all(file.write(bytes(256)) for _ in range({{0}} // 256))"
_PROBES = {
    "message": "return kube32.publish('news', bytes({0}))",
    "burst": "return all(kube32.publish('news') for _ in range({0}))",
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

    def files(self):
        rng = random.Random(self.seed)
        devices, kib = self._pods(rng)
        probe = _PROBES.get(self.limit, "return True").format(self.amount)
        main = f"import kube32\ndef probe():\n    {probe}\nkube32.route('/')(lambda request: [probe()])\n"
        if self.limit == "topics":
            main += "".join(f"kube32.on('topic{n}')(print)\n" for n in range(self.amount))
        files = {"main.py": main}
        if devices:
            files["devices.yaml"] = json.dumps({"devices": {f"d{n}": one for n, one in enumerate(devices)}})
        if {"driver": "sensor.py"} in devices:
            files["sensor.py"] = _SENSOR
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
            return [{"driver": "sensor.py"}] * (self.amount - 1), rng.choice([38, None])
        if self.limit == "memory":
            count, kib = rng.randint(3, 5) + 3 * (self.board == "devkit"), rng.randint(38, 52)
            each = (self.amount - kib - _OVERHEAD_KIB) / count - _OVERHEAD_KIB
            return [small | {"memory": f"{max(4, round(each))}Ki"}] * count, kib
        return [small] * rng.randint(0, 5), None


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
        return _folder.read(folder, "", PodFlags(env, node=self.node, memory=memory))

    def trial(self, case):
        wanted, printed, log = self.read(case), io.StringIO(), ""
        with redirect_stderr(printed):
            try:
                self.run(lambda cluster: _deploy.run(cluster, wanted, Options(), quiet=True))
                failure, log = self._probe(wanted.project)
            except (CliError, ApiError) as error:
                failure = f"{error} {printed.getvalue()}"
        self.remove(wanted.project)
        lines = (printed.getvalue() + log).splitlines()
        return Outcome(failure, [line for line in lines if "warning:" in line or line.startswith("[LIMIT]")])

    def run(self, verb):
        return asyncio.run(connected(Target(self.cluster.kubeconfig, "", ""), verb))

    def listed(self, plural):
        return json.loads(self.cluster.http("GET", f"/api/v1/namespaces/default/{plural}")[2])["items"]

    def _probe(self, project):
        (pod,) = self.listed(f"pods?labelSelector=app%3D{project}")
        path = f"/api/v1/namespaces/default/pods/{pod['metadata']['name']}"
        body = self.cluster.http("GET", f"{path}/proxy/")[2]
        log = self.cluster.http("GET", f"{path}/log")[2].decode()
        return "" if body.strip() == b"[true]" else f"{body.decode()} {log}", log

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
