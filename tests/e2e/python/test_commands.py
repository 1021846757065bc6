"""deploy, move, repl and dev, as a user types them, with the simulator as the control plane."""

import hashlib
import json

import pytest

from kube32.contract import NAMES
from kube32.python import runtime
from tests.conftest import SimCluster
from tests.e2e.python.cluster import ask, older_runtime, pod_of, write
from tests.e2e.support.newcomer import Newcomer

COUNTER = """
    import time
    from kube32 import route

    count = 0
    version = "first"

    @route("/")
    def index(request):
        return {"count": count, "version": version}

    while True:
        count += 1
        time.sleep(0.1)
"""


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("desk"), long_leases=True)
    try:
        cluster.control_plane()
        cluster.board("board", "--profile", "board", "--hardware", "devkit")
        yield cluster
    finally:
        cluster.close()


def test_a_loop_continues_on_another_node(desk, tmp_path):
    folder = write(tmp_path / "counter", {"main.py": COUNTER})
    assert "service/counter created" in desk.cli("deploy", folder)
    desk.cli("repl", "counter", stdin="count = 1000\n")
    before = pod_of(desk, "counter")["spec"]["nodeName"]
    desk.cli("move", "counter")
    assert pod_of(desk, "counter")["spec"]["nodeName"] != before
    count = ask(desk, "counter")["count"]
    assert count >= 1000 and desk.until("the loop runs", lambda: ask(desk, "counter")["count"] > count)

    printed = desk.cli(
        "repl", "counter", stdin="for i in (1, 2):\n  print(version, i)\n\n1/0\nprint(3)\n", code=1
    )
    assert printed.splitlines()[:2] == ["first 1", "first 2"] and printed.endswith("divide by zero\n")
    (tmp_path / "counter/main.py").write_text("def f(:\n")
    assert "main.py:1: SyntaxError" in desk.cli("deploy", folder, code=1)
    assert ask(desk, "counter")["count"] > count
    desk.kubectl("delete", "deployment", "counter")


@pytest.mark.parametrize("node", ["control", "board"])
def test_a_loop_under_an_import_is_ready_and_reports_its_failures(desk, tmp_path, node):
    name, failing = f"below-{node}", "from kube32 import after\nafter(0, lambda: 1 / 0)\nimport app"
    desk.cli("deploy", write(tmp_path / name, {"main.py": failing, "app.py": COUNTER}), "--node", node)
    assert ask(desk, name)["count"] >= 1
    selector = f"reason%3DHandlerFailed,involvedObject.name%3D{pod_of(desk, name)['metadata']['name']}"
    path = f"/api/v1/namespaces/default/events?fieldSelector={selector}"
    events = desk.until("the Event exists", lambda: json.loads(desk.http("GET", path)[2])["items"])
    assert events[0]["message"].startswith("main.py:2: ZeroDivisionError: divide by zero (count 1, ")
    assert desk.cli("repl", name, stdin="import os; len(os.urandom(3))\n") == "3\n"
    desk.kubectl("delete", "deployment", name)


def test_only_a_user_who_may_change_the_pod_can_give_it_code(desk, tmp_path):
    desk.cli("deploy", write(tmp_path / "guarded", {"main.py": COUNTER}), "--node", "control")
    desk.kubectl("create", "serviceaccount", "guest")
    desk.kubectl(
        "create",
        "role",
        "guest",
        "--verb=get,list,create",
        "--resource=pods,pods/log,pods/proxy,services/proxy",
    )
    desk.kubectl("create", "rolebinding", "guest", "--role=guest", "--serviceaccount=default:guest")
    config = json.loads(desk.kubectl("config", "view", "--raw", "-o", "json"))
    config["users"][0]["user"] = {"token": desk.kubectl("create", "token", "guest").strip()}
    (tmp_path / "guest").write_text(json.dumps(config))
    refusal = desk.cli(
        "--kubeconfig", str(tmp_path / "guest"), "repl", "guarded", stdin="version = 'x'\n", code=1
    )
    assert "cannot patch" in refusal
    for path in ("/python/repl", "/python/code"):
        assert (
            desk.http(
                "POST", f"/api/v1/namespaces/default/services/guarded/proxy{path}", b"1\nversion = 'x'"
            )[0]
            == 404
        )
    assert ask(desk, "guarded")["version"] == "first"
    desk.kubectl("delete", "deployment", "guarded")


