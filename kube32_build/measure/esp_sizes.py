"""What a board's program takes: its slot, the chip's memories, its tasks' stacks, and what is largest in it.

Read from the ELF file, the linker's map and the call graphs that a build leaves.
"""

import math
import re
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from elftools.common.exceptions import ELFError
from elftools.elf.elffile import ELFFile
from elftools.elf.sections import SymbolTableSection

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32_build.generate import firmware, partitions
from kube32_build.image import images
from kube32_build.image import padding as image_padding
from kube32_build.image import symbols as image_symbols
from kube32_build.measure import stacks

LARGEST = 25
# Of a task's stack, what its worst path may take: interrupts and calls by pointer come on top.
STACK_SHARE = 0.75
# The part of an OTA slot that should stay free for later versions, since an update cannot enlarge the slot.
FREE_SHARE = 0.05
_TOLD = 40  # of the functions on a path, those that take this part of it or more
_NOT_LOADED = ".flash.rodata_noload"  # has addresses, but is left out of the image
_ALLOCATED = 0x2
# Chip -> the addresses of its memories, as far as programs lie there.
_REGIONS: dict[str, dict[str, tuple[int, int]]] = {
    "esp32s3": {
        "iram": (0x40370000, 0x403E0000),
        "dram": (0x3FC88000, 0x3FD00000),
        "flash code": (0x42000000, 0x44000000),
        "flash data": (0x3C000000, 0x3E000000),
        "rtc": (0x50000000, 0x50002000),
        "rtc fast": (0x600FE000, 0x60100000),
    },
    "esp32": {
        "iram": (0x40080000, 0x400A0000),
        "dram": (0x3FFAE000, 0x40000000),
        "flash code": (0x400D0000, 0x40400000),
        "flash data": (0x3F400000, 0x3F800000),
        "rtc": (0x50000000, 0x50002000),
        "rtc fast": (0x400C0000, 0x400C2000),
    },
}
_INTERNAL = ("iram", "dram")
# ` .text.name  0x42001234  0x56  esp-idf/lwip/liblwip.a(tcp.c.obj)`; a long name has a line of its own.
_PLACED = re.compile(r"^ (\.\S+)\s+0x([0-9a-f]+)\s+0x([0-9a-f]+) (\S.*)$", re.M)
# The linker merges these sections of all libraries, and may list the result under the first one's name.
_STRING_SECTION = re.compile(r"\.str1\.\d+$")
_STRINGS = "strings of all libraries"
_LIBRARY = re.compile(r"([^/\\]+)\.a\(")


@dataclass(frozen=True, slots=True)
class Symbol:
    """A function or variable."""

    name: str
    bytes: int
    region: str


@dataclass(frozen=True, slots=True)
class Stack:
    """The worst path that is known of a task, and what the task has."""

    bytes: int
    stack_bytes: int
    path: tuple[str, ...]

    @property
    def is_over(self) -> bool:
        """Whether it leaves too little."""
        return self.bytes > STACK_SHARE * self.stack_bytes

    def told(self) -> str:
        """The path without those functions that hardly count."""
        large = [one for one in self.path if int(one.rpartition(" ")[2]) * _TOLD >= self.bytes]
        rest = len(self.path) - len(large)
        return " > ".join(large) + (f" and {rest} smaller frames" if rest else "")


@dataclass(frozen=True, slots=True)
class Sizes:
    """All sizes in bytes."""

    board: str
    image: int
    slot: int
    static_ram: int
    regions: dict[str, int]
    libraries: dict[str, int]
    stacks: dict[str, Stack]
    largest: tuple[Symbol, ...]
    padding: int = 0
    """The zeros in a signed image, which growth replaces."""

    @property
    def free(self) -> int:
        """By how much the program can grow in its slot."""
        return self.slot - self.image + self.padding

    def warnings(self) -> list[str]:
        """What is within its limit, but leaves too little for later versions."""
        least = math.ceil(FREE_SHARE * self.slot)
        if self.image > self.slot or self.free >= least:
            return []
        return [
            f"the image leaves {self.free} bytes of its partition free, less than the {FREE_SHARE:.0%} "
            f"({least} bytes) that later versions may need: remove a component or enlarge the OTA slots"
        ]

    def faults(self) -> list[str]:
        """What is beyond its budget."""
        found = []
        if self.image > self.slot:
            found.append(f"the image exceeds its partition by {self.image - self.slot} bytes")
        for task, stack in self.stacks.items():
            if stack.is_over:
                most = int(STACK_SHARE * stack.stack_bytes)
                found.append(
                    f"the task {task} may need {stack.bytes} bytes of stack, more than the budget of {most} "
                    f"for its {stack.stack_bytes}-byte stack: {stack.told()}"
                )
        return found

    def as_json(self) -> dict[str, Any]:
        """For programs, and to compare later builds with."""
        return asdict(self)


