"""The kubelet: runs the pods that are bound to its node, stops those that no longer are, serves them, reports the
node.

A pure API client. One watch of pods with spec.nodeName is all that it needs.
"""

import asyncio
import logging
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.tasks import Tasks
from kube32.client.transport import Transport
from kube32.contract import NAMES, Limits, text
from kube32.kubelet._sockets.outgoing import Gateway
from kube32.kubelet._sockets.pool import SocketPool
from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.endpoints.capacity import CapacityEndpoint
from kube32.kubelet.endpoints.checkpoint import CheckpointEndpoint
from kube32.kubelet.endpoints.hardware import HardwareEndpoint
from kube32.kubelet.endpoints.node_log import NodeLog
from kube32.kubelet.endpoints.saved_outputs import answer_outputs
from kube32.kubelet.endpoints.server import (
    Credentials,
    KubeletServer,
    TakeRoutes,
    server_ssl_context,
)
from kube32.kubelet.endpoints.storage import StorageEndpoint
from kube32.kubelet.held import notes
from kube32.kubelet.held.handover import hand_over
from kube32.kubelet.held.pods import HeldPods
from kube32.kubelet.inputs.config_watches import ConfigWatches
from kube32.kubelet.inputs.counting import counting_for
from kube32.kubelet.inputs.downward import NodeFacts
from kube32.kubelet.inputs.images import Images
from kube32.kubelet.inputs.storage import NodeStorage
from kube32.kubelet.inputs.volumes import Volumes
from kube32.kubelet.node import resumable
from kube32.kubelet.node.clocks import WallClock
from kube32.kubelet.node.departure import Departure
from kube32.kubelet.node.fence import Fence
from kube32.kubelet.node.keeper import Keeper
from kube32.kubelet.node.lease import LeaseThread
from kube32.kubelet.node.status import NodeOptions, NodeStatus
from kube32.kubelet.pods.freezer import Freezer
from kube32.kubelet.pods.kept import saved_pods
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.stored import starts_from_spec
from kube32.kubelet.pods.worker import PodWorker
from kube32.kubelet.state.node_services import CallService, NodeServices
from kube32.kubelet.state.saved_states import SavedStates
from kube32.model.footprint import pool_overhead
from kube32.model.objects import Obj, key_of, spec_of, status_of, uid_of, version_of
from kube32.system.clocks import boot_seconds
from kube32.wasm import ChannelHub, Engine, Heap, interp_mops

_LOG = logging.getLogger(__name__)
_HALT_GRACE_S = 2.0


