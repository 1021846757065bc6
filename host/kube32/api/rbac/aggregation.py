"""Computes the rules of aggregated ClusterRoles, which combine other ClusterRoles (aggregationRule).

Like in Kubernetes' controller, this happens whenever a ClusterRole changes.
"""

from collections.abc import Iterable

import orjson

from kube32.model.label_selectors import selects
from kube32.model.objects import Obj


def is_aggregated(role: Obj) -> bool:
    """Whether the rules of this ClusterRole are computed from others."""
    return bool((role.get("aggregationRule") or {}).get("clusterRoleSelectors"))


def rules_of(role: Obj, roles: Iterable[Obj]) -> list[Obj]:
    """Returns the rules of all roles that an aggregated role selects, without duplicates."""
    selectors = role["aggregationRule"]["clusterRoleSelectors"]
    own = role["metadata"]["name"]
    found: dict[bytes, Obj] = {}
    for other in sorted(roles, key=lambda item: str(item["metadata"]["name"])):
        labels = other["metadata"].get("labels") or {}
        is_selected = any(isinstance(each, dict) and selects(each, labels) for each in selectors)
        if other["metadata"]["name"] == own or not is_selected:
            continue
        for rule in other.get("rules") or ():
            found.setdefault(_canonical(rule), rule)
    return list(found.values())


def same(rules: list[Obj], others: list[Obj]) -> bool:
    """Whether both lists contain the same rules.

    The order is ignored. Otherwise, roles that select each other would update each other forever.
    """
    return {_canonical(rule) for rule in rules} == {_canonical(rule) for rule in others}


def _canonical(rule: Obj) -> bytes:
    return orjson.dumps(rule, option=orjson.OPT_SORT_KEYS)


def filled(roles: list[Obj]) -> list[Obj]:
    """Computes the rules of all aggregated roles in the list, even if they select one another."""
    for _ in roles:
        changed = False
        for role in roles:
            if is_aggregated(role) and not same(rules := rules_of(role, roles), role.get("rules") or []):
                role["rules"] = rules
                changed = True
        if not changed:
            break
    return roles
