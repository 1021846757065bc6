"""From a machine's record to QEMU's command line. The same record gives the same machine on any node: devices stand in
the same order, so they have the same addresses, which a live migration needs.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

from kairon.runtime.errors import BadRequest
from kairon.runtime.qemu import cpus, loopback, udp_replies, uefi
from kairon.runtime.qemu.host import PROGRAM, Host, emulated_tsc_khz
from kairon.runtime.records import Disk, Machine
from kairon.runtime.request import Chap, Volume

_TLS_1_3 = "NORMAL:-VERS-ALL:+VERS-TLS1.3"
# How much code QEMU keeps translated when it emulates, in MiB; its default is a quarter of the memory.
_TRANSLATED_MIB = 64
_DIMMS = 16
# Emulating, QEMU 7.2 loses writes to pages that it has just sent, and the guest crashes at its new node: what it
# knows of a page as "written already" is only forgotten if the memory is no multiple of 256 KiB.
ODD_KIB = 8
MICROVM = "microvm"


def command(
    machine: Machine,
    folder: Path,
    host: Host,
    *,
    tag: str = "",
    incoming: bool = False,
    still: bool = False,
    link: tuple[int, ...] = (),
) -> list[str]:
    """The whole command. With `still`, the guest starts paused. `link` is the result of `loopback.filtered_link`."""
    hardware = machine.hardware
    words = [PROGRAM, "-name", f"guest={_quoted(machine.request.name)}", "-uuid", hardware.uuid]
    words += ["-nodefaults", "-no-user-config", "-display", "none"]
    words += ["-sandbox", "on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny"]
    cpu = cpus.option(hardware.cpu_model, hardware.cpu_controls)
    words += ["-accel", _accelerator(machine), "-cpu", cpu, "-rtc", "base=utc"]
    words += _processors_and_memory(machine)
    words += _channels(folder)
    if hardware.machine_type != MICROVM:
        words += ["-vga", "std", "-vnc", f"unix:{_quoted(folder / 'vnc.sock')}"]
    for disk in hardware.disks:
        key, login = hardware.key(disk), {}
        if chap := logins(machine).get(key):
            # Every user of the host can read a command line.
            words += ["-object", f"secret,id=chap-{key},file={_quoted(password_file(folder, key))}"]
            login = {"user": chap.user, "password-secret": f"chap-{key}"}
        if (volume := _volumes(machine).get(key)) and volume.initiator_name:
            login["initiator-name"] = volume.initiator_name
        words += _disk(disk, key, _virtio(machine, "blk"), login)
    words += _network(machine, folder, host, link)
    words += _agents(machine, folder)
    words += ["-object", "rng-random,id=rng0,filename=/dev/urandom"]
    words += ["-device", f"{_virtio(machine, 'rng')},rng=rng0"]
    for number, address in enumerate(machine.request.vfio_devices):
        words += ["-device", f"vfio-pci,id=host{number},host={_quoted(address)}"]
    if machine.request.kernel:
        words += _kernel(host.image(machine.request.kernel), _kernel_arguments(machine))
    if tag:
        words += ["-loadvm", tag]
    if incoming or still:
        words += ["-S"]
    if incoming:
        words += ["-incoming", "defer"]
    return words


def _volumes(machine: Machine) -> dict[str, Volume]:
    """The requested volumes by the key of their disk."""
    hardware, named = machine.hardware, {volume.name: volume for volume in machine.request.volumes}
    return {hardware.key(d): named[d.name] for d in hardware.disks if d.kind == "volume" and d.name in named}


def logins(machine: Machine) -> dict[str, Chap]:
    """The CHAP credentials by the key of their disk."""
    return {key: volume.chap for key, volume in _volumes(machine).items() if volume.chap}


def password_file(folder: Path, disk: str) -> Path:
    """Where QEMU reads a disk's CHAP password when it starts."""
    return folder / f"chap-{disk}"


def _accelerator(machine: Machine) -> str:
    hardware = machine.hardware
    if hardware.accelerator != "tcg":
        return hardware.accelerator
    # The thread of a hot-plugged CPU needs a free region of the translation buffer, and QEMU 7.2 aborts if the
    # other threads have taken them all. CPUs that share one thread need no further region.
    has_hotplug = (machine.request.max_vcpus or 0) > hardware.vcpus
    return f"tcg,tb-size={_TRANSLATED_MIB}" + (",thread=single" if has_hotplug else "")


def _quoted(text: str | Path) -> str:
    """A comma ends an option unless it is doubled."""
    return str(text).replace(",", ",,")


