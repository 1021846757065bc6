"""How a Job counts its pods and ends. The scenario decides when each pod ends, and with which exit code."""

import re
from typing import Any

from kube32.conformance import stand_ins
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.stand_ins import active_pods, set_exited
from kube32.model.objects import Obj, annotation, condition, is_true, name_of

_INDEX = "batch.kubernetes.io/job-completion-index"
_DISRUPTED = [{"type": "DisruptionTarget", "status": "True"}]


async def _create(s: Session, name: str, restart: str = "Never", **spec: Any) -> None:
    await s.create("Job", name, spec={"template": stand_ins.template(name, restartPolicy=restart), **spec})


async def _indexed(s: Session, name: str, indexes: str) -> dict[str, Obj]:
    """Waits until exactly these indexes, such as "02", have an active pod."""

    def by_index(found: list[Obj]) -> dict[str, Obj]:
        return {annotation(pod, _INDEX) or "": pod for pod in found}

    return by_index(
        await active_pods(s, name, len(indexes), lambda found: by_index(found).keys() == {*indexes})
    )


async def _ends(s: Session, name: str, result: str, reason: str, **expected: Any) -> None:
    job = await s.wait("Job", name, "to end", lambda job: is_true(job, "Complete") or is_true(job, "Failed"))
    status = job["status"]
    s.expect(f"reason of Job {name}", (condition(job, result) or {}).get("reason"), reason)
    s.expect(f"counts of Job {name}", {key: status.get(key) for key in expected}, expected)
    for row in status["conditions"]:
        row["message"] = re.sub(rf"/{name}-[\w-]+", "/POD", row["message"])
    s.observe(name, status)
    await s.event(name, "Completed" if result == "Complete" else reason)


