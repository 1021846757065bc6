"""A verdict rests on evidence from the board: where pods ran, which boards were absent, and whether they survived."""

import asyncio
import json
import signal
import time
from xml.etree import ElementTree

import pytest

from kube32.conformance import pods, report, suite
from kube32.conformance.errors import CannotRun, Skipped
from kube32.conformance.scenario import Scenario
from kube32.conformance.scenarios import _directories, files
from tests.conftest import ROOT
from tests.e2e.support.chip import Chip
from tests.patience import PATIENCE_S

CRASH = "LoadProhibited; build ab01020304050607; backtrace 0x42000002 0x42000001"
CARDPUTER = ("--profile", "board", "--hardware", "cardputer")
pytestmark = pytest.mark.tier("slow")


@pytest.fixture
def cluster(own_cluster):
    own_cluster.long_leases = False  # a board that is off must be declared lost
    own_cluster.control_plane("desk")
    own_cluster.board("tiny", *CARDPUTER, keeps=True)
    return own_cluster


async def run(cluster, monkeypatch, *steps, **options):
    scenarios = [Scenario(f"node/{one.__name__}", one, on_node=True) for one in steps]
    monkeypatch.setattr(suite, "all_scenarios", lambda: scenarios)
    results = []
    await suite.run(suite.Options(cluster.kubeconfig, **{"timeout_s": PATIENCE_S, **options}), results)
    return results


def test_a_node_scenario_runs_on_one_node_of_each_board_and_the_report_says_where(cluster, tmp_path):
    cluster.board("twin", *CARDPUTER)
    cluster.board("wide", "--profile", "board-psram", "--hardware", "devkit")
    only = ("--only=node/request-pod", "--only=store/versions")
    output = cluster.cli("conformance", "--strict", *only, f"--junit={tmp_path / 'report.xml'}")
    assert "board cardputer, built for native" in output
    assert "Pods ran on it in 1 scenario: node/request-pod\n" in output
    assert "Pods ran on it in 1 scenario: node/request-pod@wide\n" in output
    assert (
        "Node twin runs the firmware, but was not tested: it has the same board and build as tiny" in output
    )
    assert "compared with itself" not in output
    root = ElementTree.parse(tmp_path / "report.xml")
    places = {
        case.get("name"): [one.get("value") for one in case.iterfind(".//property[@name='pods-ran']")]
        for case in root.iter("testcase")
    }
    assert places == {"node/request-pod": ["tiny"], "node/request-pod@wide": ["wide"], "store/versions": []}
    assert root.find(".//property[@name='pods-ran.tiny']").get("value") == "node/request-pod"
    assert "same board" in root.find(".//property[@name='untested.twin']").get("value")


def cordon(cluster):
    cluster.kubectl("cordon", "tiny")


