"""A whole run: selects the scenarios, connects to both clusters and prints the progress."""

import asyncio
import os
import secrets
import tempfile
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack, nullcontext
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from kube32.conformance import _quick, fault_matrix, own, report
from kube32.conformance._jumper import Jumper, jumper_on, parse_pins
from kube32.conformance.errors import CannotRun
from kube32.conformance.kubectl import find_kubectl
from kube32.conformance.reference import reference_for
from kube32.conformance.runner import Result, check_usable, remove_modules, run_scenario, uninterrupted
from kube32.conformance.scenario import Scenario, all_scenarios
from kube32.conformance.session import Settings
from kube32.conformance.side import Side, connected
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import NAMES
from kube32.formats.objects import annotation
from kube32.system import processes, shell


@dataclass(frozen=True, slots=True)
class Cluster:
    """A cluster to test. `finished` gets the result of each scenario that ran on it."""

    kubeconfig: Path | None
    context: str = ""
    power_cycle: Callable[[], Awaitable[None]] | None = None
    worker_program: Sequence[str] = SIMULATOR
    finished: Callable[[Result], None] | None = None
    run: str = ""
    """The prefix of the run's object names, on which hashes of pod templates depend. The default is random."""


Starter = Callable[[], AbstractAsyncContextManager[Cluster]]


@dataclass(frozen=True, slots=True)
class Options:
    """The options of `kube32-cli conformance`."""

    kubeconfig: Path | None = None
    context: str = ""
    against: Path | None = None
    only: Sequence[str] = ()
    node: str = ""
    strict: bool = False
    disruptive: bool = False
    power_cycle: str = ""
    timeout_s: float = 120
    scenarios: Sequence[Path] = ()
    fault: str = ""
    fault_seed: int | None = None
    clusters: Sequence[Starter] = ()
    """Equal temporary clusters that share the scenarios, in place of `kubeconfig` and `power_cycle`."""
    rotate_join_token: bool = False
    quick: bool = False
    jumper: str | None = None


def matching(options: Options) -> list[Scenario]:
    """The scenarios that --only, --node and --quick name. Raises CannotRun, also for a pattern without a match."""
    if options.scenarios and (options.quick or options.jumper is not None):
        raise CannotRun("--quick and --jumper select built-in scenarios: omit --scenarios")
    if options.jumper is not None:
        parse_pins(options.jumper)
    known = own.load(options.scenarios) if options.scenarios else all_scenarios()
    found = [one for one in known if one.on_node or not options.node]
    if options.fault_seed is not None:
        selected = {cell.name for cell in fault_matrix.selection(options.fault_seed)}
        found = [one for one in found if not one.fault or one.name in selected]
    if options.quick:
        found = [one for one in found if _quick.includes(one, lacks_option=bool(missing_flag(one, options)))]
    for pattern in options.only:
        if not any(one.matches(pattern) for one in found):
            raise CannotRun(f'--only "{pattern}" matches no scenario; see --list without --only')
    return [one for one in found if not options.only or any(map(one.matches, options.only))]


def missing_flag(scenario: Scenario, options: Options) -> str:
    """The option without which the scenario is not run; "" if none is missing."""
    if scenario.fault and not options.fault:
        return "--fault"
    if scenario.power_cycle and not (options.power_cycle or options.clusters):
        return "--power-cycle"
    if scenario.jumper and not options.jumper:
        return "--jumper"
    if scenario.rotates_join_token and not options.rotate_join_token:
        return "--rotate-join-token"
    return "--disruptive" if scenario.disruptive and not options.disruptive else ""


