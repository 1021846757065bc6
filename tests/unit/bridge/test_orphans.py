"""Pods keep running when Kubernetes deletes their Node, and their replacements take them over."""

import asyncio

import pytest

from kube32.model.objects import is_true, labels_of

pytestmark = pytest.mark.tier("medium")


ORPHAN = "bridge.kube32.io/orphan"
# Longer than a copy waits for its replacement.
LONG_S = 700


async def outage(pair, *pods):
    """The bridge is away while the Node is deleted, and then its pods."""
    await pair.stop()
    await pair.upstream.client.delete("Node", "shed")
    await pair.remove(*pods)
    await pair.start()
    await pair.node()


async def test_replacements_take_over_the_copies_with_their_configuration(pair):
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c", "namespace": "default"}}
    await pair.upstream.client.create("ConfigMap", config)
    uses = {"envFrom": [{"configMapRef": {"name": "c"}}]}
    await pair.start()
    for name in ("web-a", "web-b"):
        await pair.run(name, "web", **uses)
    before = pair.copies()
    for former, names in ((before, ("web-c", "web-d")), (("web-c", "web-d"), ("web-e", "web-f"))):
        await outage(pair, *former)
        await pair.stop()  # the Node exists again, and nothing is in memory
        await pair.start()
        await asyncio.gather(*(pair.run(name, "web", **uses) for name in names))
        await asyncio.sleep(30)
        assert pair.copies() == before
        assert not any(ORPHAN in labels_of(copy) for copy in pair.site.pods.items.values())
        assert await pair.site.client.find("ConfigMap", "c", "k8s-default")
    await pair.upstream.client.delete("Pod", "web-e", "default")
    await pair.site.until(lambda: len(pair.copies()) == 1)
    assert is_true(pair.upstream.pod("web-f"), "Ready")


@pytest.mark.parametrize(("controller", "fields"), [("other", {}), ("web", {"args": ["new"]})])
async def test_another_template_gets_a_new_copy_and_the_old_one_expires(pair, controller, fields):
    await pair.start()
    await pair.run("web-a", "web")
    await outage(pair, "web-a")
    await pair.run("web-b", controller, **fields)
    assert set(pair.copies()) == {"web-a", "web-b"}
    await asyncio.sleep(LONG_S)
    assert set(pair.copies()) == {"web-b"}


async def test_a_bare_pod_and_one_with_an_unscheduled_replacement_do_not_expire(pair):
    await pair.start()
    await pair.run("bare")
    await pair.run("web-a", "web")
    before = pair.copies()
    await outage(pair, "bare", "web-a")
    await pair.create("web-b", "web", node="")
    await asyncio.sleep(LONG_S)
    await pair.run("bare")
    assert pair.copies() == before


async def test_a_changed_pod_of_the_same_name_replaces_the_copy(pair):
    await pair.start()
    await pair.run("bare")
    await outage(pair, "bare")
    await pair.create("bare", args=["new"])
    await pair.site.until(lambda: not pair.copies())


async def test_a_running_bridge_keeps_a_pod_that_it_sees_being_collected(pair):
    await pair.start()
    await pair.run("web-a", "web")
    before = pair.copies()
    collected = {"type": "DisruptionTarget", "status": "True", "reason": "DeletionByPodGC"}
    await pair.upstream.set_status(pair.upstream.pod("web-a"), {"phase": "Failed", "conditions": [collected]})
    await asyncio.sleep(1)
    await pair.remove("web-a")
    await pair.run("web-b", "web")
    assert pair.copies() == before


async def test_a_pod_that_outlives_its_node_can_be_force_deleted_later(pair):
    await pair.start()
    await pair.run("bare")
    await outage(pair)
    assert ORPHAN in labels_of(pair.site.pod("bare", "k8s-default"))
    await asyncio.sleep(130)
    await pair.stop()
    await pair.remove("bare")
    await pair.start()
    await pair.site.until(lambda: not pair.copies())


async def test_a_finished_copy_is_not_counted_for_the_next_pod_of_its_job(pair):
    await pair.start()
    await pair.run("job-a", "job")
    await pair.end("job-a", "Succeeded", 0)
    await outage(pair, "job-a")
    await pair.run("job-b", "job")
    assert set(pair.copies()) == {"job-b"}


LARGE = {"resources": {"requests": {"cpu": "2"}}}


async def test_a_pod_that_an_orphan_keeps_out_yields_to_the_waiting_replacement(pair):
    await pair.start()
    await pair.run("sts-0", "sts", **LARGE)
    before = pair.copies()
    await outage(pair, "sts-0")
    await pair.create("other", "daemon", **LARGE)
    await pair.create("ordinary", node="", ports=[{"containerPort": 80, "hostPort": 80}], stdin=True)
    await asyncio.sleep(60)
    assert pair.upstream.pod("other")["status"]["phase"] == "Pending", "nothing needs its capacity yet"
    await pair.create("sts-0", "sts", node="", **LARGE)
    await asyncio.sleep(30)
    status = pair.upstream.pod("other")["status"]
    assert (status["phase"], status["reason"]) == ("Failed", "OutOfCapacity")
    assert "default/sts-0" in status["message"] and pair.copies() == before


async def test_a_bare_orphan_is_not_allocatable_until_its_replacement_needs_the_capacity(pair):
    async def allocatable():
        await asyncio.sleep(30)
        return (await pair.node())["status"]["allocatable"]["cpu"]

    await pair.start()
    await pair.run("bare", **LARGE)
    whole = await allocatable()
    await outage(pair, "bare")
    assert await allocatable() in ("0", "0m")
    await pair.create("bare", node="", **LARGE)
    assert await allocatable() == whole


@pytest.mark.parametrize(
    "spec", [{"unschedulable": True}, {"taints": [{"key": "example.com/full", "effect": "NoSchedule"}]}]
)
async def test_a_node_that_takes_no_new_pods_offers_what_its_copies_hold(pair, spec):
    async def allocatable():
        await asyncio.sleep(2)
        found = (await pair.node())["status"]["allocatable"]
        return found["cpu"], found["pods"]

    await pair.start()
    await pair.run("web-a", "web", resources={"requests": {"cpu": "500m"}})
    await pair.site.client.patch("Node", "a", {"spec": spec})
    await outage(pair, "web-a")
    assert await allocatable() == ("500m", "1")
    await pair.run("web-b", "web", resources={"requests": {"cpu": "500m"}})
    assert await allocatable() == ("500m", "1")
    await pair.upstream.client.delete("Pod", "web-b", "default")
    assert await allocatable() == ("0", "0")


async def test_a_pod_does_not_yield_to_a_replacement_of_lower_priority(pair):
    await pair.start()
    await pair.run("sts-0", "sts", **LARGE)
    await outage(pair, "sts-0")
    await pair.create("other", "daemon", priority=10, **LARGE)
    await pair.create("sts-0", "sts", node="", **LARGE)
    await asyncio.sleep(60)
    assert pair.upstream.pod("other")["status"]["phase"] == "Pending" and "other" in pair.copies()
