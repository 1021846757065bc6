"""Who can join or become a user, and which tokens and certificates the API server accepts."""

import asyncio
import ssl
from contextlib import AsyncExitStack, suppress
from typing import Any
from urllib.parse import urlsplit

import orjson
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.conformance import credentials, fault_steps
from kube32.conformance._conditions import CLUSTER_LIMITS
from kube32.conformance.credentials import (
    USERS,
    Credential,
    certificate_request,
    join_body,
    node_subject,
    session_as,
    status_as,
    user_body,
)
from kube32.conformance.errors import Skipped
from kube32.conformance.nodes import join_request
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.contract import JOIN_PATH, NAMES, NODE_CREDENTIALS_PATH, VERSIONS

_SECRET = ("certificate", "servingCertificate")


def _invalid_requests(node: str) -> dict[str, str]:
    def pem(content: bytes) -> str:
        return ssl.DER_cert_to_PEM_cert(content).replace("CERTIFICATE", "CERTIFICATE REQUEST")

    subject = node_subject(node)
    valid = x509.load_pem_x509_csr(certificate_request(subject)[1].encode())
    der = valid.public_bytes(serialization.Encoding.DER)
    return {
        "empty": "",
        "truncated": pem(der[:-20]),
        "wrong signature": pem(der[:-1] + bytes([der[-1] ^ 1])),
        "another node": certificate_request(node_subject("other"))[1],
        "another group": certificate_request(f"{subject},O={NAMES.group_masters}")[1],
        "a weak digest": certificate_request(subject, digest=hashes.SHA224())[1],
        "another curve": certificate_request(subject, curve=ec.SECP384R1())[1],
        "the API server's name": certificate_request(subject, ["kubernetes"])[1],
        "another address": certificate_request(subject, ["192.0.2.1", "192.0.2.9"])[1],
    }


@scenario(disruptive=True)
async def invalid_joins(s: Session) -> None:
    """No certificate is signed for a name or an address that the node does not have."""
    name, invitation = s.namespace, await credentials.invite(s)
    s.undo_with("DELETE", NODE_CREDENTIALS_PATH.format(node=name))
    valid = join_body(name)["spec"]["request"]
    changes: list[tuple[int, dict[str, Any]]] = [
        *((422, {"addresses": [one]}) for one in ("0.0.0.0", "kubernetes", "224.0.0.1", "ff02::1")),
        *((422, {"versions": one}) for one in ({**VERSIONS, "k32s": 9}, {})),
        *((422, {"nodeName": one}) for one in ("../ca.pem", "a" * 53)),
        *((400, {key: None}) for key in ("nodeName", "servingRequest", "versions", "addresses")),
        (400, {"addresses": ["192.0.2.1"] * 17}),
        (403, {"invite": True}),
        (403, {"plain": True}),
    ]
    async with session_as(s, invitation) as node:
        for step, request in _invalid_requests(name).items():
            for field in ("request", "servingRequest"):
                body = join_body(name, **{"request": valid, "servingRequest": valid, field: request})
                await node.compare(f"{field}: {step}", 422, "POST", JOIN_PATH, body)
        for code, change in changes:
            await node.compare(f"{change}", code, "POST", JOIN_PATH, join_body(name, request=valid, **change))
        await node.compare("another kind", 400, "POST", JOIN_PATH, user_body(name))
        await node.compare("not JSON", 400, "POST", JOIN_PATH, b"{", ignore=("message",))
        await node.compare(
            "another media type", 415, "POST", JOIN_PATH, b"{}", {"Content-Type": "text/plain"}
        )
        await node.compare("too large", 413, "POST", JOIN_PATH, b" " * (s.side.limits.join_body_bytes + 1))
        serving = certificate_request(node_subject(name), ["192.0.2.1"], digest=hashes.SHA512())[1]
        for second in ("2001:db8::1", "192.0.2.2"):  # a chip has no IPv6
            body = join_body(name, servingRequest=serving, addresses=["192.0.2.1", second])
            if (response := await node.send("POST", JOIN_PATH, body)).code != 422:
                break
        s.observe("accepts an IPv6 address", ":" in second)
        s.expect("status of a valid join", response.code, 201)
        joined = response.body
        s.observe("valid", {**joined, "status": without(joined["status"], *_SECRET)})
    both = join_request(nodeName=name, invite=True, plain=True)
    await s.compare("invitation and plaintext at once", 400, "POST", JOIN_PATH, both)
    for field in _SECRET:
        issued = x509.load_pem_x509_certificate(joined["status"][field].encode())
        issued.verify_directly_issued_by(x509.load_pem_x509_certificate(joined["status"]["ca"].encode()))
        found = {type(one.value).__name__: one.value for one in issued.extensions}
        hosts = [str(host.value) for host in found.get("SubjectAlternativeName", ())]
        own_name = [name + NAMES.node_server_suffix] if field == "servingCertificate" else []
        usages = [usage.dotted_string for usage in found["ExtendedKeyUsage"]]
        s.expect(f"{field}: subject", issued.subject.rfc4514_string(), node_subject(name))
        s.expect(f"{field}: may sign certificates", found["BasicConstraints"].ca, False)
        s.expect(f"{field}: host names", hosts, own_name)
        s.observe(field, usages)


