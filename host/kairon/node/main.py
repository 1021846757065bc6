"""The command kairon-node: one agent on each node that runs virtual machines."""

import asyncio
import logging
import os
import signal
import socket
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import click

from kairon.kinds import tokens
from kairon.kinds.certificates import KUBECONFIG, files_of
from kairon.kinds.health import Health, Measured
from kairon.kinds.relay import RELAY_OFF
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES
from kairon.node import capabilities
from kairon.node.context import Context, Options
from kairon.node.images import Images
from kairon.node.machines import Machines
from kairon.node.presence import keep_lease, keep_node, own_size, take_name
from kairon.node.quiesce import Quiesce
from kairon.node.relay import Relay
from kairon.node.runtime import Runtime, RuntimeFault
from kairon.node.source import LiveMigrations
from kairon.node.usage import report_usage
from kairon.peer.adapter import Adapter
from kairon.peer.server import PeerServer
from kairon.peer.tls import Identity
from kube32.client.api import ApiClient
from kube32.client.connect import BOOKMARK_S, connect
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.kubeconfig import KubeconfigError
from kube32.client.objects import Obj
from kube32.client.status import Written
from kube32.client.tasks import Tasks

_LOG = logging.getLogger(__name__)
_PATH = click.Path(path_type=Path)


@dataclass(frozen=True, slots=True)
class Registration:
    """The Node that an agent makes where no kubelet does."""

    labels: dict[str, str]
    size: Obj


class Agent:
    """The agent of one node."""

    def __init__(
        self, client: ApiClient, runtime: Runtime, options: Options, register: Registration | None = None
    ) -> None:
        here = f"{NAMES.label_assigned_node}={options.node}"
        from_here = f"{NAMES.label_source_node}={options.node}"
        health = Health(runtime.ready)
        client = ApiClient(Measured(client.transport, health), bookmark_s=BOOKMARK_S)
        self.context = Context(
            health=health,
            options=options,
            client=client,
            runtime=runtime,
            machines=Informer(client, MACHINE, label_selector=here),
            migrations=Informer(client, MIGRATION, label_selector=from_here),
            written_machines=Written(client, MACHINE),
            written_migrations=Written(client, MIGRATION),
            events=EventRecorder(client, "kairon-node", options.node),
        )
        self._register = register
        self._tasks = Tasks()
        self._images = Images(options.images, options.node)
        self._relay = Relay(self.context, self._images)
        self._adapter: Adapter | None = None

    async def start(self) -> None:
        """Begins to work, once what is assigned to this node is known."""
        context, options = self.context, self.context.options
        self._expect_guests()
        context.told[NAMES.ann_exec] = options.exec_access
        context.told[NAMES.ann_relay] = await self._relay.start() if options.relay else RELAY_OFF
        if options.health_port:
            await context.health.serve(options.address, options.health_port)
        context.told[NAMES.ann_instance] = await take_name(context.client, options.node, options.state)
        if self._register is not None:
            labels, size = self._register.labels, self._register.size
            self._tasks.spawn(keep_node, context.client, options.node, options.address, labels, size)
        self._tasks.spawn(context.machines.run)
        self._tasks.spawn(context.migrations.run)
        await asyncio.gather(context.machines.synced.wait(), context.migrations.synced.wait())
        self._tasks.spawn(self._be_present)
        self._tasks.spawn(Machines(context, self._images).run)
        self._tasks.spawn(Quiesce(context).run)
        self._tasks.spawn(report_usage, context)
        self._send_guests()

    def _expect_guests(self) -> None:
        """Live migration to here, if there are certificates for it. A guest that waits for its commit must not wait for
        the API server too.
        """
        options = self.context.options
        if options.peer_identity is None or options.adapter_socket is None:
            return
        self._adapter = Adapter(options.adapter_socket)
        server = PeerServer(options.node, options.state / "arrivals", self._adapter)
        self._tasks.spawn(server.run, options.address, options.peer_port, options.peer_identity)

    def _send_guests(self) -> None:
        """Live migration away from here."""
        options = self.context.options
        if options.peer_identity is not None and self._adapter is not None:
            folder = options.state / "departures"
            source = LiveMigrations(self.context, self._adapter, options.peer_identity, folder)
            self._tasks.spawn(source.run)

    async def _be_present(self) -> None:
        """Tells the controller that this node can take machines, once its runtime can."""
        every_s, own = float(NAMES.agent_renew_s), {NAMES.ann_instance: self.context.told[NAMES.ann_instance]}
        name = f"{NAMES.lease_name_prefix}{self.context.node}"
        waits = self._tasks.spawn(keep_lease, self.context.client, NAMES.system_namespace, name, own, every_s)
        while True:
            try:
                await capabilities.read(self.context)
                break
            except (RuntimeFault, OSError) as error:
                _LOG.warning("waiting for kairon-runtime: %s", str(error) or type(error).__name__)
                await asyncio.sleep(1)
        self._tasks.spawn(self._refresh_capabilities)
        waits.cancel()
        name = f"{NAMES.lease_node_prefix}{self.context.node}"
        await keep_lease(self.context.client, NAMES.system_namespace, name, self.context.told, every_s)

    async def _refresh_capabilities(self) -> None:
        """The runtime may be restarted with another QEMU or accelerator."""
        while True:
            await asyncio.sleep(NAMES.agent_lease_s)
            with suppress(RuntimeFault, OSError, ValueError):
                await capabilities.read(self.context)

    async def stop(self) -> None:
        """Ends the agent. The machines run on."""
        await self._tasks.close()
        await self._relay.close()
        if self._adapter is not None:
            await self._adapter.close()
        await self.context.health.close()
        await self.context.events.close()
        await self.context.runtime.close()


