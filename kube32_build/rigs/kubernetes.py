"""Runs an upstream Kubernetes control plane on loopback, for tests, benchmarks and demos. It has no kubelet."""

import json
import os
import shutil
import ssl
import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from typing import Self

from kube32.api.identity import pki
from kube32.console.errors import UserError
from kube32.contract import LIMITS, NAMES, paths
from kube32.system.sockets import free_port
from kube32_build.system_packages import MissingPackages

HOST = "127.0.0.1"
# The subject of the certificate with which the API server calls kubelets, as kubeadm names it.
KUBELET_CLIENT = "kube-apiserver-kubelet-client"
_START_S = 300
_PACKAGES = {"helm": "kubernetes-helm", "tgtd": "tgt", "tgtadm": "tgt"}
# Where `make deps` puts the programs.
_FOLDERS = ("kubernetes/bin", "servers/usr/bin", "servers/usr/sbin")


def program(name: str) -> str:
    """Returns the path of a program that `make deps` installs, such as etcd or oras. Raises MissingPackages."""
    installed = [str(paths.build_dir() / "toolchain" / folder) for folder in _FOLDERS]
    found = shutil.which(name, path=os.pathsep.join([*installed, *os.get_exec_path()]))
    if found is None:
        package = "kubernetes-server" if name.startswith("kube-") else _PACKAGES.get(name, name)
        raise MissingPackages([package], conda=package not in ("docker-registry", "tgt"))
    return found


class Kubernetes:
    """etcd and kube-apiserver with RBAC, as a context manager. Data, logs and credentials are in `folder`."""

    def __init__(
        self, folder: Path, *, flags: Sequence[str] = (), ports: Callable[[], int] = free_port
    ) -> None:
        self.folder = folder
        self.port = ports()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._flags = flags
        self._ports = ports
        pki.private_directory(folder)
        self.authority = pki.Authority.open(folder, LIMITS)
        self.ca_file = folder / "ca.crt"
        self.ca_file.write_text(self.authority.cert_pem, encoding="ascii")
        self.token = os.urandom(16).hex()
        self.kubeconfig = self.write_kubeconfig("admin", self.token)

    def __enter__(self) -> Self:
        try:
            self._start_api_server(self._start_etcd())
            self._wait_until_ready()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Kills the servers: their data is disposable, and a graceful stop waits a minute for watches."""
        for process in reversed(self.processes.values()):
            process.kill()
            process.wait()

    def write_kubeconfig(self, name: str, token: str, port: int | None = None) -> Path:
        """Writes a kubeconfig for a bearer token. `port` is that of a TCP proxy in front of the API server."""
        cluster = {
            "server": f"https://{HOST}:{port or self.port}",
            "certificate-authority": str(self.ca_file),
        }
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": name,
            "clusters": [{"name": name, "cluster": cluster}],
            "users": [{"name": name, "user": {"token": token}}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
        }
        path = self.folder / f"{name}.kubeconfig"
        pki.write_private(path, json.dumps(config).encode())
        return path

    def start_controllers(self, *flags: str) -> None:
        """Starts kube-scheduler, and kube-controller-manager with `flags`."""
        common = (f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0")
        self._start("kube-scheduler", *common)
        self._start(
            "kube-controller-manager",
            *common,
            f"--root-ca-file={self.ca_file}",
            f"--flex-volume-plugin-dir={self.folder / 'plugins'}",
            *flags,
        )

    def _start(self, name: str, *flags: str) -> None:
        with (self.folder / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                [program(name), *flags], stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def _start_etcd(self) -> str:
        client, peer = (f"http://{HOST}:{self._ports()}" for _ in range(2))
        self._start(
            "etcd",
            f"--data-dir={self.folder / 'etcd'}",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
        )
        return client

    def _start_api_server(self, etcd: str) -> None:
        serving, kubelet = self.folder / pki.SERVER_FILE, self.folder / "kubelet-client.pem"
        self.authority.server_pair(self.folder, [HOST, NAMES.api_server_name])
        self.authority.client_pair(kubelet, KUBELET_CLIENT)
        tokens = self.folder / "tokens.csv"
        pki.write_private(tokens, f"{self.token},admin,admin,system:masters\n".encode())
        self._start(
            "kube-apiserver",
            f"--etcd-servers={etcd}",
            f"--bind-address={HOST}",
            f"--advertise-address={HOST}",
            "--endpoint-reconciler-type=none",  # Endpoints cannot hold a loopback address
            f"--secure-port={self.port}",
            f"--tls-cert-file={serving}",
            f"--tls-private-key-file={serving}",
            f"--client-ca-file={self.ca_file}",
            f"--kubelet-client-certificate={kubelet}",
            f"--kubelet-client-key={kubelet}",
            f"--token-auth-file={tokens}",
            "--authorization-mode=Node,RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={serving}",
            f"--service-account-signing-key-file={serving}",
            "--service-cluster-ip-range=10.96.0.0/16",
            *self._flags,
        )

    def _wait_until_ready(self) -> None:
        context = ssl.create_default_context(cafile=self.ca_file)
        deadline = time.monotonic() + _START_S
        while time.monotonic() < deadline:
            for name, process in self.processes.items():
                if process.poll() is not None:
                    log = (self.folder / f"{name}.log").read_text(encoding="utf-8", errors="replace")
                    raise UserError(f"{name} exited with status {process.returncode}:\n{log[-2000:]}")
            connection = HTTPSConnection(HOST, self.port, context=context, timeout=10)
            with suppress(OSError, HTTPException), closing(connection):
                connection.request("GET", "/readyz", headers={"Authorization": f"Bearer {self.token}"})
                if connection.getresponse().status == 200:
                    return
            time.sleep(0.05)
        raise UserError(f"kube-apiserver was not ready after {_START_S} s; its log is in {self.folder}")
