"""MicroPython's ssl module, for clients. Unlike there, it verifies the server by default."""

import tls
from tls import CERT_NONE as CERT_NONE
from tls import CERT_OPTIONAL as CERT_OPTIONAL
from tls import CERT_REQUIRED as CERT_REQUIRED
from tls import MBEDTLS_VERSION as MBEDTLS_VERSION
from tls import PROTOCOL_TLS_CLIENT as PROTOCOL_TLS_CLIENT
from tls import PROTOCOL_TLS_SERVER as PROTOCOL_TLS_SERVER

if False:  # for editors
    from socket import socket


class SSLContext(tls.SSLContext):
    """It verifies the server unless `verify_mode` is CERT_NONE."""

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
    cert_reqs: int = CERT_REQUIRED,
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
