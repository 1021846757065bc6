"""Moves, rollouts and restarts of the controllers in any order: a Deployment never has a pod too many, and its Service
never an endpoint.
"""

import asyncio
import random

import pytest
from tests.unit.controllers.peers import Obj, eventually, running
from tests.unit.controllers.workloads.world import LABELS, World, deployment

from kube32.client.informer import Informer
from kube32.model.pod_address import pod_address

pytestmark = pytest.mark.tier("medium")


def endpoints(obj: Obj | None) -> list[tuple[str, str]]:
    """Pod and node of each address that takes requests."""
    subsets = (obj or {}).get("subsets") or []
    rows = [address for subset in subsets for address in subset.get("addresses") or []]
    return sorted((row["targetRef"]["name"], row["nodeName"]) for row in rows)


@pytest.mark.tier("slow")
@pytest.mark.parametrize("seed", range(4))
async def test_no_pod_is_too_many_whatever_happens_when(world: World, seed: int) -> None:
    chance = random.Random(seed)
    for node in world.cell.kubelets.nodes.values():
        node.on_pod = lambda pod: running(pod, podIP=pod_address(pod))
    service = {"metadata": {"name": "echo"}, "spec": {"selector": LABELS, "ports": [{"port": 80}]}}
    await world.client.create("Service", service, "default")
    await world.create(deployment(replicas=2))
    await world.rolled_out()
    too_many: list[int] = []
    served = Informer(world.client, "Endpoints", namespace="default")

    def look(kind: str, obj: Obj, old: Obj | None) -> None:
        names = [name for name, _ in endpoints(obj)]
        if len(names) > 3 or len(names) != len(set(names)):
            too_many.append(len(names))

    served.subscribe(look)
    world._spawn(served.run())

    def watch(kind: str, pod: Obj, old: Obj | None) -> None:
        count = len(world.alive(app="echo"))
        if count > 3:
            too_many.append(count)

    world.cell.pods.subscribe(watch)
    for number in range(20):
        bound = [p for p in world.alive() if p["spec"].get("nodeName")]
        if bound:
            await world.cell.checkpoint(f"m{number}", chance.choice(bound)["metadata"]["name"], action="Move")
        if chance.random() < 0.3:
            await world.cell._controllers[-1].stop()
            await world.cell.start()
        if chance.random() < 0.4:
            annotations = {"number": str(number)}
            await world.patch(
                "Deployment", {"spec": {"template": {"metadata": {"annotations": annotations}}}}
            )
        await asyncio.sleep(chance.random() * 0.05)
    await world.rolled_out()
    await world.until(lambda: len(world.pods()) == 2)
    there = sorted((p["metadata"]["name"], p["spec"]["nodeName"]) for p in world.pods())
    await eventually(lambda: endpoints(served.get("default", "echo")) == there)
    assert not too_many
