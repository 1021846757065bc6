"""A kubelet with the real engine and real TLS, on a stand-in for the control plane (the peer, not under
test).
"""

import asyncio
import copy
import hashlib
import itertools
import json
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import aiohttp
import pytest
from multidict import CIMultiDict
from tests.patience import PATIENCE_S
from tests.unit.kubelet.tools import COUNTER, condition, merge, status, until, wasm
from yarl import URL

from kube32.api.identity.credentials import Credentials
from kube32.client.api import ApiClient
from kube32.client.transport import ClientResponse, Transport, TransportError
from kube32.contract import LIMITS, NAMES, Limits
from kube32.kubelet.kubelet import Kubelet
from kube32.kubelet.node.status import NodeOptions
from kube32.kubelet.state.node_services import CallService
from kube32.wasm import Engine

Obj = dict[str, Any]
INLINE = "wasm://inline/main"

_PLURALS = {
    "pods": "Pod",
    "nodes": "Node",
    "leases": "Lease",
    "configmaps": "ConfigMap",
    "secrets": "Secret",
    "events": "Event",
    "modules": "Module",
    "checkpoints": "Checkpoint",
    "persistentvolumeclaims": "PersistentVolumeClaim",
}


class Answer(ClientResponse):
    """An answer in memory; `stream` for a watch."""

    def __init__(self, status: int, body: bytes = b"", stream: AsyncIterator[bytes] | None = None) -> None:
        self.status = status
        self.headers = CIMultiDict({"Content-Length": str(len(body))} if stream is None else {})
        self._body = body
        self._stream = stream

    async def read(self) -> bytes:
        return self._body

    async def chunks(self) -> AsyncIterator[bytes]:
        if self._stream is not None:
            async for chunk in self._stream:
                yield chunk
            return
        for start in range(0, len(self._body), 1000):
            yield self._body[start : start + 1000]

    async def close(self) -> None:
        if self._stream is not None:
            await self._stream.aclose()  # type: ignore[attr-defined]


