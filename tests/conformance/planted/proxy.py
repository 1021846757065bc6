"""A TLS proxy in front of an API server, which plants one fault at a time and counts what it alters."""

import asyncio
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import parse_qsl, urlencode, urlsplit

import orjson

from kube32.client.http import HttpTransport
from tests.conformance.planted.faults import Request, Response
from tests.conformance.planted.mqtt_relay import MqttRelay

_HOP_BY_HOP = ("host", "connection", "keep-alive", "content-length", "transfer-encoding")


class Proxy:
    """`access` is the ClusterAccess of the server. Clients send their own credentials."""

    def __init__(self, access):
        self._access = access
        self._upstream = HttpTransport(access.server, ssl_context=access.ssl_context)
        self._connections = set()
        self._mqtt = MqttRelay(self)
        self.plant(None)

    def plant(self, fault):
        self.fault, self.injected, self._memory = fault, 0, {"token": self._access.token}

    async def serve(self, reader, writer):
        """Handles one connection, for asyncio.start_server."""
        self._connections.add(asyncio.current_task())
        try:
            with suppress(OSError, asyncio.IncompleteReadError, asyncio.CancelledError):
                while await self._exchange(reader, writer):
                    await writer.drain()
        finally:
            self._connections.discard(asyncio.current_task())
            writer.close()

    async def close(self):
        for task in self._connections:
            task.cancel()
        await asyncio.gather(*self._connections)
        await self._upstream.close()
        await self._mqtt.close()

    def _altered(self, stage, request, value):
        altered = self.fault.applied(stage, request, value) if self.fault else value
        self.injected += altered != value
        return altered

    async def _exchange(self, reader, writer):
        """Forwards one request. Returns whether the connection can take another."""
        head = await reader.readuntil(b"\r\n\r\n")
        first, *lines = head.decode("latin-1").rstrip().split("\r\n")
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
        # Only the deliberately malformed requests lack a User-Agent. The server must see them as they are.
        if "user-agent" not in headers or headers.keys() & {"upgrade", "transfer-encoding"}:
            return await self._tunnel(head, reader, writer)
        method, target, _ = first.split(" ")
        path, _, query = target.partition("?")
        data = await reader.readexactly(int(headers.get("content-length", 0)))
        options = dict(parse_qsl(query, keep_blank_values=True))
        sent = Request(method, path, options, _end_to_end(headers), _parsed(data), self._memory)
        request = self._altered("request", sent, sent)
        if self.fault and self.fault.stage == "message":
            request = await self._mqtt.interposed(request)
        if request.query != sent.query:
            query = urlencode(request.query)
        body = data if request.body == sent.body else _encoded(request.body)
        async with await self._upstream.send(
            request.method,
            request.path + f"?{query}" * bool(query),
            headers=request.headers,
            body=body or None,
            timeout_s=None,
        ) as got:
            response = Response(got.status, _end_to_end(got.headers), None)
            if got.status == 200 and (sent.action.startswith("watch ") or options.get("follow") == "true"):
                writer.write(_head(response, {"transfer-encoding": "chunked", "connection": "close"}))
                await _first_of(self._stream(sent, got, writer), reader.read())
                return False
            response.body = _parsed(data := await got.read())
        altered = self._altered("response", sent, response)
        data = data if altered.body == response.body else _encoded(altered.body)
        length = got.headers.get("Content-Length", 0) if method == "HEAD" else len(data)
        writer.write(_head(altered, {"content-length": length}) + data)
        return True

    async def _stream(self, request, got, writer):
        rest = b""
        async for chunk in got.chunks():
            data = chunk
            if request.action.startswith("watch "):
                *lines, rest = (rest + chunk).split(b"\n")
                events = [e for line in lines for e in self._altered("event", request, [orjson.loads(line)])]
                data = b"".join(orjson.dumps(event) + b"\n" for event in events)
            if data:
                writer.write(b"%x\r\n%b\r\n" % (len(data), data))
        writer.write(b"0\r\n\r\n")

    async def _tunnel(self, head, reader, writer):
        url = urlsplit(self._access.server)
        responses, requests = await asyncio.open_connection(
            url.hostname, url.port, ssl=self._access.ssl_context
        )
        try:
            requests.write(head)
            await _first_of(_copy(reader, requests), _copy(responses, writer))
        finally:
            requests.transport.abort()
        return False


async def _copy(reader, writer):
    while data := await reader.read(1 << 16):
        writer.write(data)


async def _first_of(*coroutines):
    tasks = [asyncio.ensure_future(each) for each in coroutines]
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        done.pop().result()
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


def _end_to_end(headers):
    return {name.lower(): value for name, value in headers.items() if name.lower() not in _HOP_BY_HOP}


def _head(response, framing):
    lines = [f"{name}: {value}" for name, value in (response.headers | framing).items()]
    first = f"HTTP/1.1 {response.code} {HTTPStatus(response.code).phrase}"
    return "\r\n".join([first, *lines, "", ""]).encode(errors="surrogateescape")


def _parsed(data):
    with suppress(ValueError):
        if data.startswith((b"{", b"[")):
            return orjson.loads(data)
    return data


def _encoded(body):
    return body if isinstance(body, bytes) else orjson.dumps(body)
