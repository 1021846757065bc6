"""The cluster's certificate authority (CA) and the certificates it signs.

All keys are ECDSA P-256. A key and its certificate are written to one file in a single step, so a crash cannot
separate them. A damaged file is reported and never replaced, because all nodes would have to join again.
"""

import ipaddress
import ssl
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from kube32.api.nodes.names import node_server_name
from kube32.console.errors import UserError
from kube32.contract import NAMES, Limits, text
from kube32.system.clocks import utc
from kube32.system.disk import write_atomic
from kube32.system.files import make_private_folder, restrict_folder

CA_FILE = "ca.pem"
SERVER_FILE = "apiserver.pem"


class RequestRefused(Exception):
    """A certificate request asks for something that is not allowed. `cause` says what."""

    def __init__(self, cause: str) -> None:
        super().__init__(cause)
        self.cause = cause


@dataclass(frozen=True, slots=True)
class Pair:
    """A private key and its certificate."""

    key: ec.EllipticCurvePrivateKey
    cert: x509.Certificate

    @property
    def key_pem(self) -> str:
        """The key in PEM (PKCS #8, without a password)."""
        return key_pem(self.key)

    @property
    def cert_pem(self) -> str:
        """The certificate in PEM."""
        return self.cert.public_bytes(serialization.Encoding.PEM).decode()


def key_pem(key: ec.EllipticCurvePrivateKey) -> str:
    """Returns a key in PEM (PKCS #8, without a password)."""
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    ).decode()


def write_private(path: Path, data: bytes) -> None:
    """Writes a file with mode 0600 atomically: after a crash it has either the old or the new content.

    One that has this content already is left alone. Raises OSError, which names the file.
    """
    with suppress(OSError):
        if path.read_bytes() == data:
            return
    write_atomic(path, data)


def private_directory(directory: Path) -> None:
    """Creates a directory with mode 0700, or removes access for other users from an existing one."""
    make_private_folder(directory)
    restrict_folder(directory)


def read_pair(path: Path) -> Pair | None:
    """Reads a key pair. Returns None if the file does not exist; raises UserError if it is damaged."""
    try:
        data = path.read_bytes()
    except FileNotFoundError:
        return None
    except OSError as error:
        raise UserError(f"cannot read {path}: {error.strerror}") from error
    advice = "restore it from a backup, or delete it to regenerate it (with a new CA, all nodes must rejoin)"
    try:
        key = serialization.load_pem_private_key(data, password=None)
        cert = x509.load_pem_x509_certificate(data)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise UserError(f"damaged (it lacks a valid key or certificate); {advice}", file=path) from error
    if not isinstance(key, ec.EllipticCurvePrivateKey) or not isinstance(key.curve, ec.SECP256R1):
        raise UserError(f"its key is not ECDSA P-256; {advice}", file=path)
    if cert.public_key() != key.public_key():
        raise UserError(f"damaged (the key and certificate do not match); {advice}", file=path)
    return Pair(key, cert)


def write_pair(path: Path, pair: Pair) -> None:
    """Writes key and certificate to one private file, in the order that SSLContext.load_cert_chain expects."""
    write_private(path, (pair.key_pem + pair.cert_pem).encode())


def general_names(names: Iterable[str]) -> list[x509.GeneralName]:
    """Converts names to subject alternative names without duplicates. IP addresses are recognized."""
    found: dict[str, x509.GeneralName] = {}
    for name in names:
        try:
            address = ipaddress.ip_address(name)
        except ValueError:
            found[name] = x509.DNSName(name)
        else:
            found[str(address)] = x509.IPAddress(address)
    return list(found.values())


