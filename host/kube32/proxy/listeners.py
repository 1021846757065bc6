"""All listeners of one node: one for each NodePort in the route table, and one for Ingresses if wanted."""

import asyncio
import logging
from pathlib import Path

from kube32.client.tasks import Tasks
from kube32.contract import Limits, text
from kube32.model.objects import Obj
from kube32.proxy.forward import Forwarder
from kube32.proxy.matching import Backend, match
from kube32.proxy.pods import Pods
from kube32.proxy.serving import Listener
from kube32.proxy.table import RouteTable, ServicePort, TableError, parse
from kube32.proxy.viewers import Announce, Viewers
from kube32.system import sockets
from kube32.system.disk import write_atomic

_LOG = logging.getLogger(__name__)


class Listeners:
    """Follows the route table. `ingress` is the address of the Ingress listener, None for none.

    If another process has a NodePort, such as another node on the same machine, it is tried again every
    `node_port_retry_ms`.
    """

    def __init__(
        self,
        node: str,
        *,
        local: Pods,
        remote: Pods,
        limits: Limits,
        file: Path,
        host: str,
        announce_viewers: Announce,
        ingress: tuple[str, int] | None = None,
    ) -> None:
        self.table = RouteTable()
        self.ingress: Listener | None = None
        self._limits = limits
        self._file = file
        self._host = host
        self.forwarder = Forwarder(node, local, remote, lambda: self.table, limits)
        self.viewers = Viewers(limits, announce_viewers)
        self._open: dict[int, Listener] = {}
        # NodePorts that another process has, and why they cannot be had.
        self._refused: dict[int, str] = {}
        self._listens = False
        self._following = asyncio.Lock()
        self._changed = asyncio.Event()
        self._tasks = Tasks()
        if ingress is not None:
            self.ingress = Listener(
                *ingress,
                lambda host, path: match(self.table, host, path),
                self.forwarder,
                self.viewers,
                limits,
            )

    async def start(self) -> None:
        """Listens, with the last table that was saved. Raises OSError if the address for Ingresses is taken."""
        self._load()
        if self.ingress is not None:
            await self.ingress.start()
        self._listens = True
        self._tasks.spawn(self._follow)

    async def stop(self) -> None:
        """Closes all listeners."""
        self._listens = False
        await self._tasks.close()
        await self.viewers.close()
        listeners = [*self._open.values(), *([self.ingress] if self.ingress is not None else [])]
        self._open.clear()
        await asyncio.gather(*(listener.stop() for listener in listeners))

    async def replace(self, data: bytes) -> Obj:
        """Takes a new table, and returns which NodePorts are open and which are taken, with the cause; {} if this node
        does not listen. Raises TableError, and keeps the old one, if it cannot be read.
        """
        self.table = parse(data)
        self.forwarder.forget(self.table)
        self.viewers.follow()
        await asyncio.to_thread(self._save, data)
        if not self._listens:
            return {}
        await self._sync()
        self._changed.set()
        taken = {str(port): cause for port, cause in sorted(self._refused.items())}
        return {"nodePorts": {"open": sorted(self._open), "taken": taken}}

    def _load(self) -> None:
        try:
            self.table = parse(self._file.read_bytes())
        except FileNotFoundError:
            return
        except (OSError, TableError) as error:
            _LOG.warning(
                "cannot read the route table %s: %s; the control plane will send it again", self._file, error
            )
            return
        self._changed.set()

    def _save(self, data: bytes) -> None:
        # No fsync: after a power cut an older table will do, since the newest is sent again.
        try:
            write_atomic(self._file, data, durable=False)
        except OSError as error:
            _LOG.warning("cannot store the route table %s: %s", self._file, error)

    async def _follow(self) -> None:
        while True:
            self._changed.clear()
            await self._sync()
            timeout_s = self._limits.node_port_retry_ms / 1000 if self._refused else None
            try:
                async with asyncio.timeout(timeout_s):
                    await self._changed.wait()
            except TimeoutError:
                continue

    async def _sync(self) -> None:
        """Listens on the table's NodePorts and on no others."""
        async with self._following:
            wanted = self.table.node_ports
            for port in [p for p in self._open if p not in wanted]:
                await self._open.pop(port).stop()
            for port in [p for p in wanted if p not in self._open]:
                await self._listen(port)
            self._refused = {port: cause for port, cause in self._refused.items() if port in wanted}

    async def _listen(self, port: int) -> None:
        def choose(host: str, path: str) -> Backend | None:
            found: ServicePort | None = self.table.node_ports.get(port)
            return None if found is None else Backend(*found.key)

        listener = Listener(self._host, port, choose, self.forwarder, self.viewers, self._limits)
        try:
            await listener.start()
        except OSError as error:
            cause = sockets.cause(error)
            if port not in self._refused:
                _LOG.info("%s", text.routes.port_taken(host=self._host, port=port, cause=cause))
            self._refused[port] = cause
            return
        self._refused.pop(port, None)
        self._open[port] = listener
