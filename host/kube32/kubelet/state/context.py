"""What the containers of one pod share: its object, record, status writer and events, and its place on the node."""

import asyncio
import json
from collections.abc import Callable
from pathlib import Path

from kube32.client.tasks import Tasks
from kube32.contract import NAMES, EventName
from kube32.formats.times import now_rfc3339
from kube32.hardware.board import Claim
from kube32.kubelet.inputs.tokens import AccountTokens
from kube32.kubelet.state.node_services import NodeServices
from kube32.kubelet.state.pod_status import POLICY_DEFAULT, PodRecord, build, essentials, gates_of, phase
from kube32.kubelet.state.publisher import PodPublisher
from kube32.kubelet.state.status_writer import StatusWriter
from kube32.model.objects import (
    Obj,
    annotation,
    key_of,
    metadata_of,
    spec_of,
    status_of,
    uid_of,
    version_of,
)
from kube32.model.policies import saved_every_s
from kube32.system.disk import write_atomic
from kube32.wasm import LoadedModule

# A pod that runs sooner is reported once, as Running.
_CREATING_REPORT_S = 0.2
_FILE = "state.json"


class PodState:
    """Which containers of a pod ever ran on this node, and how often. Kept in a file for a kubelet that restarts."""

    def __init__(self, directory: Path) -> None:
        self._path = directory / _FILE
        self._restarts: dict[str, int] = {}
        # The containers of a pod start side by side, and share the file.
        self._writing = asyncio.Lock()
        try:
            found = json.loads(self._path.read_bytes())
            self._restarts = {str(k): int(v) for k, v in found["restarts"].items()}
        except OSError, ValueError, KeyError, TypeError, AttributeError:
            pass

    def restarts(self, container: str) -> int | None:
        """restartCount of the last run that began here, None if there was none."""
        return self._restarts.get(container)

    async def forget(self) -> None:
        """Nothing has run yet: the folder is another pod's from now on."""
        async with self._writing:
            self._restarts = {}
            # Not written anew: the disk may be full.
            await asyncio.to_thread(self._path.unlink, missing_ok=True)

    async def mark(self, container: str, restarts: int) -> None:
        """Notes that a run begins. Called before its first call."""
        async with self._writing:
            self._restarts[container] = restarts
            await asyncio.to_thread(self._write, json.dumps({"restarts": self._restarts}))

    def _write(self, content: str) -> None:
        self._path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        write_atomic(self._path, content.encode(), durable=False)


