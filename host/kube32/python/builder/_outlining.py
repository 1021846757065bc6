"""Moves instruction sequences that rarely used functions repeat into functions of their own.

A sequence has only 32-bit integers, and neither branches nor calls. So its function is a leaf, which adds almost
nothing to the call stack. That function takes the operands and the locals that the sequence reads, and returns one
value at most.
"""

import heapq
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from kube32.python.builder import binary as w
from kube32.python.builder.binary import Function, Instruction, Module

_LONGEST = 14
_LEAST_GAIN_BYTES = 4
_CALL_BYTES, _ACCESS_BYTES, _FUNCTION_BYTES = 3, 2, 4
# The numbers of operands and results of each instruction that a sequence may have.
_EFFECTS = {
    **dict.fromkeys((w.I32_CONST, w.LOCAL_GET, w.GLOBAL_GET), (0, 1)),
    **dict.fromkeys((w.LOCAL_SET, w.GLOBAL_SET), (1, 0)),
    **dict.fromkeys(
        (w.LOCAL_TEE, w.I32_LOAD, *range(0x2C, 0x30), 0x45), (1, 1)
    ),  # also narrow loads, and eqz
    **dict.fromkeys((w.I32_STORE, 0x3A, 0x3B), (2, 0)),
    **dict.fromkeys((*range(0x46, 0x50), *range(w.I32_ADD, 0x79)), (2, 1)),  # comparisons and arithmetic
}
_ACCESSES = (w.LOCAL_GET, w.LOCAL_SET, w.LOCAL_TEE)


@dataclass(frozen=True, slots=True)
class _Shape:
    """A sequence whose locals are numbered by their first use. `read` are those whose earlier value it needs."""

    code: tuple[Instruction, ...]
    operands: int
    results: int
    read: tuple[int, ...]
    assigned: int | None

    def gain(self, count: int) -> int:
        """The bytes saved by replacing so many occurrences."""
        size = sum(len(w._encoded(each)) for each in self.code)
        result_bytes = _ACCESS_BYTES * (self.assigned is not None)
        call_bytes = _CALL_BYTES + _ACCESS_BYTES * len(self.read) + result_bytes
        function_bytes = _FUNCTION_BYTES + _ACCESS_BYTES * self.operands + size + 2 * result_bytes
        return count * (size - call_bytes) - function_bytes

    def function(self) -> Function:
        used = dict.fromkeys([*self.read, *(local for op, local in self.code if op in _ACCESSES)])
        index = {local: number for number, local in enumerate(used, self.operands)}
        code: list[Instruction] = [(w.LOCAL_GET, number) for number in range(self.operands)]
        code += [(op, index[each] if op in _ACCESSES else each) for op, each in self.code]
        if self.assigned is not None:
            code.append((w.LOCAL_GET, index[self.assigned]))
        parameters = bytes([w.I32] * (self.operands + len(self.read)))
        results = bytes([w.I32] * (self.results + (self.assigned is not None)))
        return Function((parameters, results), [w.I32] * (self.operands + len(used)), [*code, (w.END, None)])

    def call(self, index: int, variables: Sequence[int]) -> list[Instruction]:
        """What replaces an occurrence with these locals."""
        code: list[Instruction] = [(w.LOCAL_GET, variables[local]) for local in self.read]
        code.append((w.CALL, index))
        if self.assigned is not None:
            code.append((w.LOCAL_SET, variables[self.assigned]))
        return code


@dataclass(frozen=True, slots=True)
class _Occurrence:
    function: int
    places: range
    variables: tuple[int, ...]


def outline(module: Module, indexes: Sequence[int]) -> None:
    """Rewrites these functions in place. It must be the last pass, and the module's globals must be 32-bit integers."""
    found: defaultdict[_Shape, list[_Occurrence]] = defaultdict(list)
    for index in indexes:
        for start in range(len(module.functions[index].code)):
            for shape, variables in _shapes(module.functions[index], start):
                found[shape].append(_Occurrence(index, range(start, start + len(shape.code)), variables))
    shapes = [shape for shape in found if len(found[shape]) > 1]
    queue = [(-shape.gain(len(found[shape])), number) for number, shape in enumerate(shapes)]
    heapq.heapify(queue)
    replaced: dict[int, dict[int, list[Instruction]]] = {index: {} for index in indexes}
    while queue and -queue[0][0] >= _LEAST_GAIN_BYTES:
        expected, number = heapq.heappop(queue)
        shape = shapes[number]
        free = _still_free(found[shape], replaced)
        if (gain := shape.gain(len(free))) < -expected:
            heapq.heappush(queue, (-gain, number))
            continue
        callee = module.add_function(shape.function())
        for each in free:
            replaced[each.function] |= {at: [] for at in each.places}
            replaced[each.function][each.places.start] = shape.call(callee, each.variables)
    for index, new in replaced.items():
        function = module.functions[index]
        function.code = [each for at, old in enumerate(function.code) for each in new.get(at, [old])]


def _shapes(function: Function, start: int) -> Iterator[tuple[_Shape, tuple[int, ...]]]:
    """The sequences that start here, each with the function's locals in the order of their first use."""
    code: list[Instruction] = []
    variables: list[int] = []
    read: list[int] = []
    assigned = None
    operands = depth = 0
    for op, operand in function.code[start : start + _LONGEST]:
        if op not in _EFFECTS or (op in _ACCESSES and function.variables[operand] != w.I32):
            return
        if op in _ACCESSES:
            if operand not in variables:
                read += [len(variables)] * (op == w.LOCAL_GET)
                variables.append(operand)
            operand = variables.index(operand)
        if op in (w.LOCAL_SET, w.LOCAL_TEE):
            if assigned not in (None, operand):
                return
            assigned = operand
        taken, given = _EFFECTS[op]
        operands += max(0, taken - depth)
        depth = max(0, depth - taken) + given
        code.append((op, operand))
        if len(code) > 1 and depth + (assigned is not None) <= 1:
            yield _Shape(tuple(code), operands, depth, tuple(read), assigned), tuple(variables)


def _still_free(
    occurrences: list[_Occurrence], replaced: dict[int, dict[int, list[Instruction]]]
) -> list[_Occurrence]:
    """Those that overlap neither a replaced one nor each other. They are in the order of the code."""
    free: list[_Occurrence] = []
    for each in occurrences:
        overlaps_last = (
            bool(free) and free[-1].function == each.function and each.places.start in free[-1].places
        )
        if not overlaps_last and replaced[each.function].keys().isdisjoint(each.places):
            free.append(each)
    return free
