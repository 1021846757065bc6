"""What a simulated board passes without a warning works on the firmware in that board's heap, and the reverse."""

import math
import os
import re
from contextlib import closing
from dataclasses import replace
from unittest import mock

import pytest

from kube32.cli import rollout
from kube32.cli.projects import _board_fit
from tests.conftest import SimCluster
from tests.e2e.support import cardputer
from tests.e2e.support.devkit import Devkit, devkit_program
from tests.python.near_limits import AIMS, Site, generate

CASES = int(os.environ.get("KUBE32_LIMIT_CASES", "0"))
SEED = int(os.environ.get("KUBE32_LIMIT_SEED", "1"))
# These have no fixed limit: the same project fits or fails depending on the heap's fragmentation. The warning
# starts at what a full board holds, and a new, empty one holds less than these multiples of that.
FRAGMENTED = {("cardputer", "secret"): 2.5, ("cardputer", "scratch"): 2.5, ("cardputer", "variable"): 3.5}
REFUSALS = {
    "pods": r"at most \d+ pods",
    "memory": r"lacks \d+ bytes",
    "drivers": r"lacks \d+ bytes",
    "message": "was not published",
    "burst": r"^\[false\]",
    "secret": 'secret ".*": ',
    "variable": r"pod \S+: the (Pod object|node)",
    "topics": "event-topics",
} | dict.fromkeys(("scratch", "files", "stored"), r"OSError: .*28")


@pytest.fixture(scope="module", params=AIMS)
def sites(request, tmp_path_factory):
    """The board's name, its simulation, and its firmware. A devkit is its own control plane."""
    board = request.param
    simulated = SimCluster(tmp_path_factory.mktemp("sim"), control_plane_kind="simulator")
    devkit = Devkit(tmp_path_factory.mktemp("devkit"))
    with closing(simulated), closing(devkit):
        simulated.control_plane("control", "--hardware", board)
        if board == "devkit":
            devkit.boot("--hardware", board, "--psram", str(2 << 20), program=devkit_program())
            firmware = Site(devkit, "control")
        else:
            cardputer.provision(simulated, "tiny")
            cardputer.boot(simulated, "tiny", "--hardware", board, keeps=True)
            firmware = Site(simulated, "tiny")
        yield board, Site(simulated, "control"), firmware


def disagreement(case, simulated, firmware):
    outcome = simulated.trial(case)
    if outcome.failure:
        return f"the simulated board must accept it: {outcome.failure}"
    planned = [line for line in outcome.warnings if "warning:" in line and "add --strict" not in line]
    if bool(found := _board_fit.check(simulated.read(case), case.board).problems) != bool(planned):
        return f"deploy warns of {planned}, but the check without a cluster of {found}"
    if not outcome.warnings:
        failure = firmware.trial(case).failure
        print(f"{case}: no warning; firmware: {failure or 'works'}")
        return failure and f"it has no warning, but fails on the firmware: {failure}"
    spare = FRAGMENTED.get((case.board, case.limit), 1.1)
    with mock.patch.object(rollout, "_MEMORY_S", 3):  # no other pod is about to free memory
        larger = firmware.trial(replace(case, amount=math.ceil(case.amount * spare)))
    print(f"{case}: {outcome.warnings[0]}; firmware, with more: {larger.failure!r:.150}")
    if re.search(REFUSALS[case.limit], larger.failure):
        return ""
    return f"{outcome.warnings}, but a larger project does not reach that limit on the firmware: {larger}"


def disagreements(cases, *sites):
    return [f"{case}: {found}" for case in cases if (found := disagreement(case, *sites))]


def test_memory_and_messages(sites):
    board, *both = sites
    cases = [case for case in generate(board, 8, SEED) if case.limit in ("memory", "message")]
    assert len(cases) == 4 and disagreements(cases, *both) == []


@pytest.mark.nightly
@pytest.mark.timeout(900 + 30 * CASES)
def test_every_limit(sites):
    board, *both = sites
    assert disagreements(generate(board, CASES or 2 * len(AIMS[board]), SEED + 1), *both) == []
