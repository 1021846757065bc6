"""The forms in which earlier releases stored pods and snapshots, and how they become today's.

The store's objects are converted in api/data/migrations.py. The firmware's counterpart of both is
firmware/src/api/data/migrations.cpp.
"""

from kube32.contract import NAMES, Limits

# The API server put this on pods of the first pod ABI.
_ABI_MARK = "kube32.io/legacy-abi"
OLD_ANNOTATIONS = (*NAMES.renamed_annotations, _ABI_MARK)


def current_annotations(annotations: dict[str, str]) -> dict[str, str]:
    """A pod's annotations under today's names. If it has both names, today's applies."""
    current = {name: value for name, value in annotations.items() if name not in OLD_ANNOTATIONS}
    for old, new in NAMES.renamed_annotations.items():
        if old in annotations:
            current.setdefault(new, annotations[old])
    return current


def for_stored_snapshots(limits: Limits) -> Limits:
    """The limits that read every stored snapshot: those of the first pod ABI hold larger events."""
    return limits.replace(pod_topic_bytes=128, pod_payload_bytes=65536)
