"""Estimates the heap that a driver with many readings needs to take, report and describe them."""

import ast
from collections import defaultdict
from collections.abc import Collection

from kube32.python.heap import declared

# Both include fragmentation. A computed name also has a row in a table, and is not interned.
_KEYWORD_BYTES, _COMPUTED_BYTES = 200, 450
_FEW_READINGS_BYTES = 8 << 10

_Assignments = dict[str, list[ast.expr]]


def bytes_for(trees: Collection[ast.Module]) -> int:
    """Returns 0 if there are so few readings that the margin of every driver covers them."""
    keywords = [each for call in declared.calls_of("readings", trees) for each in call.keywords]
    unpacked = [each.value for each in keywords if each.arg is None]
    total = _KEYWORD_BYTES * (len(keywords) - len(unpacked))
    if unpacked:
        total += _COMPUTED_BYTES * _row_count(unpacked, _assignments_in(trees))
    return total if total > _FEW_READINGS_BYTES else 0


def _assignments_in(trees: Collection[ast.Module]) -> _Assignments:
    found: _Assignments = defaultdict(list)
    for node in (node for tree in trees for node in tree.body):
        match node:
            case ast.Assign([ast.Name(name)], value) | ast.AugAssign(ast.Name(name), _, value):
                found[name].append(value)
            case ast.AnnAssign(ast.Name(name), _, ast.expr() as value):
                found[name].append(value)
    return found


def _row_count(expressions: list[ast.expr], assignments: _Assignments) -> int:
    """Counts the rows of the literal tables and ranges that the expressions use. It consumes `assignments`."""
    count = 0
    pending: list[ast.AST] = [*expressions]
    while pending:
        match node := pending.pop():
            case ast.Dict(keys, values):
                count += sum(key is not None for key in keys)
                pending += [value for key, value in zip(keys, values, strict=True) if key is None]
            case ast.Tuple(rows) | ast.List(rows) | ast.Set(rows):
                count += len(rows)
            case ast.Call(ast.Name("range"), [ast.Constant(int(stop))]):
                count += stop
            case ast.Call(ast.Name("range"), [ast.Constant(int(start)), ast.Constant(int(stop))]):
                count += max(stop - start, 0)
            case ast.DictComp(_, _, loops) | ast.ListComp(_, loops) | ast.GeneratorExp(_, loops):
                pending += [loop.iter for loop in loops]
            case ast.Name(name):
                pending += assignments.pop(name, [])
            case ast.Attribute(owner, name):
                pending += [owner, *assignments.pop(name, [])]
            case _:
                pending += ast.iter_child_nodes(node)
    return count
