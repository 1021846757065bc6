"""What `deploy`, `rules apply` and `remove` keep without consent, and what they must not leave behind."""

import base64
import hashlib
import json

import pytest
import wasmtime

from kube32.contract import NAMES
from tests.conftest import own_port
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.projects import House, switch
from tests.patience import PATIENCE

CHECKPOINTS = "/apis/kube32.io/v1/namespaces/default/checkpoints"
MODULES = "/apis/kube32.io/v1/modules"
WELL = "numbers: {level: {max: 30, initial: 21}}\nrules: [{while: level < 25, then: block pump}]\n"
PORCH = "rules: [{when: every 1h, then: lamp on}]\n"
IDLE = wasmtime.wat2wasm('(module (memory 1 1) (func (export "k32_tick") (param i32)))')


@pytest.fixture
def house(own_cluster):
    own_cluster.control_plane("control", "--hardware", "devkit", "--nodes", "2")
    return House(own_cluster)


def rules_file(folder, text):
    folder.mkdir(exist_ok=True)
    (folder / "rules.yaml").write_text(text)
    return str(folder / "rules.yaml")


def deployment(name, project, **container):
    """As a manifest of the project has created it."""
    annotations = {NAMES.ann_wasm_base64: base64.b64encode(IDLE).decode()}
    containers = [{"name": "main", "image": f"{NAMES.image_inline}main", **container}]
    template = {
        "metadata": {"labels": {"app": name}, "annotations": annotations},
        "spec": {"containers": containers},
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "labels": {NAMES.label_project: project}},
        "spec": {"selector": {"matchLabels": {"app": name}}, "template": template},
    }


def start(house, manifest):
    """Returns the name of its pod."""
    name, kubectl = manifest["metadata"]["name"], house.cluster.kubectl
    kubectl("apply", "-f", "-", stdin=json.dumps(manifest))
    kubectl("wait", "--for=condition=Available", f"deployment/{name}", PATIENCE)
    return kubectl("get", "pods", "-l", f"app={name}", "-o=jsonpath={.items[0].metadata.name}")


def test_rules_of_another_file_and_their_numbers_go_only_with_consent(house, tmp_path):
    cli = house.cluster.cli
    cli("deploy", house.write("yard", {"pump": switch(4), "lamp": switch(5)}))
    well, porch = rules_file(tmp_path / "well", WELL), rules_file(tmp_path / "porch", PORCH)
    cli("rules", "apply", well)
    house.act("level", action="set", value=28)
    assert "rules/rules came from another file, well/rules.yaml" in house.refusal("rules", "apply", porch)
    project = house.write("shed", {"fan": switch(6)}, PORCH.replace("lamp", "fan"))
    assert "rules/shed would be created" in cli("deploy", project, "--plan")
    house.write("shed", {"fan": switch(6)}, PORCH.replace("lamp", "pump"))
    assert "came from another file" in house.refusal("deploy", project)
    assert "configured" in cli("rules", "apply", rules_file(tmp_path / "well", WELL.replace("25", "26")))

    # Rules that an earlier release has applied have no record of their file.
    house.cluster.kubectl("annotate", "configmap", "rules", "kube32.io/rules-file-")
    assert "rules/rules already runs for level, pump" in house.refusal("rules", "apply", porch)
    cli("rules", "apply", rules_file(tmp_path / "well", WELL))

    said = cli("rules", "apply", porch, "--take-over", code=None)
    assert "no longer lists device/level" in said and "rules apply --prune" in said
    assert house.readings("level") == {"value": 28}
    assert "device/level deleted with its value 28" in cli("rules", "apply", porch, "--prune")


def test_deploy_keeps_a_number_until_it_prunes(house, tmp_path):
    cli = house.cluster.cli
    cli("deploy", house.write("well", {"pump": switch(4)}, WELL))
    house.act("level", action="set", value=28)
    stranger = rules_file(tmp_path / "other", PORCH.replace("lamp", "pump"))
    assert "belongs to project well" in house.refusal("rules", "apply", stranger)
    without = PORCH.replace("lamp", "pump")
    assert "no longer lists device/level" in cli(
        "deploy", house.write("well", {"pump": switch(4)}, without), code=None
    )
    cli("deploy", house.write("well", {"pump": switch(4)}, WELL))
    assert house.readings("level") == {"value": 28}
    cli("deploy", house.write("well", {"pump": switch(4)}, without), "--prune")
    assert house.items(DEVICES).keys() == {"pump"}


def test_deploy_closes_the_host_ports_of_an_unlisted_workload(house):
    ports = [{"containerPort": 7, "hostPort": own_port()}]
    grant, limits = {"capabilities": {"add": ["SOCKETS"]}}, {NAMES.resource_sockets: "2"}
    manifest = deployment("echo", "shed", ports=ports, securityContext=grant, resources={"limits": limits})
    pod = start(house, manifest)
    folder = house.write("shed", {"fan": switch(6)})
    assert "stopped" not in house.cluster.cli("deploy", folder)  # deploy has not created it
    as_deploy = ("apply", "--server-side", "--field-manager=kube32-cli", "-f", "-")
    house.cluster.kubectl(*as_deploy, stdin=json.dumps(manifest))
    assert "deployment.apps/echo stopped to close its host ports" in house.cluster.cli("deploy", folder)
    assert pod not in house.items(f"{CORE}/pods")
    assert "echo" not in house.cluster.cli("deploy", folder)

    manifest["kind"] = "DaemonSet"
    manifest["spec"]["template"]["spec"]["nodeName"] = "control"
    house.cluster.kubectl(*as_deploy, stdin=json.dumps(manifest))
    house.wait(f"{CORE}/pods?labelSelector=app%3Decho", lambda pods: pods["items"])
    assert "no longer lists daemonset/echo, which listens at" in house.refusal("deploy", folder)


def test_remove_leaves_only_the_snapshots_that_a_user_saved(house):
    cli = house.cluster.cli
    earlier, neighbor = start(house, deployment("web", "web")), start(house, deployment("web-2", "web-2"))
    for pod in (earlier, neighbor):
        cli("move", pod)
    house.delete_pods(earlier)
    pod = start(house, deployment("web", "web"))
    cli("move", pod)
    cli("checkpoint", pod)
    said = cli("remove", "web", "--yes", code=None)
    left = {each["spec"]["action"]: each for each in house.items(CHECKPOINTS).values()}
    assert len(house.items(CHECKPOINTS)) == 2
    assert (left["Move"]["spec"]["podName"], left["Save"]["spec"]["podName"]) == (neighbor, pod)
    assert said.count(f"checkpoint/{left['Save']['metadata']['name']} stays, because a user saved it") == 1


@pytest.mark.parametrize("command", [("deploy",), ("remove", "--yes")])
def test_the_next_command_deletes_the_modules_of_an_interrupted_deploy(house, command):
    folder = house.write("shed", {"fan": switch(6)})
    house.cluster.cli("deploy", folder)
    own, foreign = (
        f"deploy-in-progress-{hashlib.sha256(namespace).hexdigest()[:8]}-0"
        for namespace in (b"default", b"other")
    )
    for name in (own, foreign):
        assert house.send("POST", MODULES, {"metadata": {"name": name}})[0] == 201
    house.cluster.cli(*command, folder)
    assert {own, foreign} & house.items(MODULES).keys() == {foreign}
