"""The exceptions of a board for the errors of Mbed TLS. It is loaded only after a failure."""

import struct

from micropython import const

_EPROTO = const(71)
_UNTRUSTED = const(129)
_LAST_ERRNO = const(255)
_VERIFY_FAILED = const(-0x2700)
_CA_CHAIN_REQUIRED = const(-0x7680)
_NOT_TRUSTED = const(8)
_NAMES = {
    1: "ERROR_GENERIC_ERROR",
    -0x5E80: "SSL_BAD_CONFIG",
    -0x7200: "SSL_INVALID_RECORD",
    -0x7280: "SSL_CONN_EOF",
    _CA_CHAIN_REQUIRED: "SSL_CA_CHAIN_REQUIRED",
    -0x7700: "SSL_UNEXPECTED_MESSAGE",
    -0x7780: "SSL_FATAL_ALERT_MESSAGE",
    -0x7880: "SSL_PEER_CLOSE_NOTIFY",
}
# Programs compare these texts of Mbed TLS. Each follows "The certificate".
_FAULTS = (
    (1, "validity has expired"),
    (4, "Common Name (CN) does not match with the expected CN"),
    (_NOT_TRUSTED, "is not correctly signed by the trusted CA"),
    (0x200, "validity starts in the future"),
)


def of_code(code: int) -> OSError:
    if -_LAST_ERRNO <= code < 0:
        return OSError(-code)
    if code in _NAMES:
        return OSError(code, "MBEDTLS_ERR_" + _NAMES[code])
    return OSError(code, "TLS failed with this error of Mbed TLS")


def of_handshake(status: int, cause: bytearray, has_roots: bool) -> Exception:
    """`cause` is the node's report, in which 0 stands for unknown."""
    code, flags = struct.unpack("<iI", cause)
    is_untrusted = status == -_UNTRUSTED
    if flags & _NOT_TRUSTED and not has_roots:
        return of_code(_CA_CHAIN_REQUIRED)
    if code and code != _VERIFY_FAILED:
        return of_code(code)
    if not is_untrusted:
        return OSError(_EPROTO, "TLS failed: see the pod's log")
    faults = ["\nThe certificate " + text + "\n" for flag, text in _FAULTS if flags & flag]
    return ValueError("".join(faults) or "the server's certificate is not trusted: see the pod's log")
