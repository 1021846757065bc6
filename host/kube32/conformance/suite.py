"""A whole run: selects the scenarios, connects to both clusters and prints the progress."""

import asyncio
import os
import secrets
import tempfile
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, AsyncExitStack, contextmanager, nullcontext, suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from kube32.conformance import _quick, fault_matrix, own, report
from kube32.conformance._evidence.cases import Boards, Case, testing
from kube32.conformance._evidence.survival import Witness
from kube32.conformance._jumper import Jumper, jumper_on, parse_pins
from kube32.conformance._record import recovery
from kube32.conformance._record.record import FAILURES, Record
from kube32.conformance.errors import CannotRun, Unmet
from kube32.conformance.kubectl import find_kubectl
from kube32.conformance.reference import reference_for
from kube32.conformance.runner import (
    Result,
    _Nodes,
    check_usable,
    remove_modules,
    run_scenario,
    uninterrupted,
)
from kube32.conformance.scenario import Scenario, all_scenarios
from kube32.conformance.session import Session, Settings
from kube32.conformance.side import Side, connected
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import NAMES
from kube32.model.objects import annotation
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
    """The prefix of the run's object names, on which hashes of pod templates depend. The default is random.

    Only a temporary cluster may have one, because the run then leaves no record in it.
    """
    _is_repeated: Callable[[Scenario], bool] = lambda _: True
    """Whether a scenario that tests a node runs on each board. The others choose their node themselves."""
    _reset: Callable[[str], Awaitable[None]] | None = None
    """Resets the named board through its cable."""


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
    _has_cable: bool = False
    """Whether the command owns the board, and so may reset it."""
    _cabled: Cluster | None = None
    """The cluster of that board, in place of `kubeconfig`."""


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
    if scenario._resets and not options._has_cable:
        return "kube32-build conformance"
    if scenario.jumper and not options.jumper:
        return "--jumper"
    if scenario.rotates_join_token and not options.rotate_join_token:
        return "--rotate-join-token"
    return "--disruptive" if scenario.disruptive and not options.disruptive else ""


def selection(options: Options) -> tuple[list[Scenario], list[Scenario]]:
    """The scenarios that the options name, and those of them that can run. Raises CannotRun."""
    named = matching(options)
    chosen = [one for one in named if not missing_flag(one, options)]
    flags = " or ".join(sorted({missing_flag(one, options) for one in named} - {""}))
    if not chosen:
        raise CannotRun(f"the selected scenarios need {flags}")
    if any(one.kubectl for one in chosen):
        find_kubectl()
    return named, chosen


async def run(options: Options, results: list[Result]) -> None:
    """Adds a result to `results` for each selected scenario, run or not. Raises CannotRun, KubeconfigError."""
    named, chosen = selection(options)
    starters = options.clusters or [lambda: nullcontext(_named_cluster(options))]
    starters = starters[: 1 if options.against else len(chosen)]
    queue = _Queue(options, chosen, results, is_shared=len(starters) > 1)
    try:
        # Not a TaskGroup, which would not pass on the second Ctrl-C.
        for error in await asyncio.gather(*map(queue.serve, starters), return_exceptions=True):
            if error is not None:
                raise error
    finally:
        results += [*queue.not_run(named), *queue.absent_boards()]
    print(report.summary(results))


def _named_cluster(options: Options) -> Cluster:
    power_cycle = (
        partial(run_power_cycle, options.power_cycle, options.timeout_s) if options.power_cycle else None
    )
    program = os.environ.get("KUBE32_K32NODE")
    cluster = options._cabled or Cluster(options.kubeconfig, options.context)
    return replace(cluster, power_cycle=power_cycle, worker_program=[program] if program else SIMULATOR)


