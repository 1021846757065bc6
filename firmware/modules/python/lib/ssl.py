"""MicroPython's ssl module, for clients. As there, the default is not to verify the server."""

import tls
from micropython import const
from tls import CERT_NONE as CERT_NONE
from tls import CERT_OPTIONAL as CERT_OPTIONAL
from tls import CERT_REQUIRED as CERT_REQUIRED
from tls import PROTOCOL_TLS_CLIENT as PROTOCOL_TLS_CLIENT
from tls import PROTOCOL_TLS_SERVER as PROTOCOL_TLS_SERVER

if False:  # for editors
    from socket import socket

_USES_STREAM_ERRORS = const(0)

if _USES_STREAM_ERRORS:
    MBEDTLS_VERSION = tls.MBEDTLS_VERSION


class SSLContext(tls.SSLContext):
    """Set `verify_mode` to CERT_REQUIRED to verify the server."""

    verify_mode = CERT_NONE

    def load_verify_locations(
        self, cafile: bytes | str | None = None, cadata: bytes | str | None = None
    ) -> None:
        """Adds roots in PEM, or sets one in DER."""
        if cafile:
            with open(cafile, "rb") as file:
                cadata = file.read()
        super().load_verify_locations(cadata)


def wrap_socket(
    sock: socket,
    server_side: bool = False,
    key: bytes | None = None,
    cert: bytes | None = None,
    cert_reqs: int = 0,
    cadata: bytes | str | None = None,
    server_hostname: str | None = None,
    do_handshake: bool = True,
) -> socket:
    """Starts TLS on a connected socket, and returns that socket."""
    context = SSLContext(PROTOCOL_TLS_CLIENT)
    context.verify_mode = cert_reqs
    if key or cert:
        context.load_cert_chain(cert, key)
    if cadata:
        context.load_verify_locations(None, cadata)
    return context.wrap_socket(sock, server_side, do_handshake, server_hostname)
