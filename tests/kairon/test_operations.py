"""Day-2 operations with kaironctl, on one real guest."""

import functools
import hashlib
import json
import os
import random
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest

from kairon.kinds.tables import MACHINE
from tests.conftest import SimCluster
from tests.e2e.support.vms import VmCluster
from tests.kairon.daemons import kill_machines
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.tier("nightly")

DISK = bytes(32 << 20)
DIGEST = f"sha256:{hashlib.sha256(DISK).hexdigest()}"


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    folder = tmp_path_factory.mktemp("http")
    (folder / "disk").write_bytes(DISK)
    with ThreadingHTTPServer(
        ("127.0.0.1", 0), functools.partial(SimpleHTTPRequestHandler, directory=folder)
    ) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/disk"
        server.shutdown()


@pytest.fixture(scope="module")
def vms(kernel, url, tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("o"))
    try:
        found = VmCluster(cluster)
        for name in ("vmlinuz", "vmlinuz.initrd", "vmlinuz.cmdline"):
            (found.images / name).write_bytes(kernel.with_name(name).read_bytes())
        found.controller()
        found.node("vm-a", 31, vmm="qemu")
        cluster.until("the node", lambda: "1 node can run" in found.ctl("doctor", code=None))
        found.ctl("image", "add", "vm-a", "blank", f"{url}#{DIGEST}")
        spec = {
            "resources": {"cpu": "1", "memory": "128Mi"},
            "runtime": {"kernel": "vmlinuz"},
            "image": {"catalogName": "blank"},
            "guestAgent": {"enabled": True, "console": True},
        }
        machine = {
            "apiVersion": MACHINE.api_version,
            "kind": "Machine",
            "metadata": {"name": "m"},
            "spec": spec,
        }
        cluster.kubectl("apply", "-f", "-", stdin=json.dumps(machine))
        found.ctl("start", "m")
        shell(found, "true", "--channel=agent")
        yield found
    finally:
        cluster.close()
        kill_machines(cluster.folder / "vm-a-vms")


def shell(vms, script, *flags):
    return vms.ctl("exec", "--timeout", str(int(PATIENCE_S)), *flags, "m", "--", "/bin/sh", "-c", script)


def test_the_channels_are_separate_agents(vms):
    assert int(shell(vms, "echo $PPID")) != int(shell(vms, "echo $PPID", "--channel=agent"))


def test_logs_and_diagnostics(vms):
    shell(vms, "echo; echo first >/dev/ttyS0; echo second >/dev/ttyS0")
    assert "first" in vms.ctl("logs", "m")
    assert "first" not in vms.ctl("logs", "m", "--tail", "1")
    assert json.loads(vms.ctl("cpuset", "m")) == {"cpus": sorted(os.sched_getaffinity(0))}
    assert json.loads(vms.ctl("capabilities", "vm-a"))["snapshot"] == [{"backend": "qemu", "vmState": True}]


def test_a_file_is_copied_whole_or_not_at_all(vms, tmp_path):
    large, back = tmp_path / "a $(b) & c", tmp_path / "back"
    large.write_bytes(random.Random(0).randbytes(1_100_000))
    vms.ctl("cp", str(large), "m:/tmp/")
    vms.ctl("cp", f"m:/tmp/{large.name}", str(back))
    assert "No such file" in vms.ctl("cp", "m:/none", str(back), code=1)
    assert back.read_bytes() == large.read_bytes() and len(list(tmp_path.iterdir())) == 2
    shell(
        vms, "mkdir /small; mount -t tmpfs -o size=64k small /small; echo old >/small/f; chmod 600 /small/f"
    )
    assert "No space" in vms.ctl("cp", str(large), "m:/small/f", code=1)
    assert shell(vms, "ls -A /small; cat /small/f") == "f\nold\n"
    back.write_bytes(b"")
    vms.ctl("cp", str(back), "m:/small/f")
    assert shell(vms, "stat -c '%a %s' /small/f") == "600 0\n"


def test_a_saved_state_is_restored(vms):
    shell(vms, "echo before >/tmp/f")
    vms.ctl("state", "save", "m", "one")
    shell(vms, "echo after >/tmp/f")
    assert "no saved state two" in vms.ctl("state", "restore", "m", "two", code=1)
    assert shell(vms, "cat /tmp/f") == "after\n"
    vms.ctl("state", "restore", "m", "one", "-n", "default")
    assert shell(vms, "cat /tmp/f") == "before\n"
    assert json.loads(vms.ctl("state", "list", "m")) == {"items": [{"tag": "one"}]}
    vms.ctl("state", "delete", "m", "one")
    assert json.loads(vms.ctl("state", "list", "m")) == {"items": []}


def test_a_frozen_machine_does_not_run(vms):
    said = vms.ctl("freeze", "m", code=None)
    if "not have cgroup v2" in said or "cannot use" in said:
        pytest.skip("cgroup v2 is not writable")
    try:
        assert "is not responding" in vms.ctl("exec", "--timeout=1", "m", "--", "/bin/true", code=1)
        assert "thaw it first" in vms.ctl("state", "save", "m", "cold", code=1)
    finally:
        vms.ctl("thaw", "m")
    assert shell(vms, "echo awake") == "awake\n"


def test_the_catalog_verifies_images_and_keeps_those_in_use(vms, url):
    assert f"its digest is {DIGEST}" in vms.ctl(
        "image", "add", "vm-a", "bad", f"{url}#sha256:{'0' * 64}", code=1
    )
    assert "does not match" in vms.ctl("image", "add", "vm-a", "../x", f"{url}#{DIGEST}", code=1)
    assert "in use" in vms.ctl("image", "remove", "vm-a", "blank", code=1)
    listed = json.loads(vms.ctl("image", "list", "vm-a"))["items"]
    assert listed == [{"name": "blank", "digest": DIGEST, "size_bytes": len(DISK)}]
    vms.cluster.kubectl("delete", "machine", "m")
    vms.ctl("image", "remove", "vm-a", "blank")
    assert json.loads(vms.ctl("image", "list", "vm-a"))["items"] == []
