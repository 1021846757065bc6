"""Which servers a pod's TLS trusts, and what its log reports about the others."""

import struct

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import CertificatePoliciesOID, ExtendedKeyUsageOID

from kube32.conformance import _peers, containers, outside
from kube32.conformance._certificates import _issue, authority, server
from kube32.conformance.agent import Agent, Errors
from kube32.conformance.errors import Skipped
from kube32.conformance.scenarios._socket_errors import _NAME, _needs_tls
from kube32.conformance.scenarios._socket_tls import _FAILURE, _NOT_TRUSTED, _report
from kube32.conformance.scenarios._sockets import (
    _CLOSE,
    _CONNECT,
    _STATUS,
    _TLS,
    _VERIFY,
    _WRITABLE,
    _becomes,
    _client,
    _connected,
    _read,
    _with_peers,
)
from kube32.conformance.session import Session
from kube32.net.certificates import Certificate, public_roots

_UNKNOWN = "no known root has signed it"
_PURPOSE = "may not be used for this purpose"
_UNENFORCED = "which a board cannot enforce"
_PAST, _FUTURE = (-700, -2), (700, 702)
_DAMAGED = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
_RSA = bytes.fromhex("2a864886f70d010101")


async def _verdict(
    pod: Agent,
    what: str,
    pair: tuple[str, str],
    roots: str | bytes,
    cause: str = "",
    *,
    name: str = _NAME,
    error: int = Errors.CERT,
) -> None:
    """Without a cause, the pod must trust the server."""
    s = pod.s
    peer = await _peers.tcp(s, pair)
    connect = _CONNECT, 1, outside.own_address(s), peer.port, 0
    await pod.expect(what, (connect, 0), ((_TLS, 1, name, roots, _VERIFY), 0))
    await _becomes(pod, 1, error if cause else _WRITABLE)
    if cause:
        logged = (await containers.log(s, "client"))[-1].partition(f":{peer.port} failed with error ")[2]
        s.expect(f"{what}: the log has '{cause}'", cause in logged)
        s.observe(f"{what}: the log", logged)
    await pod.expect("close", ((_CLOSE, 1), 0))


@_with_peers
async def dates_and_names(s: Session) -> None:
    _needs_tls(s)
    root = authority("root")
    pod, address = await _client(s, 1, root.pem)
    old_root, old_issuer = authority("root", key=root.key, days=_PAST), authority("issuer", root, days=_PAST)
    valid = server(_NAME, root).pair()
    await _verdict(pod, "valid", valid, "")
    await _verdict(pod, "expired", server(_NAME, root, days=_PAST).pair(), "", "has expired; renew it")
    await _verdict(pod, "future", server(_NAME, root, days=_FUTURE).pair(), "", "is not valid yet")
    await _verdict(pod, "expired issuer", server(_NAME, old_issuer).pair(old_issuer), "", "has expired")
    await _verdict(pod, "expired root", valid, old_root.pem, "has expired")
    await _verdict(pod, "renewed root", valid, old_root.pem + root.pem)
    await _verdict(pod, "another name", valid, "", "is not for the name a.b.example", name="a.b.example")
    await _verdict(pod, "wildcard", server("*.b.example", root).pair(), "", name="a.b.example")
    await _verdict(pod, "subdomain", server("*.example", root).pair(), "", "name", name="a.b.example")
    await _verdict(pod, "common name", valid, "", "is not for the name server", name="server")
    await _verdict(pod, "address", server(address, root).pair(), "", name=address)
    await _verdict(pod, "another address", server("192.0.2.1", root).pair(), "", "name", name=address)