class Authority:
    """The cluster's CA. It creates and signs the certificates of the API server, kubelets and users."""

    def __init__(self, pair: Pair, limits: Limits) -> None:
        self._pair = pair
        self._limits = limits

    @classmethod
    def open(cls, directory: Path, limits: Limits) -> "Authority":
        """Loads the CA from a pki directory, or creates it if missing. Raises UserError, OSError."""
        path = directory / CA_FILE
        pair = read_pair(path)
        if pair is None:
            key = ec.generate_private_key(ec.SECP256R1())
            name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, NAMES.authority_name)])
            builder = _builder(name, name, key.public_key(), limits)
            builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
            builder = builder.add_extension(_usage(signs_certificates=True), critical=True)
            identifier = x509.SubjectKeyIdentifier.from_public_key(key.public_key())
            builder = builder.add_extension(identifier, critical=False)
            pair = Pair(key, builder.sign(key, hashes.SHA256()))
            write_pair(path, pair)
        elif not _is_authority(pair.cert):
            raise UserError("its certificate is not a CA certificate; restore it from a backup", file=path)
        return cls(pair, limits)

    @property
    def cert_pem(self) -> str:
        """The CA's certificate, which clients and nodes trust."""
        return self._pair.cert_pem

    @property
    def private_pem(self) -> str:
        """The CA's key and its certificate."""
        return self._pair.key_pem + self._pair.cert_pem

    def issue(
        self,
        key: ec.EllipticCurvePublicKey,
        user: str,
        groups: tuple[str, ...] = (),
        *,
        names: Iterable[str] = (),
        server: bool = False,
    ) -> x509.Certificate:
        """Issues a client certificate for `user` (CN) in `groups` (O).

        With `server`, a serving certificate for `names`.
        """
        subject = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in groups]
        subject.append(x509.NameAttribute(NameOID.COMMON_NAME, user))
        issuer = self._pair.cert
        builder = _builder(x509.Name(subject), issuer.subject, key, self._limits)
        builder = builder.add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        builder = builder.add_extension(_usage(signs_certificates=False), critical=True)
        purpose = ExtendedKeyUsageOID.SERVER_AUTH if server else ExtendedKeyUsageOID.CLIENT_AUTH
        builder = builder.add_extension(x509.ExtendedKeyUsage([purpose]), critical=False)
        builder = builder.add_extension(_identifier_of(self._pair), critical=False)
        builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key), critical=False)
        if server:
            builder = builder.add_extension(x509.SubjectAlternativeName(general_names(names)), critical=False)
        return builder.sign(self._pair.key, hashes.SHA256())

    def make(
        self, user: str, groups: tuple[str, ...] = (), *, names: Iterable[str] = (), server: bool = False
    ) -> Pair:
        """Creates a key and issues a certificate for it. The parameters are those of `issue`."""
        key = ec.generate_private_key(ec.SECP256R1())
        return Pair(key, self.issue(key.public_key(), user, groups, names=names, server=server))

    def sign_user(self, request_pem: str, user: str, groups: tuple[str, ...]) -> x509.Certificate:
        """Signs a user's certificate request. Raises RequestRefused if it asks for another user or other groups."""
        request = checked_request(request_pem)
        names = [str(part.value) for part in request.subject if part.oid == NameOID.COMMON_NAME]
        asked = [str(part.value) for part in request.subject if part.oid == NameOID.ORGANIZATION_NAME]
        if names != [user] or len(list(request.subject)) != 1 + len(asked) or set(asked) != set(groups):
            told = ", ".join([*(f"O={group}" for group in groups), f"CN={user}"])
            raise RequestRefused(text.identity.request_subject(subject=told))
        if _requested_names(request):
            raise RequestRefused(text.identity.request_client_names())
        return self.issue(_request_key(request), user, groups)

    def client_pair(self, path: Path, user: str) -> Pair:
        """Returns the client certificate in a file, which is made anew if it is not ours. Raises UserError, OSError."""
        pair = read_pair(path)
        if pair is None or not _signed_by(pair.cert, self._pair.cert):
            pair = self.make(user)
            write_pair(path, pair)
        return pair

    def server_pair(self, directory: Path, names: Iterable[str]) -> Pair:
        """Returns the API server's serving pair. Issues a new one if the names or the CA have changed."""
        wanted = general_names(names)
        path = directory / SERVER_FILE
        pair = read_pair(path)
        if (
            pair is not None
            and _signed_by(pair.cert, self._pair.cert)
            and set(_names_of(pair.cert)) == set(wanted)
        ):
            return pair
        pair = self.make("kube-apiserver", names=names, server=True)
        write_pair(path, pair)
        return pair

    def sign_client(self, request_pem: str, node: str) -> x509.Certificate:
        """Signs a node's request for a client certificate. Raises RequestRefused if it names another node."""
        request = read_request(request_pem, node)
        if _requested_names(request):
            raise RequestRefused(text.identity.request_client_names())
        return self.issue(_request_key(request), f"{NAMES.user_node_prefix}{node}", (NAMES.group_nodes,))

    def sign_serving(self, request_pem: str, node: str, addresses: Iterable[str]) -> x509.Certificate:
        """Signs a node's request for a serving certificate, which is valid only for the node's own DNS name.

        The request may also list `addresses`. They are not certified, because the node could have stated the API
        server's. Raises RequestRefused if the request contains any other name.
        """
        request = read_request(request_pem, node)
        names = [node_server_name(node)]
        allowed = set(general_names([*addresses, *names]))
        for name in _requested_names(request):
            if name not in allowed:
                raise RequestRefused(text.identity.request_foreign_name(name=name.value))
        user = f"{NAMES.user_node_prefix}{node}"
        return self.issue(_request_key(request), user, (NAMES.group_nodes,), names=names, server=True)


