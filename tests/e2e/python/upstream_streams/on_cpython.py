"""Runs the file main.py of the working folder on CPython, as the other instance of a test or as its reference.

It reads broadcasts from its input. The option --tls adds MicroPython's ways to pass a key and a certificate,
its version of TLS, and its alerts.
"""

import ssl
import sys
import types
from pathlib import Path

from cryptography.hazmat.primitives import serialization


def _content(value):
    return Path(value).read_bytes() if isinstance(value, str) else value


class _Context(ssl.SSLContext):
    def load_cert_chain(self, cert, key):
        self.maximum_version = ssl.TLSVersion.TLSv1_2  # as in MicroPython
        private = serialization.load_der_private_key(_content(key), None)
        pem = private.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
        Path("pair.pem").write_text(ssl.DER_cert_to_PEM_cert(_content(cert)) + pem.decode())
        super().load_cert_chain("pair.pem")

    def load_verify_locations(self, cafile):
        super().load_verify_locations(cadata=_content(cafile))


def _wrap_socket(link, server_side, key, cert):
    context = _Context(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(cert, key)
    return context.wrap_socket(link, server_side)


def _send_alerts(protocol):
    """After a failed handshake, MicroPython's server sends an alert and keeps the connection. CPython's resets it."""
    complete = protocol._on_handshake_complete

    def flush_and_complete(self, error):
        self._process_outgoing()
        if error is None:
            complete(self, error)

    protocol._on_handshake_complete = flush_and_complete


def _add_tls():
    from asyncio import sslproto  # it must get the real module

    _send_alerts(sslproto.SSLProtocol)
    module = types.ModuleType("ssl")
    vars(module).update(vars(ssl), SSLContext=_Context, wrap_socket=_wrap_socket)
    sys.modules["ssl"] = sys.modules["tls"] = module


def _receive(message):
    if f"{message}\n" not in iter(sys.stdin.readline, ""):
        sys.exit("the test has ended")


if __name__ == "__main__":
    if "--tls" in sys.argv:
        _add_tls()
    exec(Path("main.py").read_text(encoding="utf-8"), {"__name__": "__main__", "_receive": _receive})
