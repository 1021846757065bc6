"""Addresses, ports and fingerprints, as the controller, the agents and the runtime all read them."""

import hashlib
import json
import re
from ipaddress import IPv4Network
from typing import Any

_PORTS = re.compile(r"(tcp|udp|sctp)/([0-9]{1,5})(?:-([0-9]{1,5}))?")


def guest_addresses(subnet: IPv4Network) -> range:
    """All addresses but those of the network, the gateway and broadcasts."""
    return range(int(subnet[2]), int(subnet[-1]))


def port_range(text: str) -> tuple[str, int, int]:
    """Parses tcp/443 or udp/5000-5100 into protocol, first and last port. Raises ValueError."""
    found = _PORTS.fullmatch(text)
    if found is None or not 0 < int(found[2]) <= int(found[3] or found[2]) <= 0xFFFF:
        raise ValueError(
            f"{text!r} is not a protocol and port (1-65535) or ascending port range, "
            "such as tcp/443 or udp/5000-5100"
        )
    return found[1], int(found[2]), int(found[3] or found[2])


def canonical_ports(text: str) -> str:
    """Validates and reformats a port range. Raises ValueError."""
    protocol, first, last = port_range(text)
    return f"{protocol}/{first}" + (f"-{last}" if last != first else "")


def canonical_cidr(text: str) -> str:
    """Validates a CIDR and clears its host bits. Raises ValueError."""
    return str(IPv4Network(text, strict=False))


def fingerprint(rules: list[dict[str, Any]]) -> str:
    """Identifies a machine's rules in its status."""
    return hashlib.sha256(json.dumps(rules, sort_keys=True).encode()).hexdigest()[:16]
