"""Two operations on pods: binding to a node, and replacement, which moves a pod in a single write."""

from collections.abc import Callable

import orjson

from kube32.api.admission import metadata
from kube32.api.admission.fields import check_fields
from kube32.api.call import Call, answer, is_dry_run, unstored, warning_headers
from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.routes import RequestInfo
from kube32.api.schema import bodies
from kube32.api.status import ApiFailure, Cause, bad_request, conflict, dump, invalid, success
from kube32.api.verbs import writes
from kube32.contract import NAMES, resource_of, text
from kube32.model.checkpoints import is_over, phase_of, was_drained
from kube32.model.homes import DISPLACED
from kube32.model.objects import Obj, annotation, container_id, former_uids, key_of, node_of, spec_of
from kube32.model.rule_sets import awaits_restart
from kube32.store import Entry

_REPLACEMENT_FIELDS = ("apiVersion", "kind", "metadata", "preconditions", "nodeName", "annotations")
_FORMER_UIDS = 8
"""More need not be remembered: the garbage collector has what a pod owns name its new uid at once."""
_PRECONDITIONS = ("uid", "resourceVersion", "containerID", "lostNode", "schedulableNode")


# --- binding ---


async def bind(call: Call) -> Response:
    """Handles POST .../pods/<name>/binding.

    Returns 201 with a Status. Raises ApiFailure 400, 404, 409, 413, 415 or 422.
    """
    binding = bodies.decode(
        await call.body(), bodies.media_type(call.request), call.resource, call.limits, "Binding", "v1"
    )
    call.warnings.extend(check_fields("Binding", binding, call.request.q("fieldValidation")))
    metadata.place(call.resource, binding["metadata"], call.info.namespace, call.info.name)
    return _bind(call, binding)


