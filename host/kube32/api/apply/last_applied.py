"""Lets clients switch between client-side and server-side `kubectl apply`.

Client-side apply stores the applied object in the annotation last-applied-configuration. As in kube-apiserver,
the manager "kubectl" may take over the fields that this annotation lists, and a server-side apply updates the
annotation.
"""

from collections.abc import Callable

import orjson

from kube32.api.apply import object_fields
from kube32.api.apply.engine import Scope, owned
from kube32.api.apply.field_sets import FieldSet, difference
from kube32.api.apply.nodes import Node
from kube32.api.schema import bodies
from kube32.api.status import ApiFailure
from kube32.contract import CONSTANTS
from kube32.model.objects import Obj

KUBECTL = "kubectl"
_ANNOTATION = "kubectl.kubernetes.io/last-applied-configuration"


def allowed(live: Obj, node: Node, scope: Scope, decode: Callable[[Obj], object]) -> FieldSet:
    """Returns the fields that the annotation lists and whose values have not changed since.

    `decode` converts an object into the form in which it is stored.
    """
    text = _annotations(live).get(_ANNOTATION)
    try:
        last = orjson.loads(text) if text else None
        if not isinstance(last, dict):
            return {}
        bodies.check_metadata(last)
        decode(last)
        last = scope.of(last)
        changed, _ = object_fields.compare(live, last, node)
        return difference(owned(object_fields.applied(last, node)), changed)
    except ValueError, TypeError, KeyError, RecursionError, ApiFailure:
        return {}


def follow(new: Obj, sent: Obj) -> None:
    """Writes the applied object into the annotation, if the object has this annotation."""
    annotations = _annotations(new)
    if _ANNOTATION not in annotations:
        return
    metadata = dict(sent["metadata"])
    # kubectl writes the annotations field even if it is empty.
    metadata["annotations"] = {
        k: v for k, v in (metadata.get("annotations") or {}).items() if k != _ANNOTATION
    }
    text = orjson.dumps({**sent, "metadata": metadata}, option=orjson.OPT_SORT_KEYS).decode() + "\n"
    size = sum(len(k) + len(v) for k, v in annotations.items() if k != _ANNOTATION)
    kept = {**annotations, _ANNOTATION: text}
    if size + len(_ANNOTATION) + len(text) > CONSTANTS.annotations_bytes:
        del kept[_ANNOTATION]
    new["metadata"]["annotations"] = kept


def _annotations(obj: Obj) -> dict[str, str]:
    return obj["metadata"].get("annotations") or {}
