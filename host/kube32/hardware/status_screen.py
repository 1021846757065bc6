"""The node's state on its display. firmware/src/hardware/status_screen.cpp has the same layout."""

import textwrap
from dataclasses import dataclass

from kube32 import __version__
from kube32.contract import text
from kube32.contract.hardware import COLORS, HARDWARE_LIMITS
from kube32.hardware.board import Board
from kube32.model.hardware.screen import Screen


@dataclass(frozen=True, slots=True)
class NodeStatus:
    """`problem` is empty if the node is Ready. `pods` are names and states."""

    name: str
    problem: str
    network: str
    free_bytes: int
    pods: list[tuple[str, str]]


def refresh(board: Board, status: NodeStatus) -> None:
    """Draws the status unless a pod holds the display. Nobody sees the screen between requests, so they call this."""
    if "display" not in board.layout.parts or board.owners("display"):
        return
    screen, battery = Screen(board.screen.width, board.screen.height), board.battery_percent
    columns, words = screen.width // HARDWARE_LIMITS.cell_width, text.hardware
    state = textwrap.wrap(words.not_ready(cause=status.problem) if status.problem else words.ready(), columns)
    rows = [
        (status.name, f"v{__version__}"),
        *((line, "") for line in (*state, status.network)),
        (
            words.free_memory(kilobytes=status.free_bytes // 1024),
            "" if battery is None else words.battery(percent=battery),
        ),
        ("", ""),
        *(status.pods or [(words.no_pods(), "")]),
    ]
    state_color = COLORS.not_ready if status.problem else COLORS.ready
    for number, (left, right) in enumerate(rows[: screen.height // HARDWARE_LIMITS.cell_height]):
        space = max(columns - len(right), 2)
        line = left[: space - bool(right)].ljust(space) + right
        color = state_color if 0 < number <= len(state) else COLORS.text
        screen.text(
            0, number * HARDWARE_LIMITS.cell_height, line.encode(), color, 0 if number else COLORS.title
        )
    if screen.pixels != board.screen.pixels:
        board.screen = screen
        board.screen_version += 1
        board.note_change()
