"""Plays the rounds of a plan: moves all pods at once, breaks what the plan says, mends it, waits until all is quiet."""

import http.client
import json
import signal
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial

import wasmtime

from kube32.contract import CONSTANTS, LIMITS
from kube32.model.objects import uid_of
from tests.e2e.chaos.clients import Client, counter
from tests.e2e.chaos.judge import Loss, complaints
from tests.e2e.chaos.plan import BY_USERS, CONTROL, LINKS, SOURCE, TARGET, Fault, Kind, Round
from tests.e2e.support.parties import CONTROL as CONTROL_PLANE
from tests.e2e.support.parties import FINAL, Parties
from tests.e2e.support.world import Obj
from tests.patience import PATIENCE_S

# Pages of memory: a larger pod is longer in each step.
SIZES = (1, 1, 1, 32)
_PODS = "/api/v1/namespaces/default/pods"
_CONFIGS = "/api/v1/namespaces/default/configmaps"
_MOVES = "/apis/kube32.io/v1/namespaces/default/checkpoints"
_PERIODIC = f"{_MOVES}?labelSelector=kube32.io%2Ftrigger%3Dperiodic"
_DELAY_S = 0.15
_LOOK_S = 0.02
_AT_ONCE = 16
# One pod of so many is saved from time to time.
_SAVED = 4
_INTERVAL = "kube32.io/checkpoint-interval"
# The last renewal of a Lease may be this much older than the moment when its node went away.
_LOST_S = (CONSTANTS.node_lost_ms - LIMITS.node_lease_renew_ms) / 1000
_BALLAST, _BALLAST_PAGES = "ballast", 110


