"""make kairon-demo: a small Linux guest counts and answers HTTP, and moves to another node while it is asked.

Starts a control plane, the controller and two VM nodes as processes of their own, with addresses of their own on this
computer, and drives them with kaironctl as a user does. Exits with 0 only if every step was as it should be.
"""

import http.client
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import FrameType

from kube32_build.guest import guest
from kube32_build.rigs.guest_processes import kill_guests
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError

ROOT = Path(__file__).resolve().parent.parent
BIN = Path(sys.executable).parent
NODES = {"vm-a": "127.0.0.11", "vm-b": "127.0.0.12"}
PORT = 18080
PATIENCE_S = 120.0
_ENDS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
CLAIM = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "data", "namespace": "default"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "32Mi"}}},
}


class DemoFailed(Exception):
    """A step that cannot be gone on from."""


def say(text: str) -> None:
    """A heading, in bold on a terminal."""
    print(f"\n\033[1m{text}\033[0m" if sys.stdout.isatty() else f"\n== {text}", flush=True)


def ask(address: str, port: int = PORT, timeout_s: float = 5) -> list[int]:
    """What the guest says: answers given, ticks since it booted, transfers in its database. [] without an answer."""
    connection = http.client.HTTPConnection(address, port, timeout=timeout_s)
    try:
        connection.request("GET", "/")
        return [int(word) for word in connection.getresponse().read().split()]
    except OSError, http.client.HTTPException, ValueError:
        return []
    finally:
        connection.close()


class Stream:
    """Asks the guest without a pause, at whichever node it is, until stopped."""

    def __init__(self) -> None:
        self.counts: list[int] = []
        self.longest_s = 0.0
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        last = time.monotonic()
        while not self._stop.is_set():
            for address in NODES.values():
                if found := ask(address, timeout_s=1):
                    self.counts.append(found[0])
                    self.longest_s = max(self.longest_s, time.monotonic() - last)
                    last = time.monotonic()

    def stop(self) -> None:
        """Ends it."""
        self._stop.set()
        self._thread.join()


