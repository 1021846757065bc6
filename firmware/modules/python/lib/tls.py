"""MicroPython's tls module, for clients. The node does the encryption."""

import gc

import _net
from _k32 import net
from micropython import const

if False:  # for editors
    from socket import socket

PROTOCOL_TLS_CLIENT, PROTOCOL_TLS_SERVER = 0, 1
CERT_NONE, CERT_OPTIONAL, CERT_REQUIRED = 0, 1, 2

_NET_TLS = const(5)  # as in port/sockets.c
_WRITABLE = const(4)
_EMFILE = const(24)
_EOPNOTSUPP = const(95)
_UNTRUSTED = const(129)
_UNSUPPORTED = const("verify_callback check_hostname verify_flags minimum_version options")


class SSLContext:
    """Only CERT_REQUIRED verifies the server: against the loaded roots, or without any against the cluster's.

    `wrap_socket` raises NotImplementedError for a setting that the node cannot apply, such as `verify_callback`.
    """

    def __init__(self, protocol: int) -> None:
        self.verify_mode = CERT_REQUIRED
        self._trusted = b""

    def load_verify_locations(self, _roots: bytes | str) -> None:
        """Adds roots in PEM, or sets one in DER."""
        roots = bytes(memoryview(_roots))
        if not roots:  # it would stand for the cluster's
            raise ValueError("invalid cert")
        are_both_pem = b"-----BEGIN" in roots and b"-----BEGIN" in self._trusted
        self._trusted = self._trusted + b"\n" + roots if are_both_pem else roots

    def load_cert_chain(self, certfile: bytes | str, keyfile: bytes | str) -> None:
        """Raises NotImplementedError."""
        raise NotImplementedError("a pod's TLS has no certificate of its own")

    def wrap_socket(
        self,
        sock: socket,
        server_side: bool = False,
        do_handshake_on_connect: bool = True,
        server_hostname: str | None = None,
    ) -> socket:
        """Starts TLS on a connected socket, and returns that socket."""
        if server_side or sock._is_udp:
            raise OSError(_EOPNOTSUPP, "a pod has TLS only as a TCP client")
        verifies = self.verify_mode not in (CERT_NONE, CERT_OPTIONAL)
        for name in _UNSUPPORTED.split():
            if getattr(self, name, None) and not (verifies and name == "check_hostname"):
                sock.close()
                raise NotImplementedError(f"a pod's TLS has no {name}: use CERT_REQUIRED")
        if verifies and not server_hostname:
            raise ValueError("CERT_REQUIRED requires server_hostname")
        link = sock._linked()
        arguments = link.id, server_hostname or "", self._trusted if verifies else b"", int(verifies)
        sock._ahead = b""  # this plain text must not pass for encrypted data
        result = net(_NET_TLS, *arguments)
        if result == -_EMFILE:
            gc.collect()
            result = net(_NET_TLS, *arguments)
        if do_handshake_on_connect and not result:
            result = _net.wait(link.poll, _WRITABLE, sock._wait_ms or -1)
        if result:
            sock.close()
        if result == -_UNTRUSTED:
            raise ValueError("the server's certificate is not trusted")
        if result == -_EOPNOTSUPP:
            raise OSError(_EOPNOTSUPP, "this node has no TLS for sockets: use requests")
        _net.check(result)
        return sock