class _Queue:
    """The cases that have not started. Each cluster runs one at a time, so that a board's limits hold."""

    def __init__(
        self, options: Options, chosen: list[Scenario], results: list[Result], is_shared: bool
    ) -> None:
        self._options, self._chosen, self._results, self._is_shared = options, chosen, results, is_shared
        self._cases: list[Case] = []
        self._waiting: list[tuple[int, Case]] = []
        self._has_failed = False
        self._finished: set[str] = set()
        self._inapplicable: dict[str, str] = {}
        self._obstacles: dict[str, str] = {}
        self._software: dict[str, str] = {}
        self._nodes: _Nodes | None = None

    def not_run(self, selected: Sequence[Scenario]) -> list[Result]:
        """A skipped result for each scenario and further case that has none. --strict accepts these."""
        scenarios = {one.name: one for one in selected} | {case.name: case.scenario for case in self._cases}
        return [
            Result(name, skipped=self._why_not_run(one), software=self._software, _nodes=self._nodes)
            for name, one in scenarios.items()
            if name not in self._finished
        ]

    def absent_boards(self) -> list[Result]:
        """A failure for each board that could not take part."""
        return [
            Result(
                f"boards/{name}",
                problems=[f"node {name} could not take part: {obstacle}; repair or remove it, or use --node"],
                _is_scenario=False,
            )
            for name, obstacle in self._obstacles.items()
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
                folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix=recovery.FOLDER_PREFIX)))
                name = cluster.run or f"conformance-{secrets.token_hex(3)}"
                settings = Settings(name, folder, options.timeout_s, options.disruptive)
                stack.enter_context(recovery.locked(settings))
                sides = await _connect(options, cluster, settings, stack)
                boards = Boards(sides[0], options.node)
                if not options.scenarios:
                    sides[0]._full = frozenset(boards.full)
                    sides[1]._full = frozenset(() if options.against else boards.full)
                if not self._cases:
                    self._fill(sides, boards, cluster)
                tested = [options.node] if options.node else [node.name for node in sides[0].nodes]
                witnesses = [Witness(sides[0], settings, tested), Witness(sides[1], settings)]
                await witnesses[0].begin()
                while self._waiting and not self._has_failed:
                    result = await self._run_next(sides, settings, witnesses)
                    if cluster.finished:
                        cluster.finished(result)
                    for side in sides if result.problems else ():
                        await check_usable(side, settings)
        except BaseException:
            self._has_failed = True
            raise

    def _fill(self, sides: Sequence[Side], boards: Boards, cluster: Cluster) -> None:
        tested, reference = sides
        for side in sides:
            _introduce(side)
        self._obstacles = boards.obstacles
        for name, obstacle in boards.obstacles.items():
            print(f"Note: node {name} runs the firmware, but can take no pod: {obstacle}", flush=True)
        self._software = {node.name: node.software for node in tested.nodes if node.capacity}
        has_firmware_reference = any(node.is_firmware for node in reference.nodes if node.capacity)
        has_other_firmware = has_firmware_reference or tuple(tested.worker_program) != SIMULATOR
        self._nodes = _Nodes(tested.nodes[0].name, boards.unused, has_other_firmware)
        for one in self._chosen:
            cases = boards.cases(one, cluster._is_repeated)
            self._cases += cases
            if not cases:
                with testing([tested], next(iter(boards.subjects), "")):
                    self._inapplicable[one.name] = one.why_inapplicable(tested)
        self._waiting = list(enumerate(self._cases, 1))
        if not self._cases:
            name, reason = next(iter(self._inapplicable.items()))
            raise CannotRun(
                f"none of the selected scenarios applies to this cluster's profile and nodes ({name}: {reason})"
            )

    async def _run_next(
        self, sides: Sequence[Side], settings: Settings, witnesses: Sequence[Witness]
    ) -> Result:
        number, case = self._waiting.pop(0)
        title = f"[{number}/{len(self._cases)}] {case.name} ... "
        if not self._is_shared:
            print(title, end="", flush=True)
        for side in sides:
            if side._record is not None:
                await side._record.renew()
        try:
            result = await self._run(case, sides, settings, number, witnesses)
            if result.skipped and case.has_fallback and not result.restarts:
                title += (note := f"not on {case.subject} ({result.skipped}) ... ")
                if not self._is_shared:
                    print(note, end="", flush=True)
                case = replace(case, subject="")
                result = await self._run(case, sides, settings, len(self._cases) + number, witnesses)
        except CannotRun:
            print(title * self._is_shared + "no verdict", flush=True)
            raise
        result.name, result.subject = case.name, case.subject
        result.software, result._nodes = self._software, self._nodes
        self._finished.add(case.name)
        self._results.append(result)
        print(title * self._is_shared + report.verdict(result), flush=True)
        return result

    async def _run(
        self, case: Case, sides: Sequence[Side], settings: Settings, number: int, witnesses: Sequence[Witness]
    ) -> Result:
        scenario, options = case.scenario, self._options
        with testing(sides, case.subject), _planned_restarts(sides[0], scenario) as planned:
            able = [side for side in sides if _takes_part(side, scenario)]
            if case.obstacle:
                result = Result(case.name, skipped=case.obstacle)
            else:
                result = await run_scenario(scenario, able, settings, number, witnesses, planned)
        if options.strict and options.against is None and len(able) < len(sides):
            result.problems.append(
                "not compared, which fails with --strict: the reference cluster cannot run this scenario"
            )
        may_skip = scenario.may_skip or case.name != scenario.name  # a further board may lack what it needs
        if options.strict and result.skipped and not may_skip:
            result.problems.append(f"skipped with --strict: {result.skipped}")
        return result


