"""Room on nodes that was promised to pods and is not yet taken in the API, so that it is promised only once."""

from kube32.client.informer import Informer
from kube32.controllers.load import Load
from kube32.model.objects import Key, Obj, key_of, node_of, uid_of


class Bookings:
    """What runs on each node, with what was promised. The scheduler and the Checkpoint controller share it."""

    def __init__(self, pods: Informer) -> None:
        self.load = Load()
        self.pods = pods
        # By ticket: the pod that was promised room, as it counts there.
        self._promised: dict[str, Obj] = {}
        pods.subscribe(self._on_pod)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if old is not None and uid_of(old) != uid_of(pod):
            self.load.remove(uid_of(old))
        if kind == "DELETED":
            self.load.remove(uid_of(pod))
            return
        self.load.put(pod)
        for ticket, promised in self._promised.items():
            if key_of(promised) == key_of(pod):
                self._count(ticket, promised)

    def book(self, pod: Obj, node: str) -> str:
        """Promises room on `node` to the pod until `release`. Returns a ticket.

        While the pod is seen there it counts as itself. A moving pod counts twice, at its source and at its target.
        """
        ticket = f"{uid_of(pod)}@{node}"
        self._promised[ticket] = {**pod, "spec": {**pod["spec"], "nodeName": node}, "status": {}}
        self._count(ticket, self._promised[ticket])
        return ticket

    def booked_on(self, node: str) -> set[Key]:
        """The pods that have a booking on the node."""
        return {key_of(pod) for pod in self._promised.values() if node_of(pod) == node}

    def _count(self, ticket: str, promised: Obj) -> None:
        seen = self.pods.get(*key_of(promised))
        if seen is not None and node_of(seen) == node_of(promised):
            self.load.remove(ticket)
        else:
            self.load.put(promised, ticket)

    def release(self, ticket: str) -> None:
        """Ends a promise, if it has not ended."""
        if self._promised.pop(ticket, None) is not None:
            self.load.remove(ticket)