@_with_peers
async def given_roots(s: Session) -> None:
    _needs_tls(s)
    root, other = authority("root"), authority("other", path_length=0)
    pod, _ = await _client(s, 1, _DAMAGED + other.pem)
    issuer, excess = authority("issuer", root), authority("excess", other)
    own = server(_NAME, issuer)
    chain = own.pair(issuer)
    await _verdict(pod, "joined DER", chain, other.der + root.der)
    await _verdict(pod, "a damaged root beside it", chain, _DAMAGED + root.pem)
    await _verdict(pod, "an intermediate CA as root", chain, issuer.pem)
    await _verdict(pod, "the cluster's root", server(_NAME, other).pair(), "")
    await _verdict(
        pod, "only the program's roots", server(_NAME, other).pair(), root.pem, "load the server's root"
    )
    await _verdict(pod, "a private server", chain, "", "add its root to ca.crt")
    await _verdict(pod, "only damaged roots", chain, _DAMAGED, "no given root is usable")
    await _verdict(pod, "too long a path", server(_NAME, excess).pair(excess), other.pem, _UNKNOWN)


@_with_peers
async def key_usages(s: Session) -> None:
    """A certificate of the chain that lists its usages must list that of a TLS server."""
    _needs_tls(s)
    pod, _ = await _client(s, 1)
    plain = authority("plain")
    for what, usages, cause in (
        ("clients and servers", [ExtendedKeyUsageOID.CLIENT_AUTH, ExtendedKeyUsageOID.SERVER_AUTH], ""),
        ("clients", [ExtendedKeyUsageOID.CLIENT_AUTH], _PURPOSE),
        ("any usage", [ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE], _PURPOSE),
    ):
        listed = [x509.ExtendedKeyUsage(usages)]
        root = authority("root", extensions=listed)
        await _verdict(pod, f"a root for {what}", server(_NAME, root).pair(), root.pem, cause)
        issuer = authority("issuer", plain, extensions=listed)
        await _verdict(pod, f"an issuer for {what}", server(_NAME, issuer).pair(issuer), plain.pem, cause)
        own = server(_NAME, plain, extensions=listed)
        await _verdict(pod, f"a server for {what}", own.pair(), plain.pem, cause)


@_with_peers
async def limits_of_boards(s: Session) -> None:
    """A simulated board refuses what a chip's mbedTLS cannot use, although OpenSSL could."""
    _needs_tls(s)
    if s.side.limits.profile == "laptop":
        raise Skipped("needs the profile of a board")
    pod, _ = await _client(s, 1)
    p384, p521 = (ec.generate_private_key(curve) for curve in (ec.SECP384R1(), ec.SECP521R1()))
    root, large = authority("root", key=p384), authority("large", key=p521)
    issuer, own = authority("issuer", root, key=p521), server(_NAME, root, key=p384)
    await _verdict(pod, "P-384, beside a root with P-521", own.pair(), large.pem + root.pem)
    await _verdict(
        pod, "only a root with P-521", server(_NAME, large).pair(), large.pem, "no given root is usable"
    )
    await _verdict(pod, "a skipped root", server(_NAME, large).pair(), large.pem + root.pem, "were skipped")
    await _verdict(
        pod, "an issuer with P-521", server(_NAME, issuer).pair(issuer), root.pem, "P-256 or P-384"
    )
    pair = server(_NAME, root, key=p521).pair()
    await _verdict(pod, "a server with P-521", pair, root.pem, "P-256 or P-384", error=Errors.TLS)
    await _verdict(pod, "the server's own certificate as root", own.pair(), own.pem, _UNKNOWN)
    await _expect_anchors_of_boards(pod)
    await _expect_unenforced_restrictions(pod)


async def _expect_anchors_of_boards(pod: Agent) -> None:
    """A chain must end at a given CA, or consist of one given self-signed certificate."""
    issuer = authority("issuer", authority("root"))
    own = server(_NAME, issuer)
    await _verdict(pod, "its own certificate as root, with its issuer", own.pair(issuer), own.pem, _UNKNOWN)
    signs_certificates = x509.KeyUsage(False, False, False, False, False, True, False, False, False)
    no_ca = _issue("root", None, None, (-1, 1), signs_certificates)
    await _verdict(pod, "a root without the CA flag", server(_NAME, no_ca).pair(), no_ca.pem, _UNKNOWN)
    self_signed = _issue(_NAME, None, None, (-1, 1))
    await _verdict(pod, "a self-signed server", self_signed.pair(), self_signed.pem)


