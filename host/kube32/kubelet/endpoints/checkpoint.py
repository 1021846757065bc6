"""POST /checkpoint and POST /thaw, as the specification's "Kubelet endpoints" has them.

With `checkpoint` and `uid` a pod is held for that Checkpoint, and /thaw means "look now" (held/pods.py).
"""

import asyncio
import logging
from collections.abc import Callable
from http import HTTPStatus

from aiohttp import web

from kube32.client.api import ApiClient, ApiError
from kube32.contract import K32S, NAMES, Limits, text
from kube32.formats.k32s import SnapshotRefused
from kube32.kubelet.endpoints.answers import (
    Refusal,
    bad_request,
    json_answer,
    not_found,
)
from kube32.kubelet.held import notes
from kube32.kubelet.held.look import Verdict
from kube32.kubelet.held.pods import HeldPods
from kube32.kubelet.held.resting import hold_at_rest
from kube32.kubelet.inputs.blocker import common_cause
from kube32.kubelet.pods.container import Container
from kube32.kubelet.pods.freezer import (
    Force,
    Freezer,
    FreezeTimeout,
    FrozenState,
    NotMovable,
)
from kube32.kubelet.pods.luggage import Luggage
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.stored import remove_spec
from kube32.kubelet.pods.worker import Hold, PodWorker
from kube32.model.blockers import NEVER
from kube32.model.objects import annotation, spec_of, uid_of

_LOG = logging.getLogger(__name__)
_LEAVE = ("running", "frozen")
# Gone, or bound to another node: a node may not read such a pod.
_NOT_HERE = (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND)


