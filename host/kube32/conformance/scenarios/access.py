"""What RBAC refuses, and that a revoked credential stops working."""

from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import NameOID

from kube32.conformance import pods
from kube32.conformance.errors import Skipped
from kube32.conformance.nodes import join_request, outlast_invitation
from kube32.conformance.raw import anonymous
from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import BACKUP_PATH, JOIN_PATH, NAMES, NODE_CREDENTIALS_PATH, VERSIONS
from kube32.contract.mqtt import STATUS_PATH

_USERS = "/apis/kube32.io/v1/users"
_ON = {"action": "set", "on": True}


def _bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


async def _user(s: Session, group: str) -> dict[str, str]:
    """Adds a user until the scenario ends. Returns the headers of its requests."""
    s.undo_with("DELETE", f"{_USERS}/{s.namespace}")
    user = {"apiVersion": "kube32.io/v1", "kind": "User", "metadata": {"name": s.namespace}}
    return _bearer((await s.call("POST", _USERS, {**user, "spec": {"groups": [group]}}))["status"]["token"])


async def _expect_refusals(s: Session, bearer: dict[str, str], *requests: tuple[str, str, Any]) -> None:
    async with anonymous(s) as user:
        for method, path, body in requests:
            response = await user.send(method, path, body, bearer)
            step = f"{method} {path.replace(s.nodes[0], 'NODE')}"
            s.expect(f"HTTP status of {step}", response.code, 403)
            if response.code == 403:  # any other body may contain secrets
                s.observe_response(step, 403, response)


@scenario("Device")
async def viewer(s: Session) -> None:
    """The role `view` reads Devices, but operates nothing and sees no secret."""
    bearer = await _user(s, NAMES.group_view)
    await s.create("Device", "lamp", spec={**sample(s, "Device")["spec"], "driver": "own"})
    async with anonymous(s) as user:
        s.expect("Devices", len((await user.call("GET", s.path("Device"), None, bearer))["items"]), 1)
    await _expect_refusals(
        s,
        bearer,
        ("POST", s.path("Pod", "lamp-driver", "proxy/"), _ON),
        ("POST", s.path("Service", "lamp", "proxy/"), _ON),
        ("PATCH", s.path("Device", "lamp"), {"spec": {"intervalMs": 100}}),
        ("PATCH", s.path("Pod", "lamp-driver"), {"metadata": {"annotations": {"a": "b"}}}),
        ("DELETE", s.path("Pod", "lamp-driver"), None),
        ("PUT", s.path("Node", s.nodes[0], "proxy/firmware"), b""),
        ("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/device.lamp", b"{}"),
        ("GET", s.path("Node", s.nodes[0], "proxy/healthz"), None),
        ("GET", f"{s.path('Secret')}?watch=true&timeoutSeconds=1", None),
        ("POST", BACKUP_PATH, None),
        ("POST", JOIN_PATH, join_request(nodeName=s.namespace, invite=True)),
        ("DELETE", NODE_CREDENTIALS_PATH.format(node=s.namespace), None),
        ("GET", STATUS_PATH, None),
        ("PATCH", "/api/v1/namespaces/kube-system/secrets/kube32-mqtt?dryRun=All", {}),
    )


@scenario("Device")
async def monitoring_user(s: Session) -> None:
    bearer = await _user(s, "kube32:monitoring")
    async with anonymous(s) as user:
        s.expect(
            "HTTP status of the readings",
            (await user.send("GET", "/metrics/devices", None, bearer)).code,
            200,
        )
        s.expect("the same without a user", (await user.send("GET", "/metrics/devices")).code, 403)
    await _expect_refusals(
        s, bearer, ("GET", s.path("Device"), None), ("POST", s.path("Pod", "lamp-driver", "proxy/"), _ON)
    )


def _join(node: str) -> Any:
    subject = [
        x509.NameAttribute(NameOID.ORGANIZATION_NAME, NAMES.group_nodes),
        x509.NameAttribute(NameOID.COMMON_NAME, NAMES.user_node_prefix + node),
    ]
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name(subject))
    signed = builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    pem = signed.public_bytes(Encoding.PEM).decode()
    return join_request(
        nodeName=node, request=pem, servingRequest=pem, addresses=["192.0.2.1"], versions=VERSIONS
    )


@scenario(disruptive=True)
async def node_revocation(s: Session) -> None:
    """A node acts only for its own pods. Once revoked, it can use neither its token nor its invitation."""
    if s.side.psram_bytes and len(s.side.nodes) >= s.side.limits.cluster_nodes:
        raise Skipped(f"the {s.side.label} cluster is at its node limit, so no node can join")
    name, services = s.namespace, s.path("Service")
    credentials = NODE_CREDENTIALS_PATH.format(node=name)
    invited = await s.call("POST", JOIN_PATH, join_request(nodeName=name, invite=True))
    outlast_invitation(s)
    invitation = _bearer(invited["status"]["token"].partition(".")[2])
    s.undo_with("DELETE", credentials)
    s.undo_with("DELETE", s.path("Pod", "own") + "?gracePeriodSeconds=0")
    caller = {"securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}}}
    egress = f"{NAMES.path_egress}?port=80&address=192.0.2.9&pod={s.namespace}/"
    async with anonymous(s) as node:
        token = _bearer((await node.call("POST", JOIN_PATH, _join(name), invitation))["status"]["token"])
        await pods.create_pod(s, "own", container=caller, nodeName=name)
        s.observe_response("egress review", 200, await node.send("POST", f"{egress}own", None, token))
        await _expect_refusals(s, token, ("POST", f"{egress}other", None), ("GET", s.path("Secret"), None))

        await s.compare("dry run of the revocation", 200, "DELETE", f"{credentials}?dryRun=All")
        s.expect("HTTP status after the dry run", (await node.send("GET", services, None, token)).code, 200)
        await s.compare("revoke", 200, "DELETE", credentials)
        s.expect(
            "HTTP status with the revoked token", (await node.send("GET", services, None, token)).code, 401
        )
        for step, bearer in (("token", token), ("invitation", invitation)):
            rejoin = await node.send("POST", JOIN_PATH, _join(name), bearer)
            s.expect(f"HTTP status of a join with the revoked {step}", rejoin.code, 401)
    await s.compare("revoke again", 404, "DELETE", credentials)