async def _expect_unenforced_restrictions(pod: Agent) -> None:
    """A board refuses a chain whose restrictions mbedTLS would ignore, or cannot parse."""
    plain = authority("plain")
    for what, domain in (("inside", _NAME), ("outside", "other.example")):
        names = [x509.NameConstraints([x509.DNSName(domain)], None)]
        root = authority("root", extensions=names)
        pair = server(_NAME, root).pair()
        await _verdict(pod, f"{what} a root's name constraints", pair, root.pem, _UNENFORCED)
        issuer = authority("issuer", plain, extensions=names)
        pair = server(_NAME, issuer).pair(issuer)
        await _verdict(pod, f"{what} an issuer's name constraints", pair, plain.pem, _UNENFORCED)
        await _verdict(
            pod, "an unused root with constraints", server(_NAME, plain).pair(), root.pem + plain.pem
        )
    for what, policy, cause in (
        ("a critical policy", x509.ObjectIdentifier("1.3.6.1.4.1.32473.1"), _UNENFORCED),
        ("the critical anyPolicy", CertificatePoliciesOID.ANY_POLICY, ""),
    ):
        policies = [x509.CertificatePolicies([x509.PolicyInformation(policy, None)])]
        await _verdict(pod, what, server(_NAME, plain, critical=policies).pair(), plain.pem, cause)


def _sized(content: bytes, size: int) -> bytes:
    return len(content).to_bytes(size, "big") + content


def _greeting(certificate: bytes) -> bytes:
    """A record of TLS 1.2 with ServerHello and Certificate, for which the server needs no private key."""
    suite = "c02f" if _RSA in Certificate.read(certificate).public_key else "c02b"
    hello = b"\3\3" + bytes(range(32)) + bytes.fromhex(f"00 {suite} 00 0005 ff01 0001 00")
    messages = b"\2" + _sized(hello, 3) + b"\x0b" + _sized(_sized(_sized(certificate, 3), 3), 3)
    return b"\x16\3\3" + _sized(messages, 2)


async def _knows_signer(pod: Agent, peer: _peers.TcpPeer, certificate: bytes, roots: str = "") -> bool:
    """The handshake fails in any case, but for another cause if the node knows who has signed the certificate."""
    reader, writer = await _connected(pod, 1, peer)
    await pod.expect("start", ((_TLS, 1, _NAME, roots, _VERIFY), 0))
    await _read(pod.s, reader, 1)
    writer.write(_greeting(certificate))
    writer.write_eof()
    await pod.s.until("the handshake to fail", lambda: pod.result(_STATUS, 1, 0), lambda status: status < 0)
    _, flags = struct.unpack("<iI", await _report(pod, _FAILURE))
    await pod.expect("close", ((_CLOSE, 1), 0))
    return not flags & _NOT_TRUSTED


@_with_peers
async def public(s: Session) -> None:
    """Each public root serves as a certificate that a public root has signed."""
    _needs_tls(s)
    pod, _ = await _client(s, 1)
    peer = await _peers.tcp(s)
    unknown = [label for label, root in public_roots().items() if not await _knows_signer(pod, peer, root)]
    s.expect("public roots that the node lacks", unknown, [])
    real = public_roots()["ISRG Root X2"]
    s.expect(
        "it is known beside a root of the program",
        await _knows_signer(pod, peer, real, authority("a").pem),
        False,
    )
    forged = authority(x509.load_der_x509_certificate(real).subject)
    await _verdict(pod, "a root with a public name", server(_NAME, forged).pair(forged), "", _UNKNOWN)
