"""Reads the fields `hosts` and `origins` of devices.yaml, and gives them to the Services of a program."""

import re
import reprlib
from collections.abc import Iterable
from dataclasses import dataclass

import yaml

from kube32.console.findings import Errors
from kube32.contract import NAMES
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.model.names import is_dns_subdomain
from kube32.model.objects import Obj, annotation
from kube32.project import top_fields
from kube32.project.files import ProjectFiles

ANY = "*"
_OWN_ORIGIN = "self"
_MOST_ENTRIES = 8  # every node keeps them in its route table
_ORIGIN = re.compile(r"(https?)://([a-z0-9._-]{1,253}|\[[0-9a-f:]{2,39}\])(?::([1-9][0-9]{0,4}))?/?")
_DEFAULT_PORTS = {"http": "80", "https": "443"}


@dataclass(frozen=True, slots=True)
class BrowserSettings:
    """`hosts` are the public names of the project's nodes. The pages of `origins` may call the program."""

    hosts: tuple[str, ...] = ()
    origins: tuple[str, ...] = ()


def read(files: ProjectFiles, errors: Errors) -> BrowserSettings:
    """Reports each mistake to `errors`. An invalid field counts as empty."""
    hosts = top_fields.parsed(files, "hosts", _hosts, errors)
    origins = top_fields.parsed(files, "origins", _origins, errors)
    return BrowserSettings(hosts or (), origins or ())


def _hosts(node: yaml.Node) -> tuple[str, ...]:
    return tuple(map(_host, fields.items(node, "hosts", _MOST_ENTRIES, "[shed.fritz.box]")))


def _host(node: yaml.Node) -> str:
    name = fields.text(node, "an entry of hosts").lower()
    if name != ANY and not is_dns_subdomain(name):
        problem = "is not a host name; write it without a scheme, a port or a wildcard, as in shed.fritz.box"
        raise error_at(node, f"hosts: {reprlib.repr(node.value)} {problem}")
    return name


def _origins(node: yaml.Node) -> tuple[str, ...]:
    return tuple(map(_origin, fields.items(node, "origins", _MOST_ENTRIES, "[https://panel.example]")))


def _origin(node: yaml.Node) -> str:
    """The result has the form in which a browser sends the origin."""
    written = fields.text(node, "an entry of origins").lower()
    if written == ANY:
        return ANY
    if not (found := _ORIGIN.fullmatch(written)):
        problem = "is not an origin; write a scheme, a host and no path, as in http://panel.local:8123"
        raise error_at(node, f"origins: {reprlib.repr(node.value)} {problem}")
    scheme, host, port = found.groups()
    return f"{scheme}://{host}" if port in (None, _DEFAULT_PORTS[scheme]) else f"{scheme}://{host}:{port}"


def protect(services: Iterable[Obj], settings: BrowserSettings) -> None:
    """Closes the Services to other sites. The entries that a manifest has listed stay."""
    for service in services:
        _extend(service, NAMES.ann_allowed_origins, (_OWN_ORIGIN, *settings.origins))
        _extend(service, NAMES.ann_allowed_hosts, settings.hosts)


def _extend(service: Obj, name: str, entries: tuple[str, ...]) -> None:
    if not entries:
        return
    listed = [entry.strip() for entry in str(annotation(service, name) or "").split(",")]
    value = ",".join(dict.fromkeys(filter(None, [*listed, *entries])))
    metadata = service["metadata"]
    metadata["annotations"] = {**(metadata.get("annotations") or {}), name: value}
