"""Names what an object asks for in vain: fields that are accepted and have no effect here, and unknown annotations.

Nothing is ignored silently. Clients get these sentences as warnings, and kubectl prints them.
"""

from collections.abc import Iterator
from functools import cache
from typing import Any

import orjson

from kube32.api.admission.protections import POD_SECURITY_LABEL
from kube32.api.schema.schemas import Field, Type, dotted, shapes
from kube32.contract import ABI, NAMES, Resource, text
from kube32.contract.admission import LISTS
from kube32.contract.devices import BOOT_DRIVEN_PIN
from kube32.model.devices import strapping_warnings
from kube32.model.hardware.requests import request_of
from kube32.model.needs import amounts
from kube32.model.objects import Obj
from kube32.model.pins import is_pin
from kube32.model.protections import is_own_annotation
from kube32.model.sockets import has_sockets

_TEMPLATES = ("spec", "template")
KNOWN_ANNOTATIONS = frozenset(value for key, value in vars(NAMES).items() if key.startswith("ann_"))
_POD_SECURITY = "pod-security.kubernetes.io/"
_SHELLS = LISTS["shells"]
_CAPABILITIES = frozenset(name for grant in ABI.grants.values() for name in grant.capabilities)
_CORE_MILLIS = 1000
_Path = Any


def warnings(resource: Resource, obj: Obj) -> list[str]:
    """Returns a sentence for each such field and annotation."""
    is_for_others = resource.kind == "StorageClass" and obj.get("provisioner") != NAMES.storage_provisioner
    found = [] if is_for_others else list(_idle(obj, resource.schema_name, None))
    template = (obj.get("spec") or {}).get("template")
    carriers = (
        [obj, template] if isinstance(template, dict) and resource.group in ("apps", "batch") else [obj]
    )
    if resource.kind == "Deployment" and len(carriers) > 1 and _waits_for_own_pins(obj["spec"]):
        found.append(text.hardware.rolling_update())
    for carrier in carriers:
        annotations = (carrier.get("metadata") or {}).get("annotations") or {}
        for name, value in annotations.items():
            if not name.partition("/")[0].endswith("kube32.io") or is_pin(name):
                continue
            if name == NAMES.ann_event_stream and resource.kind in ("Ingress", "Service"):
                if NAMES.telemetry_topic in value:
                    found.append(text.warnings.limited_effect(path=name, why=text.warnings.telemetry()))
            elif why := _idle_annotation(name, value):
                found.append(text.warnings.annotation_idle(name=name, why=why))
            elif name not in KNOWN_ANNOTATIONS:
                found.append(text.warnings.annotation(name=name))
    if resource.kind == "Namespace":
        labels = (obj.get("metadata") or {}).get("labels") or ()
        unread = (name for name in labels if name.startswith(_POD_SECURITY) and name != POD_SECURITY_LABEL)
        found += [text.warnings.label(name=name) for name in unread]
    if resource.kind == "Device":
        found += strapping_warnings(obj)
    is_device = resource.kind == "Device"
    has_containers = resource.kind == "Pod" or len(carriers) > 1
    if (is_device or has_containers) and _uses_boot_driven_pin(carriers[-1].get("spec") or {}):
        found.append(text.devices.driven_at_boot(pin=BOOT_DRIVEN_PIN))
    return found + _of_networks(resource.kind, obj)


def _uses_boot_driven_pin(spec: Obj) -> bool:
    """Whether the spec of a Device or a pod names that pin. A UART on it does not count."""
    return BOOT_DRIVEN_PIN in (spec.get("pins") or {}).values() or any(
        name.endswith(f"/gpio-{BOOT_DRIVEN_PIN}")
        for container in spec.get("containers") or ()
        for kind in ("limits", "requests")
        for name in (container.get("resources") or {}).get(kind) or ()
    )


