"""Data folders and snapshots of released commits open whole, and their pods run unless they have the first pod ABI.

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

PODS = "/api/v1/namespaces/default/pods"
REASON = "rebuild the module"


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
    with upgraded("a57265f", tmp_path_factory.mktemp("first")) as cluster:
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


def test_the_modules_of_a57265f_are_kept_and_their_pods_say_to_rebuild(first):
    modules = first.get("modules")["items"]
    assert {"counter", "echo"} <= {module["metadata"]["name"] for module in modules}
    for module in modules:
        data = first.http("GET", f"/apis/kube32.io/v1/modules/{module['metadata']['name']}/data")[2]
        assert hashlib.sha256(data).hexdigest() == module["status"]["sha256"]
    for pod in ("counter", "echo", "entry"):
        first.until(
            f"the refusal of {pod}", lambda pod=pod: REASON in json.dumps(first.get("pod", pod)["status"])
        )
    assert REASON in first.cli("check", str(first.folder / "counter.wasm"), code=2)


def test_the_annotations_of_a57265f_are_renamed(first):
    annotations = first.get("pod/events")["metadata"]["annotations"]
    assert "kube32.io/event-topics" in annotations and "kube32.io/topics" not in annotations
    template = first.get("deploy/web")["spec"]["template"]["metadata"]["annotations"]
    digest = "43c5eaa5946376f84f78919422cbfff544237de8cd0eb7906951a9da9d372da4"
    assert (template["kube32.io/wasm-base64"], template.get("kube32.io/wasm")) == (f"sha256:{digest}", None)
    module = first.http("GET", f"/apis/kube32.io/v1/modules/embedded/data?digest={digest}")[2]
    assert hashlib.sha256(module).hexdigest() == digest


def test_a_snapshot_of_a57265f_is_readable_and_its_restore_says_to_rebuild(first, tmp_path):
    snapshot = decode((first.folder / "counter.k32s").read_bytes(), limits=LIMITS)
    file = tmp_path / "large.k32s"
    file.write_bytes(bytes(encode(replace(snapshot, events=[HeldEvent("t" * 128, b"x" * 65536)] * 8))))
    assert snapshot.image_sha256.hex() in first.cli("inspect", str(file))
    assert REASON in first.cli("restore", str(file), "--name", "twin", code=1)
    assert first.http("GET", f"{PODS}/twin")[0] == 404


def test_restore_refuses_a_state_that_does_not_fit_its_module_before_creating_a_pod(tmp_path):
    with upgraded("be556544", tmp_path) as cluster:
        snapshot = decode((tmp_path / "counter.k32s").read_bytes(), limits=LIMITS)
        (tmp_path / "unfit.k32s").write_bytes(bytes(encode(replace(snapshot, globals=[]))))
        said = cluster.cli("restore", str(tmp_path / "unfit.k32s"), "--name", "unfit", code=1)
        assert re.search("cannot be restored: .*global", said)
        assert cluster.http("GET", f"{PODS}/unfit")[0] == 404
