"""kaironctl console and exec: through the agent of the machine's node, with a ticket for one use."""

import asyncio
import base64
import hashlib
import os
import secrets
import sys
import termios
import tty
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from http import HTTPStatus
from urllib.parse import unquote

import aiohttp

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.machine import node_of
from kairon.kinds.tables import MACHINE, NAMES
from kube32.client.api import ApiError
from kube32.client.http import error_line
from kube32.client.objects import Obj, annotation, spec_of, status_of

# Ctrl-], as telnet and virsh have it.
_ESCAPE = b"\x1d"
# A guest's agent that does not listen so soon is told of.
_FIRST_WAIT_S = 3
_PAUSE_S = 0.3


@asynccontextmanager
async def _session(cluster: Cluster, name: str) -> AsyncIterator[tuple[aiohttp.ClientSession, str]]:
    """Connects with the agent of the machine's node. Yields a session, and the URL of the machine there."""
    machine = await cluster.machine(name)
    node = node_of(machine)
    if not node:
        raise CtlError(f"machine {name} is on no node yet")
    try:
        lease = await cluster.client.get("Lease", f"{NAMES.lease_node_prefix}{node}", NAMES.system_namespace)
        relay = annotation(lease, NAMES.ann_relay)
    except ApiError as error:
        if error.code not in (HTTPStatus.NOT_FOUND, HTTPStatus.FORBIDDEN):
            raise
        # The users of one namespace cannot read Leases.
        relay = None if error.is_not_found else status_of(machine).get("relay")
    place, _, fingerprint = (relay or "").partition(" ")
    if not fingerprint:
        raise CtlError(f"the agent of node {node} is not there: kaironctl doctor")
    word, key = secrets.token_urlsafe(32), f"{NAMES.ann_ticket}-{secrets.token_hex(4)}"
    digest = hashlib.sha256(word.encode()).hexdigest()
    await cluster.client.patch(MACHINE, name, {"metadata": {"annotations": {key: digest}}}, cluster.namespace)
    connector = aiohttp.TCPConnector(ssl=aiohttp.Fingerprint(bytes.fromhex(fingerprint)))
    headers = {"Authorization": f"Ticket {word}"}
    timeout = aiohttp.ClientTimeout(total=None, sock_connect=10)
    try:
        async with aiohttp.ClientSession(connector=connector, headers=headers, timeout=timeout) as session:
            yield session, f"https://{place}/machines/{cluster.namespace}/{name}"
    except aiohttp.ClientError as error:
        why = error_line(error)
        raise CtlError(f"node {node} at {place} does not answer, see kaironctl doctor: {why}") from None


async def execute(cluster: Cluster, name: str, command: Sequence[str], timeout_s: int) -> int:
    """Runs a program in the guest, prints what it prints, and returns its exit code."""
    machine = await cluster.machine(name)
    if not (spec_of(machine).get("guestAgent") or {}).get("enabled"):
        raise CtlError(
            f"machine {name} was made without a guest agent: kaironctl create --guest-agent, spec.guestAgent.enabled"
        )
    body = {"path": command[0], "args": list(command[1:]), "timeout_seconds": timeout_s}
    answer = await _heard(cluster, name, body, timeout_s)
    for field, stream in (("stdout", sys.stdout), ("stderr", sys.stderr)):
        if encoded := answer.get(f"{field}_base64"):
            stream.buffer.write(base64.b64decode(encoded))
        else:
            stream.write(answer.get(field) or "")
        stream.flush()
        if answer.get(f"{field}_truncated"):
            print(f"kaironctl: warning: the guest agent truncated {field}", file=sys.stderr)
    return int(answer.get("exit_code") or 0)


async def _heard(cluster: Cluster, name: str, body: Obj, patience_s: float) -> Obj:
    """The answer to a command. One that the guest's agent was not given is given again until it listens."""
    loop = asyncio.get_running_loop()
    end, wait_s = loop.time() + patience_s, _FIRST_WAIT_S
    while True:
        order = {**body, "wait_seconds": max(1, min(wait_s, round(end - loop.time())))}
        async with (
            _session(cluster, name) as (session, url),
            session.post(f"{url}/exec", json=order) as response,
        ):
            answer: Obj = await response.json()
        if response.status == HTTPStatus.OK:
            return answer
        why = str(answer.get("error") or f"the node answered {response.status}")
        if response.status != HTTPStatus.SERVICE_UNAVAILABLE:
            raise CtlError(why)
        if loop.time() >= end:
            raise CtlError(f"machine {name}: {why} after {patience_s:g} s; does qemu-guest-agent run in it?")
        if wait_s == _FIRST_WAIT_S:
            print(f"machine {name}: {why}; waiting for up to {patience_s:g} s", file=sys.stderr)
        wait_s *= 2
        await asyncio.sleep(_PAUSE_S)


async def console(cluster: Cluster, name: str) -> int:
    """Connects the terminal with the machine's serial console, until Ctrl-]."""
    if status_of(await cluster.machine(name)).get("phase") == "Paused":
        print(f"machine {name} is paused: kaironctl start {name} lets it go on", file=sys.stderr)
    async with _session(cluster, name) as (session, url):
        try:
            socket = await session.ws_connect(f"{url}/console")
        except aiohttp.WSServerHandshakeError as error:
            reason = unquote(error.headers.get(NAMES.header_reason, "")) if error.headers else ""
            raise CtlError(
                reason or f"the console of machine {name} cannot be opened ({error.status})"
            ) from None
        async with socket:
            print(f"connected to {name}; Ctrl-] leaves", file=sys.stderr)
            with _raw_terminal():
                showing = asyncio.create_task(_show(socket))
                typing = asyncio.create_task(_type(socket))
                await asyncio.wait((showing, typing), return_when=asyncio.FIRST_COMPLETED)
                for task in (showing, typing):
                    task.cancel()
                await asyncio.gather(showing, typing, return_exceptions=True)
    print(file=sys.stderr)
    return 0


async def _show(socket: aiohttp.ClientWebSocketResponse) -> None:
    async for message in socket:
        if message.type is aiohttp.WSMsgType.BINARY:
            os.write(sys.stdout.fileno(), message.data)


async def _type(socket: aiohttp.ClientWebSocketResponse) -> None:
    loop, typed = asyncio.get_running_loop(), asyncio.Queue[bytes]()
    keyboard = sys.stdin.fileno()
    loop.add_reader(keyboard, lambda: typed.put_nowait(os.read(keyboard, 4096)))
    try:
        while data := await typed.get():
            before, escape, _ = data.partition(_ESCAPE)
            if before:
                await socket.send_bytes(before)
            if escape:
                return
        # Input from a file has ended: what the guest answers is still shown.
        loop.remove_reader(keyboard)
        await asyncio.sleep(2)
    finally:
        loop.remove_reader(keyboard)


@contextmanager
def _raw_terminal() -> Iterator[None]:
    """Each key goes to the guest as it is, Ctrl-C too."""
    if not sys.stdin.isatty():
        yield
        return
    before = termios.tcgetattr(sys.stdin)
    try:
        tty.setraw(sys.stdin)
        yield
    finally:
        termios.tcsetattr(sys.stdin, termios.TCSADRAIN, before)
