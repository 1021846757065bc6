"""Sandboxes on QEMU's microvm, with kaironctl. All tests share one template."""

import json
import os
import re
import signal
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import psutil
import pytest

from tests.bench.shortened import outcome
from tests.conftest import SimCluster
from tests.e2e.support.vms import VmCluster
from tests.kairon.daemons import connects, count, kill_machines, outside_server
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

BOOT = ("--kernel=vmlinuz", "--memory=128Mi")
SETUP = "echo memory >/tmp/f; echo disk >/data/f; sync;"
SETUP += "until netstat -ltn | grep :80; do sleep 1; done; date -s @1000000000"


@pytest.fixture(scope="module")
def vms(kernel, tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("s"))
    root = cluster.folder / "a-vms"
    try:
        found = VmCluster(cluster)
        found.root = root
        for name in ("vmlinuz", "vmlinuz.initrd", "vmlinuz.cmdline"):
            (found.images / name).write_bytes(kernel.with_name(name).read_bytes())
        (found.images / "blank").write_bytes(bytes(16 << 20))
        found.controller()
        found.node("a", 33, "--cpu=8", vmm="qemu")
        cluster.until("the node", lambda: "1 node can run" in found.ctl("doctor", code=None))
        found.ctl("template", "build", "a", "base", *BOOT, "--image=blank", "--run", SETUP)
        found.ctl("pool", "set", "a", "warm", "--template=base", "--size=1")
        cluster.until("the pool", lambda: pool(found)["ready"])
        found.ctl("create", "pooled", "--template=base", "--http-port=80")
        found.ctl("create", "copied", "--template=base", "--egress")
        yield found
        found.ctl("pool", "remove", "a", "warm")
    finally:
        cluster.close()
        kill_machines(root)


def pool(vms):
    return json.loads(vms.ctl("pool", "list", "a"))["items"][0]


def shell(vms, name, script):
    try:
        return vms.ctl("exec", name, "--", "/bin/sh", "-ec", script).split()
    except AssertionError as error:
        # Only these logs tell whether the guest has panicked or its QEMU has exited.
        machine = vms.root / "vms" / vms.machine(name)["status"]["runtimeID"]
        for log in (vms.cluster.folder / "a-runtime/log.txt", machine / "console.log"):
            error.add_note(f"{log}:\n{log.read_text(errors='replace')[-4000:]}")
        raise


def test_copies_have_the_saved_state_and_their_own_disk_clock_and_random_numbers(vms):
    assert pool(vms)["claimed"] == 1
    script = "echo 3 >/proc/sys/vm/drop_caches; cat /tmp/f /data/f /proc/sys/kernel/random/uuid;"
    script += "date +%s; rm /data/f; sync"
    first, second = (shell(vms, name, script) for name in ("pooled", "copied"))
    assert first[:2] == second[:2] == ["memory", "disk"]
    assert first[2] != second[2]
    assert all(abs(int(output[3]) - time.time()) < 86400 for output in (first, second))


def test_the_proxy_serves_concurrent_requests_to_listed_ports_only(vms):
    assert "httpProxyPorts" in vms.ctl("proxy", "copied", "80", code=1)
    log = vms.start("proxy", "kaironctl", "proxy", "pooled", "80").folder / "log.txt"
    port = int(poll("the proxy", lambda: re.search(r"http://127.0.0.1:(\d+)/", log.read_text()))[1])
    with ThreadPoolExecutor(4) as threads:
        numbers = threads.map(lambda _: count("127.0.0.1", port, PATIENCE_S)[0], range(8))
    assert len(set(numbers)) == 8
    record = vms.root / "vms" / vms.machine("pooled")["status"]["runtimeID"] / "vm.json"
    sockets = psutil.Process(json.loads(record.read_text())["pid"]).net_connections()
    assert not [one for one in sockets if one.status == psutil.CONN_LISTEN]


def test_outbound_connections_need_egress(vms):
    with outside_server() as server:
        script = connects(*server.getsockname())
        assert [shell(vms, name, script) for name in ("pooled", "copied")] == [["closed"], ["open"]]
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert shell(vms, "copied", connects("10.0.2.2", server.getsockname()[1])) == ["closed"]


@pytest.mark.tier("nightly")
def test_a_killed_pool_member_is_replaced(vms):
    def members():
        records = (json.loads(path.read_text()) for path in vms.root.glob("vms/*/vm.json"))
        return {record["pid"] for record in records if record["unclaimed"] and record["wanted"] == "paused"}

    (pid,) = poll("a member", members)
    os.kill(pid, signal.SIGKILL)
    poll("another member", lambda: pool(vms)["ready"] and members() - {pid})


@pytest.mark.tier("nightly")
def test_a_halted_sandbox_boots_from_its_disk(vms):
    # The other tests need the memory of the shared sandboxes. With egress, this one takes no member of the pool.
    vms.ctl("create", "halted", "--template=base", "--egress")
    shell(vms, "halted", "echo unsynced >/data/g")
    vms.ctl("halt", "halted")
    vms.ctl("start", "halted")
    assert shell(vms, "halted", "cat /data/g; [ ! -e /tmp/f ]") == ["unsynced"]
    assert "did not shut down" not in (vms.cluster.folder / "a-runtime/log.txt").read_text()


@pytest.mark.tier("nightly")
def test_a_failing_command_fails_the_build(vms):
    output = vms.ctl("template", "build", "a", "bad", *BOOT, "--run=echo broken >&2; exit 3", code=1)
    assert "exit code 3: broken" in output and not (vms.root / "templates/bad").exists()


@pytest.mark.parametrize(
    ("file", "cause"), [("images/blank", "image blank has changed"), ("a-vms/templates/base/state", "")]
)
def test_a_stale_or_damaged_template_is_refused(vms, file, cause):
    path = vms.cluster.folder / file
    original = path.rename(path.with_name("original"))
    try:
        path.write_bytes(original.read_bytes()[: 1 << 20])
        vms.ctl("create", path.name, "--template=base", "--egress", "--wait=0")
        expected = f"template base must be rebuilt: {cause}"
        vms.cluster.until(expected, lambda: expected in str(vms.machine(path.name).get("status")))
        vms.ctl("delete", path.name)
    finally:
        original.rename(path)


@pytest.mark.tier("nightly")
def test_the_benchmark_runs(kernel):
    outcome("qemu").has("downtime, Kairon / QEMU's defaults", "cold boot / warm pool")
