"""A worker's own pods start, call each other and exchange events without the control plane."""

import signal
import time

import pytest

from kube32.contract import NAMES, limits_for
from tests.e2e.support import probe_pod as probe
from tests.e2e.support.offline_site import Site
from tests.e2e.support.probe_pod import CALL, LOOK, PUBLISH, Reply, only_pod, tell

NEWS = {NAMES.ann_topics: "weather, news"}
SERVICE = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "listener"},
    "spec": {"selector": {"app": "listener"}, "ports": [{"port": 80}]},
}
pytestmark = pytest.mark.both_control_planes


@pytest.fixture
def site(own_cluster, control_plane_kind):
    """The worker is of the control plane's kind, and has storage."""
    if control_plane_kind == "firmware":
        return Site(own_cluster, "board", "--hardware", "cardputer", "--label", "zone=a")
    return Site(own_cluster, "simulator", "--label", "zone=a")


def direct(site, pod, command):
    return Reply.of(site.cluster.until(f"{pod} serves", lambda: site.ask(pod, command)))


def publish(site, pod, count):
    """Within the rate limit, which refuses the others."""
    for _ in range(count):
        site.cluster.until("the event is taken", lambda: direct(site, pod, PUBLISH).result > 0)
        time.sleep(0.005)


def hears(site, pod, count, send=direct):
    site.cluster.until(f"{pod} has {count} events", lambda: send(site, pod, LOOK).events >= count)
    assert send(site, pod, LOOK)[2:] == (count, 0)


def await_stored(site, specs):
    def has_route():
        return any(
            b'"pod":"listener' in file.read_bytes() for file in site.worker.folder.rglob("routes.json")
        )

    site.cluster.until("the routes are stored", has_route)
    site.cluster.until("the specs are stored", lambda: len(site.stored_specs()) == specs)


def test_events_and_calls_between_a_workers_pods_need_no_control_plane(site, control_plane_kind):
    cluster = site.cluster
    probe.create(
        cluster,
        SERVICE,
        probe.pod("speaker", "edge"),
        probe.deployment("listener", "edge", NEWS),
        probe.pod("remote", "control", NEWS),
        probe.deployment("unpinned", nodeSelector={"zone": "a"}),
    )
    _, listener, _, unpinned = (
        only_pod(cluster, app) for app in ("speaker", "listener", "remote", "unpinned")
    )
    await_stored(site, 2)
    publish(site, "speaker", 5)
    hears(site, "remote", 5, lambda _, pod, command: tell(cluster, pod, command))
    hears(site, listener, 5)

    # More events than the queue for the control plane holds, which accepts connections and never responds.
    count = limits_for("board-psram" if control_plane_kind == "firmware" else "sim").pod_publish_queue + 10
    site.control.popen.send_signal(signal.SIGSTOP)
    try:
        publish(site, "speaker", count)
        hears(site, listener, 5 + count)
        assert direct(site, "speaker", CALL).result == 200
    finally:
        site.control.popen.send_signal(signal.SIGCONT)

    def reaches_remote():
        before = tell(cluster, "remote", LOOK).events
        publish(site, "speaker", 1)
        sent.append(True)
        time.sleep(0.3)
        return tell(cluster, "remote", LOOK).events > before

    sent = []
    cluster.until("the control plane forwards events again", reaches_remote)
    hears(site, listener, 5 + count + len(sent))

    site.control.stop(signal.SIGKILL)
    for _ in range(2):
        site.worker.stop(signal.SIGKILL)
        site.start_worker()
        assert direct(site, listener, LOOK).events == 0
        publish(site, "speaker", 3)
        hears(site, listener, 3)
        assert direct(site, "speaker", CALL).result == 200
        assert site.ask(unpinned, LOOK) is None, "its replacement may be running elsewhere"

    site.start_control()
    site.await_join()
    assert tell(cluster, listener, LOOK).events == 3, "the join interrupts no pod"


def test_a_pod_with_a_volume_starts_after_a_power_cut(site):
    cluster = site.cluster
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": "notes"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
    }
    volumes = [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}]
    probe.create(cluster, SERVICE, claim, probe.pod("listener", volumes=volumes, nodeSelector={"zone": "a"}))
    only_pod(cluster, "listener")
    await_stored(site, 1)
    site.control.stop(signal.SIGKILL)
    for number in (signal.SIGKILL, signal.SIGTERM):
        site.worker.stop(number)
        site.start_worker()
        assert direct(site, "listener", LOOK).result == 0
    volume = next(site.worker.folder.rglob("claims/notes")).read_text()
    assert [folder.name for folder in site.worker.folder.rglob("kube32/volumes/*")] == [volume]


def test_a_pod_whose_state_has_left_does_not_start_again(site):
    cluster = site.cluster
    probe.create(cluster, SERVICE, probe.pod("listener", "edge"), probe.pod("leaving", "edge"))
    only_pod(cluster, "leaving")
    await_stored(site, 2)
    node = cluster.get("node", "edge")["metadata"]["name"]
    query = "leave=frozen&checkpoint=move&uid=1"
    path = f"/api/v1/nodes/{node}/proxy/checkpoint/default/leaving/c?{query}"
    assert cluster.http("POST", path)[0] == 200
    site.worker.stop(signal.SIGKILL)
    site.control.stop(signal.SIGKILL)
    site.start_worker()
    assert direct(site, "listener", LOOK).result == 0
    assert site.ask("leaving", LOOK) is None
