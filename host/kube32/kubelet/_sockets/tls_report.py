"""What a pod can read about TLS. The names and numbers are those of Mbed TLS, which the firmware reports."""

import re
import ssl
import struct
from dataclasses import dataclass
from functools import cache

from kube32.net.outside_tls import Refusal, client_context

_INVALID_RECORD, _CONN_EOF, _FATAL_ALERT, _VERIFY_FAILED = -0x7200, -0x7280, -0x7780, -0x2700
_RECORD_REASONS = ("WRONG_VERSION_NUMBER", "PACKET_LENGTH_TOO_LONG", "RECORD_LAYER_FAILURE")
_OPENSSL_SUITE = re.compile(r"((?:EC)?DHE-(?:ECDSA|RSA))-(?:AES(\d+)(-GCM)?(-SHA\d*)|CHACHA20-POLY1305)")


@dataclass(frozen=True, slots=True)
class TlsReport:
    """The outcome of a handshake. The server's own certificate is the first."""

    cipher: bytes = b""
    certificates: tuple[bytes, ...] = ()
    failure: bytes = b""


def of_session(session: ssl.SSLObject, certificates: list[bytes]) -> TlsReport:
    name, _, _ = session.cipher() or ("", "", 0)
    cipher = f"{_suite_name(name)} {session.version()}".encode()
    return TlsReport(cipher, tuple(certificates))


def of_failure(error: Exception) -> TlsReport:
    """It is empty if the error has no counterpart in Mbed TLS."""
    reason = getattr(error, "reason", None) or ""
    flags = 0
    if isinstance(error, Refusal):
        code = _VERIFY_FAILED
        flags = error.fault
    elif "_ALERT_" in reason:
        code = _FATAL_ALERT
    elif reason in _RECORD_REASONS:
        code = _INVALID_RECORD
    elif isinstance(error, ConnectionError | ssl.SSLEOFError):
        code = _CONN_EOF
    else:
        return TlsReport()
    return TlsReport(failure=struct.pack("<iI", code, flags))


def _suite_name(name: str) -> str:
    """OpenSSL's name stays if it has an unknown form."""
    if name.startswith("TLS_"):
        return name.replace("TLS", "TLS1-3").replace("_", "-")
    parts = _OPENSSL_SUITE.fullmatch(name)
    if parts is None:
        return name
    exchange, bits, mode, digest = parts.groups()
    cipher = f"AES-{bits}{mode or '-CBC'}{digest}" if bits else "CHACHA20-POLY1305-SHA256"
    return f"TLS-{exchange}-WITH-{cipher}"


@cache
def suites(is_board: bool) -> dict[int, str]:
    """OpenSSL's name for each IANA number. Python cannot choose among the suites of TLS 1.3."""
    offered = client_context(is_board=is_board).get_ciphers()
    return {each["id"] & 0xFFFF: each["name"] for each in offered if each["protocol"] != "TLSv1.3"}


def suite_at(index: int, is_board: bool) -> bytes:
    """Its number and its name, or nothing after the last."""
    offered = list(suites(is_board).items())
    if index >= len(offered):
        return b""
    number, name = offered[index]
    return number.to_bytes(2, "big") + _suite_name(name).encode()
