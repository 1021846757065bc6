"""Reads DeleteOptions from the request body, or from the query if there is no body."""

from dataclasses import dataclass
from typing import Any

from kube32.api.admission.fields import check_fields
from kube32.api.call import Call, dry_run_of
from kube32.api.http import Request
from kube32.api.schema import bodies
from kube32.api.status import Cause, bad_request, invalid
from kube32.contract import text

BACKGROUND, FOREGROUND, ORPHAN = "Background", "Foreground", "Orphan"
_POLICIES = (FOREGROUND, BACKGROUND, ORPHAN)
_KIND = "DeleteOptions.meta.k8s.io"


@dataclass(slots=True)
class Options:
    """How to delete an object.

    `grace_s` None means the object's own grace period, `propagation` "" means what its finalizers say. With
    `accepted`, the response is 202 if the object has to wait (for orphanDependents=false, as in
    kube-apiserver).
    """

    grace_s: int | None = None
    uid: str = ""
    resource_version: str = ""
    dry_run: bool = False
    propagation: str = ""
    accepted: bool = False


async def read(call: Call) -> Options:
    """Reads the options of a DELETE request. Raises ApiFailure 400, 413, 415 or 422."""
    data = await call.body()
    return of(call, _body(call, data) if data.strip() else _from_query(call.request))


def of(call: Call, body: dict[str, Any]) -> Options:
    """Returns the options in DeleteOptions. Raises ApiFailure 400 or 422."""
    check_fields("DeleteOptions", body, "Ignore")
    policy, orphan = body.get("propagationPolicy"), body.get("orphanDependents")
    _check_policy(policy, orphan)
    if policy is None and orphan is not None:
        policy = ORPHAN if orphan else BACKGROUND
    preconditions = body.get("preconditions") or {}
    grace = body.get("gracePeriodSeconds")
    return Options(
        None if grace is None else grace if grace >= 0 else 1,
        preconditions.get("uid") or "",
        preconditions.get("resourceVersion") or "",
        dry_run_of([*(body.get("dryRun") or ()), *call.request.query.get("dryRun", ())]),
        policy or "",
        orphan is False,
    )


def _check_policy(policy: str | None, orphan: bool | None) -> None:
    causes = []
    if policy is not None and orphan is not None:
        causes.append(
            Cause("propagationPolicy", "FieldValueInvalid", text.requests.two_policies(policy=policy))
        )
    if policy is not None and policy not in _POLICIES:
        supported = ", ".join(f'"{p}"' for p in (*_POLICIES, "nil"))
        message = text.requests.unsupported_value(value=policy, supported=supported)
        causes.append(Cause("propagationPolicy", "FieldValueNotSupported", message))
    if causes:
        raise invalid(_KIND, "", causes)


def _body(call: Call, data: bytes) -> dict[str, Any]:
    try:
        value = bodies.parse(data, bodies.media_type(call.request), call.limits)
    except ValueError as error:
        raise bad_request(text.requests.options_syntax(cause=error)) from None
    if not isinstance(value, dict):
        raise bad_request(text.requests.options_type(found=bodies.type_name(value)))
    if value.get("kind") not in (None, "", "DeleteOptions"):
        raise bad_request(text.requests.options_kind(kind=value["kind"]))
    return value


def _from_query(request: Request) -> dict[str, Any]:
    body: dict[str, Any] = {}
    grace = request.q("gracePeriodSeconds")
    if grace:
        if not grace.removeprefix("-").isdigit() or not grace.isascii() or len(grace) > 12:
            raise bad_request(text.requests.bad_grace(value=grace))
        body["gracePeriodSeconds"] = int(grace)
    if policy := request.q("propagationPolicy"):
        body["propagationPolicy"] = policy
    if request.q("orphanDependents"):
        body["orphanDependents"] = request.flag("orphanDependents")
    return body
