"""Random valid pods of our whole feature set, as WebAssembly bytes: `generate(seed)`.

Each function calls only later ones and each loop counts down, so every call ends, in a result or in a trap.
"""

import struct
from dataclasses import dataclass, field
from random import Random

I32, I64, F32, F64, FUNCREF = 0x7F, 0x7E, 0x7D, 0x7C, 0x70
NUMBERS = (I32, I64, F32, F64)
ABI = ("k32_init", "k32_tick", "k32_handle", "k32_event", "k32_restored")
_ABI_PARAMS = (0, 1, 2, 4, 0)
_TABLES = 2
_DEEPEST = 5
# Opcode ranges by operand type: unary, binary, comparisons.
UNARY = {I32: (0x67, 0x69), I64: (0x79, 0x7B), F32: (0x8B, 0x91), F64: (0x99, 0x9F)}
BINARY = {I32: (0x6A, 0x78), I64: (0x7C, 0x8A), F32: (0x92, 0x98), F64: (0xA0, 0xA6)}
COMPARE = {I32: (0x46, 0x4F), I64: (0x51, 0x5A), F32: (0x5B, 0x60), F64: (0x61, 0x66)}
# Result type -> (opcode, operand type): conversions.
CONVERT = {
    I32: [
        (0xA7, I64),
        (0xA8, F32),
        (0xA9, F32),
        (0xAA, F64),
        (0xAB, F64),
        (0xBC, F32),
        (0xC0, I32),
        (0xC1, I32),
    ],
    I64: [(0xAC, I32), (0xAD, I32), (0xAE, F32), (0xAF, F32), (0xB0, F64), (0xB1, F64), (0xBD, F64)]
    + [(op, I64) for op in (0xC2, 0xC3, 0xC4)],
    F32: [(0xB2, I32), (0xB3, I32), (0xB4, I64), (0xB5, I64), (0xB6, F64), (0xBE, I32)],
    F64: [(0xB7, I32), (0xB8, I32), (0xB9, I64), (0xBA, I64), (0xBB, F32), (0xBF, I64)],
}
SATURATE = {I32: [(0, F32), (1, F32), (2, F64), (3, F64)], I64: [(4, F32), (5, F32), (6, F64), (7, F64)]}
# Opcode and how many bytes.
LOADS = {
    I32: [(0x28, 4), (0x2C, 1), (0x2D, 1), (0x2E, 2), (0x2F, 2)],
    I64: [(0x29, 8), (0x30, 1), (0x31, 1), (0x32, 2), (0x33, 2), (0x34, 4), (0x35, 4)],
    F32: [(0x2A, 4)],
    F64: [(0x2B, 8)],
}
STORES = {
    I32: [(0x36, 4), (0x3A, 1), (0x3B, 2)],
    I64: [(0x37, 8), (0x3C, 1), (0x3D, 2), (0x3E, 4)],
    F32: [(0x38, 4)],
    F64: [(0x39, 8)],
}


def generate(seed: int) -> bytes:
    """The module of a seed; the same bytes each time."""
    return _Module(Random(seed)).build()


def arguments(export: str) -> list[int]:
    """What tests call an export of ABI with."""
    return [1000 * n + 7 for n in range(_ABI_PARAMS[ABI.index(export)])]


def u32(value: int) -> bytes:
    """Unsigned LEB128."""
    out = bytearray()
    while True:
        group, value = value & 0x7F, value >> 7
        out.append(group | (0x80 if value else 0))
        if not value:
            return bytes(out)


def s64(value: int) -> bytes:
    """Signed LEB128."""
    out = bytearray()
    while True:
        group, value = value & 0x7F, value >> 7
        done = value == (-1 if group & 0x40 else 0)
        out.append(group if done else group | 0x80)
        if done:
            return bytes(out)


def vector(items: list[bytes]) -> bytes:
    return u32(len(items)) + b"".join(items)


def section(number: int, content: bytes) -> bytes:
    return bytes([number]) + u32(len(content)) + content


@dataclass
class _Function:
    params: tuple[int, ...]
    results: tuple[int, ...]


@dataclass
class _Scope:
    """What a body may use: locals by index, and the result types of the labels around it, innermost last."""

    locals: list[int]
    labels: list[tuple[int, ...]] = field(default_factory=list)
    loops: int = 0


