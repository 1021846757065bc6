"""What the scheduler needs to know about claims: what is wrong with them, and where they are. Also binds them."""

from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.contract import NAMES, text
from kube32.controllers.claims.facts import (
    claims_of,
    class_of,
    holder_of,
    is_bound,
    owned_by,
    volume_name,
)
from kube32.model.objects import Obj, is_deleting, key_of, name_of, namespace_of, spec_of

_KIND = "PersistentVolumeClaim"


class ClaimBinding:
    """Binds claims to nodes. `claims` watches the claims, `classes` StorageClasses; None: there are none."""

    def __init__(
        self, client: ApiClient, claims: Informer, classes: Informer | None, events: EventRecorder
    ) -> None:
        self._client = client
        self._classes = classes
        self._claims = claims
        self._events = events

    def storage_class(self, claim: Obj) -> Obj | None:
        """Returns the StorageClass that the claim names, None if there is none."""
        name = class_of(claim)
        return self._classes.get("", name) if self._classes is not None and name else None

    def is_ours(self, claim: Obj) -> bool:
        """Whether the claim is for storage on nodes: its class says so, or it names none."""
        found = self.storage_class(claim)
        if found is not None:
            return bool(found.get("provisioner") == NAMES.storage_provisioner)
        return class_of(claim) in (None, NAMES.storage_class)

    def problem(self, pod: Obj) -> str:
        """Returns why the pod's claims keep it from every node, in the scheduler's words; "" if they do not."""
        for use in claims_of(pod):
            claim = self._claims.get(namespace_of(pod), use.name)
            if claim is None:
                words = text.scheduling
                missing = words.claim_missing if use.template is None else words.claim_ephemeral
                return missing(claim=use.name)
            if use.template is not None and not owned_by(claim, pod):
                return text.scheduling.claim_not_owned(claim=use.name, pod=name_of(pod))
            if is_deleting(claim):
                return text.scheduling.claim_deleting(claim=use.name)
            if not is_bound(claim) and not self._can_be_bound(claim):
                return text.scheduling.claim_unbound()
        return ""

    def are_made(self, pod: Obj) -> bool:
        """Whether claims of the pod are missing which the control plane makes for it."""
        return any(self._claims.get(namespace_of(pod), use.name) is None for use in claims_of(pod))

    def nodes(self, pod: Obj) -> set[str]:
        """Returns the nodes that hold claims of the pod."""
        namespace = namespace_of(pod)
        found = (self._claims.get(namespace, use.name) for use in claims_of(pod))
        return {holder_of(claim) for claim in found if claim is not None and holder_of(claim)}

    async def bind(self, pod: Obj, node: str) -> None:
        """Binds the pod's unbound claims to the node. Raises ApiError (conflict) if another node has one of them."""
        namespace = namespace_of(pod)
        for use in claims_of(pod):
            claim = self._claims.get(namespace, use.name)
            if claim is not None and not is_bound(claim) and self._can_be_bound(claim):
                await self._bind(claim, node)

    async def _bind(self, seen: Obj, node: str) -> None:
        namespace, name = key_of(seen)
        claim = await self._client.get(_KIND, name, namespace)
        if holder_of(claim) not in ("", node):
            cause = text.workloads.claim_elsewhere(namespace=namespace, name=name, node=holder_of(claim))
            raise ApiError(HTTPStatus.CONFLICT, "Conflict", cause)
        meta, volume = claim["metadata"], volume_name(claim, node)
        # The node comes first: if the rest fails, the next try finds the same node.
        chosen = {
            "metadata": {
                "uid": meta["uid"],
                "resourceVersion": meta["resourceVersion"],
                "annotations": {NAMES.ann_selected_node: node},
            },
            "spec": {"volumeName": volume, "storageClassName": class_of(claim) or NAMES.storage_class},
        }
        await self._client.patch(_KIND, name, chosen, namespace)
        bound = {
            "phase": "Bound",
            "accessModes": spec_of(claim).get("accessModes") or [],
            "capacity": (spec_of(claim).get("resources") or {}).get("requests") or {},
        }
        patch = {"metadata": {"uid": meta["uid"]}, "status": bound}
        await self._client.patch(_KIND, name, patch, namespace, subresource="status")
        self._events.event(claim, "ProvisioningSucceeded", volume=volume)

    def _can_be_bound(self, claim: Obj) -> bool:
        """Whether we may bind the claim. If a user named a volume, that volume is not ours to make."""
        named = spec_of(claim).get("volumeName")
        chosen = holder_of(claim)
        return self.is_ours(claim) and (not named or (bool(chosen) and named == volume_name(claim, chosen)))