class Kubelet:
    """One node. `ready` is set once the node is registered, its pods are known and its Lease is held.

    These are set before `start`: `take_routes` takes the route tables for the node's listeners, `call_service` answers
    what pods ask Services, `service_links` returns the variables that name the Services of a namespace, `called_from`
    takes the address that the API server calls from. `count_held` tells how many requests of the listeners wait for
    pods, and have waited. `_gateway` approves the destinations of their sockets.
    """

    def __init__(
        self,
        *,
        name: str,
        client: ApiClient,
        lease_transport: Callable[[], Transport],
        engine: Engine,
        limits: Limits,
        data_dir: Path,
        credentials: Credentials,
        host: str,
        port: int,
        options: NodeOptions,
    ) -> None:
        self.name = name
        self.ready = asyncio.Event()
        self.registry = Registry(name)
        self.take_routes: TakeRoutes | None = None
        self.call_service: CallService | None = None
        self.called_from: Callable[[str], None] | None = None
        self.service_links: Callable[[str], dict[str, str]] = lambda _namespace: {}
        self.count_held: Callable[[], tuple[int, int]] = lambda: (0, 0)
        self.lacks_broker: Callable[[], bool] = lambda: False
        self._gateway: Gateway | None = None
        self._client = client
        self._engine = engine
        self._limits = limits
        self._data_dir = data_dir
        self.credentials = credentials
        self._host = host
        self._port = port
        self._options = options
        self._informer = Informer(client, "Pod", field_selector=f"spec.nodeName={name}")
        self._log = NodeLog()
        self._threads = NodeThreads()
        self._heap = Heap(options.memory_bytes, pool_overhead(limits))
        self._fence = Fence(self.registry, retire=self._retire, on_gap=lambda: self._held.look_at_all())
        self._lease = LeaseThread(
            name,
            lease_transport,
            limits,
            self._threads,
            on_stale=self._fence.on_stale,
            on_renewed=self._fence.on_renewed,
            on_recovered=lambda: self._fence.post(lambda: self._tasks.spawn(self._reconnect)),
        )
        self._events = EventRecorder(client, NAMES.event_component_kubelet, name)
        self._freezer = Freezer(limits)
        self.keeper = Keeper(self.registry, self._freezer, limits)
        self._held = HeldPods(
            self.registry,
            client,
            name,
            limits,
            lease_fresh=self._lease.fresh,
            clock=boot_seconds,
            drop=self._replace,
            is_stopping=lambda: self.keeper.is_saving,
        )
        self._storage = None if options.storage is None else NodeStorage(options.storage)
        self._states = SavedStates(data_dir / "state", name, limits)
        self._pod_left = asyncio.Event()
        self._may_have_unused_state = asyncio.Event()
        self._config_watches = ConfigWatches(client) if client.transport.is_in_process else None
        self._server: KubeletServer | None = None
        self._node_status: NodeStatus | None = None
        self._services: NodeServices | None = None
        self._leaving: dict[tuple[str, str], PodWorker] = {}
        # Resumed without the control plane, which has not listed the node's pods since.
        # The value tells whether it had a snapshot.
        self._unconfirmed: dict[PodWorker, bool] = {}
        self._tasks = Tasks()

    @property
    def port(self) -> int:
        """The port that the endpoints listen on."""
        return 0 if self._server is None else self._server.port

    @property
    def is_connected(self) -> bool:
        """Whether the Lease was renewed lately."""
        return self._lease.fresh()

    def _memory_used(self) -> int:
        """What counts for MemoryPressure: all memory if a pod waits for some, so that no others come."""
        return self._options.memory_bytes if self.registry.waits_for_memory else self._heap.used

    def _note_memory(self) -> None:
        if self._node_status is not None:
            self._node_status.note_memory()

    def _note_change(self) -> None:
        if self._node_status is not None:
            self._node_status.note_change()

    def _on_pod_status(self) -> None:
        self._note_memory()
        self._note_change()

    def _on_state_listing(self) -> None:
        assert self._node_status is not None
        self._node_status.send_again()
        self._may_have_unused_state.set()

    def tell_address(self) -> None:
        """The node's address in `options` has changed: its Node and its pods say so from now on."""
        if self._services is not None:
            self._services.facts = NodeFacts(self._options.node_ip, self._options.allocatable(self._limits))
        if self._node_status is not None:
            self._node_status.send_again()

    async def resume(self) -> None:
        """Starts the pods that cannot be running elsewhere. Optional, before `start`."""
        for pod in await self._open():
            assert self._services is not None
            worker = PodWorker(pod, self._services)
            worker.context.is_started_offline = starts_from_spec(worker.context)
            is_saved = resumable.is_resumable(worker)
            if (worker.context.is_started_offline or is_saved) and self.registry.worker(*worker.key) is None:
                self.registry.add(worker)
                self.registry.has_resumed = True
                self._unconfirmed[worker] = is_saved
                worker.start()

    async def _open(self) -> list[Obj]:
        """Prepares what pods need on this node. Returns the pods that are marked as resumable."""
        self._log.attach()
        self._data_dir.mkdir(parents=True, exist_ok=True, mode=0o700)
        if self._storage is not None:
            await asyncio.to_thread(self._storage.open)
        self._services = self._make_services()
        self._fence.bind(asyncio.get_running_loop())
        await self._find_held()
        return await asyncio.to_thread(resumable.take, self._data_dir, self.name)

    async def start(self) -> None:
        """Listens, then registers and runs pods in the background. Raises OSError if the port is taken."""
        marked = await self._open() if self._services is None else []
        assert self._services is not None
        await self._listen()
        mops = await asyncio.to_thread(interp_mops, self._engine, self._limits.interp_mops_ms)
        self._node_status = NodeStatus(
            self._client,
            self.name,
            self._limits,
            self._options,
            port=self.port,
            interp_mops=mops,
            memory_used=self._memory_used,
            images=self._services.images.listed,
            saved_states=self._states.listing,
        )
        self._states.on_listing = partial(self._fence.post, self._on_state_listing)
        self._heap.on_change = partial(self._fence.post, self._note_memory)
        self._informer.subscribe(self._on_pod)
        self._informer.on_list = self._on_list
        self._lease.start()
        self._tasks.spawn(self._node_status.run)
        self._tasks.spawn(self._informer.run)
        self._tasks.spawn(self._held.run)
        self._tasks.spawn(WallClock(self._limits).follow_shifts, self.registry.wake_all)
        self._tasks.spawn(self._collect_states)
        self._tasks.spawn(self._become_ready, {uid_of(pod): "/".join(key_of(pod)) for pod in marked})

    def departure(self) -> Departure:
        """Takes the node out of its cluster, after `start` and before `stop`."""
        assert self._node_status is not None
        return Departure(self._client, self.name, self.registry, self._node_status)

    async def stop(self) -> None:
        """Ends calls, the server and the Lease. The pods stay bound and start again when the node does; before that,
        `keeper` can save their state.
        """
        await self._held.close()
        await self._tasks.close()
        await asyncio.gather(*(w.halt(_HALT_GRACE_S) for w in self.registry.all()), return_exceptions=True)
        if self._config_watches is not None:
            await self._config_watches.close()
        if self._server is not None:
            await self._server.stop()
        if self.keeper.is_saving:
            await asyncio.to_thread(resumable.mark, self.registry.all())
        await asyncio.to_thread(self._lease.stop)
        await self._events.close()
        self._log.detach()

    def _make_services(self) -> NodeServices:
        pods_dir = self._data_dir / "pods"
        channels = ChannelHub(self._limits)
        self.registry.feed = channels.feed
        self.registry.has_channel = channels.is_open
        return NodeServices(
            node_name=self.name,
            facts=NodeFacts(self._options.node_ip, self._options.allocatable(self._limits)),
            client=self._client,
            limits=self._limits,
            threads=self._threads,
            images=Images(
                self._client,
                self._engine,
                self._limits,
                self._data_dir / "modules",
                self._threads,
                self._storage,
                counting_for(self._options.hardware),
            ),
            volumes=Volumes(pods_dir, self._storage, self.name, self._limits),
            channels=channels,
            heap=self._heap,
            events=self._events,
            unix_ms=WallClock(self._limits),
            lease_fresh=self._lease.fresh,
            receivers=self.registry.receivers,
            pod_serial=self.registry.pod_serial,
            report_serial=self.registry.report_serial,
            announce_report=self.registry.announce_report,
            topics_changed=self.registry.count_receivers,
            call_service=self.call_service,
            sockets=SocketPool(self._gateway, self._host, self._heap, self._limits)
            if self._gateway
            else None,
            service_links=self.service_links,
            storage=self._storage,
            hardware=self._options.hardware,
            is_stopping=lambda: self.keeper.is_saving,
            saved_states=self._states,
            deliver_locally=self.registry.deliver_own,
            lacks_broker=lambda: self.lacks_broker() or not self._lease.fresh(),
            has_listed_states=self._has_listed_states,
            has_free_slot=lambda: sum(w.holds_slot for w in self.registry.all()) < self._options.pods,
            on_pod_status=self._on_pod_status,
            config_watches=self._config_watches,
        )

    def _has_listed_states(self) -> bool:
        node = self._node_status.node if self._node_status else {}
        return (status_of(node).get("volumesInUse") or []) == self._states.listing()

    async def _collect_states(self) -> None:
        def pods() -> list[Obj]:
            return [worker.pod for worker in self.registry.all()]

        await self.ready.wait()
        while True:
            self._pod_left.clear()
            if self._lease.fresh():
                await self._states.collect(self._client, pods)
            while not (self._pod_left.is_set() or self._states.has_unused(pods())):
                self._may_have_unused_state.clear()
                await self._may_have_unused_state.wait()
            # A value that a client has just stored gets this time for its workload to appear.
            with suppress(TimeoutError):
                async with asyncio.timeout(self._limits.state_collect_ms / 1000):
                    await self._pod_left.wait()

    async def _listen(self) -> None:
        context = server_ssl_context(self.credentials, self._data_dir)
        checkpoints = CheckpointEndpoint(
            self.registry,
            self._freezer,
            self._held,
            self._client,
            self.name,
            self._limits,
            is_leaving=lambda: self._node_status is not None and self._node_status.leaving,
        )
        assert self._services is not None
        self._server = KubeletServer(
            self.registry,
            self._threads,
            checkpoints,
            self._limits,
            context,
            self.take_routes,
            self._services.volumes.remove_claim,
            StorageEndpoint(self._storage, self.name, self._limits),
            self.count_held,
            self.called_from,
            CapacityEndpoint(self.registry, self._heap, self._storage, self._limits, self._options.hardware),
            HardwareEndpoint(
                self._services,
                self.registry,
                lambda: self._options.memory_bytes - self._heap.used,
                self._note_change,
            ),
            self._log,
            self._states,
            self._services.images,
            partial(answer_outputs, self._services),
        )
        await self._server.start(self._host, self._port)

    async def _become_ready(self, saved_names: dict[str, str]) -> None:
        assert self._node_status is not None and self._services is not None
        await self._informer.synced.wait()
        self.registry.is_listed = True
        uids = {w.uid for w in self.registry.all()}
        present = uids | {w.uid for w in self._leaving.values()}
        for uid in await asyncio.to_thread(saved_pods, self._data_dir / "pods", present):
            self._tell_discarded(saved_names.get(uid, uid))
        await self._services.volumes.remove_others(uids)
        await self._node_status.registered.wait()
        await self._fence.renewed.wait()
        await self.keeper.resumed()
        self._events.event({"apiVersion": "v1", "kind": "Node", **self._node_status.node}, "Starting")
        self._log.add(text.board.ready())
        self.ready.set()

    async def _reconnect(self) -> None:
        """The Lease noticed that the API server was out of reach. Connections from before may be dead, which would
        only show at their read deadlines.
        """
        await self._client.transport.renew()
        self._informer.reopen()
        self._held.look_at_all()
        if self._node_status is not None:
            self._node_status.send_again()

    # --- pods come and go ---

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        current = self.registry.worker(*key_of(pod))
        if current is not None and version_of(pod) < current.returned_version:
            return  # about a predecessor
        if old is not None and uid_of(old) != uid_of(pod):
            self._left(uid_of(old))
        if kind == "DELETED" or spec_of(pod).get("nodeName") != self.name:
            self._left(uid_of(pod))
            return
        worker = self.registry.get(uid_of(pod))
        if worker is not None:
            worker.returned_version = 0
            worker.update(pod)
            self.registry.count_receivers()
            self._held.look_soon(worker)
            return
        earlier = self.registry.worker(*key_of(pod))
        if earlier is not None and earlier.hold is not None:
            self._held.look_soon(earlier)  # perhaps its pod came back
        else:
            self._adopt(pod)

    async def _find_held(self) -> None:
        """Takes up the pods that were held when the node stopped. They stay on disk until a look says what to do."""
        assert self._services is not None
        for pod, hold in await asyncio.to_thread(notes.find, self._data_dir / "pods"):
            worker = PodWorker(pod, self._services)
            worker.hold = hold
            self.registry.add(worker)

    def _on_list(self) -> None:
        """A control plane that lost power may have forgotten the last second of reports."""
        for worker in self.registry.all():
            if self._informer.version < worker.returned_version:
                continue
            pod = self._informer.get(*worker.key)
            if pod is not None and uid_of(pod) == worker.uid:
                worker.relisted(pod)
            elif worker.hold is not None or worker in self._unconfirmed:
                if worker.hold is None and self._unconfirmed[worker]:
                    self._tell_discarded("/".join(worker.key))
                self._left(worker.uid)
            elif worker.returned_version:  # `_on_pod` may have skipped this
                self._replace(worker)
        self._unconfirmed.clear()
        if self._node_status is not None and self.ready.is_set():
            self._node_status.send_again()

    def _tell_discarded(self, pod: str) -> None:
        _LOG.warning("%s", text.statuses.state_discarded(pod=pod, node=self.name))

    def _adopt(self, pod: Obj) -> None:
        assert self._services is not None
        earlier = self.registry.worker(*key_of(pod)) or self._leaving.get(key_of(pod))
        worker = PodWorker(pod, self._services)
        self.registry.add(worker)
        if earlier is None or earlier.stopped.is_set():
            worker.start()
        else:  # never two of one name at once
            self._tasks.spawn(self._start_after, earlier, worker)

    async def _start_after(self, earlier: PodWorker, worker: PodWorker) -> None:
        await earlier.stopped.wait()
        if self.registry.get(worker.uid) is worker:
            worker.start()

    def _left(self, uid: str) -> None:
        """A pod is gone or bound elsewhere. What is held for a Checkpoint stays until a look says that it may go."""
        worker = self.registry.get(uid)
        if worker is None:
            return
        if worker.hold is None or worker.deleting:
            self._retire(worker)
            return
        worker.away = True
        self.registry.count_receivers()
        self._tasks.spawn(self._hand_over, worker)
        self._held.look_soon(worker)

    def _replace(self, worker: PodWorker) -> None:
        """Ends a copy, and starts the pod that is here under its name, if there is one."""
        self._retire(worker)
        pod = self._informer.get(*worker.key)
        if pod is not None and uid_of(pod) != worker.uid and self.registry.get(uid_of(pod)) is None:
            self._adopt(pod)

    def _retire(self, worker: PodWorker) -> None:
        if self.registry.get(worker.uid) is not worker:
            return
        self.registry.remove(worker)
        self._note_memory()
        self._leaving[worker.key] = worker
        self._tasks.spawn(self._leave, worker)

    async def _leave(self, worker: PodWorker) -> None:
        assert self._services is not None
        try:
            await worker.stop()
        finally:
            if self._leaving.get(worker.key) is worker:
                del self._leaving[worker.key]
        self._pod_left.set()
        self._may_have_unused_state.set()
        self._note_change()
        self._services.images.keep({d for w in self.registry.all() for d in w.digests})
        await self._hand_over(worker)

    async def _hand_over(self, worker: PodWorker) -> None:
        try:
            await hand_over(self._client, worker)
        except (ApiError, OSError) as error:
            _LOG.info(
                "cannot forward the queued events of pod %s/%s, so they are lost: %s", *worker.key, error
            )
