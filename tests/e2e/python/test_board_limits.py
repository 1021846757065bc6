"""How `deploy`, `test` and the check without a cluster report the limits of a real board."""

import json
import subprocess
from contextlib import closing

import pytest
import wasmtime

from kube32.console.errors import UserError
from kube32.deploy import workflow
from kube32.deploy.fit import board as fit_board
from kube32.deploy.plan import Options
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from tests.conftest import BIN, SimCluster
from tests.e2e.python.cluster import pod_of, write
from tests.e2e.python.near_limits import Case, Site
from tests.e2e.support import cardputer
from tests.patience import PATIENCE_S
from tests.support.checking import run, texts

GROWS = '(func (export "k32_tick") (param i32) (result i32) (drop (memory.grow (i32.const 1))) (i32.const 0))'
FILES = {"main.py": "import kube32\nopen('log.txt', 'a')"}
ECHO = """
    from kube32 import on, publish, route
    on("news")(lambda topic, payload: print("got", len(payload)))
    route("/")(lambda request: [publish("news", bytes(1100)) for _ in range(2)])
"""


def devices(count, prefix="d", **fields):
    listed = {f"{prefix}{number}": {"driver": "chip-temp"} | fields for number in range(count)}
    return {"devices.yaml": json.dumps({"devices": listed})}


def read(folder, files, **flags):
    write(folder, files)
    return project_folder.read(folder, "", PodFlags(**flags))


@pytest.mark.parametrize(
    ("board", "files", "expected"),
    [
        ("devkit", devices(20), []),
        ("devkit", devices(21), ["at most 20 pods, and would need 21"]),
        ("devkit", devices(11, memory="128Ki"), ["as a worker"]),
        ("cardputer-adv", devices(9), ["a real cardputer runs at most 8 pods"]),
        ("native", devices(21), []),
        ("cardputer", devices(1, driver="switch", pins={"pin": 4}), ["devices.yaml:1: d0: GPIO 4"]),
        ("devkit", {"main.py": "from kube32 import screen\nscreen.clear()"}, ["display"]),
        ("generic-s3-4mb", FILES, ["has no storage"]),
        ("devkit", FILES, []),
        ("cardputer", FILES, []),
    ],
)
def test_a_project_is_checked_without_a_cluster(tmp_path, board, files, expected):
    found = texts(fit_board.check(read(tmp_path / "app", files), board).problems)
    assert len(found) == len(expected) and all(map(str.__contains__, found, expected)), found


def test_a_worker_has_more_memory_and_fewer_pods(tmp_path):
    wanted = read(tmp_path / "app", devices(17, memory="32Ki"))
    (problem,) = texts(fit_board.check(wanted, "devkit", is_worker=True).problems)
    assert "a real devkit runs at most 16 pods" in problem
    with pytest.raises(UserError, match='unknown board "attic"'):
        fit_board.check(wanted, "attic")


def test_a_module_is_checked_too(tmp_path):
    file = tmp_path / "large.wasm"
    parts = f'(memory 2) (table 1025 funcref) {GROWS} (data "{"x" * (256 << 10)}")'
    file.write_bytes(wasmtime.wat2wasm(f"(module {parts})"))
    wanted = project_folder.read(file, "", PodFlags())
    size, table, memory = texts(fit_board.check(wanted, "cardputer").problems)
    assert "at most 262144 bytes" in size and "1024 elements" in table and "--memory 128Ki" in memory
    assert fit_board.check(wanted, "devkit").problems == []


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("sim"), control_plane_kind="simulator")) as cluster:
        cluster.control_plane("control", "--hardware", "cardputer")
        yield Site(cluster, "control")


def test_a_simulated_board_refuses_what_does_not_fit_beside_other_projects(site, tmp_path):
    cli = site.cluster.cli
    first, second = write(tmp_path / "first", devices(5, "a")), write(tmp_path / "second", devices(4, "b"))
    assert "warning" not in cli("deploy", first, code=None)
    for options in ((), ("--plan",)):
        refusal = cli("deploy", second, *options, code=1)
        assert "a real cardputer runs at most 8 pods, and would need 9" in refusal
    assert len(site.listed("pods")) == 5
    site.remove("first")