@click.command(context_settings={"show_default": True})
@click.option(
    "--name",
    default=os.environ.get("NODE_NAME") or socket.gethostname(),
    show_default="$NODE_NAME or the hostname",
    help="Name of the Kubernetes Node on which this agent runs.",
)
@click.option(
    "--kubeconfig",
    type=_PATH,
    help="Path to the kubeconfig.  [default: the file named kubeconfig in the --certificates directory, "
    "then as for kubectl, then the in-cluster configuration]",
)
@click.option(
    "--address",
    default="127.0.0.1",
    help="Address on which the agent listens; other nodes and kaironctl must be able to reach it.",
)
@click.option(
    "--runtime", default=f"http://127.0.0.1:{NAMES.runtime_port}", help="The URL of kairon-runtime."
)
@click.option(
    "--runtime-token",
    type=_PATH,
    help="File containing the bearer token, as given to kairon-runtime --token-file.  [default: ROOT/token]",
)
@click.option(
    "--root",
    type=_PATH,
    default=Path("/var/lib/kairon"),
    help="Data directory of kairon-runtime.",
)
@click.option("--images", type=_PATH, help="Disk image directory.  [default: ROOT/images]")
@click.option(
    "--claims",
    type=_PATH,
    help="Directory in which unbound PVCs get their disk files; may be shared between nodes.",
)
@click.option(
    "--third-party-csi-driver",
    multiple=True,
    metavar="NAME=SOCKET",
    help="CSI driver allowed on this node, and the socket of its node plugin; repeatable.",
)
@click.option(
    "--third-party-csi-secret-namespace",
    default="",
    show_default=False,
    help="The only namespace from which Secrets are read, for CSI drivers and iSCSI CHAP.  [default: none]",
)
@click.option(
    "--vfio-allow",
    multiple=True,
    metavar="PCI",
    help="Address of a PCI device allowed for passthrough, such as 0000:01:00.0; repeatable.",
)
@click.option(
    "--state",
    type=_PATH,
    help="Directory for the agent's persistent state, including migration journals and CSI mounts.  "
    "[default: ROOT/node]",
)
@click.option(
    "--adapter-socket",
    type=_PATH,
    help="Socket of the migration adapter, kairon-runtime's API for live migration.  "
    "[default: ROOT/migration.sock]",
)
@click.option(
    "--peer-port",
    default=NAMES.peer_port,
    help="Port on which other node agents connect; must be the same on all nodes.",
)
@click.option(
    "--certificates",
    type=_PATH,
    help="Directory with the TLS certificates that enable live migration; create them with "
    "`kaironctl certificate`.  [default: ROOT/certificates]",
)
@click.option(
    "--migration-ca",
    type=_PATH,
    help="CA certificate for live migration. With --migration-cert and --migration-key, "
    "replaces --certificates.",
)
@click.option(
    "--migration-cert", type=_PATH, help="TLS certificate for live migration, issued for the node name."
)
@click.option("--migration-key", type=_PATH, help="Private key of --migration-cert.")
@click.option(
    "--relay-port",
    default=0,
    help="Port of the relay for consoles, exec and diagnostics; 0 picks a free port.",
)
@click.option(
    "--no-relay",
    is_flag=True,
    help="Disable the whole relay: consoles, logs, exec, saved states, diagnostics, images, templates and pools.",
)
@click.option("--vnc", is_flag=True, help="Allow VNC consoles through the relay.")
@click.option("--no-console", is_flag=True, help="Disable the serial console relay.")
@click.option(
    "--exec",
    "exec_access",
    type=click.Choice(["users", "admins", "off"]),
    default="admins",
    help="Who may run commands, copy files and open consoles in guests: users may patch the Machine, admins "
    "the Node. With off, only consoles remain, for admins.",
)
@click.option("--no-sandbox-proxy", is_flag=True, help="Disable the HTTP proxy to sandboxes.")
@click.option(
    "--health-port",
    default=NAMES.node_health_port,
    help="Port for /healthz, /readyz and /metrics; 0 disables them.",
)
@click.option("--register", is_flag=True, help="Create the Node object, on a host without a kubelet.")
@click.option("--label", multiple=True, metavar="KEY=VALUE", help="With --register: Node label; repeatable.")
@click.option(
    "--cpu",
    default="",
    show_default=False,
    help="With --register: CPU capacity in cores.  [default: all host CPUs]",
)
@click.option(
    "--memory",
    default="",
    show_default=False,
    help="With --register: memory capacity, such as 16Gi.  [default: all host memory]",
)
def main(
    name: str,
    kubeconfig: Path | None,
    address: str,
    runtime: str,
    runtime_token: Path | None,
    root: Path,
    images: Path | None,
    claims: Path | None,
    vfio_allow: Sequence[str],
    relay_port: int,
    state: Path | None,
    adapter_socket: Path | None,
    peer_port: int,
    certificates: Path | None,
    migration_ca: Path | None,
    migration_cert: Path | None,
    migration_key: Path | None,
    health_port: int,
    register: bool,
    label: Sequence[str],
    cpu: str,
    memory: str,
    vnc: bool = False,
    third_party_csi_driver: Sequence[str] = (),
    third_party_csi_secret_namespace: str = "",
    no_sandbox_proxy: bool = False,
    no_console: bool = False,
    exec_access: str = "admins",
    no_relay: bool = False,
) -> None:
    """Run the Machines assigned to this node through kairon-runtime.

    Machines keep running when the agent exits.
    """
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    if vnc and no_console:
        raise click.UsageError("--vnc cannot be combined with --no-console")
    if no_relay and (vnc or relay_port):
        raise click.UsageError("--no-relay cannot be combined with --vnc or --relay-port")
    given = (migration_ca, migration_cert, migration_key)
    folder = certificates or root / "certificates"
    if kubeconfig is None and (folder / KUBECONFIG).exists():
        kubeconfig = folder / KUBECONFIG
    try:
        found = files_of(folder, given)
    except ValueError as error:
        raise click.UsageError(str(error)) from None
    drivers = {key: Path(path) for key, _, path in (text.partition("=") for text in third_party_csi_driver)}
    if not all(key and path.is_absolute() for key, path in drivers.items()):
        raise click.UsageError("--third-party-csi-driver takes NAME=SOCKET, with an absolute path")
    options = Options(
        node=name,
        address=address,
        images=images or root / "images",
        claims=claims,
        vfio_allowed=tuple(vfio_allow),
        relay_port=relay_port,
        state=state or root / "node",
        adapter_socket=adapter_socket or root / "migration.sock",
        peer_port=peer_port,
        peer_identity=None if found is None else Identity(*found),
        live=found is not None,
        health_port=health_port,
        vnc=vnc,
        sandbox_proxy=not no_sandbox_proxy,
        console=not no_console,
        exec_access=exec_access,
        relay=not no_relay,
        csi_drivers=drivers,
        csi_secret_namespace=third_party_csi_secret_namespace,
    )
    labels = dict(text.partition("=")[::2] for text in label)
    size = {**own_size(), **({"cpu": cpu} if cpu else {}), **({"memory": memory} if memory else {})}
    registration = Registration(labels, size) if register else None
    try:
        asyncio.run(
            _run(kubeconfig, Runtime(runtime, runtime_token or root / tokens.FILE), options, registration)
        )
    except (KubeconfigError, OSError) as error:
        raise click.ClickException(str(error)) from None


async def _run(
    kubeconfig: Path | None, runtime: Runtime, options: Options, register: Registration | None
) -> None:
    ended = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, ended.set)
    client, _ = connect(kubeconfig)
    agent = Agent(client, runtime, options, register)
    try:
        starting = asyncio.create_task(agent.start())
        waiting = asyncio.create_task(ended.wait())
        await asyncio.wait((starting, waiting), return_when=asyncio.FIRST_COMPLETED)
        if starting.done():
            starting.result()
            _LOG.info("the agent of node %s has started", options.node)
            await waiting
        starting.cancel()
    finally:
        await agent.stop()
        await client.transport.close()