def _virtio(machine: Machine, kind: str) -> str:
    """A microvm has no PCI bus: its devices are virtio-mmio."""
    return f"virtio-{kind}-{'device' if machine.hardware.machine_type == MICROVM else 'pci'}"


def _processors_and_memory(machine: Machine) -> Iterator[str]:
    hardware, request = machine.hardware, machine.request
    most = max(request.max_vcpus or 0, hardware.vcpus)
    yield from ("-smp", f"cpus={hardware.vcpus},maxcpus={most},sockets={most},cores=1,threads=1")
    size = f"{hardware.memory_mib * 1024 + hardware.odd_kib}K"
    memory = f"size={size}"
    if request.max_memory_mib and request.max_memory_mib > hardware.memory_mib:
        memory += f",slots={_DIMMS},maxmem={request.max_memory_mib}M"
    yield from ("-m", memory)
    kind = hardware.machine_type + (",rtc=on" if hardware.machine_type == MICROVM else "")
    if request.hugepages or request.numa_node is not None:
        words = "memory-backend-memfd,hugetlb=on" if request.hugepages else "memory-backend-ram"
        if request.numa_node is not None:
            words += f",host-nodes={request.numa_node},policy=bind"
        yield from ("-object", f"{words},id=ram0,size={size}")
        kind += ",memory-backend=ram0"
    yield from ("-M", kind)
    for number in range(hardware.vcpus, hardware.vcpus + hardware.plugged_vcpus):
        yield from ("-device", json.dumps(processor(hardware.cpu_model, number)))
    for number, mib in enumerate(hardware.plugged_memory_mib):
        yield from ("-object", f"memory-backend-ram,id=memory{number},size={mib}M")
        yield from ("-device", f"pc-dimm,id=dimm{number},memdev=memory{number}")


def processor(model: str, number: int) -> dict[str, str | int]:
    """One that is added to a machine, as QEMU describes devices."""
    return {
        "driver": f"{cpus.base(model)}-x86_64-cpu",
        "id": f"vcpu{number}",
        "socket-id": number,
        "core-id": 0,
        "thread-id": 0,
    }


def _channels(folder: Path) -> Iterator[str]:
    """Monitor and serial line: Unix sockets, so that QEMU never writes into a pipe of the daemon."""
    yield from _channel("qmp", folder / "qmp.sock")
    yield from ("-mon", "chardev=qmp,mode=control")
    log = f",logfile={_quoted(folder / 'console.log')},logappend=on"
    yield from _channel("serial", folder / "serial.sock", log)
    yield from ("-serial", "chardev:serial")


def _agents(machine: Machine, folder: Path) -> Iterator[str]:
    request = machine.request
    if request.qga.enabled or request.agent.enabled:
        yield from ("-device", f"{_virtio(machine, 'serial')},id=ports")
    if request.qga.enabled:
        yield from _channel("qga", folder / "qga.sock")
        yield from ("-device", "virtserialport,bus=ports.0,chardev=qga,id=agent,name=org.qemu.guest_agent.0")
    if request.agent.enabled:
        yield from _channel("second", folder / "agent.sock")
        yield from ("-device", "virtserialport,bus=ports.0,nr=2,chardev=second,name=dev.zyvor.kairon.agent.0")


def own_option(folder: Path) -> str:
    """The option that only the process of the machine in this folder has."""
    return _channel("qmp", folder / "qmp.sock")[1]


def _channel(name: str, socket: Path, more: str = "") -> list[str]:
    return ["-chardev", f"socket,id={name},path={_quoted(socket)},server=on,wait=off{more}"]


def _protocol(disk: Disk) -> dict[str, object]:
    if not disk.is_iscsi:
        return {
            "driver": "host_device" if Path(disk.path).is_block_device() else "file",
            "filename": disk.path,
        }
    if (url := re.fullmatch(r"iscsi://([^/]+)/([^/]+)/([0-9]+)", disk.path)) is None:
        raise BadRequest(f"iSCSI disk {disk.path} does not have the form iscsi://PORTAL/TARGET/LUN")
    return {
        "driver": "iscsi",
        "transport": "tcp",
        "portal": url[1],
        "target": unquote(url[2]),
        "lun": int(url[3]),
    }


