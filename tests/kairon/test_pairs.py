"""Pairs of overlapping operations on a guest that writes numbered records. `make kairon-pairs` runs every pair.

The seed chooses CI's selection, the campaign's order within each pair, and the delay between the two.
"""

import itertools
import os
import random
import time

import pytest

from tests.kairon.daemons import answers
from tests.kairon.pairs import OPERATIONS, Trial, shell
from tests.kairon.system import ADDRESSES, System
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

SEED = int(os.environ.get("KAIRON_PAIRS_SEED", "1"))
IS_CAMPAIGN = bool(os.environ.get("KAIRON_ALL_PAIRS"))
# Only the campaign may assume that the computer is not overloaded.
STATUS_S = 30 if IS_CAMPAIGN else PATIENCE_S
_ENDED = object()


def needs_local_disk(pair):
    """Only a local disk can hold a saved state, and only a PVC has snapshots."""
    return "saved_state" in pair and not {"snapshot", "restore"} & set(pair)


def selection():
    pairs = list(itertools.combinations_with_replacement(OPERATIONS, 2))
    if not IS_CAMPAIGN:  # these share one guest, and boot it at most twice
        fixed = [("snapshot", "migration"), ("full_disk", "halt")]
        others = [
            pair for pair in pairs if not needs_local_disk(pair) and "halt" not in pair and pair not in fixed
        ]
        pairs = fixed + random.Random(SEED).sample(others, 2)
    return sorted(pairs, key=needs_local_disk)


def start(folder, kernel, copied):
    system = System(
        folder,
        kernel,
        copied=copied,
        small=tuple(ADDRESSES),
        small_size="512m",
        agent_options=("--cpu", "16"),
    )
    try:
        system.start()
        claims = folder / "claims"
        system.cluster.run("mount", "-t", "tmpfs", "-o", "size=192m", "none", str(claims), code=None)
        if not claims.is_mount():
            pytest.skip("mounting a small file system requires root")
        system.start_storage()
        system.boot("--guest-agent", resources={"maxCpu": "16", "maxMemory": "1Gi"})
    except BaseException:
        system.close()
        raise
    return system


@pytest.fixture(scope="module")
def systems():
    """A system that has passed its last test is used again."""
    kept = []
    yield kept
    for system in kept:
        system.close()


@pytest.fixture
def take(systems, kernel, tmp_path_factory):
    taken = []

    def take(copied):
        if systems and systems[0].copied != copied:
            systems.pop().close()
        taken.append(systems.pop() if systems else start(tmp_path_factory.mktemp("p"), kernel, copied))
        return taken[0]

    yield take
    for system in taken:
        if system not in systems:
            system.close()


@pytest.mark.parametrize("pair", selection(), ids="+".join)
def test_two_operations_lose_no_record_and_leave_a_true_status(take, systems, pair):
    dice = random.Random(f"{SEED} {pair}")
    names, delay_s = dice.sample(pair, 2) if IS_CAMPAIGN else pair, dice.choice([0, 0.1, 0.3, 0.6, 1, 2])
    system = take(needs_local_disk(pair))
    trial = Trial(system, STATUS_S)
    try:
        trial.begin(names)
        running, due = [getattr(trial, names[0])()], time.monotonic() + delay_s

        def step():
            running[:] = [one for one in running if next(one, _ENDED) is not _ENDED]
            if not trial.overlapped and time.monotonic() >= due:
                running.append(getattr(trial, names[1])())
                next(running[-1], None)
                trial.overlapped = True
            return trial.overlapped and not running

        poll("both operations end", step)
        trial.verify(names)
    finally:
        print(f"seed {SEED}: {names[0]}, and {delay_s} s later {names[1]}", *trial.log, sep="\n  ")
        trial.close()
    systems.append(system)


@pytest.mark.tier("nightly")
def test_hardware_that_was_plugged_after_a_save_is_there_after_the_restore(take):
    system = take(True)
    count = "cd /sys/devices/system; ls -d cpu/cpu[0-9]* memory/memory[0-9]* | wc -l"
    before = int(shell(system, count))
    vcpus = system.ask("GET", "Machine", "web")["status"]["appliedVCPUs"] + 1
    system.ctl("state", "save", "web", "small")
    system.ask("PATCH", "Machine", "web", {"spec": {"resources": {"cpu": str(vcpus), "memory": "256Mi"}}})
    poll("a CPU and a memory block", lambda: int(shell(system, count)) == before + 2)
    system.ctl("state", "restore", "web", "small")
    poll("both again", lambda: int(shell(system, count)) == before + 2)


@pytest.mark.tier("nightly")
def test_a_guest_that_cannot_write_is_reported_stalled_and_then_forced_off(take):
    system = take(False)
    trial = Trial(system, STATUS_S)
    with trial.stack:
        trial.begin([])
        full = trial.full_disk()
        trial.stack.callback(full.close)
        poll("the stall", lambda: next(full) or "disk is full" in system.ctl("get", "machines"))
        said = system.ctl("halt", "web", "--wait", str(PATIENCE_S), code=None)
        assert "forced off" in said and "disk is full" in said
        full.close()
        system.ctl("start", "web")
        answers(system.here.address, system.port)
        trial.ledger.verify()