def read_request(pem: str, node: str) -> x509.CertificateSigningRequest:
    """Parses a node's certificate request and checks signature, key and subject. Raises RequestRefused."""
    request = checked_request(pem)
    subject = sorted((part.oid.dotted_string, str(part.value)) for part in request.subject)
    user = f"{NAMES.user_node_prefix}{node}"
    wanted = {NameOID.COMMON_NAME: user, NameOID.ORGANIZATION_NAME: NAMES.group_nodes}
    if subject != sorted((oid.dotted_string, value) for oid, value in wanted.items()):
        raise RequestRefused(text.identity.request_subject(subject=f"O={NAMES.group_nodes}, CN={user}"))
    return request


def checked_request(pem: str) -> x509.CertificateSigningRequest:
    """Parses a certificate request and checks signature and key. Raises RequestRefused."""
    try:
        request = x509.load_pem_x509_csr(pem.encode())
        is_strong = isinstance(
            request.signature_hash_algorithm, hashes.SHA256 | hashes.SHA384 | hashes.SHA512
        )
        signed = is_strong and request.is_signature_valid
        key = request.public_key()
        list(request.subject)
    except (ValueError, UnsupportedAlgorithm, InvalidSignature) as error:
        raise RequestRefused(text.identity.request_malformed()) from error
    if not isinstance(key, ec.EllipticCurvePublicKey) or not isinstance(key.curve, ec.SECP256R1):
        raise RequestRefused(text.identity.request_key())
    if not signed:
        raise RequestRefused(text.identity.request_signature())
    return request


def make_request(node: str, names: Iterable[str] = ()) -> tuple[str, str]:
    """Creates a key and a certificate request for a node, both in PEM. A worker sends the request when it joins."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = [
        x509.NameAttribute(NameOID.ORGANIZATION_NAME, NAMES.group_nodes),
        x509.NameAttribute(NameOID.COMMON_NAME, f"{NAMES.user_node_prefix}{node}"),
    ]
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name(subject))
    if alternatives := general_names(names):
        builder = builder.add_extension(x509.SubjectAlternativeName(alternatives), critical=False)
    pem = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    request = builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
    return pem.decode(), request.decode()


def client_context(ca_pem: str, chain: Path) -> ssl.SSLContext:
    """The TLS settings for connections within this cluster. `chain` is the file with the client certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.load_verify_locations(cadata=ca_pem)
    context.load_cert_chain(chain)
    return context


def _builder(
    subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePublicKey, limits: Limits
) -> x509.CertificateBuilder:
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(utc(limits.certificate_not_before_s))
        .not_valid_after(utc(limits.certificate_not_after_s))
    )


def _usage(*, signs_certificates: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=True,
        key_cert_sign=signs_certificates,
        crl_sign=signs_certificates,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )


def _identifier_of(issuer: Pair) -> x509.AuthorityKeyIdentifier:
    """Verifiers compare it with the one in the CA's certificate, which a board derives in another way."""
    try:
        stated = issuer.cert.extensions.get_extension_for_class(x509.SubjectKeyIdentifier).value
    except x509.ExtensionNotFound:
        return x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer.key.public_key())
    return x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(stated)


def _is_authority(cert: x509.Certificate) -> bool:
    try:
        return cert.extensions.get_extension_for_class(x509.BasicConstraints).value.ca
    except x509.ExtensionNotFound, ValueError:
        return False


def _signed_by(cert: x509.Certificate, issuer: x509.Certificate) -> bool:
    try:
        cert.verify_directly_issued_by(issuer)
    except ValueError, TypeError, InvalidSignature:
        return False
    return True


def _names_of(holder: x509.Certificate | x509.CertificateSigningRequest) -> list[x509.GeneralName]:
    try:
        return list(holder.extensions.get_extension_for_class(x509.SubjectAlternativeName).value)
    except x509.ExtensionNotFound:
        return []


def _requested_names(request: x509.CertificateSigningRequest) -> list[x509.GeneralName]:
    try:
        return _names_of(request)
    except (ValueError, x509.DuplicateExtension) as error:
        raise RequestRefused("its extensions are malformed") from error


def _request_key(request: x509.CertificateSigningRequest) -> ec.EllipticCurvePublicKey:
    key = request.public_key()
    assert isinstance(key, ec.EllipticCurvePublicKey)  # read_request has checked this
    return key
