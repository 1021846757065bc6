"""Handles POST /apis/kube32.io/v1/join: gives a worker its certificates and its own token.

With the join token, a worker can take any name that is not in use. A node that joined before can join again
with its own credential and keeps its token. A name is in use while the node renews its Lease.

Nodes without TLS are added by an admin (spec.plain), who gets their token. They join to be told if something is wrong.
With spec.invite an admin gets a join token that expires, as `kube32-sim invite` prints it.
"""

import asyncio
import ipaddress
import time
from dataclasses import dataclass
from typing import Any

import orjson

from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response, UserInfo
from kube32.api.identity.credentials import IssuedNode, TooManyNodes
from kube32.api.identity.pki import RequestRefused
from kube32.api.rbac.authorizer import node_of
from kube32.api.routes import RequestInfo
from kube32.api.status import (
    ApiFailure,
    bad_request,
    forbidden_because,
    internal,
    unsupported_media,
)
from kube32.contract import NAMES, VERSIONS, Limits, resource_of, text
from kube32.model.join_secrets import ca_fingerprint, expiry_of, join_secret
from kube32.model.names import is_dns_subdomain

API_VERSION = "kube32.io/v1"
_INVITATION_S = 24 * 3600


@dataclass(frozen=True, slots=True)
class JoinSpec:
    """The validated spec of a join request. Addresses are in canonical form."""

    node: str
    request: str
    serving_request: str
    addresses: list[str]


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Returns 201 with the certificates.

    Raises ApiFailure 400 for a malformed body, 403 for another node's name, 409 for a name in use, 422 for an
    invalid name, address or certificate request, 429 if the cluster has no room for more nodes.
    """
    content_type = request.headers.get("Content-Type", "application/json").partition(";")[0].strip().lower()
    if content_type != "application/json":
        raise unsupported_media()
    body = await request.body(cluster.limits.join_body_bytes)
    user = cluster.access.authenticate(request)  # again: it may have been revoked while the body arrived
    asked = read_spec(body, cluster.limits)
    if asked.get("invite") is True:
        if asked.get("plain"):
            raise bad_request(text.answers.join_body(what="either spec.invite or spec.plain, not both"))
        return _invite(cluster, user, asked["nodeName"])
    _check_board_limit(cluster, asked["nodeName"])
    if asked.get("plain") is True:
        return await _add_plain(cluster, user, asked["nodeName"])
    own = node_of(user)
    if own is not None and cluster.credentials.proof_of(own):
        check_name_free(cluster, user, asked["nodeName"])
        check_versions(own, asked.get("versions"))
        return _answer(own, {})
    spec = parse_join(body, cluster.limits)
    check_name_free(cluster, user, spec.node)
    try:
        # A client that disconnects must not release the lock while its record is being written.
        issued = await asyncio.shield(_issue(cluster, request, user, spec))
    except RequestRefused as refused:
        raise ApiFailure(422, text.answers.join_csr(cause=refused.cause)) from None
    except TooManyNodes:
        raise ApiFailure(429, text.answers.join_full(limit=cluster.limits.join_nodes)) from None
    except OSError as error:
        raise internal(text.answers.join_failed(cause=error.strerror or str(error))) from error
    status = {
        "certificate": issued.certificate,
        "servingCertificate": issued.serving_certificate,
        "ca": cluster.credentials.ca_pem,
        "token": issued.token,
    }
    return _answer(spec.node, status)


def _check_board_limit(cluster: Cluster, node: str) -> None:
    """A node that has just joined counts, although it has no Node object yet."""
    nodes, limit = resource_of("Node"), cluster.limits.cluster_nodes
    if not cluster.has_board_limits or cluster.store.get(nodes.object_key("", node)) is not None:
        return
    joining = [
        name
        for name in cluster.credentials.joined_nodes()
        if name != node
        and cluster.access.is_alive(name)
        and not cluster.store.get(nodes.object_key("", name))
    ]
    if cluster.store.count(nodes.prefix) + len(joining) >= limit:
        raise ApiFailure(429, text.answers.join_full(limit=limit))


def _answer(node: str, status: dict[str, str]) -> Response:
    answer = {"kind": "Join", "apiVersion": API_VERSION, "metadata": {"name": node}, "status": status}
    return Response(201, orjson.dumps(answer))


def _invite(cluster: Cluster, user: UserInfo, node: str) -> Response:
    """Issues a join token, to users only: otherwise a join token could renew itself, and a node take any name."""
    if user.name == NAMES.user_join or node_of(user) is not None:
        raise forbidden_because(resource_of("Node"), node, text.identity.invite_who())
    secret = join_secret(cluster.credentials.join_token, int(time.time()) + _INVITATION_S)
    return _answer(
        node, {"token": f"{ca_fingerprint(cluster.credentials.ca_pem)}.{secret}", "plain": cluster.plain}
    )


async def _add_plain(cluster: Cluster, user: UserInfo, node: str) -> Response:
    """Gives a token for a node without TLS, to people alone: whoever may join computers may not open this way."""
    if user.name == NAMES.user_join or node_of(user) is not None:
        raise forbidden_because(resource_of("Node"), node, text.answers.plain_who())
    if not cluster.plain:
        raise ApiFailure(409, text.answers.plain_off(node=node))
    if not cluster.credentials.proof_of(node):  # such a node may get another token while it lives
        check_name_free(cluster, user, node)
    async with cluster.credentials.joining:
        if not cluster.credentials.has_joined(node):
            await _make_room(cluster)
        try:
            token = await asyncio.to_thread(cluster.credentials.add_plain_node, node)
        except TooManyNodes:
            raise ApiFailure(429, text.answers.join_full(limit=cluster.limits.join_nodes)) from None
        except OSError as error:
            raise internal(text.answers.join_failed(cause=error.strerror or str(error))) from error
        cluster.access.open_requests.cancel(NAMES.user_node_prefix + node)
    return _answer(node, {"token": token, "plain": cluster.plain})


def read_spec(body: bytes, limits: Limits) -> dict[str, Any]:
    """Returns the spec of a join request, with a valid name. Raises ApiFailure 400 or 422."""
    try:
        join = orjson.loads(body)
    except orjson.JSONDecodeError as error:
        raise bad_request(f"the body is not JSON: {error}") from None
    if not isinstance(join, dict) or join.get("kind") != "Join" or join.get("apiVersion") != API_VERSION:
        raise bad_request(text.answers.join_body(what=f"kind Join and apiVersion {API_VERSION}"))
    spec: Any = join.get("spec")
    if not isinstance(spec, dict) or not isinstance(spec.get("nodeName"), str):
        raise bad_request(text.answers.join_body(what="spec.nodeName as a string"))
    if not is_node_name(spec["nodeName"], limits):
        raise ApiFailure(422, text.answers.join_name(name=spec["nodeName"], limit=limits.node_name_chars))
    return spec


def parse_join(body: bytes, limits: Limits) -> JoinSpec:
    """Parses the body of a join request. Raises ApiFailure 400 or 422."""
    spec = read_spec(body, limits)
    if not all(isinstance(spec.get(name), str) for name in ("request", "servingRequest")):
        needed = "spec.nodeName, spec.request and spec.servingRequest as strings"
        raise bad_request(text.answers.join_body(what=needed))
    node: str = spec["nodeName"]
    check_versions(node, spec.get("versions"))
    return JoinSpec(node, spec["request"], spec["servingRequest"], _addresses(spec.get("addresses"), limits))


def check_versions(node: str, told: Any) -> None:
    """Raises ApiFailure 422 if the node's snapshots or pod ABI differ from the cluster's: moves would fail later."""
    if not isinstance(told, dict):
        raise bad_request(text.answers.join_body(what="spec.versions"))
    for what, expected in VERSIONS.items():
        found = told.get(what)
        if found != expected:
            fields = {"name": node, "what": what, "found": found, "expected": expected}
            raise ApiFailure(422, text.answers.join_versions(**fields))


def is_node_name(name: str, limits: Limits) -> bool:
    """Whether a node can have this name: a DNS subdomain (RFC 1123) that fits into a certificate's common name."""
    return is_dns_subdomain(name, limits.node_name_chars)


