"""A whole system as processes of their own: API server, controller, and two nodes with real QEMU, between which one
guest goes back and forth.
"""

import http.client
import json
import os
import signal
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from kairon.kinds.tables import MACHINE, MIGRATION
from tests import warm
from tests.conftest import BIN, SimCluster, own_port
from tests.kairon.daemons import answers, images_in
from tests.support.waiting import poll

ADDRESSES = {"vm-a": "127.0.0.11", "vm-b": "127.0.0.12"}
# As root, this node has a disk of its own that can be filled.
SMALL = "vm-b"
_BLOCK = 4096
_DISK = 32 << 20
RUNTIME = "kairon-default-web"
_PATHS = {
    kind.kind: f"/apis/{kind.api_version}/namespaces/default/{kind.plural}" for kind in (MACHINE, MIGRATION)
}
_OVER = ("Succeeded", "Failed", "Cancelled")
# Phases in which a target has nothing more to do.
_FORGOTTEN = ("Unsupported", "Committed", "Aborted")


@dataclass
class Program:
    """One program that is started again after its death, as a service manager does."""

    name: str
    command: list[str]
    folder: Path
    process: Any = None

    @property
    def _wish(self) -> Path:
        return self.folder / f"{self.name}.wish"

    @property
    def log(self) -> Path:
        return self.folder / f"{self.name}.txt"

    def start(self, *options: str) -> None:
        self.process = warm.start(["moments", str(self._wish), *self.command, *options], self.log)

    def wish(self, moment: str) -> None:
        """It is to stand still there, once."""
        new = self._wish.with_suffix(".new")
        new.write_text(moment)
        new.rename(self._wish)

    def stands(self) -> None:
        """Returns when the moment has come."""
        poll(
            f"{self.name} is at its moment: {self.log}",
            lambda: not self._wish.exists() and self._is_stopped(),
        )

    def _is_stopped(self) -> bool:
        state = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()[0]
        return state == "T"

    def forget(self) -> None:
        """The moment did not come."""
        self._wish.unlink(missing_ok=True)

    def signal(self, number: signal.Signals) -> None:
        self.process.send_signal(number)

    def kill(self) -> None:
        """As a crash does."""
        self.signal(signal.SIGKILL)
        self.process.wait(60)

    def restart(self, *options: str) -> None:
        """With these options as well, until the next time."""
        self.kill()
        self.start(*options)

    def die(self) -> None:
        """The same, and it is started again."""
        self.kill()
        self.start()

    def go_on(self) -> None:
        """After it stood still."""
        self.signal(signal.SIGCONT)


@dataclass
class Node:
    """One node's agent and runtime."""

    name: str
    root: Path
    agent: Program
    runtime: Program

    @property
    def address(self) -> str:
        return ADDRESSES[self.name]

    def records(self) -> list[dict[str, Any]]:
        """What its runtime has written of its machines."""
        found = []
        for path in self.root.glob("vms/*/vm.json"):
            with suppress(FileNotFoundError):
                found.append(json.loads(path.read_text()))
        return found

    def pids(self) -> list[int]:
        """Its QEMUs."""
        pids = [record["pid"] for record in self.records()]
        return [pid for pid in pids if pid and Path(f"/proc/{pid}/cmdline").exists()]

    def machine(self) -> dict[str, Any]:
        """What its runtime says of the machine; {} if there is none, or nobody answers."""
        host, port = self.runtime.command[-1].split(":")
        connection = http.client.HTTPConnection(host, int(port), timeout=0.5)
        with suppress(OSError, http.client.HTTPException, ValueError):
            try:
                token = (self.root / "token").read_text().strip()
                connection.request(
                    "GET", f"/v1/vms?name={RUNTIME}", headers={"Authorization": f"Bearer {token}"}
                )
                return next(iter(json.loads(connection.getresponse().read())["items"]), {})
            finally:
                connection.close()
        return {}

    def kill_guest(self) -> None:
        """As a crash of QEMU does, or the host's lack of memory. Its runtime knows of it when this returns."""
        self.signal_guest(signal.SIGKILL)
        poll("the runtime sees it", lambda: self.machine().get("status") in ("stopped", "failed"))

    def signal_guest(self, number: signal.Signals) -> None:
        """To its QEMU."""
        (pid,) = self.pids()
        os.kill(pid, number)

    def fill(self) -> None:
        """Nothing more can be written on its disk, which has to be a small one."""
        with suppress(OSError), (self.root / "filling").open("ab", buffering=0) as file:
            while True:
                file.write(bytes(_BLOCK))

    def empty(self) -> None:
        """There is room again."""
        (self.root / "filling").unlink()

    def departures(self) -> list[str]:
        return [path.name for path in self.root.glob("node/departures/*.json")]

    def arrivals(self) -> list[str]:
        """The phases of its target's journal."""
        return [json.loads(path.read_text())["phase"] for path in self.root.glob("node/arrivals/*.json")]


