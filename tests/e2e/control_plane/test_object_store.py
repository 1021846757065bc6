"""What the API does not show of the object store, on both control planes: the journal, and stalled watches."""

import json
import signal
import socket
from contextlib import closing, suppress
from http.client import HTTPSConnection, IncompleteRead

import pytest

from kube32.conformance.samples import SAMPLES
from kube32.contract import resource_of
from tests.e2e.support.devkit import Devkit
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.both_control_planes

NAMESPACED = "Pod Service ConfigMap Secret Deployment DaemonSet Job Ingress"
LEASES = resource_of("Lease").collection_path("default")


@pytest.fixture
def cluster(tmp_path_factory, control_plane_kind):
    with closing(Devkit(tmp_path_factory.mktemp("store"), control_plane_kind=control_plane_kind)) as found:
        options = ("--enable-flash", "--profile", "board-psram", "--console", str(found.folder / "tty"))
        found.control_plane("control", *options)
        yield found


def create(cluster, kind):
    resource = resource_of(kind)
    fields = json.loads(json.dumps(SAMPLES[kind]).replace("NAMESPACE", "default"))
    fields["metadata"] = {**fields.get("metadata", {}), "name": "sample"}
    body = {"apiVersion": resource.api_version, "kind": kind, **fields}
    return cluster.world.json("POST", resource.collection_path("default"), body)


def test_the_journal_has_etcd_style_keys_and_no_volatile_or_computed_objects(cluster):
    for kind in ("Node", "Namespace", "Lease", "Event", *NAMESPACED.split()):
        create(cluster, kind)
    assert cluster.http("GET", "/api/v1/namespaces/default/endpoints/sample")[0] == 200
    cluster.processes["control"].stop(signal.SIGKILL)
    dump = cluster.cli("journal", "dump", "--keys", str(cluster.journal))
    keys = {json.loads(line).get("key", "") for line in dump.splitlines()}
    plurals = "pods services configmaps secrets deployments daemonsets jobs ingresses"
    assert {key for key in keys if key.endswith("/sample")} == {
        "/registry/nodes/sample",
        "/registry/namespaces/sample",
        *(f"/registry/{plural}/default/sample" for plural in plurals.split()),
    }
    assert not [key for key in keys if key.startswith("/registry/endpoint")]


def test_the_console_reports_keys_bytes_sectors_and_revisions(cluster):
    before = cluster.store_facts()
    version = int(cluster.put("large", "x" * 10_000)["metadata"]["resourceVersion"])
    after = cluster.store_facts()
    assert after["liveKeys"] > before["liveKeys"] and after["liveBytes"] > before["liveBytes"] + 10_000
    assert after["sectorsUsed"] >= before["sectorsUsed"] + 2
    assert version <= after["revision"] < after["reservedRevision"]
    assert (after["sectors"], after["capacityBytes"]) == (256, 480 * 1024)


def test_a_stalled_watch_ends_without_a_gap_and_cannot_resume(cluster):
    """The updates exceed the socket buffers, the stream's buffer and the event ring."""
    lease = create(cluster, "Lease")
    versions = [lease["metadata"].pop("resourceVersion")]
    host, port, token, context = cluster.access
    with closing(HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)) as connection:
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        connection.request("GET", f"{LEASES}?watch=1", headers={"Authorization": f"Bearer {token}"})
        with connection.getresponse() as stalled:
            received = [stalled.readline()]
            for number in range(400):
                lease["metadata"]["annotations"] = {"ballast": f"{number:030000}"}
                updated = cluster.world.json("PUT", f"{LEASES}/sample", lease)
                versions.append(updated["metadata"]["resourceVersion"])
            with suppress(
                IncompleteRead, ConnectionError
            ):  # on a slow machine the write deadline ends it first
                while line := stalled.readline():
                    received.append(line)
    seen = [
        json.loads(line)["object"]["metadata"]["resourceVersion"] for line in received if line.endswith(b"\n")
    ]
    assert seen == versions[: len(seen)] and len(seen) < len(versions)
    resumed = json.loads(cluster.http("GET", f"{LEASES}?watch=1&resourceVersion={seen[-1]}")[2])
    assert (resumed["type"], resumed["object"]["code"]) == ("ERROR", 410)