def _of_networks(kind: str, obj: Obj) -> list[str]:
    """An annotation of an Ingress or a LoadBalancer is usually meant for a controller that Kube32 does not have."""
    spec = obj.get("spec") or {}
    is_balancer = (
        kind == "Service" and spec.get("type") == "LoadBalancer" and not spec.get("loadBalancerClass")
    )
    if kind != "Ingress" and not is_balancer:
        return []
    names = (obj.get("metadata") or {}).get("annotations") or ()
    found = [
        text.warnings.annotation(name=name)
        for name in names
        if not is_own_annotation(name) and not name.startswith(tuple(LISTS["record_annotations"]))
    ]
    return [*found, text.warnings.load_balancer()] if is_balancer else found


def _idle_annotation(name: str, value: str) -> str:
    """Why an annotation does nothing yet, "" if it does something or nobody knows it. Buses have numbers."""
    known = NAMES.idle_annotations
    return known.get(name) or known.get(f"{name}={value}") or known.get(name.rstrip("0123456789")) or ""


def _idle(obj: Obj, shape: str, path: _Path, may_listen: bool = False) -> Iterator[str]:
    """`may_listen` tells that `obj` is part of a container with the capability SOCKETS."""
    if shape == "Container":
        may_listen = has_sockets(obj)
        yield from _of_container(obj, dotted(path))
    for field, inner in _branches(shape):
        value = obj.get(field.name)
        if value is None or (may_listen and field.name == "hostPort"):
            continue
        if field.idle:
            if _asks_in_vain(field, value):
                message = text.warnings.limited_effect if field.is_partial else text.warnings.no_effect
                yield message(path=dotted((path, field.name)), why=field.idle)
        elif isinstance(value, list):
            for index, item in enumerate(value):
                yield from _idle(item, inner, ((path, field.name), index), may_listen)
        else:
            yield from _idle(value, inner, (path, field.name))


def _asks_in_vain(field: Field, value: object) -> bool:
    """An empty value asks for nothing. `false` does ask for something if `true` needs no warning."""
    is_set = bool(value) or (value is False and "true" in field.idle_unless)
    return is_set and orjson.dumps(value).decode() not in field.idle_unless


def _of_container(container: Obj, path: str) -> Iterator[str]:
    """Warns of the values that a schema cannot mark. No pod uses more than one core, so such a limit holds."""
    program = str((container.get("command") or [""])[0]).rpartition("/")[2]
    if program in _SHELLS:
        yield text.warnings.no_effect(path=f"{path}.command", why=text.warnings.no_shell(shell=program))
    limits = amounts((container.get("resources") or {}).get("limits"))
    if 0 < limits.get("cpu", 0) < _CORE_MILLIS:
        yield text.warnings.limited_effect(path=f"{path}.resources.limits.cpu", why=text.warnings.cpu_limit())
    capabilities = (container.get("securityContext") or {}).get("capabilities") or {}
    for index, name in enumerate(capabilities.get("add") or ()):
        if name not in _CAPABILITIES:
            added = f"{path}.securityContext.capabilities.add[{index}]"
            yield text.warnings.no_effect(path=added, why=text.warnings.capability())


@cache
def _branches(shape: str) -> tuple[tuple[Field, str], ...]:
    """Returns the fields of an object type that are without effect, or lead to such; with the type of those within."""
    return tuple(
        (field, _inner(field.type))
        for field in shapes()[shape].fields.values()
        if field.idle or _leads(_inner(field.type), frozenset((shape,)))
    )


def _leads(shape: str, above: frozenset[str]) -> bool:
    """Whether an object type has such a field at any depth. `above` are the types around it, which may repeat."""
    if not shape or shape in above:
        return False
    fields = shapes()[shape].fields.values()
    return any(field.idle or _leads(_inner(field.type), above | {shape}) for field in fields)


def _inner(kind: Type) -> str:
    """The object type of a field or of its list's items; "" for anything else."""
    while kind.kind == "list" and kind.item is not None:
        kind = kind.item
    return kind.name if kind.kind == "object" else ""


def _waits_for_own_pins(spec: Obj) -> bool:
    strategy = spec.get("strategy") or {}
    if strategy.get("type") == "Recreate" or (strategy.get("rollingUpdate") or {}).get("maxSurge") in (
        0,
        "0%",
    ):
        return False
    request = request_of(spec["template"])
    return request is not None and request.needs_pins
