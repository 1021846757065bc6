"""A devkit control plane of either implementation, whose store and module storage a test can fill."""

import json
import random
from contextlib import closing, contextmanager
from itertools import count
from types import MappingProxyType

from click.testing import CliRunner

from kube32.cli.command import app
from kube32.formats import leb128
from tests.conftest import SimCluster, own_port
from tests.e2e.support.desk import CORE
from tests.e2e.support.large_modules import large
from tests.e2e.support.projects import House

MODULES = "/apis/kube32.io/v1/modules"
_LIMITS = {
    "simulator": ("--profile", "board-psram", "--cluster-limits", "2Mi", "--memory", "1Mi", "--pods", "20"),
    "firmware": ("--psram", str(2 << 20)),
}


class FullDevkit(House):
    ADDRESSES = MappingProxyType({"control": "127.0.0.1", "card": "127.0.0.2"})

    def __init__(self, cluster):
        super().__init__(cluster)
        self._listen = f"127.0.0.1:{own_port()}"
        self._numbers = count()
        self._ballast, self._modules = [], []

    def boot(self):
        vars(self.cluster).pop("access", None)
        options = ("--listen", self._listen, "--hardware", "devkit", "--label", "kube32.io/board=devkit")
        options += ("--node-ip", self.ADDRESSES["control"])
        self.cluster.start("control", *options, "--enable-flash", *_LIMITS[self.cluster.control_plane_kind])

    def boot_worker(self):
        """The node `card`, of the same implementation."""
        kubeconfig = self.cluster.kubeconfig.with_name("worker.kubeconfig")
        options = ("--hardware", "devkit", "--node-ip", self.ADDRESSES["card"])
        if self.cluster.control_plane_kind == "firmware":
            self.cluster.board("card", *options, keeps=True)
        else:
            self.cluster.start("card", "--worker", "--kubeconfig", str(kubeconfig), *options, keeps=True)

    def restart(self, node, number):
        """Ends a node with this signal, and boots it."""
        self.cluster.processes[node].stop(number)
        (self.boot if node == "control" else self.boot_worker)()

    def cli(self, *words):
        """In this process, so that a test can patch it."""
        arguments = ["--kubeconfig", str(self.cluster.kubeconfig), *map(str, words)]
        done = CliRunner().invoke(app, arguments, catch_exceptions=False)
        print(f"$ kube32-cli {' '.join(arguments[2:])}\n{done.output}")
        return done

    def fill_store(self, free_bytes=0):
        """Leaves at most 300 bytes more than `free_bytes`."""
        self.empty_store()
        spared = self._add_ballast(free_bytes - 300) if free_bytes else None
        for size in (16_000, 2000, 250, 1):
            while name := self._add_ballast(size):
                self._ballast.append(name)
        if spared:
            assert self.send("DELETE", f"{CORE}/configmaps/{spared}")[0] == 200

    def _add_ballast(self, size):
        name = f"ballast-{next(self._numbers)}"
        status, answer = self.send(
            "POST", f"{CORE}/configmaps", {"metadata": {"name": name}, "data": {"k": "x" * size}}
        )
        assert status == 201 or "the store is full" in answer["message"], answer
        return name if status == 201 else None

    def empty_store(self):
        while self._ballast:
            assert self.send("DELETE", f"{CORE}/configmaps/{self._ballast.pop()}")[0] == 200

    def fill_modules(self, free_bytes=0):
        """Leaves at most 2 KB more than `free_bytes`."""
        self.empty_modules()
        spared = self._add_module(free_bytes) if free_bytes else None
        for size in (250_000, 50_000, 10_000, 2000):
            while name := self._add_module(size):
                self._modules.append(name)
        if spared:
            assert self.send("DELETE", f"{MODULES}/{spared}")[0] == 200

    def _add_module(self, size):
        name, module = f"ballast-{next(self._numbers)}", large(1).wasm
        content = b"\0" + random.Random(name).randbytes(size - len(module) - 7)
        length = leb128.padded(len(content), 5)
        assert self.send("POST", MODULES, {"metadata": {"name": name}})[0] == 201
        headers = {"Content-Type": "application/octet-stream"}
        status, _, body = self.cluster.http(
            "PUT", f"{MODULES}/{name}/data", module + b"\0" + length + content, headers
        )
        if status == 200:
            return name
        assert status == 507, json.loads(body)
        self.send("DELETE", f"{MODULES}/{name}")
        return None

    def empty_modules(self):
        while self._modules:
            assert self.send("DELETE", f"{MODULES}/{self._modules.pop()}")[0] == 200


@contextmanager
def full_devkit(folder, control_plane_kind):
    with closing(SimCluster(folder, control_plane_kind=control_plane_kind)) as cluster:
        devkit = FullDevkit(cluster)
        devkit.boot()
        yield devkit
