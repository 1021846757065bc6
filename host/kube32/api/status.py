"""Errors as Kubernetes `Status` objects. Clients depend on the wording, so it is kube-apiserver's."""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Self

import orjson

from kube32.contract import CONSTANTS, Resource, text

_CODES = {
    400: "BadRequest",
    401: "Unauthorized",
    403: "Forbidden",
    404: "NotFound",
    405: "MethodNotAllowed",
    406: "NotAcceptable",
    409: "Conflict",
    410: "Expired",
    413: "RequestEntityTooLarge",
    415: "UnsupportedMediaType",
    422: "Invalid",
    429: "TooManyRequests",
    500: "InternalError",
    503: "ServiceUnavailable",
    504: "Timeout",
}


@dataclass(frozen=True, slots=True)
class Cause:
    """One validation error of one field.

    `type` is one of Kubernetes' (FieldValueInvalid, FieldValueRequired, ...). Messages show `message` after
    "field: ".
    """

    field: str
    type: str
    message: str


class ApiFailure(Exception):
    """Ends a request with a Status. `headers` are added to the response, for example Retry-After."""

    def __init__(
        self,
        code: int,
        message: str,
        *,
        reason: str | None = None,
        details: dict[str, Any] | None = None,
        headers: dict[str, str] | None = None,
    ) -> None:
        super().__init__(message)
        self.code = code
        self.message = message
        self.reason = _CODES.get(code, "") if reason is None else reason
        self.details = details
        self.headers = headers or {}

    def with_cause(self, reason: str) -> Self:
        """Adds one of `text.causes` to the details."""
        self.details = self.details or {}
        self.details.setdefault("causes", []).append({"reason": reason})
        return self

    def status(self) -> dict[str, Any]:
        """Returns the Status object."""
        body: dict[str, Any] = {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": {},
            "status": "Failure",
            "message": self.message,
        }
        if self.reason:
            body["reason"] = self.reason
        if self.details is not None:
            body["details"] = self.details
        body["code"] = self.code
        return body


class NoSuchPath(ApiFailure):
    """The path or resource is not served."""


def dump(obj: object) -> bytes:
    """Serializes to JSON. Invalid Unicode (a lone surrogate) is replaced instead of causing an error."""
    try:
        return orjson.dumps(obj)
    except TypeError:
        return json.dumps(obj).encode("ascii", "replace")


def success(details: dict[str, Any] | None = None) -> dict[str, Any]:
    """Returns the Status for success, as DELETE and binding send it."""
    status: dict[str, Any] = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}
    if details is not None:
        status["details"] = details
    return status


def qualified(resource: Resource | str) -> str:
    """The name of a resource in messages: "pods" or "checkpoints.kube32.io"."""
    if isinstance(resource, str):
        return resource
    return f"{resource.plural}.{resource.group}" if resource.group else resource.plural


def object_details(resource: Resource | str, name: str, **more: Any) -> dict[str, Any]:
    """Returns the details of a Status, which identify an object."""
    details: dict[str, Any] = {}
    if name:
        details["name"] = name
    if isinstance(resource, Resource):
        if resource.group:
            details["group"] = resource.group
        details["kind"] = resource.plural
    else:
        details["kind"] = resource
    details.update(more)
    return details


def not_found(resource: Resource | str, name: str) -> ApiFailure:
    """404: the object does not exist."""
    return ApiFailure(
        404,
        text.requests.not_found(resource=qualified(resource), name=name),
        details=object_details(resource, name),
    )


def no_such_path() -> ApiFailure:
    """404: the path or resource is not served."""
    return NoSuchPath(404, text.requests.no_such_path(), details={})


def already_exists(resource: Resource, name: str) -> ApiFailure:
    """409: an object of this name already exists."""
    return ApiFailure(
        409,
        text.requests.already_exists(resource=qualified(resource), name=name),
        reason="AlreadyExists",
        details=object_details(resource, name),
    )


def conflict(resource: Resource, name: str, why: str = "") -> ApiFailure:
    """409: the write conflicts with another one. The default for `why` is that the object has been modified."""
    why = why or text.requests.modified()
    return ApiFailure(
        409,
        text.requests.conflict(resource=qualified(resource), name=name, why=why),
        details=object_details(resource, name),
    )


def bad_request(message: str) -> ApiFailure:
    """400: the request is malformed."""
    return ApiFailure(400, message)


def invalid(kind: str | Resource, name: str, causes: Sequence[Cause]) -> ApiFailure:
    """422 with all validation errors. `kind` is the Resource, or the name of a kind in the core group."""
    group = kind.group if isinstance(kind, Resource) else ""
    kind_name = kind.kind if isinstance(kind, Resource) else kind
    said = [f"{c.field}: {c.message}" for c in causes]
    listed = said[0] if len(said) == 1 else f"[{', '.join(said)}]"
    details: dict[str, Any] = {"name": name}
    if group:
        details["group"] = group
    details["kind"] = kind_name
    details["causes"] = [{"reason": c.type, "message": c.message, "field": c.field} for c in causes]
    shown = f"{kind_name}.{group}" if group else kind_name
    return ApiFailure(422, f'{shown} "{name}" is invalid: {listed}', details=details)