def _disk(disk: Disk, key: str, driver: str, login: dict[str, str]) -> Iterator[str]:
    only_read = disk.kind == "seed"
    file = {
        **_protocol(disk),
        **login,
        "node-name": f"file-{key}",
        "read-only": only_read,
        "discard": "unmap",
    }
    yield from ("-blockdev", json.dumps(file))
    layer = {
        "driver": disk.format,
        "node-name": f"disk-{key}",
        "file": f"file-{key}",
        "read-only": only_read,
        "discard": "unmap",
    }
    yield from ("-blockdev", json.dumps(layer))
    if disk.kind == "nvram":
        code = {"driver": "file", "node-name": "firmware", "filename": str(uefi.code()), "read-only": True}
        yield from ("-blockdev", json.dumps(code))
        yield from ("-M", f"pflash0=firmware,pflash1=disk-{key}")
        return
    # A failed request stops the guest and is repeated. A guest that saw the error would drop its buffered writes.
    device = {
        "driver": driver,
        "id": f"drive-{key}",
        "drive": f"disk-{key}",
        "werror": "stop",
        "rerror": "stop",
    }
    yield from ("-device", json.dumps(device | ({"serial": disk.serial} if disk.serial else {})))


def _network(machine: Machine, folder: Path, host: Host, link: tuple[int, ...]) -> Iterator[str]:
    for backend in _network_backends(machine, folder, host, link):
        yield from ("-netdev", backend)
    card = f"{_virtio(machine, 'net')},id=nic0,netdev=net0,mac={machine.hardware.mac}"
    # Without a ROM for booting from the network, whose size would have to be the same on both ends.
    yield from ("-device", card if machine.request.sandbox else f"{card},romfile=")


def _network_backends(machine: Machine, folder: Path, host: Host, link: tuple[int, ...]) -> Iterator[str]:
    """The one that the card is connected to has the id net0."""
    sandbox = machine.request.sandbox
    if machine.tap_name:
        yield f"tap,id=net0,ifname={machine.tap_name},script=no,downscript=no"
        return
    options = ",restrict=on" if sandbox and not sandbox.egress else ""
    for one in machine.request.network.forwards:
        options += f",hostfwd={one.protocol}:{host.address}:{one.host_port}-:{one.guest_port}"
    if not link:
        yield f"user,id=net0{options}"
        return
    guest_end, host_end = link
    if loopback.udp_reply_ports(machine, host.address):
        # Hub 1 is on the guest's side of the filter, and hub 0 on libslirp's.
        yield "hubport,id=net0,hubid=1"
        yield f"socket,id=guest,fd={guest_end}"
        yield "hubport,id=to-guest,hubid=1,netdev=guest"
        for hub, direction in enumerate(("in", "out")):
            qemu, runtime = map(_quoted, udp_replies.socket_paths(folder, direction))
            yield f"dgram,id={direction},local.type=unix,local.path={qemu},remote.type=unix,remote.path={runtime}"
            yield f"hubport,id=to-{direction},hubid={hub},netdev={direction}"
    else:
        yield f"socket,id=net0,fd={guest_end}"
    yield f"socket,id=filtered,fd={host_end}"
    yield f"user,id=user{options}"
    for name in ("filtered", "user"):
        yield f"hubport,id=to-{name},hubid=0,netdev={name}"


def _kernel_arguments(machine: Machine) -> list[str]:
    """An emulated microvm has no HPET or PM timer. Linux hangs if calibrating against the PIT fails, as under load."""
    if (machine.hardware.machine_type, machine.hardware.accelerator) != (MICROVM, "tcg"):
        return []
    return [f"tsc_early_khz={emulated_tsc_khz()}", "tsc=reliable", "no_timer_check"]


def _kernel(kernel: Path, arguments: list[str]) -> Iterator[str]:
    """A kernel that QEMU boots itself, with the initrd and the command line that lie beside it."""
    yield from ("-kernel", str(kernel))
    if (initrd := kernel.with_name(f"{kernel.name}.initrd")).exists():
        yield from ("-initrd", str(initrd))
    if (line := kernel.with_name(f"{kernel.name}.cmdline")).exists():
        arguments = [*arguments, line.read_text(encoding="utf-8").strip()]
    if arguments:
        yield from ("-append", " ".join(arguments))


def credentials(folder: Path, end: str) -> dict[str, object]:
    """QEMU's object for one end of an encrypted connection, both ends of which show a certificate."""
    return {
        "qom-type": "tls-creds-x509",
        "id": "tls",
        "dir": str(folder),
        "endpoint": end,
        "verify-peer": True,
        # This checks only the node's own files, and in many builds rejects the key usage of our earlier certificates.
        "sanity-check": False,
        "priority": _TLS_1_3,
    }
