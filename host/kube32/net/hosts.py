"""Hosts in URLs and of listeners."""

import ipaddress
import socket
from functools import lru_cache
from urllib.parse import urlsplit


@lru_cache(1024)  # listeners ask it of each client, for each request
def is_loopback(host: str) -> bool:
    """Whether only this computer reaches a listener on `host`."""
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.lower() == "localhost"


def https_url(host: str, port: int) -> str:
    """https://HOST:PORT, with brackets around an IPv6 address."""
    return f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"


def address_toward(server: str) -> str:
    """The address of this computer on the route to a URL's host."""
    family, *_, target = socket.getaddrinfo(urlsplit(server).hostname, 443, type=socket.SOCK_DGRAM)[0]
    with socket.socket(family, socket.SOCK_DGRAM) as probe:
        probe.connect(target)  # selects a route and sends nothing
        return str(probe.getsockname()[0])
