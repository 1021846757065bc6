"""/hardware: the state and the inputs of a simulated board (docs/reference/hardware.md)."""

import asyncio
import re
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from aiohttp import web

from kube32.contract import text
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware import inputs, state, status_screen
from kube32.hardware.board import Board
from kube32.hardware.errors import InputError, bad_input, no_input
from kube32.kubelet.endpoints.answers import Refusal, json_answer, not_found
from kube32.kubelet.endpoints.proxy import read_body
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.state.node_services import NodeServices
from kube32.model.objects import Obj, status_of


class HardwareEndpoint:
    """Of one node, with or without a board. It calls `on_input` after a request has changed an input or a part."""

    def __init__(
        self,
        node: NodeServices,
        registry: Registry,
        free_bytes: Callable[[], int],
        on_input: Callable[[], None],
    ) -> None:
        self._on_input = on_input
        self.board = node.hardware
        self._node = node
        self._registry = registry
        self._free_bytes = free_bytes

    async def answer(self, request: web.BaseRequest, path: str) -> web.Response:
        """`path` is what follows /hardware/."""
        board = self.board
        if board is None:
            raise not_found(text.hardware.no_hardware(node=self._node.node_name))
        body = await read_body(request, HARDWARE_LIMITS.input_bytes, self._node.limits)
        try:
            match request.method, path:
                case "GET", "":
                    await _wait_for_change(board, request.query.get("after", "0"))
                    with board.lock:
                        status_screen.refresh(board, self._status())
                        return json_answer(state.describe(board, ready=self._node.lease_fresh()))
                case "GET", "screen" if "display" in board.layout.parts:
                    with board.lock:
                        status_screen.refresh(board, self._status())
                        return web.Response(body=bytes(board.screen.pixels))
                case "POST", "keys":
                    await inputs.type_keys(board, body)
                case "PUT", _:
                    await inputs.set_input(board, path, body)
                case "DELETE", _:
                    inputs.remove_input(board, path)
                case _:
                    raise no_input(path)
        except InputError as error:
            raise Refusal(error.reason, str(error)).with_cause(error.cause_name) from None
        self._on_input()
        return json_answer({})

    def _status(self) -> status_screen.NodeStatus:
        node, workers = self._node, sorted(self._registry.all(), key=lambda worker: worker.key)
        return status_screen.NodeStatus(
            name=node.node_name,
            problem="" if node.lease_fresh() else text.hardware.unreachable(),
            network=node.facts.ip,
            free_bytes=self._free_bytes(),
            pods=[(worker.key[1], _pod_state(status_of(worker.pod))) for worker in workers],
        )


def _pod_state(status: Obj) -> str:
    first = (status.get("containerStatuses") or [{}])[0]
    return str(first.get("state", {}).get("waiting", {}).get("reason") or status.get("phase", ""))


async def _wait_for_change(board: Board, after: str) -> None:
    if not re.fullmatch("-?[0-9]{1,18}", after):
        raise bad_input("after", "a number")
    changed = asyncio.Event()
    listener = partial(asyncio.get_running_loop().call_soon_threadsafe, changed.set)
    with board.lock:
        if board.change != int(after):
            return
        board.listeners.add(listener)
    try:
        with suppress(TimeoutError):
            async with asyncio.timeout(HARDWARE_LIMITS.change_wait_ms / 1000):
                await changed.wait()
    finally:
        with board.lock:
            board.listeners.discard(listener)
