"""`Cluster` gives handlers access to everything that outlives a request: objects, nodes, credentials, modules."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Protocol

from kube32.api._subscribers import Subscribers
from kube32.api._viewed_topics import ViewedTopics
from kube32.api.computed import Views
from kube32.api.counts import MoveCounts, RequestCounts
from kube32.api.custom.controller import CustomKinds
from kube32.api.data import migrations
from kube32.api.data.module_store import ModuleStore
from kube32.api.data.snapshot_files import SnapshotFiles
from kube32.api.data.snapshot_pool import SnapshotPool, make_pool
from kube32.api.identity.access import Access
from kube32.api.identity.credentials import Credentials
from kube32.api.kinds import first_objects
from kube32.api.kinds.kinds import Kinds
from kube32.api.nodes.kubelets import KubeletConnector
from kube32.api.nodes.refused_evictions import RefusedEvictions
from kube32.api.nodes.samples import Sampler
from kube32.api.nodes.slots import Slots
from kube32.api.nodes.turns import Turns
from kube32.api.schema.catalog import Catalog
from kube32.contract import COMPUTED, Limits, Resource
from kube32.egress.dialer import Dialer
from kube32.model.objects import Obj
from kube32.net.waiting import WaitingRoom
from kube32.store import ReadingStore, Store, WatchHub

_CLUSTER_CHARS = 16


class MqttBridge(Protocol):
    """What the API server needs of kube32.mqtt."""

    def takes(self, namespace: str, topic: str, payload: bytes, node: str, publisher: str) -> bool:
        """Sees an event before pods do. True if it has left the cluster, so that they must not get it.

        `node` is the node that sent it, and `publisher` the uid of its pod. Either may be "".
        """

    def status(self) -> Obj: ...


@dataclass(slots=True)
class Cluster:
    """Everything that outlives a request. `open` creates it on top of a store."""

    limits: Limits
    store: Store
    hub: WatchHub
    catalog: Catalog
    kinds: Kinds
    custom_kinds: CustomKinds
    views: Views
    computed: WatchHub
    credentials: Credentials
    access: Access
    kubelets: KubeletConnector
    sampler: Sampler
    turns: Turns
    room: WaitingRoom
    requests: RequestCounts
    moves: MoveCounts
    forwards: Slots
    refused_evictions: RefusedEvictions
    modules: ModuleStore
    pool: SnapshotPool
    # HOST:PORT where nodes without TLS are served; "" nowhere.
    plain: str = ""
    # Why no other node could take a pod now, in the scheduler's words; "" if one could, or nobody knows.
    no_target: Callable[[Obj], Awaitable[str]] | None = None
    _end_own_service: Callable[[], None] | None = None
    # Whether the cluster_* limits apply.
    has_board_limits: bool = False
    # Calls hosts outside the cluster for the pods of boards.
    dialer: Dialer = field(default_factory=Dialer)
    # The name that it answers by multicast DNS; "" without one.
    mdns_name: str = ""
    # Called with the namespace, the Device's name and the payload of each event on a Device's topic.
    device_event: Callable[[str, str, bytes], None] = lambda *_: None
    mqtt: MqttBridge | None = None
    # Where the API is served, which no socket of a pod may reach.
    _api_hosts: set[str] = field(default_factory=set, init=False)
    _api_ports: set[int] = field(default_factory=set, init=False)
    _subscribers: Subscribers = field(init=False)
    _viewed: ViewedTopics = field(init=False)

    def __post_init__(self) -> None:
        self._subscribers = Subscribers(self.store)
        self._viewed = ViewedTopics(self.store)

    @classmethod
    def open(
        cls,
        store: Store,
        credentials: Credentials,
        data_dir: Path,
        limits: Limits,
        *,
        snapshot_dir: Path | None = None,
        clock: Callable[[], float] = time.monotonic,
    ) -> "Cluster":
        """Creates the cluster on top of a store; modules are kept below `data_dir`.

        Snapshots are kept in files below `snapshot_dir`; without one in memory, until the control plane ends. `clock`
        tells how long nodes have been silent.

        Raises OSError if that is not usable.
        """
        hub = WatchHub(store.settled, limits)
        catalog = Catalog(limits.profile)
        modules = ModuleStore(data_dir / "modules", store, limits)
        views = Views(store)
        files = None
        if snapshot_dir is not None:
            files = SnapshotFiles(
                snapshot_dir, sha256(credentials.ca_pem.encode()).hexdigest()[:_CLUSTER_CHARS]
            )
        kubelets = KubeletConnector(store, limits, credentials.kubelet_client_ssl_context())
        return cls(
            limits=limits,
            store=store,
            hub=hub,
            catalog=catalog,
            kinds=Kinds(store, modules, catalog, limits),
            custom_kinds=CustomKinds(store, hub, catalog),
            views=views,
            computed=WatchHub(views.store, limits, places=hub),
            credentials=credentials,
            access=Access(credentials, store, limits, clock),
            kubelets=kubelets,
            sampler=Sampler(store, kubelets, limits),
            turns=Turns(),
            room=WaitingRoom(),
            requests=RequestCounts(),
            moves=MoveCounts(),
            forwards=Slots(limits.port_forwards),
            refused_evictions=RefusedEvictions(),
            modules=modules,
            pool=make_pool(store, limits, files),
        )

    async def start(self) -> None:
        """Creates the objects that every cluster has, and starts to keep computed kinds up to date."""
        self._end_own_service = first_objects.make(self.store, self.kinds)
        migrations.migrate(self.store, self.modules)
        self.modules.note_missing()
        self.custom_kinds.start()
        self.access.rbac.bootstrap()
        self.moves.follow(self.store.settled)
        self.views.start(asyncio.get_running_loop())
        await self.store.settle()

    async def close(self) -> None:
        """Ends all watches and closes the connections to kubelets."""
        if self._end_own_service is not None:
            self._end_own_service()
        await self.custom_kinds.close()
        self._subscribers.close()
        self.hub.close()
        self.computed.close()
        self.views.close()
        await self.kubelets.close()

    def reader(self, resource: Resource) -> tuple[ReadingStore, WatchHub]:
        """Returns where to read and where to watch objects of a kind."""
        if resource.storage == COMPUTED:
            return self.views.store, self.computed
        return self.store.settled, self.hub
