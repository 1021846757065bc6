"""The destinations of a pod's sockets, as the annotation kube32.io/connect lists them."""

import re
from dataclasses import dataclass

from kube32.contract import ABI, NAMES
from kube32.model.objects import Obj, annotation
from kube32.model.sockets import LAST_PORT

ANY = "*"
_HOST = rf"[a-z0-9._-]{{1,{ABI.limits['net_host_bytes']}}}"
_ENTRY = re.compile(rf"(\*|{_HOST}):(\*|[1-9][0-9]{{0,4}})(/udp)?", re.ASCII | re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Target:
    """`host` is in lower case. In a grant, it and `port` may be ANY."""

    host: str
    port: str
    is_udp: bool

    def __str__(self) -> str:
        return f"{self.host}:{self.port}{'/udp' if self.is_udp else ''}"

    @property
    def has_wildcard(self) -> bool:
        return ANY in (self.host, self.port)

    def covers(self, other: "Target") -> bool:
        has_place = self.host in (ANY, other.host) and self.port in (ANY, other.port)
        return has_place and self.is_udp == other.is_udp


def parse(entry: str) -> Target | None:
    """None unless it is HOST:PORT or HOST:PORT/udp."""
    found = _ENTRY.fullmatch(entry)
    if found is None:
        return None
    host, port, udp = found.groups()
    is_port = port == ANY or int(port) <= LAST_PORT
    return Target(host.lower(), port, bool(udp)) if is_port else None


def entries(value: str) -> list[str]:
    """The parts of the annotation's value, valid or not."""
    return [entry for entry in re.sub(r"[ \t\r\n]", "", value).split(",") if entry]


def is_granted(pod: Obj, target: Target) -> bool:
    """A malformed entry grants nothing."""
    grants = map(parse, entries(annotation(pod, NAMES.ann_connect) or ""))
    return any(grant is not None and grant.covers(target) for grant in grants)
