"""A TLS client that matches a server's name as the firmware's mbedTLS does.

The two differ only for a name of two labels: OpenSSL never lets `*.lan` stand for `broker.lan`, and mbedTLS does.
"""

import ssl
from typing import Any, cast

_HOSTNAME_MISMATCH = 62  # of OpenSSL's X509_V_ERR_*


class _NameCheck(ssl.SSLObject):
    """Checks the name itself at the end of the handshake, if OpenSSL was told not to."""

    name_to_check = ""

    def do_handshake(self) -> None:
        super().do_handshake()
        if not self.name_to_check:
            return
        accepted = {self.name_to_check, "*." + self.name_to_check.partition(".")[2]}
        if accepted.isdisjoint(_names_in(self.getpeercert() or {})):
            message = f"Hostname mismatch, certificate is not valid for '{self.name_to_check}'."
            error = ssl.SSLCertVerificationError(1, message)
            error.verify_code = _HOSTNAME_MISMATCH
            error.verify_message = message
            raise error


class ClientContext(ssl.SSLContext):
    """A context for asyncio's connections to outside servers. Only one thread may open connections with it."""

    sslobject_class = _NameCheck

    def wrap_bio(
        self,
        incoming: ssl.MemoryBIO,
        outgoing: ssl.MemoryBIO,
        server_side: bool = False,
        server_hostname: str | bytes | None = None,
        session: ssl.SSLSession | None = None,
    ) -> ssl.SSLObject:
        """OpenSSL takes the setting `check_hostname` when the connection is created."""
        name = server_hostname if isinstance(server_hostname, str) else ""
        has_two_labels = name.count(".") == 1 and all(name.split("."))
        if not (self.check_hostname and has_two_labels):
            return super().wrap_bio(incoming, outgoing, server_side, server_hostname, session)
        self.check_hostname = False
        try:
            connection = super().wrap_bio(incoming, outgoing, server_side, server_hostname, session)
        finally:
            self.check_hostname = True
        cast(_NameCheck, connection).name_to_check = str(connection.server_hostname).lower()
        return connection


def _names_in(certificate: dict[str, Any]) -> list[str]:
    """The DNS names of a verified certificate, or without any its common names."""
    names = [value for kind, value in certificate.get("subjectAltName", ()) if kind == "DNS"]
    subject = [field for part in certificate.get("subject", ()) for field in part]
    common = [value for kind, value in subject if kind == "commonName"]
    return [name.lower() for name in names or common]
