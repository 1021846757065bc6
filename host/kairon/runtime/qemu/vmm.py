"""The VMM on QEMU: hardware and disks of new machines, start, finding again, and the receiving end of a move."""

import asyncio
import errno
import functools
import logging
import socket
from contextlib import suppress
from pathlib import Path
from typing import Any

from kairon.kinds import boot
from kairon.runtime import _conversion, bases, disks, seed
from kairon.runtime.errors import BadRequest, NotOffered, VmmFault
from kairon.runtime.qemu import cpus, microvm, process, tls, transfer, uefi
from kairon.runtime.qemu import host as hosts
from kairon.runtime.qemu.command import MICROVM, ODD_KIB, credentials, own_option
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.machine import QemuGuest
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.records import Disk, Machine, abbreviated
from kairon.runtime.vmm import Changed, Guest, Template

_LOG = logging.getLogger(__name__)
_PORTS = 10
# Of a virtio disk.
_LONGEST_SERIAL = 20


class Qemu:
    """The VMM."""

    backend = "qemu"

    def __init__(self, host: Host) -> None:
        self.host = host
        forced = {"tcg": "kairon-runtime has --accelerator tcg", "kvm": ""}
        self._why_emulated = forced[host.accelerator] if host.accelerator else hosts.why_not_kvm()
        self._accelerator = "tcg" if self._why_emulated else "kvm"
        self._conversions = _conversion.Conversions(host.max_image_gib << 30)
        self.withheld_cpu_controls: frozenset[str] = frozenset()

    @functools.cached_property
    def _cpu_controls(self) -> list[str]:
        """The speculation controls of this host. Emulation has none."""
        try:
            return [] if self._why_emulated else cpus.speculation_controls(hosts.PROGRAM)
        except VmmFault:
            return []  # _cpu_models logs it

    async def _choose_cpu_controls(self, machine: Machine, folder: Path) -> None:
        """Gives a booting guest the current controls, unless a saved state depends on its earlier ones."""
        offered = await asyncio.to_thread(lambda: self._cpu_controls)
        withheld = (
            () if machine.request.sandbox else self.withheld_cpu_controls
        )  # a sandbox never migrates live
        controls = [name for name in offered if name not in withheld]
        if controls != machine.hardware.cpu_controls and not await self.saved(machine, folder):
            machine.hardware.cpu_controls = controls

    @functools.cached_property
    def _cpu_models(self) -> list[str]:
        """The supported models, starting with the default."""
        default = hosts.processor(self._accelerator)
        try:
            return list(dict.fromkeys((default, *cpus.supported(hosts.PROGRAM, self._accelerator))))
        except VmmFault as error:
            _LOG.warning("cannot list the supported CPU models, so only %s is available: %s", default, error)
            return [default]

    @functools.cached_property
    def _missing_cpu_features(self) -> dict[str, list[str]]:
        """By model. The default one is offered even if it is incomplete, which --accelerator kvm makes possible."""
        default = hosts.processor(self._accelerator)
        try:
            return {default: cpus.missing_features(hosts.PROGRAM, self._accelerator, default)}
        except VmmFault:
            return {}  # _cpu_models logs it

    async def _check_cpu_model(self, model: str) -> None:
        """QEMU itself would silently leave out the features that the host lacks."""
        if model != hosts.processor(self._accelerator):
            models = await asyncio.to_thread(lambda: self._cpu_models)
            if model not in models:
                raise NotOffered(
                    f"this node does not support CPU model {model} with the accelerator {self._accelerator}; "
                    f"supported models: {', '.join(models)}"
                )

    def machine_types(self) -> list[str]:
        """The supported types, starting with that of new machines. Raises NotOffered if --machine-type is unknown."""
        known, wanted = hosts.machine_types(), self.host.machine_type
        if wanted and not (wanted in known and wanted.startswith("pc-i440fx-")):
            choices = ", ".join(name for name in known if name.startswith("pc-i440fx-"))
            raise NotOffered(f"--machine-type {wanted} is not one of this QEMU's PC types: {choices}")
        return sorted(known, key=lambda name: name != (wanted or hosts.COMMON_MACHINE_TYPE))

    def capabilities(self) -> dict[str, Any]:
        live = self.host.certificates is not None
        details = {
            "emulationReason": self._why_emulated,
            # An emulated guest has the vendor of its CPU model.
            "cpuVendor": "" if self._why_emulated else hosts.cpu_vendor(),
            "missingCpuFeatures": {} if self._why_emulated else self._missing_cpu_features,
            "cpuControls": self._cpu_controls,
            "address": self.host.address,
            "certificate": self.host.certificates and tls.describe(self.host.certificates),
        }
        return {name: value for name, value in details.items() if value} | {
            "apiVersion": "v1",
            "accelerator": self._accelerator,
            "machineTypes": self.machine_types(),
            "cpuModels": self._cpu_models,
            "features": [boot.UEFI, boot.VARIABLES] if uefi.is_installed() else [],
            "migration": [
                {
                    "backend": "qemu",
                    "live": live,
                    "preCopy": live,
                    "postCopy": False,
                    "multifd": live,
                    "requiresSharedStorage": False,
                    "transports": ["tcp+tls"] if live else [],
                }
            ],
            "snapshot": [{"backend": "qemu", "vmState": True}],
        }

    async def prepare(self, machine: Machine, folder: Path) -> None:
        request, hardware = machine.request, machine.hardware
        hardware.cpu_model = request.cpu_model or hosts.processor(self._accelerator)
        await self._check_cpu_model(hardware.cpu_model)
        self._use_accelerator(machine)
        hardware.machine_type = (
            MICROVM if request.sandbox else (await asyncio.to_thread(self.machine_types))[0]
        )
        has_uefi = request.firmware == boot.UEFI
        if request.image:
            image, base = await self._conversions.base(self.host.image(request.image), request.image, folder)
            own = await disks.overlay("own", image, folder / "disk.qcow2", request.disk_size_mib << 20, base)
            hardware.disks.append(own)
            if damage := await self._conversions.damage(image, base):
                raise BadRequest(f"image {request.image} {damage}")
            await asyncio.to_thread(bases.keep, base, folder, [image], is_new=True)
            if not request.kernel:
                tables = await uefi.partition_tables(own)
                if not request.firmware:
                    has_uefi = uefi.is_required(tables)
                if not uefi.may_boot(tables):
                    machine.warning = (
                        f"image {request.image} has neither a boot signature nor an EFI system partition, so the "
                        "guest may not boot: check that it is a disk image, and not a CD image or a failed download"
                    )
        for volume in request.volumes:
            if sum(other.name == volume.name for other in request.volumes) > 1:
                raise BadRequest(f"two volumes are named {volume.name}: rename one of them")
            found = Disk(name=volume.name, kind="volume", path=volume.path, format=volume.format)
            fits = len(volume.name) <= _LONGEST_SERIAL
            found.serial = volume.name if fits else abbreviated(volume.name, _LONGEST_SERIAL)
            hardware.disks.append(found)
        if request.cloud_init is not None or machine.static_network:
            path = folder / "seed.iso"
            await asyncio.to_thread(seed.write, path, machine)
            hardware.disks.append(Disk(name="seed", kind="seed", path=str(path), format="raw"))
        if has_uefi:
            # A state is saved in the first disk, and -loadvm looks for it in the flash before any other.
            hardware.disks.insert(0, await uefi.new_variables(folder, request.uefi_variables))
        self._check(machine)

    def _use_accelerator(self, machine: Machine) -> None:
        hardware = machine.hardware
        hardware.accelerator = self._accelerator
        hardware.odd_kib = ODD_KIB if self._accelerator == "tcg" and not machine.request.hugepages else 0

    def _check(self, machine: Machine) -> None:
        """What this node cannot give is refused before anything is started."""
        request = machine.request
        if request.network.mode != "user" and request.network.tap is None:
            raise NotOffered(
                f"network mode {request.network.mode} is not supported: use user, or tap with an address"
            )
        for address in request.vfio_devices:
            if not Path("/sys/bus/pci/devices", address).exists():
                raise NotOffered(f"this node has no PCI device {address}: check the address with lspci -D")
        if request.kernel:
            self.host.image(request.kernel)
        for disk in machine.hardware.disks:
            if not disk.is_iscsi and not Path(disk.path).exists():
                raise NotOffered(
                    f"disk {disk.path} does not exist on this node: check that its storage is mounted"
                )

    async def start(
        self, machine: Machine, folder: Path, changed: Changed, tag: str = "", *, still: bool = False
    ) -> Guest:
        # A cold boot follows the node's accelerator, unless a saved VM state depends on the old hardware.
        changed_accelerator = machine.hardware.accelerator != self._accelerator
        if changed_accelerator and not still and not await self.saved(machine, folder):
            await self._check_cpu_model(machine.hardware.cpu_model)
            self._use_accelerator(machine)
        await self._choose_cpu_controls(machine, folder)
        await self._attach_image(machine)
        guest = QemuGuest(machine, folder, self.host, changed)
        await self._launch(guest, tag=tag, still=still)
        for disk in machine.hardware.disks:
            self._conversions.release(disk.base)
        return guest

    async def _attach_image(self, machine: Machine) -> None:
        for disk in machine.hardware.disks:
            if disk.kind == "own":
                await bases.attach(disk, machine.request.image, self.host.images.resolve())

    async def clone(self, machine: Machine, folder: Path, changed: Changed, template: Template) -> Guest:
        hardware = template.record.hardware.model_copy(update={"uuid": machine.hardware.uuid}, deep=True)
        stale = f"template {template.folder.name} must be rebuilt"
        if hardware.accelerator != self._accelerator:
            raise NotOffered(
                f"{stale}: it was saved with the accelerator {hardware.accelerator}, "
                f"but this node now uses {self._accelerator}"
            )
        for disk in hardware.disks:
            digest = await asyncio.to_thread(disks.digest, self.host.image(machine.request.image))
            if digest != disk.base.removesuffix(_conversion.SUFFIX):
                raise NotOffered(f"{stale}: image {machine.request.image} has changed")
            saved = template.folder / Path(disk.path).name
            disk.path = str(await asyncio.to_thread(microvm.copy, saved, folder))
        machine.hardware = hardware
        await self._attach_image(machine)
        guest = QemuGuest(machine, folder, self.host, changed)
        await self._launch(guest, incoming=True)
        try:
            await microvm.load_state(guest.monitor, folder, template.folder / microvm.STATE)
            await guest.look()
        except BaseException as error:
            await guest.stop(0)
            if isinstance(error, VmmFault | OSError):
                raise VmmFault(f"{stale}: {process.last_words(folder / 'qemu.log') or error}") from None
            raise
        return guest

    async def _launch(
        self, guest: QemuGuest, *, tag: str = "", incoming: bool = False, still: bool = False
    ) -> QemuGuest:
        try:
            await guest.launch(tag=tag, incoming=incoming, still=still)
        except BaseException:
            if hasattr(guest, "process"):
                await guest.stop(0)
            raise
        return guest

    async def find(self, machine: Machine, folder: Path, changed: Changed) -> Guest | None:
        guest = QemuGuest(machine, folder, self.host, changed)
        found = process.find(machine.pid, machine.started, machine.hardware.uuid, guest.ended)
        if found is None:
            process.end_lost(own_option(folder))
            return None
        await guest.find(found)
        return guest

    async def receive(
        self, machine: Machine, folder: Path, source: str, changed: Changed
    ) -> tuple[Guest, str]:
        if self.host.certificates is None:
            raise NotOffered(
                "this node has no certificates for live migration: create them with kaironctl certificate, "
                "and restart kairon-runtime with --certificates DIR"
            )
        await tls.check(self.host.certificates, "target")
        hardware = machine.hardware
        if hardware.machine_type not in await asyncio.to_thread(hosts.machine_types):
            raise NotOffered(
                f"this node's QEMU does not support machine type {hardware.machine_type}: "
                "upgrade it to the source node's version, or choose another node"
            )
        if hardware.accelerator != self._accelerator:
            raise NotOffered(
                f"the guest uses the accelerator {hardware.accelerator}, but this node uses {self._accelerator}: "
                "choose a node with the same kairon-runtime --accelerator"
            )
        await self._check_cpu_model(hardware.cpu_model)
        offered = await asyncio.to_thread(lambda: self._cpu_controls)
        missing = [name for name in hardware.cpu_controls if name not in offered]
        if missing and machine.wanted != "stopped":
            raise NotOffered(
                f"this node lacks the guest's speculation controls {', '.join(missing)}: "
                "choose another node, or halt the machine before you migrate it"
            )
        copies = await self._own_disks(machine, folder)
        self._check(machine)
        await self._attach_image(machine)
        guest = await self._launch(QemuGuest(machine, folder, self.host, changed), incoming=True)
        try:
            return guest, await self._listen(guest, source, copies)
        except BaseException:
            await guest.stop(0)
            raise

    async def _own_disks(self, machine: Machine, folder: Path) -> dict[str, str]:
        """Makes the disks that lie in a machine's folder anew in this one; how each is to be filled."""
        copies: dict[str, str] = {}
        for disk in machine.hardware.disks:
            if disk.kind == "own":
                disk.path = str(folder / "disk.qcow2")
                copies[disk.name] = await self._incoming_disk(disk, machine.request.image)
            elif disk.kind == "nvram":
                disk.path = str(folder / uefi.FILE)
                copies[disk.name] = await disks.again(disk, None, Path(disk.path))
            elif disk.kind == "seed":
                disk.path = str(folder / "seed.iso")
                await asyncio.to_thread(seed.write, Path(disk.path), machine)
        return copies

    async def _incoming_disk(self, disk: Disk, name: str) -> str:
        """Creates the empty local disk. The source waits meanwhile, so no image is converted for it."""
        path = Path(disk.path)
        image = None
        if not disk.base.endswith(_conversion.SUFFIX):
            with suppress(NotOffered):
                image = self.host.image(name)
                await asyncio.to_thread(bases.keep, disk.base, path.parent, [image], is_new=True)
        elif converted := await asyncio.to_thread(bases.keep, disk.base, path.parent):
            await disks.overlay(disk.name, converted, path, disk.size, disk.base)
            return "top"
        return await disks.again(disk, image, path)

    async def _listen(self, guest: QemuGuest, source: str, copies: dict[str, str]) -> str:
        monitor, address = guest.monitor, self.host.address
        assert self.host.certificates is not None
        folder = self.host.certificates.lay_out(guest.folder / "tls")
        await monitor.give("object-add", credentials(folder, "server"))
        # Whoever has a certificate of this cluster, but is not the source, is refused.
        await monitor.give(
            "object-add", {"qom-type": "authz-simple", "id": "peer", "identity": f"CN={source}"}
        )
        hold = guest.machine.hold
        channels = hold.options.multifdChannels if hold else 0
        await transfer.capabilities(monitor, ["multifd"] if channels else [])
        parameters = {"tls-creds": "tls", "tls-authz": "peer"}
        await monitor.give(
            "migrate-set-parameters", parameters | ({"multifd-channels": channels} if channels else {})
        )
        first, last = self.host.ports
        await monitor.ask(
            "migrate-incoming", uri=f"tcp:{address}:{first}" + (f",to={last}" if last > first else "")
        )
        port = int((await monitor.ask("query-migrate"))["socket-address"][0]["port"])
        disks_port = await self._export(monitor, list(copies)) if copies else 0
        return transfer.endpoint(address, port, disks_port, copies)

    async def _export(self, monitor: Monitor, names: list[str]) -> int:
        """Lets the source write disks; the port for that. QEMU does not tell which one it took: it is chosen before."""
        address, (first, last) = self.host.address, self.host.ports
        for wanted in range(first, last + 1) if first else (0,) * _PORTS:
            try:
                with socket.socket() as probe:
                    probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    probe.bind((address, wanted))
                    port = int(probe.getsockname()[1])
                where = {"type": "inet", "data": {"host": address, "port": str(port)}}
                given = {"addr": where, "tls-creds": "tls", "tls-authz": "peer"}
                await monitor.give("nbd-server-start", given)
                break
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
            except VmmFault as error:
                if "in use" not in str(error):
                    raise
        else:
            raise VmmFault(
                f"no migration port is free on {address}: "
                "wait for other migrations to finish, or give kairon-runtime a wider --migration-ports range"
            )
        for name in names:
            export = {"id": name, "type": "nbd", "node-name": f"disk-{name}", "name": name, "writable": True}
            await monitor.give("block-export-add", export)
        return port

    async def saved(self, machine: Machine, folder: Path) -> list[str]:
        for disk in machine.hardware.disks:
            if disk.kind != "seed" and disk.format == "qcow2":
                return await disks.tags(disk)
        return []
