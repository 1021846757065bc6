"""Keeps the web pages of other sites from operating a Device, as firmware/src/proxy/door.cpp does."""

from kube32.contract import NAMES, text
from kube32.proxy.http.messages import Request


def refusal_of_page(request: Request, *, names_host: bool) -> str:
    """Why a browser's command is refused, or "". `names_host` says that an Ingress rule names the request's host.

    Browsers send Sec-Fetch-Site only to https and to localhost. Elsewhere, Origin must name the Host.
    """
    if request.method in ("GET", "HEAD"):
        return ""
    if (site := request.headers.get("sec-fetch-site")) is not None:
        return "" if site in ("same-origin", "none") else text.devices.cross_site()
    if (origin := request.headers.get("origin")) is None:
        return ""
    host = request.headers.get("host", "").lower()
    if origin.rpartition("/")[2].lower() != host:
        return text.devices.cross_site()
    return "" if names_host or _is_local(host) else text.devices.unnamed_host()


def _is_local(host: str) -> bool:
    """Whether no other site can own the name, and point it at this node (DNS rebinding)."""
    name = host.partition(":")[0]
    _, dot, last_label = name.rpartition(".")
    # An IPv6 address has no dot before its first colon, and browsers take a final number for an IPv4 address.
    return not dot or last_label.isdecimal() or name.endswith(tuple(NAMES.local_domains))