async def run(options: Options, results: list[Result]) -> None:
    """Adds a result to `results` for each selected scenario, run or not. Raises CannotRun, KubeconfigError."""
    named = matching(options)
    chosen = [one for one in named if not missing_flag(one, options)]
    flags = " or ".join(sorted({missing_flag(one, options) for one in named} - {""}))
    if not chosen:
        raise CannotRun(f"the selected scenarios need {flags}")
    if any(one.kubectl for one in chosen):
        find_kubectl()
    starters = options.clusters or [lambda: nullcontext(_named_cluster(options))]
    starters = starters[: 1 if options.against else len(chosen)]
    queue = _Queue(options, chosen, results, is_shared=len(starters) > 1)
    try:
        # Not a TaskGroup, which would not pass on the second Ctrl-C.
        for error in await asyncio.gather(*map(queue.serve, starters), return_exceptions=True):
            if error is not None:
                raise error
    finally:
        results += queue.not_run(named)
    print(report.summary(results))


def _named_cluster(options: Options) -> Cluster:
    power_cycle = (
        partial(_power_cycle, options.power_cycle, options.timeout_s) if options.power_cycle else None
    )
    program = os.environ.get("KUBE32_K32NODE")
    return Cluster(options.kubeconfig, options.context, power_cycle, [program] if program else SIMULATOR)


class _Queue:
    """The scenarios that have not started. Each cluster runs one at a time, so that a board's limits hold."""

    def __init__(
        self, options: Options, chosen: list[Scenario], results: list[Result], is_shared: bool
    ) -> None:
        self._options, self._chosen, self._results, self._is_shared = options, chosen, results, is_shared
        self._waiting: list[tuple[int, Scenario]] = []
        self._total = 0
        self._has_failed = False
        self._finished: set[str] = set()
        self._inapplicable: dict[str, str] = {}
        self._software: dict[str, str] = {}

    def not_run(self, selected: Sequence[Scenario]) -> list[Result]:
        """A skipped result for each scenario that has none. --strict accepts these."""
        return [
            Result(one.name, skipped=self._why_not_run(one), software=self._software)
            for one in selected
            if one.name not in self._finished
        ]

    def _why_not_run(self, scenario: Scenario) -> str:
        if flag := missing_flag(scenario, self._options):
            return f"needs {flag}"
        return self._inapplicable.get(scenario.name) or "the run ended early"

    async def serve(self, start: Starter) -> None:
        """Runs scenarios on one cluster and its reference. An error also ends the run on the other clusters."""
        options = self._options
        try:
            async with AsyncExitStack() as stack:
                cluster = await stack.enter_async_context(start())
                folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kube32-conformance-")))
                name = cluster.run or f"conformance-{secrets.token_hex(3)}"
                settings = Settings(name, folder, options.timeout_s, options.disruptive)
                sides = await _connect(options, cluster, settings, stack)
                if not self._total:
                    self._fill(sides)
                for side in sides:
                    stack.push_async_callback(_finish, side, settings)
                while self._waiting and not self._has_failed:
                    result = await self._run_next(sides, settings)
                    if cluster.finished:
                        cluster.finished(result)
                    for side in sides if result.problems else ():
                        await check_usable(side, settings)
        except BaseException:
            self._has_failed = True
            raise

    def _fill(self, sides: Sequence[Side]) -> None:
        for side in sides:
            _introduce(side)
        self._software = {node.name: node.software for node in sides[0].nodes if node.capacity}
        self._inapplicable = {one.name: one.why_inapplicable(sides[0]) for one in self._chosen}
        self._waiting = list(enumerate((one for one in self._chosen if not self._inapplicable[one.name]), 1))
        self._total = len(self._waiting)
        if not self._total:
            name, reason = next(iter(self._inapplicable.items()))
            raise CannotRun(
                f"none of the selected scenarios applies to this cluster's profile and nodes ({name}: {reason})"
            )

    async def _run_next(self, sides: Sequence[Side], settings: Settings) -> Result:
        number, scenario = self._waiting.pop(0)
        title = f"[{number}/{self._total}] {scenario.name} ... "
        if not self._is_shared:
            print(title, end="", flush=True)
        able = [side for side in sides if _takes_part(side, scenario)]
        result = await run_scenario(scenario, able, settings, number)
        if self._options.strict and self._options.against is None and len(able) < len(sides):
            result.problems.append(
                "not compared, which fails with --strict: the reference cluster cannot run this scenario"
            )
        if self._options.strict and result.skipped and not scenario.may_skip:
            result.problems.append(f"skipped with --strict: {result.skipped}")
        result.software = self._software
        self._finished.add(scenario.name)
        self._results.append(result)
        print(title * self._is_shared + report.verdict(result), flush=True)
        return result


