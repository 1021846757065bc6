"""The Xtensa instructions that each WebAssembly operation takes on an ESP32-S3, as native code and as bytecode.

docs/internals/performance.md describes how they were found, and `make bench ARGS=cost` measures their error.
"""

from dataclasses import dataclass
from functools import cache

UNITS = 16
"""Counters count so many units for each Xtensa instruction."""

CLOCK_HZ = 240_000_000
LEAST_CYCLES, MOST_CYCLES = 1, 2
"""The range of cycles for each instruction."""

PREFIXED = 0xFC00
"""Is added to the number of an operation that follows the prefix 0xFC."""
HOST_CALL, BULK_BYTE = -1, -2
"""These stand for the call of an import, and for each byte of a bulk memory operation."""
BULK = (PREFIXED + 8, PREFIXED + 10, PREFIXED + 11)


@dataclass(frozen=True, slots=True)
class Group:
    """Operations that cost about the same."""

    native: float
    bytecode: float
    opcodes: tuple[int, ...]


def _span(first: int, last: int) -> range:
    return range(first, last + 1)


GROUPS = {
    # These are fitted to whole programs, because both engines fuse them with their neighbors.
    "i32 arithmetic, select and globals": Group(
        1, 6.3, (0x1B, 0x1C, 0x23, 0x24, *_span(0x45, 0x4F), 0x67, 0x68, *_span(0x6A, 0x78), 0xA7, 0xC0, 0xC1)
    ),
    "loads and stores": Group(3.5, 18.2, (*_span(0x28, 0x3E),)),
    "branches": Group(2.6, 3.4, (0x04, 0x05, *_span(0x0C, 0x0E))),
    # The others are measured one by one.
    "call": Group(14, 40, (0x10,)),
    "call_indirect": Group(33, 65, (0x11,)),
    "call of a host function": Group(290, 290, (HOST_CALL,)),
    "i64 arithmetic": Group(
        8, 16, (*_span(0x50, 0x5A), *_span(0x7C, 0x7E), *_span(0x83, 0x8A), 0x99, 0x9A, *_span(0xC2, 0xC4))
    ),
    "f32 arithmetic": Group(7, 12, (*_span(0x5B, 0x60), *_span(0x92, 0x94))),
    "inline conversions": Group(2, 8, (0x8B, 0x8C, 0xAC, 0xAD, 0xB2, 0xB3, *_span(0xBC, 0xBF))),
    "i64 division": Group(138, 157, (*_span(0x7F, 0x82),)),
    "bit counts": Group(80, 100, (0x69, *_span(0x79, 0x7B))),
    "f32.div": Group(93, 121, (0x95,)),
    "f32.sqrt": Group(295, 321, (0x91,)),
    "f32 rounding": Group(89, 115, (*_span(0x8D, 0x90),)),
    "f32 selection and conversions": Group(
        65,
        90,
        (*_span(0x96, 0x98), 0xA8, 0xA9, 0xAE, 0xAF, 0xB4, 0xB5, *(PREFIXED + n for n in (0, 1, 4, 5))),
    ),
    "f64.add and f64.sub": Group(108, 127, (0xA0, 0xA1)),
    "f64.mul": Group(144, 163, (0xA2,)),
    "f64.div": Group(533, 552, (0xA3,)),
    "f64.sqrt": Group(837, 855, (0x9F,)),
    "f64 rounding": Group(152, 170, (*_span(0x9B, 0x9E),)),
    "f64 comparisons and conversions": Group(77, 97, (*_span(0x61, 0x66), 0xA6, *_span(0xB6, 0xBB))),
    "f64 selection and truncation": Group(
        130, 149, (0xA4, 0xA5, 0xAA, 0xAB, 0xB0, 0xB1, *(PREFIXED + n for n in (2, 3, 6, 7)))
    ),
    "bulk memory": Group(30, 170, BULK),
    "a byte of bulk memory": Group(0.6, 0.5, (BULK_BYTE,)),
    "tables and the size of memory": Group(
        80, 100, (0x25, 0x26, 0x3F, 0x40, PREFIXED + 9, *_span(PREFIXED + 12, PREFIXED + 17))
    ),
}


@cache
def units_of(*, is_native: bool) -> dict[int, int]:
    """By opcode. The operations that it lacks, such as `block`, `local.get` and constants, cost nothing."""
    return {
        opcode: round(UNITS * (group.native if is_native else group.bytecode))
        for group in GROUPS.values()
        for opcode in group.opcodes
    }


def seconds(units: float, cycles: float = (LEAST_CYCLES + MOST_CYCLES) / 2) -> float:
    """The time of a count, at `cycles` for each instruction."""
    return units / UNITS * cycles / CLOCK_HZ
