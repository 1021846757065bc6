"""kube32-cli conformance as a user runs it: verdicts, reports, and what it leaves behind."""

import asyncio
import json
import os
import signal
from contextlib import nullcontext
from functools import partial
from xml.etree import ElementTree

import pytest

from kube32 import __version__
from kube32.conformance import suite
from kube32.conformance.scenario import Scenario
from tests import warm
from tests.conformance.support import inventory, listed
from tests.conftest import BIN, ROOT, SimCluster, own_port
from tests.patience import PATIENCE_S


@pytest.fixture(scope="module")
def tested(tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("tested"))
    try:
        cluster.control_plane("control", "--profile", "board-psram", "--enable-flash")
        cluster.worker("tiny", "--profile", "board")
        cluster.cli("push", str(ROOT / "examples/counter/counter.wasm"), "--name", "probe")
        yield cluster
    finally:
        cluster.close()


@pytest.fixture(scope="module")
def smaller(tmp_path_factory):
    """One node, with another name and a lower limit for request bodies."""
    cluster = SimCluster(tmp_path_factory.mktemp("smaller"))
    try:
        cluster.control_plane("other", "--profile", "board")
        yield cluster
    finally:
        cluster.close()


def test_a_node_is_alike_to_its_own_reference_and_the_cluster_is_left_as_it_was(tested, tmp_path):
    before, report = inventory(tested), tmp_path / "report.xml"
    output = tested.cli(
        "conformance", "--node=tiny", "--only=request-pod", "--only=*/keeps-*", f"--junit={report}"
    )
    assert output.count("tiny (simulator, board)") == 2
    assert "[1/2] migration/keeps-state ... ok" in output
    assert "2 matching, 0 different, 0 skipped" in output
    suites = ElementTree.parse(report).getroot()
    assert [(suite.get("name"), suite.get("failures")) for suite in suites] == [
        ("migration", "0"),
        ("node", "0"),
    ]
    assert inventory(tested) == before


def test_every_selected_scenario_that_does_not_run_is_counted_with_its_reason(tested, tmp_path):
    only = [f"--only={name}" for name in ("store/versions", "signals", "full-store", "custom-resources")]
    selected = len(tested.cli("conformance", "--list", *only).splitlines())
    output = tested.cli("conformance", "--strict", *only, f"--junit={tmp_path / 'report.xml'}")
    assert f"1 matching, 0 different, {selected - 1} skipped" in output
    report = ElementTree.parse(tmp_path / "report.xml").getroot()
    assert (report.get("tests"), report.get("skipped")) == (str(selected), str(selected - 1))
    reasons = " ".join(one.get("message") for one in report.iter("skipped"))
    for reason in ("needs a simulated board", "needs --disruptive", "board-psram does not serve"):
        assert reason in output and reason in reasons
    software = f"simulator v{__version__}"
    assert f"Tested node control: {software}" in output and "Tested node tiny" not in output
    assert "the simulator was only compared with itself" in output
    assert {area.find("properties/property[@name='node.tiny']").get("value") for area in report} == {software}


def test_a_planted_difference_is_found_although_both_clusters_meet_the_expectations(
    tested, smaller, tmp_path
):
    report = tmp_path / "report.xml"
    only = ("--only=invalid-http", "--only=request-pod")
    output = tested.cli("conformance", f"--against={smaller.kubeconfig}", *only, f"--junit={report}", code=1)
    assert "1 matching, 1 different" in output and "expected" not in output
    (failure,) = ElementTree.parse(report).iter("failure")
    for text in (output, failure.text):
        assert "large body: .body.message" in text and "131072" in text and "98304" in text
        assert tested.access[2] not in text


def test_a_missing_node_is_a_skip_and_with_strict_a_failure(tested, smaller):
    command = ("conformance", f"--against={smaller.kubeconfig}", "--only=rollback")
    assert "skipped: needs 2 schedulable nodes; the reference cluster has 1" in tested.cli(*command)
    assert "skipped with --strict" in tested.cli(*command, "--strict", code=1)


async def test_without_mosquitto_the_mqtt_scenarios_are_skipped_even_with_strict(smaller, monkeypatch):
    monkeypatch.setattr("kube32.conformance.mqtt_site.find_mosquitto", lambda: None)
    results = []
    await suite.run(
        suite.Options(smaller.kubeconfig, only=["mqtt/tls"], strict=True, disruptive=True), results
    )
    assert [(result.skipped, result.problems) for result in results] == [("mosquitto is not installed", [])]


async def test_with_strict_a_scenario_that_the_reference_cannot_run_is_a_failure(smaller, monkeypatch):
    async def steps(session):
        session.observe("step", session.side.label)

    lonely = Scenario("api/lonely", steps, only_if=lambda side: side.label == "tested")
    monkeypatch.setattr(suite, "all_scenarios", lambda: [lonely])
    results = []
    await suite.run(suite.Options(smaller.kubeconfig, strict=True), results)
    assert [result.problems for result in results] == [
        ["not compared, which fails with --strict: the reference cluster cannot run this scenario"]
    ]


