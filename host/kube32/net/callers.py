"""Which pod made a call, and which pods take calls only from their own namespace."""

from collections.abc import Mapping

from kube32.contract import NAMES


def last_entry(header: str) -> str:
    """Of a call chain or X-Forwarded-For. The node appends it, so neither a pod nor a client can choose it."""
    return header.rpartition(",")[2].strip()


def runs_device_or_rules(labels: Mapping[str, str]) -> bool:
    """Whether a pod with these labels is a driver or runs rules."""
    return NAMES.label_driver in labels or NAMES.label_rules in labels


def operates_devices(labels: Mapping[str, str]) -> bool:
    """Whether the pod is a driver, rules or a page. Ingress rules never keep it from its namespace's Devices."""
    return runs_device_or_rules(labels) or labels.get(NAMES.label_component) == NAMES.component_page


def is_foreign(caller: str, namespace: str, labels: Mapping[str, str]) -> bool:
    """Whether `caller` (NAMESPACE/NAME, or "" for no pod) calls a driver, rules or a page of another namespace."""
    return bool(caller) and caller.partition("/")[0] != namespace and operates_devices(labels)
