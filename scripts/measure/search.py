"""Finds a scenario that reports each mutant, with as few trials as possible.

Each mutant first runs alone in the scenarios that execute it most cheaply. The rest are then active together in all
their remaining scenarios, and a report is attributed by bisection. It counts only if the mutant, alone and with
doubled time limits, causes a report again, and if the unmutated build passes that scenario.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence

from measure.record import Trace
from measure.sites import Site
from measure.trials import Report

Trial = Callable[..., Awaitable[Report | None]]
"""`Trials.run`."""
_ALONE = 3


def reaching(mutant: Site, traces: Mapping[str, Trace]) -> list[str]:
    """The scenarios in which the mutant changes a decision, by their time per execution."""
    counts = {name: trace.sites.get(mutant.number, (0, 0)) for name, trace in traces.items()}
    found = {name: pair for name, pair in counts.items() if mutant.changes(pair)}
    # The rarer value of a condition is the case that it was written for.
    rare = mutant.is_refusal or sum(pair[1] - pair[0] for pair in found.values()) < 0

    def cost(name: str) -> tuple[bool, float]:
        return not found[name][rare], (1 + traces[name].seconds) / (found[name][rare] or sum(found[name]))

    return sorted(found, key=cost)


class Search:
    """`reported` has the confirmed reports, and `unusable` the scenarios that failed without a mutant."""

    def __init__(
        self, mutants: Sequence[Site], traces: Mapping[str, Trace], trial: Trial, show: Callable[[str], None]
    ) -> None:
        self._traces, self._trial, self._show = traces, trial, show
        self._untried = {mutant: reaching(mutant, traces) for mutant in mutants}
        self._controls: dict[str, asyncio.Task[bool]] = {}
        self.reported: dict[Site, Report] = {}
        self.unusable: dict[str, str] = {}

    async def run(self, jobs: int) -> None:
        mutants = iter(self._untried)
        await asyncio.gather(*(self._try_alone(mutants) for _ in range(jobs)))
        names = {name for mutant in self._surviving() for name in self._untried[mutant]}
        self._show(f"{len(self._surviving())} mutants remain for {len(names)} scenarios")
        waiting = sorted(names, key=lambda name: self._traces[name].seconds)
        await asyncio.gather(*(self._try_together(waiting) for _ in range(jobs)))

    def _surviving(self) -> list[Site]:
        return [mutant for mutant, names in self._untried.items() if names and mutant not in self.reported]

    async def _try_alone(self, mutants: Iterator[Site]) -> None:
        for mutant in mutants:
            names = self._untried[mutant]
            if names and (report := await self._trial([mutant], names[:_ALONE])):
                if not await self._confirm(mutant, report):
                    del names[: names.index(report.scenario)]
            else:
                del names[:_ALONE]

    async def _try_together(self, waiting: list[str]) -> None:
        def take(active: list[Site]) -> Iterator[str]:
            while waiting and active == self._surviving():
                name = waiting.pop(0)
                if name not in self.unusable and any(name in self._untried[mutant] for mutant in active):
                    yield name

        while waiting:
            active = self._surviving()
            report = await self._trial(active, take(active))
            if report and await self._passes_unmutated(report.scenario):
                await self._attribute(report)
                if active != self._surviving():  # the reported mutant may have hidden another
                    waiting.insert(0, report.scenario)

    async def _attribute(self, report: Report) -> bool:
        suspects = report.executed
        if any(mutant in self.reported for mutant in suspects):
            return True
        if len(suspects) == 1:
            return await self._confirm(suspects[0], report)
        for half in filter(None, (suspects[::2], suspects[1::2])):
            if (again := await self._trial(half, [report.scenario])) and await self._attribute(again):
                return True
        return False

    async def _confirm(self, mutant: Site, report: Report) -> bool:
        if not report.executed or report.scenario in self.unusable:
            return False
        is_sound, again = await asyncio.gather(
            self._passes_unmutated(report.scenario), self._trial([mutant], [report.scenario], patience=2)
        )
        if is_sound and again and again.executed and mutant not in self.reported:
            self.reported[mutant] = again
            self._show(f"reported: {mutant}\n    {again.scenario}: {' '.join(again.problem.split()):.200}")
        return mutant in self.reported

    async def _passes_unmutated(self, name: str) -> bool:
        async def control() -> bool:
            if report := await self._trial([], [name]) and await self._trial([], [name]):
                self.unusable[name] = report.problem
            return not report

        if name not in self._controls:
            self._controls[name] = asyncio.create_task(control())
        return await self._controls[name]
