"""Data folders and snapshots of released commits open whole, and their pods run.

Each COMMIT.tar.gz in releases/ was written by that commit's `kube32-sim --enable-flash --name control`: push and apply
its examples, create a ConfigMap and a Deployment `web` with an embedded counter, count to 3, save counter.k32s, stop.
uids.json lists the objects. Keys, kubeconfigs and compiled code are left out. Never regenerate an archive.
"""

import hashlib
import json
import re
import subprocess
from contextlib import closing, contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from kube32.api.identity.pki import Authority
from kube32.contract import LIMITS
from kube32.formats.k32s import HeldEvent, decode, encode
from tests.conftest import SimCluster
from tests.patience import PATIENCE

PODS = "/api/v1/namespaces/default/pods"
REASON = "cannot run a module built for the legacy pod ABI"


@contextmanager
def upgraded(commit, folder, *arguments):
    subprocess.run(["tar", "xf", Path(__file__).parent / f"releases/{commit}.tar.gz"], cwd=folder, check=True)
    data = (folder / "data").rename(folder / "control")
    for snapshots in list(data.glob("snapshots/*")):  # named after the cluster's CA, which is new
        (data / "pki").mkdir(mode=0o700)
        authority = Authority.open(data / "pki", LIMITS)
        snapshots.rename(snapshots.with_name(hashlib.sha256(authority.cert_pem.encode()).hexdigest()[:16]))
    with closing(SimCluster(folder)) as cluster:
        cluster.control_plane("control", "--enable-flash", *arguments)
        objects = cluster.get("pods,deploy,cm,modules,ns,checkpoints")["items"]
        uids = {f"{o['kind']}/{o['metadata']['name']}": o["metadata"]["uid"] for o in objects}
        assert json.loads((folder / "uids.json").read_text()).items() <= uids.items()
        assert cluster.get("cm/settings")["data"] == {"room": "Küche"}
        yield cluster


@pytest.fixture(scope="module")
def first(tmp_path_factory):
    with upgraded("a57265f", tmp_path_factory.mktemp("first"), "--nodes", "2") as cluster:
        yield cluster


def ask(cluster, pod, path="", body=None):
    def attempt():
        status, _, data = cluster.http("POST" if body else "GET", f"{PODS}/{pod}/proxy/{path}", body)
        return status == 200 and data

    return cluster.until(f"a response of {pod}", attempt)


def state(cluster, pod):
    return json.loads(ask(cluster, pod, "state"))


def web_pod(cluster):
    (pod,) = cluster.get("pods", "-l", "app=web")["items"]
    return pod["metadata"]["name"]


@pytest.mark.parametrize("commit", ["15019590", "9676abcf", "be556544"])
def test_saved_pods_and_checkpoints_resume(commit, tmp_path):
    with upgraded(commit, tmp_path) as cluster:
        (checkpoint,) = cluster.kubectl("get", "checkpoints", "-o", "name").split()
        cluster.cli("restore", checkpoint, "--name", "twin")
        cluster.cli("restore", str(tmp_path / "counter.k32s"), "--name", "copy")
        assert [state(cluster, pod)["count"] for pod in ("counter", "twin", "copy")] == [3, 3, 3]
        assert state(cluster, web_pod(cluster))["restored"] == 1


def test_the_examples_of_a57265f_run(first):
    body = b"x" * 100_000
    echoed = ask(first, "echo", "a?b=c", body)
    assert echoed.startswith(b"greeting: hello from a pod\nmethod: POST\npath: /a\nquery: b=c\nHost: ")
    assert echoed.endswith(b"\n\n" + body)
    assert json.loads(ask(first, "events", "publish?topic=news", b"hi")) == {"receivers_here": 1}
    events = first.until("the event", lambda: json.loads(ask(first, "events"))["events"])
    assert events == [{"topic": "news", "payload": "hi"}]
    for pod in ("counter", web_pod(first)):
        first.until("the other counter's message", lambda pod=pod: state(first, pod)["heard"])
    first.until("two beats", lambda: b"beat 2" in first.http("GET", f"{PODS}/entry/log")[2])
    first.kubectl("apply", "-f", str(first.folder / "job.yaml"))
    first.kubectl("wait", "--for=condition=Complete", "job/hello", PATIENCE)
    assert "hello from hello-" in first.kubectl("logs", "job/hello")