async def test_clusters_share_the_scenarios_and_each_runs_one_at_a_time(tested, smaller, monkeypatch):
    running, together = set(), asyncio.Event()

    async def steps(session):
        assert session.side.identity not in running
        running.add(session.side.identity)
        if len(running) == 4:
            together.set()
        await asyncio.wait_for(together.wait(), PATIENCE_S)
        running.remove(session.side.identity)

    monkeypatch.setattr(suite, "all_scenarios", lambda: [Scenario(f"api/{name}", steps) for name in "abcde"])
    clusters = [partial(nullcontext, suite.Cluster(one.kubeconfig)) for one in (tested, smaller)]
    results = []
    await suite.run(suite.Options(clusters=clusters), results)
    assert sorted((one.name, one.problems) for one in results) == [(f"api/{name}", []) for name in "abcde"]


async def test_the_reference_has_the_pins_of_a_custom_board(own_cluster, tmp_path, monkeypatch, capsys):
    async def steps(session):
        node = await session.get("Node", "attic")
        session.observe("pins", node["metadata"]["annotations"].get("kube32.io/hardware"))

    (tmp_path / "boards").mkdir()
    (tmp_path / "boards/attic.yaml").write_text(
        "extends: devkit\nhardware: {pins: {free: [8, 9, 15, 17, 18]}}\n"
    )
    monkeypatch.setenv("KUBE32_BOARDS", str(tmp_path / "boards"))
    own_cluster.control_plane("attic", "--hardware", "attic")
    monkeypatch.setattr(suite, "all_scenarios", lambda: [Scenario("api/pins", steps)])
    results = []
    await suite.run(suite.Options(own_cluster.kubeconfig), results)
    assert results[0].problems == [] and "15" in results[0].reference.observations["pins"]
    monkeypatch.delenv("KUBE32_BOARDS")
    await suite.run(suite.Options(own_cluster.kubeconfig), results)
    assert results[1].problems and "Set KUBE32_BOARDS" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--only=nothing"], '--only "nothing" matches no scenario'),
        (["--only=full-store"], "need --disruptive"),
        (["--only=join-token-rotation", "--disruptive"], "need --rotate-join-token"),
        (["--only=custom-resources"], "applies to this cluster's profile"),
        (["--node=absent"], "nodes are control, tiny"),
        (["--against={folder}/absent"], "No such file"),
        (["--against={folder}/control/kubeconfig"], "is the tested cluster itself"),
        (["--against={folder}/control/worker.kubeconfig"], "forbidden"),
        (["--junit={folder}/absent/report.xml"], "No such file"),
        (["--only=power-loss", "--power-cycle=exit 3", "--against={other}"], "command exited with status 3"),
    ],
)
def test_a_run_without_a_verdict_exits_with_2(tested, smaller, arguments, message):
    words = [word.format(folder=tested.folder, other=smaller.kubeconfig) for word in arguments]
    output = tested.cli("conformance", *words, code=2)
    assert message in output and "Traceback" not in output


def test_an_unreachable_cluster_is_an_error_in_the_report(tested, tmp_path):
    kubeconfig, report = tmp_path / "kubeconfig", tmp_path / "report.xml"
    kubeconfig.write_text(tested.kubeconfig.read_text().replace(f":{tested.access[1]}", f":{own_port()}"))
    assert "refused" in tested.cli(f"--kubeconfig={kubeconfig}", "conformance", f"--junit={report}", code=2)
    assert ElementTree.parse(report).getroot().get("errors") == "1"


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupted_drain_is_undone(tested, tmp_path, number):
    before, log, temporary = inventory(tested), tmp_path / "log", tmp_path / "tmp"
    temporary.mkdir()
    command = [str(BIN / "kube32-cli"), "conformance", "--disruptive", "--only=disruption-budget"]
    process = warm.Process(
        command, {**tested.environment, "TMPDIR": str(temporary)}, ROOT, (os.devnull, log, log)
    )
    tested.until(
        "a cordon", lambda: any(n["spec"].get("unschedulable") for n in listed(tested, "/api/v1/nodes"))
    )
    assert list(temporary.glob("kube32-conformance-*"))
    os.killpg(process.pid, number)
    assert process.wait(PATIENCE_S) == 128 + number, log.read_text()
    assert "Traceback" not in log.read_text()
    assert inventory(tested) == before
    assert not list(temporary.glob("kube32-conformance-*"))


def test_the_fixture_gives_kubectl_only_its_own_cluster(smaller, own_cluster):
    assert smaller.kubectl("get", "nodes", "-o", "name") == "node/other\n"
    with pytest.raises(AssertionError, match="without a kubeconfig"):
        own_cluster.kubectl("version", "--client")


def test_cluster_limits_are_optional_and_keep_what_is_stored(own_cluster):
    def add_node(name):
        return own_cluster.http("POST", "/api/v1/nodes", json.dumps({"metadata": {"name": name}}).encode())

    options = ("--listen", f"127.0.0.1:{own_port()}", "--profile", "board-psram", "--enable-flash")
    unlimited = own_cluster.start("control", *options)
    assert [add_node(name)[0] for name in "abcde"] == [201] * 5
    unlimited.stop()
    own_cluster.start("control", *options, "--cluster-limits", "2Mi")
    code, _, body = add_node("f")
    assert code == 403 and b"at most 5 nodes" in body
    assert len(listed(own_cluster, "/api/v1/nodes")) == 6
