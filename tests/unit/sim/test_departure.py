"""A node that leaves its cluster: its pods go on elsewhere, and none is lost by it ("Drain and evictions")."""

import asyncio

from tests.unit.kubelet.tools import COUNTER
from tests.unit.sim.world import World

from kube32.contract import NAMES
from kube32.model.checkpoints import latest_periodic


async def test_pods_leave_with_their_state_and_the_copy_is_waited_for(world: World) -> None:
    await world.run(COUNTER)
    departure = world.kubelets["one"].departure()
    await departure.announce()
    node = await world.client.get("Node", "one")
    assert node["spec"]["unschedulable"] and node["metadata"]["annotations"][NAMES.ann_left] == "true"
    await departure.empty()
    assert not world.kubelets["one"].registry.all()
    await world.ready("two")
    assert await world.ask() == b"201"


async def test_a_pod_that_would_be_lost_stays_with_its_node(world: World) -> None:
    """Nobody would start it again, and the node saves it."""
    await world.run(COUNTER)
    await world.client.patch("Node", "two", {"spec": {"unschedulable": True}})
    departure = world.kubelets["one"].departure()
    await departure.announce()
    await departure.empty()
    assert list(departure.stay.values()) == [
        "pod echo cannot migrate (there is no other node that is Ready and not cordoned) or restart on another "
        "node, so it remains on node one, which is shutting down"
    ]
    assert await world.ask() == b"200"


async def test_a_pod_with_a_checkpoint_interval_leaves_its_last_state_behind(world: World) -> None:
    """What it goes on from elsewhere is as new as what its node keeps, however long ago the last interval was."""

    async def saved(before: str = "") -> str:
        """The latest checkpoint, once it is another one."""
        while True:
            found = latest_periodic((await world.client.list("Checkpoint")).items, ("default", "echo"))
            if found is not None and found["metadata"]["name"] != before:
                return str(found["metadata"]["name"])
            await asyncio.sleep(0.02)

    await world.run(COUNTER, checkpoint_interval="1h")
    first = await saved()
    assert [await world.ask() for _ in range(3)] == [b"200", b"300", b"400"]
    await world.client.patch("Node", "two", {"spec": {"unschedulable": True}})
    departure, keeper = world.kubelets["one"].departure(), world.kubelets["one"].keeper
    await departure.announce()
    await departure.empty()
    await keeper.freeze()
    assert await keeper.save() == (1, [])
    await keeper.hand_in()
    # As when the node is lost.
    marks = {NAMES.ann_restore_from: await saved(first)}
    container = {"name": "main", "image": "wasm://echo"}
    twin = {
        "metadata": {"name": "twin", "annotations": marks},
        "spec": {"nodeName": "two", "containers": [container]},
    }
    await world.client.create("Pod", twin, "default")
    await world.ready("two", "twin")
    assert await world.ask("twin") == b"501"


async def test_a_returned_node_takes_pods_again_unless_somebody_had_cordoned_it(world: World) -> None:
    for cordoned in (None, True):
        await world.client.patch("Node", "one", {"spec": {"unschedulable": cordoned}})
        kubelet = world.kubelets["one"]
        await kubelet.departure().announce()
        status = kubelet._node_status
        assert status is not None
        status.leaving = False  # as after a restart
        status.send_again()
        await status._refresh()
        node = await world.client.get("Node", "one")
        assert node["spec"].get("unschedulable") is cordoned
        assert not {NAMES.ann_left, NAMES.ann_left_cordoned} & node["metadata"]["annotations"].keys()


async def test_a_restarted_control_plane_does_not_bring_a_leaving_node_back(world: World) -> None:
    kubelet = world.kubelets["one"]
    await kubelet.departure().announce()
    assert kubelet._node_status is not None
    kubelet._node_status.send_again()
    await kubelet._node_status._refresh()
    assert (await world.client.get("Node", "one"))["spec"]["unschedulable"]
