"""Runs one scenario on both clusters, cleans up after it, and gives the verdict."""

import asyncio
import time
import traceback
from collections.abc import Awaitable, Collection, Coroutine, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from kube32.client import saved_states
from kube32.client.api import ApiError
from kube32.conformance import crashes, own
from kube32.conformance._evidence.survival import Witness
from kube32.conformance.compare import accepted_reason, differences
from kube32.conformance.errors import CannotRun, Skipped, Unmet
from kube32.conformance.scenario import Scenario
from kube32.conformance.session import Session, Settings, manifest
from kube32.conformance.side import Side
from kube32.model.objects import is_true, name_of, spec_of
from kube32.model.workloads import Workload, paths_on

_HURRIED_S = 1  # for each step of the cleanup, once a node is lost


@dataclass(frozen=True, slots=True)
class Recording:
    """What the reference observed in the scenario with this number."""

    number: int
    observations: dict[str, Any]
    optional: set[str]


@dataclass(slots=True)
class Result:
    """`problems` are differences and unmet expectations; `accepted` the reasons of accepted differences."""

    name: str
    seconds: float = 0.0
    compared: int = 0
    problems: list[str] = field(default_factory=list)
    accepted: set[str] = field(default_factory=set)
    skipped: str = ""
    error: CannotRun | None = None
    routes: set[str] = field(default_factory=set)
    """Those that it has reached on either cluster."""
    reference: Recording | None = None
    warnings: list[str] = field(default_factory=list)
    software: dict[str, str] = field(default_factory=dict)
    """What each node of the tested cluster runs."""
    pod_nodes: set[str] = field(default_factory=set)
    """The nodes of the tested cluster on which its pods were seen to run."""
    subject: str = ""
    """The node that it has tested, if it was given one."""
    failed_alike: bool = False
    """Whether its only problems are expectations that both clusters have missed in the same way."""
    restarts: list[str] = field(default_factory=list)
    """Those of its problems that describe an unplanned restart."""
    crashes: dict[str, list[str]] = field(default_factory=dict)
    """Each crash of a pod in a user's scenario, with the labels of the clusters that had it."""
    console: str = ""
    """What the tested board printed during a scenario that failed."""
    place: tuple[str, int] | None = None
    """The file and the line of a test's step."""
    _nodes: "_Nodes | None" = None
    _is_scenario: bool = True
    """False for the failure of a board that could not take part."""


@dataclass(frozen=True, slots=True)
class _Nodes:
    """What all results of a run share about the tested cluster's nodes."""

    control_plane: str
    unused: dict[str, str]
    """For each firmware node, the reason to report if it takes no part."""
    has_other_firmware: bool
    """Whether the reference or the temporary workers run the firmware."""


async def run_scenario(
    scenario: Scenario,
    sides: Sequence[Side],
    settings: Settings,
    number: int,
    witnesses: Sequence[Witness] = (),
    planned: Collection[str] = (),
) -> Result:
    """`sides` are the tested cluster and the reference. With only one, only the expectations are checked.

    `witnesses` watch their nodes, of which the scenario restarts those in `planned`. Raises CannotRun.
    """
    result = Result(scenario.name, skipped=next(filter(None, map(scenario.lacking, sides)), ""))
    if result.skipped:
        return result
    started = time.monotonic()
    for side in sides:
        side.reached.clear()
    sessions = [Session(side, settings, f"{settings.run}-{number}") for side in sides]
    stops_nodes = scenario.power_cycle or scenario.fault or scenario._resets
    guard = _Guard(sessions, result)
    try:
        try:
            guard.watch(() if stops_nodes else witnesses)
            await guard.run(_run_and_observe(scenario, session, result) for session in sessions)
        finally:
            guard.watch(witnesses if stops_nodes else ())
            await uninterrupted(guard.run(_clean_up(scenario, session) for session in sessions))
        result.routes = {route for side in sides for route in side.reached}
        if not result.error:
            await guard.run(_note_restarts(witness, planned, result) for witness in witnesses)
    finally:
        guard.stop()
    if result.error:
        raise result.error
    _judge(sessions, result, number)
    result.seconds = time.monotonic() - started
    return result


