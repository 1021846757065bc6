"""A new pod finds its workload's newest saved state on its node."""

import asyncio

import pytest
from tests.unit.controllers.evicting import cordon, told
from tests.unit.controllers.migrating import until
from tests.unit.controllers.peers import running
from tests.unit.controllers.programs import PATH, active, deploy, drain, power_off, power_on, running_on, save

from kube32.contract import NAMES
from kube32.model.objects import annotation, name_of, node_of
from kube32.model.state_records import StateRecord
from kube32.model.workloads import Workload

pytestmark = pytest.mark.tier("medium")


async def displaced(cell):
    """The program saved 25 at home, and then 10 on node b."""
    pod = await deploy(cell)
    await save(cell, pod, b"25", 0)
    pod = await drain(cell, pod)
    await save(cell, pod, b"10", 1)
    return pod


async def delete(cell, pod):
    await cell.client.delete("Pod", name_of(pod), "default", grace_s=0)


def values_at_start(cell, node="a"):
    """A list that gets the node's value whenever a pod starts there."""
    peer, values = cell.kubelets.nodes[node], []

    def on_pod(pod):
        values.append(peer.saved_states[PATH].value if PATH in peer.saved_states else None)
        return running(pod)

    peer.on_pod = on_pod
    return values


async def replace(cell, pod, node="a"):
    """Returns the next pod and the value that it started with."""
    values = values_at_start(cell, node)
    await delete(cell, pod)
    return await running_on(cell, node, besides=pod), values[0]


async def test_the_next_pod_starts_at_home_with_the_newest_value(cell):
    pod, value = await displaced(cell), bytes(range(256)) * 4
    await save(cell, pod, value, 1)
    other = StateRecord(Workload(f"{PATH}-2", "uid"), 7, b"1\n" * 300)
    cell.kubelets.nodes["b"].saved_states[other.workload.path] = other
    assert (await replace(cell, pod))[1] == value
    assert [record.generation for record in cell.kubelets.nodes["a"].saved_states.values()] == [2]
    assert not await told(cell, "StaleState")


async def test_a_rollout_takes_the_value_that_the_old_pod_saves_as_it_stops(cell):
    pod, values = await displaced(cell), values_at_start(cell)
    restart = {"spec": {"template": {"metadata": {"annotations": {"restarted": "now"}}}}}
    await cell.client.patch("Deployment", "echo", restart, "default")
    await asyncio.sleep(5)
    assert not active(cell)
    await save(cell, pod, b"11", 1)
    await delete(cell, pod)
    assert await until(cell, lambda: values) == [b"11"]


@pytest.mark.parametrize("node", ["a", ""], ids=["pinned", "scheduled"])
async def test_outside_a_project_the_old_pod_also_stops_before_its_value_is_copied(cell, node):
    pod, values = await deploy(cell, node=node, project=""), values_at_start(cell, "b")
    await save(cell, pod, b"10", 0)
    await cordon(cell, "a")
    template = {"metadata": {"annotations": {"restarted": "now"}}, "spec": {"nodeName": "b"} if node else {}}
    await cell.client.patch("Deployment", "echo", {"spec": {"template": template}}, "default")
    await asyncio.sleep(5)
    assert not values and not any(map(node_of, active(cell)))
    await save(cell, pod, b"11", 0)
    await delete(cell, pod)
    assert await until(cell, lambda: values) == [b"11"]


async def test_a_rolling_update_on_the_same_node_starts_the_new_pod_first(cell):
    pod = await deploy(cell, node="", project="")
    await save(cell, pod, b"10", 0)
    cell.kubelets.nodes["a"].on_pod = lambda _: None
    restart = {"spec": {"template": {"metadata": {"annotations": {"restarted": "now"}}}}}
    await cell.client.patch("Deployment", "echo", restart, "default")
    await asyncio.sleep(5)
    assert list(map(node_of, active(cell))) == ["a", "a"]


async def test_the_scheduler_copies_it_to_the_node_that_it_has_to_choose(cell):
    pod = await deploy(cell, node="", project="")
    await save(cell, pod, b"25", 0)
    await cordon(cell, "a")
    assert (await replace(cell, pod, "b"))[1] == b"25"


async def test_replicas_keep_their_own_values(cell):
    pod = await deploy(cell, node="", replicas=2)
    await save(cell, await running_on(cell, "b"), b"2", 0)
    await save(cell, pod, b"1", 3)
    await cordon(cell, "a")
    values = values_at_start(cell, "b")
    await delete(cell, pod)
    assert await until(cell, lambda: values) == [b"2"]


