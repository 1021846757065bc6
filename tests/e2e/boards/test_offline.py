"""Workers of both kinds while their control plane is away: saved pods resume, and containers restart."""

import json
import signal
from contextlib import suppress
from datetime import UTC, datetime, timedelta

import pytest

from kube32.contract import NAMES
from tests.conftest import SimCluster
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.offline_site import Site
from tests.patience import PATIENCE


@pytest.mark.parametrize("kind", ["simulator", "board", "plaintext board"])
def test_saved_pods_resume_without_the_control_plane(own_cluster: SimCluster, kind: str) -> None:
    site = Site(own_cluster, kind)
    site.deploy(plain={}, crasher={}, deleted={}, guarded={NAMES.ann_checkpoint_interval: "1h"})
    assert [site.count(pod) for pod in ("plain", "crasher", "deleted", "guarded")] == ["1old"] * 4
    site.control.stop()
    site.crash("crasher")
    assert site.count("crasher") == "1old"

    assert site.worker.stop() == 0
    site.start_worker()
    assert [site.count(pod) for pod in ("plain", "crasher")] == ["2old"] * 2
    assert site.ask("guarded") is None, "it may have been restored elsewhere"
    site.crash("crasher")
    assert site.count("crasher") == "1old"

    assert site.worker.stop() == 0  # a node that has never joined in this run saves them again
    site.start_worker()
    assert (site.count("plain"), site.count("deleted")) == ("3old", "2old")

    site.worker.popen.send_signal(signal.SIGSTOP)
    try:
        site.start_control()
        own_cluster.kubectl("delete", "pod", "deleted", "--force")
        own_cluster.kubectl("patch", "configmap", "words", "-p", '{"data":{"WORD":"new"}}')
    finally:
        site.worker.popen.send_signal(signal.SIGCONT)
    site.await_join()
    assert site.ask("deleted") is None
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod/plain", PATIENCE)
    assert own_cluster.http("GET", "/api/v1/namespaces/default/pods/plain/proxy/")[2] == b"4old"
    assert own_cluster.get("pod", "plain")["status"]["containerStatuses"][0]["restartCount"] == 0
    site.crash("plain")
    assert site.count("plain") == "1new"


@pytest.mark.parametrize("kind", ["simulator", "board"])
def test_a_snapshot_is_used_once_and_a_damaged_mark_only_delays_its_pod(
    own_cluster: SimCluster, kind: str
) -> None:
    site = Site(own_cluster, kind)
    site.deploy(plain={}, damaged={})
    own_cluster.until("the specs are stored", lambda: len(site.stored_specs()) == 2)
    assert (site.count("plain"), site.count("damaged")) == ("1old", "1old")
    uid = own_cluster.get("pod", "damaged")["metadata"]["uid"]
    site.control.stop()
    site.worker.stop()
    (mark,) = site.worker.folder.rglob(f"{uid}/resume.json")
    for file in (mark, mark.with_name("spec.json")):
        file.write_bytes(file.read_bytes()[:100])
    site.start_worker()
    assert (site.count("plain"), site.ask("damaged")) == ("2old", None)
    site.worker.stop(signal.SIGKILL)
    site.start_worker()
    site.start_control()
    assert (site.count("plain"), site.count("damaged")) == ("1old", "2old")