class _Guard:
    """Once a node is lost, it cancels the work in progress, and lets the cleanup wait only for a moment."""

    def __init__(self, sessions: Sequence[Session], result: Result) -> None:
        self._sessions = sessions
        self._result = result
        self._watches: list[asyncio.Task[None]] = []
        self._work: list[asyncio.Task[None]] = []

    def watch(self, witnesses: Sequence[Witness]) -> None:
        self._watches += [asyncio.create_task(self._end_if_lost(witness)) for witness in witnesses]

    async def run(self, work: Iterable[Coroutine[Any, Any, None]]) -> None:
        async with asyncio.TaskGroup() as group:
            self._work = [group.create_task(one) for one in work]

    def stop(self) -> None:
        for task in self._watches:
            task.cancel()

    async def _end_if_lost(self, witness: Witness) -> None:
        self._result.error = await witness.until_lost()
        for session in self._sessions:
            session.settings = replace(session.settings, timeout_s=_HURRIED_S)
            session.side._has_leftovers = True
        for task in self._work:
            task.cancel()


async def _run_and_observe(scenario: Scenario, session: Session, result: Result) -> None:
    """The last request shows the pods that the scenario has not read itself, such as those of kubectl."""
    await run_steps(scenario, session, result)
    if scenario.folder:
        for crash in await crashes.of(session):
            result.crashes.setdefault(crash, []).append(session.side.label)
    if session.side.label == "tested" and not session._pod_nodes.issuperset(session.nodes):
        failures = list(session.failures)
        with suppress(Unmet):
            await session.send("GET", session.path("Pod"))
        session.failures[:] = failures


async def _note_restarts(witness: Witness, planned: Collection[str], result: Result) -> None:
    try:
        result.restarts += await witness.restarts(planned)
    except CannotRun as error:
        result.error = error


def _judge(sessions: Sequence[Session], result: Result, number: int) -> None:
    tested = sessions[0]
    result.pod_nodes = tested._pod_nodes & {node.name for node in tested.side.nodes}
    if result.restarts:  # whatever else differs may only follow from them
        result.problems[:] = result.restarts
        return
    for session in sessions:
        result.problems += [f"{session.side.label} cluster: {failure}" for failure in session.failures]
    if len(sessions) == 2 and not result.skipped:
        reference = sessions[1]
        compare_sessions(tested, reference, result)
        result.reference = Recording(number, reference.observations, reference.optional)
        has_only_failures = len(result.problems) == 2 * len(tested.failures) > 0
        result.failed_alike = has_only_failures and tested.failures == reference.failures


async def uninterrupted(work: Awaitable[object]) -> None:
    """Completes `work` even if the caller is cancelled meanwhile. A further cancellation aborts it."""
    task = asyncio.ensure_future(work)
    try:
        await asyncio.shield(task)
    except asyncio.CancelledError:
        caller = asyncio.current_task()
        if caller is not None and caller.cancelling() > 1:
            task.cancel()
        await task
        raise


async def _await_memory(session: Session) -> None:
    """A node reports the memory pressure of the previous scenario until its next status update."""
    usable = {node.name for node in session.side.schedulable}

    async def under_pressure() -> list[str]:
        return [
            name_of(node)
            for node in await session.items("Node")
            if is_true(node, "MemoryPressure")
            or any(taint["key"].endswith("/memory-pressure") for taint in spec_of(node).get("taints") or ())
        ]

    if usable:
        await session.until("memory pressure on the nodes to clear", under_pressure, usable.isdisjoint)


async def _await_release(session: Session, failure: type[BaseException] | None, *_: object) -> None:
    """Every node must have survived the scenario, and must release the memory of its deleted pods.

    It is skipped after a `failure` earlier in the cleanup, which its own timeout would hide.
    """
    if failure:
        return
    for node in session.side.schedulable:
        await session.until(
            f"node {node.name} to respond and to release the scenario's pods",
            partial(_pods_left, session, node.name),
            lambda left: left == [],
        )
    await _delete_saved_states(session)


async def _delete_saved_states(session: Session) -> None:
    """A node would keep the state of the scenario's deleted workloads for a day."""
    usable = {node.name for node in session.side.schedulable}
    for node in await session.items("Node"):
        for path in paths_on(node) if name_of(node) in usable else ():
            if path.startswith(session.namespace):
                await saved_states.delete(session.side.client, name_of(node), Workload(path))


