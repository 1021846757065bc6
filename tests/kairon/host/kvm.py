"""Linux guests with KVM, on emulated hosts. `make kairon-kvm` runs these tests in order.

They take too long for any tier, so this file has a name that pytest does not collect by itself.
"""

import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.kairon.host.emulated import SLOW_S, allocate_device
from tests.kairon.host.kvm_cluster import DEVICES, KvmCluster
from tests.kairon.kubernetes.installation import KAIRON

pytestmark = pytest.mark.timeout(7200)

# The runtime's probe would refuse KVM, because the emulated CPU lacks vme.
FORCE_KVM = "--accelerator kvm"
SMALL = {"cpu": "1", "memory": "128Mi"}
LEDGER = "/data/ledger"


@pytest.fixture(scope="module")
def cluster(kernel, tmp_path_factory):
    with KvmCluster(tmp_path_factory.mktemp("v"), kernel) as found:
        found.start_controller()
        found.boot_host("a", 0, "max")
        found.boot_host("b", 1, "max,avx2=off")
        try:
            with ThreadPoolExecutor() as threads:
                list(threads.map(lambda name: found.join(name, FORCE_KVM), "ab"))
            yield found
        finally:
            for host in found.hosts.values():
                print(host.shell("journalctl --no-pager -n 60 -u kairon-runtime -u kairon-node"))


def delete_machines(cluster):
    cluster.api(f"{KAIRON}/machines", "DELETE")
    cluster.until("no machine is left", lambda: not cluster.api(f"{KAIRON}/machines")["items"], SLOW_S)


@pytest.fixture(autouse=True)
def _free_the_hosts(cluster):
    yield
    delete_machines(cluster)


def shell(cluster, machine, script):
    return cluster.ctl("exec", machine, "--timeout", "280", "--", "/bin/sh", "-ec", script)


def reach(cluster, name, phases, plural="machines"):
    """Waits for any of the phases, which must then be the first."""
    status = cluster.until(
        f"{name} is {phases[0]}",
        lambda: (s := cluster.status(name, plural)).get("phase") in phases and s,
        SLOW_S,
    )
    assert status["phase"] == phases[0], status
    return status


def start(cluster, name, **spec):
    cluster.create("Machine", name, nodeName="a", **spec)
    status = reach(cluster, name, ("Running", "Error"))
    assert (status["accelerator"], status["cpuVendor"]) == ("kvm", "AuthenticAMD"), status


def boot(cluster, name, **spec):
    start(cluster, name, runtime={"kernel": "vmlinuz"}, guestAgent={"enabled": True}, **spec)
    assert "kvm-clock" in shell(cluster, name, "cat /sys/devices/system/clocksource/*/available_clocksource")


def acknowledged(cluster):
    """The last record that the guest has reported as written, on its current host."""
    return max(map(int, re.findall(rf"{LEDGER} (\d+)\s", cluster.ctl("logs", "web"))), default=0)


def hardware(cluster):
    """The guest's CPUs and memory blocks."""
    return set(
        shell(cluster, "web", "cd /sys/devices/system; ls -d cpu/cpu[0-9]* memory/memory[0-9]*").split()
    )


