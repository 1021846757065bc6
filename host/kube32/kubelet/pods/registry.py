"""The pods of this node by name and uid, who takes which topic, and events for them."""

from collections.abc import Callable, Collection

from kube32.contract import NAMES, text
from kube32.formats.k32s import HeldEvent
from kube32.kubelet.calls.kept_report import DRIVER_SUFFIX, News
from kube32.kubelet.pods.container import Container
from kube32.kubelet.pods.worker import PodWorker
from kube32.model.objects import Obj


class NotHere(LookupError):
    """This node does not have the pod, or the pod not the container; str() says it."""


class Registry:
    """Workers by uid, the newest of each name. `receivers` is for any thread, the rest for the event loop."""

    def __init__(self, node_name: str) -> None:
        self._node_name = node_name
        self._by_uid: dict[str, PodWorker] = {}
        self._by_key: dict[tuple[str, str], PodWorker] = {}
        self._receivers: dict[tuple[str, str], int] = {}
        # Takes what was published on a topic into the node's channel of that name.
        self.feed: Callable[[str, str, bytes], object] = lambda *_: None
        self.has_channel: Callable[[str, str], bool] = lambda *_: False
        # Passes it to the viewers of the node's event streams.
        self.show: Callable[[str, str, bytes], object] = lambda *_: None
        # Whether the control plane has listed the node's pods, and whether pods were started before that.
        self.is_listed = self.has_resumed = False

    def all(self) -> list[PodWorker]:
        """Every worker, as a copy: any thread may iterate over it."""
        return list(self._by_uid.values())

    def get(self, uid: str) -> PodWorker | None:
        """The worker of a uid."""
        return self._by_uid.get(uid)

    def worker(self, namespace: str, name: str) -> PodWorker | None:
        """The worker of a name."""
        return self._by_key.get((namespace, name))

    def add(self, worker: PodWorker) -> None:
        """Adds a pod of this node. Requests for its name go to it from now on."""
        self._by_uid[worker.uid] = worker
        self._by_key[worker.key] = worker

    def renamed(self, worker: PodWorker, before: str) -> None:
        """A pod's copy is another pod's from now on; `before` was its uid."""
        self._by_uid.pop(before, None)
        self.add(worker)
        self.count_receivers()

    def remove(self, worker: PodWorker) -> None:
        """Removes a pod that is no longer of this node."""
        self._by_uid.pop(worker.uid, None)
        if self._by_key.get(worker.key) is worker:
            del self._by_key[worker.key]
        self.count_receivers()

    def pods(self) -> list[Obj]:
        """The objects of all pods."""
        return [worker.pod for worker in self.all() if not worker.away]

    @property
    def waits_for_memory(self) -> bool:
        """Whether a container cannot start because the node has no memory left for it."""
        short = text.reasons.no_memory()
        containers = [container for worker in self.all() for container in worker.everything]
        return any((container.record.waiting or ("",))[0] == short for container in containers)

    def missing(self, namespace: str, name: str) -> str:
        """The message for a pod that is not on this node."""
        return text.answers.pod_not_found(namespace=namespace, pod=name, node=self._node_name)

    def container(self, namespace: str, name: str, container: str) -> tuple[PodWorker, Container]:
        """A container and its pod. Raises NotHere if this node does not have them."""
        worker = self.worker(namespace, name)
        if worker is None:
            raise NotHere(self.missing(namespace, name))
        found = worker.container(container)
        if found is None:
            raise NotHere(
                text.answers.container_not_found(namespace=namespace, pod=name, container=container)
            )
        return worker, found

    def deliver(self, namespace: str, topic: str, payload: bytes, pod: str = "") -> int:
        """Delivers an event to the subscribed pods of the namespace, or to one pod; returns how many took it."""
        event = HeldEvent(topic, payload)
        if pod in ("", NAMES.viewers_pod):
            self.show(namespace, topic, payload)
        if pod:
            worker = self.worker(namespace, pod)
            return 0 if worker is None else int(worker.deliver(event, passed_on=True))
        self._feed_channel(namespace, topic, payload)
        takers = [w for w in self._by_key.values() if w.key[0] == namespace and topic in w.topics]
        return sum([worker.deliver(event) for worker in takers])

    def deliver_own(
        self, namespace: str, topic: str, payload: bytes, only: Collection[str] | None, is_repeat: bool
    ) -> list[str]:
        """Delivers an event of one of this node's pods to the subscribers, or to those of them that `only` names.

        Returns their names, also of those that could not take it.
        """
        self._feed_channel(namespace, topic, payload)
        self.show(namespace, topic, payload)
        names = []
        for (space, name), worker in self._by_key.items():
            if (
                space == namespace
                and topic in worker.topics
                and not worker.away
                and (only is None or name in only)
            ):
                worker.deliver(HeldEvent(topic, payload), is_repeat=is_repeat)
                names.append(name)
        return names

    def _feed_channel(self, namespace: str, topic: str, payload: bytes) -> None:
        """Copies an event to the channel of its topic, and tells the pods that have it open if that fails."""
        if self.has_channel(namespace, topic) and not self.feed(namespace, topic, payload):
            for (space, _), worker in self._by_key.items():
                if space == namespace and worker.has_channel(topic):
                    worker.report_dropped(topic, text.statuses.event_no_channel())

    def report_dropped(self, namespace: str, topic: str, pod: str, cause: str) -> None:
        """The node could not take an event: tells the pods that would have got it."""
        for (space, name), worker in self._by_key.items():
            wanted = name == pod if pod else topic in worker.topics or worker.has_channel(topic)
            if space == namespace and wanted:
                worker.report_dropped(topic, cause)

    def receivers(self, namespace: str, topic: str) -> int:
        """How many pods of this node would take an event. Any thread."""
        return self._receivers.get((namespace, topic), 0)

    def wake_all(self) -> None:
        """Ends the idleness of each container."""
        for worker in self._by_key.values():
            for container in worker.containers:
                if container.thread is not None:
                    container.thread.wake()

    def pod_serial(self, namespace: str, name: str) -> int:
        """Returns the serial of a pod by its name. Any thread."""
        worker = self._by_key.get((namespace, name))
        return 0 if worker is None else worker.serial

    def report_serial(self, namespace: str, watcher: str, device: str) -> int:
        """Returns the serial of a Device's kept report, or 0 if the pod `watcher` is not subscribed. Any thread."""
        pod = self._by_key.get((namespace, watcher))
        driver = self._by_key.get((namespace, device + DRIVER_SUFFIX))
        if pod is None or driver is None or NAMES.device_topic_prefix + device not in pod.topics:
            return 0
        thread = driver.containers[0].thread
        report = thread.settings.report if thread else None
        return report.serial if report else 0

    def announce_report(self, namespace: str, device: str, news: News) -> None:
        """Tells the watchers of a Device that its report has changed, or is no longer kept."""
        topic = NAMES.device_topic_prefix + device
        for (space, _), worker in self._by_key.items():
            if space != namespace or topic not in worker.topics:
                continue
            for container in worker.containers:
                if container.thread is not None and container.thread.watches_reports:
                    container.thread.hear_of_report(topic, news)

    def count_receivers(self) -> None:
        """Counts again who takes which topic: pods began, ended or changed their topics."""
        counts: dict[tuple[str, str], int] = {}
        for worker in self._by_key.values():
            for topic in worker.topics:
                if worker.receives(topic):
                    counts[worker.key[0], topic] = counts.get((worker.key[0], topic), 0) + 1
        self._receivers = counts
