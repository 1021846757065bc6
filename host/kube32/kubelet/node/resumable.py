"""Which saved pods may resume before the node has reached its control plane (docs/internals/moves.md).

Exactly those that keep running when the node is cut off, because nobody restores their state elsewhere. For each, a
node that stops stores the Pod object beside the snapshots. The file is valid for one start.
"""

import logging
from collections.abc import Iterable
from pathlib import Path

import orjson

from kube32.formats.disk import write_atomic
from kube32.formats.objects import Obj, key_of, spec_of, uid_of
from kube32.formats.text_files import read_bounded
from kube32.kubelet.pods.kept import KeptState
from kube32.kubelet.pods.worker import PodWorker

_LOG = logging.getLogger(__name__)
_FILE = "resume.json"
_MAX_BYTES = 16 << 20


def is_resumable(worker: PodWorker) -> bool:
    """Whether the pod is saved here, and cannot have been restored elsewhere."""
    if worker.hold is not None or worker.context.guarded or worker.deleting:
        return False
    is_saved = any(KeptState(worker.context.directory, c.name).exists for c in worker.containers)
    return is_saved and all(c.served for c in worker.containers)


def mark(workers: Iterable[PodWorker]) -> None:
    """Call it after the endpoints have closed, when no move can take hold of a pod any more."""
    for worker in filter(is_resumable, workers):
        try:
            write_atomic(worker.context.directory / _FILE, orjson.dumps(worker.pod))
        except OSError as error:
            _LOG.warning("pod %s/%s will not resume without the control plane: %s", *worker.key, error)


def exist(data_dir: Path) -> bool:
    """Whether a node has marked pods."""
    return any(data_dir.glob(f"pods/*/{_FILE}"))


def take(data_dir: Path, node: str) -> list[Obj]:
    """Returns the marked pods and removes the marks. A pod with a damaged mark waits for the control plane."""
    found: dict[tuple[str, str], Obj] = {}
    # A pod that came back from a failed move has its folder under two names.
    for file in sorted({file.resolve() for file in data_dir.glob(f"pods/*/{_FILE}")}):
        try:
            try:
                pod = orjson.loads(read_bounded(file, _MAX_BYTES))
            finally:
                file.unlink()
            if (data_dir / "pods" / uid_of(pod)).resolve() == file.parent and spec_of(pod)[
                "nodeName"
            ] == node:
                found[key_of(pod)] = pod
        except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
            _LOG.warning("%s cannot be used, so its pod waits for the control plane: %s", file, error)
    return list(found.values())
