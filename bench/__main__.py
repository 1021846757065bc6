"""Runs the benches that are named, or all: `python -m bench [move|snapshot|api|requests|scale|journal|start ...]`.

`python -m bench compare REVISION [NAME ...]` compares this tree with another commit (bench/compare.py).
"""

import asyncio
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

from bench import (
    alone,
    api,
    board,
    compare,
    control_plane,
    cost,
    dev,
    firmware,
    fleet,
    growth,
    hardware,
    idle,
    instructions,
    interpreter,
    journal,
    link,
    machines,
    memory,
    move,
    mqtt,
    operations,
    page,
    python,
    qemu,
    requests,
    rules,
    scale,
    snapshot,
    start,
    sweep,
    viewers,
    virtual_time,
    watches,
)
from bench.programs import BenchFailed
from kube32.console.errors import UserError

BENCHES: dict[str, Callable[[], Path]] = {
    "snapshot": snapshot.run,
    "move": lambda: asyncio.run(move.run()),
    "api": lambda: asyncio.run(api.run()),
    "journal": journal.run,
    "interpreter": interpreter.run,
    "operations": operations.run,
    "cost": cost.run,
    "scale": lambda: asyncio.run(scale.run()),
    "requests": lambda: asyncio.run(requests.run()),
    "watches": lambda: asyncio.run(watches.run()),
    "start": start.run,
    "board": lambda: asyncio.run(board.run()),
    "control-plane": lambda: asyncio.run(control_plane.run()),
    "instructions": lambda: asyncio.run(instructions.run()),
    "growth": lambda: asyncio.run(growth.run()),
    "firmware": firmware.run,
    "fleet": lambda: asyncio.run(fleet.run()),
    "hardware": lambda: asyncio.run(hardware.run()),
    "mqtt": lambda: asyncio.run(mqtt.run()),
    "viewers": lambda: asyncio.run(viewers.run()),
    "rules": lambda: asyncio.run(rules.run()),
    "virtual-time": virtual_time.run,
    "sweep": sweep.run,
    "idle": lambda: asyncio.run(idle.run()),
    "page": lambda: asyncio.run(page.run()),
    "alone": lambda: asyncio.run(alone.run()),
    "link": lambda: asyncio.run(link.run()),
    "memory": lambda: asyncio.run(memory.run()),
    "dev": lambda: asyncio.run(dev.run()),
    "machines": lambda: asyncio.run(machines.run()),
    "python": python.run,
    "qemu": lambda: asyncio.run(qemu.run()),
}


def main(names: list[str]) -> int:
    """Exit code 1 when a bench could not be run, 2 for an unknown name. A missed aim is no failure."""
    if names[:1] == ["compare"]:
        return _run("compare", lambda: compare.run(names[1:]))
    unknown = [name for name in names if name not in BENCHES]
    if unknown:
        print(f"no bench named {', '.join(unknown)}; there are {', '.join(BENCHES)}", file=sys.stderr)
        return 2
    return max([_run(name, BENCHES[name]) for name in names or BENCHES])


def _run(name: str, bench: Callable[[], Path]) -> int:
    begun = time.monotonic()
    try:
        path = bench()
    except (BenchFailed, UserError) as error:
        print(f"bench {name} failed: {error}", file=sys.stderr)
        return 1
    print(f"{path}, {time.monotonic() - begun:.0f} s\n")
    return 0


if __name__ == "__main__":
    # Being terminated is the same as Ctrl-C: processes are stopped, temporary folders go.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        code = main(sys.argv[1:])
    except KeyboardInterrupt:
        code = 130
    raise SystemExit(code)
