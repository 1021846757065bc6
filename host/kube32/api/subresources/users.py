"""Manages the credentials of users at /apis/kube32.io/v1/users.

POST takes a User (name, spec.groups, spec.request) and returns a certificate, or a token if there is no
certificate request. GET lists users, DELETE revokes a credential. It requires the right to impersonate the
user. Permissions come from roles and bindings.
"""

import asyncio
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, TypeVar

import orjson

from kube32.api.admission.metadata import timestamp
from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response, UserInfo
from kube32.api.identity.pki import RequestRefused
from kube32.api.identity.users import TooManyUsers, UserRecord
from kube32.api.rbac.authorizer import refusal
from kube32.api.rbac.rules import Attributes
from kube32.api.routes import RequestInfo
from kube32.api.status import (
    ApiFailure,
    bad_request,
    dump,
    internal,
    method_not_allowed,
    success,
    unsupported_media,
)
from kube32.contract import NAMES, Limits, text

T = TypeVar("T")
API_VERSION = "kube32.io/v1"
RESOURCE = "users"
_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._@-]*[A-Za-z0-9])?")
_GROUP = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._@:-]*[A-Za-z0-9])?")
_RESERVED = "system:"


@dataclass(frozen=True, slots=True)
class UserSpec:
    """The validated spec of a new credential. Without `request`, the user gets a token."""

    name: str
    groups: tuple[str, ...]
    request: str


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Handles requests for users.

    Raises ApiFailure 400 for a malformed body, 403, 404, 405, 422 for an invalid name or certificate request,
    429 if there are too many users.
    """
    users = cluster.credentials.users
    if info.verb == "create" and not info.name:
        return await _create(cluster, request)
    if info.verb == "delete" and info.name:
        if not await _change(cluster, info.name, lambda: users.remove(info.name)):
            raise _unknown(info.name)
        return Response(200, dump(success({"name": info.name, "group": "kube32.io", "kind": RESOURCE})))
    if info.verb not in ("get", "list"):
        raise method_not_allowed()
    if info.name:
        record = users.records.get(info.name)
        if record is None:
            raise _unknown(info.name)
        return Response(200, dump({"apiVersion": API_VERSION, "kind": "User", **_shown(info.name, record)}))
    items = [_shown(name, record) for name, record in sorted(users.records.items())]
    return Response(
        200, dump({"apiVersion": API_VERSION, "kind": "UserList", "metadata": {}, "items": items})
    )


async def _create(cluster: Cluster, request: Request) -> Response:
    content_type = request.headers.get("Content-Type", "application/json").partition(";")[0].strip().lower()
    if content_type != "application/json":
        raise unsupported_media()
    spec = parse_user(await request.body(cluster.limits.join_body_bytes), cluster.limits)
    user = request.user
    assert user is not None
    _check_may_be(cluster, user, spec)
    credentials = cluster.credentials
    try:
        issued = await _change(
            cluster, spec.name, lambda: credentials.users.issue(spec.name, spec.groups, spec.request)
        )
    except RequestRefused as refused:
        raise ApiFailure(422, text.answers.join_csr(cause=refused.cause)) from None
    except TooManyUsers:
        raise ApiFailure(429, text.answers.user_full(limit=cluster.limits.users)) from None
    status: dict[str, Any] = {"ca": credentials.ca_pem, "replaced": issued.replaced}
    status.update({"certificate": issued.certificate} if issued.certificate else {"token": issued.token})
    answer = {
        "apiVersion": API_VERSION,
        "kind": "User",
        "metadata": {"name": spec.name, "creationTimestamp": timestamp(issued.created)},
        "spec": {"groups": list(spec.groups)},
        "status": status,
    }
    return Response(201, dump(answer))


async def _change(cluster: Cluster, name: str, write: Callable[[], T]) -> T:
    """Replaces or removes a user's credential, and ends the requests that were opened with the old one.

    Raises ApiFailure 500 if the file of users is not writable.
    """
    requests = cluster.access.open_requests

    async def change() -> T:
        async with cluster.credentials.joining:
            is_revocation = name in cluster.credentials.users.records
            result = await asyncio.to_thread(write)
            if is_revocation:
                requests.cancel(name)
            return result

    requests.forget_current()
    try:
        # A client that disconnects must not leave the user revoked with its watches open.
        return await asyncio.shield(change())
    except OSError as error:
        raise internal(text.answers.user_failed(cause=error.strerror or str(error))) from error


def parse_user(body: bytes, limits: Limits) -> UserSpec:
    """Parses the body of a new User. Raises ApiFailure 400 or 422."""
    try:
        user = orjson.loads(body)
    except orjson.JSONDecodeError as error:
        raise bad_request(f"the body is not JSON: {error}") from None
    if not isinstance(user, dict) or user.get("kind") != "User" or user.get("apiVersion") != API_VERSION:
        raise bad_request(text.answers.user_body(what=f"kind User and apiVersion {API_VERSION}"))
    name = (user.get("metadata") or {}).get("name") if isinstance(user.get("metadata"), dict) else None
    spec = user.get("spec", {})
    if not isinstance(name, str) or not isinstance(spec, dict):
        raise bad_request(text.answers.user_body(what="metadata.name, and spec as an object"))
    groups, request = spec.get("groups", []), spec.get("request", "")
    if not isinstance(request, str) or not (
        isinstance(groups, list) and all(isinstance(g, str) for g in groups)
    ):
        what = "spec.groups as a list of strings and spec.request as a string"
        raise bad_request(text.answers.user_body(what=what))
    check_name(name, limits)
    return UserSpec(name, _checked_groups(groups, limits), request)


def check_name(name: str, limits: Limits) -> None:
    """Raises ApiFailure 422 if the name is not allowed for users."""
    if name.startswith(_RESERVED):
        raise ApiFailure(422, text.answers.user_reserved(name=name))
    if len(name) > limits.user_name_chars or not _NAME.fullmatch(name):
        raise ApiFailure(422, text.answers.user_name(name=name, limit=limits.user_name_chars))


def _checked_groups(groups: list[str], limits: Limits) -> tuple[str, ...]:
    found = tuple(dict.fromkeys(groups))
    if len(found) > limits.user_groups:
        raise ApiFailure(422, text.answers.user_groups(limit=limits.user_groups))
    for group in found:
        if group.startswith(_RESERVED) and group != NAMES.group_masters:
            raise ApiFailure(422, text.answers.user_reserved(name=group))
        if len(group) > limits.user_name_chars or not _GROUP.fullmatch(group):
            raise ApiFailure(422, text.answers.user_group(name=group, limit=limits.user_name_chars))
    return found


def _check_may_be(cluster: Cluster, user: UserInfo, spec: UserSpec) -> None:
    """Raises ApiFailure 403 unless `user` may impersonate the new user: having its credential amounts to the same."""
    needed = [Attributes("impersonate", "", "users", name=spec.name)]
    needed.extend(Attributes("impersonate", "", "groups", name=group) for group in spec.groups)
    for wanted in needed:
        decision = cluster.access.decide(user, wanted)
        if not decision.allowed:
            raise refusal(user, wanted, decision.reason)


def _shown(name: str, record: UserRecord) -> dict[str, Any]:
    return {
        "metadata": {"name": name, "creationTimestamp": timestamp(record.created)},
        "spec": {"groups": list(record.groups)},
        "status": {"credential": "certificate" if record.serial else "token"},
    }


def _unknown(name: str) -> ApiFailure:
    return ApiFailure(
        404,
        text.answers.user_unknown(name=name),
        details={"name": name, "group": "kube32.io", "kind": RESOURCE},
    )
