"""Routes for day-2 operations: guest files, the second exec channel, VM state, pressure and the screen."""

import asyncio
from contextlib import aclosing, closing

from aiohttp import web

from kairon.kinds.websockets import tunnel
from kairon.runtime import agent, guest_files
from kairon.runtime.cgroups import Groups
from kairon.runtime.errors import BadRequest, NotFound, NotOffered, RuntimeFault, VmmFault
from kairon.runtime.held import Held
from kairon.runtime.http import Exec, Tag, body, whole
from kairon.runtime.machines import Machines
from kairon.runtime.request import read
from kairon.runtime.vmm import Channel


class Operations:
    """The handlers."""

    def __init__(self, machines: Machines, groups: Groups) -> None:
        self._machines = machines
        self._groups = groups

    def table(self) -> list[web.RouteDef]:
        """All routes."""
        vm = "/v1/vms/{id}"
        return [
            web.post(f"{vm}/agent", self._execute),
            web.get(f"{vm}/files", self._read_file),
            web.put(f"{vm}/files", self._write_file),
            web.post(f"{vm}/restore-snapshot", self._restore),
            web.post(f"{vm}/delete-snapshot", self._delete_state),
            web.get(f"{vm}/pressure", self._pressure),
            web.get(f"{vm}/vnc", self._vnc),
        ]

    def _held(self, request: web.Request) -> Held:
        return self._machines.get(request.match_info["id"])

    async def _execute(self, request: web.Request) -> web.Response:
        held = self._held(request)
        if not held.record.request.agent.enabled:
            raise NotOffered(
                "the machine was created without a second guest agent channel: "
                "set spec.guestAgent.console (agent.enabled in the runtime API), "
                "then stop and start the machine (with any local disk, stop needs --discard-disk)"
            )
        order = read(Exec, await body(request))
        limits = agent.Limits(order.timeout_seconds, order.wait_seconds)
        return web.json_response(await agent.run(held.live.second_agent, order.path, order.args, limits))

    def _file(self, request: web.Request) -> tuple[Channel, str]:
        held, path = self._held(request), request.query.get("path", "")
        if not path.startswith("/") or path.endswith("/") or "\0" in path:
            raise BadRequest(f'"{path}" is not the absolute path of a file')
        return held.live.second_agent if held.record.request.agent.enabled else held.live, path

    async def _read_file(self, request: web.Request) -> web.StreamResponse:
        response = web.StreamResponse()
        async with aclosing(guest_files.read(*self._file(request))) as pieces:
            first = await anext(pieces)
            await response.prepare(request)
            try:
                await response.write(first)
                async for piece in pieces:
                    await response.write(piece)
            except RuntimeFault, ConnectionError:
                if request.transport is not None:
                    request.transport.abort()  # a part must not look like the whole file
        return response

    async def _write_file(self, request: web.Request) -> web.Response:
        await guest_files.write(*self._file(request), request.content.iter_chunked(guest_files.PIECE_BYTES))
        return web.json_response({})

    async def _restore(self, request: web.Request) -> web.Response:
        held = self._held(request)
        await whole(self._machines.restore(held, read(Tag, await body(request)).tag))
        return web.json_response(held.answer())

    async def _delete_state(self, request: web.Request) -> web.Response:
        held, tag = self._held(request), read(Tag, await body(request)).tag
        async with self._machines.changing(held):
            if tag not in await held.live.snapshots():
                raise NotFound(
                    f"machine {held.record.request.name} has no saved state {tag}: see kaironctl state list"
                )
            await held.live.delete_snapshot(tag)
            held.record.saved_hardware.pop(tag, None)
        return web.json_response(held.answer())

    async def _pressure(self, request: web.Request) -> web.Response:
        held = self._held(request)
        if not (pressure := self._groups.stats(held.record.id, held.live.pid)["pressure"]):
            raise NotOffered(
                "pressure statistics require a kernel with PSI and write access to cgroup v2: "
                "start kairon-runtime with its systemd unit or as root, then halt and start the machine"
            )
        return web.json_response(pressure)

    async def _vnc(self, request: web.Request) -> web.WebSocketResponse:
        try:
            reader, writer = await asyncio.open_unix_connection(self._held(request).folder / "vnc.sock")
        except OSError as error:
            raise VmmFault(
                f"cannot connect to the machine's VNC server: {error.strerror}; "
                "check that the machine is running and is not a sandbox"
            ) from None
        socket = web.WebSocketResponse(heartbeat=20)
        with closing(writer):
            await socket.prepare(request)
            await tunnel(socket, reader, writer)
        return socket
