"""Reports what a test's calls would cost on the chip: a warning for each slow one, and the profile."""

from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from kube32.boards import limits as boards_limits
from kube32.console.errors import UserError
from kube32.console.output import aligned
from kube32.wasm.costs import records, weights
from kube32.wasm.costs.records import Record

_LEAST_SHARE = 0.01
_LEAST_S = 10e-6  # below that, cache misses decide
_SOURCE = (
    "These times are estimates from an emulator, at 1 to 2 cycles per instruction. "
    "They omit cache misses, waits and the node's own work."
)


@dataclass(slots=True)
class _Row:
    slowest: Record
    count: int = 0
    sum_units: int = 0


@dataclass(slots=True)
class Costs:
    """Reads the records of the simulator's nodes. With `is_profile` they cover all calls, otherwise the slow ones."""

    is_profile: bool = False
    _board: str = "cardputer"
    _is_native: bool = False
    _file: Path | None = None
    _position: int = 0
    _rows: dict[tuple[str, str, str], _Row] = field(default_factory=dict)
    """By workload, call and, for a request, the place of the step that sent it."""
    _warned: set[tuple[str, str]] = field(default_factory=set)

    def choose_board(self, hardware: str) -> None:
        """Sets the board to estimate for, unless `hardware` has no chip."""
        with suppress(UserError):  # the simulator reports it
            if limits := boards_limits.named(hardware, is_worker=True):
                self._board, self._is_native = limits.board.id, limits.board.runs_native_code

    def environment(self, folder: Path) -> dict[str, str]:
        """The variables for nodes that record in `folder`."""
        self._file = folder / "costs.jsonl"
        self._file.touch()
        settings = records.Settings(str(self._file), self._board, self._is_native, self.is_profile)
        return {records.VARIABLE: settings.encoded()}

    def collect(self, side: str, place: str = "") -> list[str]:
        """Returns a warning for each new slow call on the simulator. `place` is that of a request that just ended."""
        if side != "simulator" or self._file is None:
            return []
        found, self._position = records.read(self._file, self._position)
        warnings = []
        for record in found:
            key = record.workload, record.call, place if record.is_request else ""
            row = self._rows.setdefault(key, _Row(record))
            row.count += record.count
            row.sum_units += record.sum_units
            if record.units > row.slowest.units:
                row.slowest = record
            if weights.seconds(record.blocking_units) > records.SLOW_S and key[:2] not in self._warned:
                self._warned.add(key[:2])
                warnings.append(self._warning(record))
        return warnings

    def profile(self) -> str:
        """A table for each workload. Below a call are the functions that take the time of its slowest run."""
        tables: defaultdict[str, list[list[str]]] = defaultdict(list)
        for (workload, call, place), row in self._rows.items():
            record = row.slowest
            if record.units:
                mean = time_range(row.sum_units / row.count) if row.count > 1 else ""
                title = f"{call} ({place})" if place else call
                tables[f"{workload} on {_engine(record)}"] += [
                    [title, time_range(record.units), mean, "", ""],
                    *_function_rows(record),
                ]
        if not tables:
            return (
                "No call to profile: built-in drivers, rules and pages are not counted, "
                "and a program with an entry point only when it exits."
            )
        lines = []
        for title, rows in sorted(tables.items()):
            has_functions = any(row[-1] for row in rows)
            heading = [title, "LONGEST", "MEAN", *(("SHARE", "ITSELF") if has_functions else ("", ""))]
            lines += ["", *aligned([heading, *([f"  {row[0]}", *row[1:]] for row in rows)])]
        return "\n".join([*lines, "", _SOURCE])

    def _warning(self, record: Record) -> str:
        warning = (
            f"{record.workload}: {record.call} would take {time_range(record.blocking_units)} "
            f"on {_engine(record)}, and the pod handles nothing else meanwhile. This is an estimate from an emulator"
        )
        return warning if self.is_profile else f"{warning}; run with --profile for details"


def time_range(units: float) -> str:
    """Such as "3.1 to 6.2 s"."""
    least, most = (weights.seconds(units, cycles) for cycles in (weights.LEAST_CYCLES, weights.MOST_CYCLES))
    if most < _LEAST_S:
        return "under 10 µs"
    factor, unit = (1, "s") if most >= 1 else (1e3, "ms") if most >= 1e-3 else (1e6, "µs")
    return f"{_two_digits(least * factor)} to {_two_digits(most * factor)} {unit}"


def _two_digits(value: float) -> str:
    rounded = float(f"{value:.2g}")
    return f"{rounded:.0f}" if rounded >= 10 else f"{rounded:#.2g}"


def _function_rows(record: Record) -> list[list[str]]:
    if weights.seconds(record.units, weights.MOST_CYCLES) < _LEAST_S:
        return []
    return [
        [f"  {name}", "", "", f"{whole / record.units:.0%}", f"{own / record.units:.0%}"]
        for name, whole, own in sorted(record.functions, key=lambda function: -function[1])
        if whole >= _LEAST_SHARE * record.units
    ]


def _engine(record: Record) -> str:
    return f"{record.board}, as {'native code' if record.is_native else 'bytecode'}"
