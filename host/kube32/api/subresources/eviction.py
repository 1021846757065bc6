"""Evicts a pod, as `kubectl drain` does ("Drain and evictions" in the specification).

A pod that can move does: the answer comes at once, and the Checkpoint controller carries the move out. If no other node
takes it now, it is saved and waits for one. Any other is deleted. PodDisruptionBudgets have to allow both; a move asks
none, since its pod goes on after a moment.
"""

from collections.abc import Iterable

import orjson

from kube32.api.admission import metadata
from kube32.api.admission.fields import check_fields
from kube32.api.call import Call, warning_headers
from kube32.api.http import Response
from kube32.api.nodes.drains import mark_drained
from kube32.api.nodes.inputs import missing_inputs
from kube32.api.rbac import authorizer
from kube32.api.routes import RequestInfo
from kube32.api.schema import bodies
from kube32.api.status import ApiFailure, dump, object_details, success
from kube32.api.subresources.binding import unbind
from kube32.api.verbs import delete, delete_options, writes
from kube32.api.verbs.delete_options import Options
from kube32.contract import NAMES, Resource, resource_of, text
from kube32.formats.times import now_rfc3339
from kube32.model import budgets
from kube32.model.blockers import NEVER, blockers_of, facts_of, pinned_digest
from kube32.model.checkpoints import EVICTION, awaits, has_data, is_open, is_stored, may_wait
from kube32.model.homes import home_of
from kube32.model.images import module_of
from kube32.model.objects import (
    Obj,
    annotation,
    condition,
    containers,
    controller_of,
    has_started,
    is_deleting,
    is_finished,
    is_true,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.rule_sets import is_rules_pod
from kube32.model.workloads import can_only_return

_KIND, _VERSION = "Eviction", "policy/v1"
_NAME_CHARS = 50


async def handle(call: Call) -> Response:
    """Handles POST .../pods/<name>/eviction. Returns 201 with a Status.

    With the annotation kube32.io/migration: Never on the Eviction the pod is deleted in any case. Raises ApiFailure
    400, 404, 409 or 422, and 429 if a budget does not allow the deletion now or no other node could start the pod.
    """
    data, media = await call.body(), bodies.media_type(call.request)
    body = bodies.decode(data, media, call.resource, call.limits, _KIND, _VERSION)
    call.warnings.extend(check_fields(_KIND, body, call.request.q("fieldValidation")))
    metadata.place(call.resource, body["metadata"], call.info.namespace, call.info.name)
    options = delete_options.of(call, body.get("deleteOptions") or {})
    moves = annotation(body, NAMES.ann_migration) != NEVER
    pod = call.existing().obj
    _check_home(call, pod)
    # Nodes are queried first: nothing may be awaited between the check of the budgets and the write.
    can_move = moves and not _reasons_to_stay(call, pod)
    obstacle = await _no_room(call, pod) if can_move else ""
    missing = []
    if can_move and has_started(pod):
        missing = await missing_inputs(call.store, call.cluster.kubelets, pod)
    if (
        options.uid or not node_of(pod) or node_of(call.existing().obj) == node_of(pod)
    ):  # else it has just left
        _evict(call, options, obstacle, missing, moves=moves)
    elif not options.dry_run:
        mark_drained(call.store, node_of(pod))
    return Response(201, dump(success()), warning_headers(call.warnings))


def _evict(call: Call, options: Options, obstacle: str, missing: list[str], *, moves: bool) -> None:
    pod = call.existing().obj
    metadata.check_preconditions(call.resource, pod, options.uid, options.resource_version)
    awaited = next((checkpoint for checkpoint in _open_moves(call, pod) if awaits(pod, checkpoint)), None)
    on_its_way = awaited is not None
    if awaited is not None and not options.dry_run:
        mark_drained(call.store, str(status_of(awaited).get("nodeName") or ""))
    is_drained = _is_cordoned(_node(call, node_of(pod)))
    if not is_drained and not options.uid:
        _check_meant(call, pod)
    if _leaves(call, pod) or (on_its_way and not is_drained):
        return  # once is enough
    if moves and _can_start_elsewhere(call, pod):
        uid = uid_of(pod)
        if (
            not options.dry_run
            and node_of(pod)
            and not unbind(call, lambda now: uid_of(now) == uid and _can_start_elsewhere(call, now))
        ):
            _evict(
                call, options, obstacle, missing, moves=moves
            )  # it has started just now, or is another one
        return
    if not on_its_way and (is_deleting(pod) or is_finished(pod) or not has_started(pod)):
        delete.remove(call, call.info.name, options)  # nobody misses it
        return
    stays = _reasons_to_stay(call, pod) if moves else [text.blockers.migration_never()]
    if not stays:
        _check_inputs(call, pod, missing)
        _send_away(call, pod, obstacle, dry_run=options.dry_run)
        return
    cause = ", ".join(stays)
    _check_owner(call, pod, cause, is_tied=can_only_return(pod, _all(call, resource_of("Node"))))
    _check_budgets(call, pod, cause if moves else "")
    if moves and annotation(pod, NAMES.ann_migration) != NEVER:
        call.warnings.append(text.answers.evicted_without_state(pod=name_of(pod), cause=cause))
    if not options.dry_run:
        _explain(call, pod)
        options.resource_version = ""  # it was checked
    options.uid = uid_of(pod)
    delete.remove(call, call.info.name, options)


def _check_home(call: Call, pod: Obj) -> None:
    """Raises ApiFailure 409 if a stopping worker evicts a program whose home it is: the worker saves that pod."""
    name = str((controller_of(pod) or {}).get("name"))
    owner = call.store.get(resource_of("Deployment").object_key(namespace_of(pod), name))
    home = home_of(pod, None if owner is None else owner.obj)
    is_own_eviction = home == node_of(pod) == authorizer.node_of(call.user)
    if is_own_eviction and not any(_open_moves(call, pod)):
        why = text.answers.stays_at_home(pod=name_of(pod))
        raise ApiFailure(409, why, details=object_details(call.resource, name_of(pod)))


# --- pods that move ---


def _check_meant(call: Call, pod: Obj) -> None:
    """Raises ApiFailure 404 if the pod has moved while the client, who evicts by name, was told to wait.

    kubectl takes that for the end of the pod that it wants gone. After a 201 it would wait for the new one to end.
    """
    if call.cluster.refused_evictions.meant_another(call.user.name, pod):
        why = text.answers.pod_has_left(pod=name_of(pod), node=node_of(pod))
        raise ApiFailure(404, why, details=object_details(call.resource, name_of(pod)))


def _check_inputs(call: Call, pod: Obj, missing: list[str]) -> None:
    """Raises ApiFailure 429, at which kubectl prints the reason and retries, if no other node could start the pod."""
    if missing:
        cause = ", ".join(missing)
        _check_owner(call, pod, cause)
        call.cluster.refused_evictions.note(call.user.name, pod)
        raise ApiFailure(429, text.migration.eviction_waits(pod=name_of(pod), cause=cause))


def _leaves(call: Call, pod: Obj) -> bool:
    """Whether the pod was evicted already."""
    return any(spec_of(checkpoint).get("podUID") == uid_of(pod) for checkpoint in _open_moves(call, pod))


def _open_moves(call: Call, pod: Obj) -> Iterable[Obj]:
    for checkpoint in _all(call, resource_of("Checkpoint"), namespace_of(pod)):
        if spec_of(checkpoint).get("podName") == name_of(pod) and is_open(checkpoint):
            yield checkpoint


def _can_start_elsewhere(call: Call, pod: Obj) -> bool:
    """Whether the pod has yet to start, and would be missed if it were deleted."""
    return _waits_for_state(call, pod) or _waits_for_leaving_node(call, pod)


def _waits_for_leaving_node(call: Call, pod: Obj) -> bool:
    """Whether nobody would make the pod again that has come to a node just when its process was told to end."""
    if has_started(pod) or is_deleting(pod) or is_finished(pod):
        return False
    if any(awaits(pod, move) and not is_stored(move) for move in _open_moves(call, pod)):
        return False
    return controller_of(pod) is None and _is_leaving(call, pod)


def _waits_for_state(call: Call, pod: Obj) -> bool:
    """Whether the pod has yet to be restored from a saved state, which another node can do as well.

    That state may go with the pod, so it is not deleted.
    """
    name = annotation(pod, NAMES.ann_restore_from)
    found = call.store.get(resource_of("Checkpoint").object_key(namespace_of(pod), name)) if name else None
    if found is None or not has_data(found.obj):
        return False
    if is_open(found.obj) and not is_stored(found.obj):
        return False
    return awaits(pod, found.obj) and (controller_of(pod) or {}).get("kind") != "DaemonSet"


def _reasons_to_stay(call: Call, pod: Obj) -> list[str]:
    """Returns what keeps the pod from moving, as far as the objects tell. The rest is found by the move."""
    owner = controller_of(pod) or {}
    if owner.get("kind") == "DaemonSet":
        return [text.answers.daemon_pod()]
    digest = pinned_digest(pod)
    name = module_of(str(containers(pod)[0].get("image", "")))
    module = call.store.get(resource_of("Module").object_key("", name)) if name else None
    stored = not digest or call.cluster.modules.has(digest)
    return blockers_of(pod, facts_of(pod, None if module is None else module.obj, stored=stored))


def _send_away(call: Call, pod: Obj, obstacle: str, *, dry_run: bool) -> None:
    """Has a pod moved; or saved until a node has room, which is a disruption."""
    if obstacle:
        _check_owner(call, pod, obstacle)
        _check_budgets(call, pod, obstacle)
        if is_true(_node(call, node_of(pod)) or {}, "Ready"):  # else it may have no state to save any more
            call.warnings.append(text.answers.evicted_to_wait(pod=name_of(pod), cause=obstacle))
    if not dry_run:
        _move(call, pod, waits=bool(obstacle))


async def _no_room(call: Call, pod: Obj) -> str:
    """Returns why no other node takes the pod now, "" if one does."""
    others = (node for node in _all(call, resource_of("Node")) if name_of(node) != node_of(pod))
    if not any(is_true(node, "Ready") and not _is_cordoned(node) for node in others):
        return text.answers.no_other_node()
    return "" if call.cluster.no_target is None else await call.cluster.no_target(pod)


def _move(call: Call, pod: Obj, *, waits: bool) -> None:
    """Asks for the move. The Checkpoint is made by the server: who may evict a pod need not be allowed to save it."""
    resource, namespace = resource_of("Checkpoint"), namespace_of(pod)
    node = _node(call, node_of(pod))
    # Such an eviction is over when the node is back, or takes pods again.
    marks = {NAMES.ann_left: "true"} if _is_leaving(call, pod) else {}
    if _is_cordoned(node):
        marks[NAMES.ann_drained] = "true"
    info = RequestInfo("create", resource, namespace=namespace)
    writes.create(
        Call(call.cluster, call.request, info, resource, call.user),
        {
            "apiVersion": resource.api_version,
            "kind": resource.kind,
            "metadata": {
                "generateName": f"{name_of(pod)[:_NAME_CHARS]}-eviction-",
                "labels": {NAMES.label_trigger: EVICTION},
                "annotations": marks,
            },
            "spec": {"podName": name_of(pod), "podUID": uid_of(pod), "action": "Move"},
        },
        server_annotations={NAMES.ann_may_wait: "true"} if waits else None,
    )


# --- pods that are deleted ---


def _check_owner(call: Call, pod: Obj, cause: str, *, is_tied: bool = False) -> None:
    """Raises ApiFailure 409 if no other node would start the pod, and its worker was stopped: it returns with it."""
    if (is_tied or controller_of(pod) is None or is_rules_pod(pod)) and _is_leaving(call, pod):
        why = text.answers.stays_with_node(pod=name_of(pod), cause=cause, node=node_of(pod))
        raise ApiFailure(409, why, details=object_details(call.resource, name_of(pod)))


def _check_budgets(call: Call, pod: Obj, cause: str) -> None:
    """Raises ApiFailure 429 unless every budget of the pod allows now that it is deleted or waits."""
    pods: list[Obj] = []
    checkpoints = _all(call, resource_of("Checkpoint"), namespace_of(pod))
    leaving = {str(spec_of(c).get("podUID")) for c in checkpoints if is_open(c) and may_wait(c)}
    for budget in _all(call, resource_of("PodDisruptionBudget"), namespace_of(pod)):
        if not budgets.covers(budget, pod):
            continue
        pods = pods or _all(call, call.resource, namespace_of(pod))
        room = budgets.room(budget, pods, lambda namespace, owner: _scale(call, namespace, owner), leaving)
        if room.allowed or _may_go_unhealthy(budget, pod, room):
            continue
        call.cluster.refused_evictions.note(call.user.name, pod)
        words = text.answers.budget_refuses(
            budget=name_of(budget), desired=room.desired, healthy=room.healthy
        )
        # Without Retry-After, at which clients would wait in silence: kubectl prints the reason and tries again.
        causes = [{"reason": "DisruptionBudget", "message": words}]
        said = words + (text.answers.cannot_move(cause=cause) if cause else "")
        raise ApiFailure(429, said, details={"causes": causes})


def _may_go_unhealthy(budget: Obj, pod: Obj, room: budgets.Room) -> bool:
    if budgets.is_healthy(pod):
        return False
    always = spec_of(budget).get("unhealthyPodEvictionPolicy") == "AlwaysAllow"
    return always or room.healthy >= room.desired > 0


def _scale(call: Call, namespace: str, owner: Obj) -> int | None:
    try:
        resource = resource_of(str(owner.get("kind")))
    except KeyError:
        return None
    found = call.store.get(resource.object_key(namespace, str(owner.get("name"))))
    return budgets.scale(None if found is None else found.obj)


def _explain(call: Call, pod: Obj) -> None:
    """Sets the condition by which Job controllers and people tell an eviction from a failure of the pod."""
    current = call.existing()
    new = orjson.loads(current.value)
    before = condition(new, "DisruptionTarget")
    rest = [c for c in new["status"].get("conditions") or () if c is not before]
    disrupted = {
        "type": "DisruptionTarget",
        "status": "True",
        "reason": text.nodes.eviction_reason(),
        "message": text.nodes.eviction_message(),
        "lastTransitionTime": now_rfc3339(),
    }
    new["status"]["conditions"] = [*rest, disrupted]
    try:
        writes.put(call, current, new)
    except ApiFailure as failure:
        if not writes.overtaken(call, current, failure):
            raise


# --- what is there ---


def _all(call: Call, resource: Resource, namespace: str = "") -> list[Obj]:
    prefix = f"{resource.prefix}{namespace}/" if namespace else resource.prefix
    return [entry.obj for entry in call.store.scan(prefix)[0]]


def _node(call: Call, name: str) -> Obj | None:
    found = call.store.get(resource_of("Node").object_key("", name)) if name else None
    return None if found is None else found.obj


def _is_leaving(call: Call, pod: Obj) -> bool:
    """Whether the pod's worker is stopping.

    Only then does it evict its own pods, and its mark is lost if the Node is deleted meanwhile.
    """
    if authorizer.node_of(call.user) is not None:
        return True
    return annotation(_node(call, node_of(pod)) or {}, NAMES.ann_left) == "true"


def _is_cordoned(node: Obj | None) -> bool:
    return node is not None and bool(spec_of(node).get("unschedulable"))
