"""Kubernetes' DNS rules for names: RFC 1123, and the older RFC 1035, by which a letter comes first."""

import re

_LABEL = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
DNS_LABEL = re.compile(_LABEL)
DNS_SUBDOMAIN = re.compile(rf"{_LABEL}(\.{_LABEL})*")
DNS_1035_LABEL = re.compile(r"[a-z]([-a-z0-9]*[a-z0-9])?")
LABEL_CHARS = 63
SUBDOMAIN_CHARS = 253


def is_dns_label(name: str) -> bool:
    """Whether `name` can name a namespace or container: a-z, 0-9 and inner "-", at most 63 characters."""
    return len(name) <= LABEL_CHARS and DNS_LABEL.fullmatch(name) is not None


def is_dns_subdomain(name: str, most: int = SUBDOMAIN_CHARS) -> bool:
    """Whether `name` can name most other objects: labels with dots between them, at most `most` characters."""
    return len(name) <= most and DNS_SUBDOMAIN.fullmatch(name) is not None
