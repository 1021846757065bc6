"""The boards that can be built for: boards/*.yaml, each a name, what it has of memory, and how it is built.

Users add their own in a folder that they name. A mistake in such a file is a UserError that names file, line and rule.
"""

import os
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from stat import S_ISREG
from typing import Any

from kube32.boards import flash_storage
from kube32.boards.components import CONTROL_PLANE, NATIVE_CODE, all_components
from kube32.boards.fields import ESP_CHIPS, Field
from kube32.boards.inheritance import BOARD_ID, board_files, merged_fields
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, limits_for, paths
from kube32.model.hardware.layout import Layout, LayoutError, read_layouts

FOLDER = paths.BOARDS
VARIABLE = "KUBE32_BOARDS"
QEMU_SUFFIX = "-qemu"
# A smaller flash cannot hold two images with the control plane.
FULL_FLASH_BYTES = 8 << 20
# The regions of internal RAM beside the largest, as ESP-IDF lists them at boot.
_SMALL_REGIONS = {"esp32s3": (21 << 10, 32 << 10)}
_ALWAYS = ("name", "chip", "interpreter")
_OF_ESP_CHIPS = ("flash_bytes", "psram_bytes", "heap_bytes", "network")
_OF_OTHERS = ("profile",)


@dataclass(frozen=True, slots=True)
class Board:
    """One board. What belongs to a chip is 0 or empty for those that are processes of this machine."""

    id: str
    name: str
    chip: str
    interpreter: str
    profile: str = ""
    flash_bytes: int = 0
    psram_bytes: int = 0
    heap_bytes: int = 0
    heap_taken_bytes: dict[str, int] = field(default_factory=dict)
    psram_taken_bytes: dict[str, int] = field(default_factory=dict)
    psram_mode: str = "quad"
    flash_mode: str = "qio"
    network: str = ""
    download_mode: str = ""
    sdkconfig: dict[str, bool | int | str] = field(default_factory=dict)
    components: tuple[str, ...] = ()
    hardware: tuple[Layout, ...] = ()  # its own layout, then those of its variants
    flash_in_package: bool = False  # true rules the board out for chips whose eFuses report none
    partitions: str = ""  # the path of its own partition table
    untested: bool = False  # its image has not been run, not even on an emulator
    large_instruction_cache: bool = False  # 32 KiB instead of 16, on an ESP32-S3
    native_code: bool = False  # it compiles pods to Xtensa code

    @property
    def partition_table(self) -> Path:
        """The CSV file of its flash layout."""
        return Path(self.partitions) if self.partitions else default_table(self.flash_bytes)

    @property
    def flash_storage_bytes(self) -> int:
        """Its capacity for files in flash. 0 with a card slot, or without hardware or a `storage` partition."""
        needs_it = any("sd" not in layout.parts for layout in self.hardware)
        has_it = needs_it and flash_storage.is_in_table(self.partition_table)
        return CONSTANTS.flash_storage_bytes if has_it else 0

    @property
    def is_esp(self) -> bool:
        """Whether its firmware is built by ESP-IDF."""
        return self.chip in ESP_CHIPS

    @property
    def runs_native_code(self) -> bool:
        """Whether its pods run as native code, whose compiler needs PSRAM."""
        return self.native_code and self.psram_bytes > 0

    @property
    def is_emulated(self) -> bool:
        """Whether its image is for QEMU, whose card is the only Ethernet that the firmware drives."""
        return self.network == "ethernet"

    @property
    def component_flags(self) -> dict[str, bool]:
        """For every component, whether its firmware has it."""
        return {name: name in self.components for name in all_components()}

    @property
    def profiles(self) -> tuple[str, ...]:
        """The profiles of the contract that its firmware has. One for a chip has two, the larger first: it finds out
        when it boots whether there is external RAM. This machine's is told when it starts.
        """
        boards = ("board-psram", "board")
        if self.chip == "host":
            return self.profile, *boards
        return boards if self.is_esp else (self.profile,)

    @property
    def first_profile(self) -> int:
        """The place among its `profiles` of the one that a build for this machine begins with."""
        return int(self.is_esp and not self.psram_bytes)

    @property
    def firmware_kind(self) -> str:
        """What an image for this board and the nodes that can run it have in common."""
        if not self.is_esp:
            return "native"
        kind = f"{self.chip}-octal" if self.psram_mode == "octal" else self.chip
        # An update with this image would cut a physical board off from its Wi-Fi.
        return kind + QEMU_SUFFIX if self.is_emulated and self.id.endswith(QEMU_SUFFIX) else kind

    @property
    def internal_heap_bytes(self) -> int:
        """What the core and its pods have of the chip's own RAM."""
        return self.heap_bytes - sum(self.heap_taken_bytes.values())

    @property
    def internal_region_bytes(self) -> tuple[int, ...]:
        """The regions of `internal_heap_bytes`, the largest first. No block spans two."""
        small = _SMALL_REGIONS.get(self.chip, ())
        rest = self.internal_heap_bytes - sum(small)
        return (rest, *small) if rest > sum(small) else (self.internal_heap_bytes,)

    @property
    def internal_pod_bytes(self) -> int:
        """Its pod budget without PSRAM: what the node leaves of the heap, within the contract's bounds."""
        left = (self.internal_heap_bytes - CONSTANTS.board_node_heap_bytes) // 1024 * 1024
        return max(CONSTANTS.board_min_pod_bytes, min(left, limits_for("board").node_memory_bytes))

    @property
    def external_heap_bytes(self) -> int:
        """What they have of external RAM."""
        return self.psram_bytes - sum(self.psram_taken_bytes.values())