@scenario(disruptive=True)
async def invitations(s: Session) -> None:
    """One only lets a node join, under a free name, and its expiry cannot be changed."""
    name, invitation = s.namespace, await credentials.invite(s)
    _, expiry, signature = invitation.token.split("-", 2)
    for forged in (f"join-{int(expiry) + 3600}-{signature}", f"join-0-{signature}", "join-0-", "join-"):
        found = await status_as(s, Credential(forged), "POST", JOIN_PATH, join_body(name))
        s.expect("HTTP status of a join with a forged invitation", found, 401)
    s.expect("an anonymous join", await status_as(s, Credential(), "POST", JOIN_PATH, join_body(name)), 403)
    token, _ = await credentials.join_node(s, name, invitation)
    async with session_as(s, invitation) as other:
        for step, taken in (("a node's name", name), ("the control plane's name", s.side.nodes[0].name)):
            await other.compare(step, 409, "POST", JOIN_PATH, join_body(taken))
    async with session_as(s, token) as node:
        await node.compare("a node joins as another", 403, "POST", JOIN_PATH, join_body(f"{name}-other"))
        for key in ("invite", "plain"):
            await node.compare(
                f"a node asks for {key}", 403, "POST", JOIN_PATH, join_body(name, **{key: True})
            )
    own = NODE_CREDENTIALS_PATH.format(node=s.side.nodes[0].name)
    await s.compare("revoke the control plane", 409, "DELETE", f"{own}?dryRun=All")
    await s.compare("invalid dry run", 422, "DELETE", f"{own}?dryRun=Some")


@scenario(disruptive=True)
async def node_certificates(s: Session) -> None:
    """Only a node's latest client certificate is accepted, and none after its revocation."""
    name = s.namespace
    token, first = await credentials.join_node(s, name, await credentials.invite(s))
    key, request = certificate_request(node_subject(name))
    async with session_as(s, token) as node:
        status = (await node.call("POST", JOIN_PATH, join_body(name, request=request)))["status"]
    s.expect("a node that joins with its token keeps it", status["token"] == token.token)
    second, serving = (Credential(pem=key + status[field]) for field in _SECRET)
    found = [await status_as(s, one, "GET", "/api") for one in (second, first)]
    s.expect("HTTP status with the latest and the earlier certificate", found, [200, 401])
    s.expect("the serving certificate is refused", await _is_refused(s, serving))
    new_token, third = await credentials.join_node(s, name, second)
    found = [await status_as(s, one, "GET", "/api") for one in (new_token, third, token, second)]
    s.expect("HTTP status after a join with the certificate", found, [200, 200, 401, 401])
    await s.call("DELETE", NODE_CREDENTIALS_PATH.format(node=name))
    found = [await status_as(s, one, "GET", "/api") for one in (new_token, third)]
    s.expect("HTTP status after the revocation", found, [401, 401])


async def _is_refused(s: Session, credential: Credential) -> bool:
    """With 401. The simulator's TLS library refuses such a certificate already in the handshake."""
    async with session_as(s, credential) as other:
        try:
            async with await other.side.client.raw("GET", "/api") as response:
                return response.status == 401
        except OSError:
            return not s.side.nodes[0].is_firmware


