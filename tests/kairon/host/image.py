"""The root disk of an emulated VM host: Debian with systemd and QEMU. Kairon is on a second disk."""

import hashlib
import os
import shutil
from pathlib import Path

from kube32_build.steps import alone, run
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError
from kube32.contract import paths

_PACKAGES = (
    "linux-image-amd64",
    "tiny-initramfs",
    "systemd-sysv",
    "udev",
    "dbus",
    "kmod",
    "mount",
    "iproute2",
    "socat",
    "qemu-guest-agent",
    "qemu-system-x86",
    "qemu-utils",
)
# Under emulation, units exceed systemd's default timeouts on a busy host.
_SET_UP = """\
set -e
printf '/dev/vda / ext4 defaults 0 0\\n/dev/vdb /opt/kairon ext4 ro 0 0\\n' >/etc/fstab
mkdir /opt/kairon
useradd --system --uid 10032 --user-group kairon
printf 'DefaultTimeoutStartSec=30min\\nDefaultDeviceTimeoutSec=30min\\n' >>/etc/systemd/system.conf
systemctl mask serial-getty@ttyS0.service getty@tty1.service getty-static.service apt-daily.timer
mktirfs -o /boot/initrd --include-modules=virtio_pci,virtio_blk,crc32c_generic,ext4 --auto-modules=no \
    --microcode=no "$(ls /lib/modules)"
"""


def host_image() -> Path:
    """Returns the directory with `root.raw`, `vmlinuz` and `initrd`, which is rebuilt when the recipe changes."""
    recipe = hashlib.sha256(f"{_PACKAGES}{_SET_UP}".encode()).hexdigest()[:12]
    parent = paths.build_dir() / "vm-host"
    with alone(parent.with_name("vm-host-lock")):
        if not (parent / recipe).exists():
            if shutil.which("mmdebstrap") is None:
                raise MissingPackages(["mmdebstrap"])
            if os.geteuid() != 0:
                raise UserError("building the VM host's image requires root")
            shutil.rmtree(parent, ignore_errors=True)
            _build(parent / "draft")
            (parent / "draft").rename(parent / recipe)
    return parent / recipe


def _build(folder: Path) -> None:
    root = folder / "root"
    folder.mkdir(parents=True)
    options = ["--variant=essential", "--architectures=amd64", f"--include={','.join(_PACKAGES)}"]
    options += [f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "man", "locale")]
    run(["mmdebstrap", "--mode=root", "--dpkgopt=force-unsafe-io", *options, "bookworm", str(root)])
    run(["chroot", str(root), "sh", "-c", _SET_UP])
    shutil.copy(next(root.glob("boot/vmlinuz-*")), folder / "vmlinuz")
    shutil.copy(root / "boot" / "initrd", folder / "initrd")
    run(["mke2fs", "-q", "-t", "ext4", "-d", str(root), str(folder / "root.raw"), "2g"])
    shutil.rmtree(root)
