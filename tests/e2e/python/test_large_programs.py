"""A program can be as large as its node can hold."""

import random
import re
import signal
from contextlib import closing
from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.deploy.fit import board as fit_board
from kube32.project import delivery
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from kube32.project.python import programs
from kube32.python import program
from kube32.python.heap import limits as heap_limits
from kube32.python.packing import archive
from tests.conftest import SimCluster
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support import cardputer
from tests.e2e.support.devkit import Devkit, devkit_program
from tests.support.checking import texts
from tests.unit.python.large_program import WIDGET_BYTES, large_project
from tests.unit.python.project_rig import App

LARGE = (96 << 10) // WIDGET_BYTES
LACKS_MEMORY = r"node tiny lacks \d+ bytes of memory"
CARDPUTER_LIMIT = re.compile(
    r"has \d+Ki of compiled Python code, and a real cardputer can load about (\d+)Ki"
)


def read(folder):
    return project_folder.read(Path(folder), "", PodFlags())


def with_unused_data(folder, size):
    """A small program that takes about so many bytes when it is packed."""
    data = random.Random(size).randbytes(size * 3 // 4)
    return write(folder, {"main.py": "def unused():\n    import data", "data.py": f"DATA = {data!r}"})


@pytest.mark.parametrize(("widgets", "modules"), [(LARGE, 1), (LARGE, 8), (LARGE, 40), (4 * LARGE, 2)])
def test_it_runs_in_the_lowest_limit_that_deploy_chooses(tmp_path, widgets, modules):
    wanted = read(large_project(tmp_path / "app", widgets, modules))
    script = wanted.program.script
    assert script.program.code_bytes >= 96 << 10
    app = App(wanted, tmp_path / "node", memory=script.lowest_limit).run(100)
    assert app.json("GET /") == {"widgets": widgets, "restores": 0, "version": 0}, app.log


@pytest.mark.parametrize("size", [0xFFFE, 0xFFFF, 0x10000, 2 * 0xFFFF])
def test_modules_after_one_that_fills_a_size_field_are_found(tmp_path, size):
    wanted = read(write(tmp_path / "app", {"main.py": "print('found')"}))
    modules = wanted.program.script.program.modules | {"large.py": random.Random(1).randbytes(size)}
    packed = archive.program(dict(sorted(modules.items())))
    assert archive.names_in(packed) == ["large.mpy", "main.mpy"]
    assert App(wanted, tmp_path / "node", code=packed).log[-1] == "found"


def test_only_a_large_program_gets_a_shorter_history(tmp_path):
    def history(size):
        spec = read(with_unused_data(tmp_path / "app", size)).program.main["spec"]
        return spec.get("revisionHistoryLimit")

    assert [history(kib << 10) for kib in (23, 25, 128, 400)] == [None, 10, 2, 0]


def test_check_states_a_limit_that_the_cardputer_holds(tmp_path):
    folder = large_project(tmp_path / "app", LARGE)
    with closing(SimCluster(tmp_path)) as cluster:
        assert re.search(
            r"Python code +9\dKi +\d{3}Ki", cluster.cli("check", folder, "--board", "devkit", code=None)
        )
        findings = cluster.cli("check", folder, "--board", "cardputer", code=1)
        assert "error: deployment/app has" in findings
        stated = CARDPUTER_LIMIT.search(findings)
        widgets = LARGE * (int(stated[1]) - 2 << 10) // program.read(Path(folder, "main.py")).code_bytes

        cluster.control_plane()
        cardputer.provision(cluster, "tiny")
        cardputer.boot(cluster, "tiny", "--hardware", "cardputer", keeps=True)
        assert re.search(LACKS_MEMORY, cluster.cli("deploy", folder, "--node", "tiny", code=1))
        assert not cluster.get("deployments,modules")["items"]

        cluster.cli("deploy", large_project(tmp_path / "app", widgets), "--node", "tiny")
        assert ask(cluster, "app")["widgets"] == widgets > LARGE * 0.4

        before = cluster.get("deployment", "app")["spec"]
        too_large = cluster.cli("deploy", large_project(tmp_path / "app", LARGE), "--node", "tiny", code=1)
        assert re.search(LACKS_MEMORY, too_large)
        assert cluster.get("deployment", "app")["spec"] == before


def test_the_stated_limit_is_where_the_warning_starts(tmp_path):
    whole = program.read(Path(large_project(tmp_path / "app", LARGE), "main.py"))
    widgets = LARGE * heap_limits.most_code_bytes(whole, 128 << 10) // whole.code_bytes
    fitting, larger = (read(large_project(tmp_path / f"app{n}", n)) for n in (widgets - 5, widgets + 5))
    assert fit_board.check(fitting, "cardputer").problems == []
    assert any(map(CARDPUTER_LIMIT.search, texts(fit_board.check(larger, "cardputer").problems)))


def test_a_program_that_a_small_board_cannot_store_is_refused(tmp_path):
    folder = Path(with_unused_data(tmp_path / "app", 300 << 10))
    wanted = project_folder.read(folder, "", PodFlags(memory="64Ki", node="card"))
    refusal = r"takes \d+ bytes, compiled and packed .* stores at most 262144"
    (problem,) = texts(fit_board.check(wanted, "cardputer").problems)
    assert re.search(refusal, problem)
    assert "0 errors" in SimCluster(tmp_path).cli("check", str(folder))

    card = {"metadata": {"name": "card"}, "status": {"allocatable": {"memory": "128Ki"}}}
    with pytest.raises(UserError, match=f"nothing was changed: app {refusal}"):
        delivery.wrap(wanted.program.main, [card])


@pytest.fixture(params=["firmware", "simulator"])
def devkit(request, tmp_path):
    """A devkit as the control plane. `power_on` starts it again."""
    with closing(Devkit(tmp_path)) as cluster:

        def power_on():
            if request.param == "firmware":
                return cluster.boot("--hardware", "devkit", "--psram", str(2 << 20), program=devkit_program())
            limits = ("--hardware", "devkit", "--profile", "board-psram", "--cluster-limits", "2Mi")
            return cluster.start(
                "control", "--listen", f"127.0.0.1:{cluster.port}", *limits, "--memory", "1030Ki", keeps=True
            )

        cluster.power_on = power_on
        yield cluster


@pytest.mark.parametrize("edits", [1, pytest.param(30, marks=pytest.mark.tier("nightly"))])
def test_edits_a_power_cut_and_migrations_on_a_devkit(devkit, tmp_path, edits):
    def runs(version, restores=0):
        expected = {"widgets": LARGE, "restores": restores, "version": version}
        devkit.until(f"version {version} runs", lambda: ask(devkit, "app") == expected)

    board = devkit.power_on()
    for version in range(edits + 1):
        folder = large_project(tmp_path / "app", LARGE, version=version, font_bytes=64 << 10)
        devkit.cli("deploy", folder, "--strict")
        runs(version)
    assert len(programs.program_of(read(folder).program.main)) > limits_for("board-psram").api_body_bytes
    devkit.kubectl("rollout", "undo", "deployment/app")
    devkit.kubectl("rollout", "status", "deployment/app")
    runs(edits - 1)

    board.stop(signal.SIGKILL)
    devkit.power_on()
    runs(edits - 1)

    devkit.worker("laptop")
    for restores, target in enumerate(("laptop", "control"), 1):
        devkit.world.moved(pod_of(devkit, "app")["metadata"]["name"], target)
        assert pod_of(devkit, "app")["spec"]["nodeName"] == target
        runs(edits - 1, restores)
