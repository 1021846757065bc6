"""Users and nodes that a scenario adds, and sessions with their credentials. All are revoked afterwards."""

import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from ipaddress import ip_address
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.client.api import ApiClient
from kube32.conformance.nodes import join_request, outlast_invitation, require_node_slots
from kube32.conformance.routes import RecordingTransport
from kube32.conformance.session import Session
from kube32.contract import JOIN_PATH, NAMES, NODE_CREDENTIALS_PATH, VERSIONS
from kube32.model.objects import Obj

USERS = "/apis/kube32.io/v1/users"
PEM = serialization.Encoding.PEM


@dataclass(frozen=True, slots=True)
class Credential:
    """A bearer token, or a private key and its certificate as PEM. With neither, the client is anonymous."""

    token: str = ""
    pem: str = ""


def key_pem(key: ec.EllipticCurvePrivateKey) -> str:
    return key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()


def certificate_request(
    subject: str, hosts: Sequence[str] = (), curve: ec.EllipticCurve | None = None, digest: Any = None
) -> tuple[str, str]:
    """A new key and a request for a subject such as "CN=a,O=b", both as PEM."""
    key = ec.generate_private_key(curve or ec.SECP256R1())
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name.from_rfc4514_string(subject))
    if hosts:
        names = [x509.IPAddress(ip_address(one)) if one[0].isdigit() else x509.DNSName(one) for one in hosts]
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=True)
    return key_pem(key), builder.sign(key, digest or hashes.SHA256()).public_bytes(PEM).decode()


def node_subject(node: str) -> str:
    return f"CN={NAMES.user_node_prefix}{node},O={NAMES.group_nodes}"


def join_body(node: str, **changes: Any) -> Obj:
    """A valid request to join with TLS, unless `changes` of its spec make it invalid."""
    request = changes.get("request") or certificate_request(node_subject(node))[1]
    spec = {"request": request, "servingRequest": request, "addresses": ["192.0.2.1"], "versions": VERSIONS}
    return join_request(**{"nodeName": node, **spec, **changes})


def user_body(name: str, **spec: Any) -> Obj:
    return {"apiVersion": "kube32.io/v1", "kind": "User", "metadata": {"name": name}, "spec": spec}


def tls_context(s: Session, credential: Credential) -> ssl.SSLContext | None:
    """It trusts the same server as the user's, and has only the credential's certificate."""
    if (known := s.side.access.ssl_context) is None:
        return None
    context = ssl.create_default_context(cadata=b"".join(known.get_ca_certs(binary_form=True)) or None)
    context.check_hostname, context.verify_mode = known.check_hostname, known.verify_mode
    context.verify_flags = known.verify_flags
    if credential.pem:
        (file := s.folder / "client.pem").write_text(credential.pem)
        context.load_cert_chain(file)
        file.unlink()
    return context


@asynccontextmanager
async def session_as(s: Session, credential: Credential, plaintext_url: str = "") -> AsyncIterator[Session]:
    """A session with another credential. What it observes and expects counts for `s`."""
    access = replace(s.side.access, ssl_context=tls_context(s, credential), token=credential.token)
    if plaintext_url:
        access = replace(access, server=plaintext_url, ssl_context=None, server_hostname=None)
    transport = RecordingTransport(access, s.side.reached)
    other = Session(replace(s.side, access=access, client=ApiClient(transport)), s.settings, s.namespace)
    other.observations, other.failures, other.normalize = s.observations, s.failures, s.normalize
    try:
        yield other
    finally:
        await transport.close()


async def status_as(s: Session, credential: Credential, method: str, path: str, body: Any = None) -> int:
    """The status of one request on a new connection."""
    async with session_as(s, credential) as other:
        return (await other.send(method, path, body)).code


async def add_user(s: Session, title: str, *groups: str, certificate: bool = False) -> Credential:
    """Adds or replaces the user NAMESPACE-`title`."""
    name = f"{s.namespace}-{title}"
    subject = ",".join([f"CN={name}", *(f"O={group}" for group in groups)])
    key, request = certificate_request(subject, digest=hashes.SHA384()) if certificate else ("", "")
    s.undo_with("DELETE", f"{USERS}/{name}")
    status = (await s.call("POST", USERS, user_body(name, groups=groups, request=request)))["status"]
    return Credential(pem=key + status["certificate"]) if certificate else Credential(status["token"])


async def invite(s: Session, nodes: int = 1) -> Credential:
    """An invitation for this many nodes. Revoking a node that joined without one would rotate the join token."""
    require_node_slots(s, nodes)
    invited = await s.call("POST", JOIN_PATH, join_request(nodeName=s.namespace, invite=True))
    outlast_invitation(s)
    return Credential(invited["status"]["token"].partition(".")[2])


async def join_node(s: Session, name: str, credential: Credential) -> tuple[Credential, Credential]:
    """Joins a node that has no kubelet and no Node object. Returns its token and its certificate."""
    key, request = certificate_request(node_subject(name))
    s.undo_with("DELETE", NODE_CREDENTIALS_PATH.format(node=name))
    async with session_as(s, credential) as node:
        status = (await node.call("POST", JOIN_PATH, join_body(name, request=request)))["status"]
    return Credential(status["token"]), Credential(pem=key + status["certificate"])
