"""The addresses that this computer has on its networks, and how others reach it there."""

import ipaddress
import socket

# Kept for documentation: nobody has them. They lie behind the default route, and nothing is sent to them.
_FAR = ("192.0.2.1", "2001:db8::1")
_ANY_PORT = 9
ANYWHERE = ("0.0.0.0", "::")
"""Hosts of listeners that all addresses of this computer reach."""


def everywhere(like: str) -> str:
    """The host on which a listener is reached by all addresses of the same kind (IPv4 or IPv6) as `like`."""
    return "::" if ":" in like else "0.0.0.0"


def own_address_towards(address: str) -> str:
    """The address by which this computer reaches an IP address, "" if there is no way to it now."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect((address, _ANY_PORT))  # of a datagram socket: it chooses the way and sends nothing
        except OSError:
            return ""
        return str(probe.getsockname()[0])


def own_addresses() -> list[str]:
    """The addresses under which other computers may reach this one, the likeliest first. Without a network: none."""
    import ifaddr  # only those need it who listen on a network

    there = [
        ip.ip if isinstance(ip.ip, str) else ip.ip[0] for card in ifaddr.get_adapters() for ip in card.ips
    ]
    found = dict.fromkeys(filter(_is_for_others, [*map(own_address_towards, _FAR), *there]))
    return sorted(found, key=lambda address: ":" in address)


def _is_for_others(address: str) -> bool:
    try:
        parsed = ipaddress.ip_address(address)
    except ValueError:
        return False
    return not (parsed.is_loopback or parsed.is_link_local or parsed.is_unspecified)
