"""Warns of settings for a pod's sockets that cannot work."""

import re
from collections.abc import Iterator

from kube32.contract import NAMES, text
from kube32.formats import _destinations
from kube32.formats._sockets import has_sockets, host_ports, http_port, requested
from kube32.formats.objects import Obj, annotation, containers

_SHOWN_ENTRIES = 8
_SHOWN_BYTES = 64


def warnings(pod: Obj) -> Iterator[str]:
    """`pod` may be a template."""
    everything = containers(pod, init=True)
    granted = [container for container in everything if has_sockets(container)]
    if annotation(pod, NAMES.ann_connect) is not None:
        yield from _of_destinations(pod, granted)
    if annotation(pod, NAMES.ann_http_socket) is not None:
        if not granted:
            yield _idle(NAMES.ann_http_socket, text.sockets.no_grant())
        elif not http_port(pod):
            yield _idle(NAMES.ann_http_socket, text.sockets.bad_port())
    for container in everything:
        yield from _of_container(container)


def _idle(name: str, why: str) -> str:
    return text.warnings.no_effect(path=f"annotation {name}", why=why)


def _of_destinations(pod: Obj, granted: list[Obj]) -> Iterator[str]:
    if not granted:
        yield _idle(NAMES.ann_connect, text.sockets.no_grant())
    elif not any(requested(container, NAMES.resource_sockets) for container in granted):
        yield _idle(NAMES.ann_connect, text.sockets.no_request())
    entries = _destinations.entries(annotation(pod, NAMES.ann_connect) or "")
    malformed = [entry for entry in entries if _destinations.parse(entry) is None]
    for entry in malformed[:_SHOWN_ENTRIES]:
        start = entry.encode(errors="replace")[:_SHOWN_BYTES]
        yield text.sockets.bad_entry(entry=re.sub(rb"[^!-~]", b"?", start).decode())


def _of_container(container: Obj) -> Iterator[str]:
    name, ports = container.get("name", ""), host_ports(container)
    for resource in (NAMES.resource_sockets, NAMES.resource_tls_sessions):
        if requested(container, resource) and not has_sockets(container):
            yield text.sockets.idle_request(name=name, resource=resource)
    for port in ports:
        if port.is_reserved:
            yield text.sockets.own_port(port=port)
    if ports and requested(container, NAMES.resource_sockets) <= len(ports):
        yield text.sockets.too_few(name=name)
