"""What a simulated board passes without a warning works on the firmware in that board's heap, and the reverse."""

import math
import os
import re
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from unittest import mock

import pytest
import wasmtime

from kube32.boards import limits
from kube32.boards.capacity import resources
from kube32.boards.capacity.needs import in_flash
from kube32.boards.capacity.offers import offers
from kube32.deploy import planning, workflow
from kube32.deploy.fit import board as fit_board
from kube32.deploy.plan import Options
from kube32.operations import rollout
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from kube32.python import runtime
from tests.conftest import SimCluster
from tests.e2e.python.cluster import write
from tests.e2e.python.near_limits import AIMS, Case, DevkitSite, Outcome, Site, generate
from tests.e2e.support import cardputer
from tests.e2e.support.devkit import Devkit

CASES = int(os.environ.get("KUBE32_LIMIT_CASES", "0"))
SEED = int(os.environ.get("KUBE32_LIMIT_SEED", "1"))
# These have no fixed limit: the same project fits or fails depending on the heap's fragmentation. The warning
# starts at what a full board holds, and a new, empty one holds less than these multiples of that.
FRAGMENTED = {("cardputer", "secret"): 2.5, ("cardputer", "scratch"): 2.5, ("cardputer", "variable"): 3.5}
TICKS = '(memory 1) (func (export "k32_tick") (param i32) (result i32) (i32.const 0))'
REFUSALS = {
    "pods": r"at most \d+ pods",
    "memory": r"lacks \d+ bytes",
    "drivers": r"lacks \d+ bytes|at most \d+ pods",
    "dimmers": r"PWM outputs are in use|_analog.py.*\sOSError: 16",
    "frequencies": '"ok": ?false',
    "meters": '"ok": ?false',
    "senders": '"ok": ?false|RMT channels, and would need',
    "ports": "NodePort",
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
            firmware = DevkitSite(devkit)
        else:
            cardputer.provision(simulated, "tiny")
            cardputer.boot(simulated, "tiny", "--hardware", board, keeps=True)
            firmware = Site(simulated, "tiny")
        yield board, Site(simulated, "control"), firmware


def forced_trial(site, case):
    """Deploys what the capacity model refuses, so that the firmware's own limit shows."""
    with mock.patch.object(planning, "_check_boards", mock.AsyncMock()):
        return site.trial(case)


def disagreement(case, simulated, firmware):
    outcome = simulated.trial(case)
    lowered = [line for line in outcome.warnings if "of memory instead" in line]
    planned = [line for line in outcome.warnings if "warning:" in line and line not in lowered]
    found = fit_board.check(simulated.read(case), case.board)
    exceeded = [line for line in outcome.warnings if line.startswith("[LIMIT]")]
    if exceeded and outcome.failure:  # at run time, after a deploy that has succeeded
        if not re.search(REFUSALS["burst" if case.limit == "message" else case.limit], outcome.failure):
            return f"it fails with {outcome.failure!r}, which is not the firmware's refusal"
        outcome = replace(outcome, failure="")
    if bool(found.refused) != bool(outcome.failure):
        return f"deploy refuses {outcome.failure!r}, but the check without a cluster {found.refused}"
    if outcome.failure:
        outcome = replace(outcome, warnings=[outcome.failure])
    elif bool(found.problems) != bool(planned):
        return f"deploy warns of {planned}, but the check without a cluster of {found.problems}"
    if not outcome.warnings:
        failure = firmware.trial(case).failure
        print(f"{case}: no warning; firmware: {failure or 'works'}")
        return failure and f"it has no warning, but fails on the firmware: {failure}"
    if outcome.warnings == lowered:
        return lowering_disagreement(outcome, firmware.trial(case))
    spare = FRAGMENTED.get((case.board, case.limit), 1.1)
    with mock.patch.object(rollout, "_MEMORY_S", 3):  # no other pod is about to free memory
        larger = forced_trial(firmware, replace(case, amount=math.ceil(case.amount * spare)))
    print(f"{case}: {outcome.warnings[0]}; firmware, with more: {larger.failure!r:.150}")
    if re.search(REFUSALS[case.limit], larger.failure):
        return ""
    return f"{outcome.warnings}, but a larger project does not reach that limit on the firmware: {larger}"


def lowering_disagreement(simulated, firmware):
    """A project that fits only with lower limits gets those that the simulated board names, and works with them."""
    pattern = r"(\w+)/(d\d+)?\S* gets (\w+) of memory instead"
    named, given = (re.findall(pattern, "\n".join(each.warnings)) for each in (simulated, firmware))
    print(f"lowered to {named}; firmware: {firmware.failure or 'works'}")
    if (
        not firmware.failure
        and named
        and sorted(named) == sorted(given)
        and len(firmware.warnings) == len(given)
    ):
        return ""
    return f"the simulated board names the limits {named}, but the firmware has {firmware}"


def disagreements(cases, *sites):
    return [f"{case}: {found}" for case in cases if (found := disagreement(case, *sites))]


def test_memory_and_messages(sites):
    board, *both = sites
    cases = [case for case in generate(board, 8, SEED) if case.limit in ("memory", "message")]
    assert len(cases) == 4 and disagreements(cases, *both) == []


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("sites", ["devkit"], indirect=True)
@pytest.mark.parametrize(
    ("limit", "resource"),
    [
        ("pods", resources.PODS),
        ("dimmers", resources.PWM_OUTPUTS),
        ("frequencies", resources.PWM_TIMERS),
        ("meters", resources.PULSE_COUNTERS),
        ("senders", resources.RMT_CHANNELS),
        ("ports", resources.NODE_PORTS),
        ("topics", resources.TOPICS),
    ],
)
def test_the_firmware_has_the_amount_of_the_model(sites, tmp_path, limit, resource):
    board, simulated, firmware = sites
    amount = offers(limits.named(board, is_worker=False))[resource]
    full, excess = Case(board, limit, amount, SEED), Case(board, limit, amount + 1, SEED)
    assert fit_board.check(simulated.read(full), board).problems == []
    assert firmware.trial(full) == Outcome("", [])
    assert re.search(REFUSALS[limit], forced_trial(firmware, excess).failure)

    folder = write(
        tmp_path / "excess",
        excess.files()[0] | {"test.yaml": "hardware: devkit\nsteps: [sleep: 1ms]"},
    )
    of_model = rf"\b{amount}\b.* would need {amount + 1}|{amount + 1} topics"
    of_deploy = REFUSALS[limit] if limit in ("ports", "topics") else of_model  # the API server refuses these
    assert re.search(of_model, simulated.cluster.cli("check", folder, code=1))
    assert re.search(of_model, simulated.cluster.cli("test", folder, code=1))
    assert re.search(of_deploy, firmware.cluster.cli("deploy", folder, code=1))
    assert not firmware.listed("pods")


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("sites", ["devkit"], indirect=True)
def test_a_board_debounces_a_button_for_each_of_its_pods(sites):
    board, simulated, firmware = sites
    found = offers(limits.named(board, is_worker=False))
    assert found[resources.DEBOUNCED_INPUTS] >= found[resources.PODS]
    case = Case(board, "buttons", 9, SEED)
    assert fit_board.check(simulated.read(case), board).problems == []
    assert firmware.trial(case) == Outcome("", [])


@pytest.mark.tier("nightly")
def test_deploy_warns_when_the_firmware_could_not_save_the_pods(tmp_path):
    folder = Path(write(tmp_path / "app", {"main.py": "import kube32\nkube32.route('/')(lambda request: 1)"}))
    node = "/api/v1/nodes/control/proxy"
    with closing(Devkit(tmp_path)) as devkit:
        site = DevkitSite(devkit)

        def outcome(kib):
            """The warnings, and the status of an update. The node checks its flash before the image."""
            wanted, warnings = project_folder.read(folder, "", PodFlags(memory=f"{kib}Ki")), []
            options = Options(warn_of_limit=warnings.append)
            site.run(lambda cluster: workflow.run(cluster, wanted, options, quiet=True))
            return warnings, devkit.http("PUT", f"{node}/firmware?sha256={'0' * 64}", b"no image")[0]

        assert outcome(640) == ([], 400)
        free = devkit.world.json("GET", f"{node}/capacity")["flashFreeBytes"]
        offered = offers(limits.named("devkit", is_worker=False))[resources.FLASH]
        expected = offered - in_flash(len(runtime.runtime().data), "runtime").amount
        assert free == pytest.approx(expected, rel=0.02)

        padding = "x" * ((free - (700 << 10)) // 2)
        for name in ("first", "second"):
            devkit.world.push(
                name, bytes(wasmtime.wat2wasm(f'(module (@custom "{name}" "{padding}") {TICKS})'))
            )
        assert outcome(640) == ([], 400)
        (warning,), status = outcome(704)
        assert status == 507 and "deployment/app (720Ki)" in warning.message

        # The runtime stays installed, so a later project needs no flash for a second copy.
        site.remove("app")
        assert outcome(640) == ([], 400)


@pytest.mark.tier("nightly")
@pytest.mark.timeout(900 + 30 * CASES)
def test_every_limit(sites):
    board, *both = sites
    assert disagreements(generate(board, CASES or 2 * len(AIMS[board]), SEED + 1), *both) == []
