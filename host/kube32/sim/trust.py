"""Finds out whether a server is the control plane that a join token is from, before it is told anything."""

import ssl

from cryptography import x509
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import ClusterAccess
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.sim.joining import JoinToken

_CA_BYTES = 1 << 16


async def trusted(server: str, token: JoinToken) -> ClusterAccess:
    """The way to the control plane at `server`, which has proved that it is the one of the token.

    Raises UserError if it is another one, OSError or TimeoutError if it does not answer.
    """
    return access_by(server, await _checked_ca(server, token), token)


def access_by(server: str, ca_pem: str, token: JoinToken) -> ClusterAccess:
    """The way to the control plane that has a certificate of this CA, at whatever address."""
    context = ssl.create_default_context(cadata=ca_pem)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    return ClusterAccess(server, context, token.secret, "", server_hostname=NAMES.api_server_name)


async def _checked_ca(server: str, token: JoinToken) -> str:
    """The cluster's CA certificate. It comes over a connection that anybody may have answered: only what has the
    fingerprint counts, and of that only the one certificate.
    """
    unchecked = ssl.create_default_context()
    unchecked.check_hostname, unchecked.verify_mode = False, ssl.CERT_NONE
    transport = HttpTransport(server, ssl_context=unchecked)
    try:
        async with await transport.send("GET", NAMES.path_ca) as answer:
            body = b""
            async for chunk in answer.chunks():
                body += chunk
                if len(body) > _CA_BYTES:
                    break
    finally:
        await transport.close()
    try:
        certificate = x509.load_pem_x509_certificate(body)
    except ValueError:
        raise UserError(
            f"{server} is not a Kube32 control plane that accepts nodes: it returned no CA certificate"
        ) from None
    if certificate.fingerprint(SHA256()).hex() != token.fingerprint:
        raise UserError(
            f"{server} is not the control plane that issued the token: another cluster has this address, or "
            "another host is impersonating it. The token was not sent to it. "
            "Run kube32-sim invite again, and compare the address and the token"
        )
    return certificate.public_bytes(Encoding.PEM).decode()
