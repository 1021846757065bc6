"""The status of a Kubernetes pod. Each function returns the whole status, and an equal one if nothing changed."""

from kube32.bridge import names
from kube32.bridge.translate import Refused, images_of
from kube32.client.conditions import with_condition
from kube32.formats.times import now_rfc3339
from kube32.model.objects import (
    Obj,
    annotation,
    condition,
    is_deleting,
    is_finished,
    is_true,
    node_of,
    spec_of,
    status_of,
)

_LISTS = {"initContainerStatuses": "initContainers", "containerStatuses": "containers"}
_STARTING = ("ContainerCreating", "PodInitializing")
_CONTAINER_FIELDS = ("name", "state", "lastState", "ready", "started", "imageID", "containerID")


def set_condition(status: Obj, kind: str, holds: bool, reason: str = "", message: str = "") -> None:
    """Sets a condition. An unchanged one keeps the form in which the API server returned it."""
    known = status.get("conditions") or ()
    old = {row["type"]: row for row in known}
    rows = map(_without_empty, with_condition(known, kind, str(holds), reason, message))
    status["conditions"] = [
        old[row["type"]] if _without_empty(old.get(row["type"], {})) == row else row for row in rows
    ]


def _without_empty(row: Obj) -> Obj:
    return {key: value for key, value in row.items() if value not in ("", None)}


def _not_ready(pod: Obj, reason: str, message: str, state: Obj | None) -> Obj:
    """No container is ready. Those that have not terminated get `state`, if there is one."""
    status = dict(status_of(pod))
    for kind in ("Ready", "ContainersReady"):
        set_condition(status, kind, False, reason, message)
    for field, specs in _LISTS.items():
        rows = status.get(field) or [
            {
                "name": c["name"],
                "image": c["image"],
                "imageID": "",
                "restartCount": 0,
                "lastState": {},
                "state": {},
            }
            for c in spec_of(pod).get(specs) or ()
        ]
        if rows:
            status[field] = [
                row
                if "terminated" in row["state"]
                else row | {"ready": False, "state": state or row["state"]}
                for row in rows
            ]
    return status


def refused(pod: Obj, cause: Refused) -> Obj:
    """The pod stays Pending: if it failed, its controller would replace it in a tight loop."""
    return _not_ready(
        pod, cause.reason, str(cause), {"waiting": {"reason": cause.reason, "message": str(cause)}}
    )


def failed(pod: Obj, reason: str, message: str) -> Obj:
    """The pod has ended without a final status from the site."""
    state = {"terminated": {"exitCode": 137, "reason": reason, "message": message}}
    return _not_ready(pod, reason, message, state) | {"phase": "Failed", "reason": reason, "message": message}


def after_end(pod: Obj, new: Obj) -> Obj:
    """A finished pod keeps its outcome. Containers that it still shows as running take their state from `new`."""
    status = status_of(pod)
    if not any("running" in row["state"] for field in _LISTS for row in status.get(field) or ()):
        return status
    return status | {field: new[field] for field in (*_LISTS, "conditions") if field in new}


def is_starting(copy: Obj) -> bool:
    """Whether a copy is on its way to Running, with no problem to report."""
    status = status_of(copy)
    if status.get("phase", "Pending") != "Pending" or is_deleting(copy):
        return False
    return (condition(copy, "PodScheduled") or {}).get("status") != "False" and all(
        (row["state"].get("waiting") or {}).get("reason") in _STARTING
        for field in _LISTS
        for row in status.get(field) or ()
    )


def mirrored(pod: Obj, copy: Obj, address: str) -> Obj:
    """The status of its copy. There is no podIP, so Kubernetes publishes no unreachable endpoint."""
    scheduled = condition(copy, "PodScheduled") or {}
    if scheduled.get("status") == "False":
        cause = f"in the site {node_of(pod)}: {scheduled.get('message', '')}"
        if wanted := annotation(pod, names.SITE_NODE):
            cause += f' ({names.SITE_NODE} is "{wanted}")'
        status = refused(pod, Refused(cause, "Unschedulable"))
    elif is_deleting(copy) and not is_deleting(pod):
        status = _not_ready(pod, "SitePodDeleted", "the pod is being deleted in the site", None)
    elif not is_finished(copy) and not status_of(copy).get("containerStatuses"):
        status = _not_ready(pod, "ContainersNotReady", "", {"waiting": {"reason": "ContainerCreating"}})
    else:
        status = _reported(pod, copy)
    set_condition(status, names.IN_SITE, True, message=node_of(copy))
    return status | {"hostIP": address, "startTime": status.get("startTime") or now_rfc3339()}


def _reported(pod: Obj, copy: Obj) -> Obj:
    status, reported = dict(status_of(pod)), status_of(copy)
    if reported["phase"] != "Pending":  # a copy is Pending again while it migrates
        status["phase"] = reported["phase"]
    if is_finished(copy):
        status |= {key: reported[key] for key in ("reason", "message") if reported.get(key)}
    gates = [gate["conditionType"] for gate in spec_of(pod).get("readinessGates") or ()]
    closed = ", ".join(gate for gate in gates if not is_true(pod, gate))
    for kind in ("Initialized", "ContainersReady", "Ready"):
        found = condition(copy, kind) or {}
        if kind == "Ready" and closed:
            set_condition(status, kind, False, "ReadinessGatesNotReady", closed)
        else:
            set_condition(
                status, kind, is_true(copy, kind), found.get("reason", ""), found.get("message", "")
            )
    for field in _LISTS:
        known = {row["name"]: row for row in status.get(field) or ()}
        if rows := reported.get(field):
            status[field] = [_container(pod, row, known.get(row["name"], {})) for row in rows]
    return status


def _container(pod: Obj, row: Obj, known: Obj) -> Obj:
    initial = any(container["name"] == row["name"] for container in spec_of(pod).get("initContainers") or ())
    if initial and known.get("state", {}).get("terminated", {}).get("exitCode") == 0:
        return known  # Kubernetes refuses any other state, and a migration does not run it again
    return {
        "imageID": "",
        "lastState": {},
        **{key: row[key] for key in _CONTAINER_FIELDS if key in row},
        "image": images_of(pod)[row["name"]],
        "restartCount": max(row.get("restartCount", 0), known.get("restartCount", 0)),
    }
