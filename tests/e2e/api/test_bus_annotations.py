"""Both control planes refuse invalid settings of a requested bus when the pod or its template is created."""

import pytest

from tests.e2e.support.world import World

PODS = "/api/v1/namespaces/default/pods?dryRun=All"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments?dryRun=All"


def pod(resource, name, value):
    container = {"name": "c", "image": "tool", "resources": {"limits": {f"esp32.io/{resource}": "1"}}}
    metadata = {"name": "p", "labels": {"app": "p"}, "annotations": {f"kube32.io/{name}": value}}
    return {"metadata": metadata, "spec": {"containers": [container]}}


@pytest.mark.both_control_planes
def test_invalid_settings_are_refused_at_creation(own_cluster):
    own_cluster.control_plane()
    world = World(own_cluster)
    for resource, name, value, detail in (
        (
            "uart-1",
            "uart-1",
            "tx=17,rx=18,parity=even",
            'invalid field "parity=even" (unknown key, not a number, or addr equals mux)',
        ),
        ("uart", "uart-2", "buffer=100", "buffer must be 256 to 16384"),
        ("i2c-bus-0", "i2c-bus-0", "hz=5", "hz must be 1000 to 1000000"),
        ("rmt-tx", "rmt-tx", "duty=0", "duty must be 1 to 99"),
        ("gpio-1", "i2c-device", "bus=0", "addr is missing"),
        ("gpio-1", "hold-outputs", "yes", 'supported values: "false", "true"'),
    ):
        template = pod(resource, name, value)
        spec = {"selector": {"matchLabels": {"app": "p"}}, "template": template}
        for path, body, prefix in (
            (PODS, template, ""),
            (DEPLOYMENTS, {"metadata": {"name": "d"}, "spec": spec}, "spec.template."),
        ):
            (cause,) = world.json("POST", path, body, 422)["details"]["causes"]
            assert cause["field"] == f"{prefix}metadata.annotations[kube32.io/{name}]"
            assert cause["message"].endswith(f'"{value}": {detail}')
    world.json("POST", PODS, pod("gpio-1", "uart-1", "parity=even"), 201)  # it does not request that port
