"""Stands between the control plane and a scenario's MQTT broker, and alters what the control plane publishes."""

import asyncio
import copy
from base64 import b64decode, b64encode
from contextlib import suppress
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from functools import partial
from urllib.parse import urlsplit

from kube32.contract.mqtt import WORDS

_PUBLISH = 3


@dataclass
class Message:
    topic: str
    is_retained: bool


class MqttRelay:
    def __init__(self, proxy):
        self._proxy, self._servers, self._tasks = proxy, [], set()

    async def interposed(self, request):
        """If the request sets the broker, a copy that names this relay instead."""
        if request.action not in ("create Secret", "update Secret"):
            return request
        body = copy.deepcopy(request.body)
        if body["metadata"]["name"] == WORDS["secret_name"]:
            port = urlsplit(b64decode(body["data"]["url"]).decode()).port
            self._servers.append(await asyncio.start_server(partial(self._serve, port), "127.0.0.1", 0))
            url = f"mqtt://127.0.0.1:{self._servers[-1].sockets[0].getsockname()[1]}"
            body["data"]["url"] = b64encode(url.encode()).decode()
        return replace(request, body=body)

    async def close(self):
        for server in self._servers:
            server.close()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _serve(self, port, reader, writer):
        from_broker, to_broker = await asyncio.open_connection("127.0.0.1", port)
        for source, sink in (
            (partial(self._packet, reader), to_broker),
            (partial(from_broker.read, 65536), writer),
        ):
            self._tasks.add(asyncio.create_task(_copy(source, sink)))

    async def _packet(self, reader):
        head, length = bytearray(await reader.readexactly(1)), 0
        while len(head) == 1 or head[-1] & 0x80:
            head += await reader.readexactly(1)
            length |= (head[-1] & 0x7F) << 7 * (len(head) - 2)
        rest, fault = await reader.readexactly(length), self._proxy.fault
        if head[0] >> 4 == _PUBLISH and fault and fault.stage == "message":
            message = Message(rest[2 : 2 + int.from_bytes(rest[:2])].decode(), bool(head[0] & 1))
            if fnmatchcase(message.topic, fault.target):
                fault.alter(message)
                self._proxy.injected += message.is_retained != head[0] & 1
                head[0] = head[0] & ~1 | message.is_retained
        return bytes(head) + rest


async def _copy(read, writer):
    try:
        with suppress(OSError, asyncio.IncompleteReadError):
            while data := await read():
                writer.write(data)
    finally:
        writer.close()
