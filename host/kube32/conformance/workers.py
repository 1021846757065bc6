"""A temporary worker on this computer that runs the tested implementation, and can be stopped or cut off."""

import asyncio
import signal
import ssl
from collections.abc import Sequence
from urllib.parse import urlsplit

from kube32.conformance import nodes, pods
from kube32.conformance.errors import Skipped, Unmet
from kube32.conformance.relay import Relay
from kube32.conformance.session import Session
from kube32.conformance.simulator import SIMULATOR, NodeProcess
from kube32.contract import JOIN_PATH, NAMES, NODE_CREDENTIALS_PATH
from kube32.model.objects import Obj, annotation, is_true
from kube32.net import local_kubelets


class Worker:
    """It is named after the scenario's namespace, and keeps its data over a restart."""

    def __init__(self, s: Session, program: Sequence[str]) -> None:
        self.name = s.namespace
        self.is_firmware = tuple(program) != SIMULATOR
        self.process = NodeProcess(self.name, s.folder, program)
        self.link = Relay(urlsplit(s.side.access.server).port or 443)
        """Its connections to the API server, if it has joined with `relayed`."""
        self.facts: Obj = {}
        """Its ready file."""
        self.options: list[str] = []
        self.token = ""
        self._s = s

    @property
    def log(self) -> str:
        return (self.process.folder / "log.txt").read_text(errors="replace")

    async def start(self, *options: str) -> None:
        """Returns when the API shows it as Ready."""
        token = ("--token", self.token) if self.is_firmware else ()
        self.facts = await self.process.start(*self.options, *token, *options, token=self.token)
        registration = local_kubelets.registered(self._s.side.access.server, self.facts["kubeletPort"])
        self._s.cleanup.enter_context(registration)
        await self._s.wait("Node", self.name, "to be Ready", lambda node: is_true(node, "Ready"))

    async def shut_down(self, *, at_once: bool = False) -> None:
        """With `at_once`, SIGINT ends the firmware's wait for pods that cannot leave."""
        stopping = asyncio.ensure_future(self.process.stop(signal.SIGTERM))
        self._s.cleanup.callback(stopping.cancel)
        async with asyncio.timeout(self._s.settings.timeout_s):
            if at_once and self.is_firmware:  # the simulator would exit without saving its pods
                await self._s.wait(
                    "Node", self.name, "to leave", lambda node: annotation(node, NAMES.ann_left)
                )
                await self.process.stop(signal.SIGINT)
            await stopping

    async def cut_power(self) -> None:
        await self.process.stop()


async def join(
    s: Session,
    *options: str,
    profile: str = "",
    relayed: bool = False,
    plaintext: bool = False,
    program: Sequence[str] | None = None,
) -> Worker:
    """Starts a worker whose taint keeps the user's pods away. It is removed after the scenario. Raises Skipped."""
    worker, url = Worker(s, program or s.side.worker_program), s.side.access.server
    if relayed:
        if urlsplit(url).hostname != "127.0.0.1":
            raise Skipped(f"needs a control plane on this computer, not at {url}")
        s.cleanup.push_async_callback(worker.link.close)
        url = f"https://127.0.0.1:{await worker.link.start()}"
    status = await _invite(s, worker, plaintext=plaintext)
    url = f"http://{status['plain']}" if plaintext else url
    worker.options = ["--worker", "--profile", profile or s.side.limits.profile, "--join", url, *options]
    await worker.start()
    await _taint(s, worker)
    return worker


async def _invite(s: Session, worker: Worker, *, plaintext: bool = False) -> Obj:
    """Gives the worker its token, and arranges its removal. Returns the response's status. Raises Skipped."""
    if s.side.psram_bytes and len(s.side.nodes) >= s.side.limits.cluster_nodes:
        raise Skipped(f"the {s.side.label} cluster is at its node limit, so no temporary worker can join")
    spec = {"plain": True} if plaintext else {"invite": True}
    joined = await s.send("POST", JOIN_PATH, nodes.join_request(nodeName=worker.name, **spec))
    if joined.code >= 300:
        raise (Skipped if plaintext else Unmet)(f"the {s.side.label} cluster admits no such node: {joined}")
    nodes.outlast_invitation(s)
    worker.token = joined.body["status"]["token"]
    lease = f"/apis/coordination.k8s.io/v1/namespaces/{NAMES.lease_namespace}/leases/{worker.name}"
    s.undo_with("DELETE", NODE_CREDENTIALS_PATH.format(node=worker.name))
    s.undo_with("DELETE", lease)
    s.delete_afterwards("Node", worker.name)
    # The namespace's deletion would otherwise wait for the stopped kubelet.
    s.undo_with("DELETE", f"{s.path('Pod')}?gracePeriodSeconds=0")
    s.cleanup.push_async_callback(worker.cut_power)
    status: Obj = joined.body["status"]
    return status


async def _taint(s: Session, worker: Worker) -> None:
    await s.patch("Node", worker.name, spec={"taints": [{"key": s.settings.run, "effect": "NoSchedule"}]})


async def count(s: Session, pod: str) -> int:
    """Counts a request to a probe pod. It waits for a response, because the pod's status may be out of date."""
    path = s.path("Pod", pod, "proxy/state")
    await s.until(f"pod {pod} to respond", lambda: s.send("GET", path), lambda got: got.code == 200)
    return (await pods.probe(s, pod)).counter


async def expect_mutual_tls(s: Session, worker: Worker) -> None:
    """The kubelet serves no client but the API server."""
    anonymous = ssl.create_default_context()
    anonymous.check_hostname, anonymous.verify_mode = False, ssl.CERT_NONE
    for client, context in (
        ("without a certificate", anonymous),
        ("with the user's", s.side.access.ssl_context),
    ):
        s.expect(
            f"the kubelet refuses a client {client}", await _kubelet_status(s, worker, context) in (0, 403)
        )


async def _kubelet_status(s: Session, worker: Worker, context: ssl.SSLContext | None) -> int:
    """Of a request that bypasses the API server; 0 if TLS fails."""
    addresses = (await s.get("Node", worker.name))["status"]["addresses"]
    reader, writer = await asyncio.open_connection(addresses[0]["address"], worker.facts["kubeletPort"])
    try:
        async with asyncio.timeout(s.settings.timeout_s):
            await writer.start_tls(
                context or ssl.create_default_context(), server_hostname=f"{worker.name}.node.kube32"
            )
            writer.write(
                f"GET /pods HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {s.side.access.token}\r\n\r\n".encode()
            )
            return int((await reader.readline())[9:12] or 0)
    except ssl.SSLError, ConnectionError:
        return 0
    finally:
        writer.transport.abort()


def only_on(node: str) -> Obj:
    """Returns the fields that keep a pod on its node. Unlike `migration: Never`, they still allow snapshots."""
    return {"nodeName": node, "nodeSelector": {"kubernetes.io/hostname": node}}
