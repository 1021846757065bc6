"""Keeps other sites' web pages away from Devices, programs and projects' pages, as firmware/src/proxy/door.cpp does."""

from http import HTTPStatus

from kube32.contract import NAMES, text
from kube32.net.pod_failures import failure_in_words
from kube32.proxy.http.messages import Request
from kube32.proxy.pods import PodAnswer, failed
from kube32.proxy.table import ServicePort

_READS = ("GET", "HEAD")


def refusal_of_browser(request: Request, port: ServicePort, *, names_host: bool) -> PodAnswer | None:
    """The response to a browser's request that the Service does not admit, or None.

    `names_host` says that an Ingress rule names the request's host.
    """
    if not (port.is_device or port.is_page or port.origins):
        return None
    is_read = request.method in _READS
    # A program may act on any GET. Only its front page is open to links from other sites.
    is_guarded = (
        bool(port.origins) and request.target != "/" if is_read else port.is_device or bool(port.origins)
    )
    is_foreign = is_guarded and _is_from_other_site(request, port)
    if is_foreign and not is_read:
        return failed(failure_in_words(HTTPStatus.FORBIDDEN, text.devices.cross_site()))
    if not names_host and _may_be_rebound(request, port):
        return failed(failure_in_words(HTTPStatus.FORBIDDEN, text.devices.unnamed_host()))
    return _confirmation() if is_foreign else None


def _is_from_other_site(request: Request, port: ServicePort) -> bool:
    """Browsers send Sec-Fetch-Site only to https and to localhost. Elsewhere, Origin or Referer must name the Host.

    A page can hide both in a GET, which then differs from a bookmark only by the lack of the SameSite cookie.
    """
    headers = request.headers
    source = headers.get("origin", headers.get("referer", ""))
    origin = "/".join(source.lower().split("/")[:3])
    if _is_listed(origin, port.origins):
        return False
    if (site := headers.get("sec-fetch-site")) is not None:
        return site not in ("same-origin", "none")
    if origin:
        return origin.rpartition("/")[2] != headers.get("host", "").lower()
    is_browser = "accept-language" in headers and headers.get("user-agent", "").startswith("Mozilla/")
    return is_browser and request.method in _READS and NAMES.visit_cookie not in headers.get("cookie", "")


def _may_be_rebound(request: Request, port: ServicePort) -> bool:
    """Whether a browser uses a host name that may belong to another site. No page can remove Accept-Language."""
    headers = request.headers
    host = headers.get("host", "").lower()
    is_plain_browser = "sec-fetch-site" not in headers and (
        "origin" in headers or "accept-language" in headers
    )
    return is_plain_browser and not _is_local(host) and not _is_listed(host.partition(":")[0], port.hosts)


def _is_listed(name: str, entries: tuple[str, ...]) -> bool:
    return "*" in entries or (bool(name) and name in entries)


def _confirmation() -> PodAnswer:
    """A page whose link repeats the request from the Service's own origin. Its cookie spares bookmarks that step."""
    headers = [
        ("Content-Type", "text/html"),
        ("X-Frame-Options", "DENY"),
        ("Set-Cookie", f"{NAMES.visit_cookie}; Path=/; Max-Age=34560000; SameSite=Strict"),
    ]
    return PodAnswer(HTTPStatus.FORBIDDEN, headers, text.devices.cross_site_link().encode())


def _is_local(host: str) -> bool:
    """Whether no other site can own the name, and point it at this node (DNS rebinding)."""
    name = host.partition(":")[0]
    _, dot, last_label = name.rpartition(".")
    # An IPv6 address has no dot before its first colon, and browsers take a final number for an IPv4 address.
    return not dot or last_label.isdecimal() or name.endswith(tuple(NAMES.local_domains))