class PodContext:
    """One pod on this node. `pod` is the object as last seen."""

    def __init__(self, pod: Obj, node: NodeServices) -> None:
        self.pod = pod
        self.metadata_listeners: set[Callable[[], None]] = set()
        """The context calls these when the pod's uid, labels or annotations have changed."""
        self.key = key_of(pod)
        self.uid = uid_of(pod)
        self.node = node
        self.directory = node.volumes.directory(self.uid)
        # Whether a periodic checkpoint was taken here.
        self.comes_back = False
        self.state = PodState(self.directory)
        self.record = PodRecord([])
        self.claim: Claim | None = None
        # Whether it was started from its stored spec, before the node had reached its control plane.
        self.is_started_offline = False
        # By container: the pins that its run has set, and that are reset when it ends.
        self.outputs: dict[str, set[int]] = {}
        self.writer = self._new_writer()
        self.publisher = PodPublisher(
            node.client,
            self.key[0],
            node.limits,
            loop=asyncio.get_running_loop(),
            receivers=node.receivers,
            allowed=lambda: self.may_call is None or self.may_call(),
            uid=self.uid,
            deliver_locally=node.deliver_locally,
            lacks_broker=node.lacks_broker,
        )
        self.tokens = AccountTokens(node.client)
        self._tasks = Tasks()
        self._creating: asyncio.TimerHandle | None = None

    def _new_writer(self) -> StatusWriter:
        return StatusWriter(self.node.client, self.pod, self._build, self.observe, self._guarding)

    async def become(self, pod: Obj) -> None:
        """The pod came back under another uid: what is here of it is that pod's from now on."""
        uid = uid_of(pod)
        # First what may fail: then it is still the old pod's, and the next look tries again.
        await asyncio.to_thread(self.node.volumes.pass_on, self.uid, uid)
        directory = self.node.volumes.directory(uid)
        state = PodState(directory)
        await state.forget()
        await self.writer.close()
        self._take(pod)
        self.uid, self.directory, self.state = uid, directory, state
        self.publisher.uid = uid
        self.record.start_time = now_rfc3339()
        self.tokens.forget()
        self.writer = self._new_writer()

    @property
    def guarded(self) -> bool:
        """Whether the pod comes back elsewhere if this node is out of reach, so that it must stop here before that.

        So it is with a pod that a move or a rollback has just brought: until it is known to run it may go back.
        """
        return (
            self.comes_back
            or saved_every_s(self.pod) is not None
            or annotation(self.pod, NAMES.ann_restore_from) is not None
        )

    @property
    def may_call(self) -> Callable[[], bool] | None:
        """What to ask before each call, None if calls are always allowed."""
        return self.node.lease_fresh if self.guarded else None

    def observe(self, pod: Obj) -> None:
        """Takes a newer object of the pod."""
        if uid_of(pod) == self.uid and version_of(pod) >= version_of(self.pod):
            self._take(pod)

    def compare(self, pod: Obj) -> None:
        """Takes the pod as the server lists it, which after a crash may be older than the last one."""
        if uid_of(pod) == self.uid:
            self._take(pod)

    def _take(self, pod: Obj) -> None:
        before, after = metadata_of(self.pod), metadata_of(pod)
        self.pod = pod
        if any(before.get(name) != after.get(name) for name in ("uid", "labels", "annotations")):
            for listener in self.metadata_listeners:
                listener()

    @property
    def is_reported(self) -> bool:
        """Whether the object shows what the record says."""
        return essentials(status_of(self.pod)) == essentials(self._build())

    @property
    def has_ended(self) -> bool:
        """Whether the record makes the pod Succeeded or Failed."""
        policy = str(spec_of(self.pod).get("restartPolicy") or POLICY_DEFAULT)
        return phase(self.record, policy) in ("Succeeded", "Failed")

    def report_soon(self) -> None:
        """Reports ContainerCreating, unless the pod runs before that."""
        loop = asyncio.get_running_loop()
        self._creating = loop.call_later(_CREATING_REPORT_S, self.writer.changed)

    def changed(self) -> None:
        """The status has changed: reports it now."""
        if self._creating is not None:
            self._creating.cancel()
        self.writer.changed()
        self.node.on_pod_status()

    def topics_changed(self) -> None:
        """The pod takes events from now on, or no longer."""
        self.node.topics_changed()

    def sandbox_ready(self) -> None:
        """Volumes and network are there."""
        self.record.sandbox = True

    def fail(self) -> None:
        """The pod is Failed, whatever its containers say."""
        self.record.failed = True

    def event(self, happened: EventName, /, **fields: object) -> None:
        """Records an event about the pod, or about its container `fields["container"]`."""
        about: Obj = {"apiVersion": "v1", "kind": "Pod", **self.pod}
        if container := fields.get("container"):
            initial = any(c.name == container for c in self.record.init_containers)
            about["fieldPath"] = f"spec.{'initContainers' if initial else 'containers'}{{{container}}}"
        self.node.events.event(about, happened, **fields)

    def started(self, container: str, image: str, module: LoadedModule) -> None:
        """Records the events of a start after the status Running is written: nothing may delay that."""
        self._tasks.spawn(self._tell_started, container, image, module)

    async def _tell_started(self, container: str, image: str, module: LoadedModule) -> None:
        await self.writer.clean.wait()
        self.event("Pulled", container=container, image=image, digest=module.digest, bytes=module.info.size)
        self.event("Created", container=container)
        self.event("Started", container=container)

    async def close(self) -> None:
        """Ends everything that runs for the pod. What it published is still sent."""
        if self._creating is not None:
            self._creating.cancel()
        await self.writer.close()
        await self._tasks.close()

    def _build(self) -> Obj:
        return build(self.pod, self.record, self.node.facts.ip)

    def _guarding(self) -> str:
        """The version that a status is made of, for a pod whose readiness gates others write.

        Also while a restored pod has not started: a write that arrives late must not take its first containerID away.
        """
        starting = annotation(self.pod, NAMES.ann_restore_from) and not self.record.named
        if not (starting or gates_of(self.pod)):
            return ""
        return str(metadata_of(self.pod).get("resourceVersion", ""))
