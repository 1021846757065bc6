"""Copies whose Kubernetes pod is gone.

Kubernetes deletes the pods of a deleted Node, and some cloud providers delete a Node during an outage. Such copies
keep running with the label `names.ORPHAN`, until a pod with the same template takes them over.
"""

import asyncio
import logging

from kube32.bridge import names, translate
from kube32.bridge.clusters import Clusters
from kube32.bridge.configs import Configs
from kube32.client.api import ApiError
from kube32.client.queue import NotYet, WorkQueue
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    condition,
    is_deleting,
    is_finished,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)

_LOG = logging.getLogger(__name__)
# How long a workload's copy waits for a replacement pod. A Job's back-off reaches six minutes.
_REPLACEMENT_S = 600.0
# How long Kubernetes may still be deleting pods after their Node has returned.
_COLLECTION_S = 120.0
# How long a pod that the site cannot schedule keeps its capacity from a replacement. It limits the rejection rate.
_REJECTION_S = 10.0


def _is_collected(pod: Obj) -> bool:
    """Whether Kubernetes is deleting the pod because its Node does not exist."""
    return (condition(pod, "DisruptionTarget") or {}).get("reason") == "DeletionByPodGC"


def is_copy_of(copy: Obj, pod: Obj | None) -> bool:
    """Whether the copy runs for this pod, and Kubernetes has not given the pod up."""
    return pod is not None and annotation(copy, names.UID) == uid_of(pod) and not _is_collected(pod)


def _is_live(pod: Obj) -> bool:
    return not is_finished(pod) and not is_deleting(pod)


async def keep_all(clusters: Clusters) -> None:
    """Labels all copies. This precedes the Node's creation, which removes the evidence that it was deleted."""
    for copy in (await clusters.site.list("Pod", label_selector=clusters.site_owner.selector)).items:
        try:
            await _keep(clusters, copy)
        except ApiError as error:
            if not error.is_not_found:
                raise


async def _keep(clusters: Clusters, copy: Obj) -> None:
    if _is_live(copy) and names.ORPHAN not in labels_of(copy):
        patch = {"metadata": {"labels": {names.ORPHAN: "true"}}}
        clusters.note(await clusters.site.patch("Pod", name_of(copy), patch, namespace_of(copy)))
        _LOG.warning("the Node was deleted; pod %s keeps running in the site", "/".join(key_of(copy)))


def _without_pod(clusters: Clusters) -> list[Obj]:
    return [
        copy
        for copy in clusters.site_pods.items.values()
        if names.ORPHAN in labels_of(copy)
        and clusters.site_owner.owns(copy)
        and _is_live(copy)
        and not is_copy_of(copy, clusters.pods.items.get(names.pod_key(copy)))
    ]


async def uncounted(clusters: Clusters) -> set[Key]:
    """The copies of bare pods whose capacity Kubernetes must not offer, because no replacement needs it."""
    found = set()
    for copy in _without_pod(clusters):
        if not translate.template_of_copy(copy).get("controller"):
            namespace, name = names.pod_key(copy)
            pod = await clusters.upstream.find("Pod", name, namespace)
            if pod is None or not _is_live(pod) or node_of(pod) not in ("", clusters.name):
                found.add(key_of(copy))
    return found


