"""A minimal Debian cloud image, built from Debian's packages: GRUB, systemd, cloud-init, netplan and sshd.

Like the official images, it has no user, key or network configuration until cloud-init runs.
"""

import hashlib
import os
import shutil
import struct
import sys
import tempfile
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import paths
from kube32_build.steps import alone, run
from kube32_build.system_packages import MissingPackages

_RELEASE = "bookworm"
_PACKAGES = (
    "linux-image-cloud-amd64",
    "tiny-initramfs",
    "grub-pc-bin",
    "grub-efi-amd64-bin",
    "fdisk",
    "mtools",
    "cloud-guest-utils",
    "systemd-sysv",
    "systemd-resolved",
    "udev",
    "e2fsprogs",
    "dbus",
    "cloud-init",
    "netplan.io",
    "openssh-server",
    "sudo",
    "qemu-guest-agent",
)
_SECTOR = 512
_DISK_BYTES = 1 << 30
# GRUB's core image lies between the MBR and the partition.
_PARTITION_START = 1 << 20
_BOOT_CODE_BYTES = 440
_GRUB = """\
set root=(hd0,msdos1)
linux /vmlinuz root=/dev/vda1 rw console=ttyS0 quiet cryptomgr.notests no_timer_check
initrd /initrd.img
boot
"""
# Runs in the image. Host keys and the machine ID belong to an instance. Under emulation, locales and RSA keys are
# slow to generate, and units exceed systemd's timeouts on a busy host.
# Only local data sources are enabled, so the guest never looks for a metadata service.
_SET_UP = """\
set -e
echo '/dev/vda1 / ext4 defaults 0 0' >/etc/fstab
echo 'LANG=C.UTF-8' >/etc/default/locale
printf 'locale: "false"\\nssh_genkeytypes: [ed25519]\\ndatasource_list: [NoCloud, ConfigDrive]\\n' \
    >/etc/cloud/cloud.cfg.d/90-minimal.cfg
rm -f /etc/ssh/ssh_host_* /etc/hostname
: >/etc/machine-id
printf 'DefaultTimeoutStartSec=30min\\nDefaultDeviceTimeoutSec=30min\\n' >>/etc/systemd/system.conf
systemctl enable systemd-networkd
mktirfs -o "$(readlink -f /initrd.img)" --include-modules=virtio_pci,virtio_blk --auto-modules=no --microcode=no \
    "$(ls /lib/modules)"
grub-mkimage -O i386-pc -o /boot/core.img -p /boot/grub -c /boot/early.cfg biosdisk part_msdos ext2 linux boot
"""
_ESP_BYTES = 8 << 20
_UEFI_ROOT_START = _PARTITION_START + _ESP_BYTES
_UEFI_ROOT_BYTES = _DISK_BYTES - _UEFI_ROOT_START - _PARTITION_START  # the backup GPT is at the end
# Runs in the image. As in the official images, the root partition has number 1 and lies last, so that it can grow.
_UEFI_LAYOUT = f"""\
set -e
cd /tmp
sed s/msdos1/gpt1/ /boot/early.cfg >early.cfg
mkdir -p EFI/BOOT
grub-mkimage -O x86_64-efi -o EFI/BOOT/BOOTX64.EFI -p /boot/grub -c early.cfg part_gpt ext2 linux boot
truncate -s {_DISK_BYTES} disk
sfdisk -q --no-tell-kernel disk <<END
label: gpt
start={_UEFI_ROOT_START // _SECTOR}, size={_UEFI_ROOT_BYTES // _SECTOR}, type=linux
start={_PARTITION_START // _SECTOR}, size={_ESP_BYTES // _SECTOR}, type=uefi
END
mformat -i disk@@{_PARTITION_START} -T {_ESP_BYTES // _SECTOR} -h 64 -s 32
mcopy -i disk@@{_PARTITION_START} -s EFI ::
rm -r EFI early.cfg
"""


def cloud_image(uefi: bool = False) -> Path:
    """Returns the raw disk, which is built again only when this file changes. Raises UserError.

    With `uefi`, it has no BIOS boot code and is compressed with xz.
    """
    folder = paths.build_dir() / ("cloud-image-uefi" if uefi else "cloud-image")
    suffix = ".raw.xz" if uefi else ".raw"
    image = folder / f"debian-{hashlib.sha256(Path(__file__).read_bytes()).hexdigest()[:12]}{suffix}"
    with alone(folder.with_name("cloud-image-lock")):
        if not image.exists():
            _check_host()
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            with tempfile.TemporaryDirectory(dir=folder) as work:
                root, draft = Path(work) / "root", Path(work) / "disk"
                _install(root)
                write = _write_uefi_disk if uefi else _write_disk
                write(root, draft)
                draft.rename(image)
    return image


def _check_host() -> None:
    for program, package in {"mmdebstrap": "mmdebstrap", "mke2fs": "e2fsprogs"}.items():
        if shutil.which(program) is None:
            raise MissingPackages([package])
    if os.geteuid() != 0:
        raise UserError("building the cloud image requires root")


def _install(root: Path) -> None:
    options = ["--variant=essential", "--architectures=amd64", f"--include={','.join(_PACKAGES)}"]
    options += [f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "man", "locale")]
    run(["mmdebstrap", "--mode=root", "--dpkgopt=force-unsafe-io", *options, _RELEASE, str(root)])
    (root / "boot" / "early.cfg").write_text(_GRUB, encoding="ascii")
    run(["chroot", str(root), "sh", "-c", _SET_UP])


def _write_disk(root: Path, disk: Path) -> None:
    boot_code = (root / "usr/lib/grub/i386-pc/boot.img").read_bytes()[:_BOOT_CODE_BYTES]
    size = _DISK_BYTES - _PARTITION_START
    # An active Linux partition, addressed by LBA only.
    partition = struct.pack("<B3xB3xII", 0x80, 0x83, _PARTITION_START // _SECTOR, size // _SECTOR)
    mbr = (boot_code + bytes(6) + partition).ljust(_SECTOR - 2, b"\0") + b"\x55\xaa"
    disk.write_bytes(mbr + (root / "boot" / "core.img").read_bytes())
    os.truncate(disk, _DISK_BYTES)
    _write_file_system(root, disk, _PARTITION_START, size)


def _write_uefi_disk(root: Path, disk: Path) -> None:
    run(["chroot", str(root), "sh", "-c", _UEFI_LAYOUT])
    (root / "tmp" / "disk").rename(disk)
    _write_file_system(root, disk, _UEFI_ROOT_START, _UEFI_ROOT_BYTES)
    run(["xz", "-0", "--threads=0", str(disk)])
    disk.with_suffix(".xz").rename(disk)


def _write_file_system(root: Path, disk: Path, offset: int, size: int) -> None:
    layout = f"offset={offset},nodiscard"
    run(["mke2fs", "-q", "-F", "-t", "ext4", "-E", layout, "-d", str(root), str(disk), f"{size >> 10}k"])


if __name__ == "__main__":
    try:
        print(os.path.relpath(cloud_image()))
    except UserError as error:
        sys.exit(str(error))
