"""Polls what is not worth one of a board's few watch slots: rules, programs, histories, exceptions and more."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import quote

import orjson

from kube32.client import rules
from kube32.client.api import ApiClient, ApiError
from kube32.client.exceptions import last_exceptions
from kube32.contract import NAMES
from kube32.model.objects import (
    Obj,
    annotation,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
)
from kube32.model.projects import (
    COMPONENT,
    LAYOUT_COMPONENT,
    LAYOUT_KEY,
    PAGE_COMPONENT,
    is_of_page,
    zone_of,
)
from kube32.model.rule_sets import LABEL
from kube32.page import history
from kube32.ui.facts import Item
from kube32.ui.feed import Feed

_TICK_S = 0.2
_HISTORY_S = 20
Lookup = Callable[[ApiClient, Feed, str], Awaitable[dict[str, Item]]]


async def follow(kind: str, client: ApiClient, feed: Feed, namespace: str) -> None:
    """Keeps the items of one of LOOKUPS while a page is open. Returns if the user may not read them."""
    _, interval_s = LOOKUPS[kind]
    while True:
        if not feed.has_readers:
            await asyncio.sleep(_TICK_S)
            continue
        try:
            await refresh(kind, client, feed, namespace)
        except ApiError as error:
            if error.code == HTTPStatus.FORBIDDEN:
                return
        except OSError:
            pass  # the page already shows that the cluster is not responding
        await asyncio.sleep(interval_s)


async def refresh(kind: str, client: ApiClient, feed: Feed, namespace: str) -> None:
    """Reads the items of one of LOOKUPS now. Raises ApiError or OSError."""
    lookup, _ = LOOKUPS[kind]
    async with feed.turns[kind]:
        feed.replace(kind, await lookup(client, feed, namespace))


async def _rule_sets(client: ApiClient, feed: Feed, namespace: str) -> dict[str, Item]:
    nodes = {(pod["namespace"], pod["name"]): pod["node"] for pod in feed.all("pod")}
    found = {}
    for summary in await rules.summaries(client, namespace):
        # The real Pod object has the module inline, which is too large to poll from a board.
        node = nodes.get(key_of(summary))
        pod = None if node is None else {"metadata": summary["metadata"], "spec": {"nodeName": node}}
        item = await rules.overview(client, summary, pod)
        found["/".join(key_of(summary))] = item | {
            "namespace": namespace_of(summary),
            "pod": name_of(summary),
            "zone": zone_of(summary),
            "project": labels_of(summary).get(NAMES.label_project, ""),
        }
    return found


async def _programs(client: ApiClient, feed: Feed, namespace: str) -> dict[str, Item]:
    """The workloads of projects."""
    bare = [pod for pod in feed.all("pod") if not pod["owner"] and LABEL not in pod["labels"]]
    objects = [{"kind": "Pod", "metadata": pod} for pod in bare]
    for kind in ("Deployment", "DaemonSet", "Job"):
        objects += (
            await client.list(kind, namespace, label_selector=NAMES.label_project, metadata_only=True)
        ).items
    return {
        f"{namespace_of(obj)}/{obj['kind']}/{name_of(obj)}": {
            "namespace": namespace_of(obj),
            "kind": obj["kind"],
            "name": name_of(obj),
            "project": project,
            "zone": zone_of(obj),
        }
        for obj in objects
        if (project := labels_of(obj).get(NAMES.label_project)) and not is_of_page(obj)
    }


async def _histories(client: ApiClient, feed: Feed, _: str) -> dict[str, Item]:
    """What the pages of projects have recorded. Each is read when its pod is new, and then every _HISTORY_S."""
    known, found = {item["uid"]: item for item in feed.all("history")}, {}
    for pod in feed.all("pod"):
        if not (pod["ready"] and is_of_page({"metadata": pod})):
            continue
        project, item = pod["labels"].get(NAMES.label_project, ""), known.get(pod["uid"])
        if item is None or time.monotonic() - item["readAt"] > _HISTORY_S:
            item = {"namespace": pod["namespace"], "name": project, "project": project, "uid": pod["uid"]}
            item |= {"readAt": time.monotonic(), "series": []}
            with suppress(ApiError, OSError):
                item |= (await history.read(client, {"metadata": pod})).item()
        found[f"{pod['namespace']}/{project}"] = item
    return found


async def _layouts(client: ApiClient, _: Feed, namespace: str) -> dict[str, Item]:
    """The order and settings of each project's rows. A page without settings still has the order of its Devices."""
    layouts: list[tuple[Obj, Item]] = []
    with suppress(ApiError):
        selector = f"{COMPONENT}={PAGE_COMPONENT}"
        for page in (
            await client.list("Deployment", namespace, label_selector=selector, metadata_only=True)
        ).items:
            layouts.append((page, {"order": (annotation(page, NAMES.ann_uses_devices) or "").split(",")}))
    selector = f"{COMPONENT}={LAYOUT_COMPONENT}"
    for stored in (await client.list("ConfigMap", namespace, label_selector=selector)).items:
        with suppress(orjson.JSONDecodeError):
            match orjson.loads((stored.get("data") or {}).get(LAYOUT_KEY, "")):
                case {"order": list(order), "settings": dict(settings)}:
                    layouts.append((stored, {"order": order, "settings": settings}))
    return {f"{namespace_of(obj)}/{labels_of(obj).get(NAMES.label_project)}": item for obj, item in layouts}


