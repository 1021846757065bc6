"""backoffLimitPerIndex: how often each index has failed. Pure.

Each pod carries the earlier failures of its index in an annotation. The last failed pod keeps its finalizer, and is
not counted, until the next pod of the index carries the number on.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from kube32.contract import NAMES
from kube32.controllers.workloads.jobs.indexes import index_of
from kube32.controllers.workloads.jobs.policy import judge
from kube32.model.objects import Obj, annotation, spec_of, uid_of


def limit_of(job: Obj) -> int | None:
    """Returns how often an index may fail, None if the Job does not count failures by index."""
    found = spec_of(job).get("backoffLimitPerIndex")
    return None if found is None else int(found)


@dataclass(slots=True)
class IndexFailures:
    """`over` are indexes that have failed for good. `counts` are the failures of those that are tried again.

    `kept` are the uids of pods that are not counted yet.
    """

    over: set[int] = field(default_factory=set)
    counts: dict[int, int] = field(default_factory=dict)
    kept: set[str] = field(default_factory=set)


def look_at(job: Obj, failed: Iterable[Obj], taken: set[int | None]) -> IndexFailures:
    """Returns what failed pods mean for their indexes. `taken` are indexes that are done or have an active pod."""
    limit, made = limit_of(job), IndexFailures()
    if limit is None:
        return made
    last: dict[int, tuple[int, Obj]] = {}
    for pod in failed:
        index = index_of(pod)
        if index is None or index in taken:
            continue
        action, count = judge(job, pod).action, _before(pod)
        if action != "Ignore":
            count += 1
        if action == "FailIndex" or count > limit:
            made.over.add(index)
        elif index not in last or count >= last[index][0]:
            last[index] = count, pod
    for index, (count, pod) in last.items():
        if index not in made.over:
            made.counts[index] = count
            made.kept.add(uid_of(pod))
    return made


def _before(pod: Obj) -> int:
    value = annotation(pod, NAMES.job_index_failures) or "0"
    return int(value) if value.isdigit() else 0


def words_of(job: Obj, failed: int, succeeded: int) -> str:
    """Returns why failed indexes end the Job, as a name of the contract; "" if they do not."""
    most, completions = spec_of(job).get("maxFailedIndexes"), int(spec_of(job).get("completions") or 0)
    if not failed:
        return ""
    if most is not None and failed > int(most):
        return "job_max_failed_indexes"
    return "job_failed_indexes" if failed + succeeded >= completions else ""
