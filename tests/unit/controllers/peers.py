"""Peers of the controllers: kubelets that follow a script, behind the real API server. They run no pods."""

import asyncio
import hashlib
import itertools
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from typing import Any

import orjson
from multidict import CIMultiDict
from tests.support.waiting import until, until_changed

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut
from kube32.api.identity.credentials import Credentials
from kube32.api.server import ApiServer
from kube32.api.status import ApiFailure
from kube32.client.api import ApiClient
from kube32.client.informer import Informer
from kube32.client.transport import ClientResponse
from kube32.contract import LIMITS, NAMES, Limits
from kube32.controllers.manager import Controllers
from kube32.formats.k32s import Snapshot, encode
from kube32.model import state_records
from kube32.sim.inprocess import InProcessTransport
from kube32.store import Store

Obj = dict[str, Any]
# The smallest module that is a request pod: a memory, and k32_handle.
WASM = bytes.fromhex(
    "0061736d0100000001060160027f7f00030201000503010001071702066d656d6f727902000a6b33325f68616e646c6500000a040102000b"
)
_LEASE_S = 5
DIGEST = hashlib.sha256(WASM).hexdigest()


def snapshot_bytes() -> bytes:
    """A snapshot of a pod of WASM."""
    memory = bytes(range(256)) * 4
    return encode(Snapshot(hashlib.sha256(WASM).digest(), len(memory), 1, 1234, 0, memory, [], [], [], []))


class Stream:
    """An answer of a scripted kubelet, as the connector gives it. `cut` breaks it off after so many bytes."""

    def __init__(self, status: int, body: bytes, cut: int | None = None) -> None:
        self.status = status
        self.headers = CIMultiDict(
            {"Content-Length": str(len(body)), "Content-Type": "application/octet-stream"}
        )
        self._chunks = self._run(body, cut)

    async def _run(self, body: bytes, cut: int | None) -> AsyncIterator[bytes]:
        yield body[:cut]
        if cut is not None:
            raise BodyCut("it closed the connection")

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self._chunks

    async def aclose(self) -> None:
        """Nothing to close."""


