"""The few properties of a Pod that computed kinds depend on. Most changes of a pod do not affect them."""

import ipaddress
from dataclasses import dataclass

from kube32.model.objects import Obj

_ENDED = ("Succeeded", "Failed")


@dataclass(frozen=True, slots=True)
class PodFacts:
    """The properties of one pod.

    `ports` are the (name, protocol, number) of its containers' ports. `ready_at` is when the pod became Ready.
    `family` is "IPv4" or "IPv6"; an address that is neither is ignored.
    """

    namespace: str
    name: str
    uid: str
    labels: dict[str, str]
    owner: str
    ip: str
    family: str
    node: str
    hostname: str
    subdomain: str
    ports: tuple[tuple[str, str, int], ...]
    ready: bool
    ready_at: str
    deleting: bool
    ended: bool

    @classmethod
    def of(cls, pod: Obj) -> "PodFacts":
        """Extracts the facts from a stored pod."""
        metadata, spec, status = pod["metadata"], pod.get("spec") or {}, pod.get("status") or {}
        ready: Obj = next((c for c in status.get("conditions") or () if c.get("type") == "Ready"), {})
        is_ready = ready.get("status") == "True"
        family = _family(status.get("podIP") or "")
        return cls(
            namespace=metadata.get("namespace", ""),
            name=metadata["name"],
            uid=metadata.get("uid", ""),
            labels=metadata.get("labels") or {},
            owner=next((o["uid"] for o in metadata.get("ownerReferences") or () if o.get("controller")), ""),
            ip=status["podIP"] if family else "",
            family=family,
            node=spec.get("nodeName") or "",
            hostname=spec.get("hostname") or "",
            subdomain=spec.get("subdomain") or "",
            ports=tuple(
                (p.get("name", ""), p.get("protocol", "TCP"), p.get("containerPort", 0))
                for c in spec.get("containers") or ()
                for p in c.get("ports") or ()
            ),
            ready=is_ready,
            ready_at=str(ready.get("lastTransitionTime") or "") if is_ready else "",
            deleting=bool(metadata.get("deletionTimestamp")),
            ended=status.get("phase") in _ENDED,
        )

    def selected_by(self, selector: dict[str, str] | None) -> bool:
        """Whether a Service with this selector selects the pod. An empty selector selects nothing."""
        if not selector:
            return False
        labels = self.labels
        return all(labels.get(key) == value for key, value in selector.items())


def _family(ip: str) -> str:
    try:
        return f"IPv{ipaddress.ip_address(ip).version}"
    except ValueError:
        return ""
