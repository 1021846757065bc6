"""The invariants of invariants.py and changes.py, at the pins of the shipped modules, on generated rules and histories.

KUBE32_RULES_CASES and KUBE32_RULES_SEED select the cases.
"""

import os
import random
from collections import Counter

import pytest
from tests.unit.rules import cases, sequence_cases, world
from tests.unit.rules.changes import Auditor
from tests.unit.rules.invariants import ViolationError
from tests.unit.rules.rig import DEVICES, compiled, device

from kube32.contract.devices import driver_module
from kube32.rules import objects

CASES, SEED = (
    int(os.environ.get(f"KUBE32_RULES_{name}", value)) for name, value in (("CASES", 1000), ("SEED", 1))
)
HISTORIES_PER_FILE = 10
PULSED = [*DEVICES, device("fan", "switch", **{"max-on-s": cases.PULSE_S})]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    return world.build(tmp_path_factory.mktemp("world"))


def program_for(rig, text):
    if not rig.is_python:
        return compiled(text, PULSED if rig.has_pulse else DEVICES)
    fan = device("fan", "own", **({"zone.max-on-s": cases.PULSE_S} if rig.has_pulse else {}))
    return compiled(text.replace("fan.on", "fan").replace("fan", "fan.zone"), [*DEVICES, fan])


def violations(rig, count):
    """The number of violations of each invariant, a report of each one's first, and that of each checked situation."""
    found, reports, checks = Counter(), {}, Counter()
    for file in range(count // HISTORIES_PER_FILE):
        dice = random.Random(SEED * 1_000_000 + file)
        rig.has_pulse, rig.has_two_boards = file % 4 == 1, dice.random() < 0.5
        rig.restores = not rig.is_python and file % 3 == 0
        versions = cases.versions(dice, rig.has_pulse)
        rig.load([program_for(rig, text) for *_, text in versions])
        for _ in range(HISTORIES_PER_FILE):
            steps, has_clock, observer = (
                cases.history(dice),
                dice.random() < 0.7,
                Auditor(versions, checks, has_pulse=rig.has_pulse, restores=rig.restores),
            )
            samples = rig.play(steps, has_clock)
            try:
                observer.watch(steps, samples, rig.records)
            except ViolationError as error:
                found[error.invariant] += 1
                rig.play(steps[: observer.at + 1], has_clock, with_log=True)
                lines = [f"{error}, at {observer.now} s of file {file}; clock: {has_clock}"]
                lines.append(
                    f"two boards: {rig.has_two_boards}, restore: {rig.restores}, pulse: {rig.has_pulse}"
                )
                lines += [text for *_, text in versions[:2]] + [
                    str([*map(tuple, steps[: observer.at + 1])]),
                    rig.log,
                ]
                lines += [str(each) for each in rig.records if each.step >= observer.at - 1]
                reports[error.invariant] = min(
                    "\n".join(lines), reports.get(error.invariant, "\n".join(lines)), key=len
                )
            checks["holds"] += observer.checks
    return found, reports, checks


@pytest.mark.tier("slow")
def test_the_invariants_hold_at_the_pins(node):
    rig = world.World(node, objects.module(), driver_module("switch"), driver_module("light"))
    found, reports, checks = violations(rig, CASES)
    assert not found, "\n\n".join([str(found), *reports.values()])
    assert checks["holds"] > 3 * CASES
    assert len(checks) == 7 and min(checks.values()) > CASES // 1000, checks


@pytest.mark.tier("slow")
@pytest.mark.parametrize("has_python", [False, True])
def test_skipped_ticks_change_no_history(node, has_python):
    switch = None if has_python else driver_module("switch")
    rig = world.World(node, objects.module(), switch, driver_module("light"))
    ticks = Counter()
    for file in range(CASES // (200 if has_python else 10)):
        dice = random.Random(SEED * 1_000_000 + file)
        rig.has_pulse, rig.has_two_boards = file % 4 == 1, dice.random() < 0.5
        versions = cases.versions(dice, rig.has_pulse)
        rig.load([program_for(rig, text) for *_, text in versions])
        for _ in range(3):
            steps, has_clock, seen = cases.history(dice), dice.random() < 0.7, {}
            for skips in (False, True):
                rig.play(steps, has_clock, with_log=True, skips_ticks=skips)
                seen[skips] = rig.log.splitlines(), rig.records
                ticks[skips] += rig.ticks
            assert seen[True] == seen[False], (file, versions[0][-1], steps)
    assert ticks[True] < ticks[False] * (1 if has_python else 0.4)


@pytest.mark.tier("slow")
def test_they_hold_for_python_outputs_whose_sensors_fail(node):
    rig = world.World(node, objects.module(), None, driver_module("light"))
    count = min(CASES // 8, 5000)  # each start of a Python pod grows its memory by a page
    found, reports, checks = violations(rig, count)
    assert not found, "\n\n".join([str(found), *reports.values()])
    assert checks["holds"] > 2 * count


@pytest.mark.tier("slow")
@pytest.mark.parametrize("drivers", ["built-in", "python"])
def test_sequences_stop_and_their_followers_do_not_drop_out(node, drivers):
    switch = driver_module("switch") if drivers == "built-in" else None
    rig = world.World(node, objects.module(), switch, driver_module("light"))
    count, seen = CASES // 2 if switch else min(CASES // 20, 2000), Counter()
    for number in range(count // HISTORIES_PER_FILE):
        dice = random.Random(SEED * 1_000_000 + number)
        file, rig.has_two_boards = sequence_cases.file(dice), number % 2
        rig.load([program_for(rig, text) for text in file.texts])
        for _ in range(HISTORIES_PER_FILE):
            steps, events_first = sequence_cases.history(dice), dice.random() < 0.5
            samples = rig.play(steps, dice.random() < 0.7, with_log=True, events_first=events_first)
            try:
                sequence_cases.Expected(file, seen).watch(steps, samples)
            except ViolationError as error:
                pytest.fail(f"{error}, in file {number}\n{file.texts[0]}\n{steps}{rig.log}")
    assert min(seen["handovers"], seen["stops"]) > count // 2
