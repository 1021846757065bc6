"""A cluster with the real API server, controller and agents, and runtimes in memory. Nobody waits for a clock."""

import asyncio
import base64
import itertools
import json
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.support.waiting import until_changed
from tests.unit.controllers.peers import Cell, eventually

from kairon.controller.controller import Controller
from kairon.controller.metrics import Metrics, gauges
from kairon.controller.view import Settings
from kairon.ctl import agent_accounts
from kairon.ctl.cluster import Cluster
from kairon.ctl.install import install
from kairon.kinds.health import Health
from kairon.kinds.release import VERSION
from kairon.kinds.tables import MACHINE, MIGRATION, NAMES
from kairon.node.context import Options
from kairon.node.main import Agent, Registration
from kairon.node.runtime import Runtime, RuntimeFault
from kairon.storage.snapshots import Storage
from kube32.client.api import ApiClient
from kube32.client.informer import Informer
from kube32.sim.inprocess import InProcessTransport

Obj = dict[str, Any]
# By the clock that does not wait.
_LONG_S = 1000
DISCARD = {"annotations": {"kairon.zyvor.dev/discard-disk": "true"}}
_AFTER = {"start": "running", "resume": "running", "pause": "paused", "stop": "stopped"}


class MemoryRuntime(Runtime):
    """What kairon-runtime answers, without guests. `calls` counts what changed something."""

    def __init__(self) -> None:
        super().__init__("memory:", Path("token"))
        self.vms: dict[str, Obj] = {}
        self.calls: Counter[str] = Counter()
        self.refuses: dict[str, RuntimeFault] = {}
        self.live = True
        # How many file systems are still frozen when the guest is let go.
        self.thawed = 1
        self.during: Callable[[str], None] = lambda path: None
        self._numbers = itertools.count(1)

    async def _call(self, method: str, path: str, body: Obj | None = None, **query: str) -> Any:
        await asyncio.sleep(0)
        parts = path.removeprefix("/v1/").split("/")
        if path == "/v1/runtime/capabilities":
            row = {"backend": "qemu", "live": self.live, "transports": ["tcp"]}
            return {"migration": [row], "snapshot": [], "version": VERSION}
        if method == "GET":
            names = [query["name"]] if query else list(self.vms)
            return {"items": [self.vms[name] for name in names if name in self.vms]}
        self.during(path)
        verb = "create" if len(parts) == 1 else "delete" if method == "DELETE" else "/".join(parts[2:])
        if verb in self.refuses:
            raise self.refuses[verb]
        self.calls[verb] += 1
        if verb == "create":
            assert body is not None
            return self.put(body)
        record = next(vm for vm in self.vms.values() if vm["id"] == parts[1])
        if verb == "delete":
            del self.vms[record["name"]]
            return None
        if verb == "hotplug/cpu":
            record["hardware"]["vcpus"] += body["add_vcpus"]
            return {"vcpus": record["hardware"]["vcpus"]}
        if verb == "network/link":
            record["link_down"] = body["down"]
        if verb == "qga/fsthaw":
            return {"thawed": self.thawed}
        record["status"] = _AFTER.get(verb, record["status"])
        return record

    def put(self, request: Obj, status: str = "running") -> Obj:
        """A machine is there."""
        record = {"id": f"vm-{next(self._numbers)}", "name": request["name"], "request": request}
        record["hardware"] = {name: request[name] for name in ("vcpus", "memory_mib")}
        self.vms[request["name"]] = {**record, "status": status, "guest_ip": "10.0.2.15"}
        return self.vms[request["name"]]


