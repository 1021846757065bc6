"""The taps of a node. Devices, routes and rules are in the kernel, so they outlive the runtime as the guests do."""

import asyncio
import logging
import os
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from kairon.runtime.errors import Conflict, NotOffered, RuntimeFault, VmmFault
from kairon.runtime.network import changes, firewall, flows
from kairon.runtime.network.dhcp import Responder
from kairon.runtime.network.tools import ip
from kairon.runtime.network.uplink import Uplink
from kairon.runtime.records import Machine
from kairon.runtime.request import Policy, Tap

_LOG = logging.getLogger(__name__)
# The same on every node, so a guest's ARP cache stays valid when it migrates.
_GATEWAY_MAC = "02:6b:61:69:72:6e"
_SYSCTL = Path("/proc/sys/net")
_REPAIR_S = 10.0
_ANNOUNCE_PAUSES_S = (0, 0.1, 0.4, 1.5)


@dataclass(slots=True)
class _Port:
    machine: Machine
    tap: Tap
    runs: Callable[[], bool]
    dhcp: Responder


class Taps:
    """Machines without a tap are ignored. Methods raise RuntimeFault."""

    def __init__(self, uplink: Uplink | None = None) -> None:
        self.uplink = uplink
        self._ports: dict[str, _Port] = {}
        # The device for each address that is routed to this node.
        self._published: dict[str, str] = {}
        self._rules_lock, self._routes_lock = asyncio.Lock(), asyncio.Lock()
        self._tasks: set[asyncio.Task[None]] = set()

    def _spawn(self, work: Coroutine[None, None, None]) -> None:
        self._tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(self._tasks.discard)

    async def open(self) -> None:
        """Prepares the host, if it has a tap network."""
        if self.uplink is not None:
            await self.uplink.prepare()
            self._spawn(self._repair())

    async def close(self) -> None:
        """Stops DHCP. Guests stay connected and filtered."""
        ports, self._ports, self._published = self._ports, {}, {}
        for task in self._tasks:
            task.cancel()
        for port in ports.values():
            port.dhcp.close()

    def assign(self, machine: Machine) -> None:
        """Sets the record's IP configuration from this node's network."""
        if (tap := machine.request.network.tap) is not None:
            if self.uplink is None:
                raise NotOffered(
                    "this node has no tap network: start kairon-runtime with --tap-network and --tap-uplink"
                )
            machine.addressing = self.uplink.addressing(tap.address)

    def capabilities(self) -> dict[str, str]:
        """What the scheduler needs to know."""
        return {"tapNetwork": str(self.uplink.subnet)} if self.uplink else {}

    async def attach(self, machine: Machine, runs: Callable[[], bool]) -> None:
        """Creates or adopts the tap, with its rules first. Traffic is routed to it while `runs` returns True."""
        tap, device = machine.request.network.tap, machine.tap_name
        self.assign(machine)
        if tap is None or machine.addressing is None:
            return
        if self._routes().get(tap.address, device) != device:
            raise Conflict(f"another machine on this node uses the address {tap.address}")
        async with self._rules_lock:
            await firewall.load(device, tap, machine.network_quiesced)
            if old := self._ports.pop(device, None):
                old.dhcp.close()
            exists = (_SYSCTL / "ipv4/conf" / device).exists()
            try:
                if not exists:
                    await flows.replace(tap.address, [])
                    await ip(f"tuntap add dev {device} mode tap user {os.geteuid()}")
                await _configure(device)
                self._ports[device] = _Port(machine, tap, runs, Responder(device, machine.addressing))
            except OSError as error:
                raise VmmFault(
                    f"cannot set up the tap device and its DHCP server: {error.strerror}; "
                    "check that kairon-runtime runs as root or with the capabilities of its systemd unit, "
                    "and that no other program uses UDP port 67"
                ) from None
        if exists and old is None:
            self._published.setdefault(tap.address, "")  # the previous runtime may have left a route
        self.changed()

    async def detach(self, machine: Machine) -> None:
        """Removes the tap, its route and its rules."""
        if machine.addressing is None:
            return
        async with self._rules_lock:
            if port := self._ports.pop(machine.tap_name, None):
                port.dhcp.close()
            await self._route()
            try:
                await ip(f"link delete {machine.tap_name}", check=False)
                await firewall.remove(machine.tap_name)
            except RuntimeFault as error:
                _LOG.warning("cannot remove tap %s: %s", machine.tap_name, error)

    async def update(
        self, machine: Machine, *, policies: list[Policy] | None = None, quiesced: bool | None = None
    ) -> None:
        """Loads new rules, and changes the record only if that succeeds."""
        quiesced = machine.network_quiesced if quiesced is None else quiesced
        if (tap := machine.request.network.tap) is not None:
            policies = tap.policies if policies is None else policies
            async with self._rules_lock:
                await firewall.load(machine.tap_name, tap.model_copy(update={"policies": policies}), quiesced)
                tap.policies = policies
        machine.network_quiesced = quiesced

    def changed(self) -> None:
        """Updates the routes in the background, after a guest has started or stopped running."""
        if self._routes() != self._published:
            self._spawn(self._route())

    def _routes(self) -> dict[str, str]:
        return {port.tap.address: device for device, port in self._ports.items() if port.runs()}

    async def _route(self, everything: bool = False) -> None:
        if (uplink := self.uplink) is None:
            return
        async with self._routes_lock:
            before, self._published = self._published, self._routes()
            added = dict(self._published.items() - before.items())
            wanted = self._published if everything else added
            commands = [line for route in wanted.items() for line in uplink.publish(*route)]
            stale = [line for address in before.keys() - self._published for line in uplink.withdraw(address)]
            try:
                if stale:
                    await ip(*stale, check=False)
                if commands or everything:
                    await ip(*commands, *uplink.setup())
            except RuntimeFault as error:
                _LOG.warning("cannot update the routes to guests: %s", error)
            for address in added:
                self._spawn(self._announce(uplink, address))

    async def _announce(self, uplink: Uplink, address: str) -> None:
        for pause_s in _ANNOUNCE_PAUSES_S:
            await asyncio.sleep(pause_s)
            if address in self._published:
                try:
                    uplink.announce(address)
                except OSError as error:
                    _LOG.warning(
                        "cannot send a gratuitous ARP for %s on %s: %s",
                        address,
                        uplink.device,
                        error.strerror,
                    )

    async def _repair(self) -> None:
        """A firewall reload deletes the tables, and a restart of the uplink its routes."""
        with changes.table_deletions() as deleted:
            while True:
                with suppress(TimeoutError):
                    await asyncio.wait_for(deleted.wait(), _REPAIR_S)
                deleted.clear()
                await self._restore_rules()
                await self._route(everything=True)

    async def _restore_rules(self) -> None:
        try:
            async with self._rules_lock:
                for device in self._ports.keys() - await firewall.loaded():
                    port = self._ports[device]
                    _LOG.warning(
                        "restoring the deleted nftables rules of machine %s", port.machine.request.name
                    )
                    await firewall.load(device, port.tap, port.machine.network_quiesced)
        except RuntimeFault as error:
            _LOG.error("cannot check or restore the nftables rules: %s", error)


async def _configure(device: str) -> None:
    """The node answers all of the guest's ARP requests, including that for the gateway, which no interface has."""
    for setting, value in (
        ("conf/{}/forwarding", b"1"),
        ("conf/{}/proxy_arp", b"1"),
        ("neigh/{}/proxy_delay", b"0"),
    ):
        (_SYSCTL / "ipv4" / setting.format(device)).write_bytes(value)
    with suppress(FileNotFoundError):
        (_SYSCTL / "ipv6/conf" / device / "disable_ipv6").write_bytes(b"1")
    await ip(f"link set {device} address {_GATEWAY_MAC} up")
