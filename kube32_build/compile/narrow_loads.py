"""Finds loads from the instruction bus that crash an Xtensa chip.

That bus serves only 32-bit integer loads. Espressif's GCC 14.2 can compile the comparison of an `int16_t` with a large
constant to an `l32r` of the constant's address, followed by an `l16si`. The chip then panics with a LoadStoreError.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from kube32.console.errors import UserError
from kube32_build.image import symbols as image_symbols

_INSTRUCTION_BUS = range(0x40000000, 0x50000000)
_EXECUTABLE = 0x4
# The values of the field op0, which selects an instruction's format.
_QRST, _L32R, _LSAI, _LSCI, _CALL, _SI, _B = 0, 1, 2, 3, 5, 6, 7
_L32I_N, _ADD_N, _ADDI_N, _ST2, _ST3 = 8, 10, 11, 12, 13
# By op0 and the field r.
_FAULTING_LOADS = {(_LSAI, 0): "l8ui", (_LSAI, 1): "l16ui", (_LSAI, 9): "l16si", (_LSCI, 0): "lsi"}
_STORES = (4, 5, 6, 7, 15)
_RETURNS = (0x80, 0x90, 0xF00D, 0xF01D)


@dataclass(frozen=True, slots=True)
class Load:
    """An instruction that would crash, and the function that has it."""

    address: int
    mnemonic: str
    function: str


class _Code:
    """The executable sections of a program."""

    def __init__(self, sections: dict[int, bytes]) -> None:
        self._sections = sections

    def read(self, address: int, size: int) -> bytes:
        """Empty if the address is outside the code."""
        for start, content in self._sections.items():
            if start <= address < start + len(content):
                return content[address - start : address - start + size]
        return b""


def warnings(elf: Path) -> list[str]:
    """A sentence for each such load in a linked program, or one that says why it was not checked."""
    try:
        loads = find(elf)
    except (UserError, ModuleNotFoundError) as error:
        return [f"the program was not checked for a known compiler bug: {error}"]
    return [
        f"{load.function} reads the instruction bus with {load.mnemonic} at {load.address:#x}, which crashes the "
        "chip. GCC 14.2 can emit this for a comparison of a 16-bit integer with a constant; use a 32-bit integer"
        for load in loads
    ]


def find(elf: Path) -> list[Load]:
    """Raises UserError, or ModuleNotFoundError without the extra `boards`."""
    symbols, code = image_symbols.of_elf(elf), _read_code(elf)
    functions = sorted({(start, size) for start, size, _ in symbols.functions})
    return [
        Load(address, mnemonic, symbols.name_at(address) or "")
        for start, size in functions
        for address, mnemonic in _loads(code, start, size)
    ]


def _read_code(elf: Path) -> _Code:
    from elftools.common.exceptions import ELFError
    from elftools.elf.elffile import ELFFile

    try:
        with elf.open("rb") as file:
            sections = {
                section["sh_addr"]: section.data()
                for section in ELFFile(file).iter_sections("SHT_PROGBITS")
                if section["sh_flags"] & _EXECUTABLE and section["sh_addr"] in _INSTRUCTION_BUS
            }
    except (OSError, ELFError) as error:
        raise UserError(f"{elf} cannot be read as an ELF file: {error}") from None
    return _Code(sections)


def _loads(code: _Code, start: int, size: int) -> Iterator[tuple[int, str]]:
    """Follows each code address that `l32r` loads, until its register is overwritten or control leaves."""
    code_pointers: set[int] = set()
    for address, word in _instructions(code.read(start, size), start):
        op0, t, s, r = word & 15, word >> 4 & 15, word >> 8 & 15, word >> 12 & 15
        if code_pointers:
            if s in code_pointers and (op0, r) in _FAULTING_LOADS:
                yield address, _FAULTING_LOADS[op0, r]
            if _is_call(word) or _never_continues(word):
                code_pointers.clear()
            code_pointers -= {_written_register(op0, t, s, r)}
        if op0 == _L32R:
            literal = ((address + 3) & ~3) + ((word >> 8) - 0x10000) * 4
            if code.read(int.from_bytes(code.read(literal, 4), "little"), 1):
                code_pointers.add(t)


def _instructions(body: bytes, start: int) -> Iterator[tuple[int, int]]:
    """The address and the bits of each instruction of a function."""
    at = 0
    targets: set[int] = set()
    while at < len(body):
        length = 2 if _L32I_N <= body[at] & 15 <= _ST3 else 3
        word = int.from_bytes(body[at : at + length], "little")
        yield start + at, word
        if (distance := _branch_distance(word)) is not None:
            targets.add(at + distance)
        at += length
        if _never_continues(word):  # zeros may follow, and the linker does not keep their end aligned
            while at < len(body) and body[at] == 0 and at not in targets:
                at += 1


def _branch_distance(word: int) -> int | None:
    """How far ahead a jump or a branch leads. None for other instructions, and for those that lead back."""
    op0, n = word & 15, word >> 4 & 3
    is_entry = word & 0xFF == 0x36
    is_narrow_branch = op0 == _ST2 and word & 0x80 != 0
    if is_narrow_branch:
        return 4 + (n << 4 | word >> 12)
    if op0 not in (_SI, _B) or is_entry:
        return None
    offset_at = (6, 12, 16, 16)[n] if op0 == _SI else 16
    is_backward = word >> 23 != 0
    return None if is_backward else 4 + (word >> offset_at)


def _is_call(word: int) -> bool:
    is_callx = word & 0xFFF0CF == 0xC0
    return word & 15 == _CALL or is_callx


def _never_continues(word: int) -> bool:
    """Whether the instruction is j, jx or a return."""
    return word & 0x3F == _SI or word & 0xFFF0FF == 0xA0 or word in _RETURNS


def _written_register(op0: int, t: int, s: int, r: int) -> int | None:
    """The address register that an instruction overwrites, for the formats that compilers use."""
    is_movi_n = op0 == _ST2 and t < 8
    is_mov_n = op0 == _ST3 and r == 0
    is_load_or_immediate = op0 == _LSAI and r not in _STORES
    if op0 in (_L32R, _L32I_N) or is_mov_n or is_load_or_immediate:
        return t
    if op0 in (_QRST, _ADD_N, _ADDI_N):
        return r
    return s if is_movi_n else None
