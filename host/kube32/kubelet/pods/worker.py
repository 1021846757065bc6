"""One pod on this node: its containers from start to end, its requests and events, its graceful deletion."""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.tasks import Backoff, Tasks
from kube32.contract import ABI, NAMES, text
from kube32.formats.k32s import HeldEvent
from kube32.formats.times import seconds_since
from kube32.kubelet.calls.calls import NotDelivered
from kube32.kubelet.calls.pod_thread import PodThread
from kube32.kubelet.pods.container import Container
from kube32.kubelet.pods.freezer import MOVE
from kube32.kubelet.pods.hardware import claim_hardware, needs_hardware, release_hardware
from kube32.kubelet.pods.slots import is_admitted, wait_for_slot
from kube32.kubelet.pods.stored import store_spec
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.node_services import NodeServices
from kube32.kubelet.state.pod_status import gates_of
from kube32.model.objects import Obj, annotation, labels_of, metadata_of, spec_of, status_of, version_of
from kube32.model.pins import pins
from kube32.model.topics import has_topic_limit, topics_of
from kube32.net.callers import is_foreign
from kube32.wasm import HttpCall

_TERMINAL = ("Succeeded", "Failed")
_LISTING_WAIT_S, _LISTING_POLL_S = 5.0, 0.05
_DELETE_RETRY_FIRST_S = 1.0
_DELETE_RETRY_MAX_S = 30.0
_CHAIN = NAMES.header_chain.lower()


@dataclass(frozen=True, slots=True)
class Hold:
    """The Checkpoint for which a pod is held frozen: its name, and its uid, since names come again."""

    checkpoint: str
    uid: str


