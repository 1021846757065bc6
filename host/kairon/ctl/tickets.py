"""Requests to a node's relay. Each one carries a single-use ticket that the API server let the user write."""

import hashlib
import secrets
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from http import HTTPStatus
from typing import Any
from urllib.parse import unquote

import aiohttp

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.machine import node_of
from kairon.kinds.relay import GUEST_ROUTES, MACHINE_ROUTES, RELAY_OFF
from kairon.kinds.tables import MACHINE, NAMES, words
from kube32.client.api import ApiError
from kube32.client.http import error_line
from kube32.client.objects import Obj, Resource, annotation, status_of


async def _relay_of(cluster: Cluster, node: str, machine: Obj) -> tuple[str, str, bool]:
    """Returns the relay's address, its fingerprint, and whether it is known to restrict exec and consoles to admins."""
    lease: Obj = {}
    try:
        lease = await cluster.client.get("Lease", f"{NAMES.lease_node_prefix}{node}", NAMES.system_namespace)
        relay = annotation(lease, NAMES.ann_relay)
    except ApiError as error:
        if not error.is_not_found and not (machine and error.code == HTTPStatus.FORBIDDEN):
            raise
        # The users of one namespace cannot read Leases.
        relay = None if error.is_not_found else status_of(machine).get("relay")
    if relay == RELAY_OFF:
        raise CtlError(words("relay_disabled", node=node), status=403)
    place, _, fingerprint = (relay or "").partition(" ")
    if not fingerprint:
        if not machine:
            await cluster.check_node(node)
        raise CtlError(
            f"the agent of node {node} is not running, or has not published its relay address: see kaironctl doctor",
            status=502,
        )
    return place, fingerprint, annotation(lease, NAMES.ann_exec) in ("admins", "off")


@asynccontextmanager
async def session(
    cluster: Cluster, name: str = "", *, node: str = "", admin: bool = False, route: str = ""
) -> AsyncIterator[tuple[aiohttp.ClientSession, str]]:
    """Yields a session that is good for one request, and the URL of machine `name`, or of `node`, at the relay."""
    machine = {} if node else await cluster.machine(name)
    if not (node := node or node_of(machine)):
        raise CtlError(
            f"machine {name} is not scheduled to a node: see kaironctl get machines {name}", status=409
        )
    place, fingerprint, restricted = await _relay_of(cluster, node, machine)
    restricted = restricted and route in GUEST_ROUTES
    admin = admin or restricted
    holder: tuple[Resource | str, str] = (MACHINE, name) if machine and not admin else ("Node", node)
    ticket, key = secrets.token_urlsafe(32), f"{NAMES.ann_ticket}-{secrets.token_hex(4)}"

    async def write(value: str | None) -> None:
        await cluster.client.patch(*holder, {"metadata": {"annotations": {key: value}}}, cluster.namespace)

    try:
        await write(hashlib.sha256(ticket.encode()).hexdigest())
    except ApiError as error:
        if restricted and error.code == HTTPStatus.FORBIDDEN:
            raise CtlError(words("exec_for_admins", node=node), status=403) from None
        raise
    try:
        async with aiohttp.ClientSession(
            connector=aiohttp.TCPConnector(ssl=aiohttp.Fingerprint(bytes.fromhex(fingerprint))),
            headers={"Authorization": f"Ticket {ticket}"},
            timeout=aiohttp.ClientTimeout(total=None, sock_connect=10),
        ) as opened:
            yield (
                opened,
                f"https://{place}/" + (f"machines/{cluster.namespace}/{name}" if machine else "node"),
            )
    except CtlError as error:
        if error.status == HTTPStatus.CONFLICT:  # a node that the machine has left cannot remove the ticket
            with suppress(ApiError, OSError):
                await write(None)
        raise
    except aiohttp.ClientError as error:
        with suppress(ApiError, OSError):
            await write(None)
        why = error_line(error)
        raise CtlError(
            f"the request to node {node} at {place} failed: {why}; check that its agent is running "
            "(kaironctl doctor) and that this computer can reach that port (kairon-node --relay-port)",
            status=502,
        ) from None


@asynccontextmanager
async def request(
    cluster: Cluster,
    method: str,
    route: str,
    name: str = "",
    *,
    node: str = "",
    admin: bool = False,
    **options: Any,
) -> AsyncIterator[aiohttp.ClientResponse]:
    """Yields the successful response of a route. `options` are aiohttp's. Raises CtlError or ApiError."""
    admin = admin or any(known.admin for known in MACHINE_ROUTES if known.name == route)
    async with (
        session(cluster, name, node=node, admin=admin, route=route) as (opened, url),
        opened.request(method, f"{url}/{route}", **options) as response,
    ):
        if not response.ok:
            reason = unquote(response.headers.get(NAMES.header_reason, ""))
            if reason and response.status == HTTPStatus.SERVICE_UNAVAILABLE:
                reason += "; retry, or check that qemu-guest-agent is running in the guest"
            raise CtlError(
                reason or f"the node responded with HTTP {response.status}: see kaironctl doctor",
                status=_status(response.status),
            )
        yield response


def _status(of_node: int) -> int:
    """The dashboard's status for that of a node. A 401 is between the agent and its runtime, and not the user's."""
    return of_node if of_node >= HTTPStatus.BAD_REQUEST and of_node not in (401, 500) else 502


async def call(cluster: Cluster, method: str, route: str, name: str = "", **options: Any) -> Any:
    """Like `request`, and returns the JSON."""
    async with request(cluster, method, route, name, **options) as response:
        return await response.json()


@asynccontextmanager
async def websocket(
    cluster: Cluster, name: str, route: str
) -> AsyncIterator[aiohttp.ClientWebSocketResponse]:
    """Opens a console of a machine. Raises CtlError or ApiError."""
    async with session(cluster, name, route=route) as (opened, url):
        try:
            socket = await opened.ws_connect(f"{url}/{route}")
        except aiohttp.WSServerHandshakeError as error:
            reason = unquote(error.headers.get(NAMES.header_reason, "")) if error.headers else ""
            raise CtlError(
                reason or f"cannot connect to machine {name}: the node responded with HTTP {error.status}",
                status=_status(error.status),
            ) from None
        async with socket:
            yield socket