@dataclass
class Play:
    """Pods with a client each. `losses`: for each pod when it may have lost its state. `recovered_s`: when the last
    fault ended.
    """

    sizes = SIZES
    ballast_pages = _BALLAST_PAGES

    parties: Parties
    pods: tuple[str, ...]
    seed: int
    pause_s: float = 0.05
    clients: dict[str, Client] = field(default_factory=dict)
    losses: dict[str, list[Loss]] = field(default_factory=dict)
    ends: Counter[str] = field(default_factory=Counter)
    story: list[str] = field(default_factory=list)
    recovered_s: float = 0.0
    _round: int = 0
    _listed_s: float = 0.0
    _unseen_s: dict[str, float] = field(default_factory=dict)
    _others: list[str] = field(default_factory=list)
    _threads: ThreadPoolExecutor = field(default_factory=lambda: ThreadPoolExecutor(_AT_ONCE))
    _own: threading.local = field(default_factory=threading.local)
    _connections: list[http.client.HTTPSConnection] = field(default_factory=list)

    def begin(self) -> None:
        self.deploy()
        self.start_clients()

    def deploy(self) -> None:
        """Deploys the pods, each with a ConfigMap."""
        for pages in {*self.sizes, self.ballast_pages}:
            self.parties.world.push(f"counter-{pages}", bytes(wasmtime.wat2wasm(counter(pages))))
        ballast = self.parties.world.pod_of(f"counter-{self.ballast_pages}", _BALLAST, CONTROL_PLANE)
        # Who kills the control plane kills its node.
        self._ask("PATCH", f"/api/v1/nodes/{CONTROL_PLANE}", {"spec": {"unschedulable": True}})
        for number, pod in enumerate(self.pods):
            self.losses[pod] = []
            self._config(pod)
            self._deploy(pod, self.parties.nodes[number % len(self.parties.nodes)])
        for pod in (str(ballast["metadata"]["name"]), *self.pods):
            self.parties.world.ready(pod)

    def start_clients(self) -> None:
        for number, pod in enumerate(self.pods):
            client = Client(
                self.parties.cluster, pod, self.parties.nodes, self.seed * 1000 + number, pause_s=self.pause_s
            )
            self.clients[pod] = client
            client.start()

    def end(self) -> list[str]:
        """Stops the clients. Returns what they complain about."""
        for client in self.clients.values():
            client.stopped.set()
        for client in self.clients.values():
            client.join(PATIENCE_S)
        self._threads.shutdown()
        for connection in self._connections:
            connection.close()
        return self.complaints()

    def complaints(self) -> list[str]:
        return [
            f"{pod}: {complaint}"
            for pod, client in self.clients.items()
            for complaint in complaints(client.answers[:], self.losses[pod])
        ]

    def play(self, one: Round) -> None:
        """Moves all pods and lets the faults of this round happen. Returns when every pod serves again."""
        self._round += 1
        places = {pod: self._place(pod) for pod in self.pods}
        targets = {
            pod: self._further(places[pod], turn) for pod, turn in zip(self.pods, one.turns, strict=True)
        }
        first = self.pods[0]
        parties = {SOURCE: places[first], TARGET: targets[first], CONTROL: CONTROL_PLANE}
        self.story.append(
            f"round {self._round}: {first} from {places[first]} to {targets[first]}; "
            + "; ".join(map(str, one.faults))
        )
        faults = [self._threads.submit(self._befall, fault, parties[fault.party]) for fault in one.faults]
        moves = [
            self._threads.submit(self._move, pod, targets[pod], delay_s)
            for pod, delay_s in zip(self.pods, one.delays_s, strict=True)
        ]
        for task in faults:
            task.result()
        self.recovered_s = time.monotonic()
        for task in moves:
            task.result()
        self._until_quiet()

    def summary(self) -> str:
        """What has happened in all."""
        answers = sum(len(client.answers) for client in self.clients.values())
        afresh = sum(len({a.life for a in client.answers}) - 1 for client in self.clients.values())
        ends = ", ".join(f"{count} {phase}" for phase, count in sorted(self.ends.items()))
        return f"moves: {ends}; {answers} answers; pods that started afresh: {afresh}"

    # --- moves ---

    def _name(self, pod: str) -> str:
        return f"{pod}-{self._round}"

    def _further(self, node: str, turns: int) -> str:
        nodes = self.parties.nodes
        return nodes[(nodes.index(node) + turns) % len(nodes)]

    def _move(self, pod: str, target: str, delay_s: float) -> None:
        time.sleep(delay_s)
        spec = {"podName": pod, "action": "Move", "target": {"nodeName": target}}
        self._ask("POST", _MOVES, {"metadata": {"name": self._name(pod)}, "spec": spec})

    def _place(self, pod: str) -> str:
        return str(self._ask("GET", f"{_PODS}/{pod}")[1]["spec"]["nodeName"])

    def _until_quiet(self) -> None:
        """Waits for the end of each move, then for an answer of each pod."""
        for pod in self.pods:
            name = self._name(pod)
            self._until(f"the move {name} ends", partial(self._is_over, name))
        while self._others:
            name = self._others.pop()
            self._until(f"{name} ends", partial(self._is_over, name))
        now_s = time.monotonic()
        for pod, client in self.clients.items():
            self._until(f"{pod} answers", partial(client.answered_since, now_s), pod)

    def _is_over(self, name: str) -> bool:
        status, found = self._ask("GET", f"{_MOVES}/{name}")
        phase = "gone" if status == 404 else (found.get("status") or {}).get("phase", "")
        if phase not in (*FINAL, "gone"):
            return False
        self.ends[phase] += 1
        if phase == "Failed":
            self.story.append(f"  {name}: {found['status'].get('message')}")
        return True

    def _until(self, what: str, check, pod: str = "") -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not check():
            if time.monotonic() > deadline:
                seen = json.dumps(self._ask("GET", f"{_PODS}/{pod}")[1]) if pod else ""
                refusal = self.clients[pod].last_refusal if pod else ""
                raise AssertionError(f"not within {PATIENCE_S} s: {what}. {refusal} {seen}")
            time.sleep(self.pause_s)

    # --- faults ---

    def _befall(self, fault: Fault, party: str) -> None:
        name = self._name(self.pods[0])
        deadline = time.monotonic() + 2
        while time.monotonic() < deadline and not self._has_reached(name, fault.step):
            time.sleep(_LOOK_S / 4)
        time.sleep(fault.after_s)
        if fault.kind in BY_USERS:
            self._by_users(fault, party, name)
        elif fault.kind in LINKS:
            with self._perhaps_lost(fault, party):
                self._cut(fault, party)
        elif fault.kind is Kind.HANG:
            with self._perhaps_lost(fault, party):
                self.parties.pause(party)
                time.sleep(fault.lasts_s)
                self.parties.resume(party)
        else:
            self._kill(fault, party)

    @contextmanager
    def _perhaps_lost(self, fault: Fault, party: str) -> Iterator[None]:
        """A node that is away for long counts as lost: its pods with periodic checkpoints go on from the latest one
        elsewhere, and from nothing older. All other pods keep their state.
        """
        if party == CONTROL_PLANE or fault.lasts_s < _LOST_S:
            yield
            return
        since_s, saved, there = time.monotonic(), self._saved(), self._started_on(party)

        def look_again() -> tuple[dict[str, float], set[str]]:
            """A migration to the node may complete just as the node goes away."""
            time.sleep(_LOST_S / 2)
            return self._saved(), self._started_on(party)

        later = self._threads.submit(look_again)
        yield
        saved, there = later.result()[0] | saved, later.result()[1] | there
        for pod in there & saved.keys():
            why = f"{party} was away for so long that it was lost"
            self.losses[pod].append(Loss(since_s, time.monotonic(), why, saved[pod]))

    def _has_reached(self, name: str, step: str) -> bool:
        order = ("", "Pending", "Saving", "Moving", *FINAL)
        status, found = self._ask("GET", f"{_MOVES}/{name}")
        phase = "" if status == 404 else (found.get("status") or {}).get("phase", "")
        return order.index(phase) >= order.index(step)

    def _kill(self, fault: Fault, party: str) -> None:
        since_s = time.monotonic()
        self.parties.kill(party, signal.SIGKILL if fault.kind is Kind.KILL else signal.SIGTERM)
        lost, saving, saved = set(), set(), {}
        if party != CONTROL_PLANE and fault.kind is Kind.KILL:
            # Now, and not when it is back: by then the pods may have gone on elsewhere and been saved again.
            saving, saved = self._saving(), self._saved()
            # What it had sent may still arrive.
            lost = self._started_on(party)
            time.sleep(fault.lasts_s)
            lost |= self._started_on(party)
        else:
            time.sleep(fault.lasts_s)
        for pod in lost:
            until_s = time.monotonic()
            why = f"{party} was killed while it ran there"
            self.losses[pod].append(Loss(since_s, until_s, why, saved.get(pod)))
            if pod in saving and pod not in saved:  # its first snapshot may have arrived in time
                self.losses[pod].append(Loss(since_s, until_s, why, 0.0))
        self.parties.revive(party)

    def _saving(self) -> set[str]:
        """The pods whose periodic checkpoint is in progress."""
        found = self._ask("GET", _PERIODIC)[1]["items"]
        return {one["spec"]["podName"] for one in found if (one.get("status") or {}).get("phase") == "Saving"}

    def _saved(self) -> dict[str, float]:
        """When the latest periodic checkpoint of each pod was taken, for those that have one. Without a clock,
        that is no earlier than the last list in which it was missing.
        """
        now_s, wall = time.monotonic(), datetime.now(UTC)
        found = self._ask("GET", _PERIODIC)[1]["items"]
        self._unseen_s = {uid_of(one): self._unseen_s.get(uid_of(one), self._listed_s) for one in found}
        self._listed_s = now_s
        saved: dict[str, float] = {}
        for checkpoint in found:
            status = checkpoint.get("status") or {}
            if status.get("phase") == "Saved" and (self.parties.firmware is None or "dataGone" not in status):
                if self.parties.clocks:
                    taken_s = self._unseen_s[uid_of(checkpoint)]
                else:
                    taken_s = now_s - (wall - datetime.fromisoformat(status["takenAt"])).total_seconds()
                pod = checkpoint["spec"]["podName"]
                saved[pod] = max(saved.get(pod, 0.0), taken_s)
        return saved

    def _started_on(self, node: str) -> set[str]:
        """The pods that have started on a node, which alone has their state."""
        _, found = self._ask("GET", f"{_PODS}?fieldSelector=spec.nodeName%3D{node}")
        return {
            pod["metadata"]["name"]
            for pod in found["items"]
            if any(row.get("containerID") for row in (pod.get("status") or {}).get("containerStatuses") or [])
        } & set(self.pods)

    def _cut(self, fault: Fault, node: str) -> None:
        link = self.parties.links[node]
        if fault.kind is Kind.CUT:
            link.cut()
        elif fault.kind is Kind.SLOW:
            link.delay_s = _DELAY_S
        else:
            link.forget()
        time.sleep(fault.lasts_s)
        link.delay_s = 0.0
        link.mend()

    def _by_users(self, fault: Fault, node: str, move: str) -> None:
        pod = self.pods[0]
        if fault.kind is Kind.CHECKPOINT:
            self._ask("DELETE", f"{_MOVES}/{move}")
        elif fault.kind is Kind.NODE:
            self._ask("DELETE", f"/api/v1/nodes/{node}")
        elif fault.kind is Kind.CONFIG:
            self._ask("DELETE", f"{_CONFIGS}/{pod}")
            time.sleep(fault.lasts_s)
            self._config(pod)
        elif fault.kind is Kind.FULL:
            self._fill(fault)
        elif fault.kind is Kind.DRAIN:
            self._drain(fault, pod)
        elif fault.kind is Kind.CANCEL:
            self._ask("PATCH", f"{_MOVES}/{move}", {"spec": {"cancel": True}})
        elif fault.kind is Kind.REPLACE:
            found = self._ask("GET", f"{_PODS}/{pod}")[1]
            for name in ("annotations", "resourceVersion", "uid"):
                found["metadata"].pop(name, None)
            self._ask("PUT", f"{_PODS}/{pod}", found)
        elif fault.kind in (Kind.AGAIN, Kind.SAVE):
            self._others.append(f"{move}-too")
            spec = {"podName": pod, "action": "Move" if fault.kind is Kind.AGAIN else "Save"}
            self._ask("POST", _MOVES, {"metadata": {"name": self._others[-1]}, "spec": spec})
        elif fault.kind is Kind.LABEL:
            end_s = time.monotonic() + fault.lasts_s
            while time.monotonic() < end_s:
                labels = {"at": str(time.monotonic_ns())}
                self._ask("PATCH", f"{_PODS}/{pod}", {"metadata": {"labels": labels}})
        else:
            since_s = time.monotonic()
            self._ask("DELETE", f"{_PODS}/{pod}")
            self._until(f"{pod} is gone", lambda: self._ask("GET", f"{_PODS}/{pod}")[0] == 404)
            self._deploy(pod, node)
            self.losses[pod].append(Loss(since_s, time.monotonic(), "it was deleted"))

    def _drain(self, fault: Fault, pod: str) -> None:
        """Evicts a pod while all nodes are cordoned. Moves that begin meanwhile fail."""
        for node in self.parties.nodes:
            self._ask("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": True}})
        self._ask("POST", f"{_PODS}/{pod}/eviction", {"metadata": {"name": pod}})
        time.sleep(fault.lasts_s)
        for node in self.parties.nodes:
            self._ask("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": None}})

    def _fill(self, fault: Fault) -> None:
        """Saves a pod that takes nearly half of the room, three times."""
        names = [f"{_BALLAST}-{self._round}-{number}" for number in range(3)]
        for name in names:
            self._ask("POST", _MOVES, {"metadata": {"name": name}, "spec": {"podName": _BALLAST}})
        time.sleep(fault.lasts_s)
        for name in names:
            self._ask("DELETE", f"{_MOVES}/{name}")

    # --- objects ---

    def _config(self, pod: str) -> None:
        self._ask("POST", _CONFIGS, {"metadata": {"name": pod}, "data": {"greeting": "hello"}})

    def _is_periodic(self, pod: str) -> bool:
        return self.pods.index(pod) % _SAVED == 1

    def _resources(self, pod: str) -> Obj:
        return {}

    def _deploy(self, pod: str, node: str) -> None:
        image = f"wasm://counter-{self.sizes[self.pods.index(pod) % len(self.sizes)]}"
        reference = {"configMapKeyRef": {"name": pod, "key": "greeting"}}
        container = {"name": "main", "image": image, "env": [{"name": "GREETING", "valueFrom": reference}]}
        spec = {"nodeName": node, "containers": [{**container, "resources": self._resources(pod)}]}
        annotations = {_INTERVAL: "10s"} if self._is_periodic(pod) else {}
        self._ask("POST", _PODS, {"metadata": {"name": pod, "annotations": annotations}, "spec": spec})

    def _ask(self, method: str, path: str, body: Obj | None = None) -> tuple[int, Obj]:
        """A request as users make it: again while the control plane is away. Returns 404, 409 and 422 as they are."""
        data = None if body is None else json.dumps(body).encode()
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        host, port, token, context = self.parties.cluster.access
        headers = {"Content-Type": kind, "Authorization": f"Bearer {token}"}
        deadline = time.monotonic() + PATIENCE_S
        while True:
            answer = b""
            # One connection for each thread.
            connection = getattr(self._own, "connection", None)
            if connection is None:
                connection = http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S / 2)
                self._own.connection = connection
                self._connections.append(connection)
            try:
                connection.request(method, path, data, headers)
                response = connection.getresponse()
                status, answer = response.status, response.read()
                if status < 300 or status in (404, 409, 422):
                    return status, json.loads(answer)
                assert status >= 429, answer
            except OSError, http.client.HTTPException:
                connection.close()
            assert time.monotonic() < deadline, (method, path, answer)
            time.sleep(_LOOK_S * 5)
