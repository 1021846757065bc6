"""Lists the public Python names of a source tree with their signatures, and compares a listing with the installed code.

To add a release to names.json.xz: python -m tests.unit.releases.names COMMIT

A listing maps each module to its names ("function", "Class", "Class.member"), and those to a signature or to None. A
signature is a list of parameters: "name", "name=DEFAULT", "*args", "**more", and the marks "/" and "*". DEFAULT is a
literal, "callable", or "..." for anything else, including `kube32.__version__`.
"""

import ast
import importlib
import inspect
import json
import lzma
import subprocess
import sys
import tempfile
import warnings
from contextlib import suppress
from pathlib import Path
from types import ModuleType

LISTINGS = Path(__file__).with_name("names.json.xz")
_P = inspect.Parameter
_PACKAGES = ("host/kube32", "host/kairon", "kube32_build")


def read():
    """The listings by release. "__all__" maps each release to the [module, name] pairs that it exported."""
    return json.loads(lzma.decompress(LISTINGS.read_bytes()))


def _default(value):
    if value is importlib.import_module("kube32").__version__:
        return "..."  # every release changes it
    if value is None or type(value) in (bool, int, float, str):
        return repr(value)
    return "callable" if inspect.isroutine(value) else "..."


def signature(value):
    """None unless `value` is a function or a class that Python code defines."""
    value = value.__func__ if isinstance(value, (classmethod, staticmethod)) else value
    if not inspect.isclass(value) and not inspect.isfunction(
        inspect.unwrap(value) if inspect.isroutine(value) else value
    ):
        return None
    try:
        parameters = inspect.signature(value).parameters.values()
    except ValueError:
        return None
    found, kind = [], _P.POSITIONAL_OR_KEYWORD
    for parameter in parameters:
        if kind is _P.POSITIONAL_ONLY and parameter.kind is not kind:
            found.append("/")
        if parameter.kind is _P.KEYWORD_ONLY and kind < _P.VAR_POSITIONAL:
            found.append("*")
        kind = parameter.kind
        stars = {_P.VAR_POSITIONAL: "*", _P.VAR_KEYWORD: "**"}.get(kind, "")
        found.append(
            stars
            + parameter.name
            + ("" if parameter.default is _P.empty else f"={_default(parameter.default)}")
        )
    return [*found, "/"] if kind is _P.POSITIONAL_ONLY else found


def _defined(body):
    """The public names that these statements define. Imports do not count."""
    for node in body:
        targets = getattr(node, "targets", [getattr(node, "target", None)])
        names = [getattr(node, "name", "")]
        if isinstance(node, (ast.Assign, ast.AnnAssign)):
            names = [
                n.id
                for t in targets
                for n in ast.walk(t)
                if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store)
            ]
        yield from ((name, node) for name in names if name and not name.startswith("_"))


def _member(owner, name):
    """Raises AttributeError. A field that only instances have is None."""
    if inspect.ismodule(owner):
        if hasattr(owner, "__path__") and not hasattr(owner, name):
            with suppress(ModuleNotFoundError):  # a submodule counts, whether or not it was imported before
                importlib.import_module(f"{owner.__name__}.{name}")
        return getattr(owner, name)
    if any(name in vars(base).get("__annotations__", ()) for base in owner.__mro__):
        return None
    member = inspect.getattr_static(owner, name)
    return member.load() if type(member).__module__ == "kube32._compat" else member


def _listing(root):
    found = {}
    for package in (root / name for name in _PACKAGES):
        for file in sorted(package.rglob("*.py")):
            parts = [
                part for part in file.relative_to(package.parent).with_suffix("").parts if part != "__init__"
            ]
            if any(part.startswith("_") or not part.isidentifier() for part in parts):
                continue
            module = importlib.import_module(".".join(parts))
            assert Path(module.__file__) == file, f"{module} is not of this release"
            names = found[module.__name__] = {
                name: signature(getattr(module, name)) for name in getattr(module, "__all__", ())
            }
            for name, node in _defined(ast.parse(file.read_text()).body):
                if hasattr(module, name):
                    names[name] = signature(value := getattr(module, name))
                    for member, _ in _defined(node.body if isinstance(node, ast.ClassDef) else ()):
                        names[f"{name}.{member}"] = signature(_member(value, member))
    return found