@pytest.mark.parametrize("kind", ["simulator", "board", "plaintext board"])
def test_pods_that_hold_hardware_start_after_a_power_cut_without_the_control_plane(
    own_cluster: SimCluster, kind: str
) -> None:
    site = Site(own_cluster, kind, "--hardware", "devkit")
    names = ("app", "deleted", "gone", "damaged")
    guarded = {NAMES.ann_checkpoint_interval: "1h"}
    site.deploy(
        pins=dict(zip(names, (4, 5, 6, 7), strict=True)), guarded=guarded, **{name: {} for name in names}
    )
    own_cluster.kubectl("delete", "pod", "gone")
    own_cluster.until("the specs are stored", lambda: len(site.stored_specs()) == 3)
    damaged = site.stored_specs()[own_cluster.get("pod", "damaged")["metadata"]["uid"]]
    app = site.stored_specs()[own_cluster.get("pod", "app")["metadata"]["uid"]]
    written = app.stat().st_mtime_ns
    site.control.stop()

    for _ in range(2):
        site.worker.stop(signal.SIGKILL)
        damaged.write_bytes(damaged.read_bytes()[:100])
        site.start_worker()
        assert (site.count("app"), site.count("deleted")) == ("1old", "1old")
        assert [site.ask(pod) for pod in ("guarded", "gone", "damaged")] == [None] * 3

    site.worker.popen.send_signal(signal.SIGSTOP)
    try:
        site.start_control()
        own_cluster.kubectl("delete", "pod", "deleted", "--force")
        own_cluster.kubectl("patch", "configmap", "words", "-p", '{"data":{"WORD":"new"}}')
    finally:
        site.worker.popen.send_signal(signal.SIGCONT)
    site.await_join()
    assert site.ask("deleted") is None
    assert (site.count("app"), site.count("damaged")) == ("2old", "1new"), "the join interrupts no pod"
    for condition in ("jsonpath={.status.containerStatuses[0].restartCount}=2", "condition=Ready"):
        own_cluster.kubectl("wait", f"--for={condition}", "pod/app", PATIENCE)
    own_cluster.until("the damaged spec is replaced", lambda: damaged.stat().st_size > 100)
    own_cluster.until("the deleted pod's spec is removed", lambda: len(site.stored_specs()) == 2)
    assert app.stat().st_mtime_ns == written, "a change of status must not wear the flash"

    site.crash("app")
    assert site.count("app") == "1new"
    site.control.popen.send_signal(signal.SIGSTOP)  # it accepts connections and never responds
    try:
        site.worker.stop(signal.SIGKILL)
        site.start_worker()
        assert site.count("app") == "1new"
    finally:
        site.control.popen.send_signal(signal.SIGCONT)
    site.await_join()
    assert site.count("app") == "2new"


def test_a_board_without_a_clock_starts_its_app_and_joins_later(own_cluster: SimCluster) -> None:
    site = Site(own_cluster, "board", "--hardware", "devkit")
    site.deploy(pins={"app": 4}, app={})
    own_cluster.until("the spec is stored", site.stored_specs)
    site.control.stop()
    site.worker.stop(signal.SIGKILL)
    clocks = make_clocks(own_cluster.folder, "edge")
    clocks.unset()
    with clocks.used():
        site.start_worker()
    assert site.count("app") == "1old"
    site.start_control()
    site.await_join()
    for condition in ("jsonpath={.status.containerStatuses[0].restartCount}=1", "condition=Ready"):
        own_cluster.kubectl("wait", f"--for={condition}", "pod/app", PATIENCE)
    assert site.count("app") == "2old"

    def age():
        state = own_cluster.get("pod", "app")["status"]["containerStatuses"][0]["state"]
        return datetime.now(UTC) - datetime.fromisoformat(state["running"]["startedAt"])

    own_cluster.until("the start time is corrected", lambda: abs(age()) < timedelta(hours=1))


@pytest.mark.parametrize("kind", ["simulator", "board"])
def test_the_stored_spec_loses_a_pods_last_label(own_cluster: SimCluster, kind: str) -> None:
    site = Site(own_cluster, kind, "--hardware", "devkit")
    site.deploy(pins={"app": 4}, app={})

    def stored_labels():
        with suppress(OSError):  # it is replaced while this reads it
            return [
                json.loads(file.read_text())["metadata"].get("labels")
                for file in site.stored_specs().values()
            ]

    own_cluster.kubectl("label", "pod", "app", "zone=attic")
    own_cluster.until("the label is stored", lambda: stored_labels() == [{"zone": "attic"}])
    own_cluster.kubectl("label", "pod", "app", "zone-")
    own_cluster.until("the label is gone", lambda: stored_labels() in ([None], [{}]))
