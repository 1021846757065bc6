"""Kubernetes' syntax rules for names, labels and keys.

Each function returns the messages of the rules that a value breaks, or an empty list if it is valid.
"""

import re
from collections.abc import Callable

from kube32.contract import text
from kube32.model.names import DNS_1035_LABEL, DNS_LABEL, DNS_SUBDOMAIN, LABEL_CHARS, SUBDOMAIN_CHARS

_QUALIFIED = re.compile(r"([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]")
_LABEL_VALUE = re.compile(r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?")
_CONFIG_KEY = re.compile(r"[-._a-zA-Z0-9]+")
_ENV_NAME = re.compile(r"[ -<>-~]+")
_SUBSCRIPT = re.compile(r"metadata\.(labels|annotations)\['[^']+'\]")
_WILDCARD = re.compile(rf"\*\.{DNS_SUBDOMAIN.pattern}")
_PORT_NAME = re.compile(r"[-a-z0-9]+")
_HEADER = re.compile(r"[-A-Za-z0-9]+")
_PATH = re.compile(r"[A-Za-z0-9/\-._~%!$&'()*+,;=:]+")
PORT_NAME_BYTES = 15


def _rules(value: str, form: re.Pattern[str], message: Callable[[], str], limit: int) -> list[str]:
    broken = [] if len(value) <= limit else [text.validation.too_long(limit=limit)]
    # The length is checked first, so that the pattern never runs over megabytes.
    if broken or not form.fullmatch(value):
        broken.append(message())
    return broken


def subdomain(value: str) -> list[str]:
    """A DNS-1123 subdomain of at most 253 bytes: the names of most objects."""
    return _rules(value, DNS_SUBDOMAIN, text.validation.dns_subdomain, SUBDOMAIN_CHARS)


def label(value: str) -> list[str]:
    """A DNS-1123 label of at most 63 bytes: the names of namespaces, containers and volumes."""
    return _rules(value, DNS_LABEL, text.validation.dns_label, LABEL_CHARS)


def path_segment(value: str) -> list[str]:
    """A segment of a URL path: the names of roles and bindings ("system:discovery")."""
    if value in (".", ".."):
        return [text.validation.path_name(value=value)]
    return [text.validation.path_part(part=part) for part in ("/", "%") if part in value]


def qualified_name(value: str) -> list[str]:
    """A label or annotation key: an optional DNS subdomain and "/", then a name of at most 63 bytes."""
    parts = value.split("/")
    if len(parts) > 2:
        return [text.validation.qualified_form()]
    broken: list[str] = []
    if len(parts) == 2:
        if not parts[0]:
            broken.append(text.validation.prefix_part_empty())
        else:
            broken += [text.validation.prefix_part(what=what) for what in subdomain(parts[0])]
    name = parts[-1]
    if not name:
        broken.append(text.validation.name_part_empty())
    elif len(name) > LABEL_CHARS:
        broken.append(text.validation.name_part_long(limit=LABEL_CHARS))
    if len(name) > LABEL_CHARS or not _QUALIFIED.fullmatch(name):
        broken.append(text.validation.qualified_name())
    return broken


def label_value(value: str) -> list[str]:
    """The value of a label: empty, or at most 63 bytes."""
    return _rules(value, _LABEL_VALUE, text.validation.label_value, LABEL_CHARS)


def config_key(value: str) -> list[str]:
    """A key of a ConfigMap or Secret. It must be usable as a file name."""
    broken = _rules(value, _CONFIG_KEY, text.validation.config_key, SUBDOMAIN_CHARS)
    if value == "." or value.startswith(".."):
        broken.append(text.validation.config_key_dots())
    return broken


def env_name(value: str) -> list[str]:
    """The name of an environment variable."""
    return [] if _ENV_NAME.fullmatch(value) else [text.validation.env_name()]


def port_name(value: str) -> list[str]:
    """The name of a port (RFC 6335): at most 15 characters, at least one of them a letter."""
    broken = [] if len(value) <= PORT_NAME_BYTES else [text.validation.too_long(limit=PORT_NAME_BYTES)]
    if not _PORT_NAME.fullmatch(value):
        broken.append(text.validation.port_characters())
    if not re.search(r"[a-z]", value):
        broken.append(text.validation.port_letter())
    if "--" in value:
        broken.append(text.validation.port_hyphens())
    if value.startswith("-") or value.endswith("-"):
        broken.append(text.validation.port_ends())
    return broken


def service(value: str) -> list[str]:
    """A DNS-1035 label of at most 63 bytes: the names of Services."""
    return _rules(value, DNS_1035_LABEL, text.validation.dns_1035, LABEL_CHARS)


def wildcard(value: str) -> list[str]:
    """ "*." followed by a DNS subdomain: a wildcard host of an Ingress."""
    return _rules(value, _WILDCARD, text.validation.dns_wildcard, SUBDOMAIN_CHARS)


def header_name(value: str) -> list[str]:
    """The name of an HTTP header."""
    return [] if _HEADER.fullmatch(value) else [text.validation.header_name()]


def prefixed_path(value: str) -> list[str]:
    """A domain and a path: the name of a controller ("example.com/ingress")."""
    domain, _, rest = value.partition("/")
    if not domain or not rest:
        return [text.validation.prefixed_path()]
    broken = [text.validation.prefix_part(what=what) for what in subdomain(domain)]
    return broken if _PATH.fullmatch(rest) else [*broken, text.validation.prefixed_path_form()]


def is_subscript(path: str) -> bool:
    """Whether a field path names a single label or annotation, like "metadata.labels['app']"."""
    return _SUBSCRIPT.fullmatch(path) is not None
