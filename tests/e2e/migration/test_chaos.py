"""Pods keep their state while processes die and hang, connections break and users delete things, in any step of a move.

`make chaos N=1000` makes as many moves, a hundred with each seed; `make chaos SEED=7` repeats one; with BOARD=1 one of
the nodes has the firmware of the boards (docs/internals/testing.md#campaigns).
"""

import os
from itertools import count
from pathlib import Path

import pytest

from tests.conftest import SimCluster
from tests.e2e.chaos import unequal
from tests.e2e.chaos.judge import Answer, Loss, complaints
from tests.e2e.chaos.plan import rounds
from tests.e2e.chaos.play import Play
from tests.e2e.support.parties import Parties

MOVES = int(os.environ.get("KUBE32_CHAOS_MOVES", "48"))
SEED = int(os.environ.get("KUBE32_CHAOS_SEED", "1"))
MOVES_OF_A_SEED = 100
OPERATIONS = int(os.environ.get("KUBE32_CHAOS_MOVES", "15"))
PODS = tuple(f"pod-{number}" for number in range(12))


@pytest.mark.parametrize("seed", range(SEED, SEED + max(1, MOVES // MOVES_OF_A_SEED)))
def test_what_clients_see_of_pods_that_move_while_everything_breaks(tmp_path: Path, seed: int) -> None:
    parties = Parties(SimCluster(tmp_path), options=("--profile", "sim"), linked=True)
    play = Play(parties, PODS, seed)
    try:
        parties.start()
        play.begin()
        for number, one in zip(count(), rounds(seed, len(PODS), len(parties.nodes)), strict=False):
            if number * len(PODS) >= min(MOVES, MOVES_OF_A_SEED):
                break
            play.play(one)
        found = play.end()
        assert not found, "\n".join(found)
        assert play.ends["Completed"]
    finally:
        print(f"make chaos SEED={seed}", *play.story, play.summary(), sep="\n")
        play.end()
        parties.close()


@pytest.mark.tier("nightly")
@pytest.mark.simulator_only("the checkpoints of all pods must fit the snapshot pool and survive a restart")
@pytest.mark.parametrize("seed", range(SEED, SEED + max(1, OPERATIONS // MOVES_OF_A_SEED)))
def test_pods_near_the_limits_of_unequal_nodes_never_lose_their_state(tmp_path: Path, seed: int) -> None:
    parties = Parties(SimCluster(tmp_path), tuple(unequal.NODES), sizes=unequal.NODES, boards=unequal.BOARDS)
    play = unequal.UnequalPlay(parties, tuple(unequal.PODS), seed)
    try:
        parties.start()
        play.begin()
        while play.operations < min(OPERATIONS, MOVES_OF_A_SEED):
            play.step()
        found = play.end()
        assert not found, "\n".join(found)
        assert all(len({a.life for a in client.answers}) == 1 for client in play.clients.values())
        assert play.ends["Completed"] > play.ends["drains"] + play.ends["kills"]
    finally:
        print(f"make chaos SEED={seed}", *play.story, play.summary(), sep="\n")
        play.end()
        parties.close()


def answer(second: float, life: int, number: int, unknown: int = 0) -> Answer:
    """One that took no time."""
    return Answer(second, second, life, number, unknown=unknown)


TWICE = [answer(12, 7, 1), answer(14, 7, 9, unknown=7), answer(16, 7, 2), answer(23, 7, 3), answer(24, 7, 4)]
# The pod was saved after it had gone back, and before anybody had an answer of it.
SILENT = [answer(12, 7, 1), answer(14, 7, 9, unknown=7), answer(23, 7, 2), answer(24, 7, 3)]


@pytest.mark.parametrize(
    ("answers", "complaint"),
    [
        ([answer(1, 7, 1), answer(2, 7, 2), answer(3, 7, 4, unknown=1)], ""),
        ([answer(1, 7, 1), answer(2, 7, 2), answer(3, 7, 2)], "went back or served twice"),
        ([answer(1, 7, 5, unknown=9), answer(2, 7, 4)], "went back or served twice"),
        ([answer(1, 7, 1), answer(2, 7, 3)], "counted what nobody asked"),
        ([answer(1, 7, 1), answer(2, 8, 1)], "lost its state without a cause"),
        ([answer(4, 7, 1), answer(6, 8, 1)], ""),
        ([answer(4, 7, 1), answer(6, 8, 1), answer(7, 7, 2)], "two copies serve"),
        ([answer(14, 7, 1), answer(16, 8, 1)], "lost its state without a cause"),
        ([answer(12, 7, 1), answer(13, 7, 2), answer(14, 7, 3), answer(16, 7, 2)], ""),
        (
            [answer(12, 7, 1), answer(13, 7, 2), answer(14, 7, 3), answer(16, 7, 1)],
            "went back or served twice",
        ),
        # It went back at 15, and again at 25.
        ([*TWICE, answer(26, 7, 3)], ""),
        ([*TWICE, answer(26, 7, 2)], "went back or served twice"),
        ([*SILENT, answer(26, 7, 2)], ""),
        ([*SILENT, answer(26, 7, 1)], "went back or served twice"),
    ],
)
def test_the_judge_finds_what_no_client_must_see(answers: list[Answer], complaint: str) -> None:
    losses = [
        Loss(5, 5, "the node was killed"),
        Loss(15, 15, "the node was killed", saved_s=12.5),
        Loss(25, 25, "the node was killed", saved_s=22.5),
    ]
    found = list(complaints(answers, losses))
    assert [words.partition(":")[0] for words in found] == ([complaint] if complaint else [])