class Cluster(Transport):
    """Objects by kind and (namespace, name), watches of pods, data of modules and checkpoints. Runs on one
    loop.
    """

    def __init__(self) -> None:
        self.objects: dict[str, dict[tuple[str, str], Obj]] = {kind: {} for kind in _PLURALS.values()}
        self.data: dict[tuple[str, str], bytes] = {}
        self.published: list[tuple[str, str, bytes, str]] = []
        self.requests: list[tuple[str, str]] = []
        self.tokens = 0
        self.cut = False
        self.cut_leases = False
        self._scripts: dict[tuple[str, str], list[int | str]] = {}
        self.on_publish: Callable[[str, str, bytes, str], int] = lambda *_: 0
        self._revision = 0
        self._watchers: set[asyncio.Queue[bytes]] = set()
        self._history: list[tuple[int, bytes]] = []
        self._loop = asyncio.get_running_loop()

    # --- what tests do ---

    def put(self, kind: str, obj: Obj, namespace: str = "") -> Obj:
        meta = obj["metadata"]
        key = (namespace, meta["name"])
        old = self.objects[kind].get(key)
        self._revision += 1
        meta["resourceVersion"] = str(self._revision)
        meta.setdefault("uid", f"uid-{self._revision}")
        if namespace:
            meta["namespace"] = namespace
        self.objects[kind][key] = obj
        if kind == "Pod":
            same = old is not None and old["spec"].get("nodeName") == obj["spec"].get("nodeName")
            if old is not None and not same:
                self._tell(
                    "DELETED",
                    {**old, "metadata": {**old["metadata"], "resourceVersion": str(self._revision)}},
                )
            self._tell("MODIFIED" if same else "ADDED", obj)
        return obj

    def module(self, name: str, wasm: bytes) -> None:
        """A Module with its data."""
        self.put("Module", {"apiVersion": "kube32.io/v1", "kind": "Module", "metadata": {"name": name}})
        self.data["Module", name] = wasm

    def remove(self, kind: str, name: str, namespace: str = "") -> None:
        old = self.objects[kind].pop((namespace, name))
        self._revision += 1
        if kind == "Pod":
            self._tell(
                "DELETED", {**old, "metadata": {**old["metadata"], "resourceVersion": str(self._revision)}}
            )

    def pod(self, name: str) -> Obj:
        return self.objects["Pod"]["default", name]

    def events(self, reason: str) -> list[Obj]:
        return [e for e in self.objects["Event"].values() if e["reason"] == reason]

    def replace_pod(self, name: str, node: str, **annotations: str | None) -> Obj:
        """The one-write replacement."""
        pod = copy.deepcopy(self.pod(name))
        del pod["metadata"]["uid"]
        pod["spec"]["nodeName"] = node
        pod["status"] = {"phase": "Pending"}
        return self.put("Pod", merge(pod, {"metadata": {"annotations": annotations}}), "default")

    def _tell(self, kind: str, pod: Obj) -> None:
        line = json.dumps({"type": kind, "object": pod}).encode() + b"\n"
        self._history.append((self._revision, line))
        for queue in self._watchers:
            queue.put_nowait(line)

    def silence(self) -> None:
        """Watches that are open tell nothing more."""
        self._watchers.clear()

    def script(self, method: str, path: str, *answers: int | str) -> list[int | str]:
        """What becomes of the next requests: a code refuses one, "none" loses it, "lost" its answer, "made" is as ever.

        Returns what is still to come.
        """
        self._scripts[method, path] = list(answers)
        return self._scripts[method, path]

    # --- what the kubelet does ---

    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, str] | Sequence[tuple[str, str]] | None = None,
        headers: Mapping[str, str] | None = None,
        body: Any = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        if asyncio.get_running_loop() is not self._loop:
            call = self._send(method, path, dict(query or {}), body)
            return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(call, self._loop))
        return await self._send(method, path, dict(query or {}), body)

    async def _send(
        self, method: str, path: str, query: dict[str, str], body: bytes | None
    ) -> ClientResponse:
        parts = [unquote(p) for p in path.strip("/").split("/")]
        parts = parts[2:] if parts[0] == "api" else parts[3:]
        namespace = ""
        if parts[0] == "namespaces" and len(parts) > 2:
            namespace, parts = parts[1], parts[2:]
        self.requests.append((method, "/".join(parts)))
        if self.cut or (self.cut_leases and parts[0] == "leases"):
            raise TransportError("cut off")
        script = self._scripts.get((method, "/".join(parts)))
        planned = script.pop(0) if script else "made"
        if planned == "none":
            raise TransportError("no answer")
        if isinstance(planned, int):
            return self._failure(planned, HTTPStatus(planned).phrase)
        if planned == "lost":
            self._answer(method, parts, namespace, query, body)
            raise TransportError("the answer is lost")
        return self._answer(method, parts, namespace, query, body)

    def _answer(
        self, method: str, parts: list[str], namespace: str, query: dict[str, str], body: bytes | None
    ) -> ClientResponse:
        if parts[0] == "topics":
            self.published.append((namespace, parts[1], body or b"", query.get("pod", "")))
            taken = self.on_publish(namespace, parts[1], body or b"", query.get("pod", ""))
            return self._json(201, {"delivered": taken})
        if parts[0] == "serviceaccounts":
            self.tokens += 1
            return self._json(201, {"status": {"token": f"token-{self.tokens}"}})
        return self._object(method, _PLURALS[parts[0]], namespace, parts[1:], query, body)

    def _object(
        self,
        method: str,
        kind: str,
        namespace: str,
        rest: list[str],
        query: dict[str, str],
        body: bytes | None,
    ) -> ClientResponse:
        objects = self.objects[kind]
        if not rest:
            if method == "POST":
                obj = json.loads(body or b"{}")
                if (namespace, obj["metadata"]["name"]) in objects:
                    return self._failure(409, "AlreadyExists")
                return self._json(201, self.put(kind, obj, namespace))
            return self._collection(kind, query)
        name, subresource = rest[0], rest[1] if len(rest) > 1 else ""
        if subresource == "data":
            key = name if kind == "Checkpoint" else query.get("digest") or name
            found = self.data.get((kind, key))
            return self._failure(404, "NotFound") if found is None else Answer(200, found)
        old = objects.get((namespace, name))
        if old is None:
            return self._failure(404, "NotFound")
        if method == "GET":
            return self._json(200, old)
        if method == "DELETE":
            wanted = json.loads(body or b"{}").get("preconditions", {}).get("uid")
            if wanted not in (None, old["metadata"]["uid"]):
                return self._failure(409, "Conflict")
            self.remove(kind, name, namespace)
            return self._json(200, old)
        patch = json.loads(body or b"{}")
        if method == "PUT":
            return self._json(
                200,
                self.put(kind, {**patch, "metadata": {**old["metadata"], **patch["metadata"]}}, namespace),
            )
        for name in ("uid", "resourceVersion"):
            if patch.get("metadata", {}).get(name) not in (None, old["metadata"][name]):
                return self._failure(409, "Conflict")
        if subresource == "status":
            patch = {"status": patch["status"]}
        return self._json(200, self.put(kind, merge(copy.deepcopy(old), patch), namespace))

    def _collection(self, kind: str, query: dict[str, str]) -> ClientResponse:
        node = query.get("fieldSelector", "").removeprefix("spec.nodeName=")
        if not query.get("watch"):
            items = [o for o in self.objects[kind].values() if o["spec"].get("nodeName") == node]
            return self._json(200, {"items": items, "metadata": {"resourceVersion": str(self._revision)}})
        queue: asyncio.Queue[bytes] = asyncio.Queue()
        self._watchers.add(queue)
        since = int(query.get("resourceVersion") or self._revision)
        for revision, line in self._history:
            if revision > since:
                queue.put_nowait(line)

        async def stream() -> AsyncIterator[bytes]:
            try:
                while True:
                    line = await queue.get()
                    if json.loads(line)["object"]["spec"].get("nodeName") == node:
                        yield line
            finally:
                self._watchers.discard(queue)

        return Answer(200, stream=stream())

    @staticmethod
    def _json(status: int, body: Obj) -> Answer:
        return Answer(status, json.dumps(body).encode())

    def _failure(self, code: int, reason: str) -> Answer:
        return self._json(code, {"kind": "Status", "code": code, "reason": reason, "message": reason})

    async def close(self) -> None:
        pass


