"""What `kube32-build boards` prints."""

import json
from collections.abc import Sequence
from dataclasses import asdict

from kube32.boards.catalog import Board
from kube32.console.output import aligned

_TITLES = ("BOARD", "CHIP", "FLASH", "PSRAM", "HEAP", "NETWORK", "DESCRIPTION")
_NOTE = (
    "No built-in board's image has run on real hardware. An untested one has not run on an emulator either."
)


def table(found: Sequence[Board]) -> str:
    """A line for each board. HEAP is what the core and its pods have of the chip's own RAM."""
    rows = [_TITLES, *map(_row, found)]
    return "".join(f"{line}\n" for line in aligned(rows, gap=2))


def as_json(found: Sequence[Board]) -> str:
    """All that is known of the boards."""
    more = ("internal_heap_bytes", "external_heap_bytes")
    return (
        json.dumps([asdict(one) | {name: getattr(one, name) for name in more} for one in found], indent=2)
        + "\n"
    )


def _row(board: Board) -> tuple[str, ...]:
    if not board.is_esp:
        return board.id, board.chip, "-", "-", "-", "-", board.name
    psram = f"{board.psram_bytes >> 20} MB" if board.psram_bytes else "none"
    heap = f"{board.internal_heap_bytes >> 10} KiB"
    if not board.heap_taken_bytes:  # Wi-Fi and the stacks are not subtracted
        heap += " at boot"
    name = f"{board.name} (untested)" if board.untested else board.name
    return board.id, board.chip, f"{board.flash_bytes >> 20} MB", psram, heap, board.network, name
