"""Derives an MQTT filter from the constant parts of a topic that a program computes."""

import ast
import re

from kube32.python.analysis.values import Call

_UNKNOWN = "\0"
_PERCENT_FIELD = re.compile(r"%(\(\w*\))?[-+ #0-9.*]*[a-zA-Z%]")
_BRACE_FIELD = re.compile(r"\{[^}]*\}")
_NOT_LITERAL = re.compile(r"[\0-\x1f,+#]")  # an annotation's separators, and the wildcards
_MOST_STEPS = 200


def filter_of(call: Call, assigned: dict[str, ast.expr | None]) -> str:
    """Returns a filter such as home/+/alarm, or "" if the topic's first level is not constant.

    `assigned` has the variables that the call's file assigns once. A computed part counts as one level, except at
    the end, where it may have any number.
    """
    if not isinstance(call.node, ast.Call):
        return ""
    named = [each.value for each in call.node.keywords if each.arg in ("topic", "topic_filter")]
    text = _text_of(next(iter(call.node.args[:1] + named), None), assigned)
    levels = ["+" if _NOT_LITERAL.search(level) else level for level in text.split("/")]
    if levels[0] == "+":
        return ""
    if text.endswith((_UNKNOWN, "#")):
        levels[-1] = "#"
    return "/".join(levels)


def _text_of(node: ast.expr | None, assigned: dict[str, ast.expr | None]) -> str:
    """The text has _UNKNOWN for each part that is not constant."""
    parts: list[str] = []
    pending = [node]
    for _ in range(_MOST_STEPS):
        if not pending:
            return "".join(parts)
        match pending.pop():
            case ast.BinOp(left, ast.Add(), right):
                pending += [right, left]
            case ast.JoinedStr(values):
                pending += reversed(values)
            case ast.FormattedValue(value, -1, None) | ast.Call(ast.Attribute(value, "encode")):
                pending.append(value)
            case ast.Name(name):
                pending.append(assigned.get(name))
            case ast.BinOp(template, ast.Mod()):
                parts.append(_PERCENT_FIELD.sub(_UNKNOWN, _constant(template, assigned)))
            case ast.Call(ast.Attribute(template, "format")):
                parts.append(_BRACE_FIELD.sub(_UNKNOWN, _constant(template, assigned)))
            case other:
                parts.append(_constant(other, assigned))
    return _UNKNOWN


def _constant(node: ast.expr | None, assigned: dict[str, ast.expr | None]) -> str:
    match assigned.get(node.id) if isinstance(node, ast.Name) else node:
        case ast.Constant(str(text)):
            return text
        case ast.Constant(bytes(data)):
            return data.decode(errors="replace")
    return _UNKNOWN
