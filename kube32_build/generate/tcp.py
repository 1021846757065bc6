"""lwIP's receive limits for a board. A socket's mailbox must hold a whole window of segments, or lwIP drops the rest
whenever the node is busy, and the sender waits for its retransmission timer.
"""

from dataclasses import dataclass

from kube32.boards.catalog import Board
from kube32.boards.components import CONTROL_PLANE

# Any image uses this MTU if it finds no PSRAM: a full frame would hold 1.6 KB of contiguous heap until it is read.
# firmware/platform/esp32s3/wifi.cpp copies each frame out of the driver's buffer, which has that size anyway.
SMALL_MTU = 576
_SMALL_SEGMENT = SMALL_MTU - 40
_FULL_SEGMENT = 1440


@dataclass(frozen=True, slots=True)
class ReceiveLimits:
    """The window in bytes, and the mailbox in segments."""

    window: int
    mailbox: int


def receive_limits(board: Board) -> ReceiveLimits:
    """Four full segments in an image with the control plane, which is meant for PSRAM; six small ones otherwise."""
    if CONTROL_PLANE not in board.components:
        return ReceiveLimits(6 * _SMALL_SEGMENT, 6)
    window = 4 * _FULL_SEGMENT
    return ReceiveLimits(
        window, -(-window // _SMALL_SEGMENT) + 2
    )  # ESP-IDF's Kconfig asks for two spare entries
