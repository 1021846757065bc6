"""Sets of completion indexes, as Kubernetes writes them: 1,3-5."""

from collections.abc import Iterable

from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation


def spans(indexes: Iterable[int]) -> str:
    """Returns a set as text."""
    found: list[list[int]] = []
    for index in sorted(indexes):
        if found and index == found[-1][1] + 1:
            found[-1][1] = index
        else:
            found.append([index, index])
    return ",".join(str(a) if a == b else f"{a}-{b}" for a, b in found)


def parse_spans(text: str, below: int) -> set[int]:
    """Returns the indexes in a text that are less than `below`. What is not a number is skipped."""
    found: set[int] = set()
    for part in text.split(","):
        first, _, last = part.partition("-")
        if first.isdigit() and (not last or last.isdigit()):
            found |= set(range(int(first), min(int(last or first) + 1, below)))
    return {index for index in found if index < below}


def index_of(pod: Obj) -> int | None:
    """Returns the pod's completion index, None if it has none."""
    value = annotation(pod, NAMES.job_index)
    return int(value) if value is not None and value.isdigit() else None
