"""Label selectors inside objects: checks their syntax."""

from kube32.api.admission import names
from kube32.api.admission.meta import check_labels
from kube32.api.admission.problems import Problems
from kube32.contract import text
from kube32.model.objects import Obj

_OPERATORS = ("In", "NotIn", "Exists", "DoesNotExist")


def check_selector(selector: Obj, path: str, problems: Problems) -> None:
    """Validates a label selector."""
    check_labels(selector.get("matchLabels") or {}, f"{path}.matchLabels", problems)
    for index, rule in enumerate(selector.get("matchExpressions") or ()):
        _check_rule(rule, f"{path}.matchExpressions[{index}]", problems)


def _check_rule(rule: Obj, path: str, problems: Problems) -> None:
    key, operator, values = rule.get("key", ""), rule.get("operator", ""), rule.get("values") or []
    if operator in ("In", "NotIn") and not values:
        problems.required(f"{path}.values", text.validation.selector_values())
    elif operator in ("Exists", "DoesNotExist") and values:
        problems.forbidden(f"{path}.values", text.validation.selector_no_values())
    elif operator and operator not in _OPERATORS:
        problems.invalid(f"{path}.operator", operator, text.validation.selector_operator())
    if key:
        problems.invalids(f"{path}.key", key, names.qualified_name(key))
    for index, value in enumerate(values):
        problems.invalids(f"{path}.values[{index}]", value, names.label_value(value))


def is_empty(selector: Obj) -> bool:
    """Whether the selector has no conditions and therefore selects everything."""
    return not selector.get("matchLabels") and not selector.get("matchExpressions")
