"""Replaces WebAssembly exceptions, which nodes do not support, with a global flag.

LLVM lowers setjmp and longjmp to `try`, `catch` and `throw`. Here a throw stores its operand, which is never 0, in
the global and branches to the innermost handler. Outside of any, it returns. Each call that may throw is followed
by a test of the global.
"""

from dataclasses import dataclass

from kube32.python.builder import binary as w
from kube32.python.builder.binary import CallTest, Function, Instruction, Module

_ZEROS: dict[int, Instruction] = {
    w.I32: (w.I32_CONST, 0),
    w.I64: (w.I64_CONST, 0),
    w.F32: (w.F32_CONST, bytes(4)),
    w.F64: (w.F64_CONST, bytes(8)),
}
_PURE = {w.BLOCK, w.END, w.DROP, w.SELECT, w.LOCAL_GET, w.LOCAL_SET, w.LOCAL_TEE, w.GLOBAL_GET, w.I32_CONST}
_PURE |= {w.I32_ADD, w.I32_SUB, w.I32_AND, w.I32_OR, w.I32_SHL, *w.COMPARISONS}


@dataclass(slots=True)
class _Label:
    """A block of the input. Both fields are nesting depths in the output: its own, and that of the block whose end
    handles the exceptions inside it.
    """

    depth: int
    handler: int


def lower_exceptions(module: Module) -> None:
    """Rewrites the module in place."""
    flag = module.append_entry(w.GLOBALS, bytes([w.I32, 1, w.I32_CONST, 0, w.END]))
    del module.sections[w.TAGS]
    may_throw = module.calls_reaching(
        index for index, function in module.functions.items() if any(op == w.THROW for op, _ in function.code)
    )
    for function in module.functions.values():
        if any(each[0] in (w.THROW, w.TRY) or may_throw(each) for each in function.code):
            _lower(function, flag, may_throw)


def _lower(function: Function, flag: int, may_throw: CallTest) -> None:
    code, closers = function.code[:-1], _closers(function.code[:-1])
    only_returning = _only_returning(function.code)
    # A function with a result gets an outer block, after which it returns zero.
    depth = outside = int(function.block_type != w.VOID)
    labels, out = [_Label(0, outside)], list[Instruction]()
    for at, instruction in enumerate(code):
        op, operand = instruction
        to_handler = depth - labels[-1].handler
        if op == w.TRY:
            closer, delegated = closers[at]
            out.append((w.BLOCK, operand))
            depth += 1
            if closer == w.CATCH:
                out.append((w.BLOCK, w.VOID))
                depth += 1
                labels.append(_Label(depth - 1, depth))
            else:
                labels.append(_Label(depth, labels[-1 - (delegated or 0)].handler))
        elif op == w.CATCH:
            out += [(w.BR, 1), (w.END, None), (w.GLOBAL_GET, flag), (w.I32_CONST, 0), (w.GLOBAL_SET, flag)]
            depth -= 1
            labels[-1].handler = labels[-2].handler
        elif op in w.OPENERS:
            out.append(instruction)
            depth += 1
            labels.append(_Label(depth, labels[-1].handler))
        elif op in (w.END, w.DELEGATE):
            out.append((w.END, None))
            depth -= 1
            labels.pop()
        elif op in (w.BR, w.BR_IF):
            out.append((op, depth - labels[-1 - operand].depth))
        elif op == w.BR_TABLE:
            out.append((op, tuple(depth - labels[-1 - target].depth for target in operand)))
        elif op == w.THROW:
            out += [(w.GLOBAL_SET, flag), (w.BR, to_handler)]
        elif op == w.UNREACHABLE and at and may_throw(code[at - 1]):  # after a function that never returns
            out.append((w.BR, to_handler))
        else:
            out.append(instruction)
            is_tested = may_throw(instruction) and function.code[at + 1][0] != w.UNREACHABLE
            if is_tested and (labels[-1].handler != outside or at + 1 not in only_returning):
                out += [(w.GLOBAL_GET, flag), (w.BR_IF, to_handler)]
    if out != code:
        if outside:
            # The stack frame's prologue stays first, where the next pass looks for it.
            has_frame = out[0] == (w.GLOBAL_GET, w.STACK_POINTER) and out[4] == (
                w.GLOBAL_SET,
                w.STACK_POINTER,
            )
            out.insert(5 if has_frame else 0, (w.BLOCK, w.VOID))
            out += [(w.RETURN, None), (w.END, None), _ZEROS[function.block_type]]
        function.code = [*out, (w.END, None)]


def _closers(code: list[Instruction]) -> dict[int, Instruction]:
    """The first CATCH, DELEGATE or END of each block, by the block's position."""
    closers: dict[int, Instruction] = {}
    opened: list[int] = []
    for at, instruction in enumerate(code):
        if instruction[0] in w.OPENERS:
            opened.append(at)
        elif instruction[0] in (w.CATCH, w.DELEGATE, w.END):
            closers.setdefault(opened[-1] if instruction[0] == w.CATCH else opened.pop(), instruction)
    return closers


def _branch_targets(code: list[Instruction]) -> dict[int, int]:
    """Where each BR and BR_IF continues, by its position. The code includes the function's END."""
    starts: dict[int, int] = {}
    targets: dict[int, int] = {}
    opened = [-1]
    for at, (op, operand) in enumerate(code):
        if op in w.OPENERS:
            opened.append(at)
        elif op in (w.BR, w.BR_IF):
            starts[at] = opened[-1 - operand]
        elif op in (w.END, w.DELEGATE):
            start = opened.pop()
            targets[start] = start if code[start][0] == w.LOOP else at
    return {at: targets[start] for at, start in starts.items()}


def _only_returning(code: list[Instruction]) -> set[int]:
    """The positions from which the code returns without a side effect or a loop. The caller's test is enough there."""
    targets, found = _branch_targets(code), {len(code)}
    for at in reversed(range(len(code))):
        op = code[at][0]
        if op == w.RETURN:
            successors = []
        elif op == w.BR:
            successors = [targets[at]]
        elif op == w.BR_IF:
            successors = [targets[at], at + 1]
        elif op in _PURE or code[at] == (w.GLOBAL_SET, w.STACK_POINTER):
            successors = [at + 1]
        else:
            continue
        if found.issuperset(successors):
            found.add(at)
    return found
