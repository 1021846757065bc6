"""Chooses the readings that a page plots if its files name none."""

from dataclasses import dataclass

from kube32.model.objects import Obj
from kube32.page.format import MAX_SERIES

# It is a brief event, which a sample would miss.
_BRIEF_READING = "pressed"
# Its readings are those of other Devices.
_REPEATING_DRIVER = "thermostat"
_SETTING_DRIVERS = ("number", "flag")
_MEASUREMENT, _OUTPUT, _STATE, _SETTING = range(4)


@dataclass(frozen=True, slots=True)
class Candidate:
    """`control` is the type of the reading's control, or ""."""

    series: Obj
    driver: str
    control: str
    is_folded: bool

    @property
    def kind(self) -> int:
        """The smaller, the more its plot tells."""
        if self.driver in _SETTING_DRIVERS or self.control not in ("", "switch"):
            return _SETTING
        if self.control:
            return _OUTPUT
        return _STATE if self.series["unit"] == "bool" else _MEASUREMENT

    @property
    def is_worth_a_plot(self) -> bool:
        """Whether a new page may choose it."""
        return not (
            self.is_folded or self.driver == _REPEATING_DRIVER or self.series["reading"] == _BRIEF_READING
        )


def choose(candidates: list[Candidate], kept: list[Obj]) -> list[Obj]:
    """Those that are among `kept`, and then the best of the others. The result is ordered by kind.

    Within a kind, each Device gets its first reading before any gets a second.
    """
    ranks: list[tuple[bool, int, int, int]] = []
    turns: dict[tuple[str, int], int] = {}
    for index, candidate in enumerate(candidates):
        is_kept = candidate.series in kept
        if is_kept or candidate.is_worth_a_plot:
            queue = (candidate.series["device"], candidate.kind)
            turns[queue] = turns.get(queue, 0) + 1
            ranks.append((not is_kept, candidate.kind, turns[queue], index))
    chosen = sorted((kind, index) for _, kind, _, index in sorted(ranks)[:MAX_SERIES])
    return [candidates[index].series for _, index in chosen]