class ScriptedNode:
    """What one node's kubelet does: `on_checkpoint` gives its answer, `on_pod` the status of a bound pod."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.on_checkpoint: Callable[[], Stream] = lambda: Stream(200, snapshot_bytes())
        self.on_pod: Callable[[Obj], Obj | None] = lambda pod: running(pod)
        self.frozen: set[str] = set()
        self.calls: list[str] = []
        self.reachable = True
        self.preload_status = 200
        # Responses by endpoint: capacity, footprint, stats. The others of these are 404.
        self.reports: dict[str, Obj] = {}
        self.saved_states: dict[str, state_records.StateRecord] = {}
        self.states_status = 200
        self.node_ports: Obj = {}
        self.on_routes: Callable[[Obj], Any] | None = None
        self.before_answer: Callable[[], Any] | None = None


def running(pod: Obj, **changes: Any) -> Obj:
    """The status of a pod whose containers run."""
    statuses = [
        {
            "name": c["name"],
            "image": c["image"],
            "imageID": f"wasm-sha256:{DIGEST}",
            "containerID": f"wasm://{pod['metadata']['uid']}/{c['name']}/0",
            "ready": True,
            "restartCount": 0,
            "state": {"running": {"startedAt": "2026-01-01T00:00:00Z"}},
        }
        for c in pod["spec"]["containers"]
    ]
    ready = [{"type": "Ready", "status": "True"}]
    return {"phase": "Running", "containerStatuses": statuses, "conditions": ready, **changes}


def restore_error(pod: Obj, cause: str = "no", reason: str = "InvalidSnapshot") -> Obj:
    """The status of a pod that could not be restored."""
    terminated = {
        "reason": "RestoreError",
        "exitCode": 128,
        "message": f"cannot restore the snapshot: {cause}",
    }
    condition = {"type": "PodReadyToStartContainers", "status": "False", "reason": reason}
    status = running(pod, phase="Failed", conditions=[condition])
    status["containerStatuses"][0]["state"] = {"terminated": terminated}
    del status["containerStatuses"][0]["containerID"]
    return status


def no_memory(pod: Obj) -> Obj:
    """The status of a pod that waits for memory of its node."""
    waiting = {"reason": "OutOfmemory", "message": "the node has 0 bytes of memory left for pods"}
    status = running(pod, phase="Pending", conditions=[])
    status["containerStatuses"][0]["state"] = {"waiting": waiting}
    del status["containerStatuses"][0]["containerID"]
    return status


class ScriptedKubelets:
    """Stands where the API server's connector to kubelets stands."""

    def __init__(self) -> None:
        self.nodes: dict[str, ScriptedNode] = {}
        self.removed_claims: list[tuple[str, str]] = []

    async def request(self, node: str, method: str, path: str, *, query: str = "", **others: Any) -> Stream:
        """A checkpoint, a thaw, or a route table."""
        path, _, inline = path.partition("?")
        query = query or inline
        if node not in self.nodes:
            raise ApiFailure(404, f'nodes "{node}" not found', reason="NotFound")
        if path == "/routes":
            take = self.nodes[node].on_routes
            if take is not None:
                await take(orjson.loads(b"".join([piece async for piece in others["body"]])))
            return json_answer(200, nodePorts=self.nodes[node].node_ports)
        if path.startswith("/claims/") and self.nodes[node].reachable:
            self.removed_claims.append((node, path.removeprefix("/claims/")))
            return json_answer(200)
        peer = self.nodes[node]
        if (endpoint := path.split("/")[1]) in ("capacity", "footprint", "stats"):
            return json_answer(200 if endpoint in peer.reports else 404, **peer.reports.get(endpoint, {}))
        peer.calls.append(f"{path.split('/')[1]}?{query}" if query else path.split("/")[1])
        if not peer.reachable:
            raise ApiFailure(503, f"node {node} cannot be reached", reason="ServiceUnavailable")
        if peer.before_answer is not None:
            await peer.before_answer()
        if path == "/savedStates":
            if method == "PUT" and peer.states_status == 200:
                record = state_records.parse(b"".join([piece async for piece in others["body"]]))
                peer.saved_states[record.workload.path] = record
            return Stream(peer.states_status, state_records.join(list(peer.saved_states.values())))
        if path == "/preload":
            return json_answer(peer.preload_status)
        action, namespace, pod, _container = path.removeprefix("/").split("/")
        if action == "thaw":
            found = f"{namespace}/{pod}" in peer.frozen
            peer.frozen.discard(f"{namespace}/{pod}")
            return Stream(200 if found else 404, b'{"thawed":true}' if found else b'{"reason":"NotFound"}')
        answer = peer.on_checkpoint()
        if answer.status == 200 and "leave=frozen" in query:
            peer.frozen.add(f"{namespace}/{pod}")
        return answer

    async def close(self) -> None:
        """Nothing to close."""


class Intercepted(InProcessTransport):
    """The controllers' transport; a test may do something right before a request goes out."""

    before: Callable[[str, str], Awaitable[None]] | None = None

    async def send(self, method: str, path: str, **options: Any) -> ClientResponse:
        """As Transport.send."""
        if self.before is not None:
            await self.before(method, path)
        return await super().send(method, path, **options)


