"""Matches board descriptions to the chip, flash and PSRAM found at a port."""

from collections.abc import Sequence

from kube32.boards.catalog import FULL_FLASH_BYTES, Board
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


def drives_pins(board: Board) -> bool:
    """Whether its firmware drives built-in parts, whatever another board has wired to their pins."""
    return any(layout.parts for layout in board.hardware)


def port_mismatch(board: Board, facts: Facts) -> str:
    """Why the board's firmware could not be reached at this port; "" if it could."""
    if facts.behind_bridge and board.hardware and not board.hardware[0].uart_console:
        return (
            f"this port is a USB-to-UART bridge, and {board.id} has its console only on the chip's USB port"
        )
    return ""


def package_mismatch(board: Board, facts: Facts) -> str:
    """Why this chip is not the one on such a board; "" if it may be."""
    if board.flash_in_package and facts.flash_in_package is False:
        return f"this chip has no flash in its package, unlike the chip of {board.id}"
    return ""


def candidates(facts: Facts, known: Sequence[Board]) -> list[Board]:
    """The Wi-Fi boards that this hardware may be.

    PSRAM in the package narrows them to boards with that size, if there are any. Without it, a board may still have
    a separate PSRAM chip. A board that drives no pin stays, as the choice for hardware that has no board file.
    """
    fitting = [
        board
        for board in known
        if (board.chip, board.network) == (facts.chip, "wifi")
        and min(facts.flash_bytes, FULL_FLASH_BYTES) <= board.flash_bytes <= facts.flash_bytes
        and _psram_fits(board, facts)
        and not (port_mismatch(board, facts) or package_mismatch(board, facts))
    ]
    same_psram = [board for board in fitting if board.psram_bytes == facts.psram_bytes != 0]
    return [board for board in fitting if not same_psram or board in same_psram or not drives_pins(board)]


def identified(facts: Facts, known: Sequence[Board]) -> Board | None:
    """The only candidate, if it drives no pin. None if the user has to choose: many boards have the same chip."""
    fitting = candidates(facts, known)
    if len(fitting) == 1 and not drives_pins(fitting[0]):
        return fitting[0]
    return None


def advice(facts: Facts, known: Sequence[Board]) -> str:
    """The end of a refusal: the boards that this hardware may be, if there are any."""
    names = " or ".join(one.id for one in candidates(facts, known))
    return f": use the board {names}" if names else ""


def psram_mismatch(board: Board, facts: Facts, known: Sequence[Board]) -> str:
    """Why the board's image is wrong for this chip's PSRAM, and which boards fit; "" if it fits."""
    if _psram_fits(board, facts):
        return ""
    found = _psram(facts.psram_bytes or 0)
    if not facts.psram_bytes:
        found += " in its package (for a separate PSRAM chip, add --ignore-psram)"
    problem = f"this chip has {found}, and the image of {board.id} is for {board.psram_mode} PSRAM"
    return problem + advice(facts, known)
