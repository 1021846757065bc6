"""Makes `kubectl drain` wait for machines.

Drain waits until the pods that it evicted are gone. Each node with machines therefore has a placeholder pod, whose
finalizer is removed when the last machine has left. The pod need not run, so this works without a kubelet.
"""

from kairon.controller.view import View
from kairon.kinds.machine import holder_of, nodes_of
from kairon.kinds.tables import NAMES, phase_of
from kube32.client.finalizers import remove_finalizer
from kube32.client.objects import Key, Obj, name_of, spec_of, uid_of
from kube32.client.status import Written

_RESYNC_S = 30.0


class DrainGuards:
    """Keeps the placeholder pods."""

    def __init__(self, view: View) -> None:
        self._view = view

    async def reconcile(self, key: Key) -> float:
        """Reconciles all nodes. Returns the seconds until the next run."""
        client = self._view.client
        pods = await client.list("Pod", NAMES.drain_namespace, label_selector=NAMES.drain_guard)
        occupied = self._occupied()
        for pod in pods.items:
            if occupied.pop(spec_of(pod).get("nodeName", ""), None) is None:
                await client.delete("Pod", name_of(pod), NAMES.drain_namespace, uid=uid_of(pod), grace_s=0)
                deleted = await client.get("Pod", name_of(pod), NAMES.drain_namespace)
                await remove_finalizer(Written(client, "Pod"), deleted, NAMES.drain_guard)
        for node in occupied.values():
            pod = _placeholder(node, self._view.settings.pause_image)
            await client.create("Pod", pod, NAMES.drain_namespace)
        return _RESYNC_S

    def _occupied(self) -> dict[str, Obj]:
        view = self._view
        names = set(map(holder_of, view.machines()))
        names.update(node for m in view.migrations() if phase_of(m).active for node in nodes_of(m))
        return {name: node for (_, name), node in view.nodes.items.items() if name in names}


def _placeholder(node: Obj, image: str) -> Obj:
    # Drain demands --force for a pod without a controller.
    owner = {
        "apiVersion": "v1",
        "kind": "Node",
        "name": name_of(node),
        "uid": uid_of(node),
        "controller": True,
    }
    restricted = {
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "generateName": "machines-",
            "labels": {NAMES.drain_guard: "true"},
            "finalizers": [NAMES.drain_guard],
            "ownerReferences": [owner],
        },
        "spec": {
            "nodeName": name_of(node),
            "automountServiceAccountToken": False,
            "tolerations": [{"operator": "Exists"}],
            "containers": [{"name": "pause", "image": image, "securityContext": restricted}],
        },
    }
