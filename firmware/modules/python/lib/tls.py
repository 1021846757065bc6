"""MicroPython's tls module, for clients. The node does the encryption."""

import _net
from _tls_link import SecureLink as _SecureLink
from micropython import const

if False:  # for editors
    from socket import socket

PROTOCOL_TLS_CLIENT = 0
PROTOCOL_TLS_SERVER = 1
CERT_NONE = 0
CERT_OPTIONAL = 1
CERT_REQUIRED = 2
MBEDTLS_VERSION = "Mbed TLS (the node's)"  # without it, programs expect a TLS that cannot verify

_USES_PEER = const(0)
_USES_CALLBACK = const(0)
_USES_SUITES = const(0)
_USES_CERTIFICATES = const(0)
_NET_TLS = const(5)  # as in port/sockets.c
_WRITABLE = const(4)
_VERIFY = const(1)
_CERTIFICATES = const(0x400)
_SUITES = const(0x800)
_DER_SEQUENCE = const(0x30)
_EINVAL = const(22)
_EOPNOTSUPP = const(95)
# A verified connection has the first of these settings.
_UNSUPPORTED = const("check_hostname verify_flags minimum_version options")

if _USES_CERTIFICATES:

    class _Unconnected:
        """Programs wrap a stream in memory, without a handshake, to test whether there is `getpeercert`."""

        def read(self, *arguments: object) -> None:
            raise OSError(_EOPNOTSUPP, "a pod's TLS is for TCP clients")

        readinto = readline = write = getpeercert = cipher = read

        def close(self) -> None:
            pass


class SSLContext:
    """Unless `verify_mode` is CERT_NONE, it verifies the server: against the loaded roots, or else the node's.

    `wrap_socket` raises NotImplementedError for a setting that the node cannot apply, such as `minimum_version`.
    """

    verify_mode = CERT_REQUIRED
    verify_callback = None  # a program that tests for it must not go on without it
    _trusted = b""

    def __init__(self, protocol: int) -> None:
        pass

    def __setattr__(self, name: str, value: object) -> None:
        """As on a board, only the class of `ssl` takes any attribute."""
        is_known = name in ("verify_mode", "verify_callback", "_trusted", "_suites")
        if type(self) is SSLContext and not is_known:
            raise AttributeError("a pod's TLS has no " + name)
        object.__setattr__(self, name, value)

    if _USES_SUITES:
        _suites = b""

        def get_ciphers(self) -> list[str]:
            """The names of the node's cipher suites."""
            from _tls_suites import offered

            return [name for name, _ in offered()]

        def set_ciphers(self, ciphers: list[str]) -> None:
            """Offers only these."""
            from _tls_suites import encoded

            self._suites = encoded(ciphers)

    def load_verify_locations(self, _roots: bytes | str) -> None:
        """Adds roots in PEM, or sets one in DER."""
        roots = bytes(memoryview(_roots))
        if not roots or not (roots[0] == _DER_SEQUENCE or b"-----BEGIN" in roots):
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
        if _USES_CERTIFICATES and not (do_handshake_on_connect or hasattr(sock, "_is_udp")):
            return _Unconnected()
        if server_side or getattr(sock, "_is_udp", True):
            raise OSError(_EOPNOTSUPP, "a pod's TLS is for TCP clients")
        verifies = self.verify_mode != CERT_NONE
        for name in _UNSUPPORTED.split()[verifies:]:
            if getattr(self, name, None):
                sock.close()
                raise NotImplementedError(f"a pod's TLS has no {name}")
        if sock._link is None and not do_handshake_on_connect:
            sock._tls = self, server_hostname
        else:
            _start(self, sock, server_hostname, verifies, do_handshake_on_connect)
        return sock


def _start(context: SSLContext, sock: socket, name: str | None, verifies: bool, waits: bool) -> None:
    """Gives the socket a SecureLink. It closes the socket after any error, so that no plain text follows."""
    link = sock._linked()
    roots, flags = (context._trusted, _VERIFY) if verifies else (b"", 0)
    try:
        if isinstance(link, _SecureLink):
            raise OSError(_EINVAL, "the socket has TLS already")
        if not name:
            name = link.address[0] if verifies else ""
        secure = sock._link = _SecureLink(link, bool(roots), not waits)
        sock._ahead = b""  # this plain text must not pass for encrypted data
        if _USES_PEER:
            sock.cipher = secure.cipher
        if _USES_CERTIFICATES:
            sock.getpeercert = secure.getpeercert
            flags |= _CERTIFICATES
        if context.verify_callback:
            if not _USES_CALLBACK:
                raise NotImplementedError("set verify_callback by its name in the program")
            secure.callback = context.verify_callback
            roots = context._trusted  # they complete the chain, also with CERT_NONE
        if _USES_SUITES and context._suites:
            roots = context._suites + roots
            flags |= _SUITES
        _net.gc.collect()  # closes a dropped socket that has the node's TLS session
        result = _net.net(_NET_TLS, link.id, name, roots, flags)
        if result == -_EOPNOTSUPP:
            raise OSError(_EOPNOTSUPP, "this node has no TLS for sockets: use requests")
        _net.check(result)
        if waits:
            _net.check(_net.wait(secure.poll, _WRITABLE, sock._wait_ms or -1))
            _net.check(secure.settle())
    except BaseException:
        sock.close()
        raise
