"""Where `requests` goes after a redirect, and what it takes there."""

_K32_HTTP_OUTSIDE = 8
_PRIVATE_HEADERS = ("authorization", "cookie")
_BODY_HEADERS = ("content-length", "content-type")


def _split(url: str) -> tuple[str, str, str]:
    """The scheme, the host with its port, and the path."""
    scheme, _, rest = url.partition("#")[0].partition("://")
    host = rest.partition("/")[0].partition("?")[0]
    path = rest[len(host) :]
    return scheme, host, path if path.startswith("/") else "/" + path


def _without_dots(path: str) -> str:
    """Resolves the segments . and .. as in RFC 3986."""
    kept = []
    for segment in path.split("/")[1:]:
        if segment == "..":
            del kept[-1:]
        elif segment != ".":
            kept.append(segment)
    if segment in (".", ".."):
        kept.append("")
    return "/" + "/".join(kept)


def _joined(url: str, location: str) -> str:
    scheme, authority, path = _split(url)
    if "://" in location.partition("?")[0]:
        return location
    if location.startswith("//"):
        return scheme + ":" + location
    path = path.partition("?")[0]
    target, mark, query = location.partition("#")[0].partition("?")
    if target.startswith("/"):
        path = target
    elif target:
        path = path.rpartition("/")[0] + "/" + target
    return f"{scheme}://{authority}{_without_dots(path)}{mark}{query}"


def _origin(url: str) -> tuple[str, str]:
    scheme, host, _ = _split(url.lower())
    default = ":443" if scheme == "https" else ":80"
    return scheme, host[: -len(default)] if host.endswith(default) else host


def follow(
    method: str,
    url: str,
    headers: dict,
    data: object,
    flags: int,
    roots: bytes,
    status: int,
    location: str | None,
) -> tuple[str, str, dict, object, int]:
    """The first five arguments for the next request. No server may send a call to another host of the cluster."""
    if location is None:
        raise OSError(95, "the redirect's Location is missing, because the response's head is too large")
    target = _joined(url, location)
    before, after = _origin(url), _origin(target)
    dropped = ("host",)
    if status < 307:
        method, data = "HEAD" if method == "HEAD" else "GET", None
        dropped += _BODY_HEADERS
    elif hasattr(data, "__next__"):
        raise OSError(95, "an iterator cannot be sent again after a redirect")
    if roots and before[0] == "https" and after[0] != "https":
        raise ValueError("verify: the redirect leaves HTTPS")
    is_upgrade = after == ("https", before[1]) and ":" not in before[1]
    if before != after and not is_upgrade:
        dropped += _PRIVATE_HEADERS
    if before[1] != after[1]:
        flags |= _K32_HTTP_OUTSIDE
    kept = {name: value for name, value in headers.items() if name.lower() not in dropped}
    return method, target, kept, data, flags
