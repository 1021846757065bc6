"""Handles POST .../topics/<topic>: sends an event to every subscribed pod in the namespace.

Implements `k32_publish`. Each node with subscribers gets the event at most
once, and events of one publisher arrive in order. If a node is unreachable, only its own pods miss the event,
and only the first event waits for it.
"""

import asyncio
from typing import Any
from urllib.parse import quote, urlencode

import orjson

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut, Request, Response
from kube32.api.rbac.authorizer import node_of
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, bad_request, not_found, timeout, too_large
from kube32.contract import K32S, NAMES, Limits, resource_of, text
from kube32.model.objects import name_of
from kube32.model.topics import topics_of
from kube32.store import Store

_ANSWER_BYTES = 4096


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Returns {"delivered": n}, the number of pods that got the event.

    With ?pod=NAME the event goes to that pod only. A 504 then means that the pod may or may not have got it. A
    publisher that retries only after 0 delivers the event at most once. With ?local=,A,B, a node says that it has
    served its channels and the pods A and B itself; with ?local=* all its pods. With ?viewers=1, a node publishes
    nothing, but asks for the topics of the namespace's event streams.
    """
    limits = cluster.limits
    topic = check_topic(info.name, limits)
    user = request.user
    assert user is not None
    origin = node_of(user) or ""
    if origin and request.q("viewers"):
        cluster._viewed.announce(info.namespace, origin)
        return Response(200, orjson.dumps({"delivered": 0}))
    if cluster.store.get(resource_of("Namespace").object_key("", info.namespace)) is None:
        raise not_found(resource_of("Namespace"), info.namespace)
    only = request.q("pod")
    payload = await _payload(request, limits)
    publisher = request.q("publisher")
    if cluster.mqtt and not only and cluster.mqtt.takes(info.namespace, topic, payload, origin, publisher):
        return Response(200, orjson.dumps({"delivered": 0}))
    if only:
        targets = [(_node_of_pod(cluster.store, info.namespace, only), only)]
    else:
        hearers = cluster._subscribers.of(info.namespace, topic)
        viewing = cluster._viewed.nodes(info.namespace, topic)
        targets = _targets(cluster.store, hearers, viewing, topic, origin, request.q("local"))
    if topic.startswith(NAMES.device_topic_prefix):
        cluster.device_event(info.namespace, topic.removeprefix(NAMES.device_topic_prefix), payload)
    if not targets:
        return Response(200, orjson.dumps({"delivered": 0}))
    path = f"/events/{quote(info.namespace, safe='')}/{quote(topic, safe='')}"
    counts = await asyncio.gather(
        *(
            deliver(cluster, user.name, node, path, urlencode({"pod": pod}) if pod else "", payload)
            for node, pod in targets
            if node
        )
    )
    if only and None in counts:
        raise timeout(text.answers.topic_unknown(pod=only))
    return Response(200, orjson.dumps({"delivered": sum(count or 0 for count in counts)}))


def check_topic(topic: str, limits: Limits) -> str:
    """Returns the topic. Raises ApiFailure 400 if it is invalid."""
    if not 1 <= len(topic.encode()) <= limits.pod_topic_bytes or topic in (".", ".."):
        raise bad_request(text.answers.topic_invalid(limit=limits.pod_topic_bytes))
    return topic


async def _payload(request: Request, limits: Limits) -> bytes:
    limit = limits.pod_payload_bytes
    try:
        return await request.body(limit)
    except ApiFailure as failure:
        if failure.code != 413:
            raise
        raise too_large(limit, text.answers.payload_too_large(limit=limit)) from None


def _targets(
    store: Store, hearers: list[dict[str, Any]], viewing: list[str], topic: str, origin: str, local: str
) -> list[tuple[str, str]]:
    """Returns ready nodes, each with "" for all its pods or with the name of one.

    A pod may have migrated to or from the node `origin` since that served the pods in `local`. On the nodes
    that this concerns, the remaining subscribers get the event one by one. `viewing` are the nodes with viewers.
    """
    pods = [(node, pod) for pod in hearers if (node := _live_node(pod))]
    served = {name_of(pod) for node, pod in pods if node == origin} if local == "*" else set(local.split(","))
    by_pod = {origin, *(node for node, pod in pods if name_of(pod) in served)} if local else set()
    targets: dict[tuple[str, str], None] = {}
    for node, pod in pods:
        if node not in by_pod:
            targets[node, ""] = None
        elif name_of(pod) not in served and topic in topics_of(pod["metadata"].get("annotations") or {}):
            targets[node, name_of(pod)] = None
    for node in viewing:
        if not (local and node == origin):
            targets[node, NAMES.viewers_pod if node in by_pod else ""] = None
    return [target for target in targets if is_ready(store, target[0])]


def is_ready(store: Store, node: str) -> bool:
    """Whether the node exists and is not known to be unreachable."""
    entry = store.get(resource_of("Node").object_key("", node))
    if entry is None:
        return False
    conditions = (entry.obj.get("status") or {}).get("conditions") or []
    ready = [c.get("status") for c in conditions if c.get("type") == "Ready"]
    return not ready or ready[0] == "True"


def _live_node(pod: dict[str, Any]) -> str:
    """Returns the node of a pod, or "" if the pod has ended. A pod that is being restored can receive events."""
    ended = (pod.get("status") or {}).get("phase") in ("Succeeded", "Failed")
    return "" if ended else str((pod.get("spec") or {}).get("nodeName") or "")


def _node_of_pod(store: Store, namespace: str, name: str) -> str:
    entry = store.get(resource_of("Pod").object_key(namespace, name))
    if entry is None:
        raise not_found(resource_of("Pod"), name)
    return _live_node(entry.obj)


async def deliver(
    cluster: Cluster, publisher: str, node: str, path: str, query: str, payload: bytes
) -> int | None:
    """Sends one event to one kubelet, after earlier events of the same publisher.

    Returns the number of pods that got the event, or None if that is unknown because the kubelet did not
    answer. The time limit includes waiting for earlier events. Events to a dead node therefore time out
    together, and for a while afterwards no events are sent to it.
    """
    if cluster.kubelets.is_resting(node):
        return 0
    try:
        async with (
            asyncio.timeout(cluster.limits.topic_delivery_ms / 1000),
            cluster.kubelets.lane(publisher, node),
        ):
            headers = {"Content-Type": K32S.content_type}
            stream = await cluster.kubelets.request(
                node, "POST", path, query=query, headers=headers, body=payload
            )
            answer = orjson.loads(await stream.read(_ANSWER_BYTES))
            return int(answer["delivered"]) if stream.status == 200 else 0
    except TimeoutError:
        cluster.kubelets.rest(node)
        return None
    except ApiFailure as failure:
        return 0 if NAMES.header_not_delivered in failure.headers else None
    except BodyCut, orjson.JSONDecodeError, TypeError, KeyError, ValueError:
        return None