def test_dev_reloads_inside_the_pod_and_stores_the_last_version(desk, tmp_path):
    write(tmp_path / "live", {"main.py": COUNTER})
    with Newcomer(desk, tmp_path / "live").develops("--node", "board") as dev:
        dev.until("Watching for changes")
        uid = pod_of(desk, "live")["metadata"]["uid"]
        dev.save('"first"', "1 / 0", "main.py")
        dev.until('File "main.py", line 6')
        dev.save("1 / 0", "(", "main.py")
        dev.until("SyntaxError")
        dev.save("version = (", 'version = "second"', "main.py")
        dev.until("starting program")
        assert ask(desk, "live")["version"] == "second"
        pod = pod_of(desk, "live")
        assert (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"]) == (uid, 0)
        dev.interrupt()
        assert dev.ended() == 0
    assert pod_of(desk, "live")["metadata"]["uid"] != uid and ask(desk, "live")["version"] == "second"
    desk.kubectl("delete", "deployment", "live")


def test_a_failure_at_the_start_shows_its_traceback(desk, tmp_path):
    printed = desk.cli("deploy", write(tmp_path / "broken", {"main.py": "\n1 / 0"}), code=1)
    assert 'File "main.py", line 2' in printed and "ZeroDivisionError" in printed
    desk.kubectl("delete", "deployment", "broken")


@pytest.mark.tier("nightly")
def test_dev_reloads_a_driver(desk, tmp_path):
    driver = "from kube32 import driver\ndriver.readings(n='')(lambda: {'n': 1})\n"
    write(tmp_path / "part", {"devices.yaml": "devices: {part: {driver: part.py}}", "part.py": driver})
    with Newcomer(desk, tmp_path / "part").develops() as dev:
        dev.until("Watching for changes")
        dev.save("'n': 1", "'n': 2", "part.py")
        dev.until("starting program")
        assert ask(desk, "part")["readings"] == {"n": 2}
        assert desk.cli("repl", "part", stdin="driver.setting('unset', 7)\n") == "7\n"
        dev.interrupt()
        assert dev.ended() == 0
    assert ask(desk, "part")["readings"] == {"n": 2}
    desk.kubectl("delete", "device", "part")


@pytest.mark.tier("nightly")
def test_an_older_runtime_stays_while_it_is_used(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.board("board", "--profile", "board")
    folder, names = write(tmp_path / "old", {"main.py": COUNTER}), []
    for name in ("one", "two"):
        (tmp_path / "old.wasm").write_bytes(data := older_runtime(name.encode()))
        names.append("python-" + hashlib.sha256(data).hexdigest()[:12])
        own_cluster.cli("push", str(tmp_path / "old.wasm"), "--name", names[-1])
        manifests = own_cluster.cli("deploy", folder, "--name", name, "--dry-run")
        own_cluster.kubectl("apply", "-f", "-", stdin=manifests.replace(runtime.runtime().name, names[-1]))
    assert "a board's flash holds 2 Python runtimes" in own_cluster.cli("deploy", folder, code=1)
    own_cluster.kubectl("delete", "deployment", "two", "--cascade=foreground")
    own_cluster.cli("deploy", folder)
    assert {module["metadata"]["name"] for module in own_cluster.get("modules")["items"]} == {
        names[0],
        runtime.runtime().name,
    }
    count = ask(own_cluster, "one")["count"]
    own_cluster.cli("move", "one")
    assert ask(own_cluster, "one")["count"] >= count
    assert NAMES.ann_python_code in pod_of(own_cluster, "one")["metadata"]["annotations"]
