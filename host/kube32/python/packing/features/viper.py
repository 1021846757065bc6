"""Translates a function of `@micropython.viper` to plain Python that calls lib/_k32viper.py. Lines keep their numbers.

As in viper, a variable has the type of its annotation or of its first value, and an operation that of its left operand.
"""

import ast
import copy
from collections.abc import Iterator

_INTEGERS, _POINTERS = ("int", "uint"), ("ptr", "ptr8", "ptr16", "ptr32")
_CASTS = (*_INTEGERS, *_POINTERS)
_OBJECT = "object"
_SMALL_INT = 1 << 30  # a larger literal is an object
_NEVER_OVERFLOWING = (ast.BitAnd, ast.BitOr, ast.BitXor, ast.RShift, ast.Mod)
_REFUSED = {
    "a nested function or class": (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda, ast.ClassDef),
    "a comprehension": (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp),
    "yield or await": (ast.Yield, ast.YieldFrom, ast.Await),
    "an assignment expression": (ast.NamedExpr,),
}

_Edit = tuple[ast.expr | ast.stmt, str]


class UntranslatedError(Exception):
    """Its text names what the function has."""


def translated(function: ast.FunctionDef, tree: ast.Module, lines: list[str]) -> list[str]:
    """The lines of its file with the function translated. Raises UntranslatedError."""
    for statement in function.body:
        for node in ast.walk(statement):
            if subject := next((text for text, kinds in _REFUSED.items() if isinstance(node, kinds)), ""):
                raise UntranslatedError(subject)
    signature = function.args
    if signature.vararg or signature.kwarg or signature.kwonlyargs or signature.defaults:
        raise UntranslatedError("an optional argument")
    types = {each.arg: _annotated(each.annotation) for each in (*signature.posonlyargs, *signature.args)}
    listed = " ".join([_annotated(function.returns), *types.values()])
    # MicroPython's decorator is a name with at most one call.
    decorator = f'getattr(__import__("_k32viper").Signature(globals(), "{listed}"), "decorate")'
    edits = list(_Function(types, _constants_in(tree)).edits(function.body))
    result = [line.encode() for line in lines]
    for node, text in sorted(edits, key=lambda edit: (edit[0].lineno, edit[0].col_offset), reverse=True):
        _replace(result, node, text)
    _put_innermost(decorator, function, result)
    return [line.decode() for line in result]


def _put_innermost(decorator: str, function: ast.FunctionDef, lines: list[bytes]) -> None:
    """Replaces viper's decorator. That one applies to the function itself, wherever it stands among the others."""
    viper = next(each for each in function.decorator_list if ast.unparse(each) == "micropython.viper")
    first, last = viper.lineno - 1, function.lineno - 1
    indent = lines[first].partition(b"@")[0]
    lines[first:last] = [*lines[first + 1 : last], indent + b"@" + decorator.encode()]


def _annotated(annotation: ast.expr | None) -> str:
    name = ast.unparse(annotation) if annotation else _OBJECT
    if name not in (*_CASTS, "bool", _OBJECT, "None"):
        raise UntranslatedError(f"the type {name}")
    return _OBJECT if name == "None" else name


def _constants_in(tree: ast.Module) -> set[str]:
    """The names that the compiler replaces with a small integer."""
    found = set()
    for node in ast.walk(tree):
        match node:
            case ast.Assign([ast.Name(name)], ast.Call(ast.Name("const"), [value])):
                literals = [each.value for each in ast.walk(value) if isinstance(each, ast.Constant)]
                if not isinstance(value, ast.Tuple) and all(map(_is_small_int, literals)):
                    found.add(name)
    return found


def _is_small_int(value: object) -> bool:
    return type(value) is int and value < _SMALL_INT


def _replace(lines: list[bytes], node: ast.expr | ast.stmt, text: str) -> None:
    """`text` ends with a parenthesis, which moves to the node's last line."""
    first, last = node.lineno - 1, (node.end_lineno or node.lineno) - 1
    if lines[first].startswith((b"\t ", b" \t")) or b" \t" in lines[first][: node.col_offset]:
        raise UntranslatedError("an indentation of both tabs and spaces")  # the tree then has other columns
    changed = lines[first][: node.col_offset] + text[:-1].encode() + b"\n" * (last - first)
    lines[first : last + 1] = (changed + b")" + lines[last][node.end_col_offset :]).split(b"\n")


def _cast(kind: str, value: ast.expr) -> ast.expr:
    return ast.Call(ast.Name(f"_viper_{kind}"), [value], [])