def test_a_snapshot_of_a57265f_resumes_and_migrates(first):
    first.cli("restore", str(first.folder / "counter.k32s"), "--name", "twin")
    first.cli("move", "twin")
    expected = {"count": 3, "global": 3, "mix": 3668339987, "channel": 1, "restored": 2}
    assert expected.items() <= state(first, "twin").items()


def test_events_as_large_as_a57265f_allowed_are_restored_and_delivered(first, tmp_path):
    def received():
        return json.loads(ask(first, "large"))["received"]

    before, file = json.loads(ask(first, "events"))["received"], tmp_path / "large.k32s"
    first.cli("checkpoint", "events", "-o", str(file))
    held = [HeldEvent("t" * 128, b"x" * 65536)] * 8
    file.write_bytes(bytes(encode(replace(decode(file.read_bytes(), limits=LIMITS), events=held, own={}))))
    first.cli("inspect", str(file))
    first.cli("restore", str(file), "--name", "large")
    first.until("the held events", lambda: received() == before + 8)
    topic = "t" * 120
    first.kubectl(
        "annotate", "--overwrite", "pod/large", f"kube32.io/topics={topic}", "kube32.io/event-topics-"
    )
    path = f"/apis/kube32.io/v1/namespaces/default/topics/{topic}"
    first.until("a delivery", lambda: json.loads(first.http("POST", path, b"x" * 65536)[2])["delivered"])
    assert first.http("POST", path, b"x" * 65537)[0] == 413
    ask(first, "events", f"publish?topic={topic}", b"hi")
    first.until("both events", lambda: received() == before + 10)
    first.kubectl("delete", "pod/large")


def test_restore_refuses_a_state_that_does_not_fit_its_module_before_creating_a_pod(first, tmp_path):
    snapshot = decode((first.folder / "counter.k32s").read_bytes(), limits=LIMITS)
    (tmp_path / "unfit.k32s").write_bytes(bytes(encode(replace(snapshot, globals=[]))))
    assert re.search(
        "cannot be restored: .*global", first.cli("restore", str(tmp_path / "unfit.k32s"), code=1)
    )
    assert first.http("GET", f"{PODS}/unfit")[0] == 404


def test_legacy_pods_stay_off_boards(first):
    first.board("board")
    assert "not on boards" in first.cli("check", str(first.folder / "counter.wasm"))
    for pod in ("counter", web_pod(first)):
        state(first, pod)
        assert REASON in first.cli("move", pod, "--to", "board", code=1)
    snapshot = str(first.folder / "counter.k32s")
    assert REASON in first.cli("restore", snapshot, "--name", "never", "--node", "board", code=1)
    pod = {
        "metadata": {"name": "waiting", "annotations": {"kube32.io/topics": "a"}},
        "spec": {
            "containers": [{"name": "a", "image": "wasm://echo"}],
            "nodeSelector": {"kubernetes.io/hostname": "board"},
        },
    }
    _, headers, _ = first.http("POST", PODS, json.dumps(pod).encode(), {"Content-Type": "application/json"})
    assert "kube32.io/topics is deprecated: use kube32.io/event-topics" in headers["Warning"]
    first.until("the scheduler's reason", lambda: REASON in first.http("GET", f"{PODS}/waiting")[2].decode())


def test_a_pod_with_an_embedded_module_is_saved_and_restored(first, tmp_path):
    count = json.loads(ask(first, web_pod(first)))["count"]
    first.cli("checkpoint", web_pod(first), "-o", str(tmp_path / "web.k32s"))
    first.kubectl("create", "namespace", "other")
    first.cli("-n", "other", "restore", str(tmp_path / "web.k32s"), "--name", "copy")
    restored = first.kubectl("get", "--raw", "/api/v1/namespaces/other/pods/copy/proxy/state")
    assert json.loads(restored)["count"] == count
