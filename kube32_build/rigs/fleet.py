"""A fleet on loopback, for tests, the benchmark and the demo: Kubernetes, a registry, sites and their bridges."""

import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Self, TypeVar

import requests
from kube32.client.temporary_node import TemporaryNode
from kube32.console.errors import UserError
from kube32.model.objects import is_true
from kube32.system.sockets import free_port
from kube32_build.rigs.kubernetes import HOST, Kubernetes, program

T = TypeVar("T")
BIN = Path(sys.executable).parent
# An EndpointSlice cannot name loopback. Nothing connects to this documentation address: there is no kube-proxy.
PUBLISHED = "192.0.2.1"
_START_S = 180


class Fleet:
    """A context manager that stops every process that it has started. Failures raise UserError."""

    def __init__(self, folder: Path, ports: Callable[[], int] = free_port, flags: Sequence[str] = ()) -> None:
        self.folder = folder
        self.kubernetes = Kubernetes(folder / "kubernetes", ports=ports, flags=flags)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._ports = ports
        self._environment = {**os.environ, "HOME": str(folder)}
        self._session = requests.Session()
        self._session.trust_env = False
        self._session.verify = str(self.kubernetes.ca_file)
        self._session.headers["Authorization"] = f"Bearer {self.kubernetes.token}"

    def __enter__(self) -> Self:
        self.kubernetes.__enter__()
        return self

    def __exit__(self, *_: object) -> None:
        for name in list(self.processes):
            self.kill(name)
        self._session.close()
        self.kubernetes.close()

    def start(self, name: str, *command: str | Path) -> None:
        """Starts a process with a new log."""
        with (self.folder / f"{name}.log").open("wb") as log:
            self.processes[name] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self._environment
            )

    def kill(self, name: str) -> None:
        """Sends SIGKILL and waits."""
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def log(self, name: str) -> str:
        """Returns what a process has printed."""
        return (self.folder / f"{name}.log").read_text(encoding="utf-8", errors="replace")

    def until(self, what: str, check: Callable[[], T | None], timeout_s: float = 180) -> T:
        """Returns the first true result of `check`. Fails at once if a process exits."""
        deadline, pause_s = time.monotonic() + timeout_s, 0.1
        while not (found := check()):
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise UserError(f"{name} exited with status {process.returncode}:\n{self.log(name)}")
            if time.monotonic() > deadline:
                raise UserError(f"timed out after {timeout_s:g} s waiting for this condition: {what}")
            time.sleep(pause_s)
            pause_s = min(pause_s * 1.2, 0.5)
        return found

    def run(self, tool: str, *arguments: str | Path, site: str = "", stdin: str = "") -> str:
        """Runs kubectl or kube32-cli against a site, by default against Kubernetes, and returns its output."""
        kubeconfig = self.folder / site / "kubeconfig" if site else self.kubernetes.kubeconfig
        command = [BIN / tool, "--kubeconfig", kubeconfig, *arguments]
        done = subprocess.run(
            command,
            input=stdin,
            env=self._environment,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )
        if done.returncode:
            raise UserError(
                f"{tool} {arguments[0]} exited with status {done.returncode}:\n{done.stdout}{done.stderr}"
            )
        return done.stdout

    def api(self, path: str, method: str = "GET", body: Any = None) -> Any:
        """Sends a request to Kubernetes as its admin. Returns the JSON, or None if a GET finds nothing."""
        headers = {"Content-Type": "application/strategic-merge-patch+json"} if method == "PATCH" else {}
        url = f"https://{HOST}:{self.kubernetes.port}{path}"
        response = self._session.request(method, url, json=body, headers=headers, timeout=120)
        if not response.ok and (method, response.status_code) != ("GET", 404):
            raise UserError(f"{method} {path}: {response.text}")
        return response.json() if response.ok else None

    def registry(self, name: str = "registry", htpasswd: str = "") -> str:
        """Starts a registry and returns its oci:// URL. All registries of the fleet share their storage."""
        port, users, file = self._ports(), self.folder / f"{name}.htpasswd", self.folder / f"{name}.yaml"
        config = {
            "version": 0.1,
            "http": {"addr": f"{HOST}:{port}"},
            "storage": {"filesystem": {"rootdirectory": str(self.folder / "images")}},
        }
        if htpasswd:
            users.write_text(htpasswd, encoding="utf-8")
            config["auth"] = {"htpasswd": {"realm": name, "path": str(users)}}
        file.write_text(json.dumps(config), encoding="utf-8")
        self.start(name, program("docker-registry"), "serve", file)
        self.until(f"{name} listens", lambda: _listens(port))
        return f"oci://{HOST}:{port}"

    def site(self, name: str, *flags: str, node: Path = BIN / "kube32-sim") -> None:
        """Starts a site's control plane: kube32-sim, or k32node with --control-plane among `flags`."""
        self._node(name, node, "--listen", f"{HOST}:{self._ports()}", *flags)

    def worker(self, site: str, name: str, *flags: str, node: Path = BIN / "kube32-sim") -> None:
        """Adds a node to a site."""
        self._node(name, node, "--worker", "--kubeconfig", self.folder / site / "worker.kubeconfig", *flags)

    def _node(self, name: str, node: Path, *flags: str | Path) -> None:
        folder = TemporaryNode(self.folder / name)
        self.start(name, node, *folder.prepare(), *flags)
        if folder.wait(lambda: self.processes[name].poll() is None, _START_S) is None:
            raise UserError(f"node {name} did not start:\n{self.log(name)}")

    def account(self, site: str, port: int | None = None) -> Path:
        """Applies the bridge's manifests and returns its kubeconfig. `port` is that of a proxy for Kubernetes."""
        manifests = self.run("kube32-cli", "bridge", "--name", site, "--print-manifests")
        self.run("kubectl", "apply", "--validate=strict", "-f", "-", stdin=manifests)
        path = f"/api/v1/namespaces/kube-system/serviceaccounts/kube32-bridge-{site}/token"
        token = self.api(path, "POST", {"spec": {"expirationSeconds": 86400}})["status"]["token"]
        return self.kubernetes.write_kubeconfig(site, token, port)

    def bridge(self, site: str, account: Path, *flags: str) -> None:
        """Starts a site's bridge, as the process "bridge-SITE", and waits until its Node is Ready."""
        command = [
            BIN / "kube32-cli",
            "--kubeconfig",
            self.folder / site / "kubeconfig",
            "bridge",
            "--to",
            account,
        ]
        # This Kubernetes has no nodes of its own, so the clients of its Services are on this computer.
        addresses = ("--service-address", PUBLISHED, "--service-client", HOST)
        self.start(f"bridge-{site}", *map(str, command), "--name", site, *addresses, *flags)
        self.until("the bridge starts", lambda: " is a Node of " in self.log(f"bridge-{site}"))
        self.until(f"Node {site} is Ready", lambda: is_ready(self.api(f"/api/v1/nodes/{site}")))

    def endpoint(self, site: str, service: str) -> str:
        """Waits until a Service of the default namespace has a ready endpoint at the bridge, and returns its URL."""
        selector = f"kubernetes.io/service-name={service},kube32.io/site={site}"
        path = f"/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector={selector}"
        found = self.until(
            f"Service {service} has a ready endpoint",
            lambda: [item for item in self.api(path)["items"] if item["endpoints"][0]["conditions"]["ready"]],
        )
        return f"http://{HOST}:{found[0]['ports'][0]['port']}"


def is_ready(obj: dict[str, Any] | None) -> bool:
    """Whether a Pod or Node exists and is Ready."""
    return obj is not None and is_true(obj, "Ready")


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0
