"""A devkit control plane lends its heap to its pods, and takes back what they do not need.

The simulator has no counterpart, so only expectations count. They need a worker, because the control plane then
also keeps heap free for snapshots.
"""

from collections.abc import Awaitable, Callable
from functools import wraps
from itertools import count

from kube32.conformance import pods
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import Scenario, scenario
from kube32.conformance.scenarios.store import _power_cycle
from kube32.conformance.session import Response, Session, manifest
from kube32.contract import CONSTANTS, NAMES
from kube32.formats.quantity import parse
from kube32.model.objects import Obj, annotation, is_true, name_of

_DEFAULT_FLOOR = str(CONSTANTS.cluster_own_memory_bytes)
_FILLER = {"data": {"a": "x" * 8000}}
_LARGE_POD_BYTES = 64 * 1024
_SHRUNK_BYTES = CONSTANTS.cluster_own_memory_start_bytes - 64 * 1024  # after the first step


def _on_lending_node(steps: Callable[[Session, str], Awaitable[None]]) -> Scenario:
    """`steps` also gets the name of the control plane's node."""

    @wraps(steps)
    async def run(s: Session) -> None:
        if s.side.label != "tested":
            return
        own = s.side.nodes[0]
        has_default_floor = annotation(own.obj, NAMES.ann_memory_floor) == _DEFAULT_FLOOR
        has_chip_heap = own.is_firmware and annotation(own.obj, NAMES.ann_firmware_kind) != "native"
        if not (has_default_floor and has_chip_heap and own.is_schedulable):
            raise Skipped("needs a schedulable control plane with a devkit's heap and its default pod budget")
        if own.capacity["pods"]:
            raise Skipped(f"needs the whole pod budget, but node {own.name} runs other pods")
        # Only a boot with a small store restores the budget.
        await _restart(s)
        await steps(s, own.name)
        await s.call("DELETE", s.path("ConfigMap"))
        await _restart(s)

    return scenario(nodes=2, disruptive=True, power_cycle=True, may_skip=True)(run)


async def _budget(s: Session, node: str) -> int:
    return int(parse((await s.get("Node", node))["status"]["allocatable"]["memory"]))


async def _fill_store(s: Session) -> tuple[list[str], Response]:
    """The names of the ConfigMaps that were accepted, and the refusal of the next."""
    names: list[str] = []
    for number in count():
        name = f"filler-{number}"
        response = await s.send("POST", s.path("ConfigMap"), manifest("ConfigMap", name, **_FILLER))
        if response.code != 201:
            break
        names.append(name)
    return names, response


async def _restart(s: Session) -> None:
    await s.create("Lease", "sample")
    await _power_cycle(s)


async def _request_count(s: Session, pod: str) -> int:
    path = s.path("Pod", pod, "proxy/state")
    await s.until(f"pod {pod} to respond", lambda: s.send("GET", path), lambda got: got.code == 200)
    return (await pods.probe(s, pod)).counter


async def _run_pods(s: Session, node: str, names: list[str]) -> None:
    for name in names:
        await pods.create_pod(s, name, memory=str(_LARGE_POD_BYTES), nodeName=node)
    for name in names:
        await pods.ready(s, name)


async def _fill_node(s: Session, node: str) -> list[str]:
    """Starts pods until one does not fit. One more is deleted, so that the node has no MemoryPressure."""

    def is_settled(pod: Obj) -> bool:
        return is_true(pod, "Ready") or "OutOfmemory" in str(pod["status"])

    names: list[str] = []
    for number in count():
        names.append(f"pod-{number}")
        await pods.create_pod(s, names[-1], memory=str(_LARGE_POD_BYTES), nodeName=node)
        pod = await s.wait("Pod", names[-1], "to start or be refused", is_settled)
        if not is_true(pod, "Ready"):
            break
    for _ in range(2):
        await s.delete("Pod", names.pop())
    await s.wait("Node", node, "to have free memory", lambda found: not is_true(found, "MemoryPressure"))
    return names


async def _expect_all_after_power_cut(s: Session, pod_names: list[str], stored: list[str]) -> None:
    await _restart(s)
    counts = [await _request_count(s, name) for name in pod_names]
    s.expect("request counts after the power cut", counts, [1] * len(pod_names))
    found = {name_of(one) for one in await s.items("ConfigMap")}
    s.expect("ConfigMaps that the power cut lost", set(stored) - found, set())


@_on_lending_node
async def for_objects(s: Session, node: str) -> None:
    """The budget shrinks for objects. Its pod keeps its state, and four pods of 64 KiB still fit."""
    names = ["first", "second", "third", "fourth"]
    await _run_pods(s, node, names[:1])
    s.expect("requests before the store is full", await _request_count(s, names[0]), 1)
    stored, _ = await _fill_store(s)
    await s.until(
        "the Node to show a smaller budget", lambda: _budget(s, node), lambda shown: shown <= _SHRUNK_BYTES
    )
    for _ in range(5):
        await s.delete("ConfigMap", stored.pop())
    await _run_pods(s, node, names[1:])
    s.expect("requests after the budget has shrunk", await _request_count(s, names[0]), 2)
    await _expect_all_after_power_cut(s, names, stored)


@_on_lending_node
async def held_by_pods(s: Session, node: str) -> None:
    """Pods that use the whole budget keep it. New objects are refused, and the cluster stays operable."""
    await s.create("ConfigMap", "edited")
    names = await _fill_node(s, node)
    for name in names[:4]:  # without snapshots, the flash would be full before the heap
        await s.create("Checkpoint", name, spec={"podName": name})
        await pods.in_phase(s, "Checkpoint", name, "Saved", "Failed")
    stored, refusal = await _fill_store(s)
    s.expect(f"the refusal names a pod: {refusal}", f"{s.namespace}/pod-" in refusal.body["message"])
    await s.patch("ConfigMap", "edited", metadata={"labels": {"small": "edit"}})
    await s.delete("ConfigMap", "edited")
    s.expect("MemoryPressure", is_true(await s.get("Node", node), "MemoryPressure"), False)
    counts = [await _request_count(s, name) for name in names]
    s.expect("request counts beside a full store", counts, [1] * len(names))
    await _expect_all_after_power_cut(s, names, stored)
