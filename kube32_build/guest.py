"""A small Linux guest for virtual machines, from Debian packages: it boots in seconds without a disk, counts, and says
so over HTTP. `build/guest/vmlinuz` has its initrd and command line beside it, where kairon-runtime looks for them.

    curl http://127.0.0.1:18080/      ->  17 2034 52
    the answers it gave, 20 a second since it booted, and the transfers in the database on its first disk, if it has one

`/bin/count --check /data/count.db` in the guest says whether that database is consistent.
"""

import os
import stat
import sys
from collections.abc import Iterator
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import paths
from kube32_build import debian
from kube32_build.compile.build import need_native
from kube32_build.steps import alone, run

_PACKAGES = [
    "busybox-static",
    "qemu-guest-agent",
    "libc6",
    "libglib2.0-0",
    "libnuma1",
    "libpcre2-8-0",
    "libudev1",
    "liburing2",
    "libsqlite3-dev",
    "e2fsprogs",
    "libblkid1",
    "libcom-err2",
    "libext2fs2",
    "libuuid1",
]
_KERNEL = "linux-image-cloud-amd64"
_LIBRARIES = [
    "libblkid.so.1",
    "libc.so.6",
    "libcom_err.so.2",
    "libe2p.so.2",
    "libext2fs.so.2",
    "libglib-2.0.so.0",
    "libgmodule-2.0.so.0",
    "libm.so.6",
    "libnuma.so.1",
    "libpcre2-8.so.0",
    "libudev.so.1",
    "liburing.so.2",
    "libuuid.so.1",
]
_FOLDER = Path(__file__).parent
_SOURCES = [_FOLDER / "guest.c", _FOLDER / "guest_database.c"]
_MADE_OF = [Path(__file__), *_SOURCES, _FOLDER / "guest_database.h"]
# In the order in which they are loaded.
_MODULES = [
    "virtio_ring",
    "virtio",
    "virtio_pci_legacy_dev",
    "virtio_pci_modern_dev",
    "virtio_pci",
    "virtio_mmio",
    "virtio_blk",
    "failover",
    "net_failover",
    "virtio_net",
    "virtio_console",
    "evdev",
    "button",
]
_FOLDERS = [
    "bin",
    "data",
    "dev",
    "lib",
    "lib64",
    "modules",
    "proc",
    "sbin",
    "sys",
    "tmp",
    "usr",
    "usr/sbin",
    "var",
    "var/run",
]
_INIT = """#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
mount -t tmpfs tmp /tmp
for module in {modules}; do insmod /modules/$module.ko; done
ip link set lo up
ip address add 10.0.2.15/24 dev eth0
ip link set eth0 up
ip route add default via 10.0.2.2
udhcpc -i eth0 -f -q -t 20 -s /bin/leased >/dev/null 2>&1 &
kept=
if [ -b /dev/vda ]; then
    mount -t ext4 /dev/vda /data 2>/dev/null || {
        /usr/sbin/mke2fs -q -F -j /dev/vda
        mount -t ext4 /dev/vda /data
    }
    kept=/data/count.db
fi
for port in /dev/vport*p[12]; do
    state=/tmp/${port##*/}
    [ -e $port ] && mkdir $state && setsid /usr/sbin/qemu-ga --method virtio-serial --path $port \\
        --statedir $state --pidfile $state/pid >>/tmp/qemu-ga.log 2>&1 &
done
for button in /dev/input/event*; do
    (dd if=$button of=/dev/null bs=24 count=1 2>/dev/null && sync && poweroff -f) &
done
setsid sh -c 'while :; do sh </dev/ttyS0 >/dev/ttyS0 2>&1; sleep 1; done' &
exec /bin/count $kept
"""
# A tap network leases another address than user-mode networking, which is configured without waiting for DHCP.
_LEASED = b"""#!/bin/sh
[ "$1" = bound ] && [ "$serverid" != 10.0.2.2 ] || exit 0
ip address del 10.0.2.15/24 dev eth0
ip address add $ip/$mask dev eth0
ip route add default via $router
"""


