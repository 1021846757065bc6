"""Explains a program that exceeds its OTA slot, with the settings that free enough space."""

from itertools import combinations
from pathlib import Path

from kube32.boards.catalog import Board
from kube32.boards.components import CONTROL_PLANE, NATIVE_CODE
from kube32.console.errors import UserError
from kube32_build.generate import partitions, project
from kube32_build.image import images
from kube32_build.image.firmware_signature import SIGNED_UPDATES

# What each setting frees, rounded down: see "Firmware size" in docs/internals/performance.md.
_LOG_BYTES = 19_000
_REDUCED_LOG_BYTES = 6_000
_MQTT_BYTES = 33_000
_NATIVE_CODE_BYTES = 38_000
_CONTROL_PLANE_BYTES = 420_000
_NO_LOG = "CONFIG_LOG_DEFAULT_LEVEL_NONE"
_ALLOCATED = 0x2
_NOT_LOADED = ".flash.rodata_noload"


def check(board: Board, folder: Path) -> None:
    """Raises UserError if the program that was linked from the project's present files is too large."""
    slot = next(one for one in partitions.of_board(board) if one.kind == "app, ota_0")
    excess = _program_bytes(board, folder) - slot.size
    if excess > 0:
        raise UserError(f"the firmware exceeds its OTA slot by {excess} bytes. {advice(board, excess)}")


def advice(board: Board, excess: int) -> str:
    """The smallest choices of settings that free so many bytes."""
    savings = _savings(board)
    choices: list[tuple[str, ...]] = []
    for count in range(1, len(savings) + 1):
        for choice in combinations(savings, count):
            has_enough = sum(savings[setting] for setting in choice) >= excess
            if has_enough and not any(set(smaller) <= set(choice) for smaller in choices):
                choices.append(choice)
    if CONTROL_PLANE in board.components and excess <= _CONTROL_PLANE_BYTES:
        choices.append((f"{_without(board, CONTROL_PLANE, 'mqtt')} (only a worker)",))
    if not choices:
        return "Remove parts from `hardware` in the board file, or give it `partitions` with larger OTA slots"
    lines = "".join(f"\n- {' and '.join(choice)}" for choice in choices)
    return f"Each of these frees enough, in a board file with `extends: {board.id}`:{lines}"


def _savings(board: Board) -> dict[str, int]:
    found = {}
    if not board.sdkconfig.get(_NO_LOG):
        log_bytes = _REDUCED_LOG_BYTES if project.quiet_libraries(board) else _LOG_BYTES
        found[f"`sdkconfig: {{{_NO_LOG}: y}}` (no log from ESP-IDF)"] = log_bytes
    if "mqtt" in board.components:
        found[f"{_without(board, 'mqtt')} (no MQTT bridge)"] = _MQTT_BYTES
    if board.native_code:
        found["`native_code: false` (slower pods)"] = _NATIVE_CODE_BYTES
    return found


def _without(board: Board, *names: str) -> str:
    """The field `components`, which need not list what the other fields or the signing key select."""
    implied = {
        NATIVE_CODE,
        SIGNED_UPDATES,
        *(name for layout in board.hardware for name in layout.components),
    }
    kept = [name for name in board.components if name not in (*implied, *names)]
    return f"`components: [{', '.join(kept)}]`"


def _program_bytes(board: Board, folder: Path) -> int:
    """PlatformIO refuses a large program before it writes the image, so then only the ELF file tells its size."""
    changed = project.last_change(folder)
    sizes = [0]
    for built in images.build_folders(board, folder):
        elf = images.elf_file(built)
        if elf is None or elf.stat().st_mtime < changed:
            continue
        image = elf.with_suffix(".bin")
        is_written = image.is_file() and image.stat().st_mtime >= elf.stat().st_mtime
        sizes.append(image.stat().st_size if is_written else _loaded_bytes(elf))
    return max(sizes)


def _loaded_bytes(elf: Path) -> int:
    """0 for a file that the linker has not finished."""
    from elftools.common.exceptions import ELFError
    from elftools.elf.elffile import ELFFile

    try:
        with elf.open("rb") as file:
            sections = ELFFile(file).iter_sections("SHT_PROGBITS")
            loaded = [one for one in sections if one["sh_flags"] & _ALLOCATED and one.name != _NOT_LOADED]
    except ELFError:
        return 0
    return sum(int(section["sh_size"]) for section in loaded)