async def bind_older(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Handles POST .../bindings, Kubernetes' older form, where the name of the binding is the pod's."""
    assert request.user is not None
    call = Call(cluster, request, info, resource_of("Pod"), request.user)
    binding = bodies.decode(
        await call.body(), bodies.media_type(request), call.resource, call.limits, "Binding", "v1"
    )
    call.warnings.extend(check_fields("Binding", binding, request.q("fieldValidation")))
    metadata.place(call.resource, binding["metadata"], info.namespace, "")
    name = binding["metadata"].get("name")
    if not name:
        raise invalid("Binding", "", [Cause("metadata.name", "FieldValueRequired", "Required value")])
    info.name, info.resource, info.subresource = name, call.resource, "binding"
    return _bind(call, binding)


def _bind(call: Call, binding: Obj) -> Response:
    target = binding.get("target") or {}
    if target.get("kind") not in (None, "", "Node"):
        raise _bad_binding(call, "target.kind", "FieldValueNotSupported", 'supported values: "Node"')
    if not target.get("name"):
        raise _bad_binding(call, "target.name", "FieldValueRequired", "Required value")
    annotations = binding["metadata"].get("annotations") or {}

    def bound(current: Entry) -> Obj:
        pod: Obj = orjson.loads(current.value)
        _check_unbound(call, pod, binding)
        _place(pod, target["name"])
        if annotations:
            pod["metadata"]["annotations"] = {**(pod["metadata"].get("annotations") or {}), **annotations}
        return pod

    _rewrite(call, bound)
    return Response(201, dump(success()), warning_headers(call.warnings))


def _bad_binding(call: Call, field: str, kind: str, message: str) -> Exception:
    return invalid("Binding", call.info.name, [Cause(field, kind, message)])


def _check_unbound(call: Call, pod: Obj, binding: Obj) -> None:
    meta, name = binding["metadata"], pod["metadata"]["name"]
    metadata.check_preconditions(call.resource, pod, meta.get("uid") or "", meta.get("resourceVersion") or "")
    if pod["metadata"].get("deletionTimestamp"):
        raise conflict(call.resource, name, text.migration.bind_deleting(pod=name))
    node = pod["spec"].get("nodeName")
    if node:
        raise conflict(call.resource, name, text.migration.bind_assigned(pod=name, node=node))


def _place(pod: Obj, node: str) -> None:
    """Sets the pod's node. "" leaves the choice to the scheduler."""
    status = pod.setdefault("status", {})
    conditions = [c for c in status.get("conditions") or () if c.get("type") != "PodScheduled"]
    if node:
        pod["spec"]["nodeName"] = node
        condition = {"type": "PodScheduled", "status": "True", "lastProbeTime": None}
        conditions.append({**condition, "lastTransitionTime": metadata.now()})
    else:
        pod["spec"].pop("nodeName", None)
    if conditions:
        status["conditions"] = conditions
    else:
        status.pop("conditions", None)


# --- replacement ---


async def replace(call: Call) -> Response:
    """Handles POST .../pods/<name>/replacement: replaces a pod in a single write and returns 201 with the new pod.

    The new pod keeps name, labels, owners, finalizers and spec, as they are now. Its uid, creation time, node and
    status are new. This write says whose the pod is (docs/internals/moves.md), so it fails if the pod is another or
    in another run than the preconditions say, or if the Checkpoint that the new pod will name is over. Raises
    ApiFailure 400, 404, 409, 413, 415 or 422.
    """
    data, media = await call.body(), bodies.media_type(call.request)
    body = bodies.decode(data, media, call.resource, call.limits, "PodReplacement", "kube32.io/v1")
    _check_replacement(body)
    preconditions = body.get("preconditions") or {}
    node = body.get("nodeName") or ""

    def replacement(current: Entry) -> Obj:
        old = current.obj
        name = old["metadata"]["name"]
        metadata.check_preconditions(
            call.resource,
            old,
            preconditions.get("uid") or "",
            preconditions.get("resourceVersion") or "",
        )
        if old["metadata"].get("deletionTimestamp") and not awaits_restart(old):
            raise conflict(call.resource, name, text.migration.replace_deleting(pod=name))
        _check_run(call, old, preconditions.get("containerID"))
        _check_lost(call, old, preconditions.get("lostNode"))
        _check_schedulable(call, preconditions.get("schedulableNode"))
        new = _replacement(orjson.loads(current.value), node, body.get("annotations") or {})
        _check_origin(call, new)
        return new

    return answer(call, 201, _rewrite(call, replacement))


def unbind(call: Call, may_go: Callable[[Obj], bool]) -> bool:
    """Replaces a pod that has not started by one that waits for the scheduler. False if it may not go any more."""
    while True:
        current = call.existing()
        if not may_go(current.obj):
            return False
        try:
            writes.put(call, current, _replacement(orjson.loads(current.value), "", {}))
        except ApiFailure as failure:
            if not writes.overtaken(call, current, failure):
                raise
        else:
            return True


def _check_run(call: Call, pod: Obj, wanted: str | None) -> None:
    """Raises ApiFailure 409 if the pod is in another run; "" stands for a pod that has not started."""
    found = container_id(pod)
    if wanted is not None and wanted != found:
        why = text.answers.container_differs(wanted=wanted or '""', found=found or '""')
        raise conflict(call.resource, pod["metadata"]["name"], why)


def _check_lost(call: Call, pod: Obj, node: str | None) -> None:
    """Raises ApiFailure 409 if the pod is not on that node, or if the node has been heard of: it may run the pod."""
    if node is None:
        return
    name = pod["metadata"]["name"]
    if node_of(pod) != node:
        raise conflict(
            call.resource, name, text.answers.node_differs(wanted=node, found=node_of(pod) or '""')
        )
    if not call.cluster.access.is_lost(node):
        raise conflict(call.resource, name, text.answers.node_heard(node=node))


def _check_schedulable(call: Call, node: str | None) -> None:
    """Raises ApiFailure 409 if that node is cordoned: a drain may have listed its pods already."""
    found = call.store.get(resource_of("Node").object_key("", node)) if node else None
    if found is not None and spec_of(found.obj).get("unschedulable"):
        refusal = conflict(call.resource, call.info.name, text.failures.target_cordoned(node=node))
        raise refusal.with_cause(text.causes.node_cordoned())


def _check_origin(call: Call, new: Obj) -> None:
    """Raises ApiFailure 409 if the new pod's state is that of a move that is over, or of no Checkpoint at all."""
    name = annotation(new, NAMES.ann_restore_from)
    if not name:
        return
    namespace, pod = key_of(new)
    found = call.store.get(resource_of("Checkpoint").object_key(namespace, name))
    if found is None:
        raise conflict(call.resource, pod, text.answers.checkpoint_gone(name=name))
    if is_over(found.obj):
        raise conflict(call.resource, pod, text.answers.checkpoint_over(name=name, phase=phase_of(found.obj)))
    if was_drained(found.obj):
        _check_schedulable(call, node_of(new))


def _check_replacement(body: Obj) -> None:
    """Raises ApiFailure 400 for unknown fields and wrong types: a move must not ignore any part of the request."""
    for key in body:
        if key not in _REPLACEMENT_FIELDS:
            raise bad_request(text.migration.unknown_field(name=key))
    preconditions, annotations = body.get("preconditions"), body.get("annotations")
    if preconditions is not None and not isinstance(preconditions, dict):
        raise bad_request(text.migration.preconditions())
    for key, value in (preconditions or {}).items():
        if key not in _PRECONDITIONS or not isinstance(value, str):
            raise bad_request(text.migration.precondition(name=key))
    if not isinstance(body.get("nodeName", ""), str):
        raise bad_request(text.migration.node_name())
    if annotations is not None and (
        not isinstance(annotations, dict)
        or not all(value is None or isinstance(value, str) for value in annotations.values())
    ):
        raise bad_request(text.migration.annotations())


def _replacement(pod: Obj, node: str, annotations: dict[str, str | None]) -> Obj:
    meta = pod["metadata"]
    annotations = {
        **annotations,
        NAMES.ann_former_uids: ",".join([meta["uid"], *former_uids(pod)][:_FORMER_UIDS]),
    }
    if meta.pop("deletionTimestamp", None):  # a restart: the new pod inherits nothing
        meta.pop("deletionGracePeriodSeconds", None)
        annotations[NAMES.ann_former_uids] = None
    if annotation(pod, NAMES.ann_pinned_to) == node_of(pod) != node:
        annotations[NAMES.ann_away] = DISPLACED  # a move that a user requested changes this when it succeeds
    meta["uid"] = metadata.new_uid()
    meta["creationTimestamp"] = metadata.now()
    meta["generation"] = 1
    merged = {**(meta.get("annotations") or {}), **annotations}
    kept = {key: value for key, value in merged.items() if value is not None}
    if kept:
        meta["annotations"] = kept
    else:
        meta.pop("annotations", None)
    status: Obj = {"phase": "Pending"}
    quality = (pod.get("status") or {}).get("qosClass")
    if quality:
        status["qosClass"] = quality
    pod["status"] = status
    _place(pod, node)
    return pod


def _rewrite(call: Call, make: Callable[[Entry], Obj]) -> Entry:
    """Stores the result of `make`, including server-owned fields. Retries if another write came first."""
    dry_run = is_dry_run(call)
    while True:
        current = call.existing()
        new = make(current)
        call.strategy.validate_create(call.resource, new)
        call.cluster.access.admit(call.user, call.info, current.obj, new)
        if dry_run:
            return unstored(current.key, new, current.revision)
        try:
            return writes.put(call, current, new)
        except ApiFailure as failure:
            if not writes.overtaken(call, current, failure):
                raise
