"""Sends the route table to every Ready node, and writes into Ingresses where they can be reached."""

import asyncio
import hashlib
import logging
from collections.abc import Awaitable, Callable, Collection, Iterable
from http import HTTPStatus
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.client.tasks import Backoff, Tasks
from kube32.contract import NAMES, EventName, EventText, Limits, resource_of, text
from kube32.controllers.routes.held_up import HeldUp
from kube32.controllers.routes.node_ports import NodePorts
from kube32.controllers.routes.table import Cluster, class_of, make, make_closed, served
from kube32.formats.times import now_rfc3339
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    condition,
    is_true,
    labels_of,
    name_of,
    status_of,
    uid_of,
)
from kube32.model.protections import unenforced
from kube32.system import virtual_time

_LOG = logging.getLogger(__name__)
_RETRY_FIRST_S = 1.0
_RETRY_MAX_S = 30.0
_PUSH_TIMEOUT_S = 10.0
# One that has just stopped cannot be reached either.
_FAILURES_TOLD = 3
_SILENCE = (HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT)
_UNREACHABLE = "NetworkUnavailable"
_NOT_ROUTED = EventText("NotRouted", "Warning", "{cause}")


class RoutesController:
    """Follows what the table is made of. Nodes get it when it changes, when they return, and every `routes_push_ms`."""

    def __init__(
        self,
        client: ApiClient,
        *,
        services: Informer,
        slices: Informer,
        ingresses: Informer,
        classes: Informer,
        pods: Informer,
        nodes: Informer,
        limits: Limits,
        events: EventRecorder,
        policies: Informer | None = None,
        devices: Informer | None = None,
    ) -> None:
        self._has_broker = False
        self._devices = devices
        self._policies = policies
        self._client = client
        self._services = services
        self._slices = slices
        self._ingresses = ingresses
        self._classes = classes
        self._pods = pods
        self._nodes = nodes
        self._limits = limits
        self._policy_bytes = limits.routes_bytes // 4
        self._events = events
        self._ports = NodePorts(client, services, nodes, events)
        # The uids of Ingresses with an event about why nothing comes to them.
        self._told: set[str] = set()
        self._changed = asyncio.Event()
        self._held_up = HeldUp()
        self._table = b""
        self._digest = ""
        self._senders: dict[str, _Sender] = {}
        self._addresses: WorkQueue[Key] = WorkQueue()
        self._tasks = Tasks()

    async def run(self) -> None:
        """Follows the objects until cancelled."""
        ends = [
            self._services.subscribe(self._on_change),
            self._slices.subscribe(self._on_change),
            self._ingresses.subscribe(self._on_change),
            self._classes.subscribe(self._on_change),
            self._pods.subscribe(self._on_pod),
            self._nodes.subscribe(self._on_node),
        ]
        if self._policies is not None:
            ends.append(self._policies.subscribe(self._on_change))
        if self._devices is not None:
            ends.append(self._devices.subscribe(self._on_device))
        self._changed.set()
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self._follow())
                group.create_task(self._addresses.run(self._tell_addresses))
                group.create_task(self._ports.run())
        finally:
            for end in ends:
                end()
            await self._tasks.close()

    def broker_changed(self, has_broker: bool) -> None:
        """Takes whether pods can publish to MQTT now."""
        if has_broker != self._has_broker:
            self._has_broker = has_broker
            self._changed.set()

    async def _follow(self) -> None:
        while True:
            await self._changed.wait()
            await asyncio.sleep(self._limits.routes_settle_ms / 1000)
            self._changed.clear()
            try:
                self._rebuild()
            except Exception:
                _LOG.exception("the route table cannot be built")
            for key in self._ingresses.items:
                self._addresses.add(key)

    def _on_change(self, kind: str, obj: Obj, old: Obj | None) -> None:
        self._changed.set()

    def _on_device(self, kind: str, device: Obj, old: Obj | None) -> None:
        if _comes_or_goes(kind, device, old):
            self._changed.set()

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        # Slices tell which endpoints are ready. Pods tell for which of them requests wait, and who has a driver's name.
        changes_driver = name_of(pod).endswith("-driver") and _comes_or_goes(kind, pod, old)
        # Their labels decide whether ingress rules apply.
        changes_labels = labels_of(old or {}) != labels_of(pod) and bool(self._network_policies())
        if self._held_up.see(kind, pod) or changes_driver or changes_labels:
            self._changed.set()

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        name = name_of(node)
        if kind == "DELETED" or not is_true(node, "Ready"):
            sender = self._senders.pop(name, None)
            if sender is not None:
                sender.stop()
                self._changed.set()
            self._ports.gone(name)
            return
        sender, life = self._senders.get(name), _life(node)
        if sender is None or sender.life != life:
            if sender is not None:
                sender.stop()
            self._senders[name] = _Sender(
                self._client,
                name,
                life,
                self._limits,
                lambda: self._table,
                self._tasks,
                self._tell_reach,
                self._ports,
                lambda: make_closed(self._table, self._services.items),
                self._report_refusal,
            )
            self._changed.set()

    def _rebuild(self) -> None:
        table = make(
            Cluster(
                self._services.items.values(),
                self._slices.items.values(),
                self._ingresses.items.values(),
                self._classes.items.values(),
                self._held_up.pods,
                self._held_up.unlisted(self._slices.items.values()),
                self._network_policies(),
                () if self._devices is None else self._devices.items.values(),
                self._pods.items,
                lacks_broker=not self._has_broker,
                policy_bytes=self._policy_bytes,
                on_reduced=self._report_reduced,
            )
        )
        self._table = table
        self._digest = hashlib.sha256(table).hexdigest()
        for sender in self._senders.values():
            sender.offer(self._digest)
        self._report_closed("Ingress", served(self._ingresses.items.values(), self._classes.items.values()))
        self._report_closed("Service", self._services.items.values())

    def _report_reduced(self, policy: Obj) -> None:
        self._events.record(
            policy, _NOT_ROUTED, cause=text.workloads.policy_reduced(limit=self._policy_bytes)
        )

    def _report_refusal(self, name: str) -> None:
        if node := self._nodes.get("", name):
            self._events.record(node, _NOT_ROUTED, cause=text.workloads.routes_refused(size=len(self._table)))

    def _network_policies(self) -> Collection[Obj]:
        return () if self._policies is None else self._policies.items.values()

    def _report_closed(self, kind: str, objects: Iterable[Obj]) -> None:
        for obj in objects:
            for path, cause in unenforced(kind, obj).items():
                self._events.event(obj, "NotServed", cause=f"{path}: {cause}")

    async def _tell_reach(self, name: str, cause: str) -> None:
        """Writes into a Node that it cannot be reached and why, or ("") that it can be again."""
        node = self._nodes.get("", name)
        if node is None:
            return
        known = (condition(node, _UNREACHABLE) or {}).get("status", "False")
        if known == str(bool(cause)):
            return
        status, reason, message = (
            ("True", text.nodes.unreachable_reason(), text.nodes.unreachable_message(cause=cause))
            if cause
            else ("False", text.nodes.reachable_reason(), text.nodes.reachable_message())
        )
        row = {
            "type": _UNREACHABLE,
            "status": status,
            "reason": reason,
            "message": message,
            "lastTransitionTime": now_rfc3339(),
        }
        patch: Obj = {"metadata": {"uid": uid_of(node)}, "status": {"conditions": [row]}}
        try:
            await self._client.patch("Node", name, patch, subresource="status", type="strategic")
        except (ApiError, OSError) as error:
            _LOG.info("cannot record whether node %s is reachable: %s", name, str(error) or "no response")

    async def _tell_addresses(self, key: Key) -> None:
        """Writes the nodes that listen for an Ingress into its status.loadBalancer, if the Ingress is ours."""
        ingress = self._ingresses.get(*key)
        if ingress is None:
            return
        nodes = [n for n in self._nodes.items.values() if is_true(n, "Ready")]
        if not served([ingress], self._classes.items.values()):
            named = class_of(ingress)
            if named and self._classes.get("", named) is None:
                self._warn(ingress, "UnknownClass", ingress_class=named, known=NAMES.ingress_class)
            return
        wanted = sorted((a for n in nodes if (a := _address(annotation(n, NAMES.ann_ingress)))), key=str)
        if wanted:
            self._told.discard(uid_of(ingress))
        elif nodes:
            self._warn(ingress, "NoListener")
        if ((status_of(ingress).get("loadBalancer") or {}).get("ingress") or []) == wanted:
            return
        patch: Obj = {
            "metadata": {"uid": uid_of(ingress)},
            "status": {"loadBalancer": {"ingress": wanted}},
        }
        try:
            await self._client.patch("Ingress", key[1], patch, key[0], subresource="status")
        except ApiError as error:
            if not error.is_outdated:  # else the watch brings it back here
                raise

    def _warn(self, ingress: Obj, why: EventName, **fields: object) -> None:
        """Says once why no request comes to an Ingress."""
        if uid_of(ingress) not in self._told:
            self._told.add(uid_of(ingress))
            self._events.event(ingress, why, **fields)