class Orphans:
    """Decides for the pod controller, whose `queue` it uses for timeouts. Methods raise ApiError, NotYet or OSError."""

    def __init__(self, clusters: Clusters, configs: Configs, queue: WorkQueue[Key]) -> None:
        self._clusters = clusters
        self._configs = configs
        self._queue = queue
        self._since: dict[Key, float] = {}
        self._unschedulable_since: dict[Key, float] = {}
        self._choosing = asyncio.Lock()

    def forget(self, key: Key) -> None:
        """The pod has no copy any more."""
        self._since.pop(key, None)

    async def displaced_by(self, pod: Obj, copy: Obj) -> str:
        """Returns the name of a waiting replacement that needs the capacity which Kubernetes has given to this pod.

        Only a pod that has never started, and that the site cannot schedule, is displaced.
        """
        key, now = key_of(pod), asyncio.get_running_loop().time()
        is_stuck = (condition(copy, "PodScheduled") or {}).get("status") == "False" and _is_live(pod)
        is_new = status_of(pod).get("phase") == "Pending"
        if not (is_stuck and is_new and (kept := _without_pod(self._clusters))):
            self._unschedulable_since.pop(key, None)
            return ""
        left = self._unschedulable_since.setdefault(key, now) + _REJECTION_S - now
        self._queue.add_after(key, max(left, 1) if left > 0 else _REJECTION_S)
        if left > 0:
            return ""
        templates = [translate.template_of_copy(one) for one in kept]
        for namespace in sorted({names.pod_key(one)[0] for one in kept}):
            unbound = await self._clusters.upstream.list("Pod", namespace, field_selector="spec.nodeName=")
            for other in unbound.items:
                # The successor of a pod with a higher priority would win the capacity again each time.
                can_win = spec_of(other).get("priority", 0) >= spec_of(pod).get("priority", 0)
                if can_win and _is_live(other) and translate.template_of(other) in templates:
                    del self._unschedulable_since[key]
                    return "/".join(key_of(other))
        return ""

    async def is_obsolete(self, copy: Obj, successor: Obj | None) -> bool:
        """Whether to delete a copy whose pod the watch lacks. `successor` has its name, and may take it over."""
        if not await self._is_kept(copy):
            return True
        if successor is not None and _is_live(successor):
            return not await self.take_over(successor)
        template = translate.template_of_copy(copy)
        # Only the user can replace a bare pod, at any time.
        if not template.get("controller") or not self._has_waited(names.pod_key(copy), _REPLACEMENT_S):
            return False
        namespace = names.pod_key(copy)[0]
        unbound = await self._clusters.upstream.list("Pod", namespace, field_selector="spec.nodeName=")
        waiting = (*unbound.items, *(pod for pod in self._clusters.pods.items.values() if self._is_new(pod)))
        if any(_is_live(pod) and translate.template_of(pod) == template for pod in waiting):
            self._queue.add_after(names.pod_key(copy), _REPLACEMENT_S)
            return False
        _LOG.warning("deleting pod %s: no replacement has taken it over", "/".join(key_of(copy)))
        return True

    def _is_new(self, pod: Obj) -> bool:
        return self._clusters.copy_of(key_of(pod)) is None

    async def take_over(self, pod: Obj) -> bool:
        """Gives a new pod a kept copy with its template. Returns False if there is none."""
        if not self._candidates(pod):
            return False
        async with self._choosing:
            for copy in self._candidates(pod):
                if await self._is_kept(copy):
                    await self._assign(copy, pod)
                    return True
        return False

    def _candidates(self, pod: Obj) -> list[Obj]:
        clusters = self._clusters
        # A copy with the pod's name leaves no place for another.
        named = clusters.copy_of(key_of(pod))
        return [
            copy
            for copy in ([named] if named else clusters.copies_in(namespace_of(pod)))
            if _is_live(copy)
            and not is_copy_of(copy, clusters.pods.items.get(names.pod_key(copy)))
            and translate.template_of_copy(copy) == translate.template_of(pod)
        ]

    async def _assign(self, copy: Obj, pod: Obj) -> None:
        former = names.pod_key(copy)
        self._configs.share(former, key_of(pod))
        annotations = {names.UID: uid_of(pod), names.POD: name_of(pod)}
        await self._clusters.change_copy(copy, {"labels": {names.ORPHAN: None}, "annotations": annotations})
        self.forget(former)
        message = f"took over the running pod {name_of(copy)} after the site's Node was deleted"
        self._clusters.record(pod, "TookOver", message, "Normal")

    async def release(self, copy: Obj) -> None:
        """Removes the label from a copy whose pod has outlived the Node's deletion."""
        clusters, key = self._clusters, names.pod_key(copy)
        if names.ORPHAN not in labels_of(copy):
            self.forget(key)
            return
        if not self._has_waited(key, _COLLECTION_S):
            return
        if await clusters.upstream.find("Node", clusters.name) is None:
            raise NotYet(f'waiting for the bridge to recreate the deleted Node "{clusters.name}"')
        if is_copy_of(copy, await clusters.upstream.find("Pod", key[1], key[0])):
            await clusters.change_copy(copy, {"labels": {names.ORPHAN: None}})

    async def _is_kept(self, copy: Obj) -> bool:
        """Confirms that the copy's pod is gone. Returns whether that is because the Node was deleted."""
        clusters, key = self._clusters, names.pod_key(copy)
        pod = await clusters.upstream.find("Pod", key[1], key[0])
        if is_copy_of(copy, pod):
            raise NotYet("the pod exists in Kubernetes, but the bridge's watch has not reported it yet")
        await clusters.check_upstream()
        if not _is_live(copy):
            return False  # its Job may have counted it, and must not count it again
        if (pod and _is_collected(pod)) or await clusters.upstream.find("Node", clusters.name) is None:
            await _keep(clusters, copy)
        if (newest := clusters.copy_of(key)) is None:
            raise NotYet("the pod's copy in the site was deleted or reassigned during the check")
        return names.ORPHAN in labels_of(newest)

    def _has_waited(self, key: Key, seconds: float) -> bool:
        now = asyncio.get_running_loop().time()
        left = self._since.setdefault(key, now) + seconds - now
        if left > 0:
            self._queue.add_after(key, max(left, 1))
        return left <= 0
