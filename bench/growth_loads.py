"""The loads of the bench "growth". Each takes a size, and leaves the cluster as it found it."""

import asyncio
import json
import random
from collections.abc import Awaitable, Callable
from contextlib import aclosing, suppress
from functools import partial

from bench.programs import BenchFailed
from kube32.client.api import ApiClient, ApiError
from kube32.model.objects import Obj, name_of

SPACE = "default"
TIMEOUT_S = 600
Load = Callable[[ApiClient, int], Awaitable[None]]
_MAPS = f"/api/v1/namespaces/{SPACE}/configmaps"
_MERGE, _STRATEGIC = "merge-patch+json", "strategic-merge-patch+json"


def _keys(count: int, value: str | None, first: int = 0) -> Obj:
    """Keys in an order that is neither sorted nor the same for two values."""
    numbers = random.Random(value or "").sample(range(first, first + count), count)
    return {f"k{number:04}": value for number in numbers}


def _config_map(field: str, keys: Obj) -> Obj:
    obj: Obj = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "growth"}}
    (obj if field == "data" else obj["metadata"])[field] = keys
    return obj


async def _send(client: ApiClient, method: str, path: str, body: object, media: str = "json") -> None:
    headers, data = {"Content-Type": f"application/{media}"}, json.dumps(body, separators=",:").encode()
    async with await client.raw(method, path, headers=headers, body=data) as response:
        await client.check(response)
        await response.read()


async def _patch(field: str, media: str, client: ApiClient, count: int) -> None:
    """Creates a ConfigMap, changes every key, replaces half of the keys, and deletes it."""
    half = count // 2
    await _send(client, "POST", _MAPS, _config_map(field, _keys(count, "a")))
    for keys in (_keys(count, "b"), _keys(half, None) | _keys(half, "c", count)):
        await _send(client, "PATCH", f"{_MAPS}/growth", _config_map(field, keys), media)
    await client.delete("ConfigMap", "growth", SPACE)


async def _replace(client: ApiClient, count: int) -> None:
    await _send(client, "POST", _MAPS, _config_map("data", _keys(count, "a")))
    await _send(client, "PUT", f"{_MAPS}/growth", _config_map("data", _keys(count, "b")))
    await client.delete("ConfigMap", "growth", SPACE)


async def _json_patch(client: ApiClient, count: int) -> None:
    await _send(client, "POST", _MAPS, _config_map("data", _keys(count, "a")))
    operations = [{"op": "replace", "path": f"/data/{key}", "value": "b"} for key in _keys(count, "b")]
    await _send(client, "PATCH", f"{_MAPS}/growth", operations, "json-patch+json")
    await client.delete("ConfigMap", "growth", SPACE)


async def _apply(client: ApiClient, count: int) -> None:
    """One manager creates the keys and then replaces half of them; another takes them over."""
    half = count // 2
    for manager, keys in (
        ("a", _keys(count, "a")),
        ("a", _keys(count, "b", half)),
        ("b", _keys(count, "c", half)),
    ):
        path = f"{_MAPS}/growth?fieldManager={manager}&force=true"
        await _send(client, "PATCH", path, _config_map("data", keys), "apply-patch+yaml")
    await client.delete("ConfigMap", "growth", SPACE)


def _template(**spec: object) -> Obj:
    container = {"name": "main", "image": "wasm://counter"}
    return {
        "metadata": {"labels": {"app": "growth"}},
        "spec": {"containers": [container], "nodeSelector": {"kubernetes.io/hostname": "worker"}, **spec},
    }


async def _until(client: ApiClient, kind: str, count: int, counts: Callable[[Obj], bool]) -> None:
    """Waits for exactly `count` objects. It watches, since polling would add work that depends on the time."""
    found: dict[str, bool] = {}
    try:
        async with asyncio.timeout(TIMEOUT_S):
            while True:
                listed = await client.list(kind, SPACE)
                found = {name_of(obj): counts(obj) for obj in listed.items}
                if sum(found.values()) == count:
                    return
                watch = client.watch(kind, SPACE, resource_version=listed.resource_version)
                with suppress(ApiError):  # the board has dropped a watch that fell behind
                    async with aclosing(watch) as events:
                        async for change, obj in events:
                            if change != "BOOKMARK":
                                found[name_of(obj)] = change != "DELETED" and counts(obj)
                            if sum(found.values()) == count:
                                return
    except TimeoutError:
        raise BenchFailed(f"{sum(found.values())} {kind}s instead of {count} after {TIMEOUT_S} s") from None


def _is_running(pod: Obj) -> bool:
    return bool(pod["status"].get("phase") == "Running")


async def bare_pods(client: ApiClient, count: int) -> None:
    """Runs pods without a controller."""
    for number in range(count):
        pod = _template()
        pod["metadata"]["name"] = f"growth-{number}"
        await client.create("Pod", pod, SPACE)
    await _until(client, "Pod", count, _is_running)
    for number in range(count):
        await client.delete("Pod", f"growth-{number}", SPACE)
    await _until(client, "Pod", 0, bool)


async def _deployment(has_service: bool, client: ApiClient, count: int) -> None:
    labels = {"app": "growth"}
    if has_service:
        service = {"metadata": {"name": "growth"}, "spec": {"selector": labels, "ports": [{"port": 80}]}}
        await client.create("Service", service, SPACE)
    spec = {"replicas": count, "selector": {"matchLabels": labels}, "template": _template()}
    await client.create("Deployment", {"metadata": {"name": "growth"}, "spec": spec}, SPACE)
    await _until(client, "Deployment", 1, lambda obj: obj.get("status", {}).get("readyReplicas") == count)
    await client.delete("Deployment", "growth", SPACE)
    await _until(client, "Pod", 0, bool)
    if has_service:
        await client.delete("Service", "growth", SPACE)


# Each load with its smaller size. The larger one is near a limit of the board: 64 KiB per object, or 64 pods.
KEYS: dict[str, tuple[Load, int]] = {
    "keys with PUT": (_replace, 350),
    "keys with a merge patch": (partial(_patch, "data", _MERGE), 250),
    "keys with a JSON patch": (_json_patch, 100),
    "keys with server-side apply": (_apply, 120),
    "labels with a strategic patch": (partial(_patch, "labels", _STRATEGIC), 250),
    "annotations with a strategic patch": (partial(_patch, "annotations", _STRATEGIC), 250),
}
PODS: dict[str, tuple[Load, int]] = {
    "bare pods": (bare_pods, 5),
    "pods of a Deployment": (partial(_deployment, False), 5),
    "pods of a Deployment with a Service": (partial(_deployment, True), 5),
}
