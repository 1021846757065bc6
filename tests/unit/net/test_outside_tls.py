"""The public roots, and what conformance cannot show of the simulator's client for outside servers."""

import ssl
from contextlib import suppress

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from kube32.conformance._certificates import _issue, authority, server
from kube32.contract.data import load
from kube32.net import outside_tls
from kube32.net.certificates import Certificate, public_roots, split
from kube32.net.outside_tls import NoUsableRoot, Refusal, client_context

ROOT = authority("root")
NAME = "db.example"


@pytest.fixture
def connect(tmp_path):
    def connect(context, pair, least=ssl.TLSVersion.TLSv1_2, most=ssl.TLSVersion.TLSv1_3):
        (tmp_path / "pair.pem").write_text("".join(pair))
        serving = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        serving.load_cert_chain(tmp_path / "pair.pem")
        serving.minimum_version = least
        serving.maximum_version = most
        up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
        client = context.wrap_bio(down, up, server_hostname=NAME)
        peer = serving.wrap_bio(up, down, server_side=True)
        while True:
            with suppress(ssl.SSLWantReadError):
                client.do_handshake()
                return client
            with suppress(ssl.SSLWantReadError):
                peer.do_handshake()

    return connect


def test_certifi_has_every_listed_root():
    assert set(public_roots()) == {label for labels in load("public_roots.yaml").values() for label in labels}


@pytest.mark.filterwarnings("ignore:Parsed a serial number")
def test_a_board_loses_no_constraint_with_the_extensions_of_a_public_root():
    for der in public_roots().values():
        extensions = x509.load_der_x509_certificate(der).extensions
        assert extensions.get_extension_for_class(x509.BasicConstraints).value == x509.BasicConstraints(
            True, None
        )
        assert x509.OID_NAME_CONSTRAINTS not in [each.oid for each in extensions]
        assert x509.OID_EXTENDED_KEY_USAGE not in [each.oid for each in extensions]
        assert Certificate.read(der).suits_board


@pytest.mark.parametrize("is_board", [True, False])
def test_a_public_root_serves_only_where_it_is_asked_for(connect, monkeypatch, is_board):
    monkeypatch.setattr(outside_tls, "public_roots", lambda: {"test": ROOT.der})
    own = server(NAME, ROOT)
    context = client_context(is_board=is_board, uses_public_roots=True)
    assert context.chain_of(connect(context, own.pair())) == ([own.der] if is_board else [own.der, ROOT.der])
    with pytest.raises(Refusal, match="no known root has signed it; do this"):
        connect(client_context(authority("other").der, is_board=is_board, remedy="do this"), own.pair())


def test_only_a_laptop_trusts_the_roots_of_the_system(connect, monkeypatch, tmp_path):
    (tmp_path / "system.pem").write_text(ROOT.pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.pem"))
    pair = server(NAME, ROOT).pair()
    connect(client_context(is_board=False, uses_public_roots=True), pair)
    with pytest.raises(Refusal, match="no known root"):
        connect(client_context(is_board=True, uses_public_roots=True), pair)


def test_only_a_laptop_has_large_curves_and_the_newest_version(connect):
    large = authority("large", key=ec.generate_private_key(ec.SECP521R1()))
    assert (
        connect(client_context(large.der, is_board=False), server(NAME, large).pair()).version() == "TLSv1.3"
    )
    with pytest.raises(ssl.SSLError, match="UNSUPPORTED_PROTOCOL"):
        connect(client_context(ROOT.der, is_board=True), server(NAME, ROOT).pair(), ssl.TLSVersion.TLSv1_3)


def test_a_board_skips_a_root_with_an_unknown_extension_only_if_that_is_critical():
    constraints = x509.NameConstraints([x509.DNSName("example")], None)
    der = _issue("root", None, None, (-1, 1), constraints).der
    assert Certificate.read(der).suits_board
    critical = x509.CertificateBuilder(
        ROOT.certificate.subject,
        ROOT.certificate.subject,
        ROOT.key.public_key(),
        1,
        ROOT.certificate.not_valid_before_utc,
        ROOT.certificate.not_valid_after_utc,
    ).add_extension(constraints, critical=True)
    root = type(ROOT)(critical.sign(ROOT.key, ROOT.certificate.signature_hash_algorithm), ROOT.key)
    with pytest.raises(NoUsableRoot, match="critical extension"):
        client_context(root.der, is_board=True)


def test_a_laptop_enforces_name_constraints_and_names_them(connect):
    def connect_under(domain):
        root = authority("root", extensions=[x509.NameConstraints([x509.DNSName(domain)], None)])
        connect(client_context(root.der, is_board=False), server(NAME, root).pair())

    connect_under("example")
    with pytest.raises(Refusal, match="the name constraints of an issuer exclude"):
        connect_under("other")


def test_a_board_needs_a_key_that_may_sign_the_handshake(connect):
    only_encrypts = x509.KeyUsage(False, False, True, False, False, False, False, False, False)
    pair = server(NAME, ROOT, key=rsa.generate_private_key(65537, 2048), extensions=[only_encrypts]).pair()
    connect(client_context(ROOT.der, is_board=False), pair, most=ssl.TLSVersion.TLSv1_2)
    with pytest.raises(Refusal, match="may not be used for this purpose"):
        connect(client_context(ROOT.der, is_board=True), pair)


def test_damaged_roots_raise_only_the_error_that_names_them():
    damaged = [ROOT.der[:cut] for cut in range(1, len(ROOT.der))]
    for roots in (*damaged, b"x", b"\x30\x00", b"\x30\x02\x30\x00", ROOT.pem.encode()[:-30]):
        with pytest.raises(NoUsableRoot):
            client_context(roots, is_board=True)


@pytest.mark.parametrize("ending", [b"\n", b"\r\n"])
def test_text_around_certificates_is_ignored(ending):
    roots = b"\xef\xbb\xbf# r\xe9sum\xe9\n" + ROOT.pem.encode().replace(b"\n", ending) * 2 + b"\0"
    assert split(roots) == [ROOT.der, ROOT.der]
