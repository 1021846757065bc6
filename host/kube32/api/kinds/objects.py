"""Rules of kinds that need few: Node, Event, ConfigMap, Secret, Lease, ServiceAccount and Module."""

import base64

import orjson

from kube32.api.admission import names
from kube32.api.admission.fields import fill
from kube32.api.admission.problems import Problems
from kube32.api.kinds.strategy import Strategy
from kube32.contract import Resource, text
from kube32.contract.admission import SECRET_KEYS
from kube32.model import events
from kube32.model.objects import Obj
from kube32.store import Entry

_BASIC_AUTH, _BASIC_AUTH_KEYS = "kubernetes.io/basic-auth", ("username", "password")
_ACCOUNT_TOKEN, _ACCOUNT_NAME = "kubernetes.io/service-account-token", "kubernetes.io/service-account.name"
_NOTE_CHARS = 1024


class NodeStrategy(Strategy):
    """Rules of Node."""

    def default(self, resource: Resource, obj: Obj) -> None:
        """Offers what somebody has added to the capacity (example.com/dongle), as kubelets do."""
        status = obj.get("status") or {}
        offered = status.get("allocatable")
        if offered:
            for name, amount in (status.get("capacity") or {}).items():
                if "/" in name:
                    offered.setdefault(name, amount)

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks the taints: keys and values must be valid labels, and no taint may occur twice."""
        seen: set[tuple[str, str]] = set()
        for index, taint in enumerate((obj.get("spec") or {}).get("taints") or ()):
            path = f"spec.taints[{index}]"
            key, effect = taint.get("key", ""), taint.get("effect", "")
            if key:
                problems.invalids(f"{path}.key", key, names.qualified_name(key))
            problems.invalids(
                f"{path}.value", taint.get("value", ""), names.label_value(taint.get("value", ""))
            )
            if (key, effect) in seen:
                problems.duplicate(path, taint)
            seen.add((key, effect))


class EventStrategy(Strategy):
    """Rules of Event."""

    created_by_update = True

    def default(self, resource: Resource, obj: Obj) -> None:
        obj.setdefault("source", {})

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks that the event is in the same namespace as the object it is about."""
        namespace = (obj.get("involvedObject") or {}).get("namespace", "")
        if namespace and namespace != (obj.get("metadata") or {}).get("namespace", ""):
            problems.invalid("involvedObject.namespace", namespace, text.validation.event_namespace())


class NewEventStrategy(Strategy):
    """Rules of Event in the group events.k8s.io. It is stored as an Event of v1."""

    created_by_update = True

    def check_create(self, obj: Obj, problems: Problems) -> None:
        """Checks what the newer form requires of new events."""
        for field in ("eventTime", "reportingController", "reportingInstance", "action", "reason"):
            if not obj.get(field):
                problems.required(field)
        if len(obj.get("note") or "") > _NOTE_CHARS:
            problems.invalid("note", obj["note"][:_NOTE_CHARS], text.validation.note_chars(limit=_NOTE_CHARS))

    def stored(self, resource: Resource, obj: Obj) -> Obj:
        """Converts to v1, in which all events are stored."""
        return {**events.to_core(obj), "source": obj.get("deprecatedSource") or {}}

    def shown(self, resource: Resource, entry: Entry) -> Entry:
        """Converts from v1."""
        made = events.to_new(entry.obj)
        return Entry(entry.key, orjson.dumps(made), entry.revision, made)


class ConfigMapStrategy(Strategy):
    """Rules of ConfigMap."""

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks the keys. They must be usable as file names, and must not be in both data and binaryData."""
        data = obj.get("data") or {}
        for part in ("data", "binaryData"):
            for key in obj.get(part) or ():
                problems.invalids(f"{part}[{key}]", key, names.config_key(key))
                if part == "binaryData" and key in data:
                    problems.invalid(f"binaryData[{key}]", key, text.validation.config_key_twice())

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """Refuses to change the data of an immutable ConfigMap."""
        _check_immutable(old, new, ("data", "binaryData"), problems)


class SecretStrategy(Strategy):
    """Rules of Secret."""

    def default(self, resource: Resource, obj: Obj) -> None:
        fill(obj, type="Opaque")
        written = obj.pop("stringData", None)
        if written:
            data = obj.setdefault("data", {})
            for key, value in written.items():
                data[key] = base64.b64encode(value.encode("utf-8", "surrogatepass")).decode("ascii")

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks that all keys are valid file names, and that the keys required by the Secret's type are present."""
        data: Obj = obj.get("data") or {}
        for key in data:
            problems.invalids(f"data[{key}]", key, names.config_key(key))
        kind: str = obj.get("type", "")
        for key in SECRET_KEYS.get(kind, ()):
            if key not in data:
                problems.required(f"data[{key}]")
        if kind == _BASIC_AUTH and not any(key in data for key in _BASIC_AUTH_KEYS):
            for key in _BASIC_AUTH_KEYS:
                problems.required(f"data[{key}]")
        annotations = (obj.get("metadata") or {}).get("annotations") or {}
        if kind == _ACCOUNT_TOKEN and not annotations.get(_ACCOUNT_NAME):
            problems.required(f"metadata.annotations[{_ACCOUNT_NAME}]")

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """Refuses to change the type, or the data of an immutable Secret."""
        if old.get("type") != new.get("type"):
            problems.invalid("type", new.get("type"), text.validation.immutable())
        _check_immutable(old, new, ("data",), problems)


class LeaseStrategy(Strategy):
    """Rules of Lease."""

    created_by_update = True

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks that the duration is positive and the number of transitions is not negative."""
        spec: Obj = obj.get("spec") or {}
        duration, transitions = spec.get("leaseDurationSeconds"), spec.get("leaseTransitions")
        if duration is not None and duration <= 0:
            problems.invalid("spec.leaseDurationSeconds", duration, text.validation.positive())
        if transitions is not None and transitions < 0:
            problems.invalid("spec.leaseTransitions", transitions, text.validation.not_negative())


class ServiceAccountStrategy(Strategy):
    """Rules of ServiceAccount."""

    answers_deleted = True


class ModuleStrategy(Strategy):
    """Rules of Module."""

    def default(self, resource: Resource, obj: Obj) -> None:
        obj.setdefault("spec", {})


def _check_immutable(old: Obj, new: Obj, parts: tuple[str, ...], problems: Problems) -> None:
    if old.get("immutable") is not True:
        return
    message = text.validation.immutable_data()
    if new.get("immutable") is not True:
        problems.forbidden("immutable", message)
    for part in parts:
        if (old.get(part) or {}) != (new.get(part) or {}):
            problems.forbidden(part, message)
