"""Which pods may run before the node has reached its control plane (docs/internals/moves.md).

Those that keep running when the node is cut off, because nobody restores their state elsewhere. For each saved one, a
node that stops stores the Pod object beside the snapshots. That file is valid for one start. A pod that holds hardware
or is tied to the node also starts from its stored spec (pods/stored.py).
"""

import logging
from collections.abc import Iterable
from pathlib import Path

import orjson

from kube32.formats.text_files import read_bounded
from kube32.kubelet.pods.kept import KeptState
from kube32.kubelet.pods.stored import MAX_BYTES, SPEC_FILE
from kube32.kubelet.pods.worker import PodWorker
from kube32.model.objects import Obj, key_of, spec_of, uid_of
from kube32.system.disk import write_atomic
from kube32.system.files import follow_alias
from kube32.system.names import child

_LOG = logging.getLogger(__name__)
_FILE = "resume.json"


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
            _LOG.warning(
                "cannot save the manifest of pod %s/%s, so it will not resume without the control plane: %s",
                *worker.key,
                error,
            )


def exist(data_dir: Path) -> bool:
    """Whether a node has marked pods or stored specs."""
    return bool(_files(data_dir))


def _files(data_dir: Path) -> list[Path]:
    # A pod that came back from a failed move has its folder under two names.
    return sorted({file.resolve() for name in (_FILE, SPEC_FILE) for file in data_dir.glob(f"pods/*/{name}")})


def take(data_dir: Path, node: str) -> list[Obj]:
    """Returns the marked pods and those with a stored spec, and removes the marks.

    A pod whose file is damaged waits for the control plane.
    """
    found: dict[tuple[str, str], Obj] = {}
    for file in _files(data_dir):
        try:
            try:
                pod = orjson.loads(read_bounded(file, MAX_BYTES))
            finally:
                if file.name == _FILE:
                    file.unlink()
            folder = follow_alias(child(data_dir / "pods", uid_of(pod)))
            if folder.resolve() == file.parent and spec_of(pod)["nodeName"] == node:
                found[key_of(pod)] = pod
        except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
            _LOG.warning(
                "cannot load %s, so its pod starts only once the control plane is reachable: %s", file, error
            )
    return list(found.values())
