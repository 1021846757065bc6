"""Virtual machines as a user has them: kaironctl and kubectl against real processes. The guests are simulated."""

import json
import ssl
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection, HTTPSConnection
from urllib.parse import urlsplit

import psutil
import pytest

from tests.conftest import SimCluster
from tests.e2e.support.vms import VmCluster

PEER_PORT = 9443


@contextmanager
def running(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("vms"))) as cluster:
        found = VmCluster(cluster)
        found.controller()
        found.node("vm-a", 11)
        found.node("vm-b", 12)
        cluster.until("the nodes are there", lambda: "2 nodes can run" in found.ctl("doctor", code=None))
        yield found


@pytest.fixture(scope="module")
def shared_vms(tmp_path_factory: pytest.TempPathFactory) -> Iterator[VmCluster]:
    with running(tmp_path_factory) as found:
        yield found


@pytest.fixture
def vms(shared_vms):
    """The shared cluster. A test's Machines are deleted, because they take up the nodes' CPUs."""
    yield shared_vms
    shared_vms.cluster.kubectl("delete", "machines", "--all")


def test_a_machine_from_its_creation_to_its_end(vms: VmCluster) -> None:
    assert "machine web is running on node vm-" in vms.ctl(
        "create", "web", "--image", "disk.img", "--guest-agent"
    )
    line = vms.cluster.kubectl("get", "machines", "web", "--no-headers").split()
    assert line[0] == "web" and line[2:5] == ["Running", "1", "512Mi"]
    assert vms.ctl("exec", "web", "--", "count").strip().isdigit()
    assert "its memory is kept" in vms.ctl("pause", "web")
    vms.ctl("start", "web")
    assert "its local disk is kept" in vms.ctl("halt", "web")
    assert "is not running: run kaironctl start web before you pause it" in vms.ctl("pause", "web", code=1)
    assert "kaironctl halt web" in vms.ctl("stop", "web", code=1)
    assert "machine web is stopped" in vms.ctl("stop", "web", "--discard-disk")
    vms.ctl("delete", "web")
    vms.cluster.kubectl("wait", "--for=delete", "machine/web", "--timeout=60s")
    events = vms.cluster.kubectl("get", "events", "-o", "custom-columns=R:.reason,N:.involvedObject.name")
    assert {line.split()[0] for line in events.splitlines() if line.endswith("web")} >= {"Running", "Halted"}


def test_every_port_of_kairon_needs_a_credential(vms):
    """These programs have no health ports, which only read. A new listener fails this test."""
    runtime = urlsplit(next(iter(vms.runtimes)))
    lease = vms.cluster.get("lease", "kairon-node-vm-a", "-n", "kairon-system")
    relay = urlsplit(f"https://{lease['metadata']['annotations']['kairon.zyvor.dev/relay'].split()[0]}")
    listeners = {
        name: {
            one.laddr.port
            for one in psutil.Process(vms.cluster.processes[name].popen.pid).net_connections()
            if not one.raddr
        }
        for name in ("controller", "vm-a-runtime", "vm-a")
    }
    assert listeners == {"controller": set(), "vm-a-runtime": {runtime.port}, "vm-a": {relay.port, PEER_PORT}}

    def status(connection, path):
        with closing(connection):
            connection.request("POST", path, "{}")
            return connection.getresponse().status

    anonymous = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    anonymous.check_hostname, anonymous.verify_mode = False, ssl.CERT_NONE
    assert status(HTTPConnection(runtime.netloc), "/v1/vms") == 401
    assert status(HTTPSConnection(relay.netloc, context=anonymous), "/node/pools") == 403
    with pytest.raises(OSError):
        status(HTTPSConnection(relay.hostname, PEER_PORT, context=anonymous), "/internal/v1/migrations")


