"""Finds the instruction that trapped where wasmtime reports a neighbour of it.

Cranelift folds `unreachable` into the conditional branch that leads to it, and a load into the instruction that uses
its value. The machine instruction then has the offset of the branch or of that user.
"""

from wasmtime import TrapCode

from kube32.formats import leb128
from kube32.wasm.code import instructions, locals_of

_UNREACHABLE, _NOP, _BLOCK, _LOOP, _IF, _ELSE = range(6)
_END, _BR, _BR_IF = 0x0B, 0x0C, 0x0D
# Instructions that can leave no machine code: structure, drop, select, locals, global.get, constants, arithmetic.
_TRANSPARENT = {_NOP, _BLOCK, _END, *range(0x1A, 0x24), *range(0x41, 0xC5)}

_LOADS = range(0x28, 0x36)
_MEMORY_ACCESSES = {*range(0x28, 0x3F), 0xFC}


def trapping_offset(body: bytes, offset: int, trap_code: int | None) -> int:
    """The offset in a valid function body of the instruction behind a trap reported at `offset`."""
    if offset >= len(body):
        return offset
    if trap_code == TrapCode.UNREACHABLE.value and body[offset] in (_IF, _BR_IF):
        return _unreachable_after(body, offset)
    if trap_code == TrapCode.MEMORY_OUT_OF_BOUNDS.value and body[offset] not in _MEMORY_ACCESSES:
        # A load is never folded across another one.
        before = instructions(body, locals_of(body, 0)[1], offset)
        return max((at for op, at, _ in before if op in _LOADS), default=offset)
    return offset


def _unreachable_after(body: bytes, offset: int) -> int:
    following, jumps = _control_flow(body)
    successors = jumps.get(offset), following.get(offset)
    # If both successors trap, Cranelift folds the one for a false condition.
    for at in successors if body[offset] == _IF else successors[::-1]:
        while at in following:
            if body[at] == _UNREACHABLE:
                return at
            if body[at] in (_BR, _ELSE):
                at = jumps.get(at)
            elif body[at] in _TRANSPARENT:
                at = following[at]
            else:
                break
    return offset


def _control_flow(body: bytes) -> tuple[dict[int, int], dict[int, int]]:
    """By offset: the instruction that follows each one, and the target of each forward jump."""
    following: dict[int, int] = {}
    jumps: dict[int, int] = {}
    blocks: list[tuple[int, list[int]]] = [(_BLOCK, [])]  # each with the jumps to its end
    for op, at, after in instructions(body, locals_of(body, 0)[1], len(body)):
        following[at] = after
        if op in (_BLOCK, _LOOP, _IF):
            blocks.append((op, [at] if op == _IF else []))
        elif op == _ELSE:
            pending = blocks[-1][1]
            jumps[pending[0]] = after
            pending[0] = at
        elif op in (_BR, _BR_IF):
            blocks[-1 - leb128.read(body, at + 1)[0]][1].append(at)
        elif op == _END:
            kind, pending = blocks.pop()
            if kind != _LOOP:
                jumps |= dict.fromkeys(pending, after)
    return following, jumps