async def _exceptions(client: ApiClient, _: Feed, namespace: str) -> dict[str, Item]:
    return {"/".join(pod): item for pod, item in (await last_exceptions(client, namespace)).items()}


async def _services(client: ApiClient, feed: Feed, namespace: str) -> dict[str, Item]:
    """The Services that a browser can reach, with their selectors and URLs."""
    ingresses: list[Obj] = []
    with suppress(ApiError):
        ingresses = (await client.list("Ingress", namespace)).items
    host = next((node["address"] for node in feed.all("node") if node["ready"] and node["address"]), "")
    found = {}
    for service in (await client.list("Service", namespace)).items:
        urls = [url for ingress in ingresses for url in _ingress_urls(ingress, service)]
        ports = [port["nodePort"] for port in spec_of(service).get("ports") or [] if port.get("nodePort")]
        urls += [_url(host, port, "/") for port in ports if host]
        if urls and (selector := spec_of(service).get("selector")):
            item = {"namespace": namespace_of(service), "selector": selector, "urls": urls}
            found["/".join(key_of(service))] = item
    return found


def _ingress_urls(ingress: Obj, service: Obj) -> list[str]:
    listeners = (status_of(ingress).get("loadBalancer") or {}).get("ingress")
    if not listeners or namespace_of(ingress) != namespace_of(service):
        return []
    address = listeners[0].get("ip") or listeners[0].get("hostname", "")
    port = next((row["port"] for row in listeners[0].get("ports") or []), 80)
    routes = [(address, {"backend": spec_of(ingress).get("defaultBackend")})]
    for rule in spec_of(ingress).get("rules") or []:
        routes += [(rule.get("host") or address, path) for path in (rule.get("http") or {}).get("paths", [])]
    return [
        _url(host, port, route.get("path") or "/")
        for host, route in routes
        if "*" not in host and ((route["backend"] or {}).get("service") or {}).get("name") == name_of(service)
    ]


def _url(host: str, port: int, path: str) -> str:
    return f"http://{f'[{host}]' if ':' in host else host}{f':{port}' * (port != 80)}{quote(path, '/%')}"


async def _restores(client: ApiClient, _: Feed, namespace: str) -> dict[str, Item]:
    """Restores from a checkpoint. The same reason also stands for a pod that resumes on its own node."""
    return {
        "/".join(key_of(event)): {
            "namespace": namespace_of(event),
            "name": name_of(event),
            "pod": str((event.get("involvedObject") or {}).get("name", "")),
            "message": message,
            "created": str(event.get("lastTimestamp") or event["metadata"].get("creationTimestamp") or ""),
        }
        for event in (await client.list("Event", namespace, field_selector="reason=Restored")).items
        if " checkpoint " in (message := str(event.get("message")))
    }


LOOKUPS: dict[str, tuple[Lookup, float]] = {
    "rules": (_rule_sets, 2),
    "program": (_programs, 10),
    "layout": (_layouts, 5),
    "history": (_histories, 2),
    "exception": (_exceptions, 10),
    "service": (_services, 10),
    "restore": (_restores, 5),
}
"""The function and the interval in seconds for each kind of item."""
