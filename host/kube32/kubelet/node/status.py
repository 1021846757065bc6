"""The node's own object: registers it, reports its status, and puts it back if it is deleted."""

import asyncio
import logging
import random
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from pathlib import Path

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Backoff
from kube32.contract import ABI, NAMES, Limits, hardware, text
from kube32.formats.times import now_rfc3339
from kube32.hardware.board import Board
from kube32.hardware.discovery import Discovery
from kube32.kubelet._sockets.pool import offered
from kube32.kubelet.node.info import node_info
from kube32.model.footprint import allocatable_bytes
from kube32.model.objects import Obj, annotation, condition, metadata_of, status_of
from kube32.system import virtual_time

_LOG = logging.getLogger(__name__)
_RETRY_FIRST_S = 0.25
_RETRY_MAX_S = 10.0
_PRESSURE_SETTLE_S = 0.05
_SETTLING_ROUNDS = 3
"""I2C discovery may miss a busy part once, and removes a label at the second miss."""


@dataclass(slots=True)
class NodeOptions:
    """What a node offers. `resources` are further ones by name; `storage` is the node's own, for claims."""

    memory_bytes: int
    cpu_millis: int
    pods: int
    resources: dict[str, str] = field(default_factory=dict)
    capabilities: tuple[str, ...] = ()
    storage: Path | None = None
    labels: dict[str, str] = field(default_factory=dict)
    annotations: dict[str, str] = field(default_factory=dict)
    node_ip: str = "127.0.0.1"
    hardware: Board | None = None

    def capacity(self) -> dict[str, str]:
        """The Node's status.capacity, all of which pods may have."""
        millis = self.cpu_millis
        return {
            "cpu": f"{millis}m" if millis % 1000 else str(millis // 1000),
            "memory": _binary(self.memory_bytes),
            "pods": str(self.pods),
            **self.resources,
        }

    def allocatable(self, limits: Limits) -> dict[str, str]:
        """The capacity as the Node reports it: with its sockets, and without the overhead of one pod."""
        sockets = {resource: str(count) for resource, count in offered(limits).items()}
        return replace(self, memory_bytes=allocatable_bytes(self.memory_bytes, limits)).capacity() | sockets


class NodeStatus:
    """Keeps the Node object of this kubelet. `memory_used` returns the bytes that pods take of it."""

    def __init__(
        self,
        client: ApiClient,
        name: str,
        limits: Limits,
        options: NodeOptions,
        *,
        port: int,
        interp_mops: float,
        memory_used: Callable[[], int],
        images: Callable[[], Awaitable[list[Obj]]],
        saved_states: Callable[[], list[str]] = list,
    ) -> None:
        self._client = client
        self._name = name
        self._limits = limits
        self._options = options
        self._discovery = Discovery(options.hardware) if options.hardware else None
        self._port = port
        self._interp_mops = interp_mops
        self._memory_used = memory_used
        self._list_images = images
        self._saved_states = saved_states
        self._images: list[Obj] = []
        self._info = node_info(name)
        self._sent: Obj | None = None
        # The status as the server returned it then.
        self._shown: Obj = {}
        self._sent_at = 0.0
        self._again = False
        self._had_pressure = False
        self._pressure_check: asyncio.TimerHandle | None = None
        self._rounds_left = _SETTLING_ROUNDS
        self._is_resting = False
        self._wake = asyncio.Event()
        self._unreached = ""
        self._changes: dict[str, str] = {}
        # Set when the node is about to stop: then it stays marked as such.
        self.leaving = False
        self.registered = asyncio.Event()
        self._refusal = ""
        self.node: Obj = {}

    async def run(self) -> None:
        """Registers the node and reports its status, until cancelled."""
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        while True:
            try:
                await self._refresh()
                backoff.reset()
                pause_s = self._period_s() * random.uniform(0.8, 1.0)
            except (ApiError, OSError) as error:
                _LOG.info(
                    "cannot update the status of node %s: %s", self._name, str(error) or type(error).__name__
                )
                pause_s = backoff.pause_s()
            except Exception:
                _LOG.exception("cannot update the status of node %s", self._name)
                pause_s = backoff.pause_s()
            with suppress(TimeoutError):
                async with asyncio.timeout(pause_s):
                    await self._wake.wait()
            self._wake.clear()
            self._is_resting = False

    def _period_s(self) -> float:
        """The node of a steady test rests once its pods and parts have stayed the same for some rounds."""
        period_s = self._limits.node_status_ms / 1000
        self._rounds_left -= 1
        self._is_resting = self._rounds_left < 0 and virtual_time.is_steady()
        return virtual_time.stretched(period_s) if self._is_resting else period_s

    def note_change(self) -> None:
        """Call this when a pod or a part of the board has changed, since the images and I2C labels depend on them."""
        self._rounds_left = _SETTLING_ROUNDS
        if self._is_resting:
            self._wake.set()

    def note_memory(self) -> None:
        """Call this when `memory_used` may have changed. One check serves all calls of a short time."""
        if self._pressure_check is None:
            self._pressure_check = asyncio.get_running_loop().call_later(
                _PRESSURE_SETTLE_S, self._check_pressure
            )

    def _check_pressure(self) -> None:
        """Reports at once when memory pressure begins or ends, because the scheduler acts on the reported state."""
        self._pressure_check = None
        if self._has_pressure() != self._had_pressure:
            self._had_pressure = not self._had_pressure  # a failed update is retried with backoff
            self._wake.set()

    def _has_pressure(self) -> bool:
        return self._options.memory_bytes - self._memory_used() < self._limits.node_memory_pressure_bytes

    def send_again(self) -> None:
        """The server may have lost the last report, and with it where the node is reached: a whole one goes at once."""
        self._again = True
        self._wake.set()

    async def _refresh(self) -> None:
        self._images = await self._list_images()
        try:
            self.node = await self._client.get("Node", self._name)
        except ApiError as error:
            if error.code != HTTPStatus.NOT_FOUND:
                raise
            self.node = await self._register()
            self._sent = None
        self._tell_reach()
        if self._again or not self.registered.is_set():
            self._again, self._sent = False, None
            await self._take_over()
        await self._report()
        self.registered.set()
        labels = metadata_of(self.node).get("labels") or {}
        if self._discovery and (changes := self._discovery.label_changes(labels)):
            self.node = await self._client.patch("Node", self._name, {"metadata": {"labels": changes}})

    def _tell_reach(self) -> None:
        """Says here too what the control plane has found: it cannot ask this node, and who sits at it can mend that."""
        found = condition(self.node, "NetworkUnavailable") or {}
        cause = str(found.get("message")) if found.get("status") == "True" else ""
        if cause != self._unreached:
            self._unreached = cause
            _LOG.warning("node %s: %s", self._name, cause or found.get("message") or "reachable again")

    async def _register(self) -> Obj:
        """Creates the Node, and logs each new cause of a refusal."""
        try:
            created = await self._create()
        except ApiError as error:
            if error.message != self._refusal:
                _LOG.warning("%s", text.backup.register_failed(node=self._name, cause=error.message))
            self._refusal = error.message
            raise
        self._refusal = ""
        return created

    async def _create(self) -> Obj:
        try:
            return await self._client.create(
                "Node",
                {
                    "apiVersion": "v1",
                    "kind": "Node",
                    "metadata": {
                        "name": self._name,
                        "labels": self._labels(),
                        "annotations": self._annotations(),
                    },
                    "spec": {},
                    "status": self._status({}),
                },
            )
        except ApiError as error:
            if error.code != HTTPStatus.CONFLICT:
                raise
            return await self._client.get("Node", self._name)

    async def _take_over(self) -> None:
        """Brings an older object of this node up to date.

        A worker that had left is no longer cordoned, unless somebody else had done that.
        """
        if self.leaving:
            return
        if annotation(self.node, NAMES.ann_hardware) not in (
            None,
            self._options.annotations.get(NAMES.ann_hardware),
        ):
            await self._withdraw_hardware()
        wanted: dict[str, str | None] = {**self._annotations()}
        patch: Obj = {"metadata": {"labels": self._labels(), "annotations": wanted}}
        meta = metadata_of(self.node)
        for stale in (NAMES.ann_left, NAMES.ann_left_cordoned, NAMES.ann_capabilities, NAMES.ann_ingress):
            if annotation(self.node, stale) is not None:
                wanted.setdefault(stale, None)
        if NAMES.ann_left in wanted and NAMES.ann_left_cordoned not in wanted:
            patch["spec"] = {"unschedulable": None}
        labels, annotations = meta.get("labels") or {}, meta.get("annotations") or {}
        same = labels.items() >= self._labels().items() and annotations.items() >= wanted.items()
        if not same:
            self.node = await self._client.patch("Node", self._name, patch)

    async def _withdraw_hardware(self) -> None:
        """Removes what the node advertised when it last ran with another board."""
        names = {grant.resources[0] for grant in ABI.grants.values() if grant.resources}
        gone = dict.fromkeys(sorted(names - self._options.resources.keys()))
        status = {"capacity": gone, "allocatable": gone}
        await self._client.patch("Node", self._name, {"status": status}, subresource="status")
        labels = dict.fromkeys((NAMES.label_board, hardware.NAMES.label_simulator))
        metadata = {"labels": labels, "annotations": {NAMES.ann_hardware: None}}
        self.node = await self._client.patch("Node", self._name, {"metadata": metadata})

    async def _report(self) -> None:
        """Sends the status if it has changed here or on the server, or after the idle time."""
        now = asyncio.get_running_loop().time()
        wanted = self._status(status_of(self.node))
        idle = now - self._sent_at >= self._limits.node_status_idle_ms / 1000
        if _without_heartbeats(wanted) == self._sent and status_of(self.node) == self._shown and not idle:
            return
        self.node = await self._client.patch("Node", self._name, {"status": wanted}, subresource="status")
        self._sent, self._shown, self._sent_at = _without_heartbeats(wanted), status_of(self.node), now

    def _labels(self) -> dict[str, str]:
        return {
            "kubernetes.io/hostname": self._name,
            "kubernetes.io/os": self._info["operatingSystem"],
            "kubernetes.io/arch": self._info["architecture"],
            **self._options.labels,
        }

    def _annotations(self) -> dict[str, str]:
        found = {NAMES.ann_interp_mops: f"{self._interp_mops:.1f}", **self._options.annotations}
        if self._options.capabilities:
            found[NAMES.ann_capabilities] = ",".join(self._options.capabilities)
        found[NAMES.ann_storage] = "true" if self._options.storage is not None else "false"
        return found

    def _status(self, before: Obj) -> Obj:
        options = self._options
        states = self._saved_states()
        return {
            **({"volumesInUse": states or None} if states or before.get("volumesInUse") else {}),
            "capacity": options.allocatable(self._limits),
            "allocatable": options.allocatable(self._limits),
            "addresses": [
                {"type": "InternalIP", "address": options.node_ip},
                {"type": "Hostname", "address": self._name},
            ],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self._port}},
            "images": self._images,
            "nodeInfo": self._info,
            "conditions": self._conditions(before),
        }

    def _conditions(self, before: Obj) -> list[Obj]:
        is_short = self._had_pressure = self._has_pressure()
        words = text.node_conditions
        found = [
            _condition("MemoryPressure", True, words.memory_short_reason(), words.memory_short())
            if is_short
            else _condition("MemoryPressure", False, words.memory_reason(), words.memory()),
            _condition("DiskPressure", False, words.disk_reason(), words.disk()),
            _condition("PIDPressure", False, words.pid_reason(), words.pid()),
            _condition("Ready", True, words.ready_reason(), words.ready()),
        ]
        old = {str(c.get("type")): c for c in before.get("conditions") or []}
        now = now_rfc3339()
        for row in found:
            last = old.pop(row["type"], {})
            same = last.get("status") == row["status"]
            row["lastTransitionTime"] = (last.get("lastTransitionTime") if same else None) or now
            row["lastHeartbeatTime"] = now
        return [*found, *old.values()]


def _condition(kind: str, on: bool, reason: str, message: str) -> Obj:
    return {"type": kind, "status": "True" if on else "False", "reason": reason, "message": message}


def _without_heartbeats(node_status: Obj) -> Obj:
    conditions = [{k: v for k, v in c.items() if k != "lastHeartbeatTime"} for c in node_status["conditions"]]
    return {**node_status, "conditions": conditions}


def _binary(number: int) -> str:
    return f"{number // 1024}Ki" if number % 1024 == 0 else str(number)