async def _pods_left(session: Session, node: str) -> list[str] | str:
    response = await session.send("GET", session.path("Node", node, "proxy/capacity"))
    if response.code != 200:
        return str(response)
    return [name for name in response.body["pods"] if name.startswith(f"{session.namespace}/")]


async def run_steps(scenario: Scenario, session: Session, result: Result) -> None:
    """Runs the scenario on one cluster, without its cleanup."""
    session.compares_headers = scenario.folder is None  # a user's scenario chooses its own
    try:
        session.folder.mkdir(parents=True)
        session.cleanup.push_async_exit(partial(_await_release, session))
        await uninterrupted(session.create("Namespace", session.namespace))
        await _await_memory(session)
        await scenario.steps(session)
    except Skipped as reason:
        result.skipped = str(reason)
    except CannotRun as error:
        result.error = CannotRun(_described(error, scenario))
    except (Exception, SystemExit) as error:  # also a response of an unexpected shape, or a broken stream
        session.failures.append(_described(error, scenario))


def _described(error: BaseException, scenario: Scenario) -> str:
    """With the file and line for any error in a user's scenario, and for an unforeseen one in ours."""
    foreseen = isinstance(error, CannotRun | Unmet | ApiError)
    if place := scenario.folder and own.place_of(error, scenario.folder):
        return f"{place}: {error if foreseen else own.described(error)}"
    if foreseen:
        return str(error)
    frames = traceback.extract_tb(error.__traceback__)
    frame = next((f for f in reversed(frames) if Path(f.filename).parent.name == "scenarios"), frames[-1])
    return f"{error!r} at {Path(frame.filename).name}:{frame.lineno}: {frame.line}"


async def _clean_up(scenario: Scenario, session: Session) -> None:
    try:
        await session.cleanup.aclose()
    except Exception as error:
        session.failures.append(f"cleanup of {session.namespace}: {_described(error, scenario)}")
        session.side._has_leftovers = True
    except asyncio.CancelledError:
        session.side._has_leftovers = True
        raise
    if session.side._record is not None and not session.side._has_leftovers:
        session.side._record.undo.clear()
        with suppress(Unmet):  # the next change saves it
            await session._save_record()


def compare_sessions(tested: Session, reference: Session, result: Result) -> None:
    """Adds the differences between their observations to `result`."""
    pairs = list(zip(tested.side.nodes, reference.side.nodes, strict=False))
    nodes = {ours.name: theirs.name for ours, theirs in pairs}
    tests_firmware = any(ours.is_firmware and not theirs.is_firmware for ours, theirs in pairs)
    against_firmware = any(theirs.is_firmware and not ours.is_firmware for ours, theirs in pairs)
    ended_early = bool(result.problems)
    for step in tested.observations | reference.observations:
        may_lack = ended_early or step in tested.optional or step in reference.optional
        if may_lack and not (step in tested.observations and step in reference.observations):
            continue
        result.compared += 1
        for found in differences(
            step, tested.observations.get(step), reference.observations.get(step), nodes
        ):
            mirrored = replace(found, tested=found.reference, reference=found.tested)
            views = [found] * tests_firmware + [mirrored] * against_firmware
            if reason := next(filter(None, (accepted_reason(result.name, view) for view in views)), ""):
                result.accepted.add(reason)
            else:
                result.problems.append(str(found))


async def check_usable(side: Side, settings: Settings) -> None:
    """Raises CannotRun if the cluster does not respond, or if this user may not create namespaces."""
    try:
        namespace = manifest("Namespace", settings.run)
        await Session(side, settings, "").call("POST", "/api/v1/namespaces?dryRun=All", namespace)
    except Unmet as error:
        raise CannotRun(f"cannot use the {side.label} cluster: {error}") from None


async def remove_modules(side: Side, settings: Settings) -> None:
    """Deletes the Modules of this run. Raises CannotRun."""
    try:
        for name in sorted(side.modules):
            await Session(side, settings, "").delete("Module", name)
    except Unmet as error:
        raise CannotRun(
            f"objects named {settings.run}-* remain in the {side.label} cluster: {error}"
        ) from None