def _comes_or_goes(kind: str, obj: Obj, old: Obj | None) -> bool:
    return kind == "DELETED" or old is None or uid_of(old) != uid_of(obj)


def _life(node: Obj) -> tuple[object, ...]:
    """Returns what changes when the node's kubelet restarts, or listens elsewhere."""
    status = status_of(node)
    info = status.get("nodeInfo") or {}
    return (
        node["metadata"].get("uid"),
        info.get("bootID"),
        status.get("daemonEndpoints"),
        status.get("addresses"),
        annotation(node, NAMES.ann_ingress),
    )


def _address(listener: str | None) -> Obj | None:
    """Returns "127.0.0.1:8080" as an entry of status.loadBalancer.ingress."""
    if not listener:
        return None
    host, _, port = listener.rpartition(":")
    return (
        {"ip": host.strip("[]"), "ports": [{"port": int(port), "protocol": "TCP"}]}
        if port.isdigit()
        else None
    )


class _Sender:
    """Sends the table to one node: when it has changed, every `routes_push_ms`, and again after a failure."""

    def __init__(
        self,
        client: ApiClient,
        node: str,
        life: tuple[object, ...],
        limits: Limits,
        table: Callable[[], bytes],
        tasks: Tasks,
        tell: Callable[[str, str], Awaitable[None]],
        ports: NodePorts,
        closed_table: Callable[[], bytes],
        report_refusal: Callable[[str], None],
    ) -> None:
        self.life = life
        self._client = client
        self._node = node
        self._table = table
        self._closed_table = closed_table
        self._report_refusal = report_refusal
        self._accepted = b""
        self._is_too_large = False
        self._ports = ports
        self._push_s = virtual_time.stretched(limits.routes_push_ms / 1000)
        self._tell = tell
        self._cause = ""
        self._retry_s = limits.node_port_retry_ms / 1000
        self._wanted = self._sent = ""
        self._offered = asyncio.Event()
        self._task = tasks.spawn(self._run, name=f"routes to {node}")

    def offer(self, digest: str) -> None:
        """The table has this digest now. It is sent unless the node has it."""
        self._wanted = digest
        if digest != self._sent:
            self._offered.set()

    def stop(self) -> None:
        """Stops sending, since the node is gone or has restarted."""
        self._task.cancel()

    async def _run(self) -> None:
        await self._offered.wait()
        backoff, failures = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S), 0
        while True:
            self._offered.clear()
            wanted = self._wanted
            if not await self._push(failures):
                failures += 1
                if self._cause and failures >= _FAILURES_TOLD:
                    await self._tell(self._node, self._cause)
                await backoff.wait()
                continue
            backoff.reset()
            failures = 0
            await self._tell(self._node, "")
            self._sent = wanted
            if self._wanted != wanted:  # also when it went back, meanwhile, to what the node had before
                continue
            try:
                async with asyncio.timeout(self._retry_s if self._ports.waits else self._push_s):
                    await self._offered.wait()
            except TimeoutError:
                continue

    async def _push(self, failures: int) -> bool:
        """Sends the table, or else the closed one: an older table may leave open what is now closed or deleted."""
        table = self._table()
        if await self._put(table):
            self._accepted = table
            return True
        is_too_large = self._is_too_large
        stays_outdated = table != self._accepted and failures + 1 >= _FAILURES_TOLD
        if not (is_too_large or stays_outdated) or not await self._put(self._closed_table()):
            return False
        self._accepted = b""
        self._report_refusal(self._node)
        # The same table would be too large again, but another failure may pass.
        return is_too_large

    async def _put(self, table: bytes) -> bool:
        path = f"{resource_of('Node').object_path('', quote(self._node, safe=''), 'proxy')}/routes"
        headers = {"Content-Type": "application/json"}
        try:
            answer = await self._client.raw(
                "PUT", path, headers=headers, body=table, timeout_s=_PUSH_TIMEOUT_S
            )
            async with answer:
                # A kubelet without listeners has no such path, and needs no table.
                ports: Obj = {}
                if answer.status != HTTPStatus.NOT_FOUND:
                    await self._client.check(answer)
                    ports = orjson.loads(await answer.read()).get("nodePorts") or {}
                self._ports.answered(self._node, ports)
                self._cause = ""
        except (ApiError, OSError, ValueError) as error:
            self._is_too_large = (
                isinstance(error, ApiError) and error.code == HTTPStatus.REQUEST_ENTITY_TOO_LARGE
            )
            answered = isinstance(error, ApiError) and error.code not in _SILENCE
            self._cause = "" if answered else str(error) or type(error).__name__
            _LOG.info("cannot send the route table to node %s: %s", self._node, str(error) or "no response")
            return False
        return True
