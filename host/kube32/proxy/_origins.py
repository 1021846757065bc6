"""Keeps other sites' web pages away from Devices and projects' pages, as firmware/src/proxy/door.cpp does."""

from kube32.contract import NAMES, text
from kube32.proxy.http.messages import Request


def refusal_of_page(request: Request, *, is_device: bool, names_host: bool) -> str:
    """Why a browser's request is refused, or "". `names_host` says that an Ingress rule names the request's host.

    Browsers send Sec-Fetch-Site only to https and to localhost. Elsewhere, Origin must name the Host. A GET has no
    Origin, but no page can remove Accept-Language.
    """
    is_command = is_device and request.method not in ("GET", "HEAD")
    if (site := request.headers.get("sec-fetch-site")) is not None:
        return "" if not is_command or site in ("same-origin", "none") else text.devices.cross_site()
    origin, host = request.headers.get("origin"), request.headers.get("host", "").lower()
    if is_command and origin is not None and origin.rpartition("/")[2].lower() != host:
        return text.devices.cross_site()
    is_browser = origin is not None or "accept-language" in request.headers
    return "" if not is_browser or names_host or _is_local(host) else text.devices.unnamed_host()


def _is_local(host: str) -> bool:
    """Whether no other site can own the name, and point it at this node (DNS rebinding)."""
    name = host.partition(":")[0]
    _, dot, last_label = name.rpartition(".")
    # An IPv6 address has no dot before its first colon, and browsers take a final number for an IPv4 address.
    return not dot or last_label.isdecimal() or name.endswith(tuple(NAMES.local_domains))
