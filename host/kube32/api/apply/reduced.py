"""Pruning for the reduced server-side apply of boards, where only appliers own fields.

Kubernetes removes a whole map or list once nobody owns anything in it. Without owners for updates, that would
also drop the labels and finalizers that others have added.
"""

from typing import Any

from kube32.api.apply.field_sets import FieldSet
from kube32.api.apply.nodes import ANY_NODE, LEAF, MAP, Node
from kube32.api.apply.object_fields import element_of


def pruned(value: Any, last: FieldSet, wanted: FieldSet, node: Node, *, is_root: bool = True) -> Any:
    """Returns `value` without what is in `last`, unless `wanted` has it or something below it. Raises NotTyped.

    An object goes as a whole, with its defaults. Maps, lists and top-level fields keep what updates added.
    """
    if node.of(value) == LEAF:
        return value
    is_map = node.of(value) == MAP
    kept: dict[Any, Any] = {}
    for key, inner in value.items() if is_map else enumerate(value):
        element = f"f:{key}" if is_map else element_of(inner, node)
        if element not in last:
            kept[key] = inner
            continue
        child = node.child(str(key)) if is_map else node.element or ANY_NODE
        rest = pruned(inner, last[element], wanted.get(element, {}), child, is_root=False)
        goes_whole = child.of(inner) == LEAF or (child.fields and not is_root)
        if element in wanted or (rest and not goes_whole):
            kept[key] = rest
    return kept if is_map else list(kept.values())
