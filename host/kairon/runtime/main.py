"""The command kairon-runtime: listens, finds the machines that run, and leaves them running when it ends."""

import asyncio
import logging
import signal
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import click
from aiohttp import web

from kairon.kinds import tokens
from kairon.kinds.certificates import files_of
from kairon.runtime import adapter, cgroups, routes
from kairon.runtime.errors import RuntimeFault
from kairon.runtime.fake import Fake
from kairon.runtime.freezes import Freezes
from kairon.runtime.machines import Machines
from kairon.runtime.migrations import Migrations
from kairon.runtime.network.taps import Taps
from kairon.runtime.network.tools import drop_ambient_capabilities
from kairon.runtime.network.uplink import Uplink
from kairon.runtime.qemu.host import COMMON_MACHINE_TYPE, Certificates, Host
from kairon.runtime.qemu.vmm import Qemu
from kairon.runtime.vmm import Vmm

_LOG = logging.getLogger(__name__)
_FILE = click.Path(path_type=Path, exists=True, dir_okay=False)


@dataclass(slots=True)
class Daemon:
    """A node's runtime within this process. `listen` is HOST:PORT; port 0 takes a free one.

    Without a `token`, it uses the one in `root`.
    """

    root: Path
    vmm: Vmm
    listen: str = "127.0.0.1:7788"
    adapter_socket: Path | None = None
    token: str = ""
    port: int = 0
    machines: Machines | None = None
    _freezes: Freezes | None = None
    _runners: list[web.AppRunner] | None = None
    _trimmer: asyncio.Task[None] | None = None
    uplink: Uplink | None = None
    cgroup_parent: Path | None = None

    async def start(self) -> None:
        """Listens once all machines are known."""
        self.root.mkdir(parents=True, exist_ok=True, mode=0o700)
        self.token = self.token or tokens.read_or_create(self.root)
        groups = cgroups.Groups(self.cgroup_parent or cgroups.mount())
        self.machines = Machines(self.root.resolve(), self.vmm, groups, Taps(self.uplink))
        await self.machines.open()
        self._trimmer = asyncio.get_running_loop().create_task(self.machines.trim_logs())
        self._freezes = Freezes(self.machines)
        self._freezes.go_on()
        migrations = Migrations(self.machines, self._freezes)
        await migrations.go_on()
        host, _, port = self.listen.rpartition(":")
        runner = await self._serve(routes.application(self.machines, groups, self._freezes, self.token))
        await web.TCPSite(runner, host, int(port)).start()
        self.port = runner.addresses[0][1]
        socket = self.adapter_socket or self.root / "migration.sock"
        socket.unlink(missing_ok=True)
        runner = await self._serve(adapter.application(migrations))
        await web.UnixSite(runner, str(socket)).start()
        socket.chmod(0o600)

    async def _serve(self, app: web.Application) -> web.AppRunner:
        runner = web.AppRunner(app, access_log=None, shutdown_timeout=1)
        await runner.setup()
        self._runners = [*(self._runners or []), runner]
        return runner

    async def stop(self) -> None:
        """The machines run on."""
        for runner in self._runners or []:
            await runner.cleanup()
        if self._freezes is not None:
            self._freezes.close()
        if self._trimmer is not None:
            self._trimmer.cancel()
        if self.machines is not None:
            await self.machines.close()


