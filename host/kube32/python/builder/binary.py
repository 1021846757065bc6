"""Decodes the linker's output into lists of instructions, and encodes it again.

It supports only what the runtime's build produces: one table, one result, and LLVM's legacy exception encoding.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from kube32.contract import NAMES
from kube32.formats import leb128

T = TypeVar("T")
Instruction = tuple[int, Any]
"""An opcode and its immediates."""
Signature = tuple[bytes, bytes]
CallTest = Callable[[Instruction], bool]

UNREACHABLE, NOP, BLOCK, LOOP, IF, ELSE, TRY, CATCH, THROW = range(9)
END, BR, BR_IF, BR_TABLE, RETURN, CALL, CALL_INDIRECT = range(0x0B, 0x12)
DELEGATE, DROP, SELECT = 0x18, 0x1A, 0x1B
LOCAL_GET, LOCAL_SET, LOCAL_TEE, GLOBAL_GET, GLOBAL_SET = range(0x20, 0x25)
I32_LOAD, I64_LOAD, I32_STORE, I64_STORE = 0x28, 0x29, 0x36, 0x37
MEMORY_SIZE, MEMORY_GROW, I32_CONST, I64_CONST, F32_CONST, F64_CONST = range(0x3F, 0x45)
I32_ADD, I32_SUB, I32_AND, I32_OR, I32_XOR, I32_SHL = 0x6A, 0x6B, 0x71, 0x72, 0x73, 0x74
I64_SHR_U, I32_WRAP, PREFIX = 0x88, 0xA7, 0xFC
LOADS, STORES, COMPARISONS = range(0x28, 0x36), range(0x36, 0x3F), range(0x45, 0x50)
OPENERS = (BLOCK, LOOP, IF, TRY)
MEMORY_INIT = 8  # after PREFIX

VOID, F64, F32, I64, I32 = 0x40, 0x7C, 0x7D, 0x7E, 0x7F
STACK_POINTER = 0
"""The index of the global that wasm-ld makes the C stack pointer."""

TYPES, IMPORTS, FUNCTIONS, GLOBALS, EXPORTS, ELEMENTS, CODE, DATA, DATA_COUNT, TAGS = (
    1,
    2,
    3,
    6,
    7,
    9,
    10,
    11,
    12,
    13,
)
_SECTION_ORDER = (1, 2, 3, 4, 5, TAGS, 6, 7, 8, 9, DATA_COUNT, 10, 11)
_CUSTOM, _FUNCTION_NAMES = 0, 1
_FUNCTION = 0  # the kind of an export
_HEADER = b"\0asm\1\0\0\0"
_ONE_INDEX = {
    CATCH,
    THROW,
    BR,
    BR_IF,
    CALL,
    DELEGATE,
    MEMORY_SIZE,
    MEMORY_GROW,
    *range(LOCAL_GET, GLOBAL_SET + 1),
}
_BARE = {UNREACHABLE, NOP, ELSE, END, RETURN, DROP, SELECT, *range(0x45, 0xC5)}
_PREFIX_IMMEDIATES = {MEMORY_INIT: 2, 10: 2, 11: 1}


class _Reader:
    def __init__(self, data: bytes, position: int = 0) -> None:
        self.data, self.position = data, position

    def take(self, count: int) -> bytes:
        self.position += count
        return self.data[self.position - count : self.position]

    def byte(self) -> int:
        return self.take(1)[0]

    def unsigned(self) -> int:
        value, self.position = leb128.read(self.data, self.position)
        return value

    def signed(self) -> int:
        value, self.position = leb128.read_signed(self.data, self.position)
        return value

    def sized(self) -> bytes:
        return self.take(self.unsigned())

    def vector(self, read: Callable[[], T]) -> list[T]:
        return [read() for _ in range(self.unsigned())]

    def instruction(self) -> Instruction:
        op = self.byte()
        if op in _BARE:
            return op, None
        if op in _ONE_INDEX:
            return op, self.unsigned()
        if op in OPENERS and self.data[self.position] >= VOID:
            return op, self.byte()
        if op in (I32_CONST, I64_CONST):
            return op, self.signed()
        if op == CALL_INDIRECT or op in LOADS or op in STORES:
            return op, (self.unsigned(), self.unsigned())
        if op == BR_TABLE:
            return op, (*self.vector(self.unsigned), self.unsigned())
        if op in (F32_CONST, F64_CONST):
            return op, self.take(4 if op == F32_CONST else 8)
        if op == PREFIX:
            kind = self.unsigned()
            return op, (kind, *(self.unsigned() for _ in range(_PREFIX_IMMEDIATES.get(kind, 0))))
        raise ValueError(f"unsupported WebAssembly instruction {op:#x}")


def _custom_section(name: str, content: bytes) -> bytes:
    return bytes([_CUSTOM]) + _sized(_sized(name.encode()) + content)


def _function_names(section: bytes) -> dict[int, str]:
    r = _Reader(section)
    while r.position < len(r.data):
        kind, size = r.byte(), r.unsigned()
        if kind == _FUNCTION_NAMES:
            return dict(r.vector(lambda: (r.unsigned(), r.sized().decode())))
        r.take(size)
    return {}


def _encoded(instruction: Instruction) -> bytes:
    op, immediates = instruction
    if immediates is None or isinstance(immediates, bytes):
        return bytes([op]) + (immediates or b"")
    if op in (I32_CONST, I64_CONST):
        return bytes([op]) + leb128.encode_signed(immediates)
    if op == BR_TABLE:
        immediates = (len(immediates) - 1, *immediates)
    return bytes([op]) + b"".join(
        map(leb128.encode, immediates if isinstance(immediates, tuple) else [immediates])
    )


def _sized(data: bytes) -> bytes:
    return leb128.encode(len(data)) + data


def _vector(items: list[bytes]) -> bytes:
    return leb128.encode(len(items)) + b"".join(items)


@dataclass(slots=True)
class Function:
    """`variables` has the types of the parameters and then of the locals. `code` includes the final END."""

    signature: Signature
    variables: list[int]
    code: list[Instruction]

    @property
    def block_type(self) -> int:
        """The type of a block with the function's result."""
        return self.signature[1][0] if self.signature[1] else VOID

    def add_local(self, kind: int) -> int:
        """Returns the new local's index."""
        self.variables.append(kind)
        return len(self.variables) - 1

    def encoded(self) -> bytes:
        """The body as the code section has it."""
        runs: list[list[int]] = []
        for kind in self.variables[len(self.signature[0]) :]:
            if runs and runs[-1][1] == kind:
                runs[-1][0] += 1
            else:
                runs.append([1, kind])
        declarations = _vector([leb128.encode(count) + bytes([kind]) for count, kind in runs])
        return _sized(declarations + b"".join(map(_encoded, self.code)))