@contextmanager
def _planned_restarts(tested: Side, scenario: Scenario) -> Iterator[set[str]]:
    """Yields the nodes that the scenario restarts. Those of a fault are added when it is injected."""
    planned = (
        {tested.nodes[0].name} if scenario.power_cycle else {tested.subject} if scenario._resets else set()
    )
    inject = tested.inject

    async def note_and_inject(action: str, *nodes: str) -> None:
        assert inject is not None
        if action in ("power-cut", "restart", "no-clock"):
            planned.update(nodes)
        await inject(action, *nodes)

    tested.inject = inject and note_and_inject
    try:
        yield planned
    finally:
        tested.inject = inject


def _takes_part(side: Side, scenario: Scenario) -> bool:
    """A reference given with --against cannot be restarted, and may lack a board's limits."""
    if scenario.power_cycle and side.power_cycle is None:
        return False
    return scenario.only_if is None or scenario.only_if(side)


async def _prepare(side: Side, settings: Settings, stack: AsyncExitStack, *, is_temporary: bool) -> None:
    """Undoes what killed runs have left, and arranges the removal of what this one adds."""
    await check_usable(side, settings)
    stack.push_async_callback(lambda: uninterrupted(_finish(side, settings)))
    if is_temporary:
        return
    if await recovery.recover(side, settings):
        await side.survey()
    record = Record(side.client, side.access, settings.run, side.modules)
    side._record = record  # before it exists, so that an interruption deletes it
    try:
        await record.create()
    except FAILURES as error:
        side._record = None
        await recovery.forget(Session(side, settings, ""), settings.run)
        print(f"Note: this run has no record, so no later run can clean up after it: {error}", flush=True)
        return
    stack.callback(asyncio.create_task(record.keep_alive()).cancel)


async def _finish(side: Side, settings: Settings) -> None:
    """After a failed cleanup, the record stays for the next run, which then also removes the Modules."""
    record, side._record = side._record, None
    if side._has_leftovers:
        if record is not None:
            print(f"Note: the next run removes what {settings.run} has left in the {side.label} cluster")
        return
    await remove_modules(side, settings)
    if record is not None:
        with suppress(Unmet):  # the next run deletes it
            await recovery.forget(Session(side, settings, ""), settings.run)


async def _connect(
    options: Options, cluster: Cluster, settings: Settings, stack: AsyncExitStack
) -> tuple[Side, Side]:
    tested = await stack.enter_async_context(connected("tested", cluster.kubeconfig, cluster.context))
    await _prepare(tested, settings, stack, is_temporary=bool(cluster.run or options._cabled))
    names = [node.name for node in tested.schedulable]
    if options.node and options.node not in names:
        raise CannotRun(
            f'--node "{options.node}" is not a Ready, schedulable node; '
            f"the valid nodes are {', '.join(names) or 'none'}"
        )
    tested.power_cycle, tested.worker_program = cluster.power_cycle, cluster.worker_program
    tested._reset = cluster._reset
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
    if reference.identity == tested.identity:
        raise CannotRun(
            f"--against {options.against} is the tested cluster itself; omit it to compare with a simulator"
        )
    if options.against is not None:
        await _prepare(reference, settings, stack, is_temporary=False)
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
    await run_power_cycle(f"{command} {shell.for_system_shell(arguments)}", timeout_s, "--fault")


async def run_power_cycle(
    command: str, timeout_s: float, option: str = "--power-cycle", limit_option: str = "--timeout"
) -> None:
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
        raise CannotRun(
            f"the {option} command did not finish within {timeout_s:g} s ({limit_option})"
        ) from None
    if process.returncode:
        raise CannotRun(f"the {option} command exited with status {process.returncode}")
