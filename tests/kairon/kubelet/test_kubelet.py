"""Kairon's chart and Kube32's image under real kubelets. `make kairon-kubelet` runs this."""

import json
import os
import re
import shutil
import time
from pathlib import Path

import pytest
from kube32_build.rigs.cloud_image import cloud_image

from tests.conftest import ROOT
from tests.kairon.kubelet import images
from tests.kairon.kubelet.cluster import NODES, WAIT_S, cluster

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(7200)]
SYSTEM = "--namespace=kairon-system"
TIMEOUT = f"--timeout={WAIT_S}s"
WAIT = f"--wait={WAIT_S}"
BOOT_ID = "/proc/sys/kernel/random/boot_id"
VARIABLE = "/sys/firmware/efi/efivars/Note-5d1c4a52-0b7e-4c39-9f0a-6b1e2d3c4f50"


def host_settings():
    """What a kubelet changes unless it is confined."""
    sysctls = ("vm/overcommit_memory", "kernel/panic", "kernel/panic_on_oops", "kernel/keys/root_maxkeys")
    groups = [path for path, _, _ in os.walk("/sys/fs/cgroup") if re.search(r"kubepods|k8s\.io", path)]
    return [Path("/proc/sys", name).read_text() for name in sysctls], groups


@pytest.fixture(scope="module")
def debian():
    if os.geteuid() != 0:
        pytest.skip("kubelets need root")
    return cloud_image(uefi=True)


@pytest.fixture(scope="module")
def site(debian, kernel, tmp_path_factory):
    """The guests are built first, because the cluster's network namespace cannot download packages."""
    before = host_settings()
    with cluster(tmp_path_factory.mktemp("n"), images.archives()) as found:
        yield found
    assert host_settings() == before


def test_the_image_of_kube32_runs_as_the_manual_says(site):
    manifest = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/guide/clusters.md").read_text(), re.DOTALL)[1]
    data = site.folder / "a/var/lib/kube32"
    data.mkdir()
    os.chown(data, 1000, 1000)
    spec = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "hostPath": {"path": str(data)}}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "data"}, "spec": spec}
    site.run("kubectl", "apply", "-f", "-", stdin=f"{manifest}---\n{json.dumps(volume)}")
    site.run("kubectl", "rollout", "status", "statefulset/kube32", TIMEOUT)
    kubeconfig = site.folder / "inner.kubeconfig"
    kubeconfig.write_text(site.run("kubectl", "exec", "kube32-0", "--", "cat", "/data/kubeconfig"))
    site.start("forward", "kubectl", "port-forward", "kube32-0", "6443")
    nodes = ("kubectl", "--kubeconfig", kubeconfig, "get", "nodes")
    site.until("the inner node is Ready", lambda: " Ready " in site.run(*nodes, check=False))
    site.run("kubectl", "delete", "statefulset/kube32", "pod/kube32-0", TIMEOUT)


def helm(site, verb, *flags):
    site.run("helm", verb, "kairon", site.folder / "chart", SYSTEM, *flags)


def agents(site):
    """The log of each agent's pod, once all are ready."""
    site.run("kubectl", "rollout", "status", "daemonset/kairon-node", SYSTEM, TIMEOUT)
    pods = site.run("kubectl", "get", "pods", SYSTEM, "-o=name", "-l=app.kubernetes.io/name=kairon-node")
    return {pod: site.run("kubectl", "logs", SYSTEM, pod) for pod in pods.split()}


def shell(site, script, check=True):
    return site.run("kaironctl", "exec", "web", "--", "/bin/sh", "-ec", script, check=check)


def wait_for_file(site, path):
    def content():
        time.sleep(20)  # each attempt takes CPU time from the emulated guest
        return shell(site, f"cat {path}", check=False)

    return site.until(f"the guest has {path}", content)


def write(site, text):
    """Stores the text in a file and in a non-volatile UEFI variable."""
    variable = rf"chattr -i {VARIABLE} || true; printf '\7\0\0\0{text}' >{VARIABLE}"
    shell(site, f"echo {text} >/root/note; {variable}")


