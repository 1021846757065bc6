"""Finds the functions and lines behind the addresses that a board prints when it crashes."""

import re
from collections.abc import Iterator
from io import BytesIO
from pathlib import Path

from elftools.common.exceptions import ELFError
from elftools.elf.elffile import ELFFile
from elftools.elf.sections import SymbolTableSection

from kube32_build.device.errors import DeviceError, Exit

# `Backtrace: 0x4200a1b2:0x3fc9f1a0 ...` has pairs of a return address and a stack pointer.
_BACKTRACE = re.compile(r"Backtrace:((?: ?0x[0-9a-fA-F]+:0x[0-9a-fA-F]+)+)")
_PAIR = re.compile(r"(0x[0-9a-fA-F]+):0x")
_COUNTER = re.compile(r"\bPC\s*: (0x[0-9a-fA-F]+)")


class Program:
    """An ELF file with its symbols. Raises DeviceError if it is none."""

    def __init__(self, path: Path) -> None:
        try:
            self._elf = ELFFile(BytesIO(path.read_bytes()))
        except (OSError, ELFError) as error:
            raise DeviceError(f"{path} cannot be read as an ELF file: {error}", Exit.INPUT) from None
        self._functions = sorted(self._read_functions())

    def _read_functions(self) -> Iterator[tuple[int, int, str]]:
        for section in self._elf.iter_sections():
            if isinstance(section, SymbolTableSection):
                for symbol in section.iter_symbols():
                    if symbol["st_info"]["type"] == "STT_FUNC" and symbol["st_size"]:
                        yield symbol["st_value"], symbol["st_size"], symbol.name

    def explain(self, line: str) -> list[str]:
        """The places that a line of a board's console names by address, the innermost first."""
        counter, trace = _COUNTER.search(line), _BACKTRACE.search(line)
        if counter is not None:
            return [self.place(int(counter[1], 16))]
        if trace is None:
            return []
        # ESP-IDF has already moved each return address back into its call instruction.
        return [self.place(int(address, 16)) for address in _PAIR.findall(trace[1])]

    def place(self, address: int) -> str:
        """Function, file and line of an address, as far as they are known."""
        name = next(
            (name for start, size, name in self._functions if start <= address < start + size),
            "not a function in the ELF file",
        )
        return f"{address:#x} {name}{self._line(address)}"

    def _line(self, address: int) -> str:
        if not self._elf.has_dwarf_info():
            return ""
        dwarf = self._elf.get_dwarf_info()
        ranges = dwarf.get_aranges()
        at = ranges.cu_offset_at_addr(address) if ranges is not None else None
        if at is None:
            return ""
        program = dwarf.line_program_for_CU(dwarf.get_CU_at(at))
        if program is None:
            return ""
        before = None
        for state in (entry.state for entry in program.get_entries() if entry.state is not None):
            if before is not None and before.address <= address < state.address:
                first = 0 if program.header.version >= 5 else 1
                file = program.header.file_entry[before.file - first].name.decode(errors="replace")
                return f" at {file}:{before.line}"
            before = None if state.end_sequence else state
        return ""
