"""Random function bodies aimed at the translator: mixed-type locals, nested control flow, merged instructions.

The bodies are emitted as binary. Choices favour the most recent local and changes of type, because that is where the
translator keeps state between instructions. Every loop is counted, so every program terminates.
"""

import math
import struct
from itertools import product
from random import Random

from tests.contract.modules_gen import (
    BINARY,
    COMPARE,
    CONVERT,
    F32,
    F64,
    I32,
    I64,
    LOADS,
    NUMBERS,
    SATURATE,
    STORES,
    UNARY,
    s64,
    u32,
    vector,
)

BLOCK, LOOP, IF, ELSE, END, BR, BR_IF, BR_TABLE = 0x02, 0x03, 0x04, 0x05, 0x0B, 0x0C, 0x0D, 0x0E
RETURN, CALL, CALL_INDIRECT, DROP, SELECT = 0x0F, 0x10, 0x11, 0x1A, 0x1B
GET, SET, TEE, GLOBAL_GET, GLOBAL_SET = range(0x20, 0x25)
CONST, EQZ, NE, LT_S, LT_U, ADD, SUB, AND, OR = 0x41, 0x45, 0x47, 0x48, 0x49, 0x6A, 0x6B, 0x71, 0x72
XOR, I64_CONST, I64_EQZ, I64_OR, PREFIX = 0x73, 0x42, 0x50, 0x84, 0xFC

# Parameter 0 is never written: it is the address where the function stores its locals.
PARAMS = (I32, I64, F32, I32, F64)
# Global n has type NUMBERS[n % 4]. The last four are immutable.
MUTABLE_GLOBALS = 8
SHAPES = [shape for count in range(3) for shape in product(NUMBERS, repeat=count)]
TYPES = [*((params, results) for params in (PARAMS, ()) for results in SHAPES), *((s, s) for s in SHAPES[1:])]
TYPES.append(((I32,), (I64,)))
TYPE_INDEX = {signature: index for index, signature in enumerate(TYPES)}
# Function n, which is also table element n, takes and returns SHAPES[n].
IDENTITIES = 5
_HELPER_LOCALS_AT = 1024
_PART_BYTES = 2048

_EDGES = [
    0,
    0,
    1,
    1,
    -1,
    2,
    7,
    31,
    32,
    63,
    64,
    255,
    32767,
    32768,
    -32768,
    -32769,
    65535,
    65536,
    2**31 - 1,
    -(2**31),
]
_FLOATS = [0.0, -0.0, 1.0, -1.0, 0.5, 2.5, 2.0**31, -(2.0**31), 2.0**32, 2.0**63, 1e-45, math.inf, math.nan]
_CONSTANTS = {
    I32: [b"\x41" + s64(n) for n in _EDGES],
    I64: [b"\x42" + s64(n) for n in (*_EDGES, 2**31, 2**32 - 1, 2**32, 2**32 + 1, 2**63 - 1, -(2**63))],
    F32: [b"\x43" + struct.pack("<f", x) for x in _FLOATS],
    F64: [b"\x44" + struct.pack("<d", x) for x in _FLOATS],
}
_SHIFTS = (0x74, 0x76)
_DIVISIONS = {*range(0x6D, 0x71), *range(0x7F, 0x83)}
_TRUNCATIONS = {*range(0xA8, 0xAC), *range(0xAE, 0xB2)}
# Conversions for which the translator may emit no instruction.
_RETYPE = {
    I32: [(0xA7, I64), (0xA7, I64), (0xBC, F32)],
    I64: [(0xBD, F64)],
    F32: [(0xBE, I32)],
    F64: [(0xBF, I64)],
}
_OFFSETS = [u32(n) for n in (0, 0, 0, 0, 0, 1, 4, 8, 35, 0xFFF0, 0xFFFF, 0x10000)]
_ADDENDS = [s64(n) for n in (1, 4, 100, 0xF000)]


def constant(random: Random, kind: int) -> bytes:
    """A const instruction: a boundary value or an arbitrary one."""
    draw = random.random()
    if draw < 0.6:
        return _CONSTANTS[kind][int(draw / 0.6 * len(_CONSTANTS[kind]))]
    if kind == I32:
        return b"\x41" + s64(random.getrandbits(32) - 2**31)
    if kind == I64:
        return b"\x42" + s64(random.getrandbits(64) - 2**63)
    value = (draw - 0.8) * 5000
    return b"\x43" + struct.pack("<f", value) if kind == F32 else b"\x44" + struct.pack("<d", value)


