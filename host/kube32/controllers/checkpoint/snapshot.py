"""Passes snapshots from nodes to the Checkpoint's data, without holding them, and tells nodes when a move is over."""

import asyncio
import logging
from collections.abc import AsyncIterator
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.tasks import Backoff, Tasks
from kube32.client.transport import ClientResponse, TransportError
from kube32.contract import K32S, KUBELET, REFUSALS, Limits, resource_of, text
from kube32.controllers.checkpoint.failure import (
    Busy,
    Calling,
    NoAnswer,
    NoSpace,
    NoSuchPod,
    StepFailed,
    blocked,
)
from kube32.controllers.checkpoint.record import CheckpointRecord
from kube32.model.blockers import pinned_digest
from kube32.model.checkpoints import is_periodic
from kube32.model.footprint import memory_limit
from kube32.model.objects import Obj, containers, node_of, uid_of
from kube32.model.programs import reference_of

_LOG = logging.getLogger(__name__)
_THAW_TIMEOUT_S = 10
_THAW_RETRY_FIRST_S = 0.5
_THAW_RETRY_MAX_S = 15.0


@dataclass(frozen=True, slots=True)
class PodPlace:
    """A container of a pod, and the node that has it, or had it when it was frozen."""

    namespace: str
    pod: str
    uid: str
    container: str
    node: str

    def path(self, endpoint: str) -> str:
        """Returns the path of an endpoint of the kubelet, through the API server's proxy."""
        proxy = resource_of("Node").object_path("", quote(self.node, safe=""), "proxy")
        return proxy + KUBELET[endpoint].path(self.namespace, self.pod, self.container)


class _Relay:
    """The body of the node's response. `fault` says what went wrong if the node failed, not the receiver."""

    def __init__(self, response: ClientResponse, stall_s: float) -> None:
        self._response = response
        self._stall_s = stall_s
        self._expected = int(response.headers.get("Content-Length") or 0)
        self.fault: str | None = None

    async def chunks(self) -> AsyncIterator[bytes]:
        size = 0
        source = self._response.chunks()
        try:
            while (chunk := await self._next(source)) is not None:
                size += len(chunk)
                yield chunk
        except Exception as error:
            self.fault = str(error) or type(error).__name__
            raise
        if size != self._expected:
            self.fault = text.migration.stream_short(found=size, expected=self._expected)
            raise TransportError(self.fault)

    async def _next(self, source: AsyncIterator[bytes]) -> bytes | None:
        async with asyncio.timeout(self._stall_s):
            return await anext(source, None)


