"""Makes the pointers in WebAssembly locals visible to MicroPython's garbage collector.

The collector scans the C stack, but cannot see locals or the operand stack. So a value that may be a pointer, and is
live across a call that may collect, is also stored in a frame on the C stack where it is defined. As on other
platforms, only the address of a block keeps it alive, so a pointer plus a constant is no root. A parameter is not
stored if every caller keeps it alive.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field

from kube32.python.builder import binary as w
from kube32.python.builder.binary import CallTest, Function, Instruction, Module

_STACK_ALIGNMENT = 16
_MOVE_STACK = (w.GLOBAL_SET, w.STACK_POINTER)
_UNARY = {w.LOCAL_TEE, w.MEMORY_GROW, 0x45, 0x50, *w.LOADS, *range(0x67, 0x6A), *range(0x79, 0x7C)}
_UNARY |= {*range(0x8B, 0x92), *range(0x99, 0xA0), *range(0xA7, 0xC5)}
_SOURCES = {w.LOCAL_GET, w.GLOBAL_GET, w.MEMORY_SIZE, w.I32_CONST, w.I64_CONST, w.F32_CONST, w.F64_CONST}
_ASSIGNMENTS = (w.LOCAL_SET, w.LOCAL_TEE)
_JUMPS = (w.BR, w.BR_TABLE, w.RETURN, w.UNREACHABLE)


def collection_tests(module: Module, collector: int) -> dict[int, CallTest]:
    """For each function, a test for the calls after which its pointers must have survived a collection.

    `collector` is the index of gc_collect. Many functions allocate only to raise an exception, which matters
    only to a caller that catches. So this must run before exceptions are lowered.
    """
    ever = module.calls_reaching([collector])
    catchers = {index for index, each in module.functions.items() if any(op == w.TRY for op, _ in each.code)}
    seeds = [collector, *(index for index in catchers if any(map(ever, module.functions[index].code)))]
    and_returns = module.calls_reaching(seeds, _returning_part)
    return {index: ever if index in catchers else and_returns for index in module.functions}


def _returning_part(function: Function) -> Iterator[Instruction]:
    """Omits straight-line code that ends in UNREACHABLE."""
    is_dead_end = False
    for instruction in reversed(function.code):
        if instruction[0] <= w.RETURN:  # all control instructions but calls
            is_dead_end = instruction[0] == w.UNREACHABLE
        if not is_dead_end:
            yield instruction


def spill_roots(module: Module, tests: dict[int, CallTest]) -> None:
    """Rewrites the module in place. Exceptions must have been lowered."""
    analyses = {
        index: _Analysis(module, function, tests[index]) for index, function in module.functions.items()
    }
    exposed = _exposed_parameters(module, analyses)
    for index, analysis in analyses.items():
        _spill(analysis, exposed[index])


@dataclass(slots=True)
class _Block:
    op: int
    start: int
    stack_height: int
    result: int
    otherwise: int = 0  # the position after its ELSE
    end: int = 0


@dataclass(slots=True)
class _Flow:
    """The data flow and control flow of a function. A value is named by the position of its instruction."""

    operands: dict[int, list[int | None]] = field(default_factory=dict)
    block_results: dict[int, int] = field(default_factory=dict)
    waiting: set[int] = field(default_factory=set)  # on the operand stack during a call that may collect
    successors: list[list[int]] = field(default_factory=list)


def _arity(module: Module, instruction: Instruction) -> tuple[int, int]:
    """The number of operands and results of an instruction that is not a block or a jump."""
    op, immediates = instruction
    if op in (w.CALL, w.CALL_INDIRECT):
        parameters, results = module.signature_of(instruction)
        return len(parameters) + (op == w.CALL_INDIRECT), len(results)
    if op == w.PREFIX:
        return (1, 1) if immediates[0] < w.MEMORY_INIT else (3, 0)
    if op in (w.LOCAL_SET, w.GLOBAL_SET, w.DROP, w.BR_IF):
        return 1, 0
    if op in w.STORES:
        return 2, 0
    if op == w.NOP:
        return 0, 0
    return 0 if op in _SOURCES else 1 if op in _UNARY else 3 if op == w.SELECT else 2, 1


def _flow_of(module: Module, function: Function, may_collect: CallTest) -> _Flow:
    flow, stack = _Flow(), list[int]()
    blocks = [_Block(w.BLOCK, -1, 0, function.block_type)]
    targets: dict[int, list[_Block]] = {}
    conditions: dict[int, _Block] = {}

    def pop(count: int) -> list[int | None]:
        return [stack.pop() if len(stack) > blocks[-1].stack_height else None for _ in range(count)][::-1]

    for at, instruction in enumerate(function.code):
        op, operand = instruction
        if op in (w.BR, w.BR_IF, w.BR_TABLE):
            targets[at] = [blocks[-1 - depth] for depth in (set(operand) if op == w.BR_TABLE else [operand])]
        if op in w.OPENERS:
            pop(op == w.IF)
            blocks.append(_Block(op, at, len(stack), operand))
            if op == w.IF:
                conditions[at] = blocks[-1]
        elif op in (w.ELSE, w.END, *_JUMPS):
            block = blocks[-1]
            del stack[block.stack_height :]
            if op == w.ELSE:
                block.otherwise, targets[at] = at + 1, [block]
            elif op == w.END:
                blocks.pop().end, flow.block_results[at] = at, block.result
                stack += [at] * (block.result != w.VOID)
        else:
            operands, results = _arity(module, instruction)
            flow.operands[at] = pop(operands)
            if may_collect(instruction):
                flow.waiting.update(stack)
            stack += [at] * results

    for at, (op, _) in enumerate(function.code):
        following = [block.start if block.op == w.LOOP else block.end for block in targets.get(at, ())]
        if op not in (w.ELSE, *_JUMPS) and at + 1 < len(function.code):
            following.append(at + 1)
        if op == w.IF:
            following.append(conditions[at].otherwise or conditions[at].end)
        flow.successors.append(following)
    return flow


class _Pointers:
    """Tells which values may be, or in the case of 64 bits may contain, the address of a block."""

    def __init__(self, module: Module, function: Function, flow: _Flow, parameters: set[int]) -> None:
        """Only these `parameters` count as pointers."""
        self._module, self._function, self._flow = module, function, flow
        self._variables = {0: sum(1 << index for index in parameters)}  # before each instruction, as bits
        has_changed = True
        while has_changed:
            has_changed = False
            for at, (op, variable) in enumerate(function.code):
                after = self._variables.get(at, 0)
                if op in _ASSIGNMENTS:
                    after = after & ~(1 << variable) | bool(self.type_of_operand(at)) << variable
                for successor in flow.successors[at]:
                    before = self._variables.get(successor, 0)
                    self._variables[successor] = before | after
                    has_changed |= successor <= at and before != before | after

    def type_of_operand(self, at: int, index: int = 0) -> int:
        return self.type_of(self._flow.operands[at][index])

    def type_of(self, at: int | None) -> int:
        """I32, I64, or 0 for a value that is no pointer."""
        if at is None:
            return 0
        op, immediate = instruction = self._function.code[at]
        if op in (w.I32_LOAD, w.I64_LOAD):
            return w.I32 if op == w.I32_LOAD else w.I64
        if op == w.END:
            return result if (result := self._flow.block_results[at]) in (w.I32, w.I64) else 0
        if op in (w.CALL, w.CALL_INDIRECT):
            return w.I32 if self._module.signature_of(instruction)[1] == bytes([w.I32]) else 0
        if op == w.LOCAL_GET:
            return self._function.variables[immediate] if self._variables.get(at, 0) >> immediate & 1 else 0
        if op in (w.LOCAL_TEE, w.I64_SHR_U):
            return self.type_of_operand(at)
        if op == w.I32_WRAP:
            return self.type_of_operand(at) and w.I32
        if op in (w.I32_ADD, w.I32_AND, w.I32_OR, w.I32_XOR):
            sources = [self._function.code[each] for each in self._flow.operands[at] if each is not None]
            constants = [value for source, value in sources if source == w.I32_CONST]
            is_untagging = op == w.I32_AND and constants and constants[0] < 0
            if constants and not is_untagging:
                return 0
        elif op != w.SELECT:
            return 0
        return self.type_of_operand(at) or self.type_of_operand(at, 1)


def _liveness(function: Function, flow: _Flow, may_collect: CallTest) -> tuple[list[int], list[int]]:
    """Before each instruction, the live variables, and those that will be live across a collection, as bit sets."""
    live, needed = [0] * len(function.code), [0] * len(function.code)
    collects = list(map(may_collect, function.code))
    has_changed = True
    while has_changed:
        has_changed = False
        for at in reversed(range(len(function.code))):
            now_live = now_needed = 0
            for successor in flow.successors[at]:
                now_live |= live[successor]
                now_needed |= needed[successor]
            op, variable = function.code[at]
            if op == w.LOCAL_GET:
                now_live |= 1 << variable
            elif op in _ASSIGNMENTS:
                now_live &= ~(1 << variable)
                now_needed &= ~(1 << variable)
            elif collects[at]:
                now_needed |= now_live
            if (now_live, now_needed) != (live[at], needed[at]):
                live[at], needed[at], has_changed = now_live, now_needed, True
    return live, needed


class _Analysis:
    """What is known of one function without its callers."""

    def __init__(self, module: Module, function: Function, may_collect: CallTest) -> None:
        self.module, self.function, self.may_collect = module, function, may_collect
        self.flow = _flow_of(module, function, may_collect)
        self.live, self.needed = _liveness(function, self.flow, may_collect)

    def unprotected_arguments(self, exposed: set[int]) -> Iterator[tuple[int, int]]:
        """Each callee and parameter that gets a pointer which this function does not keep alive for it."""
        pointers = _Pointers(self.module, self.function, self.flow, exposed)
        for at, (op, callee) in enumerate(self.function.code):
            if op == w.CALL and callee in self.module.functions:
                for parameter, source in enumerate(self.flow.operands[at]):
                    if source is not None and pointers.type_of(source) and not self._is_kept(source, at):
                        yield callee, parameter

    def _is_kept(self, source: int, call: int) -> bool:
        """Whether an argument is the value of a variable that is stored because it is live after the call."""
        code = self.function.code
        op, variable = code[source]
        if op not in (w.LOCAL_GET, w.LOCAL_TEE) or not self.may_collect(code[call]):
            return False
        is_replaced = any((each, variable) in code[source + 1 : call] for each in _ASSIGNMENTS)
        return not is_replaced and bool(self.live[call + 1] >> variable & 1)


def _exposed_parameters(module: Module, analyses: dict[int, _Analysis]) -> dict[int, set[int]]:
    """For each function, the parameters that may hold the only pointer to a block."""
    words = {
        index: {at for at, kind in enumerate(function.signature[0]) if kind == w.I32}
        for index, function in module.functions.items()
    }
    entry_points = module.entry_points
    exposed = {index: set(words[index] if index in entry_points else ()) for index in words}
    pending = set(words)
    while pending:
        caller = pending.pop()
        for callee, parameter in analyses[caller].unprotected_arguments(exposed[caller]):
            if parameter in words[callee] - exposed[callee]:
                exposed[callee].add(parameter)
                pending.add(callee)
    return exposed


def _spill(analysis: _Analysis, exposed: set[int]) -> None:
    function, flow, needed = analysis.function, analysis.flow, analysis.needed
    pointers = _Pointers(analysis.module, function, flow, exposed)
    parameters = [index for index in sorted(exposed) if needed[0] >> index & 1]
    assignments = {
        at
        for at, (op, variable) in enumerate(function.code)
        if op in _ASSIGNMENTS and needed[at + 1] >> variable & 1 and pointers.type_of_operand(at)
    }
    waiting = {at: kind for at in flow.waiting if (kind := pointers.type_of(at))}
    if not (parameters or assignments or waiting):
        return

    existing = _frame_of(function.code)
    frame, frame_bytes = existing or (function.add_local(w.I32), 0)
    offsets: dict[tuple[str, int], int] = {}
    temporaries: dict[int, int] = {}

    def store(slot: tuple[str, int], variable: int) -> list[Instruction]:
        nonlocal frame_bytes
        is_wide = function.variables[variable] == w.I64
        if slot not in offsets:
            offsets[slot] = frame_bytes
            frame_bytes += 8 if is_wide else 4
        op = w.I64_STORE if is_wide else w.I32_STORE
        return [(w.LOCAL_GET, frame), (w.LOCAL_GET, variable), (op, (2, offsets[slot]))]

    body = [each for parameter in parameters for each in store(("variable", parameter), parameter)]
    for at, (op, operand) in enumerate(function.code):
        if existing and at < len(_prologue(0, 0)):
            continue
        body.append((op, operand))
        if at in assignments:
            body += store(("variable", operand), operand)
        if at in waiting:
            if op not in (w.LOCAL_GET, w.LOCAL_TEE):
                if waiting[at] not in temporaries:
                    temporaries[waiting[at]] = function.add_local(waiting[at])
                operand = temporaries[waiting[at]]
                body.append((w.LOCAL_TEE, operand))
            body += store(("operand", at), operand)

    _set_frame(function, body, frame, frame_bytes)


def _set_frame(function: Function, body: list[Instruction], frame: int, frame_bytes: int) -> None:
    """Replaces the function's code with a prologue and `body`, which lacks the existing prologue."""
    existing = _frame_of(function.code)
    frame_bytes += -frame_bytes % _STACK_ALIGNMENT
    if existing:
        old, new = _epilogue(*existing), _epilogue(frame, frame_bytes)
        for at in [at for at in range(len(body)) if body[at : at + len(old)] == old]:
            body[at : at + len(old)] = new
    else:
        body = [*_with_one_exit(body, function.block_type), *_epilogue(frame, frame_bytes), (w.END, None)]
    function.code = _prologue(frame, frame_bytes) + body