def test_a_guest_keeps_its_records_through_hotplug_a_saved_state_and_a_live_migration(cluster):
    boot(
        cluster, "web", image={"path": "empty.img"}, resources={**SMALL, "maxCpu": "2", "maxMemory": "512Mi"}
    )
    boot_id, before = shell(cluster, "web", "cat /proc/sys/kernel/random/boot_id"), hardware(cluster)
    shell(cluster, "web", f"setsid count --ledger {LEDGER} >/dev/ttyS0 2>&1 & echo $! >/tmp/writer")
    change = {"spec": {"resources": {"cpu": "2", "memory": "256Mi"}}}
    cluster.run("kubectl", "patch", "machine", "web", "--type=merge", "-p", json.dumps(change))
    plugged = cluster.until(
        "hotplug", lambda: len(now := hardware(cluster)) == len(before) + 2 and now, SLOW_S
    )
    assert "cpu/cpu1" in plugged - before

    cluster.ctl("state", "save", "web", "one")
    shell(cluster, "web", "touch /data/later; sync")
    cluster.ctl("state", "restore", "web", "one")
    assert "later" not in shell(cluster, "web", "ls /data")
    cluster.ctl("state", "delete", "web", "one")

    cluster.create("MachineMigration", "move", machineName="web", strategy="live", maxDowntimeMs=5000)
    reach(cluster, "move", ("Succeeded", "Failed"), "machinemigrations")
    assert cluster.status("web")["nodeName"] == "b"
    last = cluster.until("a record on the target", lambda: acknowledged(cluster), SLOW_S)
    said = shell(
        cluster,
        "web",
        "kill $(cat /tmp/writer); sync; echo 3 >/proc/sys/vm/drop_caches; cat /proc/sys/kernel/random/boot_id;"
        f"count --check /data/count.db; tr -s ' ' <{LEDGER}",
    )
    stored = [int(number) for number in re.findall(rf"{LEDGER} (\d+)\n", said)]
    assert boot_id in said and "consistent after" in said and hardware(cluster) == plugged
    assert stored == list(range(1, len(stored) + 1)) and len(stored) >= last
    print(f"{len(stored)} records are intact:", cluster.status("move", "machinemigrations"))


def test_a_guest_drives_two_pci_devices(cluster):
    """Register 0 of `edu` identifies it, and register 4 inverts what was last written to it."""
    names = [f"edu-{number}" for number in range(len(DEVICES))]
    for name, address in zip(names, DEVICES, strict=True):
        allocate_device(cluster, name, address, "a")
    boot(cluster, "pci", resources=SMALL, deviceClaims=[{"name": name} for name in names])
    script = """
for id in $(grep -l 0x11e8 /sys/bus/pci/devices/*/device); do
    cd ${id%/*}; echo 1 >enable; read base rest <resource
    bases="$bases $base"; devmem $((base + 4)) 32 $((number += 1))
done
for base in $bases; do devmem $base; devmem $((base + 4)); done
"""
    assert shell(cluster, "pci", script).split() == ["0x010000ED", "0xFFFFFFFE", "0x010000ED", "0xFFFFFFFD"]


def why_blocked(cluster, name, **runtime):
    """Starts a machine without an operating system on node a, and tries to migrate it."""
    start(cluster, name, image={"path": "empty.img"}, resources=SMALL, runtime=runtime)
    cluster.create("MachineMigration", name, machineName=name, strategy="live")
    message = reach(cluster, name, ("Blocked", "Succeeded", "Failed"), "machinemigrations")["message"]
    assert (cluster.status(name)["phase"], cluster.status(name)["nodeName"]) == ("Running", "a")
    delete_machines(cluster)
    return message


def test_a_migration_to_a_processor_without_avx2_is_blocked(cluster):
    assert "WARNING" not in cluster.ctl("doctor"), "both hosts have the default CPU model"
    assert "did not support CPU model x86-64-v3" in why_blocked(cluster, "avx", cpuModel="x86-64-v3")


def test_doctor_and_a_blocked_migration_name_what_is_wrong_with_a_new_host(cluster):
    """Hygon's processors have AMD's virtualization. QEMU cannot emulate Intel's."""
    cluster.remove_host("b")
    cluster.boot_host("c", 1, "max,vendor=HygonGenuine,lahf-lm=off")
    cluster.join("c", "")
    causes = "Nehalem needs vme|a test guest did not finish"  # the second if this computer is busy
    assert re.search(f"WARNING +node c emulates its guests.*({causes})", cluster.ctl("doctor"))
    assert "did not support accelerator kvm" in why_blocked(cluster, "emulated")

    cluster.hosts["c"].shell(
        f"echo OPTIONS={FORCE_KVM} >>/etc/default/kairon-runtime; systemctl restart kairon-runtime"
    )
    cluster.until("KVM on node c", lambda: cluster.capabilities("c").get("accelerator") == "kvm", SLOW_S)
    said = cluster.ctl("doctor")
    assert "different CPU vendors (AuthenticAMD: a; HygonGenuine: c)" in said
    assert "node c lacks lahf-lm of CPU model Nehalem" in said
    assert "did not support a running guest of CPU vendor AuthenticAMD" in why_blocked(cluster, "vendor")