def _takes_part(side: Side, scenario: Scenario) -> bool:
    """A reference given with --against cannot be restarted, and may lack a board's limits."""
    if scenario.power_cycle and side.power_cycle is None:
        return False
    return scenario.only_if is None or scenario.only_if(side)


async def _finish(side: Side, settings: Settings) -> None:
    await uninterrupted(remove_modules(side, settings))


async def _connect(
    options: Options, cluster: Cluster, settings: Settings, stack: AsyncExitStack
) -> tuple[Side, Side]:
    tested = await stack.enter_async_context(connected("tested", cluster.kubeconfig, cluster.context))
    await check_usable(tested, settings)
    names = [node.name for node in tested.schedulable]
    if options.node and options.node not in names:
        raise CannotRun(
            f'--node "{options.node}" is not a Ready, schedulable node; '
            f"the valid nodes are {', '.join(names) or 'none'}"
        )
    tested.power_cycle, tested.worker_program = cluster.power_cycle, cluster.worker_program
    if options.jumper:
        tested.jumper = _find_jumper(tested, options.node, options.jumper)
    if options.fault:
        tested.inject = partial(_inject, options.fault, options.timeout_s)
    if options.against is None:
        reference = await stack.enter_async_context(reference_for(tested, settings.folder / "nodes"))
        boards = [node.name for node in reference.nodes if node.hardware]
        if tested.jumper and tested.jumper.node in boards:
            reference.jumper = tested.jumper
    else:
        reference = await stack.enter_async_context(connected("reference", options.against))
        await check_usable(reference, settings)
    if reference.identity == tested.identity:
        raise CannotRun(
            f"--against {options.against} is the tested cluster itself; omit it to compare with a simulator"
        )
    if options.node and reference.schedulable:
        role = min(names.index(options.node), len(reference.schedulable) - 1)
        tested.subject, reference.subject = options.node, reference.schedulable[role].name
    return tested, reference


def _find_jumper(side: Side, subject: str, pins: str) -> Jumper:
    """The board is never guessed, because anything may be wired to the same pins of another."""
    boards = [
        node for node in side.nodes if annotation(node.obj, NAMES.ann_hardware) and subject in ("", node.name)
    ]
    if len(boards) > 1:
        raise CannotRun(f"--jumper needs --node, with one of {', '.join(node.name for node in boards)}")
    if not boards or not boards[0].is_schedulable:
        raise CannotRun("--jumper needs a Ready, schedulable node with pins")
    return jumper_on(boards[0].obj, boards[0].hardware, pins)


def _introduce(side: Side) -> None:
    nodes = ", ".join(
        f"{node.name} ({'firmware' if node.is_firmware else 'simulator'}, {node.limits.profile})"
        for node in side.nodes
        if node.capacity
    )
    print(f"{side.label.capitalize() + ':':10} {side.access.server} with {nodes}", flush=True)


async def _inject(command: str, timeout_s: float, *arguments: str) -> None:
    await _power_cycle(f"{command} {shell.for_system_shell(arguments)}", timeout_s, "--fault")


async def _power_cycle(command: str, timeout_s: float, option: str = "--power-cycle") -> None:
    """Errors do not repeat the command, which may contain a password."""
    process = await asyncio.create_subprocess_shell(
        command, stdin=asyncio.subprocess.DEVNULL, **processes.DETACHED
    )
    try:
        # Interrupting it could leave the power off.
        await uninterrupted(asyncio.wait_for(process.wait(), timeout_s))
    except TimeoutError:
        processes.signal_group(process.pid, processes.KILL)
        await process.wait()
        raise CannotRun(f"the {option} command did not finish within {timeout_s:g} s (--timeout)") from None
    if process.returncode:
        raise CannotRun(f"the {option} command exited with status {process.returncode}")