@dataclass
class Reply:
    """What an endpoint answered."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)


class Node:
    """A kubelet and a client with the API server's certificate."""

    def __init__(self, kubelet: Kubelet, http: aiohttp.ClientSession) -> None:
        self.kubelet = kubelet
        self.http = http

    @property
    def url(self) -> str:
        return f"https://127.0.0.1:{self.kubelet.port}"

    async def request(self, method: str, path: str, **options: Any) -> Reply:
        async with self.http.request(method, URL(self.url + path, encoded=True), **options) as response:
            return Reply(response.status, response.headers, await response.read())

    async def get(self, path: str, **options: Any) -> Reply:
        return await self.request("GET", path, **options)

    async def ask(self, pod: str, path: str = "/") -> Reply:
        return await self.get(f"/proxy/default/{pod}{path}")

    async def checkpoint(self, pod: str, query: str = "") -> Reply:
        return await self.request("POST", f"/checkpoint/default/{pod}/main{query}")

    async def thaw(self, pod: str) -> Reply:
        return await self.request("POST", f"/thaw/default/{pod}/main")


class Bench:
    """A cluster with kubelets, and pods made in a line."""

    def __init__(
        self, cluster: Cluster, limits: Limits, credentials: Credentials, engine: Engine, directory: Path
    ) -> None:
        self.cluster = cluster
        self.limits = limits.replace(interp_mops_ms=1)
        self.nodes: dict[str, Node] = {}
        self._security = credentials
        self._engine = engine
        self._directory = directory
        self._numbers = itertools.count()

    async def node(self, name: str = "one", call_service: CallService | None = None, **options: Any) -> Node:
        """A kubelet that is ready. `call_service` answers what its pods ask Services."""
        wanted = NodeOptions(**{"memory_bytes": 1 << 30, "cpu_millis": 2000, "pods": 110, **options})
        kubelet = Kubelet(
            name=name,
            client=ApiClient(self.cluster),
            lease_transport=lambda: self.cluster,
            engine=self._engine,
            limits=self.limits,
            data_dir=self._directory / name,
            credentials=self._security.local_node_credentials(name),
            host="127.0.0.1",
            port=0,
            options=wanted,
        )
        kubelet.call_service = call_service
        await kubelet.start()
        connector = aiohttp.TCPConnector(ssl=self.client_context())
        self.nodes[name] = Node(kubelet, aiohttp.ClientSession(connector=connector))
        await asyncio.wait_for(kubelet.ready.wait(), PATIENCE_S)
        return self.nodes[name]

    def client_context(self):
        """Has the API server's certificate. It checks no name, because tests reach a kubelet by its address."""
        context = self._security.kubelet_client_ssl_context()
        context.check_hostname = False
        return context

    async def stop(self, name: str) -> None:
        """Ends a kubelet's process life."""
        node = self.nodes.pop(name)
        await node.http.close()
        await node.kubelet.stop()

    def pod(self, name: str, wat: str | bytes = COUNTER, node: str = "one", **fields: Any) -> Obj:
        """A pod with an inline module, bound to a node; `fields` are annotations, spec, container."""
        binary = wat if isinstance(wat, bytes) else wasm(wat)
        digest = hashlib.sha256(binary).hexdigest()
        self.cluster.data["Module", digest] = binary
        annotations = {
            NAMES.ann_wasm_base64: f"sha256:{digest}",
            NAMES.ann_wasm_sha256: digest,
            **fields.get("annotations", {}),
        }
        asks = {"capabilities": {"add": ["CHANNEL_IPC"]}}
        container = {"name": "main", "image": INLINE, "securityContext": asks}
        container |= fields.get("container", {})
        return self.cluster.put(
            "Pod",
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"name": name, "annotations": annotations, "labels": fields.get("labels", {})},
                "spec": {"nodeName": node, "containers": [container], **fields.get("spec", {})},
                "status": {"phase": "Pending"},
            },
            "default",
        )

    async def running(self, name: str, wat: str | bytes = COUNTER, node: str = "one", **fields: Any) -> Obj:
        """A pod that runs and is Ready."""
        self.pod(name, wat, node, **fields)
        await self.until_ready(name)
        return self.cluster.pod(name)

    async def until_ready(self, name: str) -> None:
        await until(lambda: condition(self.cluster.pod(name), "Ready").get("status") == "True")
        # A restored pod serves once its node has the answer to this status.
        node = self.nodes.get(self.cluster.pod(name)["spec"]["nodeName"])
        worker = None if node is None else node.kubelet.registry.worker("default", name)
        await until(lambda: worker is None or not worker.restoring)

    async def until_waiting(self, name: str, reason: str) -> Obj:
        def waits() -> Obj | None:
            state = status(self.cluster.pod(name)).get("state", {}).get("waiting", {})
            return state if state.get("reason") == reason else None

        found: Obj = await until(waits)
        return found

    async def until_phase(self, name: str, phase: str) -> Obj:
        await until(lambda: self.cluster.pod(name)["status"].get("phase") == phase)
        return self.cluster.pod(name)


@pytest.fixture(scope="session")
def engine() -> Iterator[Engine]:
    """One engine for all tests."""
    engine = Engine(LIMITS)
    yield engine
    engine.close()


@pytest.fixture(scope="session")
def credentials(tmp_path_factory: pytest.TempPathFactory) -> Credentials:
    """A cluster CA with its certificates."""
    return Credentials.create(tmp_path_factory.mktemp("pki"), LIMITS, advertise=[])


@pytest.fixture
def limits() -> Limits:
    """Limits of the simulator; a module may override them."""
    return LIMITS


@pytest.fixture
async def bench(
    limits: Limits, engine: Engine, credentials: Credentials, tmp_path: Path
) -> AsyncIterator[Bench]:
    """A cluster without kubelets."""
    bench = Bench(Cluster(), limits, credentials, engine, tmp_path)
    yield bench
    for name in list(bench.nodes):
        await bench.stop(name)
