"""How the objects of a rules file are recognized (docs/guide/rules.md)."""

from kube32.contract import NAMES
from kube32.model.objects import Obj, is_deleting, labels_of, metadata_of

LABEL = NAMES.label_rules
"""Has the name of the rules, on each of their objects."""
SUMMARY_KEY = "rules.json"
"""The key of their ConfigMap that has the rules as they were written."""


def is_rules_pod(pod: Obj) -> bool:
    """Whether the ConfigMap of a rules file owns the pod."""
    return NAMES.finalizer_rules in (metadata_of(pod).get("finalizers") or ())


def awaits_restart(pod: Obj) -> bool:
    """Whether it is a deleted rules pod that has stopped, and that no other finalizer keeps."""
    metadata = metadata_of(pod)
    has_stopped = is_deleting(pod) and not metadata.get("deletionGracePeriodSeconds")
    return has_stopped and metadata.get("finalizers") == [NAMES.finalizer_rules]


def rules_of(obj: Obj) -> str:
    """The name of the rules that an object is part of, or ""."""
    return str(labels_of(obj).get(LABEL, ""))


def names_in(summary: Obj, key: str) -> set[str]:
    """The "devices" or the "outputs" of the rules with this summary."""
    return set(filter(None, (summary.get("data") or {}).get(key, "").split(",")))
