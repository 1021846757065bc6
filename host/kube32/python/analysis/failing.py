"""Finds calls and imports that fail whenever they run in a pod."""

import ast
from collections.abc import Collection, Iterator
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import Finding, Place, Severity
from kube32.python.analysis.advice import advice_for
from kube32.python.analysis.values import Call, Named, Values, one
from kube32.python.packing import library

_LEAST_PERIOD_MS = 1  # as in machine/_timer.py
_PERIODIC: tuple[Values, ...] = (frozenset(), one(1), one(Named("machine.Timer.PERIODIC")))


def of_call(name: str, call: Call, *, is_driver: bool) -> Finding | None:
    """As certainty.failure. `name` is that of the function, as `Flow.calls` has it."""
    if not call.is_live or name == "machine.RTC":
        return None
    if name.startswith("machine.") and (advice := _missing_from_machine().get(name.removeprefix("machine."))):
        cause = f"a pod has no {name}: {advice}"
    elif name in ("_thread.start_new_thread", "asyncio.to_thread") and is_driver:
        cause = "a driver cannot start a thread; use asyncio or a Timer"
    elif name in ("machine.Timer", "?.init") and _is_too_fast(call):
        cause = f"a periodic Timer needs a period of at least {_LEAST_PERIOD_MS} ms"
    else:
        return None
    severity = Severity.WARNING if name == "?.init" else Severity.ERROR  # the object may be no Timer
    return call.place.finding(severity, f"this call always fails, because {cause}")


@cache
def _missing_from_machine() -> dict[str, str]:
    """The alternative to each name, from the table with which the library words its own error."""
    found: dict[str, str] = {}
    for node in ast.walk(ast.parse(library.sources()["machine/_system.py"])):
        match node:
            case ast.Tuple([ast.Constant(str(names)), ast.Constant(str(advice))]):
                found |= dict.fromkeys(names.split(), advice)
    return found


def _is_too_fast(call: Call) -> bool:
    callback, periods = call.arguments.get("callback"), call.arguments.get("period")
    if not (callback and periods) or None in callback or call.arguments.keys() & {"freq", "tick_hz"}:
        return False
    is_short = all(type(period) is int and period < _LEAST_PERIOD_MS for period in periods)
    return is_short and call.get(None, "mode") in _PERIODIC


def of_imports(file: Path, tree: ast.Module, modules: Collection[str]) -> Iterator[UserError]:
    """An error for each top-level `try` whose import and whose fallback both name none of the `modules`."""
    for node in tree.body:
        match node:
            case ast.Try(body=[first, *_], handlers=[ast.ExceptHandler(body=[fallback, *_])]):
                if _missing_in(first, modules) and (name := _missing_in(fallback, modules)):
                    yield Place(file, fallback.lineno).error(
                        f"there is no module {name}; {advice_for(name)}", 1
                    )


def _missing_in(statement: ast.stmt, modules: Collection[str]) -> str:
    match statement:
        case ast.Import([ast.alias(name), *_]) | ast.ImportFrom(str(name), _, 0):
            package = name.partition(".")[0]
            return "" if package in modules else package
    return ""
