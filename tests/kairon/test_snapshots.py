"""Snapshots of a disk on which a guest writes into its database all the time: all of Kairon, with real QEMU."""

import itertools
import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conftest import SimCluster
from tests.e2e.support.vms import VmCluster
from tests.kairon.daemons import add_kernel, kill_machines
from tests.patience import PATIENCE_S

COPIES = ("one", "two")
CONSISTENT = re.compile(r"consistent after (\d+) transfers")


@pytest.fixture
def vms(kernel: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[VmCluster]:
    """A cluster with one node."""
    cluster = SimCluster(tmp_path_factory.mktemp("s"))
    try:
        found = VmCluster(cluster)
        add_kernel(found.images, kernel)
        found.controller()
        found.start("storage", "kairon-storage", "--claims", str(found.claims))
        found.node("vm-a", 11, vmm="qemu")
        cluster.until("the node is there", lambda: "1 node can run" in found.ctl("doctor", code=None))
        yield found
    finally:
        cluster.close()
        kill_machines(cluster.folder / "vm-a-vms")


def machine(vms: VmCluster, name: str, *claims: str) -> None:
    """Starts a guest, which writes onto the first of its claims, and waits until it answers."""
    spec = {
        "resources": {"cpu": "1", "memory": "128Mi"},
        "runtime": {"kernel": "vmlinuz"},
        "guestAgent": {"enabled": True},
        "volumes": [{"name": claim, "claimName": claim} for claim in claims],
    }
    kind = {"apiVersion": "kairon.zyvor.dev/v1alpha1", "kind": "Machine"}
    vms.cluster.kubectl(
        "apply", "-f", "-", stdin=json.dumps({**kind, "metadata": {"name": name}, "spec": spec})
    )
    vms.ctl("start", name)
    vms.ctl("exec", name, "--", "/bin/true")


def claim(vms: VmCluster, name: str, size: str) -> None:
    """An empty disk."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
    body = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": spec}
    vms.cluster.kubectl("apply", "-f", "-", stdin=json.dumps(body))


def written(vms: VmCluster, database: str) -> int:
    """How often the guest has written there; 0 if it cannot tell now."""
    said = vms.ctl("exec", "db", "--", "/bin/count", "--transfers", f"/data/{database}.db", code=None).strip()
    return int(said) if said.isdecimal() else 0


def save(vms: VmCluster, name: str) -> None:
    """Makes a claim of a snapshot for which the guest stood still. One that is too busy may not do so in time, and the
    snapshot then fails.
    """
    attempts = (f"{name}-{number}" for number in itertools.count(1))

    def attempt() -> str:
        found = next(attempts)
        vms.ctl("snapshot", "db", "--name", found, "--wait", str(PATIENCE_S), code=None)
        return found if vms.cluster.get("machinesnapshot", found)["status"]["phase"] == "Succeeded" else ""

    found = vms.cluster.until("the guest stands still in time", attempt)
    vms.ctl("restore", str(found), "--target-claim", name)


def test_a_database_that_is_written_all_the_time_is_consistent_in_every_copy(vms: VmCluster) -> None:
    claim(vms, "data", "160Mi")
    claim(vms, "scratch", "16Mi")
    machine(vms, "db", "data")
    vms.ctl("exec", "db", "--", "/bin/sh", "-c", "setsid count --busy /data/busy.db >/tmp/log 2>&1 &")
    vms.cluster.until("it writes without a pause", lambda: written(vms, "busy"))
    for name in COPIES:
        before = written(vms, "count")
        vms.cluster.until("it goes on writing", lambda old=before: written(vms, "count") > old)
        save(vms, name)
    vms.ctl("delete", "db")
    machine(vms, "reader", "scratch", *COPIES)
    mount = "cd /tmp; for disk in b c; do mkdir $disk && mount -t ext4 /dev/vd$disk $disk; done"
    check = ("/bin/sh", "-c", f"{mount}; count --check */busy.db */count.db")
    said = vms.ctl("exec", "reader", "--timeout", str(int(PATIENCE_S)), "--", *check, code=None)
    found = [int(number) for number in CONSISTENT.findall(said)]
    assert len(found) == 2 * len(COPIES), said
    assert found[0] < found[1] and found[2] < found[3], "a copy has what an older one had"
