"""No client of a response that k32_handle streams decides whether a pod keeps its state. See data/streamer.wat."""

import asyncio
import struct
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from kube32.conformance import listeners, pods
from kube32.conformance.agent import Errors
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios._socket_responses import _fate
from kube32.conformance.scenarios.ingress import _expose
from kube32.conformance.session import Session

_PACED, _FLOOD = "PUT", "DELETE"


@asynccontextmanager
async def _open_stream(s: Session, method: str) -> AsyncIterator[asyncio.StreamReader]:
    """Starts the pod, and reads the beginning of an endless response."""
    node, host = await listeners.ingress(s), f"streamer.{s.namespace}"
    await pods.run_pod(s, "streamer", module="streamer")
    await s.create("Service", "streamer", spec={"selector": {"app": "streamer"}, "ports": [{"port": 80}]})
    await _expose(s, "streamer")
    await node.until(200, "/", host)
    async with node.sending(node.request("/", host, method)) as reader:
        await asyncio.wait_for(reader.readuntil(b"first part"), s.settings.timeout_s)
        yield reader


async def _last_write(s: Session, query: str) -> int:
    """Takes a snapshot, and returns the result of the stream's last write in it."""
    snapshot = await pods.snapshot(s, "streamer", query=query)
    return int(struct.unpack_from("<i", snapshot.memory)[0])


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def endless_stream(s: Session) -> None:
    """A checkpoint leaves the stream open. The freeze of a migration ends it, visibly for the client."""
    async with _open_stream(s, _PACED) as reader:
        refused = await s.send("POST", pods.kubelet_path(s, "checkpoint", "streamer") + "?timeoutMs=100")
        s.expect("status of a checkpoint", refused.code, 504)
        s.expect("the stream after a checkpoint", await _fate(reader, 0.2), "open")
        s.expect("the last write", await _last_write(s, "?leave=frozen&timeoutMs=2000"), Errors.IO)
        s.expect("the stream after a freeze", await _fate(reader, s.settings.timeout_s), "cut off")
    await s.call("POST", pods.kubelet_path(s, "thaw", "streamer"))


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def client_stops_reading(s: Session) -> None:
    """The pod is released long before the connection's own limit, although no migration asks for it."""
    async with _open_stream(s, _FLOOD) as reader:
        timeout_ms = s.side.limits.stream_write_stall_ms - 1000
        s.expect("the last write", await _last_write(s, f"?timeoutMs={timeout_ms}"), Errors.IO)
        s.expect("the stream", await _fate(reader, s.settings.timeout_s), "cut off")
