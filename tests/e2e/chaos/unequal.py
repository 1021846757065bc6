"""Moves, drains and kills on nodes of unequal size, with pods at and just beyond the limits of the smaller ones.

Every pod has periodic checkpoints, so none may ever restart without its state.
"""

import random
import time
from dataclasses import dataclass
from functools import partial

from kube32.contract import limits_for
from kube32.model.objects import has_started, node_of, uid_of
from tests.e2e.chaos.clients import Client
from tests.e2e.chaos.plan import SOURCE, Fault, Kind
from tests.e2e.chaos.play import _MOVES, _PODS, Play
from tests.e2e.support import hoarder
from tests.e2e.support.parties import CONTROL

NODES = {
    "laptop": ("--memory", "4Mi"),
    "card": ("--profile", "board"),
    "devkit": ("--profile", "board-psram", "--memory", "600Ki"),
    "small": ("--profile", "board", "--memory", "256Ki"),
}
BOARDS = ("card", "devkit")
_CARD, _DEVKIT = limits_for("board"), limits_for("board-psram")
_CONFIG = _CARD.k32s_config_bytes - 10  # with its path and lengths, the ConfigMap fills the section
_FILES = _CARD.pod_empty_dir_bytes
_REST = _CARD.k32s_files_bytes - _FILES - 20  # with both paths and lengths, the two files fill the section
# How each pod is created, and what it may take in the course of a run.
PODS = {
    "plain": ({}, {}),
    "tiny": ({"memory": "8Ki"}, {"a": (0, 20_000)}),
    "growing": ({}, {"pages": (2, 3, 6)}),
    "limited": ({"memory": "128Ki"}, {"pages": (2,)}),
    "files": ({"memory": "16Ki"}, {"a": (_FILES, _FILES + 1), "b": (_REST, _REST + 1)}),
    "big-files": (
        {"memory": "8Ki"},
        {"a": (0, _DEVKIT.pod_empty_dir_bytes, _DEVKIT.pod_empty_dir_bytes + 1)},
    ),
    "channels": ({"memory": "8Ki"}, {"channels": (_CARD.pod_channels,) * 3 + (_CARD.pod_channels + 1,)}),
    "config": ({"memory": "8Ki", "config": _CONFIG}, {}),
    "big-config": ({"memory": "8Ki", "config": _CONFIG + 1}, {}),
}
_CLIENT_PAUSE_S = 0.5
_NODE_LOST_S = 27


@dataclass
class UnequalPlay(Play):
    """`ends` also counts drains and kills."""

    def begin(self) -> None:
        """Starts all pods on the largest node, and waits for their first checkpoints."""
        self._cordon(CONTROL, True)
        for pod, (options, _) in PODS.items():
            hoarder.create(self.parties.world, pod, "laptop", saved=True, **options)
        for number, pod in enumerate(self.pods):
            self.parties.world.ready(pod)
            self.losses[pod] = []
            seed = self.seed * 1000 + number
            self.clients[pod] = Client(
                self.parties.cluster, pod, self.parties.nodes, seed, pause_s=_CLIENT_PAUSE_S
            )
            self.clients[pod].start()
        self._until("every pod has a checkpoint", lambda: self._saved().keys() == set(self.pods))

    @property
    def operations(self) -> int:
        """Completed moves, drains and kills. Refused moves do not count."""
        return self.ends["Completed"] + self.ends["drains"] + self.ends["kills"]

    def step(self) -> None:
        """Changes what pods hold and moves all of them; of three rounds one has a drain meanwhile, and one a kill."""
        self._round += 1
        chance = random.Random(f"{self.seed} {self._round}")
        self._until("all pods run", lambda: all(map(has_started, self._all().values())))
        for pod, (_, wishes) in PODS.items():
            for what, amounts in wishes.items():
                if chance.random() < 0.3:
                    self._until(f"{pod} takes {what}", partial(self._take, pod, what, chance.choice(amounts)))
        moves = []
        for pod in self.pods:
            target = chance.choice(("", self._further(self._place(pod), chance.randrange(1, len(NODES)))))
            moves.append(self._threads.submit(self._move, pod, target, chance.uniform(0, 0.3)))
        time.sleep(chance.uniform(0, 0.6))
        if self._round % 3 == 1:
            self._drain_node(chance.choice(self.parties.nodes))
        elif self._round % 3 == 2:
            party = chance.choice((*self.parties.nodes, *BOARDS, CONTROL))
            kind = chance.choice((Kind.KILL, Kind.KILL, Kind.END))
            lasts_s = _NODE_LOST_S if party != CONTROL and chance.random() < 0.2 else chance.uniform(0.1, 2)
            self.story.append(f"round {self._round}: {party} {kind} for {lasts_s:.1f} s")
            self._kill(Fault(kind, SOURCE, "", 0, lasts_s), party)
            self.ends["kills"] += 1
        for move in moves:
            move.result()
        self._until_quiet()

    def _take(self, pod: str, what: str, amount: int) -> bool:
        """False while the pod is not available."""
        path = f"{_PODS}/{pod}/proxy/{what}"
        return self.parties.cluster.http("POST", path, amount.to_bytes(4, "little"))[0] == 200

    def _drain_node(self, node: str) -> None:
        """As kubectl drain does it. Afterwards no pod may be there."""
        self.story.append(f"round {self._round}: {node} is drained")
        self._cordon(node, True)
        there = {name: uid_of(pod) for name, pod in self._all().items() if node_of(pod) == node}
        for name in there:
            self._ask("POST", f"{_PODS}/{name}/eviction", {"metadata": {"name": name}})
        self._until(
            f"{node} is drained", lambda: {*there.values()}.isdisjoint(map(uid_of, self._all().values()))
        )
        for _ in range(4):
            time.sleep(0.4)
            back = [name for name, pod in self._all().items() if node_of(pod) == node]
            assert not back, f"on the drained node {node}: {back}"
        self._cordon(node, None)
        self.ends["drains"] += 1
        evictions = f"{_MOVES}?labelSelector=kube32.io%2Ftrigger%3Deviction"
        self._until(
            "the evicted pods run",
            lambda: all(
                c["status"]["phase"] in ("Completed", "Failed")
                for c in self._ask("GET", evictions)[1]["items"]
            ),
        )

    def _cordon(self, node: str, cordoned: bool | None) -> None:
        self._ask("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": cordoned}})

    def _all(self) -> dict:
        found = {pod["metadata"]["name"]: pod for pod in self._ask("GET", _PODS)[1]["items"]}
        assert found.keys() == set(self.pods), "a pod was deleted"
        return found
