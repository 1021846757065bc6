"""HTTP headers: which a proxy does not pass on (names in lower case), and what Accept-Encoding says."""

import re
from collections.abc import Iterable

from kube32.contract import HEADERS, NAMES
from kube32.contract import NO_BODY as _NO_BODY

HOP_BY_HOP = frozenset(HEADERS.of_a_connection)
"""Headers that belong to one connection: each side of a proxy has its own."""

FRAMING = HOP_BY_HOP | frozenset(HEADERS.of_a_body)
"""Those, and the body's length: whoever sends a message sets them, never the pod that made it."""

NO_BODY = frozenset(_NO_BODY)
"""Statuses of answers that have no body."""

FOR_PODS: tuple[str, ...] = HEADERS.for_pods
"""What of a request's headers matters to a pod: the pod ABI has no others."""

_CONTROL = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_WARNING = re.compile(r'299 - "((?:[^"\\]|\\.)*)"')


def warnings_in(values: Iterable[str]) -> list[str]:
    """The texts of an API server's Warning headers."""
    return [re.sub(r"\\(.)", r"\1", quoted) for quoted in _WARNING.findall(", ".join(values))]


def is_header_value(value: str) -> bool:
    """Whether it has no control characters other than tabs (RFC 9110, section 5.5)."""
    return _CONTROL.search(value) is None


def is_for_callers(header: str) -> bool:
    """Whether a pod gets this header of a Service's response."""
    lower = header.lower()
    return lower not in FRAMING and not lower.startswith(NAMES.header_prefix.lower())


def is_for_servers(header: str) -> bool:
    """Whether a pod's header is passed to the API server, or to a host outside the cluster."""
    return is_for_callers(header) and header.lower() not in ("host", "expect")


def takes_gzip(accepted: str) -> bool:
    """Whether the value of Accept-Encoding allows gzip."""
    for row in accepted.lower().split(","):
        name, _, parameters = row.partition(";")
        if name.strip() == "gzip":
            key, _, value = parameters.strip().partition("=")
            return not (key.strip() == "q" and value.strip() in ("0", "0.0", "0.00", "0.000"))
    return False