def guest() -> Path:
    """The kernel's file; made if it is not there. Raises UserError."""
    place = paths.build_dir() / "guest"
    with alone(place.with_name("guest-lock")):
        sources = place / "root"
        complete, wanted = place / "complete", " ".join([*_PACKAGES, _KERNEL])
        if not complete.exists() or complete.read_text(encoding="ascii") != wanted:
            debian.unpack(_PACKAGES, "bookworm", place, behind=[_KERNEL])
            complete.write_text(wanted, encoding="ascii")
        kernel = place / "vmlinuz"
        initrd = place / "vmlinuz.initrd"
        newest = max(path.stat().st_mtime for path in _MADE_OF)
        if not initrd.exists() or initrd.stat().st_mtime < newest:
            kernel.write_bytes(_one(sources, "boot/vmlinuz-*").read_bytes())
            kernel.with_name("vmlinuz.cmdline").write_text(
                "console=ttyS0 quiet panic=1 oops=panic cryptomgr.notests no_timer_check\n", encoding="ascii"
            )
            initrd.write_bytes(b"".join(_archive(sources, _compiled(sources, place / "count"))))
    return kernel


def _compiled(root: Path, count: Path) -> Path:
    """The guest's own program, with the SQLite that was unpacked below `root`."""
    need_native()
    sqlite = _one(root, "usr/lib/*/libsqlite3.a")
    flags = ["-O2", "-Wall", "-Wextra", "-Werror", "-static", "-s", "-isystem", str(root / "usr" / "include")]
    run(["gcc", *flags, *map(str, _SOURCES), str(sqlite), "-lm", "-o", str(count)])
    return count


def _one(root: Path, pattern: str) -> Path:
    found = next(iter(sorted(root.glob(pattern))), None)
    if found is None:
        raise UserError(f"the guest's packages contain no {pattern}")
    return found


def _archive(root: Path, count: Path) -> Iterator[bytes]:
    """The files of the guest as a cpio archive of the kind that Linux unpacks. Not compressed: that would cost more
    time in an emulated machine than it saves.
    """
    for folder in _FOLDERS:
        yield _entry(folder, stat.S_IFDIR | 0o755)
    yield _program("bin/busybox", _one(root, "bin/busybox").read_bytes())
    yield _program("usr/sbin/qemu-ga", _one(root, "usr/sbin/qemu-ga").read_bytes())
    # That of busybox makes no journal, and whoever loses power without one loses files.
    yield _program("usr/sbin/mke2fs", _one(root, "sbin/mke2fs").read_bytes())
    yield _program(
        "lib64/ld-linux-x86-64.so.2", _one(root, "lib/x86_64-linux-gnu/ld-linux-x86-64.so.2").read_bytes()
    )
    for name in _LIBRARIES:
        yield _program(f"lib/{name}", _one(root, f"**/x86_64-linux-gnu/{name}").read_bytes())
    for name in _MODULES:
        yield _program(f"modules/{name}.ko", _one(root, f"lib/modules/*/kernel/**/{name}.ko").read_bytes())
    yield _program("init", _INIT.replace("{modules}", " ".join(_MODULES)).encode())
    yield _program("bin/leased", _LEASED)
    yield _program("bin/count", count.read_bytes())
    yield _program("bin/kairon-reseed", b"#!/bin/sh\nexec /bin/count --reseed\n")
    # qemu-ga refuses to set the time without this program.
    yield _entry("sbin/hwclock", stat.S_IFLNK | 0o777, b"/bin/busybox")
    yield _entry("TRAILER!!!", 0)


def _program(name: str, data: bytes) -> bytes:
    return _entry(name, stat.S_IFREG | 0o755, data)


def _entry(name: str, mode: int, data: bytes = b"") -> bytes:
    """One file: a head of 13 numbers in hexadecimal, the name, the content, the last two padded to 4 bytes."""
    called = name.encode() + b"\0"
    numbers = [0, mode, 0, 0, 1, 0, len(data), 0, 0, 0, 0, len(called), 0]
    head = b"070701" + b"".join(b"%08x" % number for number in numbers) + called
    return head + bytes(-len(head) % 4) + data + bytes(-len(data) % 4)


if __name__ == "__main__":
    try:
        print(os.path.relpath(guest()))
    except UserError as error:
        sys.exit(str(error))