class CheckpointEndpoint:
    """Freezes, sends and thaws pods of this node. `is_leaving` tells whether it drains itself before it stops."""

    def __init__(
        self,
        registry: Registry,
        freezer: Freezer,
        held: HeldPods,
        client: ApiClient,
        node_name: str,
        limits: Limits,
        is_leaving: Callable[[], bool],
    ) -> None:
        self._is_leaving = is_leaving
        self._registry = registry
        self._freezer = freezer
        self._held = held
        self._client = client
        self._node_name = node_name
        self._limits = limits

    async def checkpoint(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """Freezes a pod and sends its snapshot, streamed from its linear memory."""
        leave = request.query.get("leave", "running")
        if leave not in _LEAVE:
            raise bad_request(text.answers.leave_invalid(value=leave[:200]))
        timeout_ms = self._timeout_ms(request)
        hold = _hold(request, leave)
        worker, container = self._registry.container(*segments)
        if request.query.get("periodic") == "true":
            worker.guard()
        await worker.answered(timeout_ms / 1000)
        async with worker.turn:
            await self._make_free(worker, hold)
            if _opts_out(worker):
                raise _not_movable(NotMovable(await self._foresee(worker, container)))
            if hold is not None:
                await self._hold_at_rest(worker, hold)
                self._held.note_hold()
            is_forced = request.query.get("force") == "true" or self._is_leaving()
            force = Force(container.report_ended_call) if is_forced else None
            state = await self._take(worker, container, leave, timeout_ms, force)
            if hold is not None:
                worker.hold = hold
                self._held.note_hold()
            if hold is not None and not remove_spec(worker.context):
                state.release()
                raise Refusal("ServiceUnavailable", text.blockers.spec_stays())
            is_last = self._held.is_stopping() and container.holds_for_good
            if hold is not None and self._held.is_stopping():
                # The pod may be saved already. The next life of the node must not let it go on unasked.
                await asyncio.to_thread(notes.write, worker.context.directory, worker.pod, hold)
        worker.snapshots_in_transfer += 1
        try:
            if leave == "frozen":
                # What the pod published here arrives before what its replacement publishes.
                await container.drain_published(self._limits.topic_delivery_ms / 1000)
            response = await self._send(request, state)
        finally:
            worker.snapshots_in_transfer -= 1
            state.release()
        if is_last:
            worker.handed_in.set()
        return response

    async def blockers(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """Says why a pod could not be frozen, as far as it shows while it runs on."""
        worker, container = self._registry.container(*segments)
        return json_answer({"blockers": await self._foresee(worker, container)})

    async def _foresee(self, worker: PodWorker, container: Container) -> list[str]:
        luggage = Luggage(worker.context, container)
        if container.rests:
            found = await luggage.blockers()
        else:
            found = await self._freezer.foresee(
                container.thread, container.name, container.blockers(), luggage
            )
        return [text.blockers.migration_never(), *found] if _opts_out(worker) else found

    async def _make_free(self, worker: PodWorker, hold: Hold | None) -> None:
        """Raises Refusal if the pod is held for another Checkpoint, which is not over."""
        if worker.hold in (None, hold):
            return
        await self._held.look(worker)
        self._check_here(worker)
        if worker.hold is not None:
            raise _is_held(worker, worker.hold)

    async def _hold_at_rest(self, worker: PodWorker, hold: Hold) -> None:
        if self._held.is_stopping():
            return
        try:
            await hold_at_rest(worker, hold, self._limits)
        except NotMovable as error:
            raise _not_movable(error) from None
        except (OSError, SnapshotRefused) as error:
            raise Refusal("ServiceUnavailable", str(error)) from None

    def _check_here(self, worker: PodWorker) -> None:
        if self._registry.get(worker.uid) is not worker:
            raise not_found(self._registry.missing(*worker.key))

    async def thaw(self, request: web.BaseRequest, segments: list[str]) -> web.StreamResponse:
        """Resumes a frozen pod that is still this node's."""
        worker, container = self._registry.container(*segments)
        namespace, name = worker.key
        if self._held.is_stopping():
            raise Refusal("ServiceUnavailable", text.answers.node_stopping(node=self._node_name))
        async with worker.turn:
            if (hold := worker.hold) is None:
                thawed = await self._still_here(worker) and worker.thaw_move(container)
            else:
                verdict = await self._held.look(worker)
                if verdict is None:
                    raise Refusal("ServiceUnavailable", text.answers.hold_unknown(checkpoint=hold.checkpoint))
                if verdict in (Verdict.STAY, Verdict.BECOME):
                    raise _is_held(worker, hold)
                thawed = verdict is Verdict.GO_ON
        if not thawed:
            raise not_found(text.answers.not_frozen(namespace=namespace, pod=name))
        return json_answer({"thawed": True})

    def _timeout_ms(self, request: web.BaseRequest) -> int:
        value = request.query.get("timeoutMs", str(self._limits.pod_freeze_timeout_ms))
        least, most = self._limits.pod_freeze_timeout_min_ms, self._limits.pod_freeze_timeout_max_ms
        if not value.isascii() or not value.isdigit() or len(value) > 9 or not least <= int(value) <= most:
            raise bad_request(text.answers.timeout_invalid(value=value[:200]))
        return int(value)

    async def _take(
        self, worker: PodWorker, container: Container, leave: str, timeout_ms: int, force: Force | None
    ) -> FrozenState:
        if not worker.started and worker.hold is not None and container.kept is not None:
            return await asyncio.to_thread(container.kept.read)
        try:
            return await self._freezer.take(
                container.thread,
                container.name,
                leave=leave,
                timeout_ms=timeout_ms,
                blockers=container.blockers(),
                on_change=container.refresh,
                luggage=Luggage(worker.context, container),
                force=force,
            )
        except NotMovable as error:
            raise _not_movable(error) from None
        except FreezeTimeout as error:
            refusal = Refusal("Timeout", str(error), blockers=error.blockers)
            raise refusal.with_cause(common_cause(error.blockers)) from None

    async def _send(self, request: web.BaseRequest, state: FrozenState) -> web.StreamResponse:
        response = web.StreamResponse(headers=state.headers)
        response.content_type = K32S.content_type
        response.content_length = state.length
        stall_s = self._limits.snapshot_read_stall_ms / 1000
        try:
            await response.prepare(request)
            for chunk in state.chunks():
                # A transport may keep what it is given; the memory may change once the pod goes on.
                async with asyncio.timeout(stall_s):
                    await response.write(bytes(chunk))
            async with asyncio.timeout(stall_s):
                await response.write_eof()
        except TimeoutError:
            _LOG.info("closed a snapshot download that stalled for %s s", stall_s)
            if request.transport is not None:
                request.transport.abort()
        return response

    async def _still_here(self, worker: PodWorker) -> bool:
        namespace, name = worker.key
        try:
            pod = await self._client.get("Pod", name, namespace)
        except ApiError as error:
            if error.code in _NOT_HERE:
                return False
            raise Refusal("ServiceUnavailable", error.message) from None
        except OSError as error:
            raise Refusal("ServiceUnavailable", str(error)) from None
        return uid_of(pod) == worker.uid and spec_of(pod).get("nodeName") == self._node_name


def _hold(request: web.BaseRequest, leave: str) -> Hold | None:
    """The Checkpoint for which the pod is to be held. Raises Refusal if the parameters do not go together."""
    checkpoint, uid = request.query.get("checkpoint", ""), request.query.get("uid", "")
    if not checkpoint and not uid:
        return None
    if not checkpoint or not uid or leave != "frozen":
        raise bad_request(text.answers.held_invalid())
    return Hold(checkpoint, uid)


def _opts_out(worker: PodWorker) -> bool:
    """A pod that is already held still gives its snapshot, which may be the only copy of its state."""
    return worker.hold is None and annotation(worker.pod, NAMES.ann_migration) == NEVER


def _not_movable(error: NotMovable) -> Refusal:
    return Refusal("NotMovable", str(error), blockers=error.blockers).with_cause(common_cause(error.blockers))


def _is_held(worker: PodWorker, hold: Hold) -> Refusal:
    namespace, name = worker.key
    message = text.answers.held(namespace=namespace, pod=name, checkpoint=hold.checkpoint)
    return Refusal("Held", message, checkpoint=hold.checkpoint)
