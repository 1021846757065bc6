"""Decides a program's tests of its platform, so that a branch for another chip gets no grants."""

import ast
from collections.abc import Callable

from kube32.python.analysis.values import Named, Values

# What a pod's runtime reports, under both names of its module.
_ATTRIBUTES = {"platform": "kube32", "implementation.name": "micropython"}
_FACTS = {f"{module}.{name}": value for module in ("sys", "usys") for name, value in _ATTRIBUTES.items()}

_Evaluate = Callable[[ast.expr], Values]


def outcome_of(test: ast.expr, evaluate: _Evaluate) -> bool | None:
    """The value of a condition in every pod, or None if it depends on more than the platform."""
    match test:
        case ast.UnaryOp(ast.Not(), inner):
            outcome = outcome_of(inner, evaluate)
            return None if outcome is None else not outcome
        case ast.BoolOp(operator, parts):
            outcomes = {outcome_of(part, evaluate) for part in parts}
            deciding = isinstance(operator, ast.Or)
            return deciding if deciding in outcomes else None if None in outcomes else not deciding
        case ast.Compare(left, [ast.Eq() | ast.NotEq() | ast.In() | ast.NotIn() as operator], [right]):
            return _compared(left, operator, right, evaluate)
        case ast.Call(ast.Attribute(owner, "startswith"), [ast.Constant(str(start))], []):
            return fact.startswith(start) if (fact := _fact(owner, evaluate)) else None
    return None


def _compared(left: ast.expr, operator: ast.cmpop, right: ast.expr, evaluate: _Evaluate) -> bool | None:
    first, second = _literal(left), _literal(right)
    if first is None and second is not None:
        first = _fact(left, evaluate)
    elif second is None and first is not None:
        second = _fact(right, evaluate)
    else:
        return None
    if not isinstance(first, str) or second is None:
        return None
    holds = first in second if isinstance(operator, ast.In | ast.NotIn) else first == second
    return holds != isinstance(operator, ast.NotEq | ast.NotIn)


def _literal(node: ast.expr) -> str | list[object] | None:
    match node:
        case ast.Constant(str(text)):
            return text
        case ast.Tuple(items) | ast.List(items) | ast.Set(items):
            values: list[object] = [item.value for item in items if isinstance(item, ast.Constant)]
            return values if len(values) == len(items) else None
    return None


def _fact(node: ast.expr, evaluate: _Evaluate) -> str | None:
    values = list(evaluate(node)) if isinstance(node, ast.Name | ast.Attribute) else []
    return _FACTS.get(values[0].name) if len(values) == 1 and isinstance(values[0], Named) else None
