"""The section POD of a snapshot: which pod was saved, so that it can be made anew after it was deleted."""

from collections.abc import Sequence
from dataclasses import dataclass, field

import orjson

from kube32.contract import K32S
from kube32.formats.k32s import SectionSeen
from kube32.model.migrations import current_annotations
from kube32.model.objects import Obj

_KIND = K32S.own_sections["POD"]


@dataclass(frozen=True, slots=True)
class SavedPod:
    """What a user would write to get the pod again, and the name of the container whose state the snapshot is."""

    container: str
    name: str
    labels: dict[str, str] = field(default_factory=dict)
    annotations: dict[str, str] = field(default_factory=dict)
    spec: Obj = field(default_factory=dict)


def write(pod: Obj, container: str) -> bytes:
    """Returns the content of the section."""
    meta = pod["metadata"]
    saved = {
        "container": container,
        "name": meta["name"],
        "labels": meta.get("labels") or {},
        "annotations": meta.get("annotations") or {},
        "spec": pod.get("spec") or {},
    }
    return orjson.dumps(saved, option=orjson.OPT_SORT_KEYS)


def read(data: bytes, sections: Sequence[SectionSeen]) -> SavedPod | None:
    """Finds the pod in a whole snapshot, whose sections a Reader has seen. None if it has none that can be read."""
    for section in sections:
        if section.type == _KIND:
            start = section.offset + K32S.section_header.size
            try:
                return _parsed(orjson.loads(data[start : start + section.length]))
            except ValueError, TypeError, KeyError:
                return None
    return None


def _parsed(saved: Obj) -> SavedPod:
    """Raises ValueError, TypeError or KeyError if it is not what `write` makes."""
    found = SavedPod(
        str(saved["container"]),
        str(saved["name"]),
        dict(saved["labels"]),
        current_annotations(dict(saved["annotations"])),
        dict(saved["spec"]),
    )
    if not all(isinstance(c, dict) and c.get("name") for c in found.spec["containers"]):
        raise ValueError("a container has no name")
    return found
