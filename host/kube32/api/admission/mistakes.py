"""Refuses Kube32's own settings where they cannot work: those of sockets, pod annotations and Device settings."""

import re
from collections.abc import Iterator

from kube32.api.admission.problems import Problems
from kube32.contract import NAMES, Limits, Resource, text
from kube32.model import destinations as model_destinations
from kube32.model.devices import driver_of, variable_name
from kube32.model.objects import Obj, annotation, containers, spec_of
from kube32.model.policies import NEVER
from kube32.model.sockets import has_sockets, host_ports, http_port, requested

POD_ANNOTATIONS = frozenset(
    (
        NAMES.ann_topics,
        NAMES.ann_blobs,
        NAMES.ann_tick_interval,
        NAMES.ann_execution_budget,
        NAMES.ann_request_bytes,
        NAMES.ann_migration,
        NAMES.ann_placement,
        NAMES.ann_checkpoint_interval,
        NAMES.ann_empty_dir,
        NAMES.ann_restore_from,
        NAMES.ann_i2c_device,
        NAMES.ann_i2c_bus_0,
        NAMES.ann_i2c_bus_1,
        NAMES.ann_uart_1,
        NAMES.ann_uart_2,
        NAMES.ann_rmt_tx,
        NAMES.ann_hold_outputs,
        NAMES.ann_connect,
        NAMES.ann_http_socket,
    )
)
_ANNOTATIONS = "metadata.annotations"
_SHOWN_ENTRIES = 8
_SHOWN_BYTES = 64


def refuse_mistakes(resource: Resource, old: Obj | None, new: Obj, limits: Limits) -> None:
    """Raises ApiFailure 422. It accepts what `old` already has, so that a stored object can be edited."""
    is_restored = resource.builtin == "Pod" and annotation(new, NAMES.ann_restore_from) is not None
    if is_restored and not old:  # its spec was stored with the snapshot
        return
    known = _mistakes(resource, old) if old else {}
    problems = Problems(limits)
    for cause, path in _mistakes(resource, new).items():
        if cause not in known:
            problems.forbidden(path, cause)
    problems.refuse(resource, new)


def _mistakes(resource: Resource, obj: Obj) -> dict[str, str]:
    """The path of each cause. A cause names its setting, so it stays the same when containers are reordered."""
    template = spec_of(obj).get("template")
    if resource.builtin == "Device":
        return dict.fromkeys(_of_device(obj), "spec.config")
    if resource.builtin == "Pod":
        return _of_pod(obj, "")
    if not (resource.builtin and isinstance(template, dict)):
        return {}
    misplaced = sorted(POD_ANNOTATIONS.intersection((obj.get("metadata") or {}).get("annotations") or ()))
    causes = (text.mistakes.annotation_above(name=name) for name in misplaced)
    return dict.fromkeys(causes, _ANNOTATIONS) | _of_pod(template, "spec.template.")


def _of_device(device: Obj) -> Iterator[str]:
    spec, known = spec_of(device), driver_of(device).get("settings", ())
    for key in sorted(spec.get("config") or ()):
        if not spec.get("image") and variable_name("CONFIG_", key) not in known:
            yield text.mistakes.unknown_setting(driver=spec["driver"], key=key)


def _of_pod(pod: Obj, prefix: str) -> dict[str, str]:
    found = dict.fromkeys(_of_annotations(pod), prefix + _ANNOTATIONS)
    for container in containers(pod, init=True):
        found |= dict.fromkeys(_of_container(container), f"{prefix}spec")
    return found


def _of_annotations(pod: Obj) -> Iterator[str]:
    granted = [container for container in containers(pod, init=True) if has_sockets(container)]
    has_interval = annotation(pod, NAMES.ann_checkpoint_interval) is not None
    if has_interval and annotation(pod, NAMES.ann_migration) == NEVER:
        yield text.mistakes.never_saved()
    if (destinations := annotation(pod, NAMES.ann_connect)) is not None:
        if not granted:
            yield text.mistakes.no_grant(name=NAMES.ann_connect)
        elif not any(requested(container, NAMES.resource_sockets) for container in granted):
            yield text.mistakes.no_request()
        yield from _malformed(destinations)
    if annotation(pod, NAMES.ann_http_socket) is not None:
        if not granted:
            yield text.mistakes.no_grant(name=NAMES.ann_http_socket)
        elif not http_port(pod):
            yield text.mistakes.bad_port()


def _malformed(destinations: str) -> Iterator[str]:
    malformed = [
        entry for entry in model_destinations.entries(destinations) if model_destinations.parse(entry) is None
    ]
    for entry in malformed[:_SHOWN_ENTRIES]:
        start = entry.encode(errors="replace")[:_SHOWN_BYTES]
        yield text.mistakes.bad_entry(entry=re.sub(rb"[^!-~]", b"?", start).decode())


def _of_container(container: Obj) -> Iterator[str]:
    name, ports = container.get("name", ""), host_ports(container)
    for resource in (NAMES.resource_sockets, NAMES.resource_tls_sessions):
        if requested(container, resource) and not has_sockets(container):
            yield text.mistakes.idle_request(name=name, resource=resource)
    for row in container.get("ports") or ():
        if row.get("hostPort") and row.get("protocol") == "SCTP" and has_sockets(container):
            yield text.mistakes.sctp(port=row["hostPort"])
    for port in ports:
        if port.is_reserved:
            yield text.mistakes.own_port(port=port)
    if ports and requested(container, NAMES.resource_sockets) <= len(ports):
        yield text.mistakes.too_few(name=name)