def _addresses(given: Any, limits: Limits) -> list[str]:
    if not isinstance(given, list) or not 1 <= len(given) <= limits.join_addresses:
        raise bad_request(text.answers.join_body(what=f"1 to {limits.join_addresses} spec.addresses"))
    addresses = []
    for item in given:
        try:
            address = ipaddress.ip_address(item if isinstance(item, str) else "")
        except ValueError:
            address = None
        scoped = getattr(address, "scope_id", None) is not None
        if address is None or scoped or address.is_unspecified or address.is_multicast:
            message = text.answers.join_address(address=item, limit=limits.join_addresses)
            raise ApiFailure(422, message)
        addresses.append(str(address))
    return addresses


def check_name_free(cluster: Cluster, user: UserInfo, node: str) -> None:
    """Raises ApiFailure 403 if a node asks for another name than its own, 409 if the name is in use."""
    own = node_of(user)
    if own is not None:
        if own != node or cluster.credentials.is_local(node):
            why = text.identity.other_name(own=own, node=node)
            raise forbidden_because(resource_of("Node"), node, why)
        return
    if cluster.access.is_alive(node):
        raise ApiFailure(409, text.answers.name_alive(name=node), reason="AlreadyExists")


async def _issue(cluster: Cluster, request: Request, user: UserInfo, spec: JoinSpec) -> IssuedNode:
    """Signs the certificates. Joins run one at a time, so that two workers cannot get the same name."""
    credentials = cluster.credentials
    async with credentials.joining:
        cluster.access.authenticate(request)  # a revocation may have had the lock first
        check_name_free(cluster, user, spec.node)
        is_node = node_of(user) is not None
        token = _bearer_token(request) if is_node else ""
        invitation = credentials.invitation_of(spec.node) if is_node else expiry_of(_bearer_token(request))
        if not credentials.has_joined(spec.node):
            await _make_room(cluster)
        issued = await asyncio.to_thread(
            credentials.issue_node,
            spec.node,
            spec.request,
            spec.serving_request,
            spec.addresses,
            token,
            invitation,
        )
        if not is_node:
            cluster.access.open_requests.cancel(NAMES.user_node_prefix + spec.node)
        if not token:
            cluster.access.hold(spec.node)
        return issued


def _bearer_token(request: Request) -> str:
    """Returns the token that the user authenticated with. A node keeps it, so a lost response does no harm."""
    if request.peer_certificate or request.impersonator is not None:
        return ""
    return request.headers.get("Authorization", "").partition(" ")[2].strip()


async def _make_room(cluster: Cluster) -> None:
    """If the cluster is full, revokes the credentials of nodes that are not alive and have no Node object."""
    joined = cluster.credentials.joined_nodes()
    if len(joined) < cluster.limits.join_nodes:
        return
    nodes = resource_of("Node")
    gone = [
        n
        for n in joined
        if not cluster.access.is_alive(n) and cluster.store.get(nodes.object_key("", n)) is None
    ]
    if gone:
        await asyncio.to_thread(cluster.credentials.forget_nodes, gone)
