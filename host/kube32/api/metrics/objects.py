"""Metrics that are read from the objects: pods, nodes and saved states."""

from collections import Counter
from collections.abc import Iterable, Iterator

from prometheus_client.core import Metric

from kube32.api.cluster import Cluster
from kube32.api.metrics.families import Row, family, number
from kube32.api.nodes.samples import Sample
from kube32.contract import NAMES, resource_of
from kube32.formats.duration import duration_ms
from kube32.formats.times import unix_seconds
from kube32.model.checkpoints import is_open, is_stored, phase_of
from kube32.model.objects import (
    Obj,
    annotation,
    is_true,
    key_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)


def objects_of(cluster: Cluster, kind: str) -> list[Obj]:
    """Returns all objects of a kind."""
    return [entry.obj for entry in cluster.store.scan(resource_of(kind).prefix)[0]]


def of_pods(pods: list[Obj]) -> Iterator[Metric]:
    """Yields pods by phase, and the restarts of their containers."""
    phases = Counter((node_of(pod), str(status_of(pod).get("phase") or "Pending")) for pod in pods)
    yield family("kube32_pods", phases.items())
    restarts: list[Row] = [
        ((namespace_of(pod), name_of(pod), str(row.get("name"))), int(row.get("restartCount") or 0))
        for pod in pods
        for row in status_of(pod).get("containerStatuses") or []
    ]
    yield family("kube32_container_restarts_total", restarts)


def of_checkpoints(checkpoints: list[Obj], pods: list[Obj]) -> Iterator[Metric]:
    """Yields open moves, and how old the saved states of pods are."""
    yield number("kube32_moves_open", sum(is_open(c) and not is_stored(c) for c in checkpoints))
    there = {key_of(pod) for pod in pods}
    newest: dict[tuple[str, str], float] = {}
    for checkpoint in checkpoints:
        pod = namespace_of(checkpoint), str(spec_of(checkpoint).get("podName"))
        taken = unix_seconds(status_of(checkpoint).get("takenAt"))
        if phase_of(checkpoint) == "Saved" and pod in there and taken is not None:
            newest[pod] = max(taken, newest.get(pod, 0.0))
    yield family("kube32_pod_checkpoint_timestamp_seconds", newest.items())
    yield family("kube32_pod_checkpoint_interval_seconds", _intervals(pods))


def _intervals(pods: list[Obj]) -> Iterator[Row]:
    for pod in pods:
        interval = duration_ms(annotation(pod, NAMES.ann_checkpoint_interval))
        if interval:
            yield key_of(pod), interval / 1000


def of_nodes(nodes: list[Obj], pods: list[Obj], samples: dict[str, Sample]) -> Iterator[Metric]:
    """Yields what nodes and containers take. Nodes that do not answer are left out."""
    yield family("kube32_node_ready", (((name_of(node),), is_true(node, "Ready")) for node in nodes))
    rows = [((node,), sample) for node, sample in sorted(samples.items())]
    yield family("kube32_node_cpu_seconds_total", ((n, s.node.cpu_ns / 1e9) for n, s in rows))
    yield family("kube32_node_memory_bytes", ((n, s.node.memory) for n, s in rows))
    used = list(_containers(pods, samples))
    yield family("kube32_container_cpu_seconds_total", ((labels, cpu) for labels, cpu, _ in used))
    yield family("kube32_container_memory_bytes", ((labels, memory) for labels, _, memory in used))


def _containers(
    pods: Iterable[Obj], samples: dict[str, Sample]
) -> Iterator[tuple[tuple[str, str, str], float, int]]:
    for pod in pods:
        sample = samples.get(node_of(pod))
        for name, used in (sample.pods.get(uid_of(pod)) or {}).items() if sample is not None else ():
            yield (namespace_of(pod), name_of(pod), name), used.cpu_ns / 1e9, used.memory