def measured(board: Board, built: Path, tasks: Path = firmware.TASKS) -> Sizes:
    """The sizes of the program in a build folder. Raises UserError if there is none."""
    program = images.elf_file(built)
    image = program.with_suffix(".bin") if program else None
    if program is None or image is None or not image.is_file():
        raise UserError(f"{built} has no built firmware; run: kube32-build build {board.id}")
    layout = {one.kind: one for one in partitions.of_board(board)}
    regions, symbols = _read(program, _REGIONS[board.chip])
    return Sizes(
        board=board.id,
        image=image.stat().st_size,
        slot=layout["app, ota_0"].size,
        static_ram=sum(regions.get(name, 0) for name in _INTERNAL),
        regions=regions,
        libraries=_libraries(_map_file(program), _REGIONS[board.chip]),
        stacks=_stacks(board, built, tasks),
        largest=tuple(_with_names(sorted(symbols, key=lambda one: (-one.bytes, one.name))[:LARGEST])),
        padding=image_padding.padding_bytes(image.read_bytes()),
    )


def differences(now: dict[str, Any], before: dict[str, Any]) -> dict[str, int]:
    """What has changed since another build: its name and by how many bytes, the largest change first."""
    found = {name: now[name] - before.get(name, 0) for name in ("image", "static_ram")}
    for group in ("regions", "libraries"):
        old = before.get(group, {})
        for name in {*now[group], *old}:
            found[f"{group}: {name}"] = now[group].get(name, 0) - old.get(name, 0)
    return dict(sorted(((name, by) for name, by in found.items() if by), key=lambda one: -abs(one[1])))


def _read(program: Path, regions: dict[str, tuple[int, int]]) -> tuple[dict[str, int], list[Symbol]]:
    """The bytes in each memory, and the symbols."""
    sizes: Counter[str] = Counter()
    symbols: dict[tuple[int, int], Symbol] = {}  # two names of one function are one
    try:
        with program.open("rb") as file:
            elf = ELFFile(file)
            for section in elf.iter_sections():
                region = _region(section["sh_addr"], regions)
                # A dummy keeps addresses free that another memory shares; the heap begins behind the last variable.
                is_reserved = "dummy" in section.name or "heap" in section.name or section.name == _NOT_LOADED
                if section["sh_flags"] & _ALLOCATED and region and not is_reserved:
                    sizes[region] += section["sh_size"]
                if isinstance(section, SymbolTableSection):
                    for one in section.iter_symbols():
                        region = _region(one["st_value"], regions)
                        if region and one["st_info"]["type"] in ("STT_FUNC", "STT_OBJECT"):
                            place = (one["st_value"], one["st_size"])
                            symbols[place] = Symbol(one.name, one["st_size"], region)
    except (ELFError, OSError) as error:
        raise UserError(f"{program} cannot be read as an ELF file: {error}") from None
    return dict(sorted(sizes.items())), list(symbols.values())


def _region(address: int, regions: dict[str, tuple[int, int]]) -> str:
    return next((name for name, (start, end) in regions.items() if start <= address < end), "")


def _map_file(program: Path) -> Path:
    """The linker's map is named after the CMake project, also where PlatformIO renames the program."""
    named = program.with_name("kube32.map")
    return named if named.is_file() else program.with_suffix(".map")