class PodWorker:
    """Runs one pod, with one uid. Call `start` once, `update` for each newer object, `stop` once."""

    def __init__(self, pod: Obj, node: NodeServices) -> None:
        self.context = PodContext(pod, node)
        self.containers = [Container(self.context, node, c) for c in spec_of(pod).get("containers") or []]
        self.init_containers = [
            Container(self.context, node, c, init=True) for c in spec_of(pod).get("initContainers") or []
        ]
        self.context.record.containers = [c.record for c in self.containers]
        self.context.record.init_containers = [c.record for c in self.init_containers]
        self.stopped = asyncio.Event()
        self.topics = self._topics()
        self.held_bytes = 0
        # The Checkpoint for which the pod is held frozen. Who freezes or looks at it (held/pods.py) takes its `turn`.
        self.hold: Hold | None = None
        self.turn = asyncio.Lock()
        # Set when the control plane has got the state in which the pod was frozen for its node's stop.
        self.handed_in = asyncio.Event()
        self.snapshots_in_transfer = 0
        # Whether the pod is bound to another node, and only its copy is here.
        self.away = False
        # The version with which it came back under another uid, until the watch has caught up; else 0.
        self.returned_version = 0
        self._node = node
        self._tasks = Tasks()
        self._stopping: asyncio.Task[None] | None = None
        self._initializing: asyncio.Task[None] | None = None
        self._expiring: asyncio.Task[None] | None = None
        self._repairing: asyncio.Task[None] | None = None
        self._deadline: asyncio.TimerHandle | None = None
        self._deadline_s: int | None = None
        self._started = False
        self._needs_slot = not is_admitted(pod)
        self._next_drop_report = 0.0

    # --- what it is ---

    @property
    def pod(self) -> Obj:
        """The pod's object as last seen."""
        return self.context.pod

    @property
    def uid(self) -> str:
        """The pod's uid, which never changes for a worker."""
        return self.context.uid

    @property
    def key(self) -> tuple[str, str]:
        """(namespace, name)."""
        return self.context.key

    @property
    def everything(self) -> list[Container]:
        """The init containers and the containers."""
        return [*self.init_containers, *self.containers]

    @property
    def terminal(self) -> bool:
        """Whether the pod has ended for good."""
        return status_of(self.pod).get("phase") in _TERMINAL

    @property
    def holds_slot(self) -> bool:
        """Whether it counts towards the node's limit of pods."""
        return not (self._needs_slot or self.away or self.terminal)

    @property
    def deleting(self) -> bool:
        """Whether its deletion, or its end on this node, has begun."""
        return self._stopping is not None

    @property
    def takes_requests(self) -> bool:
        """Whether one of its containers has run and takes requests."""
        return any(c.takes_requests for c in self.containers)

    @property
    def memory_bytes(self) -> int:
        """Linear memory in use."""
        return sum(c.memory_bytes for c in self.everything)

    @property
    def digests(self) -> set[str]:
        """Modules that the pod names or runs."""
        pinned = {str(d) for d in pins(metadata_of(self.pod).get("annotations") or {}).values()}
        return {c.current.digest for c in self.everything if c.current} | pinned

    @property
    def fenced(self) -> bool:
        """Whether the fence holds a container."""
        return any(c.thread.fenced for c in self.containers if c.thread is not None)

    @property
    def restoring(self) -> bool:
        """Whether the pod's state is on its way here. A request for it was not delivered then, as with a frozen pod."""
        return any(c.restoring for c in self.containers)

    @property
    def started(self) -> bool:
        """Whether the containers were started; not those of a held pod that lies on disk since the node stopped."""
        return self._started

    @property
    def served(self) -> bool:
        """Whether a container has served under the pod's uid."""
        return any(c.served for c in self.containers)

    def container(self, name: str) -> Container | None:
        """A container by name."""
        return next((c for c in self.everything if c.name == name), None)

    def receives(self, topic: str) -> bool:
        """Whether an event on the topic would be taken."""
        if topic not in self.topics or self._stopping is not None or self.away:
            return False
        return any(
            c.thread is not None and c.thread.begun and c.thread.instance.takes.events
            for c in self.containers
        )

    # --- its life ---

    def start(self) -> None:
        """Starts the containers, unless the pod has ended or is being deleted."""
        if metadata_of(self.pod).get("deletionTimestamp"):
            self._delete()
        elif self.terminal:
            return
        else:
            self.context.report_soon()
            self._started = True
            self._watch_deadline()
            has_run = self.context.is_started_offline or self.restoring
            if self._needs_slot and not has_run and not self._node.has_free_slot():
                self._initializing = self._tasks.spawn(self._wait_and_admit)
            else:
                self._admit()

    async def _wait_and_admit(self) -> None:
        await wait_for_slot(self.context)
        if self._stopping is None and self._expiring is None:
            self._admit()

    def _admit(self) -> None:
        self._needs_slot = False
        if needs_hardware(self.context):
            self._initializing = self._tasks.spawn(self._claim_and_begin)
        else:
            self._begin()

    async def _claim_and_begin(self) -> None:
        if await claim_hardware(self.context) and self._stopping is None and self._expiring is None:
            self._begin()
        else:
            release_hardware(self.context)

    def _begin(self) -> None:
        if self._must_initialize():
            for container in self.containers:
                container.record.wait(text.reasons.pod_initializing())
            self._initializing = self._tasks.spawn(self._initialize)
        else:
            self._start_containers()

    def _must_initialize(self) -> bool:
        """Whether init containers have to run: not for a pod that is restored, which does not start again."""
        if annotation(self.pod, NAMES.ann_restore_from) is not None or self.restoring:
            for container in self.init_containers:
                container.record.skip()
        return any(not c.record.ready for c in self.init_containers)

    async def _initialize(self) -> None:
        """Runs the init containers one after the other, then starts the others."""
        for container in self.init_containers:
            if not await container.run_init():
                self.context.changed()
                return
            self.context.changed()
        if self._stopping is None:
            self._start_containers()

    def _start_containers(self) -> None:
        for container in self.containers:
            container.start()

    # --- activeDeadlineSeconds ---

    def _watch_deadline(self) -> None:
        """Sets the timer, also after a change of the pod: a deadline may be set late, or made shorter."""
        seconds = spec_of(self.pod).get("activeDeadlineSeconds")
        if not self._started or seconds == self._deadline_s or self._stopping is not None:
            return
        if self._deadline is not None:
            self._deadline.cancel()
        self._deadline_s = seconds
        if seconds is None:
            return
        begun = seconds_since(status_of(self.pod).get("startTime")) or 0.0
        left = max(float(seconds) - begun, 0.0)
        self._deadline = asyncio.get_running_loop().call_later(left, self._on_deadline)

    def _on_deadline(self) -> None:
        if self.away:
            return  # it counts where the pod is; this copy may be needed
        if self._stopping is None and self._expiring is None and not self.terminal:
            self._expiring = self._tasks.spawn(self._expire)

    async def _expire(self) -> None:
        """Ends the pod for good: it ran for longer than activeDeadlineSeconds."""
        record = self.context.record
        record.reason, record.message = text.reasons.deadline(), text.statuses.pod_deadline()
        self.context.fail()
        self.context.changed()
        self.context.event("DeadlineExceededPod", cause=record.message)
        grace = float(spec_of(self.pod).get("terminationGracePeriodSeconds") or 0)
        await asyncio.gather(*(c.stop(grace) for c in self.everything))
        release_hardware(self.context)
        self.context.changed()

    def update(self, pod: Obj) -> None:
        """Takes a newer object. Annotations and images count from the next start; a deletion begins now."""
        before = self.pod
        self.context.observe(pod)
        if self.terminal and self.context.has_ended and all(c.current is None for c in self.everything):
            release_hardware(self.context)
        self._store_spec()
        self._reconcile()
        self.topics = self._topics()
        self._watch_deadline()
        if gates_of(pod) and status_of(before).get("conditions") != status_of(pod).get("conditions"):
            self.context.changed()
        changed = _start_facts(before) != _start_facts(pod)
        for container in self.everything:
            if changed:
                container.nudge()
                container.renew()
            if container.thread is not None:
                container.thread.may_call = self.context.may_call
        if metadata_of(pod).get("deletionTimestamp") and self._stopping is None:
            self._delete()

    def relisted(self, pod: Obj) -> None:
        """Takes the pod as the server lists it, which may have lost status writes or the final deletion."""
        if self._stopping is not None and self._stopping.done():
            self._stopping = self._tasks.spawn(self._delete_object)
        self.context.compare(pod)
        self._store_spec()
        self._reconcile()

    def _store_spec(self) -> None:
        if self._stopping is None and self.hold is None and not self._node.is_stopping():
            store_spec(self.context)

    @property
    def _is_misreported(self) -> bool:
        """The status of a pod that is held for a migration belongs to that protocol."""
        is_ours = self._started and self._stopping is None and not self.away and self.hold is None
        return is_ours and not self._node.is_stopping() and not self.context.is_reported

    def _reconcile(self) -> None:
        """Corrects the status if the API shows something else than what runs, whoever caused that."""
        if (self._repairing is None or self._repairing.done()) and self._is_misreported:
            self._repairing = self._tasks.spawn(self._repair_status)

    async def _repair_status(self) -> None:
        """The first pause lets this node's own writes arrive. It grows, so that another writer who insists causes no
        write loop.
        """
        limits = self._node.limits
        pause_ms = limits.pod_status_repair_ms
        while True:
            await asyncio.sleep(pause_ms / 1000)
            if not self._is_misreported:
                return
            if self.context.writer.clean.is_set():
                self.context.writer.overwritten()
            pause_ms = min(2 * pause_ms, limits.pod_status_repair_max_ms)

    async def stop(self, grace_s: float = 0.0) -> None:
        """Ends all calls, within the grace period, and frees what the pod has on this node."""
        if self._stopping is None:
            self._stopping = self._tasks.spawn(self._stop, grace_s)
        else:  # a graceful deletion that is now to end sooner
            await self._stop_all(grace_s)
        await asyncio.shield(self._stopping)

    async def halt(self, grace_s: float) -> None:
        """The node stops: calls end, the pod's files stay for the next life of this kubelet."""
        # Closed first: the next life finds the containers as running, hence lost, and not as completed.
        await self.context.close()
        await self._stop_all(grace_s)
        if self._stopping is not None:
            self._stopping.cancel()

    async def _stop_all(self, grace_s: float) -> None:
        if self._deadline is not None:
            self._deadline.cancel()
        for task in (self._initializing, self._repairing):
            if task is not None:
                task.cancel()
        await asyncio.gather(*(c.stop(grace_s) for c in self.everything))
        release_hardware(self.context)

    def take_late_events(self) -> list[HeldEvent]:
        """The events of a pod which goes on elsewhere that are not in its snapshot. Each is returned once."""
        return [event for c in self.containers for event in c.take_late_events()]

    def _delete(self) -> None:
        self._stopping = self._tasks.spawn(self._delete_gracefully)

    async def _stop(self, grace_s: float) -> None:
        try:
            await self.context.close()
            await self._stop_all(grace_s)
            await self._node.volumes.remove(self.uid)
        finally:
            self.stopped.set()

    async def _delete_gracefully(self) -> None:
        grace = metadata_of(self.pod).get("deletionGracePeriodSeconds")
        if grace is None:
            grace = spec_of(self.pod).get(
                "terminationGracePeriodSeconds", self._node.limits.pod_termination_grace_s
            )
        for container in self.everything:
            if container.thread is not None:
                self.context.event("Killing", container=container.name)
        try:
            await self._stop_all(float(grace))
            await self._node.volumes.remove(self.uid)
        finally:
            self.stopped.set()
        await self._wait_for_listing()
        await self._delete_object()
        await self.context.close()

    async def _wait_for_listing(self) -> None:
        """The control plane copies only the saved state that a Node lists when it places the next pod."""
        clock = asyncio.get_running_loop().time
        deadline = clock() + _LISTING_WAIT_S
        while not self._node.has_listed_states() and clock() < deadline:  # noqa: ASYNC110
            await asyncio.sleep(_LISTING_POLL_S)

    async def _delete_object(self) -> None:
        namespace, name = self.key
        backoff = Backoff(_DELETE_RETRY_FIRST_S, _DELETE_RETRY_MAX_S)
        while True:
            try:
                await self._node.client.delete("Pod", name, namespace, uid=self.uid, grace_s=0)
                return
            except ApiError as error:
                if error.code in (HTTPStatus.NOT_FOUND, HTTPStatus.CONFLICT):
                    return
            except OSError:
                pass
            await backoff.wait()

    def _topics(self) -> frozenset[str]:
        annotations = metadata_of(self.pod).get("annotations") or {}
        limit = self.context.node.limits.pod_topics if has_topic_limit(annotations) else None
        return frozenset(topics_of(annotations)[:limit])

    # --- requests and events ---

    async def answered(self, timeout_s: float | None = None) -> None:
        """Waits a moment, or `timeout_s`, if the pod is about to serve and may be known as Ready already."""
        for container in self.containers:
            if not container.answered.is_set():
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(timeout_s or self._node.limits.pod_retry_after_s):
                        await container.answered.wait()

    def check(self) -> None:
        """Raises NotDelivered if a request would be refused now. Called before its body is read."""
        self.check_room()
        self._serving().check()

    def check_room(self) -> None:
        """Raises NotDelivered if the pod has too many bytes of requests and answers under way."""
        if self.held_bytes >= self._node.limits.pod_request_bytes_held:
            raise NotDelivered("busy_bytes")

    def submit(self, call: HttpCall, on_over: Callable[[], None]) -> "asyncio.Future[HttpCall]":
        """Queues a request for the first container that takes requests. Raises NotDelivered, also for one that came
        through this pod itself: it would wait for its own answer. So ends a chain of many pods too. Drivers, rules
        and pages refuse the calls of other namespaces.
        """
        chain = next((v.split(",") for k, v in call.headers if k.lower() == _CHAIN), ())
        if chain and is_foreign(chain[-1], self.key[0], labels_of(self.pod)):
            raise NotDelivered("foreign_caller", HTTPStatus.FORBIDDEN)
        if chain and ("/".join(self.key) in chain or len(chain) >= ABI.limits["chain_pods"]):
            raise NotDelivered("loop", HTTPStatus.LOOP_DETECTED)
        return self._serving().submit(call, on_over)

    @property
    def serial(self) -> int:
        """The number that changes whenever this pod may have changed. Any thread."""
        try:
            return self._serving().serial
        except NotDelivered:
            return 0

    def _serving(self) -> PodThread:
        """The first container that takes requests; one that has not run yet may do so."""
        if self._stopping is not None:
            raise NotDelivered("not_running")
        found = next((c for c in self.containers if c.takes_requests is not False), None)
        thread = self.containers[0].thread if found is None else found.thread
        if thread is None:
            raise NotDelivered("not_running")
        return thread

    def deliver(self, event: HeldEvent, *, passed_on: bool = False, is_repeat: bool = False) -> bool:
        """Delivers an event to the containers; True if one took it. `passed_on`: from the node where the pod was.

        `is_repeat` marks a kept report that has not changed.
        """
        if self._stopping is not None or self.away:
            return False
        threads = [c.thread for c in self.containers if c.thread is not None]
        takers = [c for c in self.containers if not (is_repeat and c.thread and c.thread.skips_repeats)]
        if not takers:
            return True
        dropped = sum(thread.dropped_events for thread in threads)
        taken = [container.deliver(event, passed_on=passed_on) for container in takers]
        if sum(thread.dropped_events for thread in threads) > dropped:
            limits = self._node.limits
            cause = text.statuses.event_queue_full(limit=limits.pod_event_queue, held=limits.pod_held_events)
            self.report_dropped(event.topic, cause)
        return any(taken)

    def has_channel(self, name: str) -> bool:
        """Whether a container has this channel open."""
        tables = [c.current.prepared.services.channels for c in self.containers if c.current is not None]
        return any(channel.name == name for table in tables for channel in table.snapshot())

    def report_dropped(self, topic: str, cause: str) -> None:
        """Records a Warning, at most one in `pod_drop_report_ms`."""
        now = asyncio.get_running_loop().time()
        if now >= self._next_drop_report and not self.deleting and not self.away:
            self._next_drop_report = now + self._node.limits.pod_drop_report_ms / 1000
            self.context.event("EventDropped", topic=topic, node=self._node.node_name, cause=cause)

    # --- freezes ---

    def guard(self) -> None:
        """The pod comes back elsewhere if this node is lost, also if its object here does not say so yet."""
        self.context.comes_back = True
        self._store_spec()
        for container in self.containers:
            if container.thread is not None:
                container.thread.may_call = self.context.may_call

    def refresh(self) -> None:
        """Looks again which containers are frozen, which changes readiness."""
        for container in self.containers:
            container.refresh()

    def thaw(self, holder: str) -> bool:
        """Ends a holder's freeze of all containers; False if there was none."""
        thawed = [c.thread.thaw(holder) for c in self.containers if c.thread is not None]
        self.refresh()
        return any(thawed)

    async def rest(self) -> bool:
        """Gives up the start of a pod that waits to go on from its state on disk. False if there is none."""
        if not self._started or self._stopping is not None or len(self.containers) != 1:
            return False
        self._started = not await self.containers[0].rest()
        return not self._started

    def go_on(self) -> None:
        """Ends the hold: the pod is this node's."""
        self.hold, self.away = None, False
        if self._started:
            self.thaw(MOVE)
        else:  # its state lies on disk since the node stopped
            self.start()

    async def become(self, pod: Obj) -> None:
        """The pod came back under another uid, and the copy here is that pod from now on. It has not started yet."""
        await self.context.become(pod)
        self.returned_version = version_of(pod)
        for container in self.containers:
            container.become()
        self.away = False
        self.topics = self._topics()
        self._deadline_s = None
        self._watch_deadline()

    async def come_back(self) -> bool:
        """Writes that the pod goes on here, until that is answered. False: it is somebody else's, and stays held."""
        return all([await container.come_back() for container in self.containers])

    def thaw_move(self, container: Container) -> bool:
        """Ends the freeze that `leave=frozen` made."""
        thread = container.thread
        thawed = thread is not None and not thread.ended and thread.thaw(MOVE)
        container.refresh()
        return thawed


def _start_facts(pod: Obj) -> tuple[object, object]:
    """What the start of a container depends on."""
    return spec_of(pod), metadata_of(pod).get("annotations")