class Cell:
    """One cluster: API server, scripted nodes that report on their pods, and an admin's client."""

    def __init__(self, server: ApiServer, kubelets: ScriptedKubelets) -> None:
        self.server = server
        self.kubelets = kubelets
        self._connect()
        self._controllers: list[Controllers] = []
        self._reports: set[asyncio.Task[None]] = set()
        self.pods = Informer(self.client, "Pod")
        self.checkpoints = Informer(self.client, "Checkpoint")
        self._changed = asyncio.Event()
        self.history: list[tuple[str, Obj]] = []
        # Nodes that have died: their Leases are not renewed any more.
        self.silent: set[str] = set()
        self._watches: list[asyncio.Task[None]] = []

    def _connect(self) -> None:
        server, loop = self.server, asyncio.get_running_loop()
        self.client = ApiClient(InProcessTransport(server, server.cluster.credentials.admin_token, loop))
        self.transport = Intercepted(server, server.cluster.credentials.controller_token, loop)

    def client_of(self, node: str) -> ApiClient:
        """A client with the credentials of a kubelet."""
        token = self.server.cluster.credentials.local_node_credentials(node).token
        return ApiClient(InProcessTransport(self.server, token, asyncio.get_running_loop()))

    @classmethod
    async def make(cls, folder: Path) -> "Cell":
        """A running API server without nodes."""
        credentials = Credentials.create(folder, LIMITS, advertise=[])
        loop = asyncio.get_running_loop()
        cluster = Cluster.open(Store(LIMITS), credentials, folder, LIMITS, clock=lambda: loop.time())
        kubelets = ScriptedKubelets()
        cluster.kubelets = kubelets  # type: ignore[assignment]
        server = ApiServer(cluster)
        await server.start()
        found = cls(server, kubelets)
        await found.follow()
        return found

    async def follow(self) -> None:
        """Starts to watch pods and Checkpoints."""
        for informer in (self.pods, self.checkpoints):
            informer.subscribe(self._on_change)
            self._watches.append(asyncio.create_task(informer.run()))
            await informer.synced.wait()

    def _on_change(self, kind: str, obj: Obj, old: Obj | None) -> None:
        self.history.append((kind, obj))
        self._changed.set()
        if obj["kind"] == "Pod" and kind != "DELETED":
            peer = self.kubelets.nodes.get(obj["spec"].get("nodeName", ""))
            fresh = not obj["status"].get("containerStatuses")
            if peer is not None and fresh and obj["status"].get("phase") == "Pending":
                task = asyncio.create_task(self._report(peer, obj))
                self._reports.add(task)
                task.add_done_callback(self._reports.discard)

    async def _report(self, peer: ScriptedNode, pod: Obj) -> None:
        status = peer.on_pod(pod)
        if status is not None:
            await self.set_status(pod, status)
        self._changed.set()

    async def set_status(self, pod: Obj, status: Obj) -> None:
        """Reports a pod's status as its kubelet does."""
        meta = pod["metadata"]
        patch = {"metadata": {"uid": meta["uid"]}, "status": status}
        await self.client.patch("Pod", meta["name"], patch, meta["namespace"], subresource="status")

    async def add_node(self, name: str, **allocatable: str) -> ScriptedNode:
        """A Ready node with a scripted kubelet."""
        self.kubelets.nodes[name] = ScriptedNode(name)
        offered = {"cpu": "2", "memory": "1Gi", "pods": "110", **allocatable}
        await self.client.create(
            "Node",
            {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {"name": name, "labels": {"zone": name}},
                "status": {
                    "capacity": offered,
                    "allocatable": offered,
                    "conditions": [{"type": "Ready", "status": "True"}],
                },
            },
        )
        return self.kubelets.nodes[name]

    async def keep_alive(self, *names: str) -> None:
        """Renews the Leases of these nodes from now on, as their kubelets do."""
        task = asyncio.create_task(self._renew(names))
        self._reports.add(task)
        task.add_done_callback(self._reports.discard)
        await asyncio.sleep(0)

    async def _renew(self, names: tuple[str, ...]) -> None:
        for name in names:
            meta = {"name": name, "namespace": NAMES.lease_namespace}
            lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": meta, "spec": {}}
            await self.client.create("Lease", lease)
        for number in itertools.count():
            for name in set(names) - self.silent:
                spec = {"holderIdentity": name, "leaseTransitions": number}
                await self.client.patch("Lease", name, {"spec": spec}, NAMES.lease_namespace)
            await asyncio.sleep(_LEASE_S)

    async def set_ready(self, name: str, status: str) -> None:
        """Changes a node's Ready condition."""
        patch = {"status": {"conditions": [{"type": "Ready", "status": status}]}}
        await self.client.patch("Node", name, patch, subresource="status")

    async def push_module(self, name: str = "m", wasm: bytes = WASM) -> None:
        """A Module with data, or other data for a Module."""
        if self.server.cluster.store.get(f"/registry/modules/{name}") is None:
            module = {"apiVersion": "kube32.io/v1", "kind": "Module", "metadata": {"name": name}}
            await self.client.create("Module", module)
        headers = {"Content-Type": "application/wasm", "Content-Length": str(len(wasm))}
        response = await self.client.raw(
            "PUT", f"/apis/kube32.io/v1/modules/{name}/data", headers=headers, body=wasm
        )
        async with response:
            await self.client.check(response)

    async def add_pod(self, name: str = "echo", node: str = "a", **spec: Any) -> Obj:
        """A running pod of Module m on a node ("" leaves it to the scheduler)."""
        if self.server.cluster.store.get("/registry/modules/m") is None:
            await self.push_module()
        body: Obj = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "namespace": "default", "labels": {"app": name}},
            "spec": {"containers": [{"name": "main", "image": "wasm://m"}], **spec},
        }
        if node:
            body["spec"]["nodeName"] = node
        await self.client.create("Pod", body)
        if not node:
            return await self.client.get("Pod", name, "default")
        pod: Obj = await self.until(lambda: self._running(name))
        return pod

    def pod(self, name: str = "echo", namespace: str = "default") -> Obj:
        """The pod as last seen, empty when there is none."""
        return self.pods.get(namespace, name) or {"metadata": {}, "spec": {}, "status": {}}

    def _running(self, name: str) -> Obj | None:
        pod = self.pods.get("default", name)
        return pod if pod is not None and pod["status"].get("phase") == "Running" else None

    async def checkpoint(self, name: str = "ckpt", pod: str = "echo", **spec: Any) -> Obj:
        """Creates a Checkpoint."""
        body = {
            "apiVersion": "kube32.io/v1",
            "kind": "Checkpoint",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"podName": pod, **spec},
        }
        return await self.client.create("Checkpoint", body)

    async def finish(self, name: str = "ckpt") -> Obj:
        """The Checkpoint in its last phase, with its finalizer gone."""

        def check() -> Obj | None:
            found = self.checkpoints.get("default", name)
            if found is None or found.get("status", {}).get("phase") not in ("Saved", "Completed", "Failed"):
                return None
            return None if found["metadata"].get("finalizers") else found

        finished: Obj = await self.until(check)
        return finished

    async def move(self, to: str | None = "b", name: str = "ckpt", pod: str = "echo") -> Obj:
        """Moves a pod; the finished Checkpoint."""
        target = {"target": {"nodeName": to}} if to else {}
        await self.checkpoint(name, pod, action="Move", **target)
        return await self.finish(name)

    async def until(self, check: Callable[[], Any]) -> Any:
        """Waits for a change of pods or Checkpoints after which `check` gives something true."""
        return await until_changed(self._changed, check)

    def phases(self, name: str = "ckpt") -> list[str]:
        """The phases that a Checkpoint went through, in order."""
        seen: list[str] = []
        for _, obj in self.history:
            if obj["kind"] == "Checkpoint" and obj["metadata"]["name"] == name:
                phase = obj.get("status", {}).get("phase", "")
                if phase and (not seen or seen[-1] != phase):
                    seen.append(phase)
        return seen

    async def reasons(self, name: str = "echo") -> list[tuple[str, str]]:
        """(reason, message) of the events about an object of that name, once the recorders are idle."""
        for controllers in self._controllers:
            for recorder in controllers._recorders:
                while recorder._worker is not None and not recorder._worker.done():
                    await asyncio.wait([recorder._worker])
        events = await self.client.list("Event", "default", field_selector=f"involvedObject.name={name}")
        ordered = sorted(events.items, key=lambda e: int(e["metadata"]["resourceVersion"]))
        return [(e["reason"], e["message"]) for e in ordered]

    async def start(self, limits: Limits = LIMITS) -> Controllers:
        """Starts controllers."""
        controllers = Controllers(ApiClient(self.transport), limits)
        self._controllers.append(controllers)
        await controllers.start()
        self.server.cluster.no_target = controllers.no_restore_target
        return controllers

    async def close(self) -> None:
        """Stops everything."""
        for controllers in self._controllers:
            await controllers.stop()
        tasks = [*self._watches, *self._reports]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        await self.server.close()


async def eventually(check: Callable[[], Any]) -> Any:
    """What `check` (a function, plain or async) gives as soon as that is true. For what no watch tells."""
    return await until(check, interval_s=0.02)


def json_answer(status: int, **body: Any) -> Stream:
    """A kubelet's answer in JSON."""
    return Stream(status, orjson.dumps(body))


def restore_from(pod: Obj) -> str | None:
    """The Checkpoint that a pod is to be restored from."""
    value: str | None = pod["metadata"].get("annotations", {}).get(NAMES.ann_restore_from)
    return value
