"""Prevents privilege escalation: users can only grant rights that they have themselves.

To write a role, a user needs all of its rules or the verb `escalate`. To write a binding, a user needs all
rules of its role or the verb `bind` on that role. To write a Checkpoint that counts as an eviction, whose pod is
deleted if it cannot move, a user must be allowed to evict that pod.
"""

from typing import Any

from kube32.api.http import UserInfo
from kube32.api.rbac import aggregation
from kube32.api.rbac.index import Decision, role_key_of
from kube32.api.rbac.policy import KINDS, Rbac
from kube32.api.rbac.rules import Attributes, TooManyParts, missing, quoted, shown
from kube32.api.routes import RequestInfo
from kube32.api.status import forbidden_because, not_found
from kube32.contract import Resource, resource_of, text
from kube32.contract.rbac import GROUP
from kube32.model.checkpoints import is_eviction
from kube32.model.objects import Obj, spec_of

_EVERYTHING = [
    {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]},
    {"nonResourceURLs": ["*"], "verbs": ["*"]},
]


def concerns(info: RequestInfo) -> bool:
    """Whether the request is for a role or a binding."""
    return info.group == GROUP and info.resource is not None and info.resource.kind in KINDS


def admit(rbac: Rbac, user: UserInfo, info: RequestInfo, old: Obj | None, new: Obj | None) -> None:
    """Raises ApiFailure 403 if `user` would grant rights that it does not have, 404 if a binding's role is missing.

    `old` is None for a create, `new` for a delete. Do not call it for admin and controllers.
    """
    resource = info.resource
    if new is None or resource is None:
        return
    name = new["metadata"].get("name") or info.name
    if resource.kind in ("Role", "ClusterRole"):
        _check_role(rbac, user, resource, info.namespace, name, old, new)
    else:
        _check_binding(rbac, user, resource, info.namespace, name, old, new)


def admit_checkpoint(rbac: Rbac, user: UserInfo, info: RequestInfo, old: Obj | None, new: Obj | None) -> None:
    """Raises ApiFailure 403 if `user` would evict a pod by a Checkpoint, but must not evict it."""
    resource = info.resource
    if new is None or resource is None or not resource.builtin or resource.kind != "Checkpoint":
        return
    if not is_eviction(new) or (old is not None and is_eviction(old)):
        return
    pod = str(spec_of(new).get("podName") or "")
    if not rbac.decide(user, Attributes("create", "", "pods", "eviction", info.namespace, pod)).allowed:
        name = new["metadata"].get("name") or info.name
        raise forbidden_because(resource, name, text.answers.eviction_label(user=user.name, pod=pod))


def _check_role(
    rbac: Rbac,
    user: UserInfo,
    resource: Resource,
    namespace: str,
    name: str,
    old: Obj | None,
    new: Obj,
) -> None:
    aggregates = aggregation.is_aggregated(new) and (
        old is None or new.get("aggregationRule") != old.get("aggregationRule")
    )
    unchanged = old is not None and (new.get("rules") or []) == (old.get("rules") or [])
    if unchanged and not aggregates:
        return
    if _may(rbac, user, "escalate", resource, namespace, name).allowed:
        return
    if aggregates and missing(rbac.index.rules(user, ""), _EVERYTHING, rbac.limits.rbac_rule_parts):
        why = "must have cluster-admin privileges to use an aggregationRule"
        raise forbidden_because(resource, name, why)
    _check_held(rbac, user, resource, namespace, name, new.get("rules"))


def _check_binding(
    rbac: Rbac,
    user: UserInfo,
    resource: Resource,
    namespace: str,
    name: str,
    old: Obj | None,
    new: Obj,
) -> None:
    reference = new.get("roleRef") or {}
    if (
        old is not None
        and reference == old.get("roleRef")
        and (new.get("subjects") or []) == (old.get("subjects") or [])
    ):
        return
    role = resource_of("Role" if reference.get("kind") == "Role" else "ClusterRole")
    role_name = str(reference.get("name", ""))
    if _may(rbac, user, "bind", role, namespace, role_name).allowed:
        return
    rows = rbac.index.role_rows(role_key_of(reference, namespace))
    if rows is None:
        raise not_found(role, role_name)
    _check_held(rbac, user, resource, namespace, name, rows)


def _check_held(rbac: Rbac, user: UserInfo, resource: Resource, namespace: str, name: str, rows: Any) -> None:
    limit = rbac.limits.rbac_rule_parts
    try:
        lacking = missing(rbac.index.rules(user, namespace), rows, limit)
    except TooManyParts:
        raise forbidden_because(resource, name, text.answers.rbac_parts(limit=limit)) from None
    if not lacking:
        return
    who = f'user "{user.name}" (groups={quoted(user.groups)})'
    listed = "\n".join(sorted({shown(row) for row in lacking}))
    why = f"{who} is attempting to grant RBAC permissions not currently held:\n{listed}"
    if bound := rbac.index.missing(user, namespace):
        why += f"; resolution errors: [{', '.join(bound)}]"
    raise forbidden_because(resource, name, why)


def _may(rbac: Rbac, user: UserInfo, verb: str, resource: Resource, namespace: str, name: str) -> Decision:
    return rbac.decide(user, Attributes(verb, GROUP, resource.plural, "", namespace, name))