class _Module:
    def __init__(self, random: Random) -> None:
        self.random = random
        self.types: list[tuple[tuple[int, ...], tuple[int, ...]]] = []
        self.functions = [
            _Function((I32,) * count, (I32,) if random.random() < 0.7 else ()) for count in _ABI_PARAMS
        ]
        for _ in range(random.randrange(2, 6)):
            params = tuple(random.choice(NUMBERS) for _ in range(random.randrange(4)))
            results = tuple(random.choice(NUMBERS) for _ in range(random.choice((0, 1, 1, 2, 3))))
            self.functions.append(_Function(params, results))
        self.globals = [random.choice((*NUMBERS, FUNCREF)) for _ in range(random.randrange(2, 7))]
        self.mutable = [random.random() < 0.8 for _ in self.globals]
        self.passive_data = random.randrange(3)
        self.passive_elems = random.randrange(3)
        self.current = 0

    def build(self) -> bytes:
        """All sections in order."""
        bodies = []
        for number, function in enumerate(self.functions):
            self.current = number
            bodies.append(self._body(function))
        exports = [self._name("memory") + b"\x02\x00"]
        exports += [self._name(name) + b"\x00" + u32(i) for i, name in enumerate(ABI)]
        declared = [self._type_index(f.params, f.results) for f in self.functions]
        types = [
            b"\x60" + vector([bytes([t]) for t in p]) + vector([bytes([t]) for t in r]) for p, r in self.types
        ]
        return b"\0asm\1\0\0\0" + b"".join(
            (
                section(1, vector(types)),
                section(3, vector([u32(i) for i in declared])),
                section(4, vector([b"\x70\x01" + u32(6) + u32(40), b"\x70\x00" + u32(3)])),
                section(5, vector([b"\x01\x01\x03"])),
                section(
                    6, vector([self._global(t, m) for t, m in zip(self.globals, self.mutable, strict=True)])
                ),
                section(7, vector(exports)),
                section(9, vector(self._elements())),
                section(12, u32(1 + self.passive_data)),
                section(10, vector([u32(len(b)) + b for b in bodies])),
                section(11, vector(self._data())),
            )
        )

    # --- sections ---

    def _name(self, text: str) -> bytes:
        return u32(len(text)) + text.encode()

    def _type_index(self, params: tuple[int, ...], results: tuple[int, ...]) -> int:
        if (params, results) not in self.types:
            self.types.append((params, results))
        return self.types.index((params, results))

    def _global(self, kind: int, mutable: bool) -> bytes:
        start = self._constant(kind) if kind != FUNCREF else b"\xd2" + u32(self._later_or_any())
        return bytes([kind, mutable]) + start + b"\x0b"

    def _later_or_any(self) -> int:
        return self.random.randrange(len(self.functions))

    def _elements(self) -> list[bytes]:
        """One active segment for table 0, the passive ones, and one that declares every function."""
        every = [u32(i) for i in range(len(self.functions))]
        active = b"\x00\x41\x01\x0b" + vector([u32(self._later_or_any()) for _ in range(4)])
        passive = [
            b"\x05\x70"
            + vector(
                [
                    b"\xd0\x70\x0b"
                    if self.random.random() < 0.3
                    else b"\xd2" + u32(self._later_or_any()) + b"\x0b"
                ]
                * 3
            )
            for _ in range(self.passive_elems)
        ]
        return [active, *passive, b"\x03\x00" + vector(every)]

    def _data(self) -> list[bytes]:
        active = b"\x00\x41" + s64(self.random.randrange(200)) + b"\x0b" + u32(20) + self.random.randbytes(20)
        passive = [b"\x01" + u32(16) + self.random.randbytes(16) for _ in range(self.passive_data)]
        return [active, *passive]

    # --- bodies ---

    def _body(self, function: _Function) -> bytes:
        extra = [self.random.choice((*NUMBERS, FUNCREF)) for _ in range(self.random.randrange(1, 6))]
        scope = _Scope([*function.params, *extra, I32, I32], [function.results])
        code = b"".join(self._statement(scope, 0) for _ in range(self.random.randrange(2, 9)))
        code += b"".join(self._value(kind, scope, 1) for kind in function.results)
        declared = [u32(1) + bytes([kind]) for kind in [*extra, I32, I32]]
        return vector(declared) + code + b"\x0b"

    def _constant(self, kind: int) -> bytes:
        random = self.random
        if kind == I32:
            return b"\x41" + s64(
                random.choice((0, 1, -1, 31, 255, -(1 << 31), (1 << 31) - 1, random.randrange(-300, 70000)))
            )
        if kind == I64:
            return b"\x42" + s64(
                random.choice((0, 1, -1, 63, 1 << 40, -(1 << 63), random.randrange(-(1 << 62), 1 << 62)))
            )
        special = (0.0, -0.0, 1.5, -2.25, 3e9, -1e20, float("inf"), float("nan"), random.uniform(-1e3, 1e3))
        if kind == F32:
            raw = struct.pack("<f", random.choice(special))
            return b"\x43" + (random.choice((raw, raw, b"\x01\x00\xa0\x7f")))
        return b"\x44" + struct.pack("<d", random.choice(special))

    def _locals_of(self, kind: int, scope: _Scope) -> list[int]:
        return [i for i, k in enumerate(scope.locals[:-2]) if k == kind]

    def _value(self, kind: int, scope: _Scope, depth: int) -> bytes:
        """Code that leaves one value of a type."""
        if kind == FUNCREF:
            return self._reference(scope, depth)
        random = self.random
        known = self._locals_of(kind, scope)
        choice = random.random()
        if depth >= _DEEPEST or choice < 0.18:
            globals_of = [i for i, k in enumerate(self.globals) if k == kind]
            if known and random.random() < 0.6:
                return b"\x20" + u32(random.choice(known))
            if globals_of and random.random() < 0.4:
                return b"\x23" + u32(random.choice(globals_of))
            return self._constant(kind)
        makers = [
            self._binary,
            self._unary,
            self._converted,
            self._loaded,
            self._chosen,
            self._block_value,
            self._called,
        ]
        if kind == I32:
            makers += [self._compared, self._compared, self._about]
        if known:
            makers.append(self._teed)
        return random.choice(makers)(kind, scope, depth + 1)

    def _reference(self, scope: _Scope, depth: int) -> bytes:
        random = self.random
        known = self._locals_of(FUNCREF, scope)
        if known and random.random() < 0.3:
            return b"\x20" + u32(random.choice(known))
        if depth < _DEEPEST and random.random() < 0.4:
            return self._small(scope, depth, 4) + b"\x25" + u32(random.randrange(_TABLES))
        return b"\xd0\x70" if random.random() < 0.3 else b"\xd2" + u32(self._later_or_any())

    def _small(self, scope: _Scope, depth: int, bits: int) -> bytes:
        """An i32 below 1 << bits."""
        return self._value(I32, scope, depth + 1) + b"\x41" + s64((1 << bits) - 1) + b"\x71"

    def _binary(self, kind: int, scope: _Scope, depth: int) -> bytes:
        code = self._value(kind, scope, depth) + self._value(kind, scope, depth)
        return code + bytes([self.random.randint(*BINARY[kind])])

    def _unary(self, kind: int, scope: _Scope, depth: int) -> bytes:
        return self._value(kind, scope, depth) + bytes([self.random.randint(*UNARY[kind])])

    def _converted(self, kind: int, scope: _Scope, depth: int) -> bytes:
        if kind in SATURATE and self.random.random() < 0.5:
            op, operand = self.random.choice(SATURATE[kind])
            return self._value(operand, scope, depth) + b"\xfc" + u32(op)
        op, operand = self.random.choice(CONVERT[kind])
        return self._value(operand, scope, depth) + bytes([op])

    def _compared(self, kind: int, scope: _Scope, depth: int) -> bytes:
        operand = self.random.choice(NUMBERS)
        code = self._value(operand, scope, depth)
        if operand in (I32, I64) and self.random.random() < 0.3:
            return code + (b"\x45" if operand == I32 else b"\x50")
        return code + self._value(operand, scope, depth) + bytes([self.random.randint(*COMPARE[operand])])

    def _memory_argument(self, size: int) -> bytes:
        offset = self.random.choice((0, 0, 1, 3, 8, 100, 65_000, 70_000))
        return u32(self.random.randrange(size.bit_length())) + u32(offset)

    def _loaded(self, kind: int, scope: _Scope, depth: int) -> bytes:
        op, size = self.random.choice(LOADS[kind])
        return self._small(scope, depth, 15) + bytes([op]) + self._memory_argument(size)

    def _chosen(self, kind: int, scope: _Scope, depth: int) -> bytes:
        code = (
            self._value(kind, scope, depth) + self._value(kind, scope, depth) + self._value(I32, scope, depth)
        )
        return code + (b"\x1b" if self.random.random() < 0.5 else b"\x1c\x01" + bytes([kind]))

    def _teed(self, kind: int, scope: _Scope, depth: int) -> bytes:
        return (
            self._value(kind, scope, depth) + b"\x22" + u32(self.random.choice(self._locals_of(kind, scope)))
        )

    def _about(self, kind: int, scope: _Scope, depth: int) -> bytes:
        random = self.random
        return random.choice(
            (
                b"\x3f\x00",
                b"\xfc\x10" + u32(random.randrange(_TABLES)),
                self._reference(scope, depth) + b"\xd1",
                b"\x41" + s64(random.randrange(2)) + b"\x40\x00",
                self._reference(scope, depth) + b"\x41\x01\xfc\x0f" + u32(random.randrange(_TABLES)),
            )
        )

    def _block_value(self, kind: int, scope: _Scope, depth: int) -> bytes:
        """A block or an if with results, some with parameters, left early now and then."""
        random = self.random
        if random.random() < 0.4:
            scope.labels.append((kind,))
            then = self._statement(scope, depth + 1) + self._value(kind, scope, depth)
            other = self._value(kind, scope, depth)
            scope.labels.pop()
            return self._value(I32, scope, depth) + b"\x04" + bytes([kind]) + then + b"\x05" + other + b"\x0b"
        param = random.choice(NUMBERS)
        index = self._type_index((param,), (kind, param))
        scope.labels.append((kind, param))
        known = self._locals_of(param, scope)
        inside = (b"\x21" + u32(random.choice(known))) if known else b"\x1a"
        inside += self._value(kind, scope, depth) + self._value(param, scope, depth)
        if random.random() < 0.5:
            inside += self._value(I32, scope, depth) + b"\x0d\x00"
        scope.labels.pop()
        return self._value(param, scope, depth) + b"\x02" + s64(index) + inside + b"\x0b\x1a"

    def _callees(self, kind: int | None) -> list[int]:
        later = range(max(self.current + 1, len(ABI)), len(self.functions))
        return [i for i in later if kind is None or self.functions[i].results == (kind,)]

    def _called(self, kind: int, scope: _Scope, depth: int) -> bytes:
        callees = self._callees(kind)
        if not callees:
            return self._unary(kind, scope, depth)
        return self._call(self.random.choice(callees), scope, depth)

    def _call(self, callee: int, scope: _Scope, depth: int) -> bytes:
        function = self.functions[callee]
        code = b"".join(self._value(kind, scope, depth + 1) for kind in function.params)
        return code + b"\x10" + u32(callee)

    # --- statements ---

    def _statement(self, scope: _Scope, depth: int) -> bytes:
        random = self.random
        makers = [self._set_local, self._set_global, self._store, self._drop, self._bulk, self._table_write]
        if depth < 3:
            makers += [self._if, self._loop, self._branches, self._call_away]
        return random.choice(makers)(scope, depth)

    def _set_local(self, scope: _Scope, depth: int) -> bytes:
        index = self.random.randrange(len(scope.locals) - 2)
        return self._value(scope.locals[index], scope, depth + 1) + b"\x21" + u32(index)

    def _set_global(self, scope: _Scope, depth: int) -> bytes:
        places = [i for i, mutable in enumerate(self.mutable) if mutable]
        if not places:
            return b"\x01"
        index = self.random.choice(places)
        return self._value(self.globals[index], scope, depth + 1) + b"\x24" + u32(index)

    def _store(self, scope: _Scope, depth: int) -> bytes:
        kind = self.random.choice(NUMBERS)
        op, size = self.random.choice(STORES[kind])
        code = self._small(scope, depth, 15) + self._value(kind, scope, depth + 1)
        return code + bytes([op]) + self._memory_argument(size)

    def _drop(self, scope: _Scope, depth: int) -> bytes:
        return self._value(self.random.choice((*NUMBERS, FUNCREF)), scope, depth + 1) + b"\x1a"

    def _bulk(self, scope: _Scope, depth: int) -> bytes:
        random = self.random
        to, size = self._small(scope, depth, 12), self._small(scope, depth, 5)
        if self.passive_data and random.random() < 0.4:
            segment = u32(1 + random.randrange(self.passive_data))
            if random.random() < 0.1:
                return b"\xfc\x09" + segment
            return to + b"\x41\x02" + b"\x41\x08" + b"\xfc\x08" + segment + b"\x00"
        if random.random() < 0.5:
            return to + self._value(I32, scope, depth + 1) + size + b"\xfc\x0b\x00"
        return to + self._small(scope, depth, 12) + size + b"\xfc\x0a\x00\x00"

    def _table_write(self, scope: _Scope, depth: int) -> bytes:
        random = self.random
        table = u32(random.randrange(_TABLES))
        at = self._small(scope, depth, 2)
        choice = random.randrange(4)
        if choice == 0:
            return at + self._reference(scope, depth) + b"\x26" + table
        if choice == 1:
            return at + self._reference(scope, depth) + b"\x41\x01\xfc\x11" + table
        if choice == 2 or not self.passive_elems:
            return at + b"\x41\x01" + b"\x41\x01" + b"\xfc\x0e" + table + u32(random.randrange(_TABLES))
        segment = u32(1 + random.randrange(self.passive_elems))
        if random.random() < 0.1:
            return b"\xfc\x0d" + segment
        return at + b"\x41\x00" + b"\x41\x02" + b"\xfc\x0c" + segment + table

    def _if(self, scope: _Scope, depth: int) -> bytes:
        condition = self._value(I32, scope, depth + 1)
        scope.labels.append(())
        then = b"".join(self._statement(scope, depth + 1) for _ in range(self.random.randrange(1, 3)))
        other = b"\x05" + self._statement(scope, depth + 1) if self.random.random() < 0.5 else b""
        scope.labels.pop()
        return condition + b"\x04\x40" + then + other + b"\x0b"

    def _loop(self, scope: _Scope, depth: int) -> bytes:
        """Counts down in a local that nothing else writes."""
        if scope.loops >= 2:
            return self._store(scope, depth)
        counter = u32(len(scope.locals) - 2 + scope.loops)
        scope.loops += 1
        scope.labels += [(), ()]
        body = b"".join(self._statement(scope, depth + 1) for _ in range(self.random.randrange(1, 4)))
        out = self._value(I32, scope, depth + 2) + b"\x0d\x01" if self.random.random() < 0.5 else b""
        del scope.labels[-2:]
        scope.loops -= 1
        again = b"\x20" + counter + b"\x41\x7f\x6a\x22" + counter + b"\x0d\x00"
        start = b"\x41" + s64(self.random.randrange(1, 6)) + b"\x21" + counter
        return start + b"\x02\x40\x03\x40" + body + out + again + b"\x0b\x0b"

    def _branches(self, scope: _Scope, depth: int) -> bytes:
        """Blocks around a br_table."""
        count = self.random.randrange(1, 4)
        scope.labels += [()] * (count + 1)
        index = self._value(I32, scope, depth + 1)
        scope.labels = scope.labels[: -(count + 1)]
        table = b"\x0e" + vector([u32(self.random.randrange(count + 1)) for _ in range(count)]) + u32(count)
        code = b"\x02\x40" * (count + 1) + index + table
        for left in range(count, -1, -1):
            code += b"\x0b"
            scope.labels += [()] * left
            code += self._statement(scope, depth + 1)
            scope.labels = scope.labels[: len(scope.labels) - left]
        return code

    def _call_away(self, scope: _Scope, depth: int) -> bytes:
        random = self.random
        callees = self._callees(None)
        if not callees:
            return b"\x01"
        callee = random.choice(callees)
        results = self.functions[callee].results
        if random.random() < 0.6:
            return self._call(callee, scope, depth) + b"\x1a" * len(results)
        # Only what the index finds is called; a function that comes earlier would not end.
        function = self.functions[callee]
        table = random.randrange(_TABLES)
        at = b"\x41\x00"
        code = at + b"\xd2" + u32(callee) + b"\x26" + u32(table)
        code += b"".join(self._value(kind, scope, depth + 1) for kind in function.params)
        kind = random.choice(callees) if random.random() < 0.2 else callee
        index = self._type_index(function.params, self.functions[kind].results if kind != callee else results)
        code += at + b"\x11" + u32(index) + u32(table)
        return code + b"\x1a" * len(self.types[index][1])


MEMORIES = (65536, 3 * 65536, 40_000)


def command(export: str) -> str:
    """The call as k32core takes it."""
    return " ".join(["call", export, *(f"i32:{argument:08x}" for argument in arguments(export))])
