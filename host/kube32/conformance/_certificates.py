"""A server's certificate that has a CA."""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.conformance.broker import self_signed


@dataclass(frozen=True, slots=True)
class Issued:
    """PEM texts."""

    root: str
    certificate: str
    key: str


def issued(name: str) -> Issued:
    """For a host name or an address, by a new CA."""
    root_text, root_key_text = self_signed("ca.example")
    model_text, key_text = self_signed(name)
    root, model = (x509.load_pem_x509_certificate(text.encode()) for text in (root_text, model_text))
    root_key = serialization.load_pem_private_key(root_key_text.encode(), None)
    assert isinstance(root_key, ec.EllipticCurvePrivateKey)
    now = datetime.now(UTC)
    times = now - timedelta(days=1), now + timedelta(days=1)
    builder = x509.CertificateBuilder(root.subject, model.subject, model.public_key(), 2, *times)
    names = model.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    certificate = builder.add_extension(names, critical=False).sign(root_key, hashes.SHA256())
    return Issued(root_text, certificate.public_bytes(serialization.Encoding.PEM).decode(), key_text)
