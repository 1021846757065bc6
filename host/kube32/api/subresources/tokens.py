"""Issues ServiceAccount tokens, for `kubectl create token` and for volumes: POST .../serviceaccounts/<name>/token.

A node only gets tokens for the ServiceAccounts of its own pods. Each token is bound to one of these pods.
"""

from typing import Any

from kube32.api.admission.fields import check_fields
from kube32.api.admission.metadata import timestamp
from kube32.api.call import Call, answer_unstored, is_dry_run
from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.identity.accounts import BOUND_KINDS, Account, Bound
from kube32.api.rbac.authorizer import is_bound, node_of
from kube32.api.routes import RequestInfo
from kube32.api.schema import bodies
from kube32.api.status import (
    Cause,
    bad_request,
    conflict,
    forbidden_because,
    invalid,
    not_found,
)
from kube32.contract import NAMES, Resource, resource_of
from kube32.model.objects import Obj

_KIND, _API_VERSION = "TokenRequest", "authentication.k8s.io/v1"


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Returns 201 with the token in the status. Raises ApiFailure 400, 403, 404, 406, 409 or 422."""
    resource = info.resource
    assert resource is not None and request.user is not None
    call = Call(cluster, request, info, resource, request.user)
    dry_run = is_dry_run(call)
    body = bodies.decode(
        await call.body(), bodies.media_type(request), resource, call.limits, _KIND, _API_VERSION
    )
    call.warnings.extend(check_fields(_KIND, body, request.q("fieldValidation")))
    account = call.existing().obj["metadata"]
    spec = body.get("spec") or {}
    seconds = _seconds(cluster, spec)
    audiences = list(spec.get("audiences") or ()) or [NAMES.token_issuer]
    bound, node = _bound(call, spec.get("boundObjectRef"))
    _check_node(call, bound, node)
    spec.update(audiences=audiences, expirationSeconds=seconds)
    metadata = {"name": info.name, "namespace": info.namespace, "creationTimestamp": None}
    answer: Obj = {"kind": _KIND, "apiVersion": _API_VERSION, "metadata": metadata, "spec": spec}
    if not dry_run:
        owner = Account(info.namespace, info.name, str(account["uid"]))
        token, expires = cluster.credentials.accounts.issue(owner, audiences, seconds, bound, node)
        answer["status"] = {"token": token, "expirationTimestamp": timestamp(expires)}
    return answer_unstored(call, answer)


def _seconds(cluster: Cluster, spec: Obj) -> int:
    """Returns how long the token is valid."""
    limits = cluster.limits
    asked = spec.get("expirationSeconds")
    if asked is None:
        return limits.token_seconds
    why = ""
    if asked < limits.token_min_seconds:
        why = f"may not specify a duration less than {limits.token_min_seconds // 60} minutes"
    elif asked > limits.token_max_seconds:
        why = "may not specify a duration larger than 2^32 seconds"
    if why:
        cause = Cause("spec.expirationSeconds", "FieldValueInvalid", f"Invalid value: {asked}: {why}")
        raise invalid(_request_kind(), "", [cause])
    return int(asked)


def _request_kind() -> Resource:
    """The kind that error messages about a TokenRequest name. The contract does not list it."""
    review = resource_of("TokenReview")
    return Resource(
        review.group, review.version, _KIND, "tokenrequests", True, "", review.persist, review.openapi, ()
    )


def _bound(call: Call, reference: Any) -> tuple[Bound | None, str]:
    """Returns the object that the token is bound to, and its node if it is a pod."""
    if not reference:
        return None, ""
    kind, name = str(reference.get("kind") or ""), str(reference.get("name") or "")
    if kind not in BOUND_KINDS or reference.get("apiVersion") not in ("v1", "", None):
        raise bad_request(
            f"cannot bind token to object of type {reference.get('apiVersion') or 'v1'}, Kind={kind}"
        )
    resource = resource_of(kind)
    entry = call.store.get(resource.object_key(call.info.namespace, name))
    if entry is None:
        raise not_found(resource, name)
    metadata, spec = entry.obj["metadata"], entry.obj.get("spec") or {}
    uid = reference.get("uid") or ""
    if uid and uid != metadata["uid"]:
        why = (
            f"the UID in the bound object reference ({uid}) does not match the UID in record. "
            "The object might have been deleted and then recreated"
        )
        raise conflict(resource, name, why)
    if kind == "Pod" and (spec.get("serviceAccountName") or "default") != call.info.name:
        raise bad_request(
            f'cannot bind token for serviceaccount "{call.info.name}" to pod running with different '
            "serviceaccount name"
        )
    return Bound(kind, name, str(metadata["uid"])), str(spec.get("nodeName") or "") if kind == "Pod" else ""


def _check_node(call: Call, bound: Bound | None, node: str) -> None:
    """Raises ApiFailure 403 if a node asks for a token that is not bound to one of its pods (NodeRestriction)."""
    own = node_of(call.user)
    if own is None:
        return
    if bound is None or bound.kind != "Pod":
        raise forbidden_because(
            call.resource, call.info.name, f'node "{own}" requested token not bound to a pod'
        )
    pod = call.store.get(resource_of("Pod").object_key(call.info.namespace, bound.name))
    if pod is None or not is_bound(pod.obj, own):
        why = f'node "{own}" requested token bound to a pod scheduled on a different node'
        raise forbidden_because(call.resource, call.info.name, why)
