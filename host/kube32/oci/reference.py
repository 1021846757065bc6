"""Image references of the form oci://REGISTRY/REPOSITORY[:TAG][@sha256:DIGEST]."""

import ipaddress
import re
from dataclasses import dataclass
from typing import Self
from urllib.parse import urlsplit

DIGEST = r"sha256:[0-9a-f]{64}"
_COMPONENT = r"[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*"
_REFERENCE = re.compile(
    r"oci://((?:[A-Za-z0-9.-]+|\[[0-9a-fA-F:]+\])(?::\d{1,5})?)"
    rf"/({_COMPONENT}(?:/{_COMPONENT})*)(?::(\w[\w.-]{{0,127}}))?(?:@({DIGEST}))?",
    re.ASCII,
)
_MESSAGE_CHARACTERS = 1000


class OciError(Exception):
    """A pull or push failed. str() names the cause in one printable line, even if it quotes a registry."""

    def __str__(self) -> str:
        text = "".join(c if c.isprintable() else ascii(c)[1:-1] for c in super().__str__())
        return text if len(text) <= _MESSAGE_CHARACTERS else f"{text[: _MESSAGE_CHARACTERS - 3]}..."


def canonical_registry(host: str) -> str:
    """Returns the host that serves a registry's API, which differs from its name for Docker Hub."""
    host = host.lower()
    return "registry-1.docker.io" if host in ("docker.io", "index.docker.io") else host


@dataclass(frozen=True, slots=True)
class Reference:
    """A parsed reference. `digest` is that of the manifest, and takes precedence over `tag`."""

    registry: str
    repository: str
    tag: str
    digest: str

    @classmethod
    def parse(cls, image: str) -> Self:
        """Raises OciError if `image` is malformed."""
        found = _REFERENCE.fullmatch(image)
        if found is None:
            raise OciError(
                f'"{image}" is not of the form oci://REGISTRY/repository[:TAG][@sha256:DIGEST], '
                "with the repository in lower case"
            )
        return cls(canonical_registry(found[1]), found[2], found[3] or "latest", found[4] or "")

    @property
    def is_loopback(self) -> bool:
        """Whether the registry is on this machine, where it may use plain HTTP."""
        try:
            host = urlsplit(f"//{self.registry}").hostname or ""
            return host == "localhost" or ipaddress.ip_address(host).is_loopback
        except ValueError:
            return False