def _libraries(file: Path, regions: dict[str, tuple[int, int]]) -> dict[str, int]:
    """What each component of ESP-IDF and each part of ours takes, the largest first. Empty without a map."""
    if not file.is_file():
        return {}
    found: Counter[str] = Counter()
    text = file.read_text(encoding="utf-8", errors="replace")
    text = re.sub(rf"^{re.escape(_NOT_LOADED)}\s.*?(?=^\S|\Z)", "", text, flags=re.M | re.S)
    # A section that was merged away keeps a size in the map, at the address of the next one.
    placed = {
        int(address, 16): (section, int(size, 16), source)
        for section, address, size, source in _PLACED.findall(
            text[text.find("Linker script and memory map") :]
        )
        if int(size, 16)
    }
    for address, (section, size, source) in placed.items():
        if _region(address, regions) and (library := _LIBRARY.search(source)):
            found[_STRINGS if _STRING_SECTION.search(section) else library[1].removeprefix("lib")] += size
    return dict(found.most_common())


def _stacks(board: Board, built: Path, tasks: Path) -> dict[str, Stack]:
    """The worst path of each task. Empty if call graphs are missing: ccache restores objects without them."""
    known = stacks.functions(built)
    found: dict[str, Stack] = {}
    if not known or not all(one.with_suffix(".ci").exists() for one in built.rglob("*.cpp.obj")):
        return found
    for name, task in firmware.tasks(tasks).items():
        if "from" not in task or task.get("component") not in (None, *board.components):
            continue
        starts = [key for key, one in known.items() if one.name == task["from"] and task["file"] in key]
        if not starts:
            raise UserError(
                f"{tasks.name}: {name}: {task['file']} has no function {task['from']} in this program"
            )
        way = stacks.worst_of(known, starts)
        if task.get("runs") == "coroutines" and (
            deepest := stacks.worst_coroutine(known, task.get("never", ()))
        ):
            own = known[starts[0]].frame
            way = stacks.Worst(own + deepest.bytes, (f"{task['from']} {own}", *deepest.path))
        found[name] = Stack(way.bytes, task["stack_bytes"], way.path)
    return found


def _with_names(symbols: Sequence[Symbol]) -> Iterator[Symbol]:
    """The symbols by the names that people know, where c++filt is installed."""
    bodies = [image_symbols.coroutine(one.name) for one in symbols]
    names = [body or one.name for body, one in zip(bodies, symbols, strict=True)]
    if shutil.which("c++filt"):
        done = subprocess.run(
            ["c++filt"], input="\n".join(names), capture_output=True, text=True, check=False
        )
        if done.returncode == 0 and len(done.stdout.splitlines()) == len(names):
            names = [stacks.plain(name) for name in done.stdout.splitlines()]
    for name, body, one in zip(names, bodies, symbols, strict=True):
        yield Symbol(f"{name}'s body" if body else name, one.bytes, one.region)


def report(found: Sizes, changes: dict[str, int] | None) -> str:
    """A program's sizes, each group with its largest first; then what has changed since another build."""
    share = found.image / found.slot
    lines = [f"{found.image:9}  image, {share:.0%} of its partition's {found.slot} bytes"]
    if found.padding:
        lines += [f"{found.padding:9}  padding in the image"]
    lines += [f"{found.static_ram:9}  static internal SRAM"]
    lines += [f"{size:9}  {name}" for name, size in found.regions.items()]
    for task, stack in found.stacks.items():
        lines.append(
            f"{stack.bytes:9}  worst-case stack use of task {task} (of {stack.stack_bytes} bytes): {stack.told()}"
        )
    if not found.stacks:
        lines.append("stacks are not checked: call graphs are missing; make a clean build without ccache")
    for title, rows in (
        ("libraries", list(found.libraries.items())[:15]),
        ("functions and variables", [(f"{one.name} ({one.region})", one.bytes) for one in found.largest]),
    ):
        if rows:
            lines += ["", f"the largest {title}:", *(f"{size:9}  {name}" for name, size in rows)]
    if changes is not None:
        lines += ["", "changes:" if changes else "nothing has changed"]
        lines += [f"{by:+9}  {name}" for name, by in changes.items()]
    return "\n".join(lines) + "\n"