@scenario(disruptive=True)
async def open_requests(s: Session) -> None:
    """A revocation ends the node's watches, and refuses writes whose bodies are still to come."""
    name, invitation = s.namespace, await credentials.invite(s)
    token, certificate = await credentials.join_node(s, name, invitation)
    s.delete_afterwards("Node", name)
    url = urlsplit(s.side.access.server)
    async with AsyncExitStack() as stack, asyncio.timeout(s.settings.timeout_s):
        watches, writes = [], []
        for credential in (token, certificate):
            node = await stack.enter_async_context(session_as(s, credential))
            watches.append(await stack.enter_async_context(node.watch(f"{s.path('Service')}?watch=1")))
        for credential, path, obj in (
            (token, s.path("Node"), manifest("Node", name)),
            (token, JOIN_PATH, join_body(name)),
            (invitation, JOIN_PATH, join_body(name)),
        ):
            reader, writer = await asyncio.open_connection(
                url.hostname,
                url.port or 443,
                ssl=credentials.tls_context(s, credential),
                server_hostname=s.side.access.server_hostname,
            )
            stack.callback(writer.transport.abort)
            body = orjson.dumps(obj)
            head = (
                f"POST {path} HTTP/1.1\r\nHost: {url.netloc}\r\nAuthorization: Bearer {credential.token}\r\n"
            )
            writer.write(f"{head}Expect: 100-continue\r\nContent-Length: {len(body)}\r\n\r\n".encode())
            s.expect("the request is authenticated", b" 100 " in await reader.readuntil(b"\r\n\r\n"))
            writes.append((reader, writer, body))
        await s.call("DELETE", NODE_CREDENTIALS_PATH.format(node=name))
        for events in watches:
            with suppress(OSError):
                s.expect("events after the revocation", [event async for event in events], [])
        for reader, writer, body in writes:
            with suppress(ConnectionError, ssl.SSLError):  # closing the connection also refuses it
                writer.write(body)
                s.expect("the write is refused", (await reader.readline()).split()[1:2] in ([b"401"], []))
    s.expect("HTTP status of the Node", (await s.send("GET", s.path("Node", name))).code, 404)
    await s.compare("revoke again", 404, "DELETE", NODE_CREDENTIALS_PATH.format(node=name))


@scenario(disruptive=True, may_skip=True)
async def plaintext_listener(s: Session) -> None:
    """It accepts only the latest token of a node that was added for it."""
    name, invitation = s.namespace, await credentials.invite(s, nodes=2)
    add = join_request(nodeName=name, plain=True)
    s.undo_with("DELETE", NODE_CREDENTIALS_PATH.format(node=name))
    if (first := await s.send("POST", JOIN_PATH, add)).code != 201:
        raise Skipped(f"the {s.side.label} cluster has no plaintext listener")
    status = (await s.call("POST", JOIN_PATH, add))["status"]
    old, new = (Credential(one["token"].partition(".")[0]) for one in (first.body["status"], status))
    secure, _ = await credentials.join_node(s, f"{name}-tls", invitation)
    await s.compare(
        "the name of a node with TLS",
        409,
        "POST",
        JOIN_PATH,
        {**add, "spec": {"nodeName": f"{name}-tls", "plain": True}},
    )
    url = f"http://{status['plain']}"
    for step, credential in {
        "the earlier token": old,
        "no token": Credential(),
        "an invitation": invitation,
        "the token of a node with TLS": secure,
        "a user's token": await credentials.add_user(s, "viewer", NAMES.group_view),
    }.items():
        async with session_as(s, credential, url) as other:
            await other.compare(step, 403, "GET", "/version")
    async with session_as(s, new, url) as node:
        s.expect("HTTP status with the latest token", (await node.send("GET", "/version")).code, 200)
        await node.compare("a Secret", 403, "GET", s.path("Secret", "other"))
    s.expect("HTTP status of the earlier token with TLS", await status_as(s, old, "GET", "/api"), 401)
    for listener in (url, ""):
        async with session_as(s, new, listener) as node:
            joined = await node.call("POST", JOIN_PATH, join_body(name))
            s.expect("credentials that its token can get", sorted(joined["status"]), [])


@scenario(disruptive=True, power_cycle=True)
async def revocations_survive_a_power_cut(s: Session) -> None:
    """So do the credentials that are still valid."""
    name, invitation = s.namespace, await credentials.invite(s, nodes=2)
    lost, kept = [await credentials.join_node(s, f"{name}-{one}", invitation) for one in ("lost", "kept")]
    first, second = [await credentials.add_user(s, "a", NAMES.group_view, certificate=True) for _ in range(2)]
    await s.call("DELETE", NODE_CREDENTIALS_PATH.format(node=f"{name}-lost"))
    s.cleanup.push_async_callback(fault_steps.nodes_are_back, s)
    await fault_steps.cut_control_plane_power(s)
    for step, code, known in (("revoked", 401, (*lost, invitation, first)), ("valid", 200, (*kept, second))):
        found = [await status_as(s, one, "GET", "/api") for one in known]
        s.expect(f"HTTP status with the {step} credentials", found, [code] * len(known))
    await s.call("DELETE", f"{USERS}/{name}-a")
    s.expect("HTTP status after the user's removal", await status_as(s, second, "GET", "/api"), 401)