class Function:
    """One body with PARAMS. `helper` is (index, results) of a callee."""

    def __init__(self, random: Random, results: tuple[int, ...], helper=None) -> None:
        self.random, self.draw = random, random.random
        self.results, self.size, self.helper = results, 0, helper
        self.code = bytearray()
        self.locals = [*PARAMS, *(self.pick((I32, I32, I64, *NUMBERS)) for _ in range(self.pick((2, 3, 5))))]
        self.writable = {kind: [i for i, t in enumerate(self.locals) if i and t == kind] for kind in NUMBERS}
        self.recent = {kind: indices[0] for kind, indices in self.writable.items()}
        # The types that a branch to each label takes; None for a loop that only its counter may repeat.
        self.labels: list[tuple[int, ...] | None] = [results]
        # A program that concentrates on one type puts more related instructions next to each other.
        self.kinds = (I32, I32, I64, *NUMBERS, *[self.pick(NUMBERS)] * 4)

    def body(self, sizes: tuple[int, ...]) -> bytes:
        """The entry of the code section: parts of about so many operations, each followed by stores of all locals."""
        for part, size in enumerate(sizes):
            self.size = size
            while self.size > 0:
                self.statement(4)
            for index, kind in enumerate(self.locals[1:], 1):
                self.emit(GET, 0, GET, index, STORES[kind][0][0], 0, *u32(_PART_BYTES * part + 8 * index))
        self.size = 4
        if self.results and self.draw() < 0.5:
            self.structured(self.results, 2)  # branches to its end become returns
        else:
            self.values(self.results, 2)
        content = (
            vector([bytes((1, kind)) for kind in self.locals[len(PARAMS) :]]) + self.code + bytes((END,))
        )
        return u32(len(content)) + content

    def pick(self, choices):
        return choices[int(self.draw() * len(choices))]

    def emit(self, *code: int) -> None:
        self.code.extend(code)

    def opcode(self, bounds: tuple[int, int]) -> int:
        return self.pick(range(bounds[0], bounds[1] + 1))

    def local(self, kind: int) -> int:
        if self.draw() < 0.55:
            self.recent[kind] = self.pick(self.writable[kind])
        return self.recent[kind]

    # --- expressions

    def value(self, kind: int, depth: int) -> None:
        draw = self.draw()
        if depth > 0 and self.size > 0 and draw < 0.7:
            self.size -= 1
            self.pick(self.EXPRESSIONS)(self, kind, depth - 1)
        elif (draw := self.draw()) < 0.62:
            self.emit(GET, self.local(kind))
        elif draw < 0.9:
            self.code += constant(self.random, kind)
        else:
            self.emit(GLOBAL_GET, NUMBERS.index(kind) + self.pick((0, 0, 4, 8)))

    def values(self, kinds: tuple[int, ...], depth: int) -> None:
        for kind in kinds:
            self.value(kind, depth)

    def binary(self, kind: int, depth: int) -> None:
        op = self.opcode(BINARY[kind])
        self.values((kind, kind), depth)
        if op in _DIVISIONS and self.draw() < 0.9:
            self.emit(*((CONST, 1, OR) if kind == I32 else (I64_CONST, 1, I64_OR)))
        self.emit(op)

    def shifted(self, kind: int, depth: int) -> None:
        """A shift by a constant as either operand of add, sub, or, xor."""
        if kind != I32:
            self.binary(kind, depth)
            return
        for shifts in self.pick(((True, False), (False, True), (True, True))):
            self.value(I32, depth - 1)
            if shifts:
                self.emit(*constant(self.random, I32), self.opcode(_SHIFTS))
        self.emit(self.pick((ADD, ADD, XOR, XOR, XOR, SUB, OR)))

    def xorshift(self, kind: int, depth: int) -> None:
        """x ^ (x << n) or x ^ (x >> n), where x has just been computed."""
        self.tee(kind, depth - 1)
        if kind == I32:
            self.emit(GET, self.local(I32), *constant(self.random, I32), self.opcode(_SHIFTS), XOR)

    def multiplied(self, kind: int, depth: int) -> None:
        """A product as either operand of add or sub."""
        add = BINARY[kind][0]  # followed by sub and mul
        for multiplies in self.pick(((True, False), (False, True), (True, True))):
            self.value(kind, depth - 1)
            if multiplies:
                self.value(kind, depth - 1)
                self.emit(add + 2)
        self.emit(self.pick((add, add, add, add + 1)))

    def with_constant(self, kind: int, depth: int) -> None:
        """A subtraction from, a shift of, or a division by a constant."""
        if kind != I32:
            self.binary(kind, depth)
        elif self.draw() < 0.4:
            self.code += constant(self.random, I32)
            self.value(I32, depth)
            self.emit(self.pick((SUB, _SHIFTS[0])))
        else:
            self.value(I32, depth)
            self.emit(CONST, *s64(self.pick((1, 2, 7, 32767, 32768, -1, -3))), self.opcode((0x6D, 0x70)))

    def indexed(self, kind: int, depth: int) -> None:
        """A load from slot + constant, or from (slot + constant) + slot."""
        self.emit(GET, 0, CONST, *s64(self.pick((-8, 100, 0xF000))), ADD, *self.pick(((), (GET, 0, ADD))))
        if kind == I32:
            self.emit(
                self.pick((0x28, 0x2D)), 0, 0, *self.pick(((), (TEE, self.local(I32))))
            )  # load, load8_u
        else:
            self.access(LOADS[kind])

    def unary(self, kind: int, depth: int) -> None:
        self.value(kind, depth)
        self.emit(self.opcode(UNARY[kind]))

    def retype(self, kind: int, depth: int) -> None:
        op, source = self.pick(_RETYPE[kind])
        self.value(source, depth + 1)
        self.emit(op)

    def convert(self, kind: int, depth: int) -> None:
        if kind == I32 and self.draw() < 0.5:
            self.condition(depth)
            return
        op, source = self.pick(CONVERT[kind])
        saturates = op in _TRUNCATIONS and self.draw() < 0.9
        if saturates:
            op, source = self.pick(SATURATE[kind])
        self.value(source, depth)
        self.emit(*((PREFIX, op) if saturates else (op,)))

    def condition(self, depth: int) -> None:
        draw = self.draw()
        if draw < 0.6:
            kind = self.pick(self.kinds)
            self.values((kind, kind), depth - 1)
            self.emit(self.opcode(COMPARE[kind]))
        elif draw < 0.67:
            self.value(I64, depth)
            self.emit(I64_EQZ)
        else:
            self.value(I32, depth)
        while self.draw() < 0.25:
            self.emit(EQZ)

    def tee(self, kind: int, depth: int) -> None:
        self.value(kind, depth + 1)
        self.emit(TEE, self.local(kind))

    def address(self, depth: int) -> None:
        draw = self.draw()
        if draw < 0.004:
            self.code += constant(self.random, I32)
        elif draw < 0.25:
            self.emit(CONST, *(self.pick(_ADDENDS) if draw < 0.1 else (self.pick(range(64)),)))
        elif draw < 0.45:
            self.emit(GET, 0)
        else:
            self.value(I32, depth)
            if draw < 0.99:
                self.emit(CONST, 63, AND)
            if draw < 0.6:
                self.emit(TEE, self.local(I32))
        if draw >= 0.25 and self.draw() < 0.4:
            if self.draw() < 0.3:
                self.emit(CONST, self.pick((0, 1, 2)), _SHIFTS[0])
            self.emit(CONST, *self.pick(_ADDENDS), ADD)

    def access(self, choices: list[tuple[int, int]]) -> None:
        op, _ = choices[0] if self.draw() < 0.3 else self.pick(choices)
        self.emit(op, 0, *self.pick(_OFFSETS))

    def load(self, kind: int, depth: int) -> None:
        self.address(depth)
        self.access(LOADS[kind])

    def select(self, kind: int, depth: int) -> None:
        self.values((kind, kind), depth - 1)
        self.condition(depth)
        self.emit(SELECT)

    def deferred(self, kind: int, depth: int) -> None:
        """A value that stays on the operand stack while a statement runs, sometimes under many others."""
        self.value(kind, depth)
        padding = self.pick((29, 30, 31, 32)) if self.draw() < 0.2 else 0
        self.emit(*(GET, 0) * padding)
        self.statement(depth)
        self.emit(*(DROP,) * padding)

    def nested(self, kind: int, depth: int) -> None:
        extra = (self.pick(self.kinds),) if self.draw() < 0.3 else ()
        self.structured((kind, *extra), depth)
        self.consume(extra)

    def call(self, kind: int, depth: int) -> None:
        identity = SHAPES.index((kind,))
        self.value(kind, depth)
        if self.draw() < 0.8:
            self.emit(CALL, identity)
            return
        if self.draw() < 0.1:
            self.emit(GET, self.local(I32), CONST, 7, AND)
        else:
            self.emit(CONST, identity, *self.pick(((), (TEE, self.local(I32)), (CONST, 0, OR))))
        self.emit(CALL_INDIRECT, TYPE_INDEX[(kind,), (kind,)], 0)

    EXPRESSIONS = (
        *[binary] * 8, *[retype] * 3, *[convert] * 3, *[tee] * 3, *[load] * 3, *[deferred] * 2,
        *[shifted] * 3, *[multiplied] * 3, xorshift, with_constant, indexed, unary, select, select, nested, call,
    )  # fmt: skip

    # --- statements

    def statement(self, depth: int) -> None:
        self.size -= 1
        (self.pick(self.STATEMENTS) if depth > 0 and self.size > 0 else Function.assign)(self, depth - 1)

    def consume(self, kinds: tuple[int, ...]) -> None:
        for kind in reversed(kinds):
            draw = self.draw()
            if draw < 0.8:
                self.emit(SET, self.local(kind))
            elif draw < 0.96:
                self.emit(GLOBAL_SET, NUMBERS.index(kind) + self.pick((0, 4)))
            else:
                self.emit(DROP)

    def assign(self, depth: int) -> None:
        kind = self.pick(self.kinds)
        self.value(kind, max(depth, 1))
        self.consume((kind,))

    def copies(self, _depth: int) -> None:
        """Moves between locals, as compilers emit them at the end of a block."""
        for _ in range(self.pick((1, 2, 3))):
            kind = self.pick(self.kinds)
            self.emit(GET, self.local(kind))
            if kind == I32 and self.draw() < 0.5:
                self.emit(CONST, self.pick(range(128)), ADD)
            self.emit(SET, self.local(kind))

    def store(self, depth: int) -> None:
        kind = self.pick(self.kinds)
        self.address(depth - 1)
        self.value(kind, depth)
        self.access(STORES[kind])

    def call_function(self, index: int, results: tuple[int, ...]) -> None:
        self.emit(CONST, *s64(_HELPER_LOCALS_AT))
        self.values(PARAMS[1:], 1)
        self.emit(CALL, *u32(index))
        self.consume(results)

    def external(self, depth: int) -> None:
        """A call of the helper, or an instruction that leaves the interpreter's loop."""
        if self.helper:
            self.call_function(*self.helper)
        elif self.draw() < 0.3:
            self.address(depth)
            self.address(0)
            self.emit(CONST, self.pick(range(20)), PREFIX, *self.pick(((10, 0, 0), (11, 0))))  # copy, fill
        else:
            self.emit(0x3F, 0)  # memory.size
            self.consume((I32,))

    def control(self, depth: int) -> None:
        self.structured((), depth)

    def targets(self) -> list[int]:
        """Depths of the labels to branch to. A return skips the stores of the locals, so it is rare."""
        labels = self.labels if self.draw() < 0.08 else self.labels[1:]
        return [depth for depth, kinds in enumerate(reversed(labels)) if kinds is not None]

    def branch_if(self, depth: int) -> None:
        if not (targets := self.targets()):
            self.control(depth)
            return
        target = self.pick(targets)
        kinds = self.labels[-1 - target]
        self.values(kinds, depth)
        self.condition(max(depth, 1))
        self.emit(BR_IF, target)
        self.consume(kinds)

    STATEMENTS = (*[assign] * 6, *[store] * 2, *[branch_if] * 2, control, copies, external)

    # --- blocks

    def begin(self, op: int, params: tuple[int, ...], results: tuple[int, ...], label) -> None:
        self.emit(op, *s64(TYPE_INDEX[params, results]))
        self.labels.append(label)

    def end(self) -> None:
        self.emit(END)
        self.labels.pop()

    def structured(self, results: tuple[int, ...], depth: int) -> None:
        draw = self.draw()
        params = results if self.draw() < 0.25 or draw >= 0.9 else ()
        self.values(params, depth - 1)
        if draw < 0.35:
            self.begin(BLOCK, params, results, results)
            self.contents(params, results, depth)
        elif draw < 0.7:
            self.condition(depth)
            self.begin(IF, params, results, results)
            self.contents(params, results, depth)
            if params != results or self.draw() < 0.4:
                self.emit(ELSE)
                self.contents(params, results, depth)
        elif draw < 0.9:
            self.counted_loop(params, results, depth)
        else:
            self.open_loop(results, depth)
        self.end()

    def contents(self, params: tuple[int, ...], results: tuple[int, ...], depth: int) -> None:
        passes = params == results and self.draw() < 0.5
        if not passes:
            self.consume(params)
        for _ in range(self.pick((0, 1, 1, 2) if results else (1, 2, 3))):
            self.statement(depth)
        if self.draw() < 0.25 and (targets := self.targets()):
            self.leave(targets, depth)  # what follows is dead code
            self.values(results, 1)
        elif not passes:
            self.values(results, depth)

    def leave(self, targets: list[int], depth: int) -> None:
        target = self.pick(targets)
        kinds = self.labels[-1 - target]
        self.values((self.pick(self.kinds), *kinds) if self.draw() < 0.3 else kinds, depth)
        if self.draw() < 0.6:
            self.emit(*((RETURN,) if target == len(self.labels) - 1 else (BR, target)))
            return
        alike = [other for other in targets if self.labels[-1 - other] == kinds]
        self.value(I32, 1)
        self.emit(*self.pick(((), (CONST, 3, AND))), BR_TABLE, 2, self.pick(alike), self.pick(alike), target)

    def counter(self, start: int) -> int:
        self.locals.append(I32)
        self.emit(CONST, start, SET, len(self.locals) - 1)
        return len(self.locals) - 1

    def counted_loop(self, params: tuple[int, ...], results: tuple[int, ...], depth: int) -> None:
        """The shapes of a counter and its test that compilers emit."""
        step = self.pick((1, 1, 4))
        down = self.draw() < 0.4
        counter = self.counter(3 * step if down else 0)
        if down:
            test = self.pick(((), (CONST, 0, NE), (EQZ, EQZ)))
        else:
            limit = (CONST, 3 * step) if self.draw() < 0.5 else (GET, self.counter(3 * step))
            test = (*limit, self.pick((NE, NE, LT_S, LT_U)))
        exits = not results and self.draw() < 0.4
        if exits:
            self.begin(BLOCK, (), (), ())
        self.begin(LOOP, params, results, None)
        self.contents(params, results, depth)
        write = self.pick(((TEE, counter), (SET, counter, GET, counter)))
        self.emit(GET, counter, CONST, step, SUB if down else ADD, *write, *test)
        self.repeat(exits)
        if exits:
            self.end()

    def repeat(self, exits: bool) -> None:
        """Repeats the loop if the condition holds: directly, or by leaving the enclosing block if it does not."""
        self.emit(*((EQZ, BR_IF, 1, BR, 0) if exits else (BR_IF, 0)))

    def open_loop(self, kinds: tuple[int, ...], depth: int) -> None:
        """A loop that any branch may repeat, because it counts at its head."""
        counter = self.counter(4)
        self.begin(BLOCK, kinds, kinds, kinds)
        self.begin(LOOP, kinds, kinds, kinds)
        self.emit(GET, counter, CONST, 1, SUB, TEE, counter, EQZ, BR_IF, 1)
        self.contents(kinds, kinds, depth)
        self.condition(1)
        self.repeat(exits=self.draw() < 0.5)
        self.end()

    def force_long_branches(self) -> None:
        """A branch over more code than 16 bits can span: the whole function gets 32-bit displacements."""
        branch = self.pick(((BR_IF, 1), (BR_TABLE, 1, 0, 1)))
        self.emit(BLOCK, 0x40, BLOCK, 0x40, GET, 0, *branch, END, *(GET, 0, SET, 3) * 17_000, END)
