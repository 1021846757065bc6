"""Finds the modules and names that a Python file refers to, so that only those parts of the library are packed."""

import ast
from dataclasses import dataclass, field

from kube32.python.source.loader import imports_in

_RUNS_TEXT = {"eval", "exec", "compile", "__import__"}


@dataclass(slots=True)
class References:
    """What one file refers to."""

    imports: list[tuple[str, str]] = field(default_factory=list)
    """Each dotted name, with the public function that imports it, or ""."""
    lazy: dict[str, str] = field(default_factory=dict)
    """The module of each name that a package loads on first use."""
    bindings: set[tuple[str, str]] = field(default_factory=set)
    """Each variable that an import assigns, with the dotted name of its value."""
    attributes: set[tuple[str, str]] = field(default_factory=set)
    """Each pair such as `a.b`."""
    values: set[str] = field(default_factory=set)
    """The variables that are used other than to get an attribute."""
    words: set[str] = field(default_factory=set)
    """The attributes, imported names and variables that may stand for a function."""
    strings: set[str] = field(default_factory=set)
    assigned: set[str] = field(default_factory=set)
    unset_options: set[str] = field(default_factory=set)
    """The library's constants such as `_USES_RTC` that are 0. Whoever sets one also packs what it imports."""

    @property
    def can_import_anything(self) -> bool:
        """Whether it runs code, or imports a module, that is known only at run time."""
        from_builtins = {name for owner, name in self.attributes if owner == "builtins"}
        return bool(_RUNS_TEXT & (self.values | from_builtins))


def references_of(tree: ast.Module, path: str) -> References:
    """`path` is that from which the runtime imports the file."""
    found, package = References(), path.split("/")[:-1]
    for statement in tree.body:
        match statement:
            case ast.Assign([ast.Name(name)], ast.Call(ast.Name("const"), [ast.Constant(0)])):
                found.unset_options.update([name] * name.startswith("_USES_"))
    pending: list[tuple[ast.AST, str]] = [(tree, "")]
    while pending:
        node, function = pending.pop()
        if isinstance(node, ast.FunctionDef) and not function and not node.name.startswith("_"):
            function = node.name
        pending += [(child, function) for child in _note(found, node, function, package)]
    found.words |= found.values - found.assigned
    return found


def _note(found: References, node: ast.AST, function: str, package: list[str]) -> list[ast.AST]:
    """Returns the children that remain to be visited."""
    match node:
        case ast.If(ast.Constant(False), body, otherwise):
            for line in body:
                if isinstance(line, ast.ImportFrom):
                    found.lazy |= {each.variable: each.name for each in imports_in(line, package)}
            return [*otherwise]
        case ast.If(ast.Name(option) | ast.BoolOp(ast.And(), [ast.Name(option), *_]), _, otherwise) if (
            option in found.unset_options
        ):
            return [*otherwise]
        case ast.Assign([ast.Name("_attrs")], ast.Dict() as table) if package == ["asyncio"]:
            found.lazy |= {name: f"asyncio.{part}" for name, part in ast.literal_eval(table).items()}
        case ast.Import() | ast.ImportFrom():
            for imported in imports_in(node, package):
                found.imports.append((imported.name, function))
                found.bindings.add((imported.variable, imported.value))
                if isinstance(node, ast.ImportFrom):
                    found.words.add(imported.name.rpartition(".")[2])
        case ast.Call() if literals := list(imports_in(node, package)):
            found.imports += [(f"{imported.name}.?", function) for imported in literals]
            return []
        case ast.Call(ast.Name("getattr" | "hasattr"), [ast.Name(owner), ast.Constant(str(name)), *rest]):
            found.attributes.add((owner, name))
            found.words.add(name)
            return [*rest]
        case ast.Attribute(value, name):
            found.words.add(name)
            if isinstance(value, ast.Attribute):
                found.attributes.add((value.attr, name))
            elif isinstance(value, ast.Name):
                found.attributes.add((value.id, name))
                return []
        case ast.Name(name, ast.Load()):
            found.values.add(name)
        case ast.Name(name) | ast.arg(name):
            found.assigned.add(name)
        case ast.Call(ast.Name(name)):
            found.words.add(name)
        case ast.Constant(str(text)):
            found.strings.add(text)
    return [*ast.iter_child_nodes(node)]