def default_table(flash_bytes: int) -> Path:
    """The shipped partition table for a flash of this size."""
    return FOLDER / "partitions-4mb.csv" if flash_bytes < FULL_FLASH_BYTES else paths.PARTITIONS


def user_folder() -> Path | None:
    """The folder of boards that KUBE32_BOARDS names, if it is set."""
    return Path(os.environ[VARIABLE]) if os.environ.get(VARIABLE) else None


def names(own: Path | None = None) -> list[str]:
    """The ids of all boards, with those of a user's folder."""
    return sorted(filter(BOARD_ID.fullmatch, board_files(FOLDER, own)))


def skipped(own: Path | None) -> list[Path]:
    """The YAML files whose name is not a valid id, such as `._attic.yaml` and `attic copy.yaml`."""
    return sorted(path for name, path in board_files(FOLDER, own).items() if not BOARD_ID.fullmatch(name))


def board(name: str, own: Path | None = None) -> Board:
    """A board by its id; one of the user's own folder goes before ours. ID-qemu is its `for_qemu`.

    Raises UserError.
    """
    if own is not None and not own.is_dir():
        raise UserError(f"{own}: no such directory of board files")
    files = board_files(FOLDER, own)
    physical = name.removesuffix(QEMU_SUFFIX)
    if name not in files and physical in files:
        return for_qemu(read(files[physical]))
    if name not in files:
        known = f"the boards are {', '.join(names(own))}" if files else f"{FOLDER} has no board files"
        raise UserError(f'unknown board "{name}"; {known}')
    return _read_shipped(files[name]) if files[name].parent == FOLDER != own else read(files[name])


@cache
def _read_shipped(path: Path) -> Board:
    """Only a user's board files can change while a command runs."""
    return read(path)


def for_qemu(physical: Board) -> Board:
    """The board as QEMU has it: Ethernet in place of Wi-Fi, and no pins or peripherals. Raises UserError."""
    if not physical.is_esp:
        raise UserError(f"{physical.id} has no ESP32 chip, so QEMU cannot run it")
    if physical.is_emulated:
        return physical
    # QEMU's model of the flash cache has not been tried with native code.
    omitted = {NATIVE_CODE, *(name for layout in physical.hardware for name in layout.components)}
    return replace(
        physical,
        id=physical.id + QEMU_SUFFIX,
        name=f"{physical.name} in QEMU",
        network="ethernet",
        flash_mode="dio",
        components=tuple(name for name in physical.components if name not in omitted),
        hardware=(),
        native_code=False,
    )


def layouts(own: Path | None = None) -> dict[str, Layout]:
    """The hardware of all boards and their variants, by name. Raises UserError."""
    return {layout.name: layout for name in names(own) for layout in board(name, own).hardware}


def readable(own: Path | None = None) -> tuple[list[Board], list[UserError]]:
    """The boards whose files are correct, and the error of each other file."""
    found, errors = [], []
    for name in names(own):
        try:
            found.append(board(name, own))
        except UserError as error:
            errors.append(error)
    return found, errors


