"""The local server of the page. It listens on the loopback address only."""

import socket
from collections.abc import Callable

from aiohttp import web

from kube32.client.api import ApiClient
from kube32.client.tasks import Tasks
from kube32.contract.outputs import REASONS
from kube32.system.sockets import check_no_overlap
from kube32.ui.actions import Actions
from kube32.ui.facts import Item
from kube32.ui.feed import Feed
from kube32.ui.gate import Gate, add_headers
from kube32.ui.rights import rights_of
from kube32.ui.routes import routes
from kube32.ui.watches import Watches

_HOST = "127.0.0.1"


def listen(port: int) -> socket.socket:
    """Takes a port of this machine, which other machines do not reach; 0 for a free one. Raises OSError."""
    check_no_overlap(_HOST, port)
    return socket.create_server((_HOST, port))


class UiServer:
    """The page of one cluster. `address` lets one browser in. `locate` is as for Watches."""

    def __init__(self, client: ApiClient, locate: Callable[[], str]) -> None:
        self._client = client
        self._locate = locate
        self._feed = Feed()
        self._feed.put("reasons", "", dict(REASONS))
        self._background = Tasks()
        self._runner: web.AppRunner | None = None
        self._actions: Actions | None = None
        self.address = ""

    async def start(self, sock: socket.socket, about: Item, namespace: str, *, everywhere: bool) -> None:
        """Serves the page on a socket that listens. `about` says which cluster it is and who looks at it.

        It shows `namespace`, or with `everywhere` all of them if the user may see them. Raises what ApiClient raises
        if the cluster shows the user no pods.
        """
        rights = await rights_of(self._client, namespace, everywhere)
        await self._client.list("Pod", rights.namespace, metadata_only=True)
        may = {"move": rights.move, "cordon": rights.cordon}
        about = {**about, "namespace": rights.namespace, "may": may}
        watches = Watches(self._client, self._feed, rights, about, self._locate)
        self._actions = Actions(self._client, self._feed, watches)
        gate = Gate(sock.getsockname()[1])
        app = web.Application(middlewares=[gate.check])
        app.add_routes(routes(self._client, self._feed, self._actions, rights.namespace))
        app.on_response_prepare.append(add_headers)
        self._runner = web.AppRunner(
            # Who follows a quiet log and leaves, leaves nothing open.
            app,
            access_log=None,
            handler_cancellation=True,
            shutdown_timeout=1,
        )
        await self._runner.setup()
        await web.SockSite(self._runner, sock).start()
        self._background.spawn(watches.run, name="following the cluster")
        self._background.spawn(self._actions.readings.run, name="reading Devices")
        self.address = gate.address

    async def close(self) -> None:
        """Ends the page. What it began in the cluster goes on there."""
        if self._actions is not None:
            await self._actions.close()
        await self._background.close()
        self._feed.close()
        if self._runner is not None:
            await self._runner.cleanup()
