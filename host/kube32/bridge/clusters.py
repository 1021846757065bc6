"""The two clusters of a bridge, and the watches that its controllers share."""

from collections.abc import Sequence
from typing import Self

from kube32.bridge import names
from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.ownership import Owner
from kube32.client.status import Written
from kube32.console.errors import UserError
from kube32.contract import EventText, Resource
from kube32.model.objects import Key, Obj, annotation, key_of, uid_of


async def _identity(client: ApiClient) -> str:
    return uid_of(await client.get("Namespace", "kube-system"))


def _lean(obj: Obj) -> Obj:
    obj["metadata"].pop("managedFields", None)
    return obj


class Clusters:
    """Kubernetes (`upstream`) and the Kube32 cluster (`site`) that is its Node `name`."""

    def __init__(self, name: str, upstream: ApiClient, site: ApiClient, identities: Sequence[str]) -> None:
        self.name = name
        self.upstream = upstream
        self.site = site
        self.site_owner, self.upstream_owner = (
            Owner(f"the bridge of site {name}", {names.SITE: name, names.PEER: peer}) for peer in identities
        )
        self.events = EventRecorder(upstream, names.COMPONENT, name)
        self.informers: list[Informer] = []
        self.pods = self.watch(upstream, "Pod", fields=f"spec.nodeName={name}")
        self.site_pods = self.watch(site, "Pod")
        self._written = Written(site, "Pod")
        # The copies that have another name than their Kubernetes pod, by that pod.
        self._renamed: dict[Key, Key] = {}
        self.site_pods.subscribe(self._on_site_pod)

    @classmethod
    async def connect(cls, name: str, upstream: ApiClient, site: ApiClient) -> Self:
        """Identifies both clusters. Raises UserError, ApiError or OSError."""
        identities = await _identity(upstream), await _identity(site)
        if identities[0] == identities[1]:
            raise UserError(
                "--to names the current cluster; select the Kube32 site as the current cluster, "
                "and pass the Kubernetes cluster to --to",
                1,
            )
        return cls(name, upstream, site, identities)

    def watch(
        self, client: ApiClient, kind: str | Resource, *, fields: str = "", labels: str = ""
    ) -> Informer:
        """Returns an informer that runs as long as the bridge. It polls if a board has no watch left."""
        informer = Informer(
            client, kind, field_selector=fields, label_selector=labels, transform=_lean, poll_s=5
        )
        self.informers.append(informer)
        return informer

    def copy_of(self, key: Key) -> Obj | None:
        """Returns the bridge's copy of the Kubernetes pod of this name, as last seen or written."""
        seen = self.site_pods.items.get(self._renamed.get(key) or names.site_key(key))
        if seen is None or not self.site_owner.owns(seen):
            return None
        copy = self._written.newest(seen)
        return copy if names.pod_key(copy) == key else None

    def copies_in(self, namespace: str) -> list[Obj]:
        """Returns the copies of the pods of a Kubernetes namespace."""
        wanted = names.NAMESPACE_PREFIX + namespace
        return [
            self._written.newest(seen)
            for key, seen in self.site_pods.items.items()
            if key[0] == wanted and self.site_owner.owns(seen)
        ]

    async def change_copy(self, copy: Obj, metadata: Obj) -> None:
        """Patches a copy's metadata. Raises ApiError (a conflict) if the copy has changed since it was read."""
        self.note(await self._written.change(copy, {"metadata": metadata}))

    def note(self, copy: Obj) -> None:
        """Makes a written copy visible before the watch delivers it."""
        self._written.note(copy)
        self._on_site_pod("MODIFIED", copy, None)

    def _on_site_pod(self, change: str, copy: Obj, old: Obj | None) -> None:
        if old is not None and self._renamed.get(names.pod_key(old)) == key_of(old):
            del self._renamed[names.pod_key(old)]
        if change == "DELETED":
            self._written.forget(uid_of(copy))
        elif annotation(copy, names.POD) and self.site_owner.owns(copy):
            self._renamed[names.pod_key(copy)] = key_of(copy)

    async def check_upstream(self) -> None:
        """Raises ConnectionError if another cluster now answers, whose missing objects prove nothing."""
        if await _identity(self.upstream) != self.site_owner.labels[names.PEER]:
            raise ConnectionError(
                "the API server address in --to now belongs to a different Kubernetes cluster"
            )

    def record(self, obj: Obj, reason: str, message: str, kind: str = "Warning") -> None:
        """Records an Event about a Kubernetes object."""
        self.events.record(obj, EventText(reason, kind, "{message}"), message=message)