def _prologue(frame: int, size: int) -> list[Instruction]:
    start = (w.GLOBAL_GET, w.STACK_POINTER)
    return [start, (w.I32_CONST, size), (w.I32_SUB, None), (w.LOCAL_TEE, frame), _MOVE_STACK]


def _epilogue(frame: int, size: int) -> list[Instruction]:
    return [(w.LOCAL_GET, frame), (w.I32_CONST, size), (w.I32_ADD, None), _MOVE_STACK]


def _frame_of(code: list[Instruction]) -> tuple[int, int] | None:
    """The variable and the size of the compiler's own stack frame, if it is simple enough to be enlarged."""
    if len(code) < 5 or code[:5] != _prologue(frame := code[3][1], size := code[1][1]):
        return None
    for at in range(5, len(code)):
        is_other_move = code[at] == _MOVE_STACK and code[at - 3 : at + 1] != _epilogue(frame, size)
        if is_other_move or (code[at][0] in _ASSIGNMENTS and code[at][1] == frame):
            return None
    return frame, size


def _with_one_exit(body: list[Instruction], result: int) -> list[Instruction]:
    """Turns returns into branches, so that code can follow. The body's final END closes the new block."""
    out: list[Instruction] = [(w.BLOCK, result)]
    depth = 0
    for op, operand in body:
        depth += (op in w.OPENERS) - (op == w.END)
        out.append((w.BR, depth) if op == w.RETURN else (op, operand))
    return out