@scenario(disruptive=True, only_if=CLUSTER_LIMITS)
async def limits(s: Session) -> None:
    """A board refuses further nodes and users, and names the limit. Those that it has can renew."""
    invitation, free = await credentials.invite(s), s.side.limits.cluster_nodes - len(s.side.nodes)
    tokens = [(await credentials.join_node(s, f"{s.namespace}-{n}", invitation))[0] for n in range(free)]
    async with session_as(s, invitation) as node:
        refused = await node.compare("one node too many", 429, "POST", JOIN_PATH, join_body(s.namespace))
    plain = await s.send("POST", JOIN_PATH, join_request(nodeName=s.namespace, plain=True))
    s.expect(
        "a plaintext node is refused too", plain.code == 409 or plain.body == refused
    )  # 409: no listener
    advice = "nodes have joined, which is the limit; remove one: kube32-cli node remove NAME"
    s.expect("the refusal", refused["message"], f"{s.side.limits.cluster_nodes} {advice}")
    renewed, _ = await credentials.join_node(s, f"{s.namespace}-0", tokens[0])
    s.expect("a node that has joined can join again", renewed, tokens[0])
    for number in range(s.side.limits.users - len((await s.call("GET", USERS))["items"])):
        await credentials.add_user(s, str(number))
    s.undo_with("DELETE", f"{USERS}/{s.namespace}")
    await s.compare("one user too many", 429, "POST", USERS, user_body(s.namespace))
    await credentials.add_user(s, "0", NAMES.group_view)


@scenario()
async def users(s: Session) -> None:
    """A user has the rights of its groups, and only its latest credential."""
    name, path, readable = f"{s.namespace}-a", f"{USERS}/{s.namespace}-a", s.path("ConfigMap")
    s.undo_with("DELETE", path)
    for step, (code, body) in {
        "reserved name": (422, user_body("system:node:a")),
        "invalid name": (422, user_body("a/b")),
        "reserved group": (422, user_body(name, groups=[NAMES.group_nodes])),
        "invalid group": (422, user_body(name, groups=["a b"])),
        "too many groups": (422, user_body(name, groups=[f"g{number}" for number in range(17)])),
        "group that is no string": (400, user_body(name, groups=[1])),
        "no name": (400, {**user_body(name), "metadata": {}}),
        "another kind": (400, join_request()),
        "request for another user": (422, user_body(name, request=certificate_request("CN=other")[1])),
    }.items():
        await s.compare(step, code, "POST", USERS, body)
    await s.compare("unknown user", 404, "GET", path)
    await s.compare("update", 405, "PUT", path, user_body(name))

    token = await credentials.add_user(s, "a", NAMES.group_view, NAMES.group_view)
    listed = [one for one in (await s.call("GET", USERS))["items"] if one["metadata"]["name"] == name]
    s.expect(
        "the listed user",
        [(one["spec"], one["status"]) for one in listed],
        [({"groups": [NAMES.group_view]}, {"credential": "token"})],
    )
    requests: list[tuple[str, str, object]] = [
        ("GET", readable, None),
        ("POST", readable, {}),
        ("POST", USERS, {}),
    ]
    s.expect(
        "HTTP status of a viewer", [await status_as(s, token, *one) for one in requests], [200, 403, 403]
    )
    first, second = [await credentials.add_user(s, "a", NAMES.group_view, certificate=True) for _ in range(2)]
    await s.compare("get", 200, "GET", path)
    found = [await status_as(s, one, "GET", readable) for one in (token, first, second)]
    s.expect("HTTP status with each of the user's credentials", found, [401, 401, 200])
    async with session_as(s, second) as user:
        await user.compare("who am I", 201, "POST", s.path("SelfSubjectReview"), {}, ignore=("extra",))
        for spec in (
            *({"nonResourceAttributes": {"verb": "get", "path": one}} for one in ("/api/v1", "/metrics")),
            {
                "resourceAttributes": {
                    "verb": "list",
                    "group": "apps",
                    "version": "*",
                    "resource": "deployments",
                }
            },
        ):
            await user.compare(f"{spec}", 201, "POST", s.path("SelfSubjectAccessReview"), {"spec": spec})

    real = x509.load_pem_x509_certificate(second.pem.encode())
    for field in ("subject", "issuer"):
        key, times = (
            ec.generate_private_key(ec.SECP256R1()),
            (real.not_valid_before_utc, real.not_valid_after_utc),
        )
        copy = x509.CertificateBuilder(
            getattr(real, field), real.subject, key.public_key(), real.serial_number, *times
        )
        pem = (
            credentials.key_pem(key) + copy.sign(key, hashes.SHA256()).public_bytes(credentials.PEM).decode()
        )
        s.expect(
            f"a self-signed copy in the name of its {field} is refused",
            await _is_refused(s, Credential(pem=pem)),
        )
    await s.call("DELETE", path)
    s.expect("HTTP status after the user's removal", await status_as(s, second, "GET", readable), 401)
