"""Makes the ConfigMap of a rules file the owner of its pod, and replaces the pod when it is deleted.

A finalizer keeps the deleted pod, with its program and module, until one write replaces it.
"""

from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    is_deleting,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kube32.model.rule_sets import LABEL, awaits_restart, is_rules_pod


class RulesController:
    """`summaries` watches the ConfigMaps that have the label of rules."""

    def __init__(self, client: ApiClient, pods: Informer, summaries: Informer, events: EventRecorder) -> None:
        self._client = client
        self._pods = pods
        self._events = events
        self._queue: WorkQueue[Key] = WorkQueue()
        pods.subscribe(self._on_change)
        summaries.subscribe(self._on_change)

    def _on_change(self, kind: str, obj: Obj, old: Obj | None) -> None:
        if LABEL in labels_of(obj) or LABEL in labels_of(old or {}) or is_rules_pod(obj):
            self._queue.add(key_of(obj))

    async def run(self) -> None:
        """Reconciles until cancelled."""
        await self._queue.run(self._sync)

    async def _sync(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not (is_rules_pod(pod) or annotation(pod, NAMES.ann_rules_spec)):
            return
        # Not from the watch: kube32-cli changes the ConfigMap just before it deletes a pod for good.
        owner = await self._client.find("ConfigMap", key[1], key[0])
        metadata, reference = pod["metadata"], controller_of(pod)
        finalizers = [name for name in metadata.get("finalizers") or () if name != NAMES.finalizer_rules]
        if owner is None or not _owns(owner, pod) or await self._ends_with_namespace(pod):
            if is_rules_pod(pod):
                await self._update(pod, finalizers=finalizers)
        elif is_deleting(pod) and not is_rules_pod(pod):
            return
        elif not is_rules_pod(pod) or (reference or {}).get("uid") != uid_of(owner):
            others = [each for each in metadata.get("ownerReferences") or () if each != reference]
            own = {"apiVersion": "v1", "kind": "ConfigMap", "name": name_of(owner), "uid": uid_of(owner)}
            references = [*others, own | {"controller": True}]
            await self._update(
                pod, finalizers=[*finalizers, NAMES.finalizer_rules], ownerReferences=references
            )
        elif awaits_restart(pod):
            await Replacements(self._client).replace(pod, "", restore_from=None)
            self._events.event(owner, "RulesRestarted", pod=name_of(pod))

    async def _ends_with_namespace(self, pod: Obj) -> bool:
        """A namespace that is being deleted waits for its pods before it deletes their ConfigMaps."""
        return is_deleting(pod) and is_deleting(await self._client.get("Namespace", namespace_of(pod)))

    async def _update(self, pod: Obj, **metadata: object) -> None:
        await self._client.update("Pod", pod | {"metadata": pod["metadata"] | metadata})


def _owns(summary: Obj, pod: Obj) -> bool:
    spec = annotation(pod, NAMES.ann_rules_spec)
    return (
        bool(spec)
        and spec == (summary.get("data") or {}).get(NAMES.rules_spec_key)
        and LABEL in labels_of(summary)
        and not is_deleting(summary)
        and (controller_of(pod) or summary).get("kind") == "ConfigMap"
    )
