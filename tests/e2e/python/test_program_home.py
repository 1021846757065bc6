"""A Python program with a Device on a Cardputer, through an update, a drain and the loss of its temporary node."""

import json
import signal

import pytest

from kube32.model.objects import name_of, node_of, uid_of
from tests.conftest import BIN
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support.ota_images import image
from tests.patience import PATIENCE
from tests.support.builds import build

pytestmark = [pytest.mark.both_control_planes, pytest.mark.tier("nightly")]
PROGRAM = """
    from kube32 import Device, route, state
    heater, changes = Device("heater"), []

    @route("/")
    def index(request):
        if "target" in request.query:
            changes.append(int(request.query["target"]))
            state.save(changes[-1])
        return [state.load(18), changes]
"""


def set_target(cluster, target):
    status, _, body = cluster.http("GET", f"/api/v1/namespaces/default/services/heat/proxy/?target={target}")
    assert (status, json.loads(body)[0]) == (200, target)


def drain(cluster):
    cluster.kubectl("drain", "card", "--pod-selector=app=heat", PATIENCE)
    assert node_of(pod_of(cluster, "heat")) == "computer"


def answer_at_home(cluster):
    cluster.until("the program is home", lambda: node_of(pod_of(cluster, "heat")) == "card")
    return ask(cluster, "heat")


def test_a_program_stays_with_its_board(own_cluster, control_plane_kind, tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_TRIAL_MS", "1500 120000")
    cluster, firmware = own_cluster, build("cardputer", target="k32node") / "k32node"
    cluster.long_leases = False
    cluster.control_plane()
    cluster.kubectl("cordon", "control")
    computer = cluster.worker("computer")
    joining = ("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")))
    cluster.start("card", *joining, "--hardware", "cardputer", program=firmware, keeps=True)
    files = {"devices.yaml": "devices: {heater: {driver: switch, pins: {pin: 2}}}", "main.py": PROGRAM}
    cluster.cli("deploy", write(tmp_path / "heat", files), "--node", "card")
    set_target(cluster, 25)
    uid = uid_of(pod_of(cluster, "heat"))

    newer = image(tmp_path, firmware.read_bytes())
    cluster.run(str(BIN / "kube32-build"), "update", "card", "--image", str(newer))
    assert answer_at_home(cluster) == [25, [25]]
    assert uid_of(pod_of(cluster, "heat")) == uid

    drain(cluster)
    set_target(cluster, 10)
    cluster.kubectl("uncordon", "card")
    assert answer_at_home(cluster) == [10, [25, 10]]

    cluster.cli("move", name_of(pod_of(cluster, "heat")), "--to", "computer")
    set_target(cluster, 11)
    cluster.kubectl("rollout", "restart", "deployment/heat")
    assert answer_at_home(cluster) == [11, []]

    drain(cluster)
    set_target(cluster, 12)
    computer.stop(signal.SIGKILL)
    cluster.kubectl("uncordon", "card")
    assert answer_at_home(cluster) == [11, []]
    warnings = ("get", "events", "--field-selector=reason=StaleState")
    cluster.until("an Event names the newer copy", lambda: "from node computer" in cluster.kubectl(*warnings))
