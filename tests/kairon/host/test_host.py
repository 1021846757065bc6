"""The features that need a real host, on an emulated one. `make kairon-host` runs this.

The runtime is started by its systemd unit, and the host is prepared as docs/guide/vm-deployment.md describes.
Kubernetes and the controller run outside.
"""

import json
import re

import pytest
from kube32_build.rigs.fleet import BIN, is_ready

from kube32.console.errors import UserError
from tests.conftest import own_port
from tests.kairon.host.emulated import DEVICE, SLOW_S, UNIT, Host, allocate_device, boot_sector
from tests.kairon.kubernetes.installation import KAIRON, Installation

# The first test also builds a Debian image.
pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(7200)]

ADDRESS = "127.0.43.1"
HUGE_PAGES = 64
PREPARE = f"""
systemctl is-system-running --wait || systemctl --failed
ip link set eth0 up; ip address add 10.0.2.15/24 dev eth0
echo {HUGE_PAGES} >/proc/sys/vm/nr_hugepages
cat >/etc/udev/rules.d/90-kairon.rules <<END
SUBSYSTEM=="vfio", GROUP="kairon", MODE="0660"
KERNEL=="loop7", GROUP="kairon", MODE="0660"
END
udevadm control --reload
modprobe -a vfio-pci loop
echo vfio-pci >/sys/bus/pci/devices/{DEVICE}/driver_override
echo {DEVICE} >/sys/bus/pci/drivers_probe
truncate -s 32M /var/block; losetup /dev/loop7 /var/block
udevadm settle
printf 'ADDRESS={ADDRESS}\\nOPTIONS=--accelerator tcg\\n' >/etc/default/kairon-runtime
systemctl daemon-reload
systemctl enable --now kairon-runtime
"""


def start_agent(kairon, host, relay_port):
    """socat carries the API server's port into the host, and the relay's port out of it."""
    config = json.loads(kairon.kubeconfig_of("kairon").read_text())
    config["clusters"][0]["cluster"]["certificate-authority"] = "/etc/kairon-ca.crt"
    host.write("/etc/kairon-ca.crt", kairon.kubernetes.ca_file.read_bytes())
    host.write("/etc/kairon.kubeconfig", json.dumps(config).encode())
    port = kairon.kubernetes.port
    host.shell(f"""
chmod 644 /etc/kairon-ca.crt /etc/kairon.kubeconfig
systemd-run socat TCP-LISTEN:{port},bind=127.0.0.1,fork TCP:10.0.2.2:{port}
systemd-run socat TCP-LISTEN:{relay_port},bind=10.0.2.15,fork TCP:{ADDRESS}:{relay_port}
systemd-run --unit kairon-node --uid kairon /opt/kairon/bin/kairon-node --name host --register \
    --kubeconfig /etc/kairon.kubeconfig --address {ADDRESS} --relay-port {relay_port} --vfio-allow {DEVICE}
""")


@pytest.fixture(scope="module")
def kairon(tmp_path_factory):
    folder, relay_port = tmp_path_factory.mktemp("h"), own_port()
    host = Host(folder, (ADDRESS, relay_port))
    with Installation(folder, own_port) as found:
        found.host = host
        found.start("host", *host.command)
        found.kubernetes.start_controllers("--controllers=persistentvolume-binder")
        found.ctl("install")
        config = ("--kubeconfig", found.kubernetes.kubeconfig)
        found.start("controller", BIN / "kairon-controller", *config, "--health-port", "0")
        host.write(f"/etc/systemd/system/{UNIT.name}", UNIT.read_bytes())
        host.write("/var/block", boot_sector(folder))
        host.shell(PREPARE)
        try:
            start_agent(found, host, relay_port)
            found.until("the Node", lambda: is_ready(found.api("/api/v1/nodes/host")), SLOW_S)
            found.api("/api/v1/nodes/host", "PATCH", {"spec": {"taints": []}})
            allocate_device(found, "edu", DEVICE, "host")
            found.claim("block", volumeMode="Block", hostPath={"path": "/dev/loop7"})
            found.create(
                "Machine",
                "m",
                resources={"cpu": "1", "memory": "128Mi", "hugepages": True, "numaNode": 0},
                volumes=[{"name": "data", "claimName": "block"}],
                deviceClaims=[{"name": "edu"}],
            )
            found.until("the machine", lambda: found.status("m").get("phase") in ("Running", "Error"), SLOW_S)
            assert found.status("m")["phase"] == "Running", found.status("m")
            found.until("the guest", lambda: len(found.ctl("logs", "m").split()) == 3, SLOW_S)
            yield found
        finally:
            print(host.shell("journalctl --no-pager -n 100 -u kairon-runtime -u kairon-node"))


