"""The scripted other end of a UART or of an I2C address. As in models/peers.hpp."""

import re

from kube32.hardware.errors import NODEV, bad_input

RULE = "lines of REQUEST:REPLY in lower-case hex"
_LINE = re.compile(rb"((?:[0-9a-f]{2})*):((?:[0-9a-f]{2})*)")


class Peer:
    """Replies to requests. Raises InputError for an invalid script, which `path` names.

    A peer remembers the last write to the peer that it `replaces`.
    """

    def __init__(self, path: str, script: bytes, replaces: Peer | None = None) -> None:
        self._replies: list[tuple[bytes, bytes]] = []
        self._written: bytes = replaces._written if replaces else b""
        for line in script.removesuffix(b"\n").split(b"\n"):
            if not (match := _LINE.fullmatch(line)):
                raise bad_input(path, RULE)
            self._replies.append((bytes.fromhex(match[1].decode()), bytes.fromhex(match[2].decode())))

    @property
    def replies(self) -> list[tuple[bytes, bytes]]:
        """Each request with its reply."""
        return self._replies

    def reply_on_uart(self, sent: bytes) -> bytes:
        """The reply to the first request with which the bytes sent on a UART end."""
        return next((reply for request, reply in self._replies if request and sent.endswith(request)), b"")

    def transfer(self, data: bytes, count: int) -> bytes | int:
        """A read gets the reply to the first request with which the last write began, or else NODEV."""
        self._written = data or self._written
        for request, reply in self._replies:
            if self._written.startswith(request):
                return reply[:count].ljust(count, b"\xff")
        return NODEV if count else b""
