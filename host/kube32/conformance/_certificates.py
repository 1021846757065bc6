"""Certificates of servers and their CAs."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

_PEM = serialization.Encoding.PEM


@dataclass(frozen=True, slots=True)
class Party:
    """A certificate with its key."""

    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def pem(self) -> str:
        return self.certificate.public_bytes(_PEM).decode()

    @property
    def der(self) -> bytes:
        return self.certificate.public_bytes(serialization.Encoding.DER)

    def pair(self, *issuers: "Party") -> tuple[str, str]:
        """The chain that it sends as a server, and its key, in PEM."""
        key = self.key.private_bytes(_PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        return "".join(party.pem for party in (self, *issuers)), key.decode()


def authority(
    name: str | x509.Name,
    issuer: Party | None = None,
    *,
    key: ec.EllipticCurvePrivateKey | None = None,
    days: tuple[int, int] = (-1, 1),
    path_length: int | None = None,
    extensions: Sequence[x509.ExtensionType] = (),
) -> Party:
    """A CA, which is a root unless it has an issuer. `days` is its validity, counted from now."""
    return _issue(
        name, issuer, key, days, x509.BasicConstraints(ca=True, path_length=path_length), *extensions
    )


def server(
    name: str,
    issuer: Party,
    *,
    key: ec.EllipticCurvePrivateKey | None = None,
    days: tuple[int, int] = (-1, 1),
    extensions: Sequence[x509.ExtensionType] = (),
    critical: Sequence[x509.ExtensionType] = (),
) -> Party:
    """For a host name or an address, which only its alternative names have."""
    try:
        entry: x509.GeneralName = x509.IPAddress(ip_address(name))
    except ValueError:
        entry = x509.DNSName(name)
    return _issue(
        "server", issuer, key, days, x509.SubjectAlternativeName([entry]), *extensions, critical=critical
    )


def _issue(
    name: str | x509.Name,
    issuer: Party | None,
    key: ec.EllipticCurvePrivateKey | None,
    days: tuple[int, int],
    *extensions: x509.ExtensionType,
    critical: Sequence[x509.ExtensionType] = (),
) -> Party:
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name.from_rfc4514_string(f"CN={name}") if isinstance(name, str) else name
    issuer_name, issuer_key = (issuer.certificate.subject, issuer.key) if issuer else (subject, key)
    start, end = (datetime.now(UTC) + timedelta(days=day) for day in days)
    builder = x509.CertificateBuilder(
        issuer_name, subject, key.public_key(), x509.random_serial_number(), start, end
    )
    for extension in (*extensions, *critical):
        builder = builder.add_extension(extension, critical=extension in critical)
    return Party(builder.sign(issuer_key, hashes.SHA256()), key)