def change(kairon, spec):
    kairon.run("kubectl", "patch", "machine", "m", "--type=merge", "-p", json.dumps({"spec": spec}))


def cgroup(kairon, name):
    return kairon.host.shell(
        f"cat /sys/fs/cgroup/kairon.slice/kairon/{kairon.status('m')['runtimeID']}/{name}"
    )


def cpu_stat(kairon, name):
    return int(re.search(rf"{name} (\d+)", cgroup(kairon, "cpu.stat"))[1])


def test_the_guest_drives_a_pci_device_of_the_host(kairon):
    """The identification of `edu`, the factorial of 5, and a word that it has copied by DMA."""
    assert kairon.ctl("logs", "m").split() == ["010000ed", "00000078", "cafef00d"]


def test_the_guest_has_huge_pages_of_its_numa_node(kairon):
    pid = cgroup(kairon, "cgroup.procs").strip()
    mapping = kairon.host.shell(f"grep huge /proc/{pid}/numa_maps")
    assert "bind:0" in mapping and f"N0={HUGE_PAGES} kernelpagesize_kB=2048" in mapping, (
        "VFIO pins all of them"
    )


def test_the_guest_writes_to_a_block_device(kairon):
    kairon.host.shell("sync /dev/loop7; cmp -n 512 -i 0:512 /var/block /var/block")


def test_limits_throttle_the_guest_and_outlast_a_restart_of_the_unit(kairon):
    limits = {"cpuQuotaPercent": 20, "memoryMaxBytes": 1 << 30, "ioWeight": 50, "pidsMax": 100}
    change(kairon, {"resources": {"limits": limits}})
    kairon.until("the limits", lambda: kairon.status("m").get("appliedResourceLimits") == limits)
    pid = cgroup(kairon, "cgroup.procs")
    kairon.until("throttling", lambda: cpu_stat(kairon, "nr_throttled") > 10)
    pressure = json.loads(kairon.ctl("pressure", "m"))
    assert pressure.keys() == {"cpu", "memory", "io"} and int(re.search(r"total=(\d+)", pressure["cpu"])[1])

    kairon.host.shell(
        "systemctl daemon-reload; systemctl stop kairon-runtime; systemctl start kairon-runtime"
    )
    files = ("cpu.max", "memory.max", "io.weight", "pids.max", "cgroup.procs")
    expected = ["20000 100000\n", f"{1 << 30}\n", "default 50\n", "100\n", pid]
    assert [cgroup(kairon, name) for name in files] == expected
    change(kairon, {"resources": {"limits": None}})
    kairon.until("no limit", lambda: cgroup(kairon, "cpu.max").startswith("max"), SLOW_S)


def test_a_frozen_machine_uses_no_cpu_time_and_refuses_changes(kairon):
    kairon.ctl("freeze", "m")
    try:
        used = cpu_stat(kairon, "usage_usec")
        with pytest.raises(UserError, match="thaw it first"):
            kairon.ctl("state", "save", "m", "cold")
        assert cpu_stat(kairon, "usage_usec") == used
    finally:
        kairon.ctl("thaw", "m")
    kairon.until("it runs again", lambda: cpu_stat(kairon, "usage_usec") > used)


def test_a_machine_without_enough_huge_pages_says_so(kairon):
    resources = {"cpu": "1", "memory": "128Mi", "hugepages": True}
    kairon.host.shell(
        "install -d -o kairon /var/lib/kairon/images; truncate -s 1M /var/lib/kairon/images/empty"
    )
    kairon.create("Machine", "second", resources=resources, image={"path": "empty"})
    kairon.until("its error", lambda: kairon.status("second").get("phase") == "Error", SLOW_S)
    assert "huge pages" in kairon.status("second")["message"]
    kairon.api(f"{KAIRON}/machines/second", "DELETE")


def test_a_stopped_machine_releases_its_cgroup_and_huge_pages(kairon):
    kairon.ctl("stop", "m", "--discard-disk", "--wait", "240")
    assert "forced off" in kairon.status("m")["message"], "this guest ignores the power button"
    assert (
        int(kairon.host.shell("cat /sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages")) == HUGE_PAGES
    )
    assert kairon.host.shell("find /sys/fs/cgroup/kairon.slice/kairon -mindepth 1 -type d") == ""
