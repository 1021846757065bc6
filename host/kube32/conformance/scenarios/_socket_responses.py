"""A client that keeps a response open does not decide whether a pod keeps its state. See data/socket-server.wat."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from kube32.conformance import containers, listeners, pods
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios._socket_servers import _OK, _ask, _begin, _start
from kube32.conformance.scenarios.ingress import _expose
from kube32.conformance.session import Session

_FREEZE = "?leave=frozen&timeoutMs=1000"


@asynccontextmanager
async def _open_stream(s: Session) -> AsyncIterator[asyncio.StreamReader]:
    """Starts the pod, and keeps one of its responses open."""
    node, host = await listeners.ingress(s), f"server.{s.namespace}"
    await _start(s)
    await s.create("Service", "server", spec={"selector": {"app": "server"}, "ports": [{"port": 80}]})
    await _expose(s, "server")
    await node.until(200, "/", host)
    async with node.sending(node.request("/", host, "PUT", body=f"{_OK}\r\nfirst part".encode())) as reader:
        await asyncio.wait_for(reader.readuntil(b"first part"), s.settings.timeout_s)
        yield reader


async def _ends(stream: asyncio.StreamReader, within_s: float) -> bool:
    try:
        with suppress(ConnectionError):
            await asyncio.wait_for(stream.read(), within_s)
    except TimeoutError:
        return False
    return True


async def _thaw(s: Session) -> None:
    await s.call("POST", pods.kubelet_path(s, "thaw", "server"))
    s.expect("response after the thaw", (await _ask(s, "POST", "hello")).data, b"hello")


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def stream(s: Session) -> None:
    """A checkpoint leaves a stream open. The freeze of a migration ends it after its wait."""
    async with _open_stream(s) as reader:
        await pods.snapshot(s, "server", query="?timeoutMs=60000&periodic=true")
        s.expect("a checkpoint ends the stream", await _ends(reader, 0.5), False)
        await pods.snapshot(s, "server", query=_FREEZE)
        s.expect("a migration's freeze ends the stream", await _ends(reader, s.settings.timeout_s))
    await _thaw(s)


@scenario(on_node=True, pods=1)
async def long_poll(s: Session) -> None:
    """The same holds for a response that has not begun. Its client gets 504."""
    await _start(s)
    waiting = _begin(s, "DELETE")
    await containers.logged(s, "server", "accepted")
    await pods.snapshot(s, "server", query="?timeoutMs=60000")
    s.expect("a checkpoint ends the request", waiting.done(), False)
    await pods.snapshot(s, "server", query=_FREEZE)
    s.observe_response("the request after a migration's freeze", 504, await waiting)
