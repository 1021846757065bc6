"""Handles pods/log: checks the parameters like Kubernetes and streams the log from the pod's kubelet.

A log with `follow` counts against the limit for streams, like a watch, and goes on when the pod moves.
"""

from typing import Any
from urllib.parse import urlencode

import orjson

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut, Request, Response
from kube32.api.nodes.kubelets import KubeletStream
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, bad_request, method_not_allowed, not_found, too_many_requests
from kube32.api.subresources.followed_log import FollowedLog
from kube32.contract import KUBELET, resource_of, text
from kube32.formats.times import unix_ns
from kube32.store import TooManyStreams

_FLAGS = ("follow", "timestamps", "previous")
_LEAST = {"tailLines": 0, "sinceSeconds": 1, "limitBytes": 1}
_TRUE = ("true", "1", "True", "TRUE", "t", "T")
_FALSE = ("false", "0", "False", "FALSE", "f", "F")
_LARGEST = 2**63 - 1
_ERROR_BYTES = 16384


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Returns the log of one container as text/plain.

    Raises ApiFailure 400 for invalid parameters or a container that has not started, 404 if the pod does not
    exist, 429 if too many streams are open.
    """
    if info.verb != "get":
        raise method_not_allowed()
    resource = resource_of("Pod")
    entry = cluster.store.get(resource.object_key(info.namespace, info.name))
    if entry is None:
        raise not_found(resource, info.name)
    query = log_query(request)
    container = choose_container(entry.obj, request.q("container"))
    follow = "follow" in query

    async def open_log(pod: dict[str, Any], asked: dict[str, str]) -> KubeletStream:
        return await _open(cluster, pod, container, asked)

    try:
        release = cluster.hub.take_stream() if follow else _nothing
    except TooManyStreams as error:
        raise too_many_requests(str(error), cluster.limits.watch_retry_after_s) from None
    try:
        stream = await open_log(entry.obj, query)
    except BaseException:
        release()
        raise
    if follow and not query.keys() & {"previous", "containerID"}:
        log = FollowedLog(cluster.store, entry, query, stream, open_log, cluster.limits, release)
        return Response(200, log, {}, "text/plain; charset=utf-8")
    stream.on_close = release
    return Response(200, stream, {}, "text/plain; charset=utf-8")


async def _open(
    cluster: Cluster, pod: dict[str, Any], container: str, query: dict[str, str]
) -> KubeletStream:
    """Asks the pod's kubelet. Raises ApiFailure if there is no such log."""
    meta = pod["metadata"]
    check_started(pod, container, previous="previous" in query)
    node = (pod.get("spec") or {}).get("nodeName")
    if not node:
        raise bad_request(text.answers.log_unassigned(pod=meta["name"]))
    stream = await cluster.kubelets.request(
        node,
        "GET",
        KUBELET["containerLogs"].path(meta["namespace"], meta["name"], container),
        query=urlencode(query),
        endless="follow" in query,
    )
    if stream.status != 200:
        raise await _refused(stream)
    return stream


def _nothing() -> None:
    return None


def log_query(request: Request) -> dict[str, str]:
    """Checks the parameters and returns the query for the kubelet. Raises ApiFailure 400."""
    query: dict[str, str] = {}
    for name in _FLAGS:
        if name not in request.query:
            continue
        value = request.q(name)
        if value in _TRUE or value == "":
            query[name] = "true"
        elif value not in _FALSE:
            raise _bad_parameter(name, value, "true or false")
    for name, least in _LEAST.items():
        if value := request.q(name):
            if not value.isascii() or not value.isdigit() or not least <= int(value[:20]) <= _LARGEST:
                raise _bad_parameter(name, value, f"a whole number of at least {least}")
            query[name] = str(int(value))
    if since := request.q("sinceTime"):
        if unix_ns(since) is None:
            raise _bad_parameter("sinceTime", since, "a time such as 2026-01-31T12:00:00Z")
        query["sinceTime"] = since
    if run := request.q("containerID"):
        query["containerID"] = run
    if "sinceTime" in query and "sinceSeconds" in query:
        raise bad_request(text.answers.log_since_both())
    return query


def choose_container(pod: dict[str, Any], asked: str) -> str:
    """Returns the requested container, or the only one if none was requested. Raises ApiFailure 400."""
    spec = pod.get("spec") or {}
    name = pod["metadata"]["name"]
    names = [row["name"] for row in spec.get("containers") or []]
    initial = [row["name"] for row in spec.get("initContainers") or []]
    if asked:
        if asked not in (*names, *initial):
            raise bad_request(text.answers.log_container(container=asked, pod=name))
        return asked
    if len(names) != 1:
        raise bad_request(text.answers.log_choose(pod=name, containers=" ".join(names)))
    return str(names[0])


def check_started(pod: dict[str, Any], container: str, *, previous: bool) -> None:
    """Raises ApiFailure 400 if the container has never run, or with `previous`, has never been restarted."""
    name = pod["metadata"]["name"]
    status = pod.get("status") or {}
    rows = [*(status.get("containerStatuses") or []), *(status.get("initContainerStatuses") or [])]
    row: dict[str, Any] = next((r for r in rows if r.get("name") == container), {})
    ran_before = bool((row.get("lastState") or {}).get("terminated"))
    if previous:
        if not ran_before:
            raise bad_request(text.answers.log_previous(container=container, pod=name))
        return
    state = row.get("state") or {}
    if ran_before or "running" in state or "terminated" in state:
        return
    if not row and status.get("phase") not in (None, "", "Pending"):
        return
    if not (pod.get("spec") or {}).get("nodeName"):
        return
    reason = (state.get("waiting") or {}).get("reason") or text.reasons.container_creating()
    if reason == text.reasons.image_backoff():
        reason = text.answers.log_pull_backoff()
    elif reason == text.reasons.image_pull():
        reason = text.answers.log_pull_failed()
    raise bad_request(text.answers.log_waiting(container=container, pod=name, reason=reason))


async def _refused(stream: KubeletStream) -> ApiFailure:
    """Converts an error response of the kubelet to an ApiFailure."""
    try:
        body = await stream.read(_ERROR_BYTES)
        message = orjson.loads(body)["message"]
    except BodyCut, orjson.JSONDecodeError, TypeError, KeyError:
        message = text.workloads.kubelet_status(status=stream.status)
    return ApiFailure(stream.status if stream.status >= 400 else 502, str(message))


def _bad_parameter(name: str, value: str, rule: str) -> ApiFailure:
    return bad_request(text.answers.log_parameter(name=name, value=value, rule=rule))
