"""The control plane works at all its limits inside a devkit's counted 32-bit heap, and the heap does not grow.

KUBE32_SOAK_SECONDS is how long it runs; by default, two rounds.
"""

import json
import os
import ssl
import time
from collections import Counter
from contextlib import ExitStack, closing
from itertools import count
from random import Random

import wasmtime

from kube32.contract import CONSTANTS
from tests.api_requests import TABLE, encoded
from tests.e2e.support.devkit import CONFIG_MAPS, devkit_program
from tests.e2e.support.tiny import SMALL
from tests.wat import serves

SECONDS = float(os.environ.get("KUBE32_SOAK_SECONDS", "0"))
ROUND_S = 5
# Pods that have moved have more annotations, and idle connections to kubelets come and go.
TOLERANCE_BYTES = 32 * 1024
CORE = "/api/v1/namespaces/default"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"
WATCHED = (f"{CORE}/pods", CONFIG_MAPS, f"{CORE}/secrets", DEPLOYMENTS)
FROM_NOW = "watch=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan"
WORKERS = [f"w{number}" for number in range(CONSTANTS.cluster_nodes - 1)]
OWN_PODS = [f"own{number}" for number in range(CONSTANTS.cluster_own_pods)]
REPLICAS = 4
APPS = [f"app{number}" for number in range((CONSTANTS.cluster_pods - len(OWN_PODS)) // REPLICAS)]
RELEASES = 6


class Soak:
    def __init__(self, devkit):
        self.devkit = devkit
        self.rng = Random(1)
        self.headers = {"Authorization": f"Bearer {devkit.access[2]}"}
        self.connection = devkit.connection()
        self.statuses = Counter()
        self.values = {}  # what has been acknowledged of each ConfigMap
        self.calls = Counter()  # of each pod

    def close(self):
        self.connection.close()

    def send(self, connection, *request):
        """Reconnects once: at its connection limit, the server closes one that has been idle for a second."""
        try:
            connection.request(*request)
            return connection.getresponse()
        except ConnectionError, ssl.SSLEOFError:
            self.statuses["reconnected"] += 1
            connection.close()
            connection.request(*request)
            return connection.getresponse()

    def ask(self, method, path, body=None, media="application/json", accept="*/*", allowed=()):
        headers = self.headers | {"Content-Type": media, "Accept": accept}
        response = self.send(self.connection, method, path, encoded(body), headers)
        data = response.read()
        self.statuses[response.status] += 1
        assert response.status < 300 or response.status in allowed, (method, path, data, self.heap())
        return data if "/proxy/" in path else json.loads(data)

    def heap(self):
        return self.devkit.facts("HEAP")

    def apply(self, app):
        labels = {"app": app}
        template = {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": "c", "image": "wasm://small"}]},
        }
        deployment = {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": app, "labels": {"round": self.text(8)}},
            "spec": {"replicas": REPLICAS, "selector": {"matchLabels": labels}, "template": template},
        }
        self.ask(
            "PATCH", f"{DEPLOYMENTS}/{app}?fieldManager=soak", deployment, "application/apply-patch+yaml"
        )

    def text(self, size):
        return self.rng.randbytes(size // 2).hex()

    def release(self, number):
        """A Secret of the size of a Helm revision."""
        return {"metadata": {"name": f"release{number}"}, "data": {"release": self.text(12_000)}}

    def settle(self):
        def all_ready():
            time.sleep(0.3)
            rows = self.ask("GET", f"{CORE}/pods?includeObject=None", accept=TABLE)["rows"]
            return [row["cells"][1:3] for row in rows] == [["1/1", "Running"]] * CONSTANTS.cluster_pods

        self.devkit.until("all pods are Ready", all_ready)

    def fill(self):
        world = self.devkit.world
        world.push("small", bytes(wasmtime.wat2wasm(SMALL.replace(serves(room=0x1000), serves(room=0x100)))))
        for number, name in enumerate(OWN_PODS):
            world.pod_of("small", name, "control", memory="" if number == 0 else "3584")
        for number in range(CONSTANTS.cluster_pods - len(OWN_PODS) - REPLICAS * len(APPS)):
            world.pod_of("small", f"spare{number or ''}", WORKERS[0])
        for app in APPS:
            self.apply(app)
            self.ask(
                "POST",
                f"{CORE}/services",
                {"metadata": {"name": app}, "spec": {"selector": {"app": app}, "ports": [{"port": 80}]}},
            )
        self.settle()
        for number in range(RELEASES):
            self.ask("POST", f"{CORE}/secrets", self.release(number))
        for number in count():
            name, value = f"m{number}", self.text(380)
            answer = self.ask(
                "POST", CONFIG_MAPS, {"metadata": {"name": name}, "data": {"k": value}}, allowed=[403]
            )
            if answer["kind"] == "Status":
                break
            self.values[name] = value
        assert f"{CONSTANTS.cluster_objects} objects" in answer["message"]
        self.ask("DELETE", f"{CONFIG_MAPS}/{self.values.popitem()[0]}")  # for the Checkpoint of a move

    def move(self, pod, **target):
        def result():
            status = self.ask("GET", f"{CHECKPOINTS}/{name}")["status"]
            return status["phase"] in ("Completed", "Failed") and status

        spec = {"podName": pod, "action": "Move", "target": target}
        name = self.ask("POST", CHECKPOINTS, {"metadata": {"generateName": f"{pod}-"}, "spec": spec})[
            "metadata"
        ]["name"]
        status = self.devkit.until("the migration ends", result)
        assert status["phase"] == "Completed", (status, self.heap())
        self.ask("DELETE", f"{CHECKPOINTS}/{name}")
        self.devkit.until("the Checkpoint has gone", lambda: not self.ask("GET", CHECKPOINTS)["items"])
        self.calls[pod] += 1
        assert int.from_bytes(self.ask("GET", f"{CORE}/pods/{pod}/proxy/"), "little") == self.calls[pod]

    def work(self):
        rng = self.rng
        for name in rng.sample(list(self.values), 10):
            self.values[name] = self.text(380)
            self.ask(
                "PATCH",
                f"{CONFIG_MAPS}/{name}",
                {"data": {"k": self.values[name]}},
                "application/merge-patch+json",
            )
        number = rng.randrange(RELEASES)
        self.ask("PUT", f"{CORE}/secrets/release{number}", self.release(number))
        self.apply(app := rng.choice(APPS))
        self.ask("DELETE", f"{CORE}/pods?labelSelector=app={app}&limit=1")
        self.settle()
        pod = rng.choice(OWN_PODS)
        self.move(pod)
        self.move(pod, nodeName="control")
        self.ask("POST", CONFIG_MAPS, b"[" * 100_000, allowed=(400, 503))
        listed = {
            item["metadata"]["name"]: item["data"].get("k") for item in self.ask("GET", CONFIG_MAPS)["items"]
        }
        assert listed.items() >= self.values.items()

    def round(self):
        """Works while all watches are open. Their events wait in the sockets' buffers."""
        with ExitStack() as stack:
            watches = []
            for number in range(CONSTANTS.cluster_watches):
                connection = stack.enter_context(closing(self.devkit.connection()))
                target = f"{WATCHED[number % len(WATCHED)]}?{FROM_NOW}"
                watches.append(
                    stack.enter_context(
                        self.devkit.until("a watch is free", lambda c=connection, t=target: self.watch(c, t))
                    )
                )
            self.work()
            assert all(json.loads(watch.readline())["type"] != "ERROR" for watch in watches)

    def watch(self, connection, target):
        response = self.send(connection, "GET", target, None, self.headers)
        if response.status == 200:
            return response
        assert response.status == 429, response.read()
        connection.close()
        return None

    def resting_heap(self):
        """The heap in use, after the Events and the watch history have been replaced by uniform ones."""
        event = {
            "metadata": {"generateName": "e"},
            "involvedObject": {"kind": "Pod", "namespace": "default", "name": "spare"},
            "message": "x" * 400,
        }
        for _ in range(CONSTANTS.cluster_events * 3 // 2):
            self.ask("POST", f"{CORE}/events", event)
        time.sleep(1)  # the server notices closed watches within a quarter of this
        return self.heap()["usedBytes"]


def test_the_heap_returns_to_its_level_after_work_at_the_limits(blank):
    board = blank.boot(program=devkit_program())
    for name in WORKERS:
        blank.board(name)
    with closing(Soak(blank)) as soak:
        soak.fill()
        soak.round()
        before, began, rounds = soak.resting_heap(), time.monotonic(), 0
        print(f"\nat the limits: {soak.heap()} {blank.store_facts()}", flush=True)
        while rounds < 2 or time.monotonic() < began + SECONDS:
            soak.round()
            rounds += 1
            time.sleep(max(0, began + min(rounds * ROUND_S, SECONDS) - time.monotonic()))
        print(
            f"{rounds} rounds, {dict(soak.statuses)}: {before} to {soak.resting_heap()} bytes, {soak.heap()}"
        )
        blank.until("the heap is back at its level", lambda: soak.resting_heap() < before + TOLERANCE_BYTES)
        pods = soak.ask("GET", f"{CORE}/pods")["items"]
        assert not any(pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods)
    assert board.stop() == 0, board.log


class PeriodicSoak(Soak):
    """Three pods of the last app have periodic checkpoints, which fill the snapshot pool."""

    def ask(self, method, path, *arguments, **options):
        answer = super().ask(method, path, *arguments, **options)
        if (method, path) == ("GET", CHECKPOINTS):  # a migration waits until its own has gone
            answer["items"] = [item for item in answer["items"] if item["spec"].get("action") == "Move"]
        return answer

    def protect(self):
        pods = self.ask("GET", f"{CORE}/pods?labelSelector=app={APPS[-1]}")["items"][:3]
        interval = {"metadata": {"annotations": {"kube32.io/checkpoint-interval": "10s"}}}
        for pod in pods:
            self.ask(
                "PATCH", f"{CORE}/pods/{pod['metadata']['name']}", interval, "application/merge-patch+json"
            )
            for _ in range(2):  # for a Checkpoint and its successor
                self.ask("DELETE", f"{CONFIG_MAPS}/{self.values.popitem()[0]}")

    def await_checkpoints(self, besides=frozenset()):
        """The names of three saved Checkpoints that are not among `besides`."""

        def saved():
            items = Soak.ask(self, "GET", CHECKPOINTS)["items"]
            names = {
                item["metadata"]["name"] for item in items if item.get("status", {}).get("phase") == "Saved"
            }
            time.sleep(0.3)
            return len(names - besides) >= 3 and names

        return self.devkit.until("three periodic checkpoints", saved)


def test_periodic_checkpoints_continue_at_the_limits(blank, monkeypatch):
    board = blank.boot(program=devkit_program())
    for name in WORKERS:
        blank.board(name)
    with closing(PeriodicSoak(blank)) as soak:
        soak.fill()
        soak.protect()
        monkeypatch.setitem(globals(), "APPS", APPS[:-1])  # the work deletes pods of these
        first = soak.await_checkpoints()
        for _ in range(2):
            soak.round()
        soak.await_checkpoints(besides=first)
        print(f"\n{dict(soak.statuses)} {soak.heap()} {blank.facts('POOL')['capacityBytes']}")
    assert board.stop() == 0, board.log