def readable_layouts(own: Path | None = None) -> dict[str, Layout]:
    """The hardware of the boards whose files are correct, and of their variants, by name."""
    return {layout.name: layout for one in readable(own)[0] for layout in one.hardware}


def _suits_native_code(found: dict[str, Any]) -> bool:
    """The default of native_code. An image with the compiler might not fit in a custom or small OTA slot."""
    if found["chip"] != "esp32s3" or not found.get("large_instruction_cache"):
        return False
    has_standard_slots = found["flash_bytes"] >= FULL_FLASH_BYTES and not found["partitions"]
    return bool(has_standard_slots and found.get("psram_bytes"))


def read(path: Path) -> Board:
    """The board that a file describes, with what it inherits. Raises UserError."""
    if not BOARD_ID.fullmatch(path.stem):
        raise UserError(
            "a board file's name may contain only letters, digits, - and _, "
            "and must start with a letter or digit",
            file=path,
        )
    fields = merged_fields(path, FOLDER)
    found = {name: each.value for name, each in fields.items()}
    if "chip" not in found:
        raise UserError("missing required field: chip", file=path)
    wanted = _ALWAYS + (_OF_ESP_CHIPS if found["chip"] in ESP_CHIPS else _OF_OTHERS)
    if missing := [name for name in wanted if name not in found]:
        raise UserError(f"missing required fields: {', '.join(missing)}", file=path)
    if found["chip"] in ESP_CHIPS and "profile" in found:
        raise UserError(
            "remove the field profile: a board with this chip detects PSRAM when it boots", file=path
        )
    listed = found.get("components", all_components() if found["chip"] == "host" else ())
    if "mqtt" in listed and CONTROL_PLANE not in listed:
        raise fields["components"].error(f"the component mqtt needs {CONTROL_PLANE}: list both", path)
    found["hardware"] = _hardware(path, fields)
    found["partitions"] = _partitions(path, fields)
    drivers = [name for layout in found["hardware"] for name in layout.components]
    found.setdefault("native_code", _suits_native_code(found))
    compiler = [NATIVE_CODE] if found["native_code"] else []
    if found["chip"] == "esp32" and NATIVE_CODE in (*listed, *compiler):
        culprit = fields["native_code" if compiler else "components"]
        raise culprit.error("native code is supported only for the chip esp32s3", path)
    found["components"] = tuple(sorted({*listed, *drivers, *compiler}))
    made = Board(id=path.stem, **found)
    if made.is_esp and made.internal_heap_bytes <= 0:
        raise UserError(f"total heap_taken_bytes must be less than heap_bytes {made.heap_bytes}", file=path)
    if made.external_heap_bytes < 0:
        raise UserError(f"total psram_taken_bytes is more than psram_bytes {made.psram_bytes}", file=path)
    if made.is_esp and made.flash_bytes < FULL_FLASH_BYTES and CONTROL_PLANE in made.components:
        culprit = fields["components" if fields["components"].path == path else "flash_bytes"]
        raise culprit.error(
            f"the control plane needs {FULL_FLASH_BYTES >> 20} MB of flash, and this board has "
            f"{made.flash_bytes >> 20} MB: for a worker, set components: []",
            path,
        )
    return made


def _hardware(path: Path, fields: dict[str, Field]) -> tuple[Layout, ...]:
    if (section := fields.get("hardware")) is None:
        return ()
    if fields["chip"].value != "esp32s3":
        raise section.error("the field hardware is supported only for the chip esp32s3", path)
    is_octal = "psram_mode" in fields and fields["psram_mode"].value == "octal"
    try:
        return read_layouts(path.stem, section.value, octal_psram=is_octal)
    except LayoutError as error:
        raise section.error(str(error), path) from None


def _partitions(path: Path, fields: dict[str, Field]) -> str:
    """The absolute path of the board's own table, whose name is relative to the file that gives it."""
    if (named := fields.get("partitions")) is None:
        return ""
    if fields["chip"].value not in ESP_CHIPS:
        raise named.error("the field partitions is supported only for ESP32 chips", path)
    table = Path(named.path.parent, named.value).absolute()
    try:
        problem = "" if S_ISREG(table.stat().st_mode) else "it is not a file"
    except OSError as error:
        problem = str(error.strerror)
    if problem:
        raise named.error(f"the partition table {table!s:.300} cannot be read: {problem}", path)
    return str(table)
