"""k32_state_save and k32_state_load: the value belongs to the workload, not to a pod or a node."""

import struct
from contextlib import suppress
from dataclasses import replace
from functools import partial

from kube32.client import saved_states
from kube32.client.api import ApiError
from kube32.conformance import fault_steps, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.helpers import migrate
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import ABI, KUBELET, NAMES
from kube32.model.objects import is_deleting, is_true, name_of, node_of
from kube32.model.state_records import StateRecord
from kube32.model.workloads import Workload

_NO_STATE = (ABI.errors["K32_ERR_NOENT"], 0)


async def _deploy(s: Session, name: str, node: str = "") -> str:
    """Returns the name of the Deployment's pod, which may run on `node` or else on the first two nodes."""
    allowed = [node] if node else s.nodes[:2]
    await pods.run_deployment(s, name, 1, module="saver", affinity=pods.on_nodes(*allowed))
    return await _pod_of(s, name)


async def _pod_of(s: Session, name: str, replaced: str = "") -> str:
    async def ready() -> list[str]:
        found = await s.items("Pod", f"?labelSelector=app={name}")
        return [name_of(pod) for pod in found if is_true(pod, "Ready") and not is_deleting(pod)]

    return (await s.until(f"a Ready pod of {name}", ready, lambda names: names[0] != replaced))[0]


async def _state(s: Session, pod: str, method: str = "GET") -> tuple[int, ...]:
    """The length or error, and the number. A POST first adds 1."""
    response = await s.send(method, s.path("Pod", pod, "proxy/"))
    return struct.unpack("<2i", response.data) if response.code == 200 else ()


@scenario("Deployment", on_node=True, pods=2)
async def belongs_to_the_workload(s: Session) -> None:
    pod = await _deploy(s, "first", s.nodes[0])
    s.expect("state of a new workload", await _state(s, pod), _NO_STATE)
    s.expect("state after a save", await _state(s, pod, "POST"), (4, 1))
    s.expect("state of another workload", await _state(s, await _deploy(s, "other", s.nodes[0])), _NO_STATE)
    await s.delete("Deployment", "other")
    await s.delete("Pod", pod)
    pod = await _pod_of(s, "first", pod)
    s.expect("state in the next pod", await _state(s, pod), (4, 1))
    await s.delete("Deployment", "first")
    await s.gone("Pod", pod)
    pod = await _deploy(s, "first", s.nodes[0])
    s.expect("state of the recreated workload", await _state(s, pod), (4, 1))
    await saved_states.delete(s.side.client, s.nodes[0], Workload(f"{s.namespace}/deployments/first"))
    s.expect("state after it was deleted on the node", await _state(s, pod), _NO_STATE)
    path = s.path("Node", s.nodes[0], "proxy") + KUBELET["savedStates"].path()
    await s.compare("a deletion without a workload", 400, "DELETE", path)


@scenario("Deployment", on_node=True, pods=2)
async def saved_at_a_stop(s: Session) -> None:
    """k32_stop runs once, before a deleted pod ends."""
    await pods.run_deployment(
        s, "last", 1, module="saver", affinity=pods.on_nodes(s.nodes[0]), terminationGracePeriodSeconds=30
    )
    pod = await _pod_of(s, "last")
    s.expect("state before the stop", await _state(s, pod, "DELETE"), _NO_STATE)
    await s.delete("Pod", pod)
    await s.gone("Pod", pod)
    s.expect("state in the next pod", await _state(s, await _pod_of(s, "last", pod)), (4, 1))


@scenario("Deployment", on_node=True, pods=2)
async def saved_at_the_write_limit(s: Session) -> None:
    """The node accepts the save of k32_stop, although it has just refused another."""
    options = {"affinity": pods.on_nodes(s.nodes[0]), "terminationGracePeriodSeconds": 30}
    await pods.run_deployment(s, "busy", 1, module="saver", **options)
    pod, count = await _pod_of(s, "busy"), 0
    while (await _state(s, pod, "POST"))[1] > count:
        count += 1
    await _state(s, pod, "DELETE")
    await s.delete("Pod", pod)
    await s.gone("Pod", pod)
    s.expect("saves of k32_stop", (await _state(s, await _pod_of(s, "busy", pod)))[1] - count, 1)


@scenario("Device", nodes=2, pods=1)
async def follows_a_device(s: Session) -> None:
    """A number keeps its value when its nodeName is edited, and when it is recreated on another node."""
    proxy = s.path("Pod", "level-driver", "proxy/")

    async def value_on(node: str) -> object:
        await s.wait(
            "Pod",
            "level-driver",
            f"to run on {node}",
            lambda pod: node_of(pod) == node and is_true(pod, "Ready"),
        )
        report = await s.until(
            "a reading", partial(s.send, "GET", proxy), lambda response: response.code == 200
        )
        return report.body["readings"]["value"]

    first, second = s.nodes[:2]
    await s.create("Device", "level", spec={"driver": "number", "nodeName": first})
    s.expect("initial value", await value_on(first), 0)
    await s.call("POST", proxy, {"action": "set", "value": 9})
    await s.patch("Device", "level", spec={"nodeName": second})
    s.expect("value after the edit", await value_on(second), 9)
    await s.call("POST", proxy, {"action": "set", "value": 40})
    await s.delete("Device", "level")
    await s.gone("Pod", "level-driver")
    await s.create("Device", "level", spec={"driver": "number", "nodeName": first})
    s.expect("value of the recreated Device", await value_on(first), 40)