class World:
    """The cluster. `images/disk.img` is an image on every node."""

    def __init__(self, cell: Cell, folder: Path) -> None:
        self.cell = cell
        self.client: ApiClient = cell.client
        self.folder = folder
        self.runtimes: dict[str, MemoryRuntime] = {}
        self.agents: dict[str, Agent] = {}
        self.machines = Informer(cell.client, MACHINE)
        self.migrations = Informer(cell.client, MIGRATION)
        self.history: list[tuple[str, str]] = []
        self._changed = asyncio.Event()
        self._tasks: list[asyncio.Task[None]] = []

    @classmethod
    async def make(cls, folder: Path) -> "World":
        """A cluster that knows machines, and has no node."""
        (folder / "images").mkdir()
        (folder / "images" / "disk.img").write_bytes(b"disk")
        found = cls(await Cell.make(folder), folder)
        await install(Cluster(found.client, "default"), storage=True)
        for informer in (found.machines, found.migrations):
            informer.subscribe(found._on_change)
            found._tasks.append(asyncio.create_task(informer.run()))
            await informer.synced.wait()
        return found

    def _on_change(self, kind: str, obj: Obj, old: Obj | None) -> None:
        phase = (obj.get("status") or {}).get("phase", "")
        name = obj["metadata"]["name"]
        if kind != "DELETED" and (old is None or (old.get("status") or {}).get("phase", "") != phase):
            self.history.append((name, phase))
        self._changed.set()

    async def control(self, **settings: Any) -> asyncio.Task[None]:
        """Starts a controller."""
        self.health = Health(self._yes, lambda: gauges(found.view))
        client = ApiClient(self.cell.transport)
        found = Controller(client, Settings(**settings), self.health, Metrics(self.health))
        self.view = found.view
        task = asyncio.create_task(found.run())
        self._tasks.append(task)
        return task

    async def _yes(self) -> bool:
        return True

    async def node(
        self, name: str, labels: Obj | None = None, cpu: str = "8", live: bool = True, **options: Any
    ) -> Agent:
        """Starts a node with its agent. Without `live` its runtime cannot move running machines."""
        runtime = self.runtimes.setdefault(name, MemoryRuntime())
        runtime.live = live
        options.setdefault("state", self.folder / "state" / name)
        agent = Agent(
            await self.client_of(name),
            runtime,
            Options(node=name, address="127.0.0.1", images=self.folder / "images", **options),
            Registration(labels or {}, {"cpu": cpu, "memory": "16Gi", "pods": "0"}),
        )
        self.agents[name] = agent
        await agent.start()
        await self.told_of(name)
        return agent

    async def client_of(self, node: str) -> ApiClient:
        """A client with the credential that `kaironctl certificate` gives the node's agent."""
        return self.client_with(await agent_accounts.issue(Cluster(self.client, "default"), node))

    def client_with(self, secret: Obj) -> ApiClient:
        """A client with the token in a Secret's data."""
        token = base64.b64decode(secret["token"]).decode()
        return ApiClient(InProcessTransport(self.cell.server, token, asyncio.get_running_loop()))

    async def told_of(self, node: str) -> None:
        """Waits until the controller can know of a node's agent."""

        async def told() -> bool:
            leases = await self.client.list("Lease", NAMES.system_namespace)
            return any(lease["metadata"]["name"] == f"kairon-node-{node}" for lease in leases.items)

        await eventually(told)

    async def machine(self, name: str, *, cpu: str = "1", labels: Obj | None = None, **spec: Any) -> Obj:
        """Makes a Machine."""
        resources = {"cpu": cpu, "memory": "512Mi", **spec.pop("resources", {})}
        body = {
            "apiVersion": MACHINE.api_version,
            "kind": "Machine",
            "metadata": {"name": name, "namespace": "default", "labels": labels or {}},
            "spec": {"image": {"path": "disk.img"}, "resources": resources, **spec},
        }
        return await self.client.create(MACHINE, body, "default")

    async def change(self, name: str, **spec: Any) -> None:
        """Changes a Machine's spec."""
        await self.client.patch(MACHINE, name, {"spec": spec}, "default")

    async def stop(self, name: str) -> None:
        """Stops a Machine, and discards its local disk."""
        await self.client.patch(
            MACHINE, name, {"metadata": DISCARD, "spec": {"powerState": "Stopped"}}, "default"
        )

    async def power(self, name: str, power: str) -> None:
        """Sets a power state. Stopped discards the local disk."""
        await (self.stop(name) if power == "Stopped" else self.change(name, powerState=power))

    async def migrate(self, machine: str, name: str = "", discard: bool = False, **spec: Any) -> str:
        """Makes a MachineMigration; its name."""
        body = {
            "apiVersion": MIGRATION.api_version,
            "kind": "MachineMigration",
            "metadata": {
                "name": name or f"move-{machine}",
                "namespace": "default",
                **(DISCARD if discard else {}),
            },
            "spec": {"machineName": machine, **spec},
        }
        await self.client.create(MIGRATION, body, "default")
        return str(body["metadata"]["name"])

    def seen(self, name: str) -> Obj:
        """A Machine or MachineMigration as last seen, {} if there is none."""
        return self.machines.get("default", name) or self.migrations.get("default", name) or {}

    def phase(self, name: str) -> str:
        """Its phase."""
        return str((self.seen(name).get("status") or {}).get("phase", ""))

    def on(self, machine: str) -> list[str]:
        """The nodes whose runtimes have the machine."""
        return [node for node, runtime in self.runtimes.items() if f"kairon-default-{machine}" in runtime.vms]

    async def until(self, check: Callable[[], Any]) -> Any:
        """Waits for a change after which `check` gives something true."""
        return await until_changed(self._changed, check, _LONG_S)

    async def reach(self, name: str, phase: str) -> Obj:
        """Waits for a phase; the object then."""
        try:
            await self.until(lambda: self.phase(name) == phase)
        except TimeoutError:
            raise AssertionError(f"{name} is not {phase}: {json.dumps(self.seen(name), indent=1)}") from None
        return self.seen(name)

    async def storage(self) -> Path:
        """Starts what makes VolumeSnapshots. Returns the folder for the nodes' `claims`."""
        folder = self.folder / "claims"
        folder.mkdir()
        self._tasks.append(asyncio.create_task(Storage(self.client, folder).run()))
        return folder

    async def claim(self, name: str, size: str = "1Mi") -> None:
        """Makes a PersistentVolumeClaim."""
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
        meta = {"name": name, "namespace": "default"}
        body = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta, "spec": spec}
        await self.client.create("PersistentVolumeClaim", body, "default")

    async def close(self) -> None:
        """Stops everything."""
        for agent in self.agents.values():
            await agent.stop()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await self.cell.close()


def finalizers(obj: Obj) -> list[str]:
    """Who still has something to clean up."""
    return obj["metadata"].get("finalizers") or []
