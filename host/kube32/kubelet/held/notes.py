"""What a node that stops notes of a held pod, beside its state (pods/kept.py): the pod, and for which Checkpoint.

The pod may be bound elsewhere by now, or come back under another uid: the next life of the node looks before it does
anything with the state.
"""

import json
from contextlib import suppress
from pathlib import Path

from kube32.kubelet.pods.worker import Hold
from kube32.model.objects import Obj, metadata_of, uid_of
from kube32.system.disk import write_atomic

_FILE = "held.json"


def write(directory: Path, pod: Obj, hold: Hold) -> None:
    """Notes a hold in the pod's folder, before its state is kept; durable on return. Raises OSError."""
    directory.mkdir(parents=True, exist_ok=True, mode=0o700)
    note = {"checkpoint": hold.checkpoint, "uid": hold.uid, "pod": pod}
    write_atomic(directory / _FILE, json.dumps(note).encode())


def remove(directory: Path) -> None:
    """The hold is over."""
    (directory / _FILE).unlink(missing_ok=True)


def find(pods_dir: Path) -> list[tuple[Obj, Hold]]:
    """The pods that were held when the node stopped. A note that cannot be read is as good as none."""
    found = []
    for file in sorted(pods_dir.glob(f"*/{_FILE}")):
        with suppress(OSError, ValueError, KeyError, TypeError, AttributeError):
            note = json.loads(file.read_bytes())
            pod = dict(note["pod"])
            is_kept = any((file.parent / "kept").glob("*.k32s"))
            if is_kept and not file.parent.is_symlink() and metadata_of(pod)["name"] and uid_of(pod):
                found.append((pod, Hold(str(note["checkpoint"]), str(note["uid"]))))
    return found
