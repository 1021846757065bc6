"""The final status of a pod reaches Kubernetes, and finished pods do not fill the site."""

import asyncio

import pytest

from kube32.api.verbs import capacity
from kube32.contract import LIMITS

pytestmark = pytest.mark.tier("medium")


def state(pair, name):
    row = pair.upstream.pod(name)["status"]["containerStatuses"][0]
    return (
        pair.upstream.pod(name)["status"]["phase"],
        row["ready"],
        row["state"].get("terminated", {}).get("exitCode"),
    )


async def test_a_container_that_ends_after_its_pod_is_reported(pair):
    await pair.start()
    await pair.run("late")
    await pair.end("late", "Failed")
    await pair.upstream.until(lambda: state(pair, "late")[0] == "Failed")
    await pair.end("late", "Failed", 137)
    await pair.upstream.until(lambda: state(pair, "late") == ("Failed", False, 137))


async def test_a_result_that_the_site_deletes_during_an_outage_is_reported(pair):
    async def cut(method, path):
        raise ConnectionError("no uplink")

    await pair.start()
    await pair.run("job")
    pair.uplink.before = cut
    await pair.end("job", "Succeeded", 0)
    await asyncio.sleep(1)
    pair.site.server.cluster.store.delete("/registry/pods/k8s-default/job")
    await asyncio.sleep(1)
    pair.uplink.before = None
    await pair.upstream.until(lambda: state(pair, "job")[0] != "Running")
    assert state(pair, "job") == ("Succeeded", False, 0)


@pytest.mark.parametrize("site_collects", [True, False])
async def test_a_job_runs_more_pods_than_the_site_holds(pair, monkeypatch, site_collects):
    if not site_collects:  # as in older firmware
        monkeypatch.setattr(capacity, "_collect_pods", lambda *_: False, raising=False)
    monkeypatch.setattr(pair.site.server.cluster, "has_board_limits", True)
    await pair.start()
    await pair.run("server")
    for number in range(LIMITS.cluster_pods + 1):
        await pair.run(name := f"job-{number}", "job")
        await pair.end(name, "Succeeded", 0)
        await pair.upstream.until(lambda name=name: state(pair, name)[0] == "Succeeded")
    assert {"server", "job-2"} <= pair.copies().keys() and "job-1" not in pair.copies()
    assert state(pair, "job-0") == ("Succeeded", False, 0)
    assert not any("finished pod" in message for _, message in await pair.upstream.reasons(name))