async def test_a_leftover_with_a_higher_generation_does_not_replace_the_value_in_use(cell):
    """Release 0.5.0 left such copies behind."""
    pod = await deploy(cell)
    await save(cell, pod, b"in use", 0)
    await save(cell, pod, b"leftover", 4, "b")
    assert (await replace(cell, pod))[1] == b"in use"
    assert cell.kubelets.nodes["a"].saved_states[PATH].generation == 5


@pytest.mark.parametrize(("meanwhile", "expected"), [(b"25", b"10"), (b"18", b"18")])
async def test_a_copy_out_of_reach_is_reported_and_used_later_unless_superseded(cell, meanwhile, expected):
    pod = await displaced(cell)
    await power_off(cell, "b")
    for _ in range(2):
        pod, value = await replace(cell, pod)
        assert (value, annotation(pod, NAMES.ann_newer_state_on)) == (b"25", "b")
    assert "from node b" in await told(cell, "StaleState")
    await save(cell, pod, meanwhile, 0)
    await power_on(cell, "b")
    pod, value = await replace(cell, pod)
    assert (value, annotation(pod, NAMES.ann_newer_state_on)) == (expected, None)


@pytest.mark.parametrize(("node", "status"), [("b", 404), ("b", 500), ("a", 507)])
async def test_a_node_that_refuses_does_not_keep_the_program_from_starting(cell, node, status):
    pod = await displaced(cell)
    cell.kubelets.nodes[node].states_status = status
    pod, value = await replace(cell, pod)
    assert (value, annotation(pod, NAMES.ann_newer_state_on)) == (b"25", "b")


async def test_a_short_outage_of_the_source_only_delays_the_start(cell):
    pod, source = await displaced(cell), cell.kubelets.nodes["b"]
    source.reachable = False
    asyncio.get_running_loop().call_later(10, setattr, source, "reachable", True)
    assert (await replace(cell, pod))[1] == b"10"


async def test_no_pod_is_created_until_its_home_can_receive_the_value(cell):
    pod, values = await displaced(cell), values_at_start(cell)
    await power_off(cell, "a")
    await delete(cell, pod)
    await asyncio.sleep(60)
    assert not active(cell)
    assert "node a" in await told(cell, "WaitsForState")
    await power_on(cell, "a")
    assert await until(cell, lambda: values) == [b"10"]


async def test_a_bare_pod_that_names_another_node_gets_a_warning(cell):
    await deploy(cell)
    pod = await cell.add_pod("bare", "a")
    await save(cell, pod, b"1", 0)
    await delete(cell, pod)
    await cell.add_pod("bare", "b")
    await asyncio.sleep(1)
    assert "from node a" in await told(cell, "StaleState")


@pytest.mark.parametrize(("remedy", "expected"), [("power", b"25"), ("annotation", None)])
async def test_an_edit_of_the_node_waits_for_a_value_that_is_out_of_reach(cell, remedy, expected):
    pod, values = await deploy(cell), values_at_start(cell, "b")
    await save(cell, pod, b"25", 0)
    await power_off(cell, "a")
    await cell.client.patch(
        "Deployment", "echo", {"spec": {"template": {"spec": {"nodeName": "b"}}}}, "default"
    )
    await asyncio.sleep(120)
    assert not values and f"{NAMES.ann_newer_state_on}=a" in await told(cell, "FailedScheduling")
    if remedy == "power":
        await power_on(cell, "a")
    else:
        marks = {"metadata": {"annotations": {NAMES.ann_newer_state_on: "a"}}}
        await cell.client.patch("Deployment", "echo", marks, "default")
    await asyncio.sleep(10)
    if remedy == "power":
        assert name_of(pod) not in map(name_of, active(cell))
        await delete(cell, pod)  # as its kubelet does, now that the rollout has ended it
    await asyncio.sleep(20)
    assert values == [expected]


@pytest.mark.parametrize("was_stopped", [True, False])
async def test_a_pod_that_its_worker_has_saved_is_not_evicted_while_no_other_node_matches(cell, was_stopped):
    await cell.client.patch("Node", "a", {"metadata": {"labels": {"only": "here"}}})
    await deploy(cell, node="", project="")
    selector = {"spec": {"template": {"spec": {"nodeSelector": {"only": "here"}}}}}
    (first,) = active(cell)
    await cell.client.patch("Deployment", "echo", selector, "default")
    pod = await running_on(cell, "a", besides=first)
    await cell.client.patch(
        "Node", "a", {"metadata": {"annotations": {NAMES.ann_left: str(was_stopped).lower()}}}
    )
    await power_off(cell, "a")
    await asyncio.sleep(600)
    assert (name_of(pod) in map(name_of, active(cell))) == was_stopped
