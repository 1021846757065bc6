"""Each party of a move dies in each of its steps, and the pod goes on with its state (docs/internals/moves.md).

A step lasts as long as the party is stopped that has to take it.
"""

import signal
from collections.abc import Iterator

import pytest

from tests.conftest import SimCluster
from tests.e2e.support.parties import CONTROL, Parties
from tests.e2e.support.world import WITNESS, Seen

SOURCE, TARGET = "node-a", "node-b"


@pytest.fixture
def parties(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Parties]:
    """A control plane and three workers."""
    found = Parties(SimCluster(tmp_path_factory.mktemp("hand-over")))
    try:
        found.start()
        yield found
    finally:
        found.close()


def deployed(parties: Parties, name: str) -> None:
    """A pod on the source that was asked three times."""
    parties.world.deploy(name, WITNESS, SOURCE, module="witness")
    parties.world.ready(name)
    for _ in range(3):
        parties.world.ask(name)


def on_its_way(parties: Parties, name: str) -> str:
    """Begins a move, and pauses the target between its load of the module and its restore. Returns the move."""
    parties.pause(SOURCE)
    move = parties.begin_move(name, TARGET)
    parties.reached(move, "Saving")
    parties.pause(TARGET)
    parties.resume(SOURCE)
    parties.reached(move, "Moving")
    return move


def goes_on(parties: Parties, name: str, node: str, restored: int = 1) -> None:
    """The pod serves on that node, and remembers each request."""
    pod = parties.world.ready(name)
    assert pod["spec"]["nodeName"] == node
    # A control plane that was killed may know the node's former port, until the node reports again.
    healthz = f"/api/v1/nodes/{node}/proxy/healthz"
    parties.cluster.until(f"{node} is reached", lambda: parties.cluster.http("GET", healthz)[0] == 200)
    seen: Seen = parties.world.seen(name)
    assert (seen.requests, seen.calls) == (4, "IHHH" + "R" * restored + "H")
    parties.world.delete(name)


@pytest.mark.parametrize("victim", [SOURCE, TARGET, CONTROL])
def test_a_death_while_the_pod_is_on_its_way_costs_nothing(parties: Parties, victim: str) -> None:
    name = f"way-{victim}"
    deployed(parties, name)
    move = on_its_way(parties, name)
    parties.kill(victim)
    if victim == TARGET:
        parties.revive(TARGET)
    else:
        parties.resume(TARGET)
    if victim == CONTROL:
        parties.revive(CONTROL)
    assert parties.ended(move)["phase"] == "Completed"
    if victim == SOURCE:
        parties.revive(SOURCE)
    goes_on(parties, name, TARGET)


def test_a_control_plane_that_is_stopped_while_a_pod_is_on_its_way_costs_nothing(parties: Parties) -> None:
    deployed(parties, "stopped")
    move = on_its_way(parties, "stopped")
    parties.kill(CONTROL, signal.SIGINT)
    parties.resume(TARGET)
    parties.revive(CONTROL)
    status = parties.ended(move)
    # The shutdown waits 15 s for the migration, in which the suspended target's Lease may expire.
    if status["message"] == f"node {TARGET} is not Ready; the pod went back to {SOURCE}":
        goes_on(parties, "stopped", SOURCE, restored=0)
    else:
        assert status["phase"] == "Completed"
        goes_on(parties, "stopped", TARGET)


@pytest.mark.parametrize("victim", [TARGET, CONTROL])
def test_a_death_while_the_pod_is_frozen_costs_nothing(parties: Parties, victim: str) -> None:
    name = f"frozen-{victim}"
    deployed(parties, name)
    parties.pause(SOURCE)
    move = parties.begin_move(name, TARGET)
    parties.reached(move, "Saving")
    parties.kill(victim)
    parties.resume(SOURCE)
    parties.revive(victim)
    assert parties.ended(move)["phase"] == "Completed"
    goes_on(parties, name, TARGET)


def test_a_source_that_dies_before_it_gave_the_pod_away_starts_it_afresh(parties: Parties) -> None:
    deployed(parties, "lost")
    parties.pause(SOURCE)
    move = parties.begin_move("lost", TARGET)
    parties.reached(move, "Saving")
    parties.kill(SOURCE)
    parties.revive(SOURCE)
    assert parties.ended(move)["phase"] == "Failed"
    parties.world.ready("lost")
    assert parties.world.seen("lost").calls == "IH"
    parties.world.delete("lost")


@pytest.mark.parametrize("victim", [SOURCE, CONTROL])
def test_a_death_after_the_pod_has_started_costs_nothing(parties: Parties, victim: str) -> None:
    name = f"after-{victim}"
    deployed(parties, name)
    move = parties.begin_move(name, TARGET)
    parties.reached(move, "Completed")
    parties.kill(victim)
    parties.revive(victim)
    goes_on(parties, name, TARGET)


def test_a_target_that_stays_dead_gives_the_pod_back(parties: Parties) -> None:
    deployed(parties, "back")
    move = on_its_way(parties, "back")
    parties.kill(TARGET)
    status = parties.ended(move)
    assert status["phase"] == "Failed"
    assert status["message"] == f"node {TARGET} is not Ready; the pod went back to {SOURCE}"
    parties.revive(TARGET)
    # Its kept copy went on: nothing was restored.
    goes_on(parties, "back", SOURCE, restored=0)


def test_a_target_that_hung_and_goes_on_late_serves_nobody(parties: Parties) -> None:
    deployed(parties, "late")
    move = on_its_way(parties, "late")
    parties.world.json(
        "PATCH", f"/apis/kube32.io/v1/namespaces/default/checkpoints/{move}", {"spec": {"cancel": True}}
    )
    assert parties.ended(move)["message"] == f"cancelled; the pod went back to {SOURCE}"
    parties.resume(TARGET)
    goes_on(parties, "late", SOURCE, restored=0)