def fill(cluster):
    counter = str(ROOT / "examples/counter/counter.wasm")
    free = json.loads(cluster.http("GET", "/api/v1/nodes/tiny/proxy/capacity")[2])["freeBytes"]
    for number in range(free // (70 << 10)):
        cluster.cli("deploy", counter, "--name", f"own-{number}", "--node", "tiny", "--memory", "64Ki")


def turn_off(cluster):
    """The Node stays Ready until its Lease expires."""
    cluster.processes["tiny"].stop(signal.SIGKILL)


@pytest.mark.parametrize(
    ("make_absent", "reason"),
    [
        (cordon, "it is cordoned"),
        (fill, "it is full"),
        pytest.param(turn_off, "it is not Ready", marks=pytest.mark.tier("nightly")),
    ],
)
def test_an_absent_board_is_named_and_fails_the_run(cluster, tmp_path, make_absent, reason):
    make_absent(cluster)
    command = ("conformance", "--only=node/request-pod", f"--junit={tmp_path / 'report.xml'}")
    output = cluster.cli(*command, code=1)
    assert f"Node tiny runs the firmware, but was not tested: {reason}" in output
    assert "Tested node tiny" not in output and "the simulator was only compared with itself" in output
    assert "node tiny could not take part" in output
    (failure,) = ElementTree.parse(tmp_path / "report.xml").iter("failure")
    assert "tiny" in failure.text and reason in failure.text
    assert "could not take part" not in cluster.cli(*command, "--node=desk")


async def test_a_crash_fails_the_scenario_in_which_it_happened(own_cluster, tmp_path, monkeypatch):
    chip = Chip(tmp_path / "chip")
    monkeypatch.setenv("KUBE32_CHIP", str(chip.file))
    own_cluster.control_plane("desk")
    board = own_cluster.board("tiny", *CARDPUTER, keeps=True)

    def crash():
        board.stop(signal.SIGKILL)
        chip.crash()
        (board.folder / "settings").mkdir(exist_ok=True)
        (board.folder / "settings/crash").write_text(CRASH)
        (board.folder / "settings/crash_is_new").write_text("true")
        own_cluster.board("tiny", *CARDPUTER, keeps=True)

    async def before(s):
        pass

    async def crashes(s):
        if s.side.label == "tested":
            await asyncio.to_thread(crash)

    async def after(s):
        await pods.run_pod(s, "probe")

    first, crashed, last = await run(own_cluster, monkeypatch, before, crashes, after)
    assert first.problems == last.problems == []
    assert crashed.problems == [
        "node tiny restarted unexpectedly; its reset reason is not reported",  # only a chip has one
        f"The firmware crashed: {CRASH}",
    ]
    assert report.verdict(crashed).startswith("RESTARTED")
    assert "2 matching, 0 different, 0 skipped, 1 with an unexpected restart" in report.summary(
        [first, crashed, last]
    )


@pytest.mark.tier("nightly")
async def test_a_hung_board_ends_the_run_within_one_timeout_and_the_next_run_cleans_up(cluster, monkeypatch):
    board, hung_at = cluster.processes["tiny"].popen, []

    async def hangs(s):
        await pods.run_pod(s, "probe")
        if s.side.label == "tested":
            board.send_signal(signal.SIGSTOP)
            hung_at.append(time.monotonic())
        await pods.probe(s, "probe")

    async def later(s):
        assert hung_at == []

    try:
        with pytest.raises(CannotRun, match="node tiny of the tested cluster was lost"):
            await run(cluster, monkeypatch, hangs, later, timeout_s=10)
        assert time.monotonic() - hung_at.pop() < 20
    finally:
        board.send_signal(signal.SIGCONT)
    assert [result.problems for result in await run(cluster, monkeypatch, later)] == [[]]
    assert "conformance-" not in cluster.kubectl("get", "namespaces,modules,configmaps", "-A")


async def test_a_scenario_that_the_board_lacks_something_for_runs_on_another_node(cluster, monkeypatch):
    async def needs_a_computer(s):
        if s.nodes[0] == "tiny":
            raise Skipped("no listener")
        await pods.run_pod(s, "probe")

    results = await run(cluster, monkeypatch, needs_a_computer, strict=True)
    assert [(result.problems, result.pod_nodes) for result in results] == [([], {"desk"})]
    assert "Node tiny runs the firmware, but was not tested" in report.summary(results)


async def test_an_expectation_that_both_clusters_miss_is_no_difference(cluster, monkeypatch):
    async def misses(s):
        s.expect("the answer", 41, 42)

    (result,) = await run(cluster, monkeypatch, misses)
    assert report.verdict(result).startswith("FAILED ON BOTH")


@pytest.mark.parametrize("options", [(), ("--no-flash-storage",)], ids=["flash", "none"])
async def test_the_reference_has_the_storage_of_the_board(own_cluster, monkeypatch, options):

    own_cluster.control_plane("desk")
    own_cluster.board("wide", "--profile", "board-psram", "--hardware", "devkit", *options, keeps=True)

    async def measures(s):
        node = await s.get("Node", s.nodes[0])
        s.observe("has storage", node["metadata"]["annotations"]["kube32.io/storage"])
        if options:
            return
        await s.create("PersistentVolumeClaim", "data", spec=_directories._CLAIM)
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
        pod = await files._start_with_storage(s, "agent", files._mounts(), volumes=volumes)
        ((_, space),) = await pod.run((_directories._SPACE, "/data", _directories._BYTES))
        s.observe("capacity", int.from_bytes(space[0][:8], "little"))

    (result,) = await run(own_cluster, monkeypatch, measures)
    assert result.problems == []
    expected = {"has storage": "false"} if options else {"has storage": "true", "capacity": 188416}
    assert result.reference.observations == expected
