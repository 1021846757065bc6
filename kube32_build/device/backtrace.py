"""Finds the functions and lines behind the addresses that a board prints when it crashes."""

from io import BytesIO
from pathlib import Path

from elftools.elf.elffile import ELFFile

from kube32_build.device.decoding import Decoder
from kube32_build.image import symbols


class Program(Decoder):
    """An ELF file with its symbols. Raises UserError if it is none."""

    def __init__(self, path: Path) -> None:
        super().__init__(symbols.of_elf(path))
        self._elf = ELFFile(BytesIO(path.read_bytes()))

    def place(self, address: int) -> str:
        """Function, file and line of an address, as far as they are known."""
        return super().place(address) + self._line(address)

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
