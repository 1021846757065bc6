"""Scripted parts that send the same bytes again and again."""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.board import RemoteBoard
from kube32.client.transport import TransportError
from kube32.testing.rig.board_input import Input


class Streams:
    """`tasks` has one for each serial port whose part is sending."""

    def __init__(self, board: RemoteBoard) -> None:
        self._board = board
        self.tasks: dict[int, asyncio.Task[None]] = {}

    async def take(self, action: Input) -> bool:
        """Ends the stream that the action replaces. Returns whether the action has started one."""
        if action.every_s or action.disconnects:
            await self._stop(action.port)
        if action.every_s:
            self.tasks[action.port] = asyncio.create_task(self._repeat(action))
        return bool(action.every_s)

    async def close(self) -> None:
        """Ends all streams."""
        for port in list(self.tasks):
            await self._stop(port)

    async def _stop(self, port: int) -> None:
        if task := self.tasks.pop(port, None):
            task.cancel()
            await asyncio.wait([task])

    async def _repeat(self, action: Input) -> None:
        while True:
            with suppress(ApiError, TransportError, TimeoutError):  # no pod has the port, or the board is off
                await action.apply(self._board)
            await asyncio.sleep(action.every_s)
