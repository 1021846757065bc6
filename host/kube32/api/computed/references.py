"""What computed objects share: stable uids, references to their owner and pods, and the order of endpoints."""

import uuid

from kube32.api.computed.facts import PodFacts
from kube32.contract import resource_of
from kube32.model.objects import Obj


def derived_uid(kind: str, uid: str) -> str:
    """Derives the uid of a computed object from its source's uid, so that it is always the same."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, f"kube32.io/{kind}/{uid}"))


def owned_by(kind: str, owner: Obj) -> list[Obj]:
    """Returns the ownerReferences of an object that is computed from `owner`."""
    metadata = owner["metadata"]
    return [
        {
            "apiVersion": resource_of(kind).api_version,
            "kind": kind,
            "name": metadata["name"],
            "uid": metadata["uid"],
            "controller": True,
            "blockOwnerDeletion": True,
        }
    ]


def reference(pod: PodFacts) -> Obj:
    """Returns the targetRef of an endpoint."""
    return {"kind": "Pod", "namespace": pod.namespace, "name": pod.name, "uid": pod.uid}


def in_order(pod: PodFacts) -> tuple[str, str]:
    """The sort key of endpoints, as in Kubernetes."""
    return pod.ip, pod.uid


def hostname(service: Obj, pod: PodFacts) -> str:
    """The pod's hostname in DNS, if its subdomain is this Service. Otherwise ""."""
    return pod.hostname if pod.subdomain == service["metadata"]["name"] else ""
