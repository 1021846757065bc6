"""What who writes a controller reads of objects: their parts, quantities and times. Plain functions on plain JSON."""

from kube32.contract import Resource
from kube32.formats.quantity import to_int, to_millis
from kube32.formats.times import now_rfc3339, rfc3339_micro, seconds_since, unix_seconds
from kube32.model.label_selectors import selects
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    condition,
    is_deleting,
    is_true,
    key_of,
    labels_of,
    metadata_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
    version_of,
)

__all__ = [
    "Key",
    "Obj",
    "Resource",
    "annotation",
    "condition",
    "is_deleting",
    "is_true",
    "key_of",
    "labels_of",
    "metadata_of",
    "name_of",
    "namespace_of",
    "now_rfc3339",
    "rfc3339_micro",
    "seconds_since",
    "selects",
    "spec_of",
    "status_of",
    "to_int",
    "to_millis",
    "uid_of",
    "unix_seconds",
    "version_of",
]