def test_a_program_in_a_guest_that_still_boots(vms: VmCluster) -> None:
    vms.ctl("create", "slow", "--image", "disk.img", "--guest-agent")
    vms.fault("agent silent", 2)
    assert vms.ctl("exec", "slow", "--", "echo", "hello", code=None).splitlines() == [
        "echo hello",
        "machine slow: the guest agent is not responding; waiting for up to 120 s",
    ]
    vms.fault("agent silent", 1000)
    late = vms.ctl("exec", "--timeout", "1", "slow", "--", "echo", code=1)
    assert (
        "is not responding (waited 1 s); retry with a longer --timeout, or check that qemu-guest-agent"
        in late
    )
    vms.fault("agent silent", 0)
    vms.ctl("create", "mute", "--image", "disk.img")
    assert "machine mute was created without a guest agent" in vms.ctl("exec", "mute", "--", "echo", code=1)


def test_several_machines_are_deleted_at_once(vms: VmCluster) -> None:
    for name in ("one", "two"):
        vms.ctl("create", name, "--image", "disk.img", "--wait", "0")
    said = vms.ctl("delete", "one", "none", "two", code=1)
    assert "Machine none not found in namespace default" in said
    assert all(f"machine {name} is being deleted" in said for name in ("one", "two"))


def test_a_cold_migration_of_a_machine_with_a_claim(vms: VmCluster) -> None:
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": "data"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
    }
    vms.cluster.kubectl("apply", "-f", "-", stdin=json.dumps(claim))
    vms.ctl("create", "db", "--claim", "data")
    source = vms.machine("db")["spec"]["nodeName"]
    told = vms.ctl("migrate", "db", "--strategy", "cold")
    assert "Succeeded: the machine was migrated to node" in told
    assert vms.machine("db")["spec"]["nodeName"] != source
    told = vms.ctl("migrate", "db", "--to", vms.machine("db")["spec"]["nodeName"], "--wait", "1", code=1)
    if "still in progress" in told:  # the controller took longer than that
        told = vms.cluster.until(
            "the refusal", lambda: "already on node" in (rows := vms.ctl("get", "migrations")) and rows
        )
    assert "machine db is already on node" in told


def test_drain_returns_after_the_machines_have_left(vms):
    vms.ctl("create", "drained", "--image", "disk.img", "--node", "vm-a")
    kubectl = vms.cluster.kubectl
    vms.cluster.until(
        "a placeholder", lambda: "vm-a" in kubectl("get", "pods", "-n", "kairon-drain", "-o", "wide")
    )
    assert "evicting pod kairon-drain/" in kubectl("drain", "vm-a")
    assert vms.machine("drained")["status"]["nodeName"] == "vm-b"
    kubectl("uncordon", "vm-a")
    vms.ctl("delete", "drained")


def test_the_next_controller_takes_over_when_the_first_is_killed(tmp_path_factory) -> None:
    with running(tmp_path_factory) as vms:
        vms.controller("second")
        vms.kill("controller")
        assert "machine late is running" in vms.ctl("create", "late", "--image", "disk.img")
        assert "a controller is running (second)" in vms.ctl("doctor")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["create", "x"], "nothing to boot from: pass --image, --kernel or --claim"),
        (["create", "x", "--image", "a", "--forward", "80"], "--forward 80: expected HOSTPORT:GUESTPORT"),
        (["start", "nobody"], "Machine nobody not found in namespace default"),
        (["cancel-migration", "nothing"], "MachineMigration nothing not found"),
        (["migrate", "late", "--to", "nowhere"], "node nowhere not found: see kubectl get nodes"),
        (["snapshot", "late"], "machine late has no volumes, and a snapshot does not include the local disk"),
    ],
)
def test_what_cannot_be_done_is_one_line(vms: VmCluster, arguments: list[str], message: str) -> None:
    if "late" in arguments:
        vms.ctl("create", "late", "--image", "disk.img")
    said = vms.ctl(*arguments, code=None).strip()
    assert message in said and len(said.splitlines()) == 1