def stored(site):
    return shell(
        site, f"sync; echo 3 >/proc/sys/vm/drop_caches; cat /root/note; cut -b 5- {VARIABLE}"
    ).split()


@pytest.fixture(scope="module")
def installed(site):
    site.run("kaironctl", "chart", site.folder / "chart")
    helm(
        site,
        "install",
        "--create-namespace",
        f"--set=image={images.KAIRON},controller.pauseImage={images.PAUSE}",
    )
    for name in NODES:
        site.start_runtime(name)
    site.run("kubectl", "rollout", "restart", "daemonset/kairon-node", SYSTEM)  # they load their certificates
    agents(site)
    return site


@pytest.fixture
def hosts(installed):
    """Two schedulable VM hosts without a machine."""
    yield installed
    installed.run("kubectl", "delete", "machines", "--all", TIMEOUT)
    installed.run("kubectl", "uncordon", *NODES)


def add_images(site, *files):
    for name in NODES:
        for file in files:
            shutil.copyfile(file, site.folder / name / "var/lib/kairon/images" / file.name)


def test_a_machine_survives_a_drain_and_an_upgrade(hosts, kernel, tmp_path):
    site, disk = hosts, tmp_path / "empty.img"
    disk.write_bytes(bytes(32 << 20))
    add_images(site, disk, *kernel.parent.glob("vmlinuz*"))
    options = ("--kernel=vmlinuz", "--memory=128Mi", "--guest-agent", "--node=a")
    site.run("kaironctl", "create", "web", "--image", disk.name, *options, WAIT)
    boot = wait_for_file(site, BOOT_ID)
    shell(site, "echo kept >/data/note; sync")

    site.run("kubectl", "wait", "--for=condition=Ready", "pods", "--all", "--namespace=kairon-drain", TIMEOUT)
    site.run("kubectl", "drain", "a", "--ignore-daemonsets", "--delete-emptydir-data", TIMEOUT)
    assert site.get("machine", "web")["status"]["nodeName"] == "b"

    before = agents(site)
    helm(site, "upgrade", "--reuse-values", "--set=console.enabled=true")
    after = agents(site)
    assert len(after.keys() - before.keys()) == len(NODES)
    assert not re.search("already registered|is forbidden|Traceback", "".join(after.values())), after
    assert shell(site, f"cat {BOOT_ID}") == boot
    assert shell(site, "echo 3 >/proc/sys/vm/drop_caches; cat /data/note") == "kept\n"


def test_a_compressed_uefi_image_survives_a_saved_state_a_migration_and_a_halt(hosts, debian):
    site = hosts
    add_images(site, debian)
    options = ("--disk-size=2Gi", "--memory=384Mi", "--guest-agent", "--hostname=shed", "--node=a")
    site.run("kaironctl", "create", "web", "--image", debian.name, *options, WAIT)
    assert site.get("machine", "web")["status"]["firmware"] == "uefi"
    assert '"errors": []' in wait_for_file(site, "/run/cloud-init/result.json")
    disk, file_system = shell(site, "blockdev --getsize64 /dev/vda; df -B1 --output=size / | tail -1").split()
    assert int(disk) == 2 << 30
    assert int(file_system) > 0.9 * int(disk)

    write(site, "saved")
    site.run("kaironctl", "state", "save", "web", "first")
    write(site, "later")
    site.run("kaironctl", "state", "restore", "web", "first")
    assert stored(site) == ["saved", "saved"]
    site.run("kaironctl", "state", "delete", "web", "first")

    write(site, "kept")
    boot = shell(site, f"cat {BOOT_ID}")
    site.run("kaironctl", "migrate", "web", WAIT)
    assert site.get("machine", "web")["status"]["nodeName"] == "b"
    assert shell(site, f"cat {BOOT_ID}") == boot
    assert stored(site) == ["kept", "kept"]

    site.run("kaironctl", "halt", "web", WAIT)
    site.run("kaironctl", "start", "web", WAIT)
    assert wait_for_file(site, BOOT_ID) != boot
    assert stored(site) == ["kept", "kept"]
