"""A client that keeps a response open does not decide whether a pod keeps its state. See data/socket-server.wat."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from kube32.conformance import containers, listeners, pods
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios._socket_servers import _OK, _ask, _begin, _start
from kube32.conformance.scenarios.ingress import _expose
from kube32.conformance.session import Session

_FREEZE = "?leave=frozen&timeoutMs=1000"
_LAST_CHUNK = b"0\r\n\r\n"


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


async def _fate(stream: asyncio.StreamReader, within_s: float) -> str:
    try:
        rest = await asyncio.wait_for(stream.read(), within_s)
    except TimeoutError:
        return "open"
    except ConnectionError:
        return "cut off"
    return "complete" if rest.endswith(_LAST_CHUNK) else "cut off"


async def _thaw(s: Session) -> None:
    await s.call("POST", pods.kubelet_path(s, "thaw", "server"))
    s.expect("response after the thaw", (await _ask(s, "POST", "hello")).data, b"hello")


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def stream(s: Session) -> None:
    """A checkpoint leaves a stream open. The freeze of a migration ends it after its wait, visibly for the client."""
    async with _open_stream(s) as reader:
        await pods.snapshot(s, "server", query="?timeoutMs=60000&periodic=true")
        s.expect("the stream after a checkpoint", await _fate(reader, 0.5), "open")
        await pods.snapshot(s, "server", query=_FREEZE)
        s.expect("the stream after a freeze", await _fate(reader, s.settings.timeout_s), "cut off")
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
