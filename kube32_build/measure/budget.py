"""Whether the core has grown: the Xtensa build against the sizes that were accepted last, in firmware/sizes.yaml.

Code and static RAM of each room, and the worst stack path of each way into the core. What grew by more than a little is
a fault that names the functions; `kube32-build size --accept` writes the new sizes down.
"""

import subprocess
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from kube32.console.errors import UserError
from kube32_build.compile import toolchain, xtensa
from kube32_build.compile.build import ROOT
from kube32_build.measure import stacks

FILE = ROOT / "firmware" / "sizes.yaml"
# What may come and go with any change: a share of what was accepted, and some bytes more.
SLACK = 0.02
SLACK_BYTES = {"code": 512, "static_ram": 0, "stacks": 64}
NAMED = 5
_HEADER = """\
# Baseline of firmware code, static RAM and stack sizes on Xtensa. Tests fail if growth exceeds a tolerance.
# `kube32-build size --accept` writes this file. `from` lists the functions of a stack path in call order:
# where one path ends at an interface call, the next function continues it.
"""
_NOTED_BYTES = 256  # smaller functions are not written down


@dataclass(frozen=True, slots=True)
class Sizes:
    """What one build takes, in bytes."""

    code: dict[str, int]
    static_ram: dict[str, int]
    functions: dict[str, int]
    stacks: dict[str, stacks.Worst]


def accepted(path: Path = FILE) -> dict[str, Any]:
    """The sizes that were accepted."""
    found: dict[str, Any] = yaml.safe_load(path.read_text(encoding="utf-8"))
    return found


def measured(entries: dict[str, list[str]]) -> Sizes:
    """The sizes of the program that is built. Raises UserError if there is none, or a function is not there."""
    xtensa.need_program()
    code, ram, functions = _symbols(xtensa.objects() / "src")
    known = stacks.functions(xtensa.objects())
    ways = {name: _stack(known, name, way) for name, way in entries.items()}
    return Sizes(code, ram, functions, ways)


def grown(now: Sizes, before: dict[str, Any]) -> list[str]:
    """A line for each size that has grown too much, with what it was that grew."""
    faults = []
    for kind, sizes in (("code", now.code), ("static_ram", now.static_ram)):
        for room, size in sizes.items():
            most = _most(kind, before[kind].get(room, 0))
            if size > most:
                what = "bytes of code" if kind == "code" else "bytes of static RAM"
                faults.append(
                    f"{room}: {size} {what}, but the baseline is {before[kind].get(room, 0)}"
                    f"{_growers(room, now, before)}"
                )
    for name, way in now.stacks.items():
        old = before["stacks"][name]
        if way.bytes > _most("stacks", old.get("bytes", 0)):
            faults.append(
                f"stack use of {name}: {way.bytes} bytes, but the baseline is {old.get('bytes', 0)}; "
                f"the worst-case call path is now {' > '.join(way.path)}"
            )
    return faults


def accept(now: Sizes, before: dict[str, Any], path: Path = FILE) -> None:
    """Writes the sizes down."""
    content = {
        "compiler": toolchain.version(),
        "stacks": {
            name: {"from": before["stacks"][name]["from"], "bytes": way.bytes, "path": list(way.path)}
            for name, way in now.stacks.items()
        },
        "code": now.code,
        "static_ram": now.static_ram,
        "functions": {name: size for name, size in sorted(now.functions.items()) if size >= _NOTED_BYTES},
    }
    path.write_text(_HEADER + yaml.safe_dump(content, sort_keys=False, width=120), encoding="utf-8")


def _most(kind: str, before: int) -> float:
    return before * (1 + SLACK) + SLACK_BYTES[kind]


def _growers(room: str, now: Sizes, before: dict[str, Any]) -> str:
    """The functions and data of a room that grew most."""
    old = before["functions"]
    growth = {
        name: size - old.get(name, 0)
        for name, size in now.functions.items()
        if name.startswith(f"{room}/") and size >= _NOTED_BYTES and size > old.get(name, 0)
    }
    most = sorted(growth.items(), key=lambda entry: -entry[1])[:NAMED]
    shown = [f"{name.partition(' ')[2]} +{more}{'' if name in old else ' (new)'}" for name, more in most]
    return f"; largest increases: {', '.join(shown)}" if shown else ""


def _stack(known: dict[str, stacks.Function], name: str, way: list[str]) -> stacks.Worst:
    """The worst paths of some functions, one after the other."""
    total, path = 0, list[str]()
    for entry in way:
        found = stacks.worst(known, entry)
        if found is None:
            raise UserError(
                f"{FILE.name}: stacks: {name}: there is no function {entry}; update the `from` list"
            )
        total += found.bytes
        path += found.path
    return stacks.Worst(total, tuple(path))


def _symbols(objects: Path) -> tuple[dict[str, int], dict[str, int], dict[str, int]]:
    """Code and static RAM of each room, and the bytes of each function or variable ("ROOM/FILE NAME")."""
    done = subprocess.run(
        [toolchain.tool("nm"), "-A", "-S", "-C", "--defined-only", *sorted(objects.rglob("*.cpp.obj"))],
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    if done.returncode != 0:
        raise UserError(f"nm cannot read the object files in {objects}: {done.stderr.strip()}")
    code: Counter[str] = Counter()
    ram: Counter[str] = Counter()
    each: Counter[str] = Counter()
    for line in done.stdout.splitlines():
        place, _, symbol = line.partition(".cpp.o")
        words = symbol.partition(":")[2].split(" ", 3)
        if len(words) < 4 or words[2] not in "tTwWvVdDbB":
            continue
        file = Path(place).relative_to(objects).as_posix()
        room, size = file.partition("/")[0], int(words[1], 16)
        (ram if words[2] in "dDbB" else code)[room] += size
        each[f"{file} {stacks.plain(words[3])}"] += size
    return dict(sorted(code.items())), dict(sorted(ram.items())), dict(each)
