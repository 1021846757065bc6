"""Checks that an applied object fits its schema: no unknown fields, no list items that are duplicates or lack keys."""

from typing import Any

from kube32.api.apply.field_sets import shown
from kube32.api.apply.nodes import ANY_NODE, ITEMS, LEAF, MAP, Node
from kube32.api.apply.object_fields import NotTyped, element_of
from kube32.contract import text

_MOST = 10


def faults(value: Any, node: Node) -> list[str]:
    """Returns up to ten errors, each with its path, in the wording of structured-merge-diff."""
    found: list[str] = []
    _check(value, node, "", found)
    return found[:_MOST]


def _check(value: Any, node: Node, path: str, found: list[str]) -> None:
    kind = node.of(value)
    if kind == LEAF or len(found) >= _MOST:
        return
    if kind == MAP:
        for key, inner in value.items():
            child = node.fields.get(key) or node.element
            if child is None and node.kind == MAP:
                found.append(text.requests.apply_unknown_field(path=path, key=key))
            else:
                _check(inner, child or ANY_NODE, f"{path}.{key}", found)
        return
    seen: set[str] = set()
    for index, item in enumerate(value):
        try:
            element = element_of(item, node)
        except NotTyped as error:
            found.append(f"{path}: element {index}: {error}")
            continue
        if element in seen:
            what = "duplicate entries for key" if kind == ITEMS else "duplicate entries for value"
            found.append(f"{path}: {what} {shown((element,))}")
        seen.add(element)
        if node.element is not None:
            _check(item, node.element, f"{path}{shown((element,))}", found)
