"""A cluster whose control plane is the firmware, and which a test can restart at the same address."""

import http.client
import json
import os
import re
import socket
from contextlib import suppress
from functools import cache, cached_property
from pathlib import Path

import pytest
from kube32_build.compile.build import need_32_bits

from kube32.console.errors import UserError
from tests.conftest import OTHER_PROGRAM, SimCluster, own_port
from tests.e2e.support.world import World
from tests.patience import PATIENCE_S
from tests.support.builds import build

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
JOIN = "/apis/kube32.io/v1/join"


@cache
def k32node():
    return Path(OTHER_PROGRAM or build("native", target="k32node") / "k32node").absolute()


def devkit_program():
    try:
        need_32_bits("devkit")
    except UserError as missing:
        pytest.skip(f"no 32-bit build: {missing}")
    return Path(os.environ.get("KUBE32_SOAK_PROGRAM") or build("devkit", target="k32node") / "k32node")


class Devkit(SimCluster):
    @cached_property
    def port(self):
        return own_port()

    @cached_property
    def plain_port(self):
        return own_port()

    @property
    def world(self):
        return World(self)

    @property
    def journal(self):
        return self.folder / "control/kube32/store/journal.img"

    def boot(self, *arguments, host="127.0.0.1", wait=True, program=None):
        vars(self).pop("access", None)
        return self.start(
            "control",
            *("--control-plane", "--enable-flash", "--no-ingress", "--console", str(self.folder / "tty")),
            *("--listen", f"{host}:{self.port}", "--plain", f"{host}:{self.plain_port}", *arguments),
            program=program or k32node(),
            wait=wait,
        )

    def join(self, name, token=None, **spec):
        body = {"apiVersion": "kube32.io/v1", "kind": "Join", "spec": {"nodeName": name, **spec}}
        status, _, answer = self.http("POST", JOIN, json.dumps(body).encode(), token=token)
        return status, json.loads(answer)

    def plain_board(self, name, *arguments):
        token = self.join(name, plain=True)[1]["status"]["token"]
        url = f"http://127.0.0.1:{self.plain_port}"
        process = self.start(name, "--join", url, "--token", token, *arguments, program=k32node())
        process.facts["token"] = token.partition(".")[0]
        return process

    def put(self, name, value):
        return self.world.json(
            "POST",
            CONFIG_MAPS,
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"k": value}},
        )

    def connection(self, context=None):
        host, port, _, default = self.access
        return http.client.HTTPSConnection(host, port, context=context or default, timeout=PATIENCE_S)

    def store_facts(self):
        return self.facts("STORE")

    def facts(self, command):
        def ask():  # the console has one client at a time, and may not have noticed that the last one left
            with socket.socket(socket.AF_UNIX) as console, suppress(ConnectionError):
                console.settimeout(PATIENCE_S)
                console.connect(str(self.folder / "tty"))
                console.sendall(f"K32_CMD:{command}\r".encode())
                answer = ""
                while "K32_OK" not in answer and (more := console.recv(4096)):
                    answer += more.decode()
                return {name: int(value) for name, value in re.findall(r"(\w+)=(\d+)", answer)}

        return self.until("the console answers", ask)
