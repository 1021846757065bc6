"""Copies the ConfigMaps and Secrets that pods use into the site, and keeps the copies current."""

import asyncio

from kube32.bridge import names
from kube32.bridge.clusters import Clusters
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.client.tasks import Tasks
from kube32.model.needs import config_names
from kube32.model.objects import Key, Obj, key_of, uid_of

_KINDS = ("ConfigMap", "Secret")
# A kind, and a key in Kubernetes.
_Config = tuple[str, Key]


def _content(obj: Obj) -> Obj:
    return {field: obj[field] for field in ("data", "binaryData") if obj.get(field)}


class Configs:
    """The controller. Like a kubelet, it watches each object by name, so it reads no other Secret."""

    def __init__(self, clusters: Clusters) -> None:
        self._clusters = clusters
        self._used: dict[Key, set[_Config]] = {}
        self._watches: dict[_Config, asyncio.Task[None]] = {}
        self._tasks = Tasks()
        self._queue: WorkQueue[_Config] = WorkQueue()
        self._writing = asyncio.Lock()

    async def run(self) -> None:
        """Works until cancelled. It starts with the copies that exist, whose pods may be gone."""
        clusters = self._clusters
        try:
            for copy in filter(clusters.site_owner.owns, clusters.site_pods.items.values()):
                self._use(copy)
            for kind in _KINDS:
                found = await clusters.site.list(
                    kind, label_selector=clusters.site_owner.selector, metadata_only=True
                )
                for obj in found.items:
                    self._queue.add((kind, names.upstream_key(key_of(obj))))
            await self._queue.run(self._sync)
        finally:
            await self._tasks.close()

    async def provide(self, copy: Obj) -> None:
        """Copies what a new pod uses. The site's kubelet reports what is missing. Raises ApiError."""
        for config in self._use(copy):
            await self._sync(config)

    def share(self, pod: Key, successor: Key) -> None:
        """Keeps what a pod uses for the pod that takes its copy over."""
        self._used[successor] = self._used.get(successor, set()) | self._used.get(pod, set())

    def release(self, pod: Key) -> None:
        """The pod has left the site."""
        self._drop(self._used.pop(pod, set()))

    def _drop(self, configs: set[_Config]) -> None:
        for config in configs:
            if not any(config in others for others in self._used.values()):
                self._watches.pop(config).cancel()
                self._queue.add(config)

    def _use(self, copy: Obj) -> set[_Config]:
        pod = names.pod_key(copy)
        used = {(kind, (pod[0], name)) for kind in _KINDS for name in config_names(copy, kind) if name}
        former, self._used[pod] = self._used.get(pod, set()), used
        self._drop(former - used)
        for config in used - self._watches.keys():
            self._watches[config] = self._tasks.spawn(self._watch, config)
        return used

    async def _watch(self, config: _Config) -> None:
        kind, (namespace, name) = config
        informer = Informer(
            self._clusters.upstream,
            kind,
            namespace=namespace,
            field_selector=f"metadata.name={name}",
            metadata_only=True,
        )
        informer.subscribe(lambda *_: self._queue.add(config))
        await informer.run()

    async def _sync(self, config: _Config) -> None:
        clusters, (kind, key) = self._clusters, config
        site, (namespace, name) = clusters.site, names.site_key(key)
        async with self._writing:
            source = await clusters.upstream.find(kind, name, key[0]) if config in self._watches else None
            existing = await site.find(kind, name, namespace)
            if source is None:
                if existing is not None and clusters.site_owner.owns(existing):
                    await clusters.check_upstream()
                    await site.delete(kind, name, namespace, uid=uid_of(existing))
                return
            wanted = clusters.site_owner.new(kind, name, namespace) | _content(source)
            if existing is None:
                await site.create(kind, wanted)
            elif _content(clusters.site_owner.check(existing)) != _content(source):
                await site.update(kind, wanted | {"metadata": existing["metadata"]})
