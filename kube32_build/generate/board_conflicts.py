"""Where a board would be built otherwise than its file says: `sdkconfig` options that contradict a field, and
fields or partitions that the image leaves unused.

The tools flash, update and simulate a board by its fields, and ESP-IDF builds it by its options.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from kube32.boards.catalog import QEMU_SUFFIX, Board
from kube32.boards.partition_table import TABLE_AT, Partition
from kube32.console.errors import UserError
from kube32_build.generate import partitions

_Value = bool | int | str
_FLASH_SIZE = re.compile(r"CONFIG_ESPTOOLPY_FLASHSIZE_(\d+)MB")
_FLASH_MODE = re.compile(r"CONFIG_ESPTOOLPY_FLASHMODE_([QD](?:IO|OUT))")
_OTHER_TABLE = re.compile(r"CONFIG_PARTITION_TABLE_(SINGLE_APP|TWO_OTA)\w*")


@dataclass(frozen=True, slots=True)
class Conflict:
    """One finding. A fatal one stops the build."""

    board: str
    text: str
    is_fatal: bool = False

    def __str__(self) -> str:
        return f"{'' if self.is_fatal else 'warning: '}board {self.board}: {self.text}"


def find(board: Board) -> list[Conflict]:
    """All findings for a board. An invalid partition table is left to the commands that read it."""
    if not board.is_esp:
        return []
    try:
        table = partitions.of_board(board)
    except UserError:
        table = []
    found = [Conflict(board.id, text) for text in _unused(board, table)]
    for option, value in sorted(board.sdkconfig.items()):
        if fatal := _prevents_boot(board, table, option, value):
            found.append(Conflict(board.id, f"remove the sdkconfig option {option}: {fatal}", is_fatal=True))
        elif field := _field_to_use(board, option, value):
            text = f"remove the sdkconfig option {option}: it contradicts the board's fields, which the tools go by"
            found.append(Conflict(board.id, f"{text}. Use {field}", is_fatal=True))
    return found


def _unused(board: Board, table: list[Partition]) -> Iterator[str]:
    is_meant_for_qemu = board.id.endswith(QEMU_SUFFIX) or board.chip == "esp32"
    if board.is_emulated and not is_meant_for_qemu:
        yield "network: ethernet selects QEMU's network card, which no real board has. Use network: wifi"
    if not board.partitions:
        return
    warnings = partitions.warnings(table)
    yield from (f"{board.partitions}:{line}: {text}" for line, text in warnings)
    storage = next((one for one in table if one.name == "storage"), None)
    is_explained = storage is None or any(line == storage.line for line, _ in warnings)
    if not (is_explained or board.flash_storage_bytes or board.is_emulated):
        cause = "keeps them on its card" if board.hardware else "has no field hardware"
        yield f"the partition storage holds no files, because the board {cause}"


def _prevents_boot(board: Board, table: list[Partition], option: str, value: _Value) -> str:
    """Why no image with this option can boot, or ""."""
    if option == "CONFIG_PARTITION_TABLE_OFFSET" and not _is_hex(value, TABLE_AT):
        return f"Kube32 writes and reads the table at {TABLE_AT:#x}. The field partitions sets its rows"
    if option == "CONFIG_IDF_TARGET" and value != board.chip:
        return f"the field chip selects the target, and is {board.chip}"
    megabytes = _flash_megabytes(option, value)
    if megabytes and any(one.end > megabytes << 20 for one in table):
        return f"the partitions exceed {megabytes} MB. Use flash_bytes: {megabytes}MB"
    return ""


def _is_hex(value: _Value, number: int) -> bool:
    """Kconfig reads the value of such an option as hexadecimal, with or without 0x."""
    return str(value).lower().removeprefix("0x").lstrip("0") == f"{number:x}"


def _flash_megabytes(option: str, value: _Value) -> int:
    size = _FLASH_SIZE.fullmatch(option)
    return int(size[1]) if size and _is_on(value) else 0


def _is_on(value: _Value) -> bool:
    return value is True or value == "y"


def _field_to_use(board: Board, option: str, value: _Value) -> str:
    """The field that says what the option says, or "" if the two agree or no field does."""
    is_on = _is_on(value)
    if (megabytes := _flash_megabytes(option, value)) and megabytes << 20 != board.flash_bytes:
        return f"flash_bytes: {megabytes}MB"
    if is_on and (mode := _FLASH_MODE.fullmatch(option)) and mode[1].lower() != board.flash_mode:
        return f"flash_mode: {mode[1][0].lower()}io"
    selects_table = option == "CONFIG_PARTITION_TABLE_CUSTOM_FILENAME" and value != "partitions.csv"
    if selects_table or (is_on and _OTHER_TABLE.fullmatch(option)):
        return "the field partitions"
    is_octal = board.psram_mode == "octal"
    is_large = board.large_instruction_cache
    has_usb_console = bool(board.hardware) and not board.hardware[0].uart_console
    # Each option with the state that contradicts the board, whether the board differs, and the field.
    choices = {
        ("CONFIG_SPIRAM_MODE_OCT", True): (not is_octal, "psram_mode: octal"),
        ("CONFIG_SPIRAM_MODE_OCT", False): (is_octal, "psram_mode: quad"),
        ("CONFIG_SPIRAM_MODE_QUAD", True): (is_octal, "psram_mode: quad"),
        ("CONFIG_SPIRAM", False): (board.psram_bytes > 0, "psram_bytes: 0"),
        ("CONFIG_PARTITION_TABLE_CUSTOM", False): (True, "the field partitions"),
        ("CONFIG_ESP32S3_INSTRUCTION_CACHE_32KB", True): (not is_large, "large_instruction_cache: true"),
        ("CONFIG_ESP32S3_INSTRUCTION_CACHE_16KB", True): (is_large, "large_instruction_cache: false"),
        ("CONFIG_ESP_CONSOLE_USB_SERIAL_JTAG", True): (
            not has_usb_console,
            "console: [usb] in hardware",
        ),
        ("CONFIG_ESP_CONSOLE_UART_DEFAULT", True): (has_usb_console, "console: [usb, uart] in hardware"),
    }
    differs, field = choices.get((option, is_on), (False, ""))
    return field if differs else ""
