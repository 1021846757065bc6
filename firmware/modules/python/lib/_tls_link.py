"""A link with TLS, which fails as that of a board does. A program gets only the options whose names it has."""

import _net
from micropython import const

_USES_PEER = const(0)
_USES_CALLBACK = const(0)
_NET_ACCEPT = const(1)  # as in port/sockets.c
_CIPHER = const(0x100)
_FAILURE = const(0x200)
_CERTIFICATES = const(0x400)
_READY = const(5)  # readable and writable
_EAGAIN = const(11)
_EPROTO = const(71)
_ECONNABORTED = const(103)
_UNTRUSTED = const(129)


class SecureLink:
    """A failed handshake makes it ready, so that `send` or `recv` raises the cause."""

    def __init__(self, link: _net.Link, has_roots: bool, is_deferred: bool) -> None:
        self.link = link
        self.address = link.address
        self.has_roots = has_roots
        self.is_deferred = is_deferred
        self.is_settled = False

    def poll(self, mask: int) -> int:
        status = self.link.poll(mask)
        return _READY if status == -_EPROTO or status == -_UNTRUSTED else status

    def postpones(self) -> bool:
        """Whether a write that does not block must leave a failure to the next call.

        On a board, the first one only begins the handshake, so asyncio raises the error in `drain`.
        """
        is_first, self.is_deferred = self.is_deferred, False
        return is_first and self.link.poll(0) < 0

    def settle(self) -> int:
        """Raises the cause of a failed handshake. Returns 0 once data may pass, or else an error."""
        if self.is_settled:
            return 0
        status = self.link.poll(0)
        if status == -_EPROTO or status == -_UNTRUSTED:
            from _tls_errors import of_handshake

            cause = bytearray(8)
            _net.net(_NET_ACCEPT, self.link.id, 0, _FAILURE, cause)
            raise of_handshake(status, cause, self.has_roots)
        if status <= 0:
            return status or -_EAGAIN
        if _USES_CALLBACK:
            self.approve()
        self.is_settled = True
        return 0

    def send(self, data: memoryview) -> int:
        return self.settle() or self.link.send(data)

    def recv(self, data: bytearray) -> int:
        return self.settle() or self.link.recv(data)

    def close(self) -> None:
        self.link.close()

    if _USES_PEER:

        def report(self, kind: int, index: int) -> bytes | None:
            """None during the handshake."""
            length = _net.net(_NET_ACCEPT, self.link.id, index, kind, bytearray())
            if length == -_EAGAIN:
                return None
            if length < 0:
                self.settle()
            data = bytearray(_net.check(length))
            _net.check(_net.net(_NET_ACCEPT, self.link.id, index, kind, data))
            return bytes(data)

        def getpeercert(self, binary_form: bool) -> bytes | None:
            if not binary_form:
                raise NotImplementedError("getpeercert has only the binary form")
            return self.report(_CERTIFICATES, 0) or None

        def cipher(self) -> tuple[str, str] | None:
            names = self.report(_CIPHER, 0)
            return tuple(names.decode().split()) if names else None

    if _USES_CALLBACK:
        callback = None
        refusal = None

        def approve(self) -> None:
            """Passes the chain to the callback once, from its top. No data passes until that has accepted all."""
            if self.refusal:
                raise self.refusal
            if self.callback is None:
                return
            self.refusal = OSError(_ECONNABORTED, "verify_callback has not accepted the server")
            depth = 0
            while self.report(_CERTIFICATES, depth):
                depth += 1
            if not depth and self.cipher():  # only the mock of a test has neither
                raise self.refusal
            while depth:
                depth -= 1
                certificate = memoryview(self.report(_CERTIFICATES, depth))
                verdict = 0 | self.callback(certificate, depth)  # as on a board, None is a TypeError
                if verdict:
                    from _tls_errors import of_code

                    self.refusal = of_code(verdict)
                    raise self.refusal
            self.refusal = None
