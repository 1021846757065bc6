"""What a claim says: its class, whether it is bound, which node holds it, and which pods use it. Pure."""

from collections.abc import Iterator
from dataclasses import dataclass

from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, is_finished, name_of, node_of, spec_of, status_of, uid_of

# Nothing measures it: a claim may use what its node has.
_MADE_SIZE = "1Gi"


@dataclass(frozen=True, slots=True)
class ClaimUse:
    """A claim that a pod names. `template` is the spec of the claim that an ephemeral volume creates."""

    name: str
    template: Obj | None = None


def claims_of(pod: Obj) -> Iterator[ClaimUse]:
    """Yields the claims that the pod's volumes name."""
    for volume in spec_of(pod).get("volumes") or []:
        claim, ephemeral = volume.get("persistentVolumeClaim"), volume.get("ephemeral")
        if claim is not None:
            yield ClaimUse(str(claim.get("claimName") or ""))
        elif ephemeral is not None:
            template = ephemeral.get("volumeClaimTemplate") or {}
            yield ClaimUse(f"{name_of(pod)}-{volume.get('name', '')}", template)


def made_for(user: str, namespace: str, name: str) -> Obj:
    """The claim for a pod or workload that names one without a manifest."""
    meta = {"name": name, "namespace": namespace, "annotations": {NAMES.ann_made_for: user}}
    spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": _MADE_SIZE}}}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta, "spec": spec}


def uses(pod: Obj, claim: str) -> bool:
    """Whether the pod is bound to a node, has not ended, and uses the claim. Then the claim has to stay."""
    return bool(node_of(pod)) and not is_finished(pod) and any(u.name == claim for u in claims_of(pod))


def is_bound(claim: Obj) -> bool:
    """Whether a node holds the claim."""
    return status_of(claim).get("phase") == "Bound"


def class_of(claim: Obj) -> str | None:
    """Returns the name of the claim's StorageClass; "" if it wants none, None if it says nothing."""
    name = spec_of(claim).get("storageClassName")
    return None if name is None else str(name)


def holder_of(claim: Obj) -> str:
    """Returns the node that holds the claim or was chosen for it, "" if there is none yet."""
    return annotation(claim, NAMES.ann_selected_node) or ""


def volume_name(claim: Obj, node: str) -> str:
    """Returns the name of the claim's volume on the node."""
    return f"{node}-pvc-{uid_of(claim)}"


def owned_by(claim: Obj, pod: Obj) -> bool:
    """Whether the claim was created for this pod."""
    return any(r.get("uid") == uid_of(pod) for r in claim["metadata"].get("ownerReferences") or ())
