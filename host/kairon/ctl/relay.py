"""kaironctl console and exec: through the agent of the machine's node, with a ticket for one use."""

import asyncio
import base64
import os
import sys
import termios
import tty
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from http import HTTPStatus

import aiohttp

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.machine import machine_of, node_of, nodes_of
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES, phase_of, words
from kairon.kinds.websockets import until_one_ends
from kube32.client.api import ApiError
from kube32.client.objects import Obj, annotation, is_deleting, key_of, name_of, spec_of, status_of
from kube32.client.terminal import ProgramOutput

# Ctrl-], as telnet and virsh have it.
_ESCAPE = b"\x1d"
# A guest's agent that does not listen so soon is told of.
_FIRST_WAIT_S = 3
_PAUSE_S = 0.3
_RESTART = "then stop and start the machine (with any local disk, stop needs --discard-disk)"


async def execute(
    cluster: Cluster, name: str, command: Sequence[str], timeout_s: int, channel: str = "qga"
) -> int:
    """Runs a program in the guest, prints what it prints, and returns its exit code, or 1 if output is lost."""
    machine = await cluster.machine(name)
    agents = spec_of(machine).get("guestAgent") or {}
    has_template = bool((spec_of(machine).get("sandbox") or {}).get("templateName"))
    if channel == "agent" and not agents.get("console"):
        caveat = await _check_exec_access(cluster, machine)
        remedy = (
            "use a template that was built with --second-agent, and set spec.guestAgent.console"
            if has_template
            else f"set spec.guestAgent.console, {_RESTART}"
        )
        raise CtlError(
            f"machine {name} has no second guest agent channel{caveat}: omit --channel agent, or {remedy}"
        )
    if channel == "qga" and not agents.get("enabled"):
        caveat = await _check_exec_access(cluster, machine)
        remedy = "set spec.guestAgent.enabled" + ("" if has_template else f", {_RESTART}")
        raise CtlError(f"machine {name} was created without a guest agent{caveat}: {remedy}")
    body = {"path": command[0], "args": list(command[1:]), "timeout_seconds": timeout_s}
    answer = await _heard(cluster, name, body, timeout_s, "agent" if channel == "agent" else "exec")
    code = int(answer.get("exit_code") or 0)
    for field, stream in (("stdout", sys.stdout), ("stderr", sys.stderr)):
        encoded = answer.get(f"{field}_base64")
        ProgramOutput(stream).write(
            base64.b64decode(encoded) if encoded else (answer.get(field) or "").encode()
        )
        if answer.get(f"{field}_truncated"):
            remedy = "write it to a file in the guest, and fetch that with kaironctl cp"
            print(f"kaironctl: the guest agent truncated {field}: {remedy}", file=sys.stderr)
            code = code or 1
    return code


async def _check_exec_access(cluster: Cluster, machine: Obj) -> str:
    """Raises CtlError if the machine's node disables exec. Returns a caveat if it might refuse this user."""
    node, access = node_of(machine), None
    if node:
        with suppress(ApiError):  # the users of one namespace cannot read Leases
            lease = await cluster.client.get(
                "Lease", f"{NAMES.lease_node_prefix}{node}", NAMES.system_namespace
            )
            access = annotation(lease, NAMES.ann_exec)
    if access == "off":
        raise CtlError(words("exec_disabled", node=node))
    if access:
        return ""
    return " (before you change it, ask an admin whether kairon-node --exec allows you to run commands)"


async def _heard(cluster: Cluster, name: str, body: Obj, patience_s: float, route: str) -> Obj:
    """The answer to a command. One that the guest's agent was not given is given again until it listens."""
    loop = asyncio.get_running_loop()
    end, wait_s = loop.time() + patience_s, _FIRST_WAIT_S
    while True:
        order = {**body, "wait_seconds": max(1, min(wait_s, round(end - loop.time())))}
        async with (
            tickets.session(cluster, name, route=route) as (session, url),
            session.post(f"{url}/{route}", json=order) as response,
        ):
            answer: Obj = await response.json()
        if response.status == HTTPStatus.OK:
            return answer
        why = str(answer.get("error") or f"the node responded with HTTP {response.status}")
        if response.status != HTTPStatus.SERVICE_UNAVAILABLE:
            raise CtlError(why)
        if loop.time() >= end:
            raise CtlError(
                f"machine {name}: {why} (waited {patience_s:g} s); "
                "retry with a longer --timeout, or check that qemu-guest-agent is running in the guest"
            )
        if wait_s == _FIRST_WAIT_S:
            print(f"machine {name}: {why}; waiting for up to {patience_s:g} s", file=sys.stderr)
        wait_s *= 2
        await asyncio.sleep(_PAUSE_S)


async def console(cluster: Cluster, name: str) -> int:
    """Connects the terminal with the machine's serial console, until Ctrl-]."""
    machine = await cluster.machine(name)
    if status_of(machine).get("phase") == "Paused":
        print(f"machine {name} is paused: resume it with kaironctl start {name}", file=sys.stderr)
    async with tickets.websocket(cluster, name, "console") as socket:
        print(f"connected to {name}; press Ctrl-] to detach", file=sys.stderr)
        with _raw_terminal():
            await until_one_ends(_show(socket), _type(socket))
        closed = socket.closed
    print(file=sys.stderr)
    if closed:
        await report_end(cluster, machine)
    return 0


async def _destination(cluster: Cluster, machine: Obj) -> str:
    """The machine's node. A source may delete its copy before the controller has reassigned the Machine."""
    with suppress(ApiError):  # the user may have no access to migrations
        for migration in (await cluster.client.list(MIGRATION, cluster.namespace)).items:
            if machine_of(migration) == key_of(machine) and phase_of(migration).name in (
                "Cutover",
                "Adopting",
            ):
                return nodes_of(migration)[1]
    return node_of(await cluster.client.find(MACHINE, name_of(machine), cluster.namespace) or machine)


async def report_end(cluster: Cluster, before: Obj) -> None:
    """Prints why the node has ended the console or the log of a machine."""
    name = name_of(before)
    machine = await cluster.client.find(MACHINE, name, cluster.namespace)
    if machine is None or is_deleting(machine):
        why = "was deleted"
    elif (node := await _destination(cluster, machine)) != node_of(before):
        why = f"has moved to node {node}: run the command again to reconnect"
    else:
        why = "was stopped or restarted, or its node closed the connection"
    print(f"machine {name} {why}", file=sys.stderr)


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
