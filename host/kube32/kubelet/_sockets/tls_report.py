"""What a pod can read about TLS. The names and numbers are those of Mbed TLS, which the firmware reports."""

import re
import ssl
import struct
from dataclasses import dataclass
from functools import cache
from typing import Any, cast

_INVALID_RECORD, _CONN_EOF, _FATAL_ALERT, _VERIFY_FAILED = -0x7200, -0x7280, -0x7780, -0x2700
_EXPIRED, _NAME_MISMATCH, _NOT_TRUSTED, _OTHER, _FUTURE = 0x1, 0x4, 0x8, 0x100, 0x200
# By OpenSSL's X509_V_ERR_*. It stops at the first fault, whereas Mbed TLS sets a flag for each.
_VERIFY_FLAGS = {
    9: _FUTURE,
    10: _EXPIRED,
    **dict.fromkeys((62, 64), _NAME_MISMATCH),
    **dict.fromkeys((2, 7, 18, 19, 20, 21, 24, 79), _NOT_TRUSTED),
}
_RECORD_REASONS = ("WRONG_VERSION_NUMBER", "PACKET_LENGTH_TOO_LONG", "RECORD_LAYER_FAILURE")
_OPENSSL_SUITE = re.compile(r"((?:EC)?DHE-(?:ECDSA|RSA))-(?:AES(\d+)(-GCM)?(-SHA\d*)|CHACHA20-POLY1305)")


@dataclass(frozen=True, slots=True)
class TlsReport:
    """The outcome of a handshake. The server's own certificate is the first."""

    cipher: bytes = b""
    certificates: tuple[bytes, ...] = ()
    failure: bytes = b""


def of_session(session: ssl.SSLObject, keeps_certificates: bool) -> TlsReport:
    name, _, _ = session.cipher() or ("", "", 0)
    cipher = f"{_suite_name(name)} {session.version()}".encode()
    return TlsReport(cipher, _chain_of(session) if keeps_certificates else ())


def _chain_of(session: ssl.SSLObject) -> tuple[bytes, ...]:
    """The chain that OpenSSL has built, which has no certificate that the server merely appended."""
    chain = cast(Any, session)._sslobj.get_verified_chain()  # it is public from Python 3.13 on
    return tuple(ssl.PEM_cert_to_DER_cert(certificate.public_bytes()) for certificate in chain or ())


def of_failure(error: Exception) -> TlsReport:
    """It is empty if the error has no counterpart in Mbed TLS."""
    reason = getattr(error, "reason", None) or ""
    flags = 0
    if isinstance(error, ssl.SSLCertVerificationError):
        code = _VERIFY_FAILED
        flags = _VERIFY_FLAGS.get(error.verify_code, _OTHER)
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
def suites() -> dict[int, str]:
    """OpenSSL's name for each IANA number. Python cannot choose among the suites of TLS 1.3."""
    offered = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).get_ciphers()
    return {each["id"] & 0xFFFF: each["name"] for each in offered if each["protocol"] != "TLSv1.3"}


def suite_at(index: int) -> bytes:
    """Its number and its name, or nothing after the last."""
    if index >= len(suites()):
        return b""
    number, name = list(suites().items())[index]
    return number.to_bytes(2, "big") + _suite_name(name).encode()