@scenario("Job")
async def failure_policy(s: Session) -> None:
    rules = [
        {"action": "FailJob", "onExitCodes": {"containerName": "other", "operator": "In", "values": [1]}},
        {"action": "Ignore", "onExitCodes": {"operator": "In", "values": [1]}},
        {"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]},
        {"action": "FailJob", "onExitCodes": {"containerName": "main", "operator": "NotIn", "values": [2]}},
    ]
    await _create(s, "codes", backoffLimit=0, podFailurePolicy={"rules": rules})
    for code, status in ((1, {}), (2, {"conditions": _DISRUPTED}), (3, {})):
        await set_exited(s, (await active_pods(s, "codes", 1))[0], code, **status)
    await _ends(s, "codes", "Failed", "PodFailurePolicy", failed=1)

    fails = [{"action": "FailJob", "onPodConditions": [{"type": "DisruptionTarget"}]}]
    await _create(s, "disrupted", podFailurePolicy={"rules": fails})
    await set_exited(s, (await active_pods(s, "disrupted", 1))[0], 1, conditions=_DISRUPTED)
    await _ends(s, "disrupted", "Failed", "PodFailurePolicy", failed=1)


@scenario("Job")
async def limits(s: Session) -> None:
    """The deadline, and the back-off limit, which also counts restarts and deleted pods."""
    await _create(s, "late", activeDeadlineSeconds=0)
    await _ends(s, "late", "Failed", "DeadlineExceeded", succeeded=None)
    await _create(s, "restarts", "OnFailure", backoffLimit=2)
    (pod,) = await active_pods(s, "restarts", 1)
    await stand_ins.set_ready(s, pod, restarts=1)
    job = await s.wait("Job", "restarts", "to count a Ready pod", lambda job: job["status"]["ready"])
    s.expect("conditions after one restart", job["status"].get("conditions"), None)
    await stand_ins.set_ready(s, pod, restarts=2)
    await _ends(s, "restarts", "Failed", "BackoffLimitExceeded", failed=1)
    await _create(s, "deleted", backoffLimit=0)
    await s.delete("Pod", name_of((await active_pods(s, "deleted", 1))[0]))
    await _ends(s, "deleted", "Failed", "BackoffLimitExceeded", failed=1)
    await s.patch("Job", "late", spec={"ttlSecondsAfterFinished": 1})
    await s.gone("Job", "late")
    s.expect("Jobs without a TTL", list(map(name_of, await s.items("Job"))), ["deleted", "restarts"])


@scenario("Job")
async def parallelism(s: Session) -> None:
    """Pods that are deleted by suspending or shrinking a Job are no failures. A work queue ends with its last pod."""
    await _create(s, "queue", parallelism=3, backoffLimit=0)
    await active_pods(s, "queue", 3)
    for suspend, count, reason in ((True, 0, "Suspended"), (False, 3, "Resumed")):
        await s.patch("Job", "queue", spec={"suspend": suspend})
        await active_pods(s, "queue", count)
        await s.event("queue", reason)
    await s.patch("Job", "queue", spec={"parallelism": 2})
    first, second = await active_pods(s, "queue", 2)
    await set_exited(s, first, 0)
    job = await s.wait("Job", "queue", "to count a success", lambda job: job["status"]["succeeded"])
    s.expect("active pods after the first success", job["status"]["active"], 1)
    await set_exited(s, second, 0)
    await _ends(s, "queue", "Complete", "CompletionsReached", succeeded=2, failed=None)

    await _create(s, "orphaned")
    (pod,) = await active_pods(s, "orphaned", 1)
    await s.call("DELETE", s.path("Job", "orphaned"), {"propagationPolicy": "Orphan"})
    await s.wait(
        "Pod", name_of(pod), "to lose its finalizer", lambda pod: not pod["metadata"].get("finalizers")
    )


@scenario("Job")
async def indexes(s: Session) -> None:
    """A failed index is retried after 10 s, up to its limit."""
    indexed: Obj = {"completionMode": "Indexed", "completions": 4, "parallelism": 4}
    rules = [{"action": "FailIndex", "onExitCodes": {"operator": "In", "values": [9]}}]
    await _create(s, "retries", **indexed, backoffLimitPerIndex=1, podFailurePolicy={"rules": rules})
    found = await _indexed(s, "retries", "0123")
    s.observe(
        "pod",
        [found["2"]["metadata"]["labels"], found["2"]["spec"]["containers"], found["2"]["spec"]["hostname"]],
    )
    for index, code in (("1", 1), ("0", 0), ("2", 9), ("3", 0)):
        await set_exited(s, found[index], code)

    one_at_a_time: Obj = indexed | {"parallelism": 1}
    await _create(s, "strict", **one_at_a_time, backoffLimitPerIndex=0, maxFailedIndexes=1)
    for index in "01":
        await set_exited(s, (await _indexed(s, "strict", index))[index], 1)
    await _ends(s, "strict", "Failed", "MaxFailedIndexesExceeded", failedIndexes="0-1")

    policy = {"rules": [{"succeededIndexes": "0,3"}, {"succeededIndexes": "0-2", "succeededCount": 2}]}
    await _create(s, "enough", **indexed, successPolicy=policy)
    found = await _indexed(s, "enough", "0123")
    await s.patch("Job", "enough", spec={"completions": 3, "parallelism": 3})
    await _indexed(s, "enough", "012")
    copy = {key: found["1"]["metadata"][key] for key in ("labels", "annotations")}
    await s.create("Pod", "zz-copy", metadata=copy, spec=found["1"]["spec"])
    await s.gone("Pod", "zz-copy")
    for index in "21":
        await set_exited(s, found[index], 0)
    await _ends(s, "enough", "Complete", "SuccessPolicy", completedIndexes="1-2", failed=None)

    retry = (await _indexed(s, "retries", "1"))["1"]
    s.expect(
        "failure count of the retry", annotation(retry, "batch.kubernetes.io/job-index-failure-count"), "1"
    )
    await set_exited(s, retry, 1)
    await _ends(
        s, "retries", "Failed", "FailedIndexes", completedIndexes="0,3", failedIndexes="1-2", failed=3
    )
