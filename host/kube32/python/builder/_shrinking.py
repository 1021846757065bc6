"""Rewrites the patterns of LLVM's output that have a shorter form. LLVM never emits `if`, for example."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from kube32.python.builder import binary as w
from kube32.python.builder.binary import Function, Instruction, Module
from kube32.python.builder.roots import _ASSIGNMENTS, _JUMPS, _Analysis, _arity

_EQZ = 0x45
_INVERSES = {w.I32_ADD: w.I32_SUB, w.I32_SUB: w.I32_ADD}
_OPPOSITES = {0x46: 0x47, 0x48: 0x4E, 0x49: 0x4F, 0x4A: 0x4C, 0x4B: 0x4D}
_OPPOSITES |= {second: first for first, second in _OPPOSITES.items()}
# No object lies below this address, so adding less to an address cannot wrap around.
_LOWEST_ADDRESS = 256


@dataclass(eq=False, slots=True)
class _Block:
    """The operand of a block's instruction, and of the branches to it."""

    result: int
    body: list[Instruction] = field(default_factory=list)
    otherwise: list[Instruction] = field(default_factory=list)


def shrink(module: Module) -> None:
    """Rewrites the module in place. Exceptions must have been lowered."""
    for function in module.functions.values():
        _drop_initial_zeros(function)
        outermost = _nested(function)
        outermost.body = _simplified(module, outermost.body, Counter(_targets(outermost.body)))
        uses = Counter(_targets(outermost.body))
        outermost.body = _falling_through(module, outermost.body, outermost.result, {outermost}, uses)
        outermost.body = _with_shorter_arms(function, outermost.body, uses)
        outermost.body = _simplified(module, outermost.body, uses)
        function.code = [*_flat(outermost.body, [outermost]), (w.END, None)]
        _drop_unused_copies(module, function)
        _negate_64(function)
        _group_locals(function)


def _negate_64(function: Function) -> None:
    """It is a common size of frames, and takes one byte more than -64."""
    code = function.code
    for at, (op, _) in enumerate(code):
        if op in _INVERSES and code[at - 1] == (w.I32_CONST, 64):
            code[at - 1 : at + 1] = [(w.I32_CONST, -64), (_INVERSES[op], None)]


def _group_locals(function: Function) -> None:
    """Declares only the locals in use, with one run for each type."""
    accesses, first = (w.LOCAL_GET, *_ASSIGNMENTS), len(function.signature[0])
    used = {operand for op, operand in function.code if op in accesses and operand >= first}
    order = [*range(first), *sorted(used, key=lambda index: (-function.variables[index], index))]
    moved = {old: new for new, old in enumerate(order)}
    function.variables = [function.variables[index] for index in order]
    function.code = [(op, moved[operand] if op in accesses else operand) for op, operand in function.code]


def _drop_unused_copies(module: Module, function: Function) -> None:
    live = _Analysis(module, function, lambda _: False).live
    function.code = [
        (op, operand)
        for at, (op, operand) in enumerate(function.code)
        if op != w.LOCAL_TEE or live[at + 1] >> operand & 1
    ]


def _drop_initial_zeros(function: Function) -> None:
    """A local starts as zero."""
    assigned, opened, out = set(range(len(function.signature[0]))), [w.BLOCK], list[Instruction]()
    for op, operand in function.code:
        is_zeroing = op == w.LOCAL_SET and out[-1] == (w.I32_CONST, 0)
        if is_zeroing and operand not in assigned and w.LOOP not in opened:
            out.pop()
            continue
        out.append((op, operand))
        if op in _ASSIGNMENTS:
            assigned.add(operand)
        elif op in w.OPENERS:
            opened.append(op)
        elif op == w.END:
            opened.pop()
    function.code = out


