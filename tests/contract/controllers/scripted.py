"""The Cell of the simulator's controller tests, with the firmware's API server and controllers (k32scripted)."""

import asyncio
import itertools
import subprocess
from base64 import b64decode, b64encode
from contextlib import suppress
from types import SimpleNamespace
from urllib.parse import urlencode

import orjson
from multidict import CIMultiDict

from kube32.api.http import BodyCut
from kube32.api.status import ApiFailure
from kube32.client.api import ApiClient
from kube32.client.tasks import Tasks
from kube32.client.transport import ClientResponse, Transport
from tests.unit.controllers.peers import Cell, ScriptedKubelets, json_answer

# The firmware's clock is slightly slow, so that rounding never makes a timeout look early.
MS_PER_S = 999.9


class Response(ClientResponse):
    def __init__(self, on_close):
        self.lines = asyncio.Queue()
        self._on_close = on_close

    async def read(self):
        return b"".join([chunk async for chunk in self.chunks()])

    async def chunks(self):
        while data := (await self.lines.get())["data"]:
            yield b64decode(data)

    async def close(self):
        self._on_close()


class Firmware(Transport):
    """Blocks while the program works, so the test's fake clock never runs ahead of it."""

    def __init__(self, program, folder):
        self.kubelets = ScriptedKubelets()
        self._process = subprocess.Popen([program, folder], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._loop = asyncio.get_running_loop()
        self._now_ms = round(self._loop.time() * MS_PER_S)
        self._timer = self._loop.call_soon(self.command, "tick")
        self._ids = itertools.count()
        self._responses = {}
        self._calls = Tasks()

    def command(self, verb, **fields):
        before, self._now_ms = self._now_ms, round(self._loop.time() * MS_PER_S)
        self._process.stdin.write(
            orjson.dumps({"do": verb, "elapsed": self._now_ms - before, **fields}, default=list) + b"\n"
        )
        self._process.stdin.flush()
        result = None
        while "idle" not in (line := orjson.loads(self._process.stdout.readline())):
            if "result" in line:
                result = line["result"]
            elif "call" in line:
                self._calls.spawn(self._reply, line, name="kubelet")
            else:
                self._responses[line["id"]].lines.put_nowait(line)
        self._timer.cancel()
        self._timer = self._loop.call_later(line["idle"] / MS_PER_S, self.command, "tick")
        return result

    async def _reply(self, call):
        async def sent():
            yield b64decode(call["body"])

        try:
            stream = await self.kubelets.request(call["node"], call["method"], call["target"], body=sent())
        except ApiFailure as failure:
            stream = json_answer(failure.code, message=failure.message)
        body = b""
        with suppress(BodyCut):
            async for chunk in stream:
                body += chunk
        length = int(stream.headers["Content-Length"])
        self.command(
            "reply", id=call["call"], status=stream.status, length=length, body=b64encode(body).decode()
        )

    async def send(self, method, path, *, query=None, headers=None, body=None, timeout_s=None):
        number = next(self._ids)
        response = self._responses[number] = Response(lambda: self.command("close", id=number))
        self.command(
            "request",
            id=number,
            method=method,
            target=f"{path}?{urlencode(query)}" if query else path,
            headers={name: value for name, value in (headers or {}).items() if name != "Content-Length"},
            body=b64encode(body or b"").decode(),
        )
        head = await response.lines.get()
        response.status, response.headers = head["status"], CIMultiDict(head["headers"])
        return response

    async def close(self):
        await self._calls.close()
        self._timer.cancel()
        self._process.communicate()
        assert self._process.returncode == 0

    # What the tests use of the simulator's server.cluster.store and server.cluster.pool.

    @property
    def cluster(self):
        return SimpleNamespace(store=self, pool=self)

    def get(self, key):
        return self.command("get", key=key)

    def forget(self, key):
        self.command("forget", key=key)

    _limit = property(fset=lambda self, size: self.command("limit", bytes=size))


class AsNode(Transport):
    def __init__(self, firmware, node):
        self._firmware, self._node = firmware, node

    async def send(self, method, path, *, headers=None, **rest):
        return await self._firmware.send(
            method, path, headers={**(headers or {}), "X-Node": self._node}, **rest
        )

    async def close(self):
        pass


class FirmwareCell(Cell):
    def _connect(self):
        self.client = ApiClient(self.server)

    def client_of(self, node):
        return ApiClient(AsNode(self.server, node))

    async def add_node(self, name, **allocatable):
        node = await super().add_node(name, **allocatable)
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": 1}},
        }
        await self.client.patch("Node", name, {"status": status}, subresource="status")
        return node

    async def start(self):
        self.server.command("start")
