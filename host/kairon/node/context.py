"""What the parts of a node agent share."""

from dataclasses import dataclass, field
from pathlib import Path

from kairon.kinds.health import Health
from kairon.node.runtime import Runtime
from kairon.peer.tls import Identity
from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.status import Written


@dataclass(frozen=True, slots=True)
class Options:
    """How an agent was started. `address` is the node's, at which its peers and kaironctl reach it."""

    node: str
    address: str
    images: Path
    claims: Path | None = None
    vfio_allowed: tuple[str, ...] = ()
    state: Path = Path("/var/lib/kairon")
    adapter_socket: Path | None = None
    peer_port: int = 0
    # Without it the node takes no part in live migrations, and `live` is to be false.
    peer_identity: Identity | None = None
    live: bool = True
    relay_port: int = 0
    health_port: int = 0
    vnc: bool = False
    # The allowed CSI drivers with their sockets.
    csi_drivers: dict[str, Path] = field(default_factory=dict)
    csi_secret_namespace: str = ""
    sandbox_proxy: bool = True
    console: bool = True
    # users, admins or off.
    exec_access: str = "admins"
    relay: bool = True


@dataclass(frozen=True, slots=True)
class Context:
    """An agent's ways to the API server and to the runtime.

    `machines` are those assigned to this node, `migrations` those whose source it is.
    """

    options: Options
    client: ApiClient
    runtime: Runtime
    machines: Informer
    migrations: Informer
    written_machines: Written
    written_migrations: Written
    events: EventRecorder
    health: Health
    # What the agent's Lease tells the controller and kaironctl; set before it is first written.
    told: dict[str, str] = field(default_factory=dict)

    @property
    def node(self) -> str:
        """The name of this node."""
        return self.options.node
