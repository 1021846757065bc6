"""The worst stack paths of the Xtensa build, from what the compiler says of each function: its frame and whom it calls
(-fcallgraph-info=su).

Calls through virtual functions and pointers are not followed: what lies behind an interface, such as a flash driver,
has its own path. Coroutines are: who calls one is taken to wait for it. A path goes through each function once, however
often it calls itself.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from kube32_build.image.symbols import coroutine

_NODE = re.compile(r'^node: \{ title: "([^"]+)" label: "([^"]*)"')
_EDGE = re.compile(r'^edge: \{ sourcename: "([^"]+)" targetname: "([^"]+)"')
_FRAME = re.compile(r"\\n(\d+) bytes \((\w+)")


@dataclass(slots=True)
class Function:
    """One function: its name for people, its frame in bytes, the keys of those that it calls."""

    name: str
    frame: int
    calls: set[str] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class Worst:
    """The deepest way down from a function."""

    bytes: int
    path: tuple[str, ...]


def functions(objects: Path) -> dict[str, Function]:
    """All functions that were compiled below a folder, by their keys."""
    found: dict[str, Function] = {}
    edges: list[tuple[str, str]] = []
    for graph in sorted(objects.rglob("*.ci")):
        for line in graph.read_text(encoding="utf-8").splitlines():
            if (node := _NODE.match(line)) and (frame := _FRAME.search(node[2])):
                found[node[1]] = Function(plain(node[2].partition("\\n")[0]), int(frame[1]))
            elif edge := _EDGE.match(line):
                edges.append((edge[1], edge[2]))
    for caller, called in edges:
        if caller in found and called in found:
            found[caller].calls.add(called)
    _join_coroutines(found)
    return found


def _join_coroutines(found: dict[str, Function]) -> None:
    """The compiler makes two functions of a coroutine: one that others call, and its body, called by pointer."""
    for key, body in found.items():
        if caller := found.get(coroutine(key) or ""):
            caller.calls.add(key)
            body.name = f"{caller.name}'s body"


def plain(name: str) -> str:
    """A function's name without its result, parameters and template arguments."""
    depth, kept = 0, []
    for character in name.replace("operator()", "operator_call").replace("(anonymous namespace)::", ""):
        if character in "<(":
            if character == "(" and depth == 0:
                break
            depth += 1
        elif character in ">)":
            depth -= 1
        elif depth == 0:
            kept.append(character)
    words = "".join(kept).split()
    return words[-1] if words else name


def worst(known: dict[str, Function], entry: str) -> Worst | None:
    """The deepest way down from the functions of this name; None if there is none."""
    starts = [key for key, function in known.items() if function.name == entry]
    return worst_of(known, starts) if starts else None


def worst_coroutine(known: dict[str, Function], never: Sequence[str] = ()) -> Worst | None:
    """The deepest way down from any coroutine's body: a loop calls them all by pointer. None if there are none.

    Coroutines whose symbol contains one of `never` are not started.
    """
    bodies = [
        key for key in known if (symbol := coroutine(key)) and not any(part in symbol for part in never)
    ]
    return worst_of(known, bodies) if bodies else None


def worst_of(known: dict[str, Function], starts: Sequence[str]) -> Worst:
    """The deepest way down from some functions, by their keys."""
    deepest = _deepest(known, starts)
    return max((deepest[key] for key in starts), key=lambda way: way.bytes)


def _deepest(known: dict[str, Function], starts: Iterable[str]) -> dict[str, Worst]:
    """The deepest way from each function that can be reached. Functions that call each other in a circle count once
    each, all of them: no way through them is deeper.
    """
    ways: dict[str, Worst] = {}
    for circle in _circles(known, starts):
        own = sum(known[key].frame for key in circle)
        below = [ways[called] for key in circle for called in known[key].calls if called not in circle]
        next_way = max(below, key=lambda way: way.bytes, default=Worst(0, ()))
        names = tuple(f"{known[key].name} {known[key].frame}" for key in circle)
        for key in circle:
            ways[key] = Worst(own + next_way.bytes, (*names, *next_way.path))
    return ways


def _circles(known: dict[str, Function], starts: Iterable[str]) -> Iterator[list[str]]:
    """Strongly connected functions (Tarjan), those that are called before their callers."""
    number: dict[str, int] = {}
    lowest: dict[str, int] = {}
    open_: list[str] = []
    for start in starts:
        if start in number:
            continue
        work = [(start, iter(sorted(known[start].calls)))]
        number[start] = lowest[start] = len(number)
        open_.append(start)
        while work:
            key, calls = work[-1]
            for called in calls:
                if called not in number:
                    number[called] = lowest[called] = len(number)
                    open_.append(called)
                    work.append((called, iter(sorted(known[called].calls))))
                    break
                if called in open_:
                    lowest[key] = min(lowest[key], number[called])
            else:
                work.pop()
                if work:
                    lowest[work[-1][0]] = min(lowest[work[-1][0]], lowest[key])
                if lowest[key] == number[key]:
                    place = open_.index(key)
                    circle, open_[place:] = open_[place:], []
                    yield circle
