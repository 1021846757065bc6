"""The certificates that nodes show each other: one authority a cluster, one pair a node, named like the node."""

import ipaddress
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from kairon.kinds import files

# What lies beside them: how the node's agent finds the cluster.
KUBECONFIG = "kubeconfig"
_FILES = ("ca.crt", "tls.crt", "tls.key")
_YEARS = 10
# Nodes whose clocks are wrong or unset trust them all the same.
_BEGIN = datetime(2020, 1, 1, tzinfo=UTC)
Pair = tuple[bytes, bytes]


def authority(name: str = "kairon-ca") -> Pair:
    """A new authority: its certificate and its key, in PEM."""
    key = ec.generate_private_key(ec.SECP256R1())
    usage = _usage(key_cert_sign=True, crl_sign=True)
    builder = (
        _builder(name, name, key)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(usage, critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    )
    return _pem(builder.sign(key, hashes.SHA256()), key)


def node(name: str, addresses: list[str], of: Pair) -> Pair:
    """A node's certificate and key, from the authority `of`."""
    above = x509.load_pem_x509_certificate(of[0])
    signer = serialization.load_pem_private_key(of[1], None)
    assert isinstance(signer, ec.EllipticCurvePrivateKey)
    key = ec.generate_private_key(ec.SECP256R1())
    names: list[x509.GeneralName] = [x509.DNSName(name)]
    names += [x509.IPAddress(ipaddress.ip_address(address)) for address in addresses]
    ends = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
    issuer = above.subject.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value
    builder = (
        _builder(name, str(issuer), key)
        .add_extension(x509.SubjectAlternativeName(names), critical=False)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        # If it is critical, many builds of QEMU demand key encipherment, which RFC 8813 forbids for this key type.
        .add_extension(_usage(digital_signature=True), critical=False)
        .add_extension(x509.ExtendedKeyUsage(ends), critical=False)
        .add_extension(
            x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False
        )
    )
    return _pem(builder.sign(signer, hashes.SHA256()), key)


def write(pair: Pair, authority_certificate: bytes, folder: Path) -> None:
    """As ca.crt, tls.crt and tls.key, the names of Kubernetes' TLS secrets."""
    folder.mkdir(parents=True, exist_ok=True, mode=0o700)
    for name, data in zip(_FILES, (authority_certificate, *pair), strict=True):
        files.write(folder / name, data)


def files_of(folder: Path | None, given: tuple[Path | None, ...]) -> tuple[Path, Path, Path] | None:
    """The files of authority, certificate and key: those that were `given`, else those that `write` has put into the
    folder, None without any. Raises ValueError if some are missing.
    """
    if any(given):
        found = given
    elif folder is not None and (folder / "tls.key").exists():
        found = tuple(folder / name for name in _FILES)
    else:
        return None
    match found:
        case Path() as ca, Path() as certificate, Path() as key:
            return ca, certificate, key
    raise ValueError("--migration-ca, --migration-cert and --migration-key must be used together")


def _builder(name: str, issuer: str, key: ec.EllipticCurvePrivateKey) -> x509.CertificateBuilder:
    return (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)]))
        .issuer_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, issuer)]))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(_BEGIN)
        .not_valid_after(datetime.now(UTC) + timedelta(days=365 * _YEARS))
    )


def _usage(
    digital_signature: bool = False, key_cert_sign: bool = False, crl_sign: bool = False
) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=digital_signature,
        key_cert_sign=key_cert_sign,
        crl_sign=crl_sign,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )


def _pem(certificate: x509.Certificate, key: ec.EllipticCurvePrivateKey) -> Pair:
    kind, plain = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    pem = serialization.Encoding.PEM
    return certificate.public_bytes(pem), key.private_bytes(pem, kind, plain)
