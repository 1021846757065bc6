"""A released cluster opens whole: its project keeps running, and the renamed annotations of 0.8.0 are converted.

releases/fd5d9d42-home.tar.gz has a folder for each control plane, written by that commit's tools and firmware. The
project `heating` ran on the control plane's own node, as in test_released_wall.py. The Deployment `web`, the pod `bare`
and the suspended Job `later` ran `large(1000)` from the annotation kube32.io/wasm, with kube32.io/topics and
kube32.io/call-timeout. `bare` had counted to 2 when it was saved as bare.k32s. The pod `first` has the first pod ABI.
Then came a SIGTERM. 147d37c5-home.tar.xz (0.9.0) has only the project. Never regenerate them.
"""

import hashlib
import json
from contextlib import closing, contextmanager

import pytest

from kube32.contract import NAMES
from kube32.contract.devices import driver_digest
from tests.conftest import SimCluster, own_port
from tests.e2e.durability.stored import put_runtime_back, unpack, with_and_without_runtime
from tests.e2e.support.desk import CORE
from tests.e2e.support.large_modules import large
from tests.e2e.support.projects import House

pytestmark = pytest.mark.both_control_planes
HEATER = 4
COUNTER = large(1000)


@contextmanager
def upgraded(folder, kind, has_runtime=False, commit="fd5d9d42"):
    unpack(f"{commit}-home", folder, kind)
    if has_runtime:
        put_runtime_back(commit, folder)
    with closing(SimCluster(folder, control_plane_kind=kind)) as cluster:
        options = (
            "--hardware",
            "devkit",
            "--sim-i2c",
            "sht4x",
            "--enable-flash",
            "--no-ingress",
            "--pods",
            "16",
        )
        cluster.start("control", "--listen", f"127.0.0.1:{own_port()}", *options, keeps=True)
        objects = cluster.get("deploy,jobs,cm,secrets,svc,modules,devices,nodes")["items"]
        uids = {f"{o['kind']}/{o['metadata']['name']}": o["metadata"]["uid"] for o in objects}
        assert json.loads((folder / "uids.json").read_text()).items() <= uids.items()
        yield House(cluster)


def response(house, path, body=None):
    def attempt():
        status, _, data = house.cluster.http("POST" if body else "GET", f"{CORE}/{path}", body)
        return status == 200 and data

    return house.cluster.until(f"a response of {path}", attempt)


def check(house, has_program):
    assert house.readings("setpoint") == {"value": 28}
    house.turns("control", HEATER, True)
    assert response(house, "services/heating-page/proxy/")
    if has_program:
        saved = json.loads(response(house, "services/heating/proxy/"))
        assert saved == {"saved": "by the release", "setpoint": 28}


@with_and_without_runtime
@pytest.mark.parametrize("commit", ["fd5d9d42", "147d37c5"])
def test_the_project_continues_and_is_adopted_by_its_folder(
    tmp_path, control_plane_kind, has_runtime, commit
):
    with upgraded(tmp_path, control_plane_kind, has_runtime, commit) as house:
        check(house, has_program=has_runtime)
        house.cluster.cli("deploy", str(tmp_path / "heating"))
        check(house, has_program=True)
        house.act("setpoint", action="set", value=10)
        house.turns("control", HEATER, False)


def test_a_built_in_driver_is_labeled_and_upgraded_with_its_next_pod(tmp_path, control_plane_kind):
    with upgraded(tmp_path, control_plane_kind) as house:

        def is_labeled(module):
            return module["status"]["sha256"].startswith(module["metadata"]["labels"][NAMES.label_built_in])

        path, current = "/apis/kube32.io/v1/modules/driver-switch", driver_digest("switch")
        assert house.wait(path, is_labeled)["status"]["sha256"] != current
        house.delete_pods("heater-driver")
        house.wait(path, lambda module: module["status"]["sha256"] == current and is_labeled(module))
        house.turns("control", HEATER, True)


def test_renamed_annotations_are_converted(tmp_path, control_plane_kind):
    expected = {
        NAMES.ann_topics: "news",
        NAMES.ann_execution_budget: "2s",
        NAMES.ann_wasm_base64: f"sha256:{hashlib.sha256(COUNTER.wasm).hexdigest()}",
    }
    with upgraded(tmp_path, control_plane_kind) as house:
        cluster = house.cluster
        assert response(house, "pods/bare/proxy/") == COUNTER.response(3)
        cluster.kubectl("rollout", "status", "deploy/web")
        cluster.cli("restore", str(tmp_path / "bare.k32s"), "--name", "copy")
        assert response(house, "pods/copy/proxy/") == COUNTER.response(3)

        web, job = cluster.get("deploy/web"), cluster.get("job/later")
        templates = [each["template"] for each in (web["spec"], job["spec"], *web["status"]["history"])]
        pods = [
            cluster.get("pod/bare"),
            cluster.get("pod/copy"),
            *cluster.get("pods", "-l", "app=web")["items"],
        ]
        for pod in (*templates, *pods):
            annotations = pod["metadata"]["annotations"]
            assert expected.items() <= annotations.items()
            assert annotations.keys().isdisjoint(NAMES.renamed_annotations)

        first = house.wait(
            f"{CORE}/pods/first", lambda pod: "rebuild the module" in json.dumps(pod["status"])
        )
        assert "kube32.io/legacy-abi" not in first["metadata"]["annotations"]