@click.command(context_settings={"show_default": True})
@click.option(
    "--root",
    type=click.Path(path_type=Path),
    default=Path("/var/lib/kairon"),
    help="Data directory for the machines' disks, state and logs.",
)
@click.option(
    "--listen", default="127.0.0.1:7788", metavar="HOST:PORT", help="Listen address of the HTTP API."
)
@click.option(
    "--token-file",
    type=_FILE,
    help="File containing the bearer token that clients must send.  [default: ROOT/token, which is created]",
)
@click.option(
    "--adapter-socket",
    type=click.Path(path_type=Path),
    help="Unix socket on which kairon-node controls live migrations.  [default: ROOT/migration.sock]",
)
@click.option(
    "--vmm",
    type=click.Choice(["qemu", "fake"]),
    default="qemu",
    help="Virtual machine monitor; fake simulates machines for tests.",
)
@click.option(
    "--accelerator",
    type=click.Choice(["auto", "kvm", "tcg"]),
    default="auto",
    help="QEMU accelerator. auto uses KVM if a test guest runs with it, and otherwise emulation (tcg).",
)
@click.option(
    "--machine-type",
    default="",
    show_default=False,
    metavar="TYPE",
    help="QEMU machine type of new machines, which every target of a live migration must support.  "
    f"[default: {COMMON_MACHINE_TYPE}, or else this QEMU's newest]",
)
@click.option(
    "--max-image-gib",
    type=click.IntRange(min=1),
    default=Host().max_image_gib,
    help="Largest size to which an image is decompressed or converted.",
)
@click.option(
    "--address",
    default="127.0.0.1",
    help="IP address of this node on which forwarded guest ports and incoming migrations listen. "
    "For live migration, other nodes must be able to connect to it.",
)
@click.option(
    "--migration-ports",
    default="",
    show_default=False,
    metavar="FIRST-LAST",
    help="Port range for incoming migrations, two ports per machine.  [default: any]",
)
@click.option(
    "--images", type=click.Path(path_type=Path), help="Disk image directory.  [default: ROOT/images]"
)
@click.option(
    "--certificates",
    type=click.Path(path_type=Path),
    help="Directory with the TLS certificates that live migration requires; create them with "
    "`kaironctl certificate`.  [default: ROOT/certificates]",
)
@click.option(
    "--migration-ca",
    type=_FILE,
    help="CA certificate for live migration. With --migration-cert and --migration-key, "
    "replaces --certificates.",
)
@click.option(
    "--migration-cert", type=_FILE, help="TLS certificate for live migration, issued for the node name."
)
@click.option("--migration-key", type=_FILE, help="Private key of --migration-cert.")
@click.option(
    "--tap-network",
    default="",
    show_default=False,
    metavar="CIDR",
    help="IPv4 range of guests in tap mode; must be the same on all nodes of a network segment. "
    "Requires --tap-uplink.",
)
@click.option(
    "--tap-uplink",
    default="",
    show_default=False,
    metavar="INTERFACE",
    help="Host network interface that connects the guests of --tap-network to the LAN, such as eth0.",
)
@click.option(
    "--tap-dns", multiple=True, metavar="ADDRESS", help="DNS server for guests in tap mode; repeatable."
)
@click.option(
    "--cgroup-parent",
    type=click.Path(path_type=Path),
    help="cgroup v2 directory below which each machine gets the cgroup kairon/ID.  [default: the root cgroup]",
)
@click.option(
    "--ready-file",
    type=click.Path(path_type=Path),
    help="Write the HTTP API's port to this file when the daemon is listening.",
)
def main(
    root: Path,
    listen: str,
    token_file: Path | None,
    adapter_socket: Path | None,
    vmm: str,
    accelerator: str,
    address: str,
    migration_ports: str,
    images: Path | None,
    certificates: Path | None,
    migration_ca: Path | None,
    migration_cert: Path | None,
    migration_key: Path | None,
    ready_file: Path | None,
    tap_network: str = "",
    tap_uplink: str = "",
    tap_dns: Sequence[str] = (),
    cgroup_parent: Path | None = None,
    machine_type: str = "",
    max_image_gib: int = Host().max_image_gib,
) -> None:
    """Manage a node's QEMU processes.

    Machines keep running when the daemon exits, and it reattaches to them on restart.
    """
    drop_ambient_capabilities()
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s", stream=sys.stderr)
    token = _read_token(token_file) if token_file else ""
    given = (migration_ca, migration_cert, migration_key)
    try:
        uplink = Uplink.parse(tap_uplink, tap_network, tap_dns)
        found = files_of(certificates or root / "certificates", given)
    except ValueError as error:
        raise click.UsageError(str(error)) from None
    host = Host(
        address,
        images or root / "images",
        None if found is None else Certificates(*found),
        accelerator="" if accelerator == "auto" else accelerator,
        ports=_ports(migration_ports),
        machine_type=machine_type,
        max_image_gib=max_image_gib,
    )
    daemon = Daemon(
        root, Fake() if vmm == "fake" else Qemu(host), listen, adapter_socket, token, uplink=uplink
    )
    daemon.cgroup_parent = cgroup_parent
    if cgroup_parent and not (cgroup_parent / "cgroup.controllers").exists():
        _LOG.warning(
            "--cgroup-parent %s is not a cgroup v2 directory: limits, pressure and freeze are unavailable",
            cgroup_parent,
        )
    try:
        if machine_type and isinstance(daemon.vmm, Qemu):
            daemon.vmm.machine_types()
        asyncio.run(_run(daemon, ready_file))
    except (RuntimeFault, OSError, ValueError) as error:
        raise click.ClickException(str(error)) from None


def _read_token(file: Path) -> str:
    try:
        return tokens.read(file)
    except (OSError, ValueError) as error:
        raise click.UsageError(f"--token-file {error}") from None


def _ports(text: str) -> tuple[int, int]:
    """Reads FIRST-LAST; (0, 0) for any."""
    if not text:
        return 0, 0
    first, _, last = text.partition("-")
    if not (first.isdecimal() and last.isdecimal() and 0 < int(first) < int(last) < 65536):
        raise click.UsageError(
            f"--migration-ports {text}: expected FIRST-LAST, such as 49152-49215, "
            "with at least two ports between 1 and 65535"
        )
    return int(first), int(last)


async def _run(daemon: Daemon, ready_file: Path | None) -> None:
    ended = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, ended.set)
    await daemon.start()
    _LOG.info("listening on port %s", daemon.port)
    if ready_file is not None:
        ready_file.write_text(f"{daemon.port}\n", encoding="ascii")
    await ended.wait()
    await daemon.stop()
