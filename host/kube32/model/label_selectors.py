"""Matches the label selectors inside objects, matchLabels and matchExpressions, against labels."""

from collections.abc import Mapping

from kube32.model.objects import Obj


def selects(selector: Obj, labels: Mapping[str, str]) -> bool:
    """Whether the selector matches these labels. An empty one matches all."""
    return all(labels.get(k) == v for k, v in (selector.get("matchLabels") or {}).items()) and all(
        holds(rule, labels) for rule in selector.get("matchExpressions") or ()
    )


def holds(rule: Obj, labels: Mapping[str, str]) -> bool:
    """Whether one of the matchExpressions is true of these labels. An unknown operator never is."""
    value, values = labels.get(str(rule.get("key"))), rule.get("values") or []
    match rule.get("operator"):
        case "In":
            return value in values
        case "NotIn":
            return value not in values
        case "Exists":
            return value is not None
        case "DoesNotExist":
            return value is None
    return False
