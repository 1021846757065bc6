"""Matches board descriptions to the chip, flash and PSRAM found at a port."""

from collections.abc import Sequence

from kube32_build.boards import Board
from kube32_build.device.loader import Facts

# PSRAM in an ESP32-S3's package: the R2 chips have quad, the R8 and R16V chips octal.
_PSRAM_MODES = {2 << 20: "quad", 8 << 20: "octal", 16 << 20: "octal"}


def describe(facts: Facts) -> str:
    """The hardware in one line."""
    psram = "" if facts.psram_bytes is None else f", {_psram(facts.psram_bytes)}"
    return f"{facts.chip}, {facts.mac}, {facts.flash_bytes >> 20} MB of flash{psram}"


def _psram(size: int) -> str:
    if not size:
        return "no PSRAM"
    return f"{size >> 20} MB of {_PSRAM_MODES.get(size, 'in-package')} PSRAM"


def _psram_fits(board: Board, facts: Facts) -> bool:
    """A quad image also runs without PSRAM. An octal one drives pins that such a board may use otherwise."""
    if facts.psram_bytes == 0:
        return board.psram_mode != "octal"
    return _PSRAM_MODES.get(facts.psram_bytes or 0) in (None, board.psram_mode)


def candidates(facts: Facts, known: Sequence[Board]) -> list[Board]:
    """The Wi-Fi boards whose image runs on this hardware; only those with its PSRAM size, if there are any."""
    fitting = [
        board
        for board in known
        if (board.chip, board.network) == (facts.chip, "wifi")
        and board.flash_bytes <= facts.flash_bytes
        and _psram_fits(board, facts)
    ]
    return [board for board in fitting if board.psram_bytes == facts.psram_bytes] or fitting


def psram_mismatch(board: Board, facts: Facts, known: Sequence[Board]) -> str:
    """Why the board's image is wrong for this chip's PSRAM, and which one is right; "" if it fits."""
    if _psram_fits(board, facts):
        return ""
    found = _psram(facts.psram_bytes or 0)
    if not facts.psram_bytes:
        found += " in its package (for a separate PSRAM chip, add --ignore-psram)"
    names = " or ".join(one.id for one in candidates(facts, known))
    advice = f": use the board {names}" if names else ""
    return f"this chip has {found}, and the image of {board.id} is for {board.psram_mode} PSRAM{advice}"