class Demo:
    """The processes below one folder, and what was found wrong."""

    def __init__(self, folder: Path, kernel: Path) -> None:
        self.folder = folder
        self.images = kernel.parent
        self.processes: list[subprocess.Popen[bytes]] = []
        self.faults = 0
        kubeconfig = folder / "control" / "kubeconfig"
        path = f"{BIN}{os.pathsep}{os.environ.get('PATH', '')}"
        self.environment = {**os.environ, "KUBECONFIG": str(kubeconfig), "PATH": path}

    def start(self, name: str, *command: str) -> None:
        """Starts a program whose log is NAME.txt."""
        with (self.folder / f"{name}.txt").open("wb") as log:
            program = shutil.which(command[0], path=self.environment["PATH"])
            if program is None:
                raise DemoFailed(f"{command[0]} not found; run make venv")
            self.processes.append(
                subprocess.Popen(
                    [program, *command[1:]],
                    env=self.environment,
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    start_new_session=True,
                )
            )

    def run(self, *command: str, stdin: str = "", show: bool = True, code: int | None = 0) -> str:
        """Runs a command, shown with what it prints."""
        if show:
            print(f"$ {' '.join(command)}", flush=True)
        done = subprocess.run(
            command, env=self.environment, input=stdin, capture_output=True, text=True, timeout=PATIENCE_S * 2
        )
        output = (done.stdout + done.stderr).strip()
        if show and output:
            print(output, flush=True)
        if code is not None and done.returncode != code:
            raise DemoFailed(f"{' '.join(command)}: exit code {done.returncode}\n{'' if show else output}")
        return output

    def check(self, what: str, fine: bool) -> None:
        """One line for what should be so."""
        self.faults += not fine
        print(f"  {'ok    ' if fine else 'FAILED'} {what}", flush=True)

    def until(self, what: str, check: Callable[[], object]) -> None:
        """Waits until `check` gives something true."""
        deadline = time.monotonic() + PATIENCE_S
        while not check():
            if time.monotonic() > deadline:
                raise DemoFailed(
                    f"timed out after {PATIENCE_S:.0f} s waiting until {what}; the logs are in {self.folder}"
                )
            time.sleep(0.2)

    def cluster(self) -> None:
        """Control plane, controller, storage, and two nodes with certificates."""
        say("A cluster with two nodes for virtual machines")
        ready = self.folder / "ready.json"
        self.start(
            "control",
            *("kube32-sim", "--name", "control", "--data-dir", str(self.folder / "control"), "--ephemeral"),
            *("--listen", "127.0.0.1:16443", "--no-ingress", "--ready-file", str(ready)),
        )
        self.until("the control plane is ready", ready.exists)
        self.run("kaironctl", "install", "--storage", show=False)
        claims = self.folder / "claims"
        claims.mkdir()
        self.start("controller", "kairon-controller", "--health-port", "0")
        self.start("storage", "kairon-storage", "--claims", str(claims))
        for name, address in NODES.items():
            root = self.folder / name[-1]
            certificates = str(root / "certificates")
            self.run("kaironctl", "certificate", name, "--address", address, "-o", certificates, show=False)
            shared = ("--root", str(root), "--address", address, "--images", str(self.images))
            self.start(f"{name}-runtime", "kairon-runtime", *shared, "--listen", f"{address}:7788")
            self.start(
                name,
                *(
                    "kairon-node",
                    "--name",
                    name,
                    "--register",
                    *shared,
                    "--runtime",
                    f"http://{address}:7788",
                ),
                *("--claims", str(claims)),
            )
        self.until("both nodes are registered", self._has_nodes)
        self.run("kaironctl", "doctor")

    def _has_nodes(self) -> bool:
        return "2 nodes can run machines" in self.run("kaironctl", "doctor", show=False, code=None)

    def address(self, machine: str) -> str:
        """Where a machine is now."""
        found = json.loads(self.run("kubectl", "get", "machine", machine, "-o", "json", show=False))
        return NODES[found["spec"]["nodeName"]]

    def machine(self) -> None:
        """A guest that boots from its kernel and keeps a database on a claim."""
        say("A Linux machine with 128 MiB of memory that counts its HTTP responses")
        self.run("kubectl", "apply", "-f", "-", stdin=json.dumps(CLAIM), show=False)
        self.run(
            *(
                "kaironctl",
                "create",
                "counter",
                "--kernel",
                "vmlinuz",
                "--claim",
                "data",
                "--memory",
                "128Mi",
            ),
            *("--guest-agent", "--forward", f"{PORT}:80"),
        )
        address = self.address("counter")
        self.until("the guest has booted", lambda: ask(address))
        self.run("kubectl", "get", "machines")
        self.run("kaironctl", "exec", "counter", "--", "/bin/uname", "-a")

    def move(self, title: str, *command: str) -> None:
        """Moves the machine while it is asked."""
        say(title)
        before, stream = self.address("counter"), Stream()
        self.until("the guest responds to requests", lambda: stream.counts)
        self.run(*command)
        here = len(stream.counts)
        self.until("the guest responds on its new node", lambda: len(stream.counts) > here + 3)
        stream.stop()
        counts = stream.counts
        self.check(
            f"the machine migrated from {before} to {self.address('counter')}",
            self.address("counter") != before,
        )
        rises = all(one < two for one, two in itertools.pairwise(counts))
        self.check(
            f"the count rose from {counts[0]} to {counts[-1]} in {len(counts)} responses and never repeated or fell",
            rises,
        )
        moves = json.loads(self.run("kubectl", "get", "machinemigrations", "-o", "json", show=False))["items"]
        status = max((move["status"] for move in moves), key=lambda found: str(found["phaseSince"]))
        encrypted = "encrypted" if status.get("dataPlaneEncrypted") else "NOT encrypted"
        print(
            f"  {status['effectiveStrategy']}, {encrypted}: the downtime was {status.get('downtimeMs')} ms of "
            f"{status.get('totalTimeMs')} ms in total; the longest wait for a response was "
            f"{stream.longest_s * 1000:.0f} ms"
        )

    def save(self) -> None:
        """A snapshot while the guest writes into its database, and a second machine from it."""
        say("A disk snapshot is taken during database writes, and a second machine starts from it")
        saved = ask(self.address("counter"), timeout_s=30)[2]
        self.run("kaironctl", "snapshot", "counter", "--name", "first")
        kept = ask(self.address("counter"), timeout_s=30)
        self.run("kaironctl", "restore", "first", "--target-claim", "copy")
        self.run("kaironctl", "delete", "counter")
        self.run(
            *("kaironctl", "create", "second", "--kernel", "vmlinuz", "--claim", "copy", "--memory", "128Mi"),
            *("--guest-agent", "--forward", f"{PORT + 1}:80"),
        )
        self.until("the second guest has booted", lambda: ask(self.address("second"), PORT + 1))
        found = ask(self.address("second"), PORT + 1, timeout_s=30)
        said = self.run(
            "kaironctl", "exec", "second", "--", "/bin/count", "--check", "/data/count.db", code=None
        )
        print(
            f"  transfers in the first database: {kept[2]}; in the second, which started from the copy: {found[2]}"
        )
        self.check("the database is consistent in the copy", "consistent after" in said)
        self.check("the second machine has the transfers made before the snapshot", found[2] >= saved)
        self.run("kaironctl", "delete", "second")

    def stop(self) -> None:
        """Ends everything, the guests too, which outlive their daemon."""
        for process in reversed(self.processes):
            process.terminate()
        for process in self.processes:
            with suppress(subprocess.TimeoutExpired):
                process.wait(20)
        for root in self.folder.glob("*/"):
            kill_guests(root)


def _end(number: int, _: FrameType | None) -> None:
    """Ended by a signal, it takes its processes along. `make` passes on what it gets, so one seldom comes alone."""
    for other in _ENDS:
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


def main() -> int:
    """Plays all steps; returns the exit code."""
    begun = time.monotonic()
    for number in _ENDS:
        signal.signal(number, _end)
    if not (ROOT / "build" / "guest" / "complete").exists():
        print("Downloading QEMU and a Linux guest from Debian (a few minutes, first run only).", flush=True)
    try:
        if shutil.which("qemu-system-x86_64") is None:
            raise MissingPackages(["qemu-system-x86", "qemu-utils"])
        kernel = guest()
    except UserError as error:
        print(f"the demo needs QEMU and a Linux guest image: {error}", file=sys.stderr)
        return 2
    folder = ROOT / "build" / "vms"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    demo = Demo(folder, kernel)
    try:
        demo.cluster()
        demo.machine()
        demo.move("The machine migrates while it serves requests", "kaironctl", "migrate", "counter")
        node = next(name for name, address in NODES.items() if address == demo.address("counter"))
        demo.move("The machine's node is evacuated", "kaironctl", "evacuate", node)
        demo.run("kubectl", "uncordon", node)
        demo.save()
    except (DemoFailed, subprocess.TimeoutExpired) as error:
        print(f"\n{error}", file=sys.stderr)
        demo.faults += 1
    finally:
        demo.stop()
    verdict = "All checks passed" if not demo.faults else f"{demo.faults} step(s) failed"
    print(f"\n{verdict}, {time.monotonic() - begun:.0f} s")
    return 1 if demo.faults else 0


if __name__ == "__main__":
    sys.exit(main())
