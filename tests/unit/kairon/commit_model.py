"""The commit of a live migration in all orders of steps, deaths, and lost, late and doubled messages.

Each rule of `steps` is one thing that can happen next: to the source (S), the target (T) or a message, or by a person.
The names of phases are those of node/departures.py, peer/journal.py and kinds/phases.yaml.
"""

from collections import deque
from collections.abc import Iterator
from typing import NamedTuple


class State(NamedTuple):
    """`sent` and `answers` are messages that may arrive at any time, any number of times."""

    phase: str = "Running"  # of the MachineMigration
    source: str = "Started"  # S's journal; "" once the guest is given
    source_guest: str = "running"  # then sent, dead
    asking: bool = False  # S waits for the answer to its commit
    target: str = "Prepared"  # T's journal
    target_guest: str = "receiving"  # then loaded, running, dead
    has_run: bool = False  # the guest has run at T: S's memory of it is old
    sent: frozenset[str] = frozenset()
    answers: frozenset[str] = frozenset()
    old_memory_runs: bool = False


# What happens when a rule of the protocol is left out.
SHORTCUTS = {
    "no Released": "the source's agent resumes a guest that should run, while the target may take it",
    "force without an answer": "a forced end does not wait for the target",
    "memory after a run": "the source continues from its memory though the guest has run elsewhere",
}


def steps(now: State, shortcut: str = "") -> Iterator[tuple[str, State]]:
    """What can happen next, and what is then."""
    yield from _transfer(now)
    yield from _commit(now)
    yield from _target(now)
    yield from _person(now, shortcut)
    yield from _back(now, shortcut)


def _transfer(now: State) -> Iterator[tuple[str, State]]:
    if now.phase != "Running" or now.source != "Started":
        return
    if now.source_guest == "running" and now.target_guest == "receiving" and now.target == "Prepared":
        yield "all is sent, and T has it", now._replace(source_guest="sent", target_guest="loaded")
        yield "all is sent, and T does not have it", now._replace(source_guest="sent")
        yield "the transfer breaks", now._replace(phase="Failed")
    if now.source_guest in ("sent", "dead"):
        if now.target_guest == "loaded" and now.target == "Prepared":
            yield "S: Released", now._replace(source="Released")
        yield "T does not have it, or cancelled", now._replace(phase="Failed")


def _commit(now: State) -> Iterator[tuple[str, State]]:
    if now.phase != "Running" or now.source != "Released":
        return
    if not now.asking:
        yield "S asks for the commit", now._replace(asking=True, sent=now.sent | {"commit"})
        return
    if "committed" in now.answers:
        yield "S hears yes", now._replace(phase="Cutover", asking=False)
    if "refused" in now.answers:
        yield "S hears no", now._replace(phase="NeedsRecovery", asking=False)
    yield "S hears nothing", now._replace(phase="NeedsRecovery", asking=False)
    yield "S's agent dies", now._replace(asking=False)


def _target(now: State) -> Iterator[tuple[str, State]]:
    refused = now.answers | {"refused"}
    if "commit" in now.sent:
        if now.target == "Prepared" and now.target_guest == "loaded":
            yield "T: Committing", now._replace(target="Committing")
        elif now.target in ("Prepared", "Aborted"):
            yield "T refuses", now._replace(answers=refused)
        elif now.target == "Committed":
            yield "T has committed already", now._replace(answers=now.answers | {"committed"})
    if now.target == "Committing":
        if now.target_guest == "loaded":
            yield "T's guest runs", now._replace(target_guest="running", has_run=True)
            yield "T's guest does not start", now._replace(answers=refused)
        if now.target_guest == "running":
            answers = now.answers | {"committed"}
            yield "T: Committed", now._replace(target="Committed", answers=answers)
    if now.target == "Prepared":
        yield "T has heard nothing for long", now._replace(target="Aborted", target_guest="dead")
    if now.target_guest != "dead":
        yield "T's QEMU dies", now._replace(target_guest="dead")
    if now.source_guest != "dead" and now.source:
        yield "S's QEMU dies", now._replace(source_guest="dead")


def _person(now: State, shortcut: str) -> Iterator[tuple[str, State]]:
    if now.phase != "NeedsRecovery":
        return
    aborted = now._replace(phase="Failed", source="Started", target="Aborted", target_guest="dead")
    if now.target == "Committed" and now.target_guest == "running":
        yield "ConfirmDestinationCommitted", now._replace(phase="Cutover")
    if now.target in ("Prepared", "Aborted") or (now.target == "Committing" and now.target_guest == "loaded"):
        yield "ConfirmDestinationNotCommitted, and T has aborted", aborted
    yield "ForceAbort, and T has aborted", aborted
    if shortcut == "force without an answer":
        yield "ForceAbort, and T says nothing", now._replace(phase="Failed", source="Started")


def _back(now: State, shortcut: str) -> Iterator[tuple[str, State]]:
    if now.phase == "Failed" and now.source == "Started":
        if now.target == "Prepared":
            yield "T forgets the guest", now._replace(target="Aborted", target_guest="dead")
        if now.source_guest == "sent" and (not now.has_run or shortcut == "memory after a run"):
            yield "S continues from memory", now._replace(source_guest="running", old_memory_runs=now.has_run)
        elif now.source_guest != "running":
            yield "S starts from the disk", now._replace(source_guest="running")
    if shortcut == "no Released" and now.source_guest == "sent" and now.phase in ("Running", "NeedsRecovery"):
        yield "S resumes what should run", now._replace(source_guest="running")
    if now.phase == "Cutover":
        yield "S removes its copy", now._replace(source="", source_guest="dead")


def is_wrong(state: State) -> bool:
    """Two guests run, or one whose memory is older than its disk."""
    return state.old_memory_runs or (state.source_guest == "running" and state.target_guest == "running")


def explore(shortcut: str = "") -> tuple[dict[State, list[State]], list[str]]:
    """All states with what follows each, and the steps to the first wrong one, if there is any."""
    before: dict[State, tuple[State, str] | None] = {State(): None}
    after: dict[State, list[State]] = {}
    waiting = deque([State()])
    while waiting:
        now = waiting.popleft()
        if is_wrong(now):
            return after, _way_to(now, before)
        following = list(steps(now, shortcut))
        after[now] = [state for _, state in following]
        for name, state in following:
            if state not in before:
                before[state] = now, name
                waiting.append(state)
    return after, []


def _way_to(state: State, before: dict[State, tuple[State, str] | None]) -> list[str]:
    way: list[str] = []
    while (step := before[state]) is not None:
        state, name = step
        way.insert(0, name)
    return way


def stuck(after: dict[State, list[State]]) -> list[State]:
    """States in which nobody runs, no phase says so, and from which nothing leads out."""
    good = {
        state
        for state in after
        if "running" in (state.source_guest, state.target_guest)
        or state.phase in ("Cutover", "NeedsRecovery")
    }
    while more := {state for state in after if state not in good and good & set(after[state])}:
        good |= more
    return [state for state in after if state not in good]