@scenario("Device", on_node=True, pods=1)
async def of_a_recreated_device_has_no_levels(s: Session) -> None:
    """A user's driver appends the levels of `restore` to its value. Here they follow that of a number."""
    value, levels = struct.pack("<i", 7000), b"\0outKEY1\1\0out\1"
    record = StateRecord(Workload(f"{s.namespace}/devices/level", "deleted"), 0, value + levels)
    await saved_states.write(s.side.client, s.nodes[0], record)
    await s.create("Device", "level", spec={"driver": "number", "nodeName": s.nodes[0]})
    read = partial(s.send, "GET", s.path("Pod", "level-driver", "proxy/"))
    report = await s.until("a reading", read, lambda response: response.code == 200)
    s.expect("readings", report.body["readings"], {"value": 7})


@scenario(on_node=True, pods=1)
async def outlasts_a_bare_pod(s: Session) -> None:
    """A pod without an owner is redeployed by deleting it and creating it again."""
    await pods.run_pod(s, "bare", module="saver")
    s.expect("state after a save", await _state(s, "bare", "POST"), (4, 1))
    await s.delete("Pod", "bare")
    for name in ("first", "second"):  # the node looks for unused state whenever a pod has left
        await pods.run_pod(s, name, module="saver")
        await s.delete("Pod", name)
    await pods.run_pod(s, "bare", module="saver")
    s.expect("state of the new pod", await _state(s, "bare"), (4, 1))


@scenario("Deployment", on_node=True, pods=1)
async def read_and_replaced_through_the_node(s: Session) -> None:
    """Backups and `deploy --node` copy it this way."""
    pod = await _deploy(s, "copied", s.nodes[0])
    await _state(s, pod, "POST")
    (record,) = [
        found
        for found in await saved_states.read(s.side.client, s.nodes[0])
        if found.workload.path.startswith(f"{s.namespace}/") and found.workload.path.endswith("/copied")
    ]
    s.expect("the value on the node", record.value, struct.pack("<i", 1))
    entry = f"{NAMES.saved_state_prefix}{record.workload.path}/{record.generation}"
    await s.wait("Node", s.nodes[0], f"to list {entry}", lambda node: entry in node["status"]["volumesInUse"])
    await saved_states.write(s.side.client, s.nodes[0], replace(record, value=struct.pack("<i", 41)))
    path = s.path("Node", s.nodes[0], "proxy") + KUBELET["savedStates"].path()
    await s.compare("a damaged record", 400, "PUT", path, b"no record")
    s.expect("state after it was replaced", await _state(s, pod), (4, 41))


@scenario("Deployment", on_node=True, pods=1, disruptive=True)
async def of_deleted_workloads_gives_way(s: Session) -> None:
    """A node keeps it, but only until another workload needs the capacity."""
    node, prefix = s.nodes[0], f"{s.namespace}/deployments/"

    async def listed() -> list[str]:
        paths = [record.workload.path for record in await saved_states.read(s.side.client, node)]
        return [path.removeprefix(prefix) for path in paths if path.startswith(prefix)]

    pod = await _deploy(s, "deleted", node)
    await _state(s, pod, "POST")
    s.expect("workloads with state", await listed(), ["deleted"])
    with suppress(ApiError):  # the node is full
        for number in range(s.side.schedulable[0].limits.node_saved_states):
            record = StateRecord(Workload(f"{prefix}gone-{number}", "uid"), 0, b"1")
            await saved_states.write(s.side.client, node, record)
    await s.delete("Deployment", "deleted")
    save = partial(_state, s, await _deploy(s, "new", node), "POST")
    saved = await s.until("the node to notice the deleted workloads", save, lambda state: state[0] > 0)
    s.expect("state of a new workload", saved, (4, 1))


@scenario("Deployment", nodes=2, pods=1)
async def follows_a_migration(s: Session) -> None:
    """Also back to a node that has an older value."""
    pod = await _deploy(s, "saver")
    for count in (1, 2):
        await _state(s, pod, "POST")
        source = (await s.get("Pod", pod))["spec"]["nodeName"]
        pod = name_of(await migrate(s, pod, next(node for node in s.nodes if node != source)))
        s.expect(f"state after migration {count}", await _state(s, pod), (4, count))


@scenario(
    "Deployment",
    pods=1,
    power_cycle=True,
    only_if=Needs("a schedulable control plane", lambda side: side.nodes[0].is_schedulable),
)
async def survives_a_power_cut(s: Session) -> None:
    pod = await _deploy(s, "saver", s.side.nodes[0].name)
    s.expect("state after a save", await _state(s, pod, "POST"), (4, 1))
    await fault_steps.cut_control_plane_power(s)
    await fault_steps.nodes_are_back(s)

    async def read() -> tuple[int, ...]:
        return await _state(s, await _pod_of(s, "saver"))

    s.expect("state after the power cut", await s.until("the pod to respond", read), (4, 1))
