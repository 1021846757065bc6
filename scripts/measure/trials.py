"""Runs scenarios against a cluster with active mutants, and compares them with the simulator's recorded results."""

import asyncio
import shutil
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.conformance.errors import CannotRun
from kube32.conformance.runner import Result, compare_sessions, run_steps, uninterrupted
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import Session, Settings
from kube32.conformance.side import Node, Side, connected
from measure.build import Build
from measure.cluster import RUN, FirmwareCluster
from measure.record import Trace, command
from measure.sites import Counts, Site

_START_S = 45
# A mutant may loop while it allocates or logs.
_LIMITS = ("prlimit", f"--data={1 << 30}", f"--fsize={1 << 27}", "--core=0")


@dataclass(frozen=True, slots=True)
class Report:
    """The first problem of a trial, and the mutants that had changed a decision by then."""

    scenario: str
    problem: str
    executed: list[Site]


class Trials:
    """Each trial has a new cluster, and no reference."""

    def __init__(self, build: Build, scenarios: Iterable[Scenario], traces: Mapping[str, Trace]) -> None:
        self._build, self._traces = build, traces
        self._scenarios = {one.name: one for one in scenarios}

    async def run(self, mutants: Sequence[Site], names: Iterable[str], patience: int = 1) -> Report | None:
        """Runs the scenarios until one reports a problem. `patience` multiplies the time limits."""
        async with AsyncExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kube32-trial-")))
            counts = Counts(folder / "counts")
            switches = "".join(one.switch for one in mutants)
            cluster = FirmwareCluster([*_LIMITS, *command(self._build, counts, "/dev/null", switches)])
            side = None
            for name in names:
                try:
                    async with asyncio.timeout(_START_S * patience):
                        side = side or await _connect(cluster, stack)
                except (CannotRun, TimeoutError) as error:
                    problem = f"the cluster did not start: {str(error) or 'timed out'}"
                else:
                    timeout_s = round(patience * (10 + 1.5 * self._traces[name].seconds))
                    problem = await self._replay(name, cluster, side, Settings(RUN, folder, timeout_s, True))
                if problem:
                    reached = counts.take()
                    executed = [one for one in mutants if one.changes(reached.get(one.number, (0, 0)))]
                    return Report(name, problem, executed)
        return None

    async def _replay(self, name: str, cluster: FirmwareCluster, side: Side, settings: Settings) -> str:
        """The first problem, or "". After a problem the cluster is stopped, so that the cleanup does not wait."""
        recording, result = self._traces[name].reference, Result(name)
        tested = Session(side, settings, f"{settings.run}-{recording.number}")
        simulated = replace(side, nodes=[Node({"metadata": {"name": node.name}}, {}) for node in side.nodes])
        reference = Session(simulated, settings, tested.namespace)
        reference.observations, reference.optional = recording.observations, recording.optional
        problems = [lacking] if (lacking := self._scenarios[name].lacking(side)) else []
        try:
            if not problems:
                await run_steps(self._scenarios[name], tested, result)
                compare_sessions(tested, reference, result)
                problems = [*tested.failures, *filter(None, (result.error, result.skipped)), *result.problems]
            if problems:
                await cluster.stop()
        finally:
            try:
                await uninterrupted(tested.cleanup.aclose())
            except Exception as error:
                problems.append(f"cleanup: {error}")
            shutil.rmtree(tested.folder, ignore_errors=True)  # recordings of several runs may share a number
        return str(problems[0]) if problems else ""


async def _connect(cluster: FirmwareCluster, stack: AsyncExitStack) -> Side:
    running = await stack.enter_async_context(cluster.running())
    side = await stack.enter_async_context(connected("tested", running.kubeconfig))
    side.power_cycle, side.worker_program = running.power_cycle, running.worker_program
    return side