class Snapshots:
    """Takes snapshots. Whoever asks has the turn of the node (NodeTurns)."""

    def __init__(self, client: ApiClient, pods: Informer, limits: Limits) -> None:
        self._client = client
        self._pods = pods
        self._limits = limits
        self._stall_s = limits.snapshot_read_stall_ms / 1000
        self._telling = Tasks()

    async def preload(self, pod: Obj, node: str) -> None:
        """Has a node download and translate the pod's module. If that fails, the restore reports the cause."""
        endpoint = KUBELET["preload"]
        path = resource_of("Node").object_path("", quote(node, safe=""), "proxy") + endpoint.path()
        query = endpoint.query(
            image=str(containers(pod)[0].get("image", "")),
            digest=pinned_digest(pod),
            program=reference_of(pod),
            memoryLimit=memory_limit(containers(pod)[0]),
        )
        try:
            timeout_s = self._limits.module_preload_ms / 1000
            async with await self._client.raw("POST", path, query=query, timeout_s=timeout_s) as response:
                await response.read()
        except OSError as error:
            _LOG.info("cannot preload the module on node %s: %s", node, str(error) or "no response")

    async def store(
        self, place: PodPlace, record: CheckpointRecord, *, patient: bool = True, force: bool = False
    ) -> None:
        """Freezes the container and stores its snapshot as the Checkpoint's data.

        For a move the node holds the pod until the Checkpoint is over, and gives the same snapshot again. If it is
        `patient` it waits for room. With `force`, no outbound call prevents the freeze.
        Raises StepFailed, in particular NoSuchPod and NoSpace.
        """
        loop = asyncio.get_running_loop()
        deadline = loop.time() + (self._limits.snapshot_room_ms / 1000 if patient else 0)
        while True:
            try:
                record.see(await self._transfer(place, record, force))
                return
            except ApiError as error:
                # Without room now: others move as well. Only a pod that is frozen anyway waits for it.
                if not record.is_move or not error.retry_after_s or loop.time() >= deadline:
                    is_full = error.code == HTTPStatus.REQUEST_ENTITY_TOO_LARGE
                    kind = NoSpace if is_full else StepFailed
                    raise kind(
                        text.failures.store(cause=error.message), reason=text.causes.not_stored()
                    ) from None
                await asyncio.sleep(error.retry_after_s)

    async def _transfer(self, place: PodPlace, record: CheckpointRecord, force: bool) -> Obj:
        held = {"checkpoint": record.name, "uid": record.uid} if record.is_move else {}
        leave = "frozen" if record.is_move else "running"
        if is_periodic(record.obj):
            held = {"periodic": "true"}
        if force:
            held["force"] = "true"
        query = KUBELET["checkpoint"].query(leave=leave, timeoutMs=self._limits.pod_freeze_timeout_ms, **held)
        try:
            async with asyncio.timeout(self._limits.pod_freeze_timeout_ms / 1000 + self._stall_s):
                response = await self._client.raw(
                    "POST", place.path("checkpoint"), query=query, timeout_s=None
                )
        except OSError as error:
            cause = str(error) or text.migration.no_answer()
            raise NoAnswer(text.failures.snapshot(node=place.node, cause=cause)) from None
        async with response:
            if response.status != HTTPStatus.OK:
                raise _refusal(place, response.status, await _body(response))
            return await self._put(place, record, response)

    async def _put(self, place: PodPlace, record: CheckpointRecord, response: ClientResponse) -> Obj:
        relay = _Relay(response, self._stall_s)
        headers = {
            "Content-Type": K32S.content_type,
            "Content-Length": response.headers.get("Content-Length", ""),
            "Accept": "application/json",
        }
        path = resource_of("Checkpoint").object_path(record.namespace, record.name, "data")
        try:
            async with asyncio.timeout(self._limits.move_timeout_ms / 1000):
                answer = await self._client.raw(
                    "PUT", path, headers=headers, body=relay.chunks(), timeout_s=None
                )
                async with answer:
                    await self._client.check(answer)
                    stored: Obj = orjson.loads(await answer.read())
                    return stored
        except ApiError as error:
            if relay.fault is None:
                raise
            cause = error.message
        except OSError as error:
            cause = str(error) or "the API server is not responding"
        if relay.fault is not None:
            raise NoAnswer(text.failures.snapshot(node=place.node, cause=relay.fault))
        raise StepFailed(text.failures.store(cause=cause))

    def tell(self, place: PodPlace) -> None:
        """Tells the node that the Checkpoint is over, in the background: it looks, and thaws the pod or drops its copy.

        A node that does not hear it looks by itself after some seconds. One that knows no more than the
        specification does not, so it is told until it answers, while the pod is there.
        """
        self._telling.spawn(self._tell_until_heard, place, name=f"thaw {place.pod}")

    async def _tell_until_heard(self, place: PodPlace) -> None:
        backoff = Backoff(_THAW_RETRY_FIRST_S, _THAW_RETRY_MAX_S)
        while not await self._tell_once(place) and self._is_there(place):
            await backoff.wait()

    async def _tell_once(self, place: PodPlace) -> bool:
        try:
            response = await self._client.raw("POST", place.path("thaw"), timeout_s=_THAW_TIMEOUT_S)
            async with response:
                # Not found: the pod is not frozen, or is gone. Held: for another Checkpoint by now.
                return response.status in (HTTPStatus.OK, HTTPStatus.NOT_FOUND, REFUSALS["Held"])
        except OSError as error:
            _LOG.info("cannot thaw pod %s/%s: %s", place.namespace, place.pod, str(error) or "no response")
            return False

    def _is_there(self, place: PodPlace) -> bool:
        pod = self._pods.get(place.namespace, place.pod)
        return pod is not None and uid_of(pod) == place.uid and node_of(pod) == place.node

    async def close(self) -> None:
        """Tells nobody any more. The nodes look by themselves."""
        await self._telling.close()


async def _body(response: ClientResponse) -> Any:
    try:
        return orjson.loads(await response.read())
    except orjson.JSONDecodeError, OSError:
        return None


def _refusal(place: PodPlace, status: int, body: Any) -> StepFailed:
    """Returns the failure that an error response of a kubelet, or of the proxy, stands for."""
    answer = body if isinstance(body, dict) else {}
    blockers, named = answer.get("blockers"), answer.get("cause")
    reason = named if named in (text.causes.state_too_large(), text.causes.out_of_memory()) else None
    if (
        status in (HTTPStatus.CONFLICT, HTTPStatus.GATEWAY_TIMEOUT)
        and isinstance(blockers, list)
        and blockers
    ):
        found = blocked([str(b) for b in blockers], reason)
        if status == HTTPStatus.GATEWAY_TIMEOUT:
            busy = Calling if named == text.causes.outbound_call() else Busy
            return busy(found.message, found.blockers)
        # Perhaps it has come from elsewhere, or its node has restarted, and it runs in a moment.
        is_starting = named == text.causes.not_running()
        return NoAnswer(found.message, found.blockers) if is_starting else found
    cause = str(answer.get("message") or answer.get("reason") or f"HTTP {status}")
    # Not a Status, with which the API server says that it does not know the node.
    is_from_node = answer.get("kind") != "Status"
    kind: type[StepFailed] = StepFailed
    if status == HTTPStatus.NOT_FOUND and is_from_node:
        kind = NoSuchPod
    elif status >= HTTPStatus.INTERNAL_SERVER_ERROR or answer.get("reason") == "Held":
        kind = NoAnswer
    return kind(text.failures.snapshot(node=place.node, cause=cause), reason=reason)