@dataclass
class System:
    """All of it below one folder. The disk is a claim's, which both nodes see, or it is `copied`: then no lock keeps
    a second copy from running, but only what the agents have promised.
    """

    folder: Path
    kernel: Path
    copied: bool = False
    programs: list[Program] = field(default_factory=list)
    nodes: dict[str, Node] = field(default_factory=dict)
    port: int = field(default_factory=own_port)
    peer_port: int = field(default_factory=own_port)
    api_port: int = field(default_factory=own_port)
    moves: int = 0
    small: tuple[str, ...] = (SMALL,)
    small_size: str = "64m"
    agent_options: tuple[str, ...] = ()

    def start(self) -> "System":
        self.cluster = SimCluster(self.folder)
        self.start_api()
        self.ctl("install")
        (self.folder / "claims").mkdir()
        config = ["--kubeconfig", str(self.cluster.kubeconfig)]
        # With a name of its own it takes up its Lease at once after its death.
        controller = ["kairon-controller", *config, "--health-port", "0", "--identity", "one"]
        self.controller = self._run("controller", controller)
        images_in(self.folder, self.kernel)
        for name in ADDRESSES:
            self.nodes[name] = self._node(name, config)
        poll("both nodes are there", lambda: "2 nodes can run machines" in self.ctl("doctor", code=None))
        return self

    def _run(self, name: str, command: list[str]) -> Program:
        program = Program(name, command, self.folder)
        program.start()
        self.programs.append(program)
        return program

    def start_storage(self) -> None:
        """For snapshots."""
        self.ctl("install", "--storage")
        config = ["--kubeconfig", str(self.cluster.kubeconfig)]
        self._run("storage", ["kairon-storage", *config, "--claims", str(self.folder / "claims")])

    def start_api(self) -> None:
        """The control plane, with what it knew."""
        self.cluster.start("control", "--listen", f"127.0.0.1:{self.api_port}", "--no-ingress", keeps=True)

    def kill_api(self) -> None:
        """As a crash does."""
        process = self.cluster.processes["control"]
        process.popen.kill()
        process.popen.wait(60)

    def _node(self, name: str, config: list[str]) -> Node:
        root, address = self.folder / name[-1], ADDRESSES[name]
        if name in self.small and os.geteuid() == 0:
            root.mkdir()
            # Where that is not allowed, the test that needs it is skipped.
            self.cluster.run(
                "mount", "-t", "tmpfs", "-o", f"size={self.small_size}", "none", str(root), code=None
            )
        self.ctl("certificate", name, "--address", address, "-o", str(root / "certificates"))
        shared = ["--root", str(root), "--address", address, "--images", str(self.folder / "images")]
        port = own_port()
        runtime = ["kairon-runtime", *shared, "--accelerator=tcg", "--listen", f"{address}:{port}"]
        agent = ["kairon-node", *config, *shared, "--name", name, "--register", "--health-port", "0"]
        agent += ["--runtime", f"http://{address}:{port}", "--peer-port", str(self.peer_port)]
        agent += ["--claims", str(self.folder / "claims"), *self.agent_options]
        return Node(name, root, runtime=self._run(f"{name}-runtime", runtime), agent=self._run(name, agent))

    def close(self) -> None:
        """Ends all, the guests too."""
        for program in self.programs:
            program.signal(signal.SIGKILL)
        for pid in self.guests():
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.cluster.close()
        for name in ("claims", *(node[-1] for node in self.small)):
            if (small := self.folder / name).is_mount():
                self.cluster.run("umount", "--lazy", str(small))

    # What a user does.

    def ctl(self, *words: str, code: int | None = 0) -> str:
        """Runs kaironctl."""
        return self.cluster.run(str(BIN / "kaironctl"), *words, code=code)

    def ask(self, method: str, kind: str, name: str = "", body: Any = None) -> Any:
        """One request for a Machine or a migration; None if it is not there."""
        types = {"PATCH": "application/merge-patch+json"}
        headers = {"Content-Type": types.get(method, "application/json")}
        data = None if body is None else json.dumps(body).encode()
        status, _, text = self.cluster.http(method, f"{_PATHS[kind]}/{name}".rstrip("/"), data, headers)
        assert status < 300 or status == 404, f"{method} {kind} {name}: {status} {text.decode()}"
        return json.loads(text) if status < 300 else None

    def boot(self, *options: str, resources: dict[str, str] | None = None) -> None:
        """Makes the machine; its guest answers when this returns. kaironctl has no flags for `resources`."""
        if self.copied:
            (self.folder / "images" / "empty.img").write_bytes(bytes(_DISK))
            disk = ("--image", "empty.img")
        else:
            self._claim()
            disk = ("--claim", "data")
        if resources:
            spec = {"cpu": "1", "memory": "128Mi", **resources}
            kind = {"apiVersion": MACHINE.api_version, "kind": "MachineInstanceType"}
            body = {**kind, "metadata": {"name": "web"}, "spec": spec}
            self.cluster.kubectl("apply", "-f", "-", stdin=json.dumps(body))
            options += ("--instance-type", "web")
        self.ctl(
            *("create", "web", "--kernel", "vmlinuz", *disk, "--memory", "128Mi"),
            *("--forward", f"{self.port}:80", *options),
        )
        answers(self.here.address, self.port)

    def _claim(self) -> None:
        claim = {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": "data"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "32Mi"}}},
        }
        self.cluster.kubectl("apply", "-f", "-", stdin=json.dumps(claim))

    @property
    def here(self) -> Node:
        """The machine's node."""
        return self.nodes[self.ask("GET", "Machine", "web")["spec"]["nodeName"]]

    @property
    def there(self) -> Node:
        """The other one."""
        here = self.here
        return next(node for node in self.nodes.values() if node is not here)

    def migrate(self, **spec: Any) -> str:
        """Begins to move the machine; the migration's name."""
        self.moves += 1
        name = f"move-{self.moves}"
        body = {
            "apiVersion": MIGRATION.api_version,
            "kind": MIGRATION.kind,
            "metadata": {"name": name},
            "spec": {"machineName": "web", "strategy": "live", **spec},
        }
        self.ask("POST", "MachineMigration", body=body)
        return name

    def status(self, move: str) -> Any:
        """Of a migration."""
        return self.ask("GET", "MachineMigration", move).get("status") or {}

    def reaches(self, name: str, *phases: str) -> Any:
        """The status of a migration, once it is in one of these phases."""
        last: dict[str, Any] = {}

        def there() -> Any:
            last.update((self.ask("GET", "MachineMigration", name) or {}).get("status") or {})
            phase = last.get("phase")
            assert phase in phases or phase not in _OVER, f"{name} is not {phases}: {last}"
            return phase in phases and last

        return poll(f"{name} is {phases}", there)

    def cancel(self, move: str) -> None:
        """As `kaironctl cancel-migration` does."""
        self.ask("PATCH", "MachineMigration", move, {"spec": {"cancel": True}})

    def recover(self, move: str, action: str, diagnosis: str) -> None:
        """A person decides, once that is the diagnosis."""
        self.reaches(move, "NeedsRecovery")
        poll(
            f"{move} is {diagnosis}",
            lambda: self._recovery(move).get("diagnosis") == diagnosis,
        )
        self.ctl("recover", move, "--action", action, "--diagnosis", diagnosis, "--reason", "I looked")

    def _recovery(self, move: str) -> Any:
        return self.ask("GET", "MachineMigration", move)["status"].get("recovery") or {}

    def program(self, who: str) -> Program:
        """Of the next migration: source, target, controller, or the runtime of one of the two nodes."""
        if who == "controller":
            return self.controller
        node = self.here if who.startswith("source") else self.there
        return node.runtime if who.endswith("runtime") else node.agent

    def guests(self) -> list[int]:
        """All QEMUs of this system, whether their runtimes know them or not."""
        found = []
        for path in Path("/proc").glob("[0-9]*/cmdline"):
            with suppress(OSError):
                words = path.read_bytes()
                if words.startswith(b"qemu-system") and f"path={self.folder}/".encode() in words:
                    found.append(int(path.parent.name))
        return found

    def settles(self, move: str, node: Node) -> None:
        """Returns when the guest answers at `node`, and nothing is left of the migration anywhere."""
        answers(node.address, self.port)
        poll(f"nothing is left of {move}: {self.folder}", lambda: not self.left(move, node))

    def left(self, move: str, node: Node) -> list[str]:
        """What should not be there any more, or not yet, once the guest is at `node` for good."""
        found = [f"{one.name} promises {one.departures()}" for one in self.nodes.values() if one.departures()]
        for one in self.nodes.values():
            found += [f"{one.name} expects: {p}" for p in one.arrivals() if p not in _FORGOTTEN]
            for record in one.records():
                if one is not node or record.get("hold") or record.get("network_quiesced"):
                    found.append(f"{one.name} has a machine: {record}")
        found += [f"process {pid} is nobody's" for pid in self.guests() if pid not in node.pids()]
        meta = (self.ask("GET", "MachineMigration", move) or {}).get("metadata") or {}
        found += meta.get("finalizers") or []
        machine = self.ask("GET", "Machine", "web")
        if (machine["status"].get("phase"), machine["status"].get("nodeName")) != ("Running", node.name):
            found.append(f"the Machine is {machine['status']}")
        marks = [
            mark
            for mark in machine["metadata"].get("annotations") or {}
            if "adopt" in mark or "migration" in mark
        ]
        return found + marks