def _nested(function: Function) -> _Block:
    """The code as a tree, without what follows a jump."""
    blocks = [outermost := _Block(function.block_type)]
    lists = [outermost.body]
    for op, operand in function.code:
        if op == w.END:
            del blocks[-1], lists[-1]
            continue
        if op == w.ELSE:
            lists[-1] = blocks[-1].otherwise
            continue
        current = lists[-1]
        if op in w.OPENERS:
            blocks.append(operand := _Block(operand))
            lists.append(operand.body)
        elif op in (w.BR, w.BR_IF):
            operand = blocks[-1 - operand]
        elif op == w.BR_TABLE:
            operand = tuple(blocks[-1 - depth] for depth in operand)
        elif op == w.RETURN:
            op, operand = w.BR, outermost
        if not current or current[-1][0] not in _JUMPS:
            current.append((op, operand))
    return outermost


def _flat(code: list[Instruction], blocks: list[_Block]) -> list[Instruction]:
    """`blocks` has the innermost one first."""
    out: list[Instruction] = []
    for op, operand in code:
        if op in w.OPENERS:
            out += [(op, operand.result), *_flat(operand.body, [operand, *blocks])]
            if operand.otherwise:
                out += [(w.ELSE, None), *_flat(operand.otherwise, [operand, *blocks])]
            out.append((w.END, None))
        elif op == w.BR and operand is blocks[-1]:
            out.append((w.RETURN, None))
        elif op in (w.BR, w.BR_IF):
            out.append((op, blocks.index(operand)))
        else:
            out.append((op, tuple(map(blocks.index, operand)) if op == w.BR_TABLE else operand))
    return out


def _targets(code: list[Instruction]) -> Iterator[_Block]:
    pending = [code]
    while pending:
        for op, operand in pending.pop():
            if op in w.OPENERS:
                pending += (operand.body, operand.otherwise)
            elif op in (w.BR, w.BR_IF):
                yield operand
            elif op == w.BR_TABLE:
                yield from operand


def _effect(module: Module, instruction: Instruction) -> tuple[int, int]:
    """The number of operands and results."""
    op, operand = instruction
    if op in w.OPENERS:
        return op == w.IF, operand.result != w.VOID
    return _arity(module, instruction)


def _leaves(module: Module, code: list[Instruction], count: int) -> bool:
    """Whether code that starts a block reaches its end with this many values."""
    if any(op in _JUMPS for op, _ in code):
        return False
    return sum(results - operands for operands, results in (_effect(module, each) for each in code)) == count


def _simplified(module: Module, code: list[Instruction], uses: Counter[_Block]) -> list[Instruction]:
    out: list[Instruction] = []
    for instruction in code:
        op, block = instruction
        if op in w.OPENERS:
            block.body = _simplified(module, block.body, uses)
            block.otherwise = _simplified(module, block.otherwise, uses)
        for each in _without_block(module, block, uses) if op == w.BLOCK else [instruction]:
            if not out or out[-1][0] not in _JUMPS:
                out.append(each)
                _shorten_end(module, out)
    return out


def _without_block(module: Module, block: _Block, uses: Counter[_Block]) -> list[Instruction]:
    """Drops a block that is no target, or turns it into `if` where the first branch to it allows that."""
    body = block.body
    first = next((at for at, each in enumerate(body) if block in _targets([each])), None)
    if first is None:
        return body
    before, (op, inner), after = body[:first], body[first], body[first + 1 :]
    if op == w.LOOP and not after and block.result == inner.result == w.VOID and _leaves(module, before, 0):
        block.body = inner.body  # both end at the same place, so the block can be the inner one
        inner.body = _without_block(module, block, uses)
        return [*before, (w.LOOP, inner)]
    if block.result != w.VOID or not _leaves(module, before, 1):
        return [(w.BLOCK, block)]
    if op == w.BR_IF:
        uses[block] -= 1
        block.body = after
        return [*_negated(before), (w.IF, block)]
    is_first_arm = op == w.IF and inner.body[-1:] == [(w.BR, block)] and not inner.otherwise
    if is_first_arm and not uses[inner] and _leaves(module, inner.body[:-1], 0):
        uses[block] -= 1
        block.body, block.otherwise = inner.body[:-1], after
        return [*before, (w.IF, block)]
    return [(w.BLOCK, block)]


