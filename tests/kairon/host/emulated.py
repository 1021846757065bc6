"""An emulated VM host with an IOMMU and QEMU's `edu` device, controlled through its guest agent."""

import asyncio
import base64
import compileall
import shutil
import subprocess
import sysconfig
from importlib import metadata
from pathlib import Path

from packaging.requirements import Requirement

import kairon
import kube32
from kairon.runtime import agent
from kairon.runtime.qemu.guest import Agent
from kube32.contract import paths
from tests.kairon.host.image import host_image
from tests.kairon.kubernetes.installation import Installation
from tests.support.waiting import poll

DEVICE = "0000:00:10.0"
UNIT = Path(kairon.__file__).parent / "deploy" / "kairon-runtime.service"
_CLAIMS = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims"
# Guests run in two layers of emulation.
SLOW_S = 1800
_SCRIPT = """#!/opt/kairon/python/bin/python3
import sys
sys.path.insert(0, "/opt/kairon/lib")
from kairon.start import {0}
{0}()
"""


def _dependencies(name: str, extras: set[str], found: set[str]) -> set[str]:
    for wanted in map(Requirement, metadata.requires(name) or ()):
        applies = not wanted.marker or any(wanted.marker.evaluate({"extra": one}) for one in {"", *extras})
        if applies and wanted.name not in found:
            found.add(wanted.name)
            _dependencies(wanted.name, wanted.extras, found)
    return found


def _write_kairon_disk(folder: Path) -> Path:
    """/opt/kairon: this checkout with the dependencies of its extra, and a Python for them."""
    tree, disk = folder / "opt", folder / "opt.raw"
    python = f"python={sysconfig.get_python_version()}"
    subprocess.run([paths.ROOT / "scripts/conda_forge.sh", tree / "python", python], check=True)
    for name in _dependencies("kube32", {"kairon"}, set()):
        for file in metadata.files(name) or ():
            if ".." not in file.parts and Path(file.locate()).exists():
                (tree / "lib" / file).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(file.locate(), tree / "lib" / file)
    for package in (kairon, kube32):
        shutil.copytree(Path(package.__file__).parent, tree / "lib" / package.__name__)
    (tree / "lib/kube32.dist-info").mkdir()
    (tree / "lib/kube32.dist-info/METADATA").write_text(f"Name: kube32\nVersion: {kube32.__version__}\n")
    compileall.compile_dir(tree / "lib", quiet=2)
    (tree / "bin").mkdir()
    for name in ("node", "runtime"):
        (tree / "bin" / f"kairon-{name}").write_text(_SCRIPT.format(name))
        (tree / "bin" / f"kairon-{name}").chmod(0o755)
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", tree, disk, "1g"], check=True)
    shutil.rmtree(tree)
    return disk


def boot_sector(folder: Path) -> bytes:
    """Assembles the guest."""
    source, compiled, linked = Path(__file__).with_name("boot_sector.S"), folder / "boot.o", folder / "boot"
    subprocess.run(["as", "--32", source, "-o", compiled], check=True)
    subprocess.run(
        ["ld", "-melf_i386", "-Ttext=0x7c00", "--oformat=binary", compiled, "-o", linked], check=True
    )
    return linked.read_bytes()


def allocate_device(cluster: Installation, name: str, address: str, node: str) -> None:
    """Creates a ResourceClaim for a PCI device, and allocates it as a DRA driver would."""
    meta = {"name": name, "annotations": {"kairon.zyvor.dev/vfio-bdf": address}}
    requests = [{"name": "edu", "exactly": {"deviceClassName": "edu"}}]
    cluster.api(_CLAIMS, "POST", {"metadata": meta, "spec": {"devices": {"requests": requests}}})
    results = [{"request": "edu", "driver": "edu.example.com", "pool": node, "device": name}]
    allocation = {"devices": {"results": results}}
    cluster.api(f"{_CLAIMS}/{name}/status", "PATCH", {"status": {"allocation": allocation}})


class Host:
    """`forward` is the address and port of this computer that lead to the same port of the host."""

    def __init__(self, folder: Path, forward: tuple[str, int], cpu: str = "Nehalem") -> None:
        image, self._socket = host_image(), folder / "qga.sock"
        self.command = [
            *(
                "qemu-system-x86_64",
                "-nodefaults",
                "-display",
                "none",
                "-M",
                "q35",
                "-m",
                "1536",
                "-smp",
                "2",
            ),
            *("-accel", "tcg", "-cpu", cpu, "-device", "intel-iommu,intremap=on,caching-mode=on"),
            *("-device", "edu,addr=0x10", "-serial", f"file:{folder}/host-console.log"),
            *("-kernel", image / "vmlinuz", "-initrd", image / "initrd", "-append"),
            "root=/dev/vda rw console=ttyS0 intel_iommu=on net.ifnames=0 cryptomgr.notests no_timer_check quiet",
            *("-drive", f"file={image}/root.raw,format=raw,if=virtio,snapshot=on"),
            *("-drive", f"file={_write_kairon_disk(folder)},format=raw,if=virtio,readonly=on"),
            *("-netdev", f"user,id=net,hostfwd=tcp:{forward[0]}:{forward[1]}-:{forward[1]}"),
            *("-device", "virtio-net-pci,netdev=net,romfile=", "-device", "virtio-serial-pci"),
            *("-chardev", f"socket,id=qga,path={self._socket},server=on,wait=off"),
            *("-device", "virtserialport,chardev=qga,name=org.qemu.guest_agent.0"),
        ]

    def shell(self, script: str) -> str:
        """Runs a script as root, once the host has booted, and returns its output."""
        poll("the host's QEMU listens", self._socket.exists)
        limits = agent.Limits(SLOW_S, SLOW_S)
        done = asyncio.run(agent.run(Agent(self._socket), "/bin/sh", ["-ec", script], limits))
        assert done["exit_code"] == 0, f"{script}\n{done['stdout']}{done['stderr']}"
        return done["stdout"]

    def write(self, path: str, content: bytes) -> None:
        self.shell(f"echo {base64.b64encode(content).decode()} | base64 -d >{path}")
