"""Makes every recursion in C end in a RuntimeError instead of a trap.

MicroPython checks the C stack in only some recursive functions. It also cannot see the WebAssembly call stack, which
has 8 KiB on a small board. So each cycle of calls gets a check, and a C frame that makes the C stack end first.
"""

from collections.abc import Sequence
from graphlib import CycleError, TopologicalSorter

from kube32.console.errors import UserError
from kube32.python.builder import binary as w
from kube32.python.builder import roots
from kube32.python.builder.binary import Module

_LEAST_FRAME_BYTES = 64
_PROLOGUE_LENGTH = 5


def guard_recursion(module: Module, check: int, names: Sequence[str], exempt: Sequence[str] = ()) -> None:
    """Adds a call of `check` to the named functions, and to each cycle of direct calls that has none.

    A cycle with an `exempt` function gets none. Raises UserError if the compiler has inlined a named function.
    """
    indexes = {name: index for index, name in module.names.items()}
    if missing := [name for name in names if name not in indexes]:
        raise UserError(f"cannot build the Python runtime: it has no function {missing[0]}", 1)
    callees = {
        index: {target for op, target in function.code if op == w.CALL}
        for index, function in module.functions.items()
    }
    # A check on the way to raising the error would fail again.
    raising, pending = set(), [check]
    while pending:
        if (index := pending.pop()) not in raising:
            raising.add(index)
            pending += callees.get(index, ())
    unchecked = {
        index: called for index, called in callees.items() if check not in called and index not in raising
    }
    for name in exempt:
        unchecked.pop(indexes.get(name, check), None)
    chosen = [indexes[name] for name in names]
    while cycle := _cycle({index: called for index, called in unchecked.items() if index not in chosen}):
        chosen.append(max(cycle, key=lambda index: len(module.functions[index].variables)))
    for index in chosen:
        code = module.functions[index].code
        code.insert(_PROLOGUE_LENGTH if roots._frame_of(code) else 0, (w.CALL, check))


def _cycle(callees: dict[int, set[int]]) -> list[int]:
    try:
        TopologicalSorter(callees).prepare()
    except CycleError as error:
        return list(error.args[1])
    return []


def reserve_frames(module: Module, check: int) -> None:
    """Gives each function that calls `check` a minimum of the C stack. It must run after the other passes."""
    for function in module.functions.values():
        if (w.CALL, check) in function.code:
            existing = roots._frame_of(function.code)
            frame, size = existing or (function.add_local(w.I32), 0)
            body = function.code[_PROLOGUE_LENGTH if existing else 0 :]
            roots._set_frame(function, body, frame, max(size, _LEAST_FRAME_BYTES))
