"""Loads a user's own scenarios from the folders that --scenarios names."""

import ast
import inspect
import re
import secrets
import sys
import traceback
from collections.abc import Mapping, Sequence
from importlib.machinery import ModuleSpec
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

from kube32.conformance.errors import CannotRun
from kube32.conformance.scenario import Scenario, Steps
from kube32.conformance.session import Session
from kube32.contract import RESOURCES

_NEEDS = {r.kind for r in RESOURCES} | {f"{r.kind}/{name}" for r in RESOURCES for name in r.subresources}
# The declarations of the current load(), with their places. A module's attributes would hide a redefined function.
_declared: list[tuple[Scenario, traceback.FrameSummary]] = []


def check_conditions(needs: Sequence[object], nodes: object) -> None:
    """Raises TypeError or ValueError for invalid arguments of the decorator."""
    for need in needs:
        if callable(need):
            raise TypeError("write @scenario() with parentheses")
        if not isinstance(need, str) or need not in _NEEDS:
            raise ValueError(f'{need!r} is not a kind such as "Job" or a subresource such as "Pod/log"')
    if not isinstance(nodes, int) or nodes < 0:
        raise ValueError(f"nodes={nodes!r} must be a non-negative integer")


def declare(steps: Steps, title: str, needs: tuple[str, ...], nodes: int, disruptive: bool) -> Scenario:
    """Registers a scenario for the decorator, which calls this directly. Raises TypeError, ValueError."""
    if not inspect.iscoroutinefunction(steps):
        raise TypeError("a scenario must be an `async def` function")
    try:
        inspect.signature(steps).bind(None)
    except TypeError:
        raise TypeError("a scenario must take one argument, the Session") from None
    title = title or steps.__name__
    if not re.fullmatch(r"[\w.-]+", title):
        raise ValueError(f"name={title!r} may contain only letters, digits, dots, hyphens and underscores")
    place = traceback.extract_stack(limit=3)[0]
    file = Path(place.filename)
    name = f"{file.stem}/{title}".replace("_", "-")
    made = Scenario(name, steps, needs, nodes, on_node=True, disruptive=disruptive, folder=file.parent)
    _declared.append((made, place))
    return made


def load(folders: Sequence[Path]) -> list[Scenario]:
    """Runs the folders' Python files and returns their scenarios, disruptive ones last. Raises CannotRun."""
    _declared.clear()
    for folder in dict.fromkeys(folder.absolute() for folder in folders):
        _load_folder(folder)
    places: dict[str, str] = {}
    for one, frame in _declared:
        place = f"{frame.filename}:{frame.lineno}"
        if one.name in places:
            raise CannotRun(f"{place}: the scenario {one.name} is already defined at {places[one.name]}")
        places[one.name] = place
    return sorted((one for one, _ in _declared), key=lambda one: one.disruptive)


def _load_folder(folder: Path) -> None:
    try:
        files = sorted(f for f in folder.iterdir() if f.suffix == ".py" and not f.name.startswith(("_", ".")))
    except OSError as error:
        raise CannotRun(f"--scenarios {folder}: {error.strerror}") from None
    if not files:
        raise CannotRun(f"--scenarios {folder}: no scenario files (NAME.py) in this folder")
    # As a package, its files can import each other and cannot shadow installed modules.
    package = module_from_spec(ModuleSpec(f"kube32_scenarios_{secrets.token_hex(4)}", None, is_package=True))
    package.__path__.append(str(folder))
    sys.modules[package.__name__] = package
    for file in files:
        before, name = len(_declared), f"{package.__name__}.{file.stem}"
        if name not in sys.modules:  # unless an earlier file has imported it
            _run_file(name, file)
        if len(_declared) == before and not any(frame.filename == str(file) for _, frame in _declared):
            raise CannotRun(
                f"{file}: no function has @scenario() from kube32.conformance.helpers; "
                "if it is a helper file, prefix its name with an underscore"
            )


def _run_file(name: str, file: Path) -> None:
    if not file.is_file():
        raise CannotRun(f"{file}: not a regular file")
    spec = spec_from_file_location(name, file)
    assert spec is not None and spec.loader is not None
    module = sys.modules[name] = module_from_spec(spec)
    try:
        spec.loader.exec_module(module)
    except (Exception, SystemExit) as error:
        if isinstance(error, SyntaxError) and error.filename and error.lineno:
            raise CannotRun(f"{error.filename}:{error.lineno}: {type(error).__name__}: {error.msg}") from None
        raise CannotRun(f"{place_of(error, file.parent) or file}: {described(error)}") from None
    _check_awaits(file, vars(module))


def _check_awaits(file: Path, names: Mapping[str, object]) -> None:
    """Refuses a statement that calls a coroutine without awaiting it, because the scenario would pass without it."""
    for function in ast.walk(ast.parse(file.read_bytes())):
        if not isinstance(function, ast.AsyncFunctionDef):
            continue
        session = [argument.arg for argument in function.args.args[:1]]
        for statement in ast.walk(function):
            if isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Call):
                called = ast.unparse(statement.value.func)
                owner, _, method = called.partition(".")
                target = getattr(Session, method, None) if owner in session else names.get(called)
                if inspect.iscoroutinefunction(target):
                    raise CannotRun(f"{file}:{statement.lineno}: {called}() never runs without await")


def place_of(error: BaseException, folder: Path) -> str:
    """FILE:LINE of the innermost frame in a Python file of the folder; "" if there is none."""
    frames = [f for f in traceback.extract_tb(error.__traceback__) if Path(f.filename).parent == folder]
    return f"{frames[-1].filename}:{frames[-1].lineno}" if frames else ""


def described(error: BaseException) -> str:
    """An exception's type and message on one line."""
    return ": ".join(filter(None, (type(error).__name__, " ".join(str(error).split()))))
