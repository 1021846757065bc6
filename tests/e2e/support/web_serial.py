"""A static site on loopback whose pages find an emulated chip through web_serial.js."""

import asyncio
from contextlib import asynccontextmanager
from pathlib import Path

from aiohttp import WSMsgType, web
from aiohttp.test_utils import TestServer

SCRIPT = Path(__file__).with_suffix(".js").read_text()
# esptool-js waits 200 ms for this response, and does not retry. It is always delayed, as it is on a busy host.
_STUB_LOADED, _BUSY_HOST_S = b"\xc0\x01\x06", 0.5


@asynccontextmanager
async def site(folder, chip):
    """The URL of the folder. Like a project's page on GitHub, it is not at the server's root."""
    loop = asyncio.get_running_loop()

    async def serial(request):
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        output = asyncio.Queue()
        chip.send = lambda data: loop.call_soon_threadsafe(output.put_nowait, data)

        async def forward():
            while True:
                data = await output.get()
                if data.startswith(_STUB_LOADED):
                    await asyncio.sleep(_BUSY_HOST_S)
                await socket.send_bytes(data)

        forwarding = asyncio.create_task(forward())
        lines = {"dataTerminalReady": False, "requestToSend": False}
        try:
            async for message in socket:
                if message.type == WSMsgType.BINARY:
                    chip.receive(message.data)
                elif message.type == WSMsgType.TEXT:
                    lines |= message.json()
                    chip.set_lines(lines["dataTerminalReady"], lines["requestToSend"])
        finally:
            chip.send = lambda data: None
            forwarding.cancel()
            await asyncio.gather(forwarding, return_exceptions=True)
        return socket

    app = web.Application()
    app.add_routes([web.get("/serial", serial), web.static("/project", folder)])
    async with TestServer(app, host="127.0.0.1") as server:
        yield str(server.make_url("/project/"))
