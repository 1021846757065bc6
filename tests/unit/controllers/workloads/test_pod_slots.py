"""No workload can block the cluster: controllers back off, and finished pods are collected at the pod limit."""

import asyncio

import orjson
import pytest
from tests.unit.controllers.peers import no_memory, running
from tests.unit.controllers.workloads.world import daemon_set, deployment, job, template

from kube32.client.api import ApiError
from kube32.contract import LIMITS

pytestmark = pytest.mark.tier("medium")


REJECTED = {"phase": "Failed", "reason": "CapabilityAdmissionFailed", "message": "GPIO 19 is reserved"}
RECREATE = {"type": "Recreate"}


async def reject(world, *images):
    """Every node rejects the pods of these images."""
    await world.cell.keep_alive("a", "b", "c")

    def admit(pod):
        assert created(world) < 100, "the controller does not back off"
        return REJECTED if pod["spec"]["containers"][0]["image"] in images else running(pod)

    for node in world.cell.kubelets.nodes.values():
        node.on_pod = admit


def created(world):
    return sum(kind == "ADDED" and obj["kind"] == "Pod" for kind, obj in world.cell.history)


@pytest.mark.parametrize("strategy", [RECREATE, {"type": "RollingUpdate"}], ids=["Recreate", "RollingUpdate"])
async def test_a_deployment_of_rejected_pods_backs_off_and_a_correction_starts_at_once(world, strategy):
    await reject(world, "wasm://m")
    await world.create(deployment(replicas=1, strategy=strategy, template=template(nodeName="a")))
    await asyncio.sleep(600)
    assert created(world) == 10  # after 0, 1, 3, 7 ... 511 s
    assert len(world.pods()) == LIMITS.deployment_failed_pods
    await world.set_image("wasm://n")
    await asyncio.sleep(0.5)
    assert [pod["status"]["phase"] for pod in world.pods()] == ["Running"]


async def test_the_replicas_of_a_deployment_back_off_together(world):
    await reject(world, "wasm://m")
    await world.create(deployment(replicas=5))
    await asyncio.sleep(20)
    assert 5 <= created(world) <= 25 and len(world.pods()) == LIMITS.deployment_failed_pods
    for node in world.cell.kubelets.nodes.values():
        node.on_pod = running
    await asyncio.sleep(12)
    assert len(world.alive()) == 5


async def test_both_revisions_of_a_stuck_rollout_back_off(world):
    await reject(world, "wasm://m", "wasm://n")
    await world.create(deployment(replicas=1))
    await asyncio.sleep(2)
    await world.set_image("wasm://n")
    await asyncio.sleep(600)
    assert created(world) <= 20
    assert [pod["spec"]["containers"][0]["image"] for pod in world.pods()] == ["wasm://n"] * 2


async def test_a_corrected_daemon_set_does_not_wait_for_its_back_off(world):
    await reject(world, "wasm://m")
    await world.create(daemon_set())
    await asyncio.sleep(600)
    await world.set_image("wasm://n", "DaemonSet")
    await asyncio.sleep(0.5)
    assert [pod["status"]["phase"] for pod in world.pods()] == ["Running"] * 3


@pytest.mark.parametrize("manifest", [deployment, job])
async def test_a_pod_whose_template_names_its_node_waits_there_for_memory(world, manifest):
    await world.cell.keep_alive("a", "b", "c")
    world.cell.kubelets.nodes["a"].on_pod = no_memory
    workload = manifest()
    workload["spec"]["template"]["spec"]["nodeName"] = "a"
    await world.create(workload)
    await asyncio.sleep(120)
    assert {pod["spec"].get("nodeName") for pod in world.pods()} == {"a"}


async def test_a_scheduled_pod_leaves_a_node_without_memory(world):
    await world.cell.keep_alive("a", "b", "c")
    world.cell.kubelets.nodes["a"].on_pod = no_memory
    await world.create(deployment())
    await asyncio.sleep(120)
    assert [pod["status"]["phase"] for pod in world.pods()] == ["Running"] * 3


async def test_a_job_with_more_completions_than_pod_slots_completes(world):
    world.cell.server.cluster.has_board_limits = True
    await world.cell.keep_alive("a", "b", "c")
    await world.cell.add_pod()
    for node in world.cell.kubelets.nodes.values():
        node.on_pod = lambda pod: {"phase": "Succeeded"}
    await world.create(job(completions=40, parallelism=3))
    await world.until(lambda: world.condition("Complete", "Job", "work"))
    assert world.status("Job", "work")["succeeded"] == 40 and created(world) == 41
    assert len(world.pods()) == LIMITS.cluster_pods and len(world.alive()) == 1


async def test_the_oldest_finished_pod_makes_way_and_no_other(world):
    cell = world.cell
    cell.server.cluster.has_board_limits = True
    pods = [await cell.add_pod(f"pod-{number}") for number in range(LIMITS.cluster_pods)]

    async def create(name, **query):
        body = orjson.dumps({"metadata": {"name": name}, "spec": template(nodeName="a")["spec"]})
        path, headers = "/api/v1/namespaces/default/pods", {"Content-Type": "application/json"}
        async with await cell.client.raw("POST", path, query=query, headers=headers, body=body) as response:
            await cell.client.check(response)
            await response.read()
            return response.headers.get("Warning", "")

    async def missing():
        left = {pod["metadata"]["name"] for pod in (await cell.client.list("Pod")).items}
        return {pod["metadata"]["name"] for pod in pods} - left

    await cell.client.patch("Pod", "pod-0", {"metadata": {"finalizers": ["example.com/hold"]}}, "default")
    await cell.set_status(pods[0], {"phase": "Succeeded"})
    with pytest.raises(ApiError, match="at most 32 pods") as refused:
        await create("new")
    assert refused.value.has_cause("CapacityExceeded")
    await cell.set_status(pods[7], {"phase": "Failed"})
    await cell.set_status(pods[3], {"phase": "Succeeded"})
    await create("new", dryRun="All")
    with pytest.raises(ApiError, match="already exists"):
        await create("pod-1")
    assert not await missing()
    assert "the finished pod default/pod-7 was deleted" in await create("new")
    assert await missing() == {"pod-7"}
    await create("newer")
    assert await missing() == {"pod-3", "pod-7"}
