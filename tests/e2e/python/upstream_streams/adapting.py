"""Fits a case to this computer. Only its addresses, its certificates and its fixed waits change."""

import re
import ssl
from dataclasses import dataclass
from datetime import UTC, datetime

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from tests.conftest import own_port
from tests.e2e.python.upstream_streams.sites import HOST
from tests.patience import PATIENCE_S

_PUBLIC_HOST = re.compile(r'"(?:[\w.]+\.(?:org|com)|1\.1\.1\.1)"')
_ANY_HOST = re.compile(r'"((?:[a-z\d]+\.)+[a-z]{2,}|(?:\d+\.){3}\d+)"')
_HARMLESS = re.compile(rf"{HOST}|0\.0\.0\.0|.*\.(local|der)")
_OWN_PORT = re.compile(r"\b(?:8000|8001|8080|8123)\b")
_PUBLIC_ROOTS = ("isrg.der", "mpycert.der")
_EXPIRED = "expired_cert.der"
_AFTER_RESET = 'multitest.wait("reset")'
# A fixed wait stands for an event of the other instance, which a busy computer delays.
_WAITS = {
    "multi_net/asyncio_tcp_client_rst": {
        "await asyncio.sleep(0.2)": f'multitest.broadcast("accepted"); {_AFTER_RESET}',
        "time.sleep(0.1)": 'multitest.wait("accepted")',
        "s.close()": 's.close(); multitest.broadcast("reset")',
    },
    "multi_net/tcp_client_rst": {
        "time.sleep(0.4)": f'multitest.broadcast("accepted"); {_AFTER_RESET}',
        "time.sleep(0.2)": 'multitest.wait("accepted")',
        "s.close()  #": 's.close(); multitest.broadcast("reset")  #',
    },
    "multi_net/udp_data": {"settimeout(0.250)": f"settimeout({PATIENCE_S})"},
}


@dataclass(frozen=True)
class Adapted:
    """`ports` are those at which the case may listen. `new_ports` has those for the numbers in its text."""

    source: str
    data_files: dict[str, bytes]
    ports: list[int]
    new_ports: dict[str, int]


def _expired_certificate(key_data):
    """The archive's is for another key, which OpenSSL refuses to serve."""
    key = serialization.load_der_private_key(key_data, None)
    name = x509.Name.from_rfc4514_string("CN=micropython.local")
    start, end = datetime(2020, 1, 1, tzinfo=UTC), datetime(2021, 1, 1, tzinfo=UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, start, end)
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.DER)


def adapted(case, sites):
    text = case.source.replace("ev.wait(), 10)", f"ev.wait(), {PATIENCE_S})")
    for old, new in _WAITS.get(case.test, {}).items():
        assert old in text
        text = text.replace(old, new)

    text = text.replace('"1.1.1.1", 8000', f'"{HOST}", {sites.silent_port}')
    text = text.replace('"test.mosquitto.org", 8883', f'"{HOST}", {sites.private_port}')
    ports = {number: own_port() for number in _OWN_PORT.findall(text)}
    text = _OWN_PORT.sub(lambda number: str(ports[number[0]]), text)
    listened = list(ports.values())
    if "PORT + i" in text:
        listened = [own_port() for _ in range(4)]
        text = text.replace("PORT + i", f"{listened}[i]")
    text = re.sub(r", 80\b", f", {sites.http_port}", text)
    text = re.sub(r", (?:443|8883)\b", f", {sites.https_port}", text)
    text = _PUBLIC_HOST.sub(f'"{HOST}"', text)
    assert [name for name in _ANY_HOST.findall(text) if not _HARMLESS.fullmatch(name)] == []

    root = ssl.PEM_cert_to_DER_cert(sites.root)
    text = re.sub(r"(?s)(?<=ca_cert_chain = )binascii.unhexlify\(.*?\)", lambda _: repr(root), text)
    files = {name: root if name in _PUBLIC_ROOTS else data for name, data in case.data_files.items()}
    if _EXPIRED in files:
        files[_EXPIRED] = _expired_certificate(files["ec_key.der"])
    return Adapted(text, files, listened, ports)
