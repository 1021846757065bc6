"""Chaos with the firmware as control plane: every node slot is taken, and pod slots and store are nearly full."""

import threading
import time
from dataclasses import dataclass, field, replace

from kube32.contract import CONSTANTS
from kube32.model.objects import name_of
from tests.e2e.chaos.converging import ConvergingPlay
from tests.e2e.chaos.plan import CONTROL, Kind
from tests.e2e.chaos.play import _CONFIGS, _MOVES, _PODS
from tests.e2e.support.cardputer import heap
from tests.e2e.support.parties import CONTROL as CONTROL_PLANE
from tests.e2e.support.world import Watch

NODES = ("node-a", "node-b", "node-c", "node-d")
BOARDS = NODES[1:]
PODS = tuple(f"pod-{number}" for number in range(6))
# The rest of the store's objects are for nodes, workloads and Checkpoints.
_RECORDS = CONSTANTS.cluster_objects - 145
_PADDING = "x" * 250
# With the clients and the threads of the faults, these take all connections of users.
_WATCHED = (_MOVES, _PODS, "/api/v1/nodes", "/api/v1/events")


@dataclass
class DevkitPlay(ConvergingPlay):
    """`records` has the acknowledged value of each ConfigMap that is written during the faults; None if deleted."""

    sizes = (1,)
    ballast_pages = 1

    records: dict[str, str | None] = field(default_factory=dict)
    writes: int = 0
    _watches: dict[str, Watch] = field(default_factory=dict)
    _idle: list[str] = field(default_factory=list)
    _displaced: set[str] = field(default_factory=set)

    def deploy(self):
        super().deploy()
        # One slot each is for the ballast, the new pod of a convergence check, and a pod that is terminating.
        # Finished pods take whatever is free.
        free = CONSTANTS.cluster_pods - len(self.pods) - self.workloads.pod_slots - 3
        self._idle = [f"idle-{number}" for number in range(free)]
        for number, name in enumerate(self._idle):
            node = NODES[number % len(NODES)]
            container = {"name": "main", "image": "wasm://counter-1", "resources": self._resources(name)}
            self._ask(
                "POST",
                _PODS,
                {"metadata": {"name": name}, "spec": {"nodeName": node, "containers": [container]}},
            )
        for _ in range(_RECORDS):
            self._write()
        for name in self._idle:
            self.parties.world.ready(name)

    def _resources(self, pod):
        """Two pods have a whole page, so that each round displaces snapshots."""
        return {} if pod in self.pods[::3] else {"limits": {"memory": "8Ki"}}

    def play(self, one):
        for path in _WATCHED:
            if path not in self._watches or not self._watches[path].open:
                if path in self._watches:
                    self._watches[path].close()
                self._watches[path] = Watch(self.parties.cluster, f"{path}?watch=true")
            self._watches[path].events.clear()
        begun_s, over = time.monotonic(), threading.Event()
        writer = self._threads.submit(self._write_until, over)
        try:
            super().play(one)
        finally:
            over.set()
        writer.result()
        self._allow_displaced(begun_s)
        assert {*self.pods, *self._idle} <= set(map(name_of, self._ask("GET", _PODS)[1]["items"]))
        found = self._ask("GET", f"{_CONFIGS}?labelSelector=record")[1]["items"]
        stored = {item["metadata"]["name"]: item["data"]["value"] for item in found}
        assert stored == {name: value for name, value in self.records.items() if value is not None}

    def end(self):
        while self._watches:
            self._watches.popitem()[1].close()
        return super().end()

    def _write_until(self, over):
        for _ in range(_RECORDS):  # no record is overwritten before it was checked
            if over.wait(self.pause_s):
                return
            self._write()

    def _write(self):
        name, value = f"record-{self.writes % _RECORDS}", f"{self.writes:08}"
        self.writes += 1
        if self.records.get(name) is None:
            self._create_record(name, value)
        elif self.writes % 16:
            self._ask("PATCH", f"{_CONFIGS}/{name}", {"data": {"value": value}})
            self.records[name] = value
        else:
            self._ask("DELETE", f"{_CONFIGS}/{name}")
            self.records[name] = None

    def _create_record(self, name, value):
        metadata = {"name": name, "labels": {"record": ""}}
        self._ask("POST", _CONFIGS, {"metadata": metadata, "data": {"value": value, "padding": _PADDING}})
        self.records[name] = value

    def _saved(self):
        """A pod whose checkpoint is gone may restart without state, or be saved again from now on."""
        now_s, saved = time.monotonic(), super()._saved()
        unsaved = {pod for pod in self.pods if self._is_periodic(pod)} - saved.keys()
        self._displaced |= unsaved
        return {**dict.fromkeys(unsaved, now_s - 1), **saved}

    def _allow_displaced(self, since_s):
        """A pod may restart without state after the loss of its node if it had no checkpoint then."""
        while self._displaced:
            losses = self.losses[self._displaced.pop()]
            losses += [replace(loss, saved_s=None) for loss in losses if loss.since_s >= since_s]

    def resting_heap(self):
        """The heap in use without what grows up to a limit: Checkpoints, Events, the workers' connections and the
        text of Pods, which record their last restart. Removes the workloads, and prints the level after each step.
        """
        self.workloads.remove()
        for name in [name for name, value in self.records.items() if value is None]:
            self._create_record(name, "0" * 8)
        levels = [self._idle_heap()]
        for path in (
            f"{_MOVES}?labelSelector=kube32.io%2Ftrigger%21%3Dperiodic",
            "/api/v1/namespaces/default/events",
        ):
            self._ask("DELETE", path)
            levels.append(self._idle_heap())
        for link in self.parties.links.values():
            link.cut()
            link.reset()
        levels.append(self._idle_heap())
        for link in self.parties.links.values():
            link.mend()
        levels.append(levels[-1] - len(self.parties.cluster.http("GET", _PODS)[2]))
        print(
            "idle heap: {}; less Checkpoints {}, Events {}, connections {}, Pods {}".format(*levels),
            flush=True,
        )
        return levels[-1]

    def _idle_heap(self):
        # Until a heartbeat is flushed, the journal holds a second version of the Node. A user's write flushes it.
        for node in (CONTROL_PLANE, *NODES):
            flush = {"metadata": {"annotations": {"flush": f"{time.monotonic_ns():020}"}}}
            self._ask("PATCH", f"/api/v1/nodes/{node}", flush)
        for number in range(CONSTANTS.cluster_watch_events):
            self._ask("PATCH", f"{_CONFIGS}/record-0", {"data": {"padding": f"{number:0{len(_PADDING)}}"}})
        for node in NODES:
            self._ask("GET", f"/api/v1/nodes/{node}/proxy/capacity")
        for connection in self._connections:
            connection.close()
        samples = []
        for _ in range(5):
            time.sleep(0.2)
            samples.append(heap(self.parties.cluster, CONTROL_PLANE))
        return min(samples)


def without_restart(one):
    """The round with a control plane that hangs instead of ending, which would hide a leak."""
    faults = (replace(fault, kind=Kind.HANG) if fault.party == CONTROL else fault for fault in one.faults)
    return replace(one, faults=tuple(faults))
