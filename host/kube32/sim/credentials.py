"""A worker's credentials: it joins with the kubeconfig's join token and keeps what it gets in its directory."""

import json
from dataclasses import asdict, dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any

import orjson
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

from kube32.client.api import ApiClient, ApiError
from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import ClusterAccess
from kube32.console.errors import UserError
from kube32.contract import JOIN_PATH, NAMES, VERSIONS
from kube32.sim.options import Seat
from kube32.sim.process import write_private

_ENDED = (
    "the token has expired or is invalid; run kube32-sim invite on the control plane's computer for a new one"
)


@dataclass(frozen=True, slots=True)
class WorkerCredentials:
    """PEM texts and the node's own token, as kept in credentials.json."""

    cert_pem: str
    key_pem: str
    serving_cert_pem: str
    serving_key_pem: str
    ca_pem: str
    token: str


def _key() -> tuple[ec.EllipticCurvePrivateKey, str]:
    key = ec.generate_private_key(ec.SECP256R1())
    pem = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return key, pem.decode()


def _request(key: ec.EllipticCurvePrivateKey, user: str) -> str:
    subject = x509.Name(
        [
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, NAMES.group_nodes),
            x509.NameAttribute(NameOID.COMMON_NAME, user),
        ]
    )
    builder = x509.CertificateSigningRequestBuilder().subject_name(subject)
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


def load(path: Path) -> WorkerCredentials | None:
    """The kept credentials, None if the file is missing. Raises UserError if it is damaged."""
    try:
        return WorkerCredentials(**json.loads(path.read_text(encoding="utf-8")))
    except FileNotFoundError:
        return None
    except (OSError, ValueError, TypeError) as error:
        raise UserError(f"cannot be read ({error}); delete it to join again", file=path) from None


def file_of(seat: Seat) -> Path:
    """Where a node keeps them."""
    return seat.directory / "credentials.json"


async def join(access: ClusterAccess, seat: Seat, address: str) -> WorkerCredentials:
    """Joins the cluster as one node. Earlier credentials, if there are any, prove that the name is ours."""
    name, path = seat.name, file_of(seat)
    kept = load(path)
    key, key_pem = _key()
    serving_key, serving_key_pem = _key()
    user = f"{NAMES.user_node_prefix}{name}"
    body: dict[str, Any] = {
        "apiVersion": "kube32.io/v1",
        "kind": "Join",
        "spec": {
            "nodeName": name,
            "request": _request(key, user),
            "servingRequest": _request(serving_key, user),
            "addresses": [address],
            "versions": VERSIONS,
        },
    }
    answer = None
    if kept is not None:
        answer = await _post(access, kept.token, body, or_none=True)
    if answer is None:
        answer = await _post(access, access.token, body)
    assert answer is not None
    status = answer["status"]
    credentials = WorkerCredentials(
        status["certificate"],
        key_pem,
        status["servingCertificate"],
        serving_key_pem,
        status["ca"],
        status["token"],
    )
    path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    write_private(path, json.dumps(asdict(credentials), indent=2))
    return credentials


async def _post(
    access: ClusterAccess, token: str | None, body: dict[str, Any], or_none: bool = False
) -> dict[str, Any] | None:
    transport = HttpTransport(
        access.server, ssl_context=access.ssl_context, token=token, server_hostname=access.server_hostname
    )
    client = ApiClient(transport)
    try:
        headers = {"Content-Type": "application/json"}
        async with await client.raw("POST", JOIN_PATH, headers=headers, body=orjson.dumps(body)) as response:
            await client.check(response)
            answer: dict[str, Any] = orjson.loads(await response.read())
            return answer
    except ApiError as error:
        if or_none and error.code in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
            return None
        cause = _ENDED if error.code == HTTPStatus.UNAUTHORIZED else error.message
        raise UserError(f"{access.server} refused to let this node join: {cause}") from None
    finally:
        await transport.close()
