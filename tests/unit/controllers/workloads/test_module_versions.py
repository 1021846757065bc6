"""A module that is pushed under the same name later: who runs it, and who goes on with the one before."""

import hashlib

import pytest
from tests.unit.controllers.peers import WASM, Obj
from tests.unit.controllers.workloads.world import World, daemon_set, deployment, job

pytestmark = pytest.mark.tier("medium")


PIN = "kube32.io/wasm-sha256"
# With a custom section, so that the digest differs.
NEWER = WASM + b"\x00\x02\x01n"
OLD, NEW = (hashlib.sha256(wasm).hexdigest() for wasm in (WASM, NEWER))
RESTART = {"spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": "now"}}}}}


def digests(world: World) -> list[str]:
    """Those that the pods which are alive run."""
    return [pod["metadata"]["annotations"][PIN] for pod in world.alive()]


async def test_a_deployment_scales_with_the_module_of_its_revision_until_it_is_restarted(
    world: World,
) -> None:
    await world.create(deployment(replicas=1))
    before = await world.rolled_out()
    await world.cell.push_module(wasm=NEWER)
    await world.patch("Deployment", {"spec": {"replicas": 3}})
    await world.rolled_out()
    assert digests(world) == [OLD] * 3

    await world.patch("Deployment", RESTART)
    after = await world.rolled_out()
    assert digests(world) == [NEW] * 3
    assert [row["modules"] for row in after["status"]["history"]] == [{"wasm://m": OLD}, {"wasm://m": NEW}]

    back = {"spec": {"template": before["spec"]["template"]}}
    back["spec"]["template"]["metadata"]["annotations"] = None
    await world.patch("Deployment", back)
    await world.rolled_out()
    assert digests(world) == [OLD] * 3


async def test_the_module_of_an_old_revision_is_kept_for_a_rollback(world: World) -> None:
    await world.create(deployment(replicas=1))
    await world.rolled_out()
    for name in ("m", "n"):
        await world.cell.push_module(name, NEWER)
    await world.patch("Deployment", RESTART)
    await world.rolled_out()
    await world.until(lambda: len(world.pods()) == 1)
    modules = world.cell.server.cluster.modules
    kept = modules.open(OLD)
    assert kept is not None
    kept.close()
    await world.client.delete("Deployment", "echo", "default")
    await world.until(lambda: not world.pods())
    assert modules.open(OLD) is None


async def test_a_revision_takes_the_module_that_comes_after_it(world: World) -> None:
    """It waited for a module: all of its pods get the first one that there is."""
    await world.create(deployment(replicas=1))
    await world.rolled_out()
    await world.set_image("later")
    await world.until(lambda: len(world.status()["history"]) == 2)
    assert "modules" not in world.status()["history"][1]
    await world.cell.push_module("later")
    await world.patch("Deployment", {"spec": {"replicas": 2}})
    await world.until(lambda: world.status()["history"][1].get("modules") == {"later": OLD})


async def test_a_daemon_set_runs_one_module_on_all_nodes(world: World) -> None:
    await world.create(daemon_set())
    await world.until(lambda: len(world.alive()) == 3)
    await world.cell.push_module(wasm=NEWER)
    await world.cell.add_node("d")
    await world.until(lambda: len(world.alive()) == 4)
    assert digests(world) == [OLD] * 4
    await world.patch("DaemonSet", RESTART)
    await world.until(lambda: digests(world) == [NEW] * 4)


async def test_a_job_ends_with_the_module_that_it_began_with(world: World) -> None:
    await world.create(job(completions=2))

    def pod() -> Obj | None:
        return next((p for p in world.alive() if p["status"].get("phase") == "Running"), None)

    first = await world.until(pod)
    await world.cell.push_module(wasm=NEWER)
    await world.finish(first)
    second = await world.until(pod)
    assert [p["metadata"]["annotations"][PIN] for p in (first, second)] == [OLD, OLD]
