"""Which certificates of a broker the simulator accepts, and what it reports about the others."""

import asyncio
import ssl
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.mqtt.session import Failure, Session
from kube32.mqtt.settings import Settings

PEM = serialization.Encoding.PEM
KEY = ec.generate_private_key(ec.SECP256R1())


@pytest.fixture(autouse=True)
def close_sockets(monkeypatch):
    """paho leaves its socket open after a failed handshake."""
    wrap = ssl.SSLContext.wrap_socket
    with ExitStack() as sockets:
        monkeypatch.setattr(
            ssl.SSLContext, "wrap_socket", lambda *a, **k: sockets.enter_context(wrap(*a, **k))
        )
        yield


def certificate(name, issuer, *, days_left=1):
    """Without a key usage extension, as the commands in Mosquitto's manual make it."""
    subject, issuer = (x509.Name.from_rfc4514_string(f"CN={one}") for one in (name, issuer))
    end = datetime.now(UTC) + timedelta(days=days_left)
    builder = x509.CertificateBuilder(issuer, subject, KEY.public_key(), 1, end - timedelta(days=2), end)
    builder = builder.add_extension(x509.BasicConstraints(name != "localhost", None), critical=True)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
    return builder.sign(KEY, hashes.SHA256()).public_bytes(PEM).decode()


async def connect(folder, served, ca):
    async def accept(reader, writer):
        await reader.read(1000)
        writer.write(b"\x20\x02\0\0")  # CONNACK
        writers.append(writer)

    key = KEY.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    (folder / "server.pem").write_text(served + key.decode())
    context, writers = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), []
    context.load_cert_chain(folder / "server.pem")
    async with await asyncio.start_server(accept, "127.0.0.1", 0, ssl=context) as server:
        url = f"mqtts://localhost:{server.sockets[0].getsockname()[1]}"
        session = Session(Settings.read({"url": url, "ca.crt": ca}), "test", print)
        try:
            await session.open()
        finally:
            session.abort()
            for writer in writers:
                writer.transport.abort()
            await asyncio.sleep(0)


@pytest.mark.parametrize("ca_issuer", ["ca", "absent-root"])
async def test_a_given_ca_needs_no_key_usage_and_need_not_be_a_root(ca_issuer, tmp_path):
    await connect(tmp_path, certificate("localhost", "ca"), certificate("ca", ca_issuer))


async def test_an_expired_certificate_is_reported_as_such(tmp_path):
    with pytest.raises(Failure, match="not trusted: it or an issuer has expired"):
        await connect(tmp_path, certificate("localhost", "ca", days_left=-1), certificate("ca", "ca"))
