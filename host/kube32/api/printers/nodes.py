"""Table cells of Nodes and Events."""

from collections.abc import Iterator

from kube32.api.printers.base import (
    NONE,
    UNKNOWN,
    Cell,
    Printer,
    mapping,
    maps,
    number,
    since,
    string,
)
from kube32.model.events import to_core
from kube32.model.objects import Obj

_ROLE_PREFIX = "node-role.kubernetes.io/"
_ROLE_LABEL = "kubernetes.io/role"


def status(obj: Obj, _now: float) -> str:
    """STATUS: Ready, NotReady or Unknown, and SchedulingDisabled if the node is cordoned."""
    ready = next((c for c in maps(mapping(obj, "status"), "conditions") if c.get("type") == "Ready"), None)
    shown = "Unknown" if ready is None else "Ready" if ready.get("status") == "True" else "NotReady"
    return f"{shown},SchedulingDisabled" if mapping(obj, "spec").get("unschedulable") is True else shown


def roles(obj: Obj, _now: float) -> str:
    """ROLES, taken from the node's labels."""
    return ",".join(sorted(set(_roles(mapping(obj, "metadata", "labels"))))) or NONE


def _roles(labels: Obj) -> Iterator[str]:
    for key, value in labels.items():
        if key.startswith(_ROLE_PREFIX) and len(key) > len(_ROLE_PREFIX):
            yield key[len(_ROLE_PREFIX) :]
        elif key == _ROLE_LABEL and value:
            yield str(value)


def _address(kind: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        addresses = maps(mapping(obj, "status"), "addresses")
        return next((string(a.get("address")) for a in addresses if a.get("type") == kind), NONE)

    return cell


def _info(key: str) -> Printer:
    def cell(obj: Obj, _now: float) -> Cell:
        return string(mapping(obj, "status", "nodeInfo").get(key), UNKNOWN)

    return cell


def last_seen(obj: Obj, now: float) -> str:
    """LAST SEEN."""
    obj = to_core(obj)
    series = obj.get("series")
    if isinstance(series, dict):
        return since(series.get("lastObservedTime"), now)
    last = obj.get("lastTimestamp")
    return first_seen(obj, now) if last is None else since(last, now)


def first_seen(obj: Obj, now: float) -> str:
    """FIRST SEEN."""
    obj = to_core(obj)
    first = obj.get("firstTimestamp")
    return since(obj.get("eventTime") if first is None else first, now)


def about(obj: Obj, _now: float) -> str:
    """OBJECT: kind and name of the object that the event is about."""
    obj = to_core(obj)
    found = mapping(obj, "involvedObject")
    kind, name = string(found.get("kind")).lower(), string(found.get("name"))
    return f"{kind}/{name}" if name else kind


def source(obj: Obj, _now: float) -> str:
    """SOURCE: component and host."""
    obj = to_core(obj)
    found = mapping(obj, "source")
    component = string(found.get("component"), string(obj.get("reportingComponent")))
    host = string(found.get("host"), string(obj.get("reportingInstance")))
    return f"{component}, {host}" if host else component


def message(obj: Obj, _now: float) -> str:
    """MESSAGE."""
    obj = to_core(obj)
    return string(obj.get("message")).strip()


def count(obj: Obj, _now: float) -> int:
    """COUNT."""
    obj = to_core(obj)
    series = obj.get("series")
    if isinstance(series, dict):
        return number(series.get("count"))
    return number(obj.get("count")) or 1


PRINTERS: dict[str, Printer] = {
    "node_status": status,
    "node_roles": roles,
    "node_internal_ip": _address("InternalIP"),
    "node_external_ip": _address("ExternalIP"),
    "node_os_image": _info("osImage"),
    "node_kernel_version": _info("kernelVersion"),
    "node_container_runtime": _info("containerRuntimeVersion"),
    "event_last_seen": last_seen,
    "event_object": about,
    "event_source": source,
    "event_message": message,
    "event_first_seen": first_seen,
    "event_count": count,
}