def _parameters(written):
    """The names in positional order, those that may be given by keyword, and each one's default ("" if required)."""
    names = [word.partition("=")[0] for word in written]
    end = next((at for at, name in enumerate(names) if name.startswith("*")), len(names))
    defaults = {
        name: word.partition("=")[2] for name, word in zip(names, written, strict=True) if name.isidentifier()
    }
    by_keyword = [name for name in names[names.index("/") if "/" in names else 0 :] if name in defaults]
    return [name for name in names[:end] if name != "/"], by_keyword, defaults


def incompatibilities(old, new):
    """Yields why a call that fits the signature `old` may fail, or mean something else, with `new`."""
    (old_order, old_keywords, old_defaults), (order, keywords, defaults) = _parameters(old), _parameters(new)
    variadic = [{word.count("*") for word in words if word[0] == "*" and word != "*"} for words in (old, new)]
    if variadic[0] - variadic[1]:
        yield "no longer takes *args or **kwargs"
    is_shifted = any(
        name in old_keywords and now != name for name, now in zip(old_order, order, strict=False)
    )
    if is_shifted or (len(order) < len(old_order) and 1 not in variadic[1]):
        yield "has another order of positional parameters"
    yield from (f"lost {name}" for name in old_keywords if name not in keywords and 2 not in variadic[1])
    for name, default in defaults.items():
        before = old_defaults.get(name)
        if not default and (
            before
            or (
                before is None
                and name not in order[: len(old_order) - len(set(old_order) & set(old_keywords))]
            )
        ):
            yield f"requires {name}"
        elif (
            before not in (None, "", default, "...")
            and default != "..."
            and (before, default) != ("None", "callable")
        ):
            yield f"has {name}={default} instead of {before}"


def _faults(module, name, old):
    value = module
    try:
        for part in name.split("."):
            value = _member(value, part)
    except AttributeError:
        return ["is missing"]
    if old is None or (new := signature(value)) is None:
        return [] if old is None or callable(value) else ["is no longer callable"]
    faults = list(incompatibilities(old, new))
    adapter = getattr(value.__init__ if inspect.isclass(value) else value, "adapter", None)
    if faults and adapter:
        adapted = signature(adapter.load())
        return list(incompatibilities(old, adapted[1:] if inspect.isclass(value) else adapted))
    return faults


def _imported(module):
    try:
        return importlib.import_module(module)
    except ModuleNotFoundError as error:
        if not f"{module}.".startswith(f"{error.name}."):
            raise  # a dependency is missing
        return ModuleType(module)


def differences(listing):
    """One line for each name of `listing` that is missing or takes other calls. A missing class hides its members."""
    lines = []
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        for module, names in listing.items():
            imported = _imported(module)
            faults = {name: _faults(imported, name, old) for name, old in names.items()}
            lines += [
                f"{module}.{name} {'; '.join(found)}"
                for name, found in faults.items()
                if found and faults.get(name.rpartition(".")[0]) != ["is missing"]
            ]
    return lines


def _add(commit):
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.run(["git", "archive", commit], check=True, capture_output=True).stdout
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        sys.path[:0] = [f"{folder}/host", folder]
        listings = read() | {commit: _listing(Path(folder))}
        listings["__all__"][commit] = [
            [module, name]
            for module in listings[commit]
            for name in getattr(sys.modules[module], "__all__", ())
        ]
    LISTINGS.write_bytes(lzma.compress(json.dumps(listings, separators=(",", ":")).encode()))


if __name__ == "__main__":
    _add(sys.argv[1])
