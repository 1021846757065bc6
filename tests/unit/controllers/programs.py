"""A project's program on scripted nodes that keep saved state."""

import asyncio

from tests.unit.controllers.evicting import cordon, evict
from tests.unit.controllers.migrating import start, until
from tests.unit.controllers.peers import restore_from
from tests.unit.controllers.workloads.world import deployment

from kube32.contract import NAMES
from kube32.model.objects import has_started, is_deleting, name_of, node_of
from kube32.model.state_records import StateRecord
from kube32.model.workloads import workload_of

PATH = "default/deployments/echo"


async def deploy(cell, marks=None, *, node="a", project="heat", replicas=1):
    """Starts the controllers and a Deployment. Node c is cordoned, so a displaced pod goes to b."""
    await cell.push_module()
    await cordon(cell, "c")
    status = {"addresses": [{"type": "InternalIP", "address": "127.0.0.1"}]}
    for name in "abc":
        await cell.client.patch("Node", name, {"status": status}, subresource="status")
    await start(cell)
    body = deployment(replicas=replicas)
    body["metadata"]["labels"] = {NAMES.label_project: project} if project else {}
    body["spec"]["template"]["metadata"]["annotations"] = marks or {}
    body["spec"]["template"]["spec"] |= {"nodeName": node} if node else {}
    await cell.client.create("Deployment", body)
    return await running_on(cell, node or "a")


def active(cell):
    return [pod for pod in cell.pods.items.values() if not is_deleting(pod)]


async def running_on(cell, node, besides=None):
    replaced = besides and name_of(besides)

    def found():
        settled = (pod for pod in active(cell) if has_started(pod) and not restore_from(pod))
        return [pod for pod in settled if node_of(pod) == node and name_of(pod) != replaced]

    return (await until(cell, found))[0]


async def drain(cell, pod):
    await cordon(cell, "a")
    await evict(cell, name_of(pod))
    return await running_on(cell, "b")


async def uncordon(cell, node="a"):
    await cell.client.patch("Node", node, {"spec": {"unschedulable": None}})


async def power_off(cell, node):
    cell.silent.add(node)
    cell.kubelets.nodes[node].reachable = False
    await asyncio.sleep(30)


async def power_on(cell, node):
    cell.silent.discard(node)
    cell.kubelets.nodes[node].reachable = True
    await asyncio.sleep(6)
    await cell.set_ready(node, "True")


async def save(cell, pod, value, generation, node=""):
    """As the pod's kubelet stores and lists a value."""
    node, workload = node or node_of(pod), workload_of(pod)
    cell.kubelets.nodes[node].saved_states[workload.path] = StateRecord(workload, generation, value)
    status = {"volumesInUse": [f"{NAMES.saved_state_prefix}{workload.path}/{generation}"]}
    await cell.client.patch("Node", node, {"status": status}, subresource="status")
    await asyncio.sleep(0.1)