def _falling_through(
    module: Module, code: list[Instruction], result: int, ends: set[_Block], uses: Counter[_Block]
) -> list[Instruction]:
    """Drops the branches to `ends`, which are the blocks that end where the code does, and have its `result`.

    What follows an `if` that ends with such a branch becomes its `else`.
    """

    def jumps_to_end(arm: list[Instruction]) -> bool:
        is_branch = bool(arm) and arm[-1][0] == w.BR and arm[-1][1] in ends
        return is_branch and _leaves(module, arm[:-1], result != w.VOID)

    if jumps_to_end(code):
        uses[code.pop()[1]] -= 1
    for at, (op, block) in enumerate(code):
        if op not in w.OPENERS:
            continue
        is_lone_arm = op == w.IF and not block.otherwise and not uses[block]
        if is_lone_arm and jumps_to_end(block.body) and _leaves(module, code[:at], 1):
            block.result, block.otherwise = result, code[at + 1 :]
            del code[at + 1 :]
        is_last = at == len(code) - 1 and block.result == result
        inner_ends = (ends if is_last else set()) | (set() if op == w.LOOP else {block})
        block.body = _falling_through(module, block.body, block.result, inner_ends, uses)
        block.otherwise = _falling_through(module, block.otherwise, block.result, inner_ends, uses)
    return code


def _with_shorter_arms(
    function: Function, code: list[Instruction], uses: Counter[_Block]
) -> list[Instruction]:
    """Swaps the arms of an `if` instead of negating its condition, and moves an assignment that ends both after it."""
    out: list[Instruction] = []
    for op, block in code:
        out.append((op, block))
        if op not in w.OPENERS:
            continue
        block.body = _with_shorter_arms(function, block.body, uses)
        block.otherwise = _with_shorter_arms(function, block.otherwise, uses)
        if not (block.body and block.otherwise):
            continue
        if out[-2][0] == _EQZ:
            del out[-2]
            block.body, block.otherwise = block.otherwise, block.body
        last = block.body[-1]
        is_shared_assignment = last[0] == w.LOCAL_SET and last == block.otherwise[-1]
        if is_shared_assignment and block.result == w.VOID and not uses[block]:
            del block.body[-1], block.otherwise[-1]
            block.result = function.variables[last[1]]
            out.append(last)
    return out


def _negated(condition: list[Instruction]) -> list[Instruction]:
    op = condition[-1][0]
    if op == _EQZ:
        return condition[:-1]
    return [*condition[:-1], (_OPPOSITES[op], None)] if op in _OPPOSITES else [*condition, (_EQZ, None)]


def _shorten_end(module: Module, code: list[Instruction]) -> None:
    """Rewrites the last few instructions."""
    match code[-4:]:
        case [*_, (w.LOCAL_SET, stored), (w.LOCAL_GET, loaded)] if stored == loaded:
            code[-2:] = [(w.LOCAL_TEE, stored)]
        case [*_, (w.I32_CONST, added), (w.I32_ADD, _), (op, (alignment, offset))] if op in w.LOADS:
            if 0 <= added < _LOWEST_ADDRESS - offset:
                code[-3:] = [(op, (alignment, offset + added))]
        case [(w.LOCAL_SET, stored), (w.LOCAL_GET, address), (w.LOCAL_GET, loaded), (w.I32_STORE, _)]:
            start = _start_of_value(module, code, len(code) - 4, address) if stored == loaded else None
            if start is not None:
                code[-4:-1] = [(w.LOCAL_TEE, stored)]
                code.insert(start, (w.LOCAL_GET, address))


def _start_of_value(module: Module, code: list[Instruction], end: int, variable: int) -> int | None:
    """Where the code for the operand of `code[end]` starts. None if it may assign the variable."""
    missing = 1
    for at in reversed(range(end)):
        op, operand = code[at]
        if op in w.OPENERS or (op in _ASSIGNMENTS and operand == variable):
            return None
        operands, results = _effect(module, code[at])
        missing += operands - results
        if missing == 0:
            return at
    return None
