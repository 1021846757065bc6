"""Pods and nodes without a kubelet. The scenario writes their status, so it decides what controllers see, and when."""

import asyncio
from collections.abc import Callable
from typing import Any

from kube32.conformance.nodes import require_node_slots
from kube32.conformance.session import STRATEGIC, Session, manifest
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj, condition, is_deleting, labels_of, name_of

IMAGE = f"{NAMES.image_prefix}conformance-absent"
_LEASES = resource_of("Lease").collection_path(NAMES.lease_namespace)
_RENEWAL_S = 2


def template(app: str, container: Obj | None = None, **spec: Any) -> Obj:
    """A pod that no scheduler binds, with the label app."""
    containers = [{"name": "main", "image": IMAGE, **(container or {})}]
    return {
        "metadata": {"labels": {"app": app}},
        "spec": {"schedulerName": "example", "containers": containers, **spec},
    }


async def create_pod(s: Session, name: str, metadata: Obj | None = None, **options: Any) -> Any:
    """`options` are those of `template`."""
    pod = template(name, **options)
    return await s.create("Pod", name, metadata=pod["metadata"] | (metadata or {}), spec=pod["spec"])


async def set_status(s: Session, pod: Obj | str, **status: Any) -> Any:
    name = pod if isinstance(pod, str) else name_of(pod)
    return await s.call("PATCH", s.path("Pod", name, "status"), {"status": status}, STRATEGIC)


async def set_ready(s: Session, pod: Obj | str, *, restarts: int = 0) -> Any:
    container = {
        "name": "main",
        "containerID": "wasm://1",
        "restartCount": restarts,
        "state": {"running": {}},
    }
    conditions = [{"type": "Ready", "status": "True"}]
    return await set_status(s, pod, phase="Running", conditions=conditions, containerStatuses=[container])


async def set_exited(s: Session, pod: Obj | str, code: int, **status: Any) -> Any:
    container = {"name": "main", "state": {"terminated": {"exitCode": code}}}
    return await set_status(
        s, pod, phase="Failed" if code else "Succeeded", containerStatuses=[container], **status
    )


async def active_pods(s: Session, app: str, count: int, holds: Callable[[Any], Any] = lambda _: True) -> Any:
    """Waits until an app has this many pods that have not ended, and `holds` is true of them. Sorts them by name."""

    async def read() -> list[Obj]:
        query = f"?labelSelector=app={app}&fieldSelector=status.phase!=Failed,status.phase!=Succeeded"
        return [pod for pod in await s.items("Pod", query) if not is_deleting(pod)]

    return await s.until(
        f"{count} active pods of {app}", read, lambda found: len(found) == count and holds(found)
    )


def with_label(found: list[Obj], key: str, value: str) -> list[Obj]:
    return [pod for pod in found if labels_of(pod).get(key) == value]


async def has_condition(s: Session, kind: str, name: str, type_: str, reason: str) -> Any:
    """Waits for a condition with this reason, and returns it."""
    what = f"to have the condition {type_} with the reason {reason}"
    found = await s.wait(kind, name, what, lambda obj: (condition(obj, type_) or {})["reason"] == reason)
    return condition(found, type_)


def hold(s: Session, kind: str, name: str) -> list[str]:
    """Finalizers for an object, which are removed after the scenario."""
    s.undo_with("PATCH", s.path(kind, name), {"metadata": {"finalizers": None}})
    return ["example.com/hold"]


def tolerations(s: Session) -> list[Obj]:
    """Lets the scheduler bind a pod to a StandIn, which the control plane cannot reach."""
    return [{"key": key, "operator": "Exists"} for key in (s.settings.run, NAMES.taint_network_unavailable)]


class StandIn:
    """A Ready Node with the label conformance=NAMESPACE. Its taint keeps the user's pods away."""

    def __init__(self, s: Session, title: str) -> None:
        self.name = f"{s.namespace}-{title}"
        self._s = s
        self._renewals: asyncio.Task[None] | None = None

    async def register(self, metadata: Obj | None = None, **status: Any) -> None:
        """It is removed after the scenario, with all pods of the namespace."""
        s, metadata = self._s, metadata or {}
        labels = {
            "conformance": s.namespace,
            "kubernetes.io/hostname": self.name,
            **metadata.get("labels", {}),
        }
        s.undo_with("DELETE", f"{_LEASES}/{self.name}")
        await s.create(
            "Node",
            self.name,
            metadata={**metadata, "labels": labels},
            spec={"taints": [{"key": s.settings.run, "effect": "NoSchedule"}]},
            status={
                "allocatable": {"cpu": "1", "memory": "1Mi", "pods": "8", NAMES.resource_hardware_ipc: "8"},
                "conditions": [{"type": "Ready", "status": "True"}],
                **status,
            },
        )
        s.undo_with("DELETE", f"{s.path('Pod')}?gracePeriodSeconds=0")
        s.cleanup.push_async_callback(self.fall_silent)
        self._renewals = asyncio.create_task(self._renew())

    async def fall_silent(self) -> None:
        """Stops renewing its Lease."""
        if self._renewals is not None:
            self._renewals.cancel()
            await asyncio.gather(self._renewals, return_exceptions=True)

    async def set_taint(self, taint: Obj | None) -> None:
        """Replaces the scenario's additional taint. The control plane restores its own."""
        own = {"key": self._s.settings.run, "effect": "NoSchedule"}
        await self._s.patch("Node", self.name, spec={"taints": [own, *([taint] if taint else [])]})

    async def _renew(self) -> None:
        number = 0
        while True:
            lease = manifest("Lease", self.name, spec={"leaseTransitions": (number := number + 1)})
            await self._s.send("PUT", f"{_LEASES}/{self.name}", lease)
            await asyncio.sleep(_RENEWAL_S)


async def stand_ins(s: Session, *titles: str, metadata: Obj | None = None) -> list[StandIn]:
    """Registers nodes, each with its title as the label zone. Raises Skipped."""
    require_node_slots(s, len(titles))
    found = [StandIn(s, title) for title in titles]
    for title, node in zip(titles, found, strict=True):
        await node.register({**(metadata or {}), "labels": {"zone": title}})
    return found
