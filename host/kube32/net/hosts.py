"""Hosts in URLs and of listeners."""

import ipaddress
from functools import lru_cache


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