class Module:
    """`functions` has those with a body, by index. Only the `custom` section for `constant_segment` is encoded."""

    def __init__(self, data: bytes) -> None:
        self.sections: dict[int, bytes] = {}
        self.custom: dict[str, bytes] = {}
        r = _Reader(data, len(_HEADER))
        while r.position < len(data):
            number = r.byte()
            self.sections[number] = r.sized()
            if number == _CUSTOM:
                section = _Reader(self.sections.pop(number))
                name = section.sized().decode()
                self.custom[name] = section.data[section.position :]
        self.names = _function_names(self.custom.get("name", b""))
        marker = self.custom.get(NAMES.constants_section)
        self.constant_segment = leb128.read(marker, 0)[0] if marker else None

        r = _Reader(self.sections[TYPES])
        self.types: list[Signature] = r.vector(lambda: (r.byte(), r.sized(), r.sized())[1:])
        r = _Reader(self.sections[IMPORTS])
        imports = r.vector(lambda: (r.sized(), r.sized(), r.byte(), r.unsigned()))
        self.imports = [name.decode() for _, name, _, _ in imports]
        imported = [signature for *_, signature in imports]
        r = _Reader(self.sections[FUNCTIONS])
        self._signatures = [self.types[index] for index in imported + r.vector(r.unsigned)]
        r = _Reader(self.sections[EXPORTS])
        self.exports = dict(r.vector(lambda: (r.sized().decode(), (r.byte(), r.unsigned()))))
        r = _Reader(self.sections[ELEMENTS], 2)  # after the number of segments, and the flags of the only one
        r.instruction(), r.instruction()  # its offset
        self._table_head = r.data[: r.position]
        self._table = r.vector(r.unsigned)
        self.decode_functions()

    def decode_functions(self) -> None:
        """Sets `functions` from the code section."""
        r = _Reader(self.sections[CODE])
        bodies = enumerate(r.vector(r.sized), len(self.imports))
        self.functions = {index: self._function(index, body) for index, body in bodies}

    def _function(self, index: int, body: bytes) -> Function:
        r, signature = _Reader(body), self._signatures[index]
        runs = r.vector(lambda: (r.unsigned(), r.byte()))
        function = Function(
            signature, [*signature[0], *(kind for count, kind in runs for _ in range(count))], []
        )
        while r.position < len(body):
            function.code.append(r.instruction())
        return function

    @property
    def entry_points(self) -> set[int]:
        """The functions that are exported or in the table, and so have callers that the code does not show."""
        return {*self._table, *(index for kind, index in self.exports.values() if kind == _FUNCTION)}

    def drop_unreachable_functions(self) -> None:
        """Removes the functions that no entry point leads to."""
        reached: set[int] = set()
        pending = list(self.entry_points)
        while pending:
            index = pending.pop()
            if index in self.functions and index not in reached:
                reached.add(index)
                pending += (target for op, target in self.functions[index].code if op == CALL)
        self.functions = {index: each for index, each in self.functions.items() if index in reached}

    def signature_of(self, call: Instruction) -> Signature:
        """The parameters and results of a direct or indirect call's target."""
        op, target = call
        return self._signatures[target] if op == CALL else self.types[target[0]]

    def calls_reaching(
        self, targets: Iterable[int], part: Callable[[Function], Iterable[Instruction]] = lambda f: f.code
    ) -> CallTest:
        """A test for the calls that may lead to one of these functions, through that `part` of each function.
        An indirect call may reach any function of its type in the table.
        """
        callers: dict[int | Signature, set[int]] = {}
        for index, function in self.functions.items():
            for op, target in part(function):
                if op in (CALL, CALL_INDIRECT):
                    callers.setdefault(target if op == CALL else self.types[target[0]], set()).add(index)
        in_table = set(self._table)
        reached: set[int | Signature] = set()
        pending: list[int | Signature] = [*targets]
        while pending:
            if (target := pending.pop()) not in reached:
                reached.add(target)
                pending += callers.get(target, ())
                if isinstance(target, int) and target in in_table:
                    pending.append(self._signatures[target])

        def reaches(instruction: Instruction) -> bool:
            op, target = instruction
            return (op == CALL and target in reached) or (
                op == CALL_INDIRECT and self.types[target[0]] in reached
            )

        return reaches

    def append_entry(self, section: int, entry: bytes) -> int:
        """Adds an encoded entry to a section that is not decoded. Returns its index in the section."""
        count, start = leb128.read(self.sections[section], 0)
        self.sections[section] = leb128.encode(count + 1) + self.sections[section][start:] + entry
        return count

    def add_function(self, function: Function) -> int:
        """Returns the new function's index."""
        if function.signature not in self.types:
            self.types.append(function.signature)
            self.append_entry(TYPES, b"\x60" + b"".join(map(_sized, function.signature)))
        index = len(self._signatures)
        self._signatures.append(function.signature)
        self.functions[index] = function
        return index

    def add_passive_data(self, data: bytes) -> int:
        """Returns the new segment's index."""
        index = self.append_entry(DATA, b"\1" + _sized(data))
        self.sections[DATA_COUNT] = leb128.encode(index + 1)
        return index

    def encoded(self) -> bytes:
        """The binary. The functions that are called most often come first, where an index takes one byte."""
        calls = Counter(target for each in self.functions.values() for op, target in each.code if op == CALL)
        order = sorted(self.functions, key=lambda index: -calls[index])
        moved = {old: new for new, old in enumerate(order, len(self.imports))}
        bodies = []
        for function in map(self.functions.__getitem__, order):
            code = [
                (op, moved.get(operand, operand) if op == CALL else operand) for op, operand in function.code
            ]
            bodies.append(replace(function, code=code).encoded())
        exports = [
            _sized(name.encode())
            + bytes([kind])
            + leb128.encode(moved[index] if kind == _FUNCTION else index)
            for name, (kind, index) in self.exports.items()
        ]
        sections = self.sections | {
            FUNCTIONS: _vector([leb128.encode(self.types.index(self._signatures[index])) for index in order]),
            EXPORTS: _vector(exports),
            ELEMENTS: self._table_head
            + _vector([leb128.encode(moved.get(index, index)) for index in self._table]),
            CODE: _vector(bodies),
        }
        parts = [bytes([n]) + _sized(sections[n]) for n in _SECTION_ORDER if n in sections]
        if self.constant_segment is not None:
            parts.append(_custom_section(NAMES.constants_section, leb128.encode(self.constant_segment)))
        return _HEADER + b"".join(parts)
