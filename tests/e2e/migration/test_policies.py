"""Periodic checkpoints and retention, within the limits of a board's control plane."""

import json
from contextlib import closing
from http.client import HTTPSConnection

import pytest

from kube32.contract import CONSTANTS, NAMES, limits_for
from tests.e2e.support.devkit import CONFIG_MAPS
from tests.e2e.support.world import WITNESS, World
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.both_control_planes

CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"


@pytest.fixture
def world(own_cluster):
    limits = ["--cluster-limits", "2Mi"] if own_cluster.control_plane_kind == "simulator" else []
    own_cluster.control_plane("control", "--profile", "board-psram", *limits)
    return World(own_cluster)


def test_periodic_checkpoints_continue_at_the_object_limit(world):
    world.deploy("witness", WITNESS, "control")
    world.ready("witness")
    host, port, token, context = world.cluster.access
    with closing(HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)) as connection:
        for number in range(CONSTANTS.cluster_objects):
            body = json.dumps({"metadata": {"name": f"filler-{number}"}})
            connection.request("POST", CONFIG_MAPS, body, {"Authorization": f"Bearer {token}"})
            connection.getresponse().read()
    metadata = {"name": "by-a-user", "labels": {NAMES.label_trigger: "periodic"}}
    refusal = world.json("POST", CHECKPOINTS, {"metadata": metadata, "spec": {"podName": "witness"}}, 403)
    assert f"{CONSTANTS.cluster_objects} objects" in refusal["message"]
    world.cluster.kubectl("annotate", "pod", "witness", f"{NAMES.ann_checkpoint_interval}=1h")
    saved = f"{CHECKPOINTS}?fieldSelector=status.phase=Saved"
    world.cluster.until("the pod is saved", lambda: world.json("GET", saved)["items"])


def test_dry_runs_do_not_displace_finished_migrations(world):
    limit = limits_for("board-psram").finished_moves
    for action, total in (("Move", limit), ("Check", limit + 1)):
        for number in range(total):
            spec = {"podName": "absent", "action": action}
            world.json(
                "POST", CHECKPOINTS, {"metadata": {"name": f"{action.lower()}-{number}"}, "spec": spec}
            )

    def finished():
        items = world.json("GET", CHECKPOINTS)["items"]
        return sorted(item["spec"]["action"] for item in items if item["status"]["phase"] == "Failed")

    world.cluster.until(
        "each kind is at its limit", lambda: finished() == ["Check"] * limit + ["Move"] * limit
    )
