"""Says in a Service's conditions and events when another program has its NodePort, and when the port is free again.

Nodes say with each answer to the route table which ports they could open. Several nodes may share an address, as on one
laptop: there one of them has the port, and the others find it taken.
"""

from collections import defaultdict

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import text
from kube32.formats.times import now_rfc3339
from kube32.model.objects import Key, Obj, condition, is_true, key_of, spec_of, status_of, uid_of

_CONDITION = "NodePortsOpen"
# NodePort and address.
Place = tuple[int, str]


class NodePorts:
    """Knows the ports of each node by its last answer."""

    def __init__(self, client: ApiClient, services: Informer, nodes: Informer, events: EventRecorder) -> None:
        self._client = client
        self._services = services
        self._nodes = nodes
        self._events = events
        self._answers: dict[str, Obj] = {}
        self._queue: WorkQueue[Key] = WorkQueue()
        self.waits = False
        """Whether a port belongs to another program, so that it is worth asking again soon."""
        services.subscribe(self._on_service)

    def _on_service(self, kind: str, service: Obj, old: Obj | None) -> None:
        if kind != "DELETED" and _is_reported_on(service):
            self._queue.add(key_of(service))

    def answered(self, node: str, ports: Obj) -> None:
        """Takes what a node says of its ports: `open`, and `taken` with the causes; {} if it has no listeners."""
        if self._answers.get(node) != ports:
            self._answers[node] = ports
            self._look()

    def gone(self, node: str) -> None:
        """The node is not Ready any more."""
        if self._answers.pop(node, None) is not None:
            self._look()

    def _look(self) -> None:
        taken, _ = self._state()
        self.waits = bool(taken)
        for key, service in self._services.items.items():
            if _is_reported_on(service):
                self._queue.add(key)

    async def run(self) -> None:
        """Writes conditions and events until cancelled."""
        await self._queue.run(self._tell)

    def _state(self) -> tuple[set[Place], set[Place]]:
        """Returns where other programs have a port, and where a node of ours has it."""
        at: defaultdict[str, list[Obj | None]] = defaultdict(list)
        for name, node in ((key[1], node) for key, node in self._nodes.items.items()):
            if is_true(node, "Ready"):
                at[_address(node)].append(self._answers.get(name))
        taken, opened = set[Place](), set[Place]()
        for address, answers in at.items():
            here = {(port, address) for answer in answers for port in (answer or {}).get("open") or ()}
            opened |= here
            if None not in answers:  # else the node that has the port may not have said so yet
                refused = {int(port) for answer in answers for port in (answer or {}).get("taken") or ()}
                taken |= {(port, address) for port in refused} - here
        return taken, opened

    async def _tell(self, key: Key) -> None:
        service = self._services.get(*key)
        if service is None:
            return
        ports, (taken, opened) = _node_ports(service), self._state()
        lost = sorted(place for place in taken if place[0] in ports)
        before = condition(service, _CONDITION)
        if lost:
            message = "; ".join(text.routes.taken(port=port, address=address) for port, address in lost)
            if await self._write(service, before, "False", "PortTaken", message):
                self._events.event(service, "NodePortTaken", cause=message)
        elif before is not None and before.get("status") == "False":
            found = sorted(place for place in opened if place[0] in ports)
            if found or not ports:
                message = "; ".join(text.routes.opened(port=port, address=address) for port, address in found)
                await self._write(service, before, "True", "PortOpen", message)
                if message:
                    self._events.event(service, "NodePortOpen", cause=message)

    async def _write(self, service: Obj, before: Obj | None, status: str, reason: str, message: str) -> bool:
        """Sets the condition. Returns whether it said something else before."""
        old = before or {}
        if (old.get("status"), old.get("message")) == (status, message):
            return False
        since = old.get("lastTransitionTime") if old.get("status") == status else None
        row = {
            "type": _CONDITION,
            "status": status,
            "reason": reason,
            "message": message,
            "lastTransitionTime": since or now_rfc3339(),
        }
        namespace, name = key_of(service)
        patch = {"metadata": {"uid": uid_of(service)}, "status": {"conditions": [row]}}
        try:
            await self._client.patch(
                "Service", name, patch, namespace, subresource="status", type="strategic"
            )
        except ApiError as error:
            if not error.is_outdated:  # else the watch brings it back here
                raise
            return False
        return True


def _is_reported_on(service: Obj) -> bool:
    return bool(_node_ports(service)) or condition(service, _CONDITION) is not None


def _node_ports(service: Obj) -> set[int]:
    return {port["nodePort"] for port in spec_of(service).get("ports") or [] if port.get("nodePort")}


def _address(node: Obj) -> str:
    rows = status_of(node).get("addresses") or []
    return next((str(row.get("address")) for row in rows if row.get("type") == "InternalIP"), "")
