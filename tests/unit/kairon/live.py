"""Nodes whose machines move while they run: real agents, peers and runtimes, with guests that only count."""

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.unit.kairon.world import World

from kairon.kinds import certificates
from kairon.node.context import Options
from kairon.node.main import Agent, Registration
from kairon.node.runtime import Runtime
from kairon.peer.tls import Identity
from kairon.runtime.fake import Fake, FakeGuest
from kairon.runtime.main import Daemon

RUNTIME = "kairon-default-web"


class Node:
    """One node: its daemon, its agent, and what is asked of them."""

    def __init__(
        self, world: World, folder: Path, address: str, port: int, authority: certificates.Pair
    ) -> None:
        self.world, self.folder, self.address = world, folder, address
        self.name = name = folder.name
        keys = self.folder / "keys"
        certificates.write(certificates.node(name, [address], authority), authority[0], keys)
        self.fake = Fake()
        self.daemon = Daemon(self.folder / "r", self.fake, f"{address}:0")
        self.options = Options(
            node=name,
            address=address,
            images=world.folder / "images",
            state=self.folder / "state",
            adapter_socket=self.folder / "r" / "migration.sock",
            peer_port=port,
            peer_identity=Identity(keys / "ca.crt", keys / "tls.crt", keys / "tls.key"),
        )
        self.agent: Agent | None = None
        self._restarts = asyncio.Lock()

    async def start(self) -> "Node":
        """The daemon, then the agent."""
        await self.daemon.start()
        await self.start_agent()
        return self

    async def start_agent(self) -> None:
        """As after its death: what it knows is in its files and in the API."""
        runtime = Runtime(
            f"http://{self.daemon.listen.partition(':')[0]}:{self.daemon.port}", self.daemon.root / "token"
        )
        size = {"cpu": "8", "memory": "16Gi", "pods": "0"}
        self.agent = Agent(
            await self.world.client_of(self.name), runtime, self.options, Registration({}, size)
        )
        self.world.agents[self.name] = self.agent
        await self.agent.start()
        await self.world.told_of(self.name)

    async def kill_agent(self) -> None:
        """Nothing more is written or sent."""
        assert self.agent is not None
        await self.agent.stop()
        del self.world.agents[self.name]

    async def restart_daemon(self) -> None:
        """The machines outlive it."""
        async with self._restarts:
            await self.daemon.stop()
            port = self.daemon.port
            self.daemon = Daemon(self.folder / "r", self.fake, f"{self.address}:{port}")
            await self.daemon.start()

    @property
    def machine(self) -> Any:
        """The machine's guest here, or None."""
        assert self.daemon.machines is not None
        held = self.daemon.machines.named(RUNTIME)
        return held and held.guest

    @property
    def status(self) -> str:
        """What it does here, "" if it is not here."""
        assert self.daemon.machines is not None
        held = self.daemon.machines.named(RUNTIME)
        return held.status if held else ""


class LiveWorld:
    """Two nodes and a machine `web` on the first."""

    def __init__(self, world: World, folder: Path, port: int) -> None:
        self.world, self.most = world, 0
        self.controller: asyncio.Task[None]
        authority = certificates.authority()
        self.a = Node(world, folder / "a", "127.0.0.11", port, authority)
        self.b = Node(world, folder / "b", "127.0.0.12", port, authority)

    @classmethod
    async def make(cls, world: World, folder: Path, port: int) -> "LiveWorld":
        """The machine runs when this returns. Sockets lie below `folder`, so its path has to be short."""
        found = cls(world, folder, port)
        found.controller = await world.control()
        await found.a.start()
        await world.machine("web")
        await world.reach("web", "Running")
        await found.b.start()
        await world.told_of("b")
        return found

    async def close(self) -> None:
        """Ends the daemons; the world ends the agents."""
        await self.a.daemon.stop()
        await self.b.daemon.stop()

    def watch(self, changed: Callable[[FakeGuest, str], None]) -> Callable[[FakeGuest, str], None]:
        """Around a guest's change of state: never may two run."""

        def checked(guest: FakeGuest, status: str) -> None:
            changed(guest, status)
            here = [node.machine for node in (self.a, self.b) if node.daemon.machines is not None]
            running = [one for one in {*here, guest} if one is not None and one.status == "running"]
            self.most = max(self.most, len(running))

        return checked

    def running(self) -> list[str]:
        """Where the guest runs: never at two places."""
        return [node.name for node in (self.a, self.b) if node.status == "running"]