def unprocessable(message: str) -> ApiFailure:
    """422: the body as a whole is invalid (snapshot, module, patch)."""
    return ApiFailure(422, message)


def forbidden(
    user: str,
    verb: str,
    resource: Resource | str,
    *,
    subresource: str = "",
    namespace: str = "",
    name: str = "",
    group: str = "",
    why: str = "",
) -> ApiFailure:
    """403 from the authorizer: who may not do what, and where."""
    plural = resource.plural if isinstance(resource, Resource) else resource
    group = resource.group if isinstance(resource, Resource) else group
    target = f"{plural}/{subresource}" if subresource else plural
    where = text.requests.namespace_scope(namespace=namespace) if namespace else text.requests.cluster_scope()
    message = text.requests.resource_forbidden(user=user, verb=verb, target=target, group=group, where=where)
    return forbidden_because(resource, name, f"{message}: {why}" if why else message)


def forbidden_because(resource: Resource | str, name: str, why: str) -> ApiFailure:
    """403 with a custom reason: `pods "x" is forbidden: <why>`."""
    subject = f'{qualified(resource)} "{name}"' if name else qualified(resource)
    return ApiFailure(
        403, text.requests.forbidden(subject=subject, why=why), details=object_details(resource, name)
    )


def forbidden_path(user: str, verb: str, path: str, why: str = "") -> ApiFailure:
    """403 for a URL path that is not a resource."""
    message = text.requests.path_forbidden(user=user, verb=verb, path=path)
    return ApiFailure(403, f"{message}: {why}" if why else message, details={})


def unauthorized() -> ApiFailure:
    """401: the credentials are invalid."""
    return ApiFailure(401, "Unauthorized")


def too_large(limit: int, message: str = "") -> ApiFailure:
    """413. The default message is that the request body exceeds `limit` bytes."""
    return ApiFailure(413, message or text.requests.body_too_large(limit=limit))


def expired(message: str) -> ApiFailure:
    """410: the resourceVersion or continue token is too old."""
    return ApiFailure(410, message)


def unsupported_media(message: str = "") -> ApiFailure:
    """415. The default message lists the supported formats."""
    return ApiFailure(
        415,
        message or text.requests.unknown_format(),
    )


def not_acceptable() -> ApiFailure:
    """406: the server cannot produce any format in the Accept header."""
    return ApiFailure(
        406,
        text.requests.not_acceptable(),
    )


def read_only(plural: str, source: str) -> ApiFailure:
    """A 405 for writes of a kind that is made from others."""
    return ApiFailure(405, text.answers.computed(plural=plural, source=source))


def method_not_allowed() -> ApiFailure:
    """405: the resource does not support this method."""
    return ApiFailure(405, text.requests.method_not_allowed(), details={})


def timeout(message: str, causes: Sequence[Cause] = ()) -> ApiFailure:
    """504: the request took too long."""
    details: dict[str, Any] = {}
    if causes:
        details["causes"] = [{"reason": c.type, "message": c.message} for c in causes]
    return ApiFailure(504, message, details=details)


def version_too_large(asked: int, current: int) -> ApiFailure:
    """504 for a read at a resourceVersion from the future. Clients see the cause and retry."""
    failure = timeout(
        text.answers.future(asked=asked, current=current),
        [Cause("", "ResourceVersionTooLarge", "Too large resource version")],
    )
    assert failure.details is not None
    failure.details["retryAfterSeconds"] = 1
    failure.headers["Retry-After"] = "1"
    return failure


def too_many_requests(message: str, retry_after_s: int = CONSTANTS.watch_retry_after_s) -> ApiFailure:
    """429 with a Retry-After header."""
    return ApiFailure(
        429,
        message,
        details={"retryAfterSeconds": retry_after_s},
        headers={"Retry-After": str(retry_after_s)},
    )


def unavailable(message: str, retry_after_s: int = 0) -> ApiFailure:
    """503, with a Retry-After header if `retry_after_s` is set."""
    headers = {"Retry-After": str(retry_after_s)} if retry_after_s else None
    return ApiFailure(503, message, headers=headers)


def storage_full(message: str) -> ApiFailure:
    """500: the journal is full (specification, "Persistence journal")."""
    return ApiFailure(500, message, reason="StorageFull")


def internal(message: str) -> ApiFailure:
    """500: an internal error."""
    return ApiFailure(
        500, text.requests.internal(message=message), details={"causes": [{"message": message}]}
    )
