"""What joins a worker to a control plane without a file: its address, and a token that also proves who it is.

A token is FINGERPRINT.SECRET. The fingerprint is that of the cluster's CA certificate (SHA-256, in hex), which the
control plane gives to anybody; a certificate with another fingerprint is not trusted, and the secret not sent. The
secret joins and can do nothing else.
"""

import errno
import math
import re
import socket
import time
from dataclasses import dataclass
from urllib.parse import urlsplit

from kube32.client.transport import TransportError, is_untrusted
from kube32.console.errors import UserError
from kube32.contract import text as messages
from kube32.formats.duration import parse_ms
from kube32.model.join_secrets import NO_END, ca_fingerprint, join_secret
from kube32.net.hosts import https_url, is_loopback
from kube32.sim.addresses import ANYWHERE, own_addresses
from kube32.system.sockets import error_number

API_PORT = 6443
DEFAULT_TTL = "24h"
"""For how long a token joins, unless the user says otherwise."""

_FOR_EVER = "0"
_TOKEN = re.compile(r"([0-9a-f]{64})\.([\x21-\x7e]{16,})")
_LEAST_TTL_MS = 1000
_NO_WAY = (errno.ENETUNREACH, errno.EHOSTUNREACH, errno.EADDRNOTAVAIL)


@dataclass(frozen=True, slots=True)
class JoinToken:
    """The two halves of --token."""

    fingerprint: str
    secret: str

    @classmethod
    def read(cls, text: str) -> "JoinToken":
        """Raises UserError if it is not whole."""
        found = _TOKEN.fullmatch(text.strip())
        if found is None:
            what = "the token is incomplete or malformed" if text.strip() else "the token is missing"
            raise UserError(
                f"--token: {what}; copy the line that kube32-sim invite prints on the other computer"
            )
        return cls(*found.groups())

    @classmethod
    def make(cls, ca_pem: str, secret: str) -> "JoinToken":
        """The token of the cluster with this CA, whose certificate is the cluster's own file."""
        return cls(ca_fingerprint(ca_pem), secret)

    def __str__(self) -> str:
        return f"{self.fingerprint}.{self.secret}"

    def ending(self, ttl_ms: int) -> "JoinToken":
        """One to give away, which is good for this time; 0: for ever. This one must be the cluster's own."""
        ends_s = math.ceil(time.time() + ttl_ms / 1000) if ttl_ms else NO_END
        return JoinToken(self.fingerprint, join_secret(self.secret, ends_s))


def server_url(value: str) -> str:
    """The URL of an API server; scheme and port may be left out. Raises UserError."""
    text = (
        value
        if "//" in value
        else f"//[{value}]"
        if value.count(":") > 1 and "[" not in value
        else f"//{value}"
    )
    try:
        parts = urlsplit(text, scheme="https")
        host, port = parts.hostname, parts.port or API_PORT
    except ValueError:
        host, port = None, 0
    if not host or parts.scheme != "https" or parts.path.strip("/") or parts.query:
        raise UserError(
            f'invalid URL "{value}": give the address of the control plane, such as https://192.168.1.5:6443'
        )
    return https_url(host, port)


def why_silent(server: str, error: BaseException) -> str:
    """Why a control plane cannot be reached, and what to do about it."""
    parts = urlsplit(server)
    cause = error
    while cause.__cause__ is not None and error_number(cause) is None:
        cause = cause.__cause__
    cause = getattr(cause, "os_error", cause)  # aiohttp wraps what the system has said
    number = error_number(cause)
    if isinstance(cause, socket.gaierror):
        return f"{parts.hostname}: cannot resolve this name; use the IP address"
    if is_untrusted(error):
        return f"{server}: {messages.backup.other_ca()}."
    begin = f"{server} is not responding ({str(error) or type(error).__name__})"
    if is_loopback(parts.hostname or ""):
        return f"{begin}; is the control plane running?"
    if number in _NO_WAY:
        return f"{begin}; are both computers on one network?"
    if number == errno.ECONNREFUSED:
        return f"{begin}; is the control plane running, and was it started with --network?"
    if isinstance(error, TimeoutError) or number == errno.ETIMEDOUT or isinstance(error, TransportError):
        return f"{begin}; is the control plane running, and does its firewall let port {parts.port} through?"
    return f"{begin}; is the control plane running?"


def _ttl_ms(ttl: str) -> int:
    """The time for which a token is good, 0 for ever. Raises UserError."""
    try:
        found = parse_ms(ttl)
    except ValueError:
        found = 0
    if found < _LEAST_TTL_MS and ttl != _FOR_EVER:
        raise UserError(
            f'--ttl "{ttl}": give a duration of 1s or more, such as 30m or 24h, '
            "or 0 for a token that never expires"
        )
    return found


@dataclass(frozen=True, slots=True)
class Invitation:
    """What joins other computers to a control plane that listens at host:port. `token` is the cluster's own, which is
    not given away; `advertised` is --advertise.
    """

    host: str
    port: int
    token: str
    advertised: str

    def lines(self, ttl: str = DEFAULT_TTL) -> list[str]:
        """Says it, with the address that this computer has now, and with a new token. Raises UserError for a `ttl`
        that is none.
        """
        token = JoinToken.read(self.token).ending(_ttl_ms(ttl))
        if self.advertised:
            addresses = [self.advertised]
        elif self.host in ANYWHERE:
            addresses = [a for a in own_addresses() if (":" in a) == (self.host == "::")]
        else:
            addresses = [self.host]
        if not addresses:
            return ["This computer has no network connection, so other computers cannot join."]
        first, *more = addresses
        lines = [
            f"To join from another computer: kube32-sim join {https_url(first, self.port)} --token {token}",
            "The token does not expire."
            if ttl == _FOR_EVER
            else f"The token is valid for {ttl}; kube32-sim invite prints a new one.",
        ]
        if more:
            lines.append(f"This computer also has addresses on other networks: {', '.join(more)}")
        return lines
