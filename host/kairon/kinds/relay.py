"""The routes of a node's relay. Nothing else of the runtime can be reached through it."""

from dataclasses import dataclass

import aiohttp
from aiohttp import web


@dataclass(frozen=True, slots=True)
class Route:
    """`name` is the path at the relay, `target` the one at the runtime. WS stands for a WebSocket.

    An `admin` route needs a ticket on the Node; the others also accept one on the Machine.
    """

    method: str
    name: str
    target: str
    admin: bool = False
    needs_guest: bool = True


# What an agent publishes in place of its relay's address, with --no-relay.
RELAY_OFF = "off"
NETWORK_VIEWS = ("effective", "stats", "flows", "drop-reasons")
# What kairon-node --no-console and --exec govern. Whoever can write a guest's files can run commands in it.
CONSOLE_ROUTES = ("console", "vnc")
EXEC_ROUTES = ("exec", "agent", "files")
# These are for admins, unless the node has --exec users. A console can give a shell, or reboot into one.
GUEST_ROUTES = (*CONSOLE_ROUTES, *EXEC_ROUTES)
# Below /machines/NAMESPACE/NAME/ at the relay, and /v1/vms/ID/ at the runtime.
MACHINE_ROUTES = (
    Route("WS", "console", "serial"),
    Route("WS", "vnc", "vnc"),
    Route("WS", "sandbox-http", "sandbox-http"),
    Route("POST", "exec", "qga/exec"),
    Route("POST", "agent", "agent"),
    Route("GET", "logs", "logs", needs_guest=False),
    Route("GET", "files", "files"),
    Route("PUT", "files", "files"),
    Route("GET", "pressure", "pressure"),
    Route("GET", "cpuset", "cpuset"),
    Route("GET", "frozen", "frozen"),
    *(Route("GET", f"network-{view}", f"network/{view}") for view in NETWORK_VIEWS),
    Route("POST", "freeze", "freeze", admin=True),
    Route("POST", "thaw", "thaw", admin=True),
    Route("GET", "states", "snapshots", admin=True, needs_guest=False),
    Route("POST", "states/save", "snapshot", admin=True),
    Route("POST", "states/restore", "restore-snapshot", admin=True),
    Route("POST", "states/delete", "delete-snapshot", admin=True),
)
# Below /node/ at the relay, and /v1/ at the runtime. The agent itself serves those without a target.
NODE_ROUTES = (
    Route("GET", "capabilities", "runtime/capabilities", admin=True),
    Route("GET", "images", "", admin=True),
    Route("POST", "images", "", admin=True),
    Route("DELETE", "images", "", admin=True),
    *(
        Route(method, name, name, admin=True)
        for name in ("templates", "pools")
        for method in ("GET", "POST", "DELETE")
    ),
)


async def stream_body(
    request: web.Request, answer: aiohttp.ClientResponse, response: web.StreamResponse
) -> web.StreamResponse:
    """Sends `response` with the body of `answer`."""
    await response.prepare(request)
    try:
        async for piece in answer.content.iter_any():
            await response.write(piece)
    except aiohttp.ClientError, OSError:
        if request.transport is not None:
            request.transport.abort()  # a part must not look like the whole body
    return response