class _Function:
    def __init__(self, types: dict[str, str], constants: set[str]) -> None:
        self._types = dict.fromkeys(constants, "int") | types
        self._values: dict[ast.expr, tuple[ast.expr, str]] = {}

    def edits(self, body: list[ast.stmt]) -> Iterator[_Edit]:
        for statement in body:
            yield from self._statement(statement)

    def _statement(self, node: ast.AST) -> Iterator[_Edit]:
        match node:
            case ast.Global(names) | ast.Nonlocal(names):
                self._types |= dict.fromkeys(names, _OBJECT)
            case ast.AugAssign(ast.Name(name), operator, value) if self._types.get(name) in _CASTS:
                result, _ = self._value(ast.BinOp(ast.Name(name), operator, value))
                yield node, f"{name} = ({ast.unparse(result)})"
            case ast.Assign(targets, value):
                yield from self._assignment(targets, value)
            case ast.AnnAssign(target, _, ast.expr() as value):
                yield from self._assignment([target], value)
            case ast.Return(ast.expr() as value):
                result, kind = self._value(value)
                yield from _changed(value, _cast("uint", result) if kind in _POINTERS else result)
            case ast.For(ast.Name(name), ast.Call(ast.Name("range"), limits)):
                if limits[2:] and self._is_variable(limits[2]):  # viper then iterates over objects
                    self._types.setdefault(name, _OBJECT)
                self._types.setdefault(name, self._value(limits[0])[1] if limits[1:] else "int")
                for limit in limits:
                    yield from _changed(limit, self._plain(limit))
                yield from self.edits(node.body + node.orelse)
            case _:
                for child in ast.iter_child_nodes(node):
                    if isinstance(child, ast.expr):
                        yield from _changed(child, self._plain(child))
                    else:
                        yield from self._statement(child)

    def _is_variable(self, step: ast.expr) -> bool:
        return any(isinstance(node, ast.Name) and not node.id.isupper() for node in ast.walk(step))

    def _assignment(self, targets: list[ast.expr], value: ast.expr) -> Iterator[_Edit]:
        match targets, value:
            case [ast.Tuple(names)], ast.Tuple(values) if len(names) == len(values) <= 3:  # it makes no tuple
                for name, each in zip(names, values, strict=True):
                    yield from self._assignment([name], each)
                return
        result, kind = self._value(value)
        for target in targets:
            if isinstance(target, ast.Name):
                self._types.setdefault(target.id, kind)
            elif kind in _POINTERS:
                raise UntranslatedError("a pointer that is stored in an object")
            else:
                yield from _changed(target, self._plain(target))
        yield from _changed(value, result)

    def _plain(self, node: ast.expr) -> ast.expr:
        result, kind = self._value(node)
        if kind in _POINTERS:
            raise UntranslatedError(f"the pointer {ast.unparse(node)} in the place of a value")
        return result

    def _value(self, node: ast.expr) -> tuple[ast.expr, str]:
        """The translated expression, and its type. Each level asks for its operands' more than once."""
        if node not in self._values:
            self._values[node] = self._translated(node)
        return self._values[node]

    def _translated(self, node: ast.expr) -> tuple[ast.expr, str]:
        match node:
            case ast.Constant(value):
                return node, "int" if _is_small_int(value) else _OBJECT
            case ast.Name(name):
                return node, self._types.get(name, _OBJECT)
            case ast.Call(ast.Name(kind), [argument], []) if kind in _CASTS:
                return _cast(kind, self._value(argument)[0]), kind
            case ast.Call(ast.Name("bool"), [argument]) if self._value(argument)[1] != _OBJECT:
                raise UntranslatedError("a cast of an integer to bool")
            case ast.Subscript(base, index) if self._value(base)[1] in _POINTERS:
                return ast.Subscript(self._value(base)[0], self._plain(index)), "int"
            case ast.BinOp():
                return self._operation(node)
            case ast.UnaryOp(ast.USub() | ast.Invert() | ast.UAdd() as operator, operand):
                result, kind = ast.UnaryOp(operator, self._plain(operand)), self._value(operand)[1]
                is_computed = kind in _INTEGERS and not isinstance(operand, ast.Constant)
                return _cast(kind, result) if is_computed else result, kind
            case ast.IfExp(_, first) | ast.BoolOp(_, [first, *_]):
                return self._with_children(node), self._value(first)[1]
        return self._with_children(node), _OBJECT

    def _with_children(self, node: ast.expr) -> ast.expr:
        result = copy.copy(node)
        for name, field in ast.iter_fields(node):
            parts = [self._part(each) for each in (field if isinstance(field, list) else [field])]
            setattr(result, name, parts if isinstance(field, list) else parts[0])
        return result

    def _part(self, part: object) -> object:
        if isinstance(part, ast.keyword):
            return ast.keyword(part.arg, self._plain(part.value))
        return self._plain(part) if isinstance(part, ast.expr) else part

    def _operation(self, node: ast.BinOp) -> tuple[ast.expr, str]:
        (left, kind), (right, other) = self._value(node.left), self._value(node.right)
        if kind in _POINTERS or other in _POINTERS:
            raise UntranslatedError("arithmetic on a pointer")
        is_folded = all(isinstance(each, ast.Constant) for each in (node.left, node.right))
        if kind not in _INTEGERS or is_folded:
            return ast.BinOp(left, node.op, right), kind
        if isinstance(node.op, ast.Div | ast.Pow | ast.MatMult):
            raise UntranslatedError("/ or ** on integers")
        is_short_shift = isinstance(right, ast.Constant) and right.value in range(32)
        if isinstance(node.op, ast.LShift | ast.RShift) and not is_short_shift:
            right = ast.BinOp(right, ast.BitAnd(), ast.Constant(31))  # as the Xtensa's instructions do
        result = ast.BinOp(left, node.op, right)
        is_in_range = isinstance(node.op, _NEVER_OVERFLOWING) and kind == other
        return result if is_in_range else _cast(kind, result), kind


def _changed(old: ast.expr, new: ast.expr) -> Iterator[_Edit]:
    if (text := ast.unparse(new)) != ast.unparse(old):
        yield old, f"({text})"
