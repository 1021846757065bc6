"""Saves the board's screen."""

import asyncio
from pathlib import Path

from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.system.disk import write_atomic
from kube32.testing import screenshots

_SETTLE_S = 0.2  # a screen that is unchanged for this long is complete
_SETTLE_READS = 10


async def save(board: RemoteBoard, output: Path, name: str) -> bytes:
    """Saves the screen once it has stopped changing, and returns its pixels."""
    state = await board.state()
    screen = await board.screen(state)
    for _ in range(_SETTLE_READS):
        await asyncio.sleep(_SETTLE_S)
        before, screen = screen, await board.screen(state)
        if before.pixels == screen.pixels:
            break
    png = screen.png()
    try:
        output.mkdir(parents=True, exist_ok=True)
        write_atomic(output / name, png, mode=0o644, durable=False)
    except OSError as error:
        raise UserError(f"{output / name}: {error.strerror}") from None
    return screenshots.pixels_of(png)
