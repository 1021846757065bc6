"""Asks what is left of a cluster: whether its control plane still runs, and which pods its workers have."""

import asyncio
import ssl
from http import HTTPStatus
from pathlib import Path
from tempfile import TemporaryDirectory

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from kube32.backup import archive, credentials
from kube32.backup.model import Backup, BackupError, typed
from kube32.client.http import HttpTransport
from kube32.contract import CONSTANTS, KUBELET, NAMES
from kube32.model.objects import Obj, name_of, status_of
from kube32.net.hosts import https_url
from kube32.system.clocks import utc

_ANSWER_S = 20.0
_MOST_BYTES = 16 << 20
Reports = dict[str, list[Obj] | None]
"""The pods of each worker; None if it does not respond."""


def ask(backup: Backup) -> Reports:
    """Raises BackupError if the cluster's control plane still runs: two would both command the workers."""
    return asyncio.run(_ask(backup))


async def _ask(backup: Backup) -> Reports:
    context, secrets, server = (
        api_server_context(backup.credentials),
        backup.credentials["nodes"],
        backup.source.server,
    )
    workers = [node for node in backup.of_kind("Node").values() if name_of(node) in secrets]
    alive, pods = await asyncio.gather(
        _is_alive(server, credentials.ca_certificate(backup.credentials)),
        asyncio.gather(*(_pods_of(transport_to(backup, node, context)) for node in workers)),
    )
    if alive:
        raise BackupError(f"the cluster's control plane still runs at {server}: stop it first")
    return {name_of(node): found for node, found in zip(workers, pods, strict=True)}


async def _is_alive(server: str, ca_pem: str) -> bool:
    context = ssl.create_default_context(cadata=ca_pem)
    transport = HttpTransport(server, ssl_context=context, server_hostname=NAMES.api_server_name)
    return await _get(transport, "/livez") is not None


def transport_to(backup: Backup, node: Obj, context: ssl.SSLContext) -> HttpTransport | None:
    """Returns a transport to a worker's kubelet, or None if its Node has no address."""
    status, proof = status_of(node), backup.credentials["nodes"][name_of(node)]["proof"]
    try:
        address = next(row["address"] for row in status["addresses"] if row["type"] == "InternalIP")
        endpoint = status["daemonEndpoints"]["kubeletEndpoint"]
        url = https_url(address, int(endpoint.get("Port") or endpoint["port"]))
    except KeyError, TypeError, ValueError, StopIteration:
        return None
    if proof:
        return HttpTransport(url.replace("https:", "http:", 1), token=proof)
    return HttpTransport(url, ssl_context=context, server_hostname=name_of(node) + NAMES.node_server_suffix)


async def _pods_of(transport: HttpTransport | None) -> list[Obj] | None:
    if transport is None:
        return None
    try:
        items = archive.parsed(await _get(transport, KUBELET["pods"].path()) or b"", "")["items"]
        pods = [archive.checked_object(f"/registry/{pod['metadata']['name']}", pod) for pod in items]
        for pod in pods:
            typed(pod["metadata"]["uid"], str, "")
            typed(pod["metadata"]["namespace"], str, "")
    except BackupError, KeyError, TypeError:
        return None
    return pods


async def _get(transport: HttpTransport, path: str) -> bytes | None:
    """The body, or None for any failure."""
    body = bytearray()
    try:
        async with asyncio.timeout(_ANSWER_S), await transport.send("GET", path) as response:
            async for chunk in response.chunks():
                body += chunk
                if len(body) > _MOST_BYTES:
                    return None
            return bytes(body) if response.status == HTTPStatus.OK else None
    except OSError, ValueError:
        return None
    finally:
        await transport.close()


def api_server_context(secrets: Obj) -> ssl.SSLContext:
    """Kubelets accept only the API server, so this signs a certificate in its name with the backup's CA."""
    ca_key, ca = credentials.authority(secrets["ca"])
    key = ec.generate_private_key(ec.SECP256R1())
    certificate = (
        x509.CertificateBuilder()
        .subject_name(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, NAMES.user_apiserver)]))
        .issuer_name(ca.subject)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(utc(CONSTANTS.certificate_not_before_s))
        .not_valid_after(utc(CONSTANTS.certificate_not_after_s))
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False)
        .sign(ca_key, hashes.SHA256())
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=ca.public_bytes(Encoding.PEM).decode())
    with TemporaryDirectory() as folder:  # ssl loads keys only from files
        chain = Path(folder) / "client.pem"
        private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        chain.write_bytes(private + certificate.public_bytes(Encoding.PEM))
        context.load_cert_chain(chain)
    return context
