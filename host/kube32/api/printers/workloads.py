"""Table cells of Deployments, DaemonSets, ReplicaSets, Jobs and PodDisruptionBudgets."""

from typing import Any

from kube32.api.printers.base import (
    NONE,
    UNKNOWN,
    Cell,
    Printer,
    has_condition,
    mapping,
    maps,
    number,
    seconds,
    string,
    strings,
)
from kube32.formats import duration
from kube32.formats.times import was_set
from kube32.model.objects import Obj

_JOB_STATES = (("Complete", "Complete"), ("Failed", "Failed"))
_JOB_WAITS = ("Suspended", "FailureTarget", "SuccessCriteriaMet")


def _count(part: str, key: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        return number(mapping(obj, part).get(key))

    return cell


def deployment_ready(obj: Obj, _now: float) -> str:
    """READY: how many of the desired pods are ready."""
    wanted = number(mapping(obj, "spec").get("replicas"))
    return f"{number(mapping(obj, 'status').get('readyReplicas'))}/{wanted}"


def _of_containers(key: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        containers = maps(mapping(obj, "spec", "template", "spec"), "containers")
        return ",".join(string(c.get(key)) for c in containers)

    return cell


def node_selector(obj: Obj, _now: float) -> str:
    """NODE SELECTOR of the pod template."""
    return labels(mapping(obj, "spec", "template", "spec").get("nodeSelector"))


def labels(value: Any) -> str:
    """Formats labels as "a=b,c=d"."""
    pairs = sorted(value.items()) if isinstance(value, dict) else []
    return ",".join(f"{k}={v}" for k, v in pairs) or NONE


def label_selector(obj: Obj, _now: float) -> str:
    """SELECTOR: the label selector in command-line syntax."""
    return selector_text(mapping(obj, "spec").get("selector")) or NONE


def selector_text(selector: Any) -> str:
    """Formats a label selector as "app=web,tier in (a,b),!x". An empty or missing one becomes ""."""
    if not isinstance(selector, dict):
        return ""
    parts = [(str(k), f"{k}={v}") for k, v in mapping(selector, "matchLabels").items()]
    for rule in maps(selector, "matchExpressions"):
        key = string(rule.get("key"))
        parts.append((key, _requirement(key, rule.get("operator"), strings(rule, "values"))))
    return ",".join(text for _, text in sorted(parts, key=lambda part: part[0]))


def _requirement(key: str, operator: Any, values: list[str]) -> str:
    if operator in ("In", "NotIn"):
        return f"{key} {operator.lower()} ({','.join(sorted(values))})"
    return f"!{key}" if operator == "DoesNotExist" else key


def job_status(obj: Obj, _now: float) -> str:
    """STATUS: the condition that describes the Job best, or Running."""
    status = mapping(obj, "status")
    for kind, shown in _JOB_STATES:
        if has_condition(status, kind):
            return shown
    if mapping(obj, "metadata").get("deletionTimestamp") is not None:
        return "Terminating"
    return next((kind for kind in _JOB_WAITS if has_condition(status, kind)), "Running")


def job_completions(obj: Obj, _now: float) -> str:
    """COMPLETIONS, for example "1/3", or "0/1 of 4" for a Job without a fixed number of completions."""
    spec, done = mapping(obj, "spec"), number(mapping(obj, "status").get("succeeded"))
    if isinstance(spec.get("completions"), int):
        return f"{done}/{spec['completions']}"
    width = number(spec.get("parallelism"))
    return f"{done}/1 of {width}" if width > 1 else f"{done}/1"


def job_duration(obj: Obj, now: float) -> str:
    """DURATION: from the start until the Job completed, or until now."""
    status = mapping(obj, "status")
    if status.get("startTime") is None:
        return ""
    started, ended = seconds(status["startTime"]), seconds(status.get("completionTime"))
    if ended is None:
        ended = now
    if started is None or not was_set(ended):
        return UNKNOWN
    return duration.human(ended - started)


def _of_budget(field: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        value = mapping(obj, "spec").get(field)
        return str(value) if isinstance(value, (int, str)) else "N/A"

    return cell


PRINTERS: dict[str, Printer] = {
    "budget_min_available": _of_budget("minAvailable"),
    "budget_max_unavailable": _of_budget("maxUnavailable"),
    "budget_allowed": _count("status", "disruptionsAllowed"),
    "deployment_ready": deployment_ready,
    "deployment_updated": _count("status", "updatedReplicas"),
    "deployment_available": _count("status", "availableReplicas"),
    "daemonset_desired": _count("status", "desiredNumberScheduled"),
    "daemonset_current": _count("status", "currentNumberScheduled"),
    "daemonset_ready": _count("status", "numberReady"),
    "daemonset_updated": _count("status", "updatedNumberScheduled"),
    "daemonset_available": _count("status", "numberAvailable"),
    "replicaset_desired": _count("spec", "replicas"),
    "replicaset_current": _count("status", "replicas"),
    "replicaset_ready": _count("status", "readyReplicas"),
    "template_containers": _of_containers("name"),
    "template_images": _of_containers("image"),
    "template_node_selector": node_selector,
    "label_selector": label_selector,
    "job_status": job_status,
    "job_completions": job_completions,
    "job_duration": job_duration,
}