def test_python_gets_the_lower_memory_of_the_real_board(site, tmp_path):
    wanted = read(tmp_path / "tight", {"main.py": ECHO} | devices(2, memory="32Ki"))

    def deployed():
        problems = []
        chosen = Options(warn_of_limit=problems.append)
        site.run(lambda cluster: workflow.run(cluster, wanted, chosen, quiet=True))
        pod = pod_of(site.cluster, "tight")
        return pod["spec"]["containers"][0]["resources"]["limits"]["memory"], problems, pod["metadata"]["uid"]

    lowered = deployed()
    assert lowered[:2] == ("48Ki", []) and deployed() == lowered
    site.remove("tight")


def test_check_fails_for_what_deploy_refuses_and_warns_of_what_may_work(tmp_path):
    pins = (4, 5, 6, 7, 10, 11, 12, 13, 14, 15)
    lights = {f"l{pin}": {"driver": "light", "pins": {"pin": pin}} for pin in pins}
    folder = write(tmp_path / "lights", {"devices.yaml": json.dumps({"devices": lights})})
    done = run("check", folder, "--board", "devkit")
    assert done.exit_code == 1 and "error: a real devkit control plane has 8 PWM outputs" in done.stdout
    done = run("check", write(tmp_path / "files", FILES), "--board", "generic-s3-4mb")
    assert done.exit_code == 0 and "warning: deployment/files uses files" in done.stdout


def test_growth_without_a_memory_limit_is_refused(site, tmp_path):
    # It traps unless the growth is refused.
    tick = "(if (i32.ne (memory.grow (i32.const 1)) (i32.const -1)) (then unreachable)) (i32.const 0)"
    wat = f'(module (memory 1) (func (export "k32_tick") (param i32) (result i32) {tick}))'
    site.cluster.deploy_wat(tmp_path, "grows", wat, "--tick=50ms")
    path = "/api/v1/namespaces/default/pods/grows"
    log = site.cluster.until("it has logged", lambda: site.cluster.http("GET", f"{path}/log")[2].decode())
    assert "without a memory limit at most 64Ki, and this one needs 128Ki" in log
    assert site.cluster.get("pod", "grows")["status"]["containerStatuses"][0]["restartCount"] == 0
    site.cluster.http("DELETE", path)
    site.cluster.until("it has ended", lambda: not site.listed("pods"))


@pytest.mark.tier("nightly")
def test_both_kinds_of_node_name_the_size_of_a_refused_message(own_cluster):
    own_cluster.control_plane()
    own_cluster.worker("small", "--profile", "board")
    cardputer.provision(own_cluster, "tiny")
    cardputer.boot(own_cluster, "tiny", "--hardware", "cardputer", keeps=True)
    for node in ("small", "tiny"):
        outcome = Site(own_cluster, node).trial(Case("cardputer", "message", 1100, seed=2))
        assert outcome.failure.startswith("[false]")
        assert outcome.warnings == [
            "[LIMIT] a message of 1100 bytes was not published: this node's limit is 1024 bytes"
        ]


def run_test(folder, files, *options):
    command = [BIN / "kube32-cli", "test", write(folder, files), f"--timeout={PATIENCE_S}", *options]
    done = subprocess.run(command, capture_output=True, text=True)
    print(done.stdout, done.stderr)
    return done.returncode, done.stdout


ECHO_TEST = {"main.py": ECHO, "test.yaml": "hardware: cardputer\nsteps: [request: /]"}


def test_a_test_counts_each_exceeded_limit_once(tmp_path):
    code, printed = run_test(
        tmp_path / "echo", ECHO_TEST | {"test.yaml": f"strict: false\n{ECHO_TEST['test.yaml']}"}
    )
    assert printed.count("publishes messages of at most 1024 bytes, and one on 'news' has 1100") == 1
    assert code == 0 and printed.endswith(" 0 failed, 0 skipped, 1 warning\n")


@pytest.mark.tier("nightly")
def test_a_test_fails_at_the_limits_of_the_boards_role(tmp_path):
    code, printed = run_test(tmp_path / "echo", ECHO_TEST)
    assert code == 1 and "FAILED test.yaml:2 request" in printed
    large, steps = devices(9, memory="128Ki"), "steps: [sleep: 1ms]"
    code, printed = run_test(tmp_path / "large", large | {"test.yaml": steps})
    assert code == 1 and "a real devkit control plane lacks" in printed
    assert run_test(tmp_path / "large", large | {"test.yaml": f"worker: true\n{steps}"})[0] == 0
