"""Each part of the system dies at each of its promises in a migration of a real guest. Never two copies run, the guest
forgets nothing, nothing is left over, and the migration tells the truth.
"""

import signal
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.kairon.daemons import answers, certified
from tests.kairon.judge import Judge
from tests.kairon.system import SMALL, Node, System
from tests.support.waiting import poll

pytestmark = pytest.mark.tier("nightly")

# In Mbit/s: a guest needs half a minute, so that there is time for whatever happens meanwhile.
SLOWLY = {"bandwidthMbps": 8}


class SharedSystem:
    """Keeps one system with a booted guest for many tests, because a boot takes long."""

    def __init__(self, make: Callable[[], System]) -> None:
        self._make = make
        self._system: System | None = None

    def get(self) -> System:
        if self._system is None:
            self._system = self._make()
            try:
                self._system.start().boot()
            except BaseException:
                self.close()
                raise
        return self._system

    def close(self) -> None:
        system, self._system = self._system, None
        if system is not None:
            system.close()


@pytest.fixture(scope="module", params=["shared", "copied"])
def shared_system(
    request: pytest.FixtureRequest, kernel: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[SharedSystem]:
    copied = request.param == "copied"
    with closing(SharedSystem(lambda: System(tmp_path_factory.mktemp("d"), kernel, copied=copied))) as shared:
        yield shared


@pytest.fixture
def system(request: pytest.FixtureRequest, shared_system: SharedSystem) -> Iterator[System]:
    """A running guest. A test that fails may leave it in any state, so the next test gets a new one."""
    failures = request.session.testsfailed
    yield shared_system.get()
    if request.session.testsfailed > failures:
        shared_system.close()


@contextmanager
def judged(system: System, boots: bool = False) -> Iterator[Judge]:
    """Watches all of it. `boots`: the guest may start from its disk, once."""
    judge = Judge(system)
    try:
        yield judge
        poll("the guest answers", lambda: judge.told)
    finally:
        judge.end()
    judge.give_verdict(boots)


def deaths(who: str, *names: str) -> list[Any]:
    """Just before and just after each of these is written."""
    moments = [f"{when} {name}" for name in names for when in ("before", "after")]
    return [(who, moment) for moment in moments]


def dies(system: System, who: str, moment: str, **spec: object) -> str:
    """Begins a migration in which somebody dies and is started again; its name."""
    program = system.program(who)
    program.wish(moment)
    move = system.migrate(**spec)
    program.stands()
    program.die()
    return move


def arrives(system: System, move: str, target: Node) -> None:
    """It is all over."""
    system.reaches(move, "Succeeded")
    system.settles(move, target)


@pytest.mark.parametrize(
    ("who", "moment"),
    [
        *deaths("source", "Started", "Runtime", "Transfer", "Released", "Given", "Forgotten"),
        *deaths("source", "MachineMigration Running", "MachineMigration Cutover"),
        *deaths("target", "Preparing", "Prepared", "Committing", "Committed"),
        *deaths("controller", "MachineMigration Starting", "given away"),
        *deaths("controller", "MachineMigration Adopting", "MachineMigration Succeeded"),
        *deaths("source runtime", "sent: active", "sent: completed"),
        *deaths("target runtime", "expected", "destination", "own"),
    ],
)
def test_a_machine_arrives_although_somebody_dies(system: System, who: str, moment: str) -> None:
    with judged(system):
        target = system.there
        arrives(system, dies(system, who, moment), target)


@pytest.mark.parametrize(
    ("who", "moment"),
    deaths("controller", "MachineMigration Stopping", "given away", "MachineMigration Restarting"),
)
@pytest.mark.parametrize("shared_system", ["shared"], indirect=True)
def test_a_machine_that_is_off_on_its_way_arrives_as_well(system: System, who: str, moment: str) -> None:
    with judged(system, boots=True):
        target = system.there
        arrives(system, dies(system, who, moment, strategy="cold"), target)


# The way back.


def test_a_machine_stays_if_its_runtime_dies_before_anything_was_sent(system: System) -> None:
    with judged(system):
        here = system.here
        move = dies(system, "source runtime", "after source")
        system.reaches(move, "Failed")
        system.settles(move, here)


@pytest.mark.parametrize(
    ("who", "moment"),
    [
        *deaths("source", "Returning", "MachineMigration Cancelled", "Forgotten"),
        *deaths("source runtime", "own"),
        *deaths("target", "Aborted"),
    ],
)
def test_a_machine_stays_although_somebody_dies_on_the_way_back(
    system: System, who: str, moment: str
) -> None:
    with judged(system):
        here, source, program = system.here, system.program("source"), system.program(who)
        source.wish("after Transfer")
        move = system.migrate(**SLOWLY)
        source.stands()
        system.cancel(move)
        program.wish(moment)
        source.go_on()
        program.stands()
        program.die()
        system.reaches(move, "Cancelled")
        system.settles(move, here)


@pytest.mark.parametrize(
    "moment",
    ["after Started", "after Runtime", "after Transfer", "before Released"],
)
def test_a_machine_stays_when_its_move_is_cancelled(system: System, moment: str) -> None:
    with judged(system):
        here, source = system.here, system.program("source")
        source.wish(moment)
        move = system.migrate()
        source.stands()
        system.cancel(move)
        source.go_on()
        # Once all is sent and the target has it, a wish comes too late.
        status = system.reaches(move, "Cancelled", "Succeeded")
        there = next(node for node in system.nodes.values() if node is not here)
        assert (status["phase"] == "Succeeded") == (moment == "before Released")
        system.settles(move, there if status["phase"] == "Succeeded" else here)


# The guest's own processes.


def test_a_machine_starts_once_although_its_runtime_dies_before_it_has_noted_the_process(
    system: System,
) -> None:
    here, runtime = system.here, system.program("source runtime")
    system.ctl("stop", "web", "--discard-disk")
    runtime.wish("before own")
    system.ctl("start", "web", "--wait", "0")
    runtime.stands()
    (first,) = system.guests()
    runtime.die()
    answers(here.address, system.port)
    assert system.guests() == here.pids() != [first]


def test_a_guest_runs_on_when_the_one_that_waits_for_it_dies(system: System) -> None:
    with judged(system):
        here, there, source = system.here, system.there, system.program("source")
        source.wish("after Transfer")
        move = system.migrate(**SLOWLY)
        source.stands()
        there.kill_guest()
        source.go_on()
        system.reaches(move, "Failed")
        system.settles(move, here)


def test_a_guest_that_dies_while_it_is_sent_starts_from_its_disk(system: System) -> None:
    with judged(system, boots=True):
        here, source = system.here, system.program("source")
        source.wish("after Transfer")
        move = system.migrate(**SLOWLY)
        source.stands()
        here.kill_guest()
        source.go_on()
        system.reaches(move, "Failed")
        system.settles(move, here)


def test_a_guest_that_was_sent_whole_arrives_although_it_dies_here(system: System) -> None:
    with judged(system):
        here, there, source = system.here, system.there, system.program("source")
        source.wish("after Released")
        move = system.migrate()
        source.stands()
        here.kill_guest()
        source.go_on()
        arrives(system, move, there)


def test_a_guest_goes_on_here_if_it_dies_there_before_it_ran(system: System) -> None:
    with judged(system):
        here, there, source = system.here, system.there, system.program("source")
        source.wish("after Released")
        move = system.migrate()
        source.stands()
        there.kill_guest()
        source.go_on()
        system.recover(move, "ConfirmDestinationNotCommitted", "DestinationNotCommitted")
        system.reaches(move, "Failed")
        system.settles(move, here)


def test_a_guest_starts_from_its_disk_if_nobody_knows_whether_it_ran(system: System) -> None:
    with judged(system, boots=True):
        here, there, target = system.here, system.there, system.program("target")
        target.wish("after Committing")
        move = system.migrate()
        target.stands()
        there.kill_guest()
        target.go_on()
        system.recover(move, "ForceAbort", "Unknown")
        system.reaches(move, "Failed")
        system.settles(move, here)


def test_a_guest_that_dies_as_soon_as_it_has_arrived_starts_from_its_disk(system: System) -> None:
    with judged(system, boots=True):
        there, target = system.there, system.program("target")
        target.wish("after Committed")
        move = system.migrate()
        target.stands()
        there.kill_guest()
        target.go_on()
        arrives(system, move, there)


# All else that can go wrong.


def test_a_guest_moves_while_the_api_server_is_gone(system: System) -> None:
    with judged(system) as judge:
        there, source = system.there, system.program("source")
        source.wish("before Released")
        move = system.migrate()
        source.stands()
        system.kill_api()
        source.go_on()
        poll("the guest answers there", lambda: judge.told[-1][0] == there.name)
        system.start_api()
        arrives(system, move, there)


def test_a_guest_moves_while_the_api_server_is_gone_and_the_agent_there_dies(system: System) -> None:
    with judged(system) as judge:
        there, target = system.there, system.program("target")
        target.wish("after Committing")
        move = system.migrate()
        target.stands()
        system.kill_api()
        target.die()
        poll("the guest answers there", lambda: judge.told[-1][0] == there.name)
        system.start_api()
        arrives(system, move, there)


def test_a_lost_answer_to_the_commit_is_asked_for_by_a_person(system: System) -> None:
    with judged(system):
        there, target = system.there, system.program("target")
        target.wish("after Committed")
        move = system.migrate()
        target.stands()
        system.reaches(move, "NeedsRecovery")
        target.die()
        system.recover(move, "ConfirmDestinationCommitted", "DestinationCommitted")
        arrives(system, move, there)


def test_a_guest_is_sent_on_once_the_one_that_waits_for_it_does_not_hang_any_more(system: System) -> None:
    with judged(system):
        there, source = system.there, system.program("source")
        source.wish("after Transfer")
        move = system.migrate()
        source.stands()
        there.signal_guest(signal.SIGSTOP)
        source.go_on()
        time.sleep(0.5 if system.copied else 2)  # far below the 5 s in which a copied disk must connect
        there.signal_guest(signal.SIGCONT)
        arrives(system, move, there)


def test_a_guest_that_hangs_there_is_given_up(system: System) -> None:
    """That takes a minute."""
    with judged(system):
        here, there, target = system.here, system.there, system.program("target")
        target.wish("after Prepared")
        move = system.migrate()
        target.stands()
        there.signal_guest(signal.SIGSTOP)
        target.go_on()
        system.reaches(move, "Failed")
        system.settles(move, here)


def test_a_machine_that_is_deleted_on_its_way_is_gone_everywhere(system: System) -> None:
    source = system.program("source")
    source.wish("after Transfer")
    move = system.migrate()
    source.stands()
    system.ask("DELETE", "Machine", "web")
    source.go_on()
    poll("the machine is gone", lambda: system.ask("GET", "Machine", "web") is None)
    poll("its migration ends", lambda: system.status(move)["phase"] in ("Succeeded", "Failed", "Cancelled"))
    poll(
        "nothing is left",
        lambda: not any(n.pids() or n.records() or n.departures() for n in system.nodes.values()),
    )
    system.boot()


def test_a_guest_is_not_sent_to_a_node_with_a_wrong_certificate(system: System) -> None:
    here, runtime = system.here, system.program("target runtime")
    trust = certified(system.folder, (system.there.name, system.there.address))[system.there.name]
    with judged(system):
        runtime.restart(*trust)
        move = system.migrate()
        status = system.reaches(move, "Failed")
        assert "certificate" in status["message"], status
        system.settles(move, here)
    runtime.restart()


def test_a_machine_waits_for_a_node_that_has_its_kernel(system: System) -> None:
    with judged(system):
        there, runtime = system.there, system.program("target runtime")
        runtime.restart("--images", str(system.folder / "claims"))
        move = system.migrate()
        assert "vmlinuz" in system.reaches(move, "Blocked")["message"]
        runtime.restart()
        arrives(system, move, there)


def test_a_full_disk_there_keeps_no_guest_from_running(system: System) -> None:
    """Before the target has promised anything the guest stays; afterwards it arrives, unless its disk has to."""
    if not system.nodes[SMALL].root.is_mount():
        pytest.skip("only root can make a small disk")
    if system.there.name != SMALL:
        arrives(system, system.migrate(), system.there)
    here, there = system.here, system.there
    with judged(system):
        there.fill()
        move = system.migrate()
        status = system.reaches(move, "Failed")
        assert "No space left" in status["message"], status
        there.empty()
        system.settles(move, here)
    with judged(system):
        # A disk copy that has started continues without the agent, and could finish before the disk is full.
        agent = system.program("target" if system.copied else "source")
        agent.wish("after Prepared" if system.copied else "after Transfer")
        move = system.migrate()
        agent.stands()
        there.fill()
        agent.go_on()
        status = system.reaches(move, "Failed" if system.copied else "Succeeded")
        assert not system.copied or "could not be copied: No space left" in status["message"], status
        there.empty()
        system.settles(move, here if system.copied else there)
