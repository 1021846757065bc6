"""Projects that 0.4.0 deployed are adopted, and get today's behavior.

The folders in releases/a4a57663-projects must not be edited. The cluster gets the objects that 0.4.0 stored for them,
but not that release's runtime, which test_python_upgrade.py builds.
"""

import copy
import json
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest
import yaml

from kube32.contract import resource_of
from kube32.project.new import new_project
from kube32.python import runtime
from tests.conftest import SimCluster
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support import cardputer
from tests.e2e.support.desk import CORE, DEVICES, HARDWARE
from tests.e2e.support.projects import DEPLOYMENTS, House, switch

pytestmark = pytest.mark.both_control_planes
PROJECTS = Path(__file__).with_name("releases") / "a4a57663-projects"


@pytest.fixture(scope="module")
def shared_house(tmp_path_factory, control_plane_kind):
    runtime.runtime()  # so that deploy need not build it within its time limit
    folder = tmp_path_factory.mktemp("house")
    with closing(SimCluster(folder, control_plane_kind=control_plane_kind, long_leases=True)) as cluster:
        cluster.control_plane("card", "--hardware", "devkit", "--sim-i2c", "bme688:0x76")
        yield House(cluster)


@pytest.fixture
def house(shared_house):
    yield shared_house
    for path in (DEPLOYMENTS, DEVICES, f"{CORE}/configmaps", f"{CORE}/services", f"{CORE}/pods"):
        for name in shared_house.items(f"{path}?labelSelector=kube32.io/project"):
            shared_house.send("DELETE", f"{path}/{name}")
    shared_house.wait(f"{CORE}/pods", lambda pods: not pods["items"])


@pytest.fixture
def project(tmp_path):
    return lambda name: shutil.copytree(PROJECTS / name, tmp_path / name)


def store_as_0_4(house, name):
    store(house, yaml.safe_load((PROJECTS / "stored.yaml").read_text())[name])


def store(house, objects):
    for obj in objects:
        path = resource_of(obj["kind"]).object_path("default", obj["metadata"]["name"])
        status, _, body = house.cluster.http(
            "PATCH",
            f"{path}?fieldManager=kube32-cli",
            json.dumps(obj).encode(),
            {"Content-Type": "application/apply-patch+yaml"},
        )
        assert status == 201, body


def deploy(house, folder, *options):
    printed = house.cluster.cli("deploy", str(folder), *options, code=None)
    assert "next:" in printed, printed
    return printed


def max_age(house, device):
    (container,) = house.items(f"{CORE}/pods")[f"{device}-driver"]["spec"]["containers"]
    return {each["name"]: each.get("value") for each in container["env"]}.get("CONFIG_MAX_AGE_S")


def test_an_unlabeled_deployment_is_adopted_and_keeps_its_name(house, project):
    store_as_0_4(house, "app")
    uid = house.items(DEPLOYMENTS)["app"]["metadata"]["uid"]
    deploy(house, folder := project("app"))
    [metadata] = [each["metadata"] for each in house.items(DEPLOYMENTS).values()]
    assert (metadata["uid"], metadata["labels"]["kube32.io/project"]) == (uid, "garden")
    assert max_age(house, "rain") is None
    assert ask(house.cluster, "app") == {"n": 0, "heap": 0}
    house.turns("card", 15, True)

    before = house.snapshot()
    assert "warning" not in deploy(house, folder) and house.snapshot() == before


def test_the_next_deploy_drops_the_old_labels_and_settings_and_prunes_the_second_service(house, project):
    (folder := project("app")).joinpath("rules.yaml").unlink()
    objects = json.loads(
        house.cluster.cli("deploy", str(folder), "--node", "card", "--dry-run", "-o", "json")
    )
    by_name = {(obj["kind"], obj["metadata"]["name"]): obj for obj in objects["items"]}
    rain, program = by_name["Device", "rain"], by_name["Deployment", "garden"]
    for obj in (rain, program):
        obj["metadata"]["labels"]["kube32.io/defaults"] = "0.4.0"
    rain["spec"]["config"] = rain["spec"].get("config", {}) | {"max-age-s": 0, "uart-waits": "true"}
    program["spec"]["template"]["spec"]["containers"][0]["env"] = [
        {"name": "CONFIG_UART_WAITS", "value": "true"}
    ]
    alias = copy.deepcopy(by_name["Service", "garden"])
    alias["metadata"]["name"] = "app"
    del alias["spec"]["type"]
    alias["metadata"]["labels"]["app.kubernetes.io/component"] = "folder-alias"
    store(house, [*objects["items"], alias])

    assert "no longer lists service/app" in deploy(house, folder)
    deployed = [house.items(DEVICES)["rain"], house.items(DEPLOYMENTS)["garden"]]
    stored = json.dumps([[obj["metadata"]["labels"], obj["spec"]] for obj in deployed])
    assert not re.search("kube32.io/defaults|uart.waits|max-age-s", stored, re.IGNORECASE)
    assert house.items(DEPLOYMENTS)["garden"]["metadata"]["annotations"]["kube32.io/default-name"] != "true"
    assert ask(house.cluster, "app") == ask(house.cluster, "garden")
    deploy(house, folder, "--prune")
    assert "app" not in house.items(f"{CORE}/services")


def test_a_new_cluster_warns_of_expiry_and_gets_only_the_projects_name(house, project):
    (folder := project("app")).joinpath("rules.yaml").unlink()
    assert "rain.py:7 reports nothing new" in deploy(house, folder)
    assert list(house.items(DEPLOYMENTS)) == ["garden"] and "app" not in house.items(f"{CORE}/services")
    assert ask(house.cluster, "garden") == {"n": 0, "heap": 0}
    assert "warning" not in deploy(house, folder)


def test_a_freezer_that_restores_itself_stays_on(house, project):
    deploy(house, project("freezer"))
    house.act("freezer", action="set", on=True)
    for _ in range(2):  # the second start shows that the first has kept the saved state
        house.delete_pods("freezer-driver")
        assert house.readings("freezer") == {"on": True}
        assert bytes.fromhex(house.send("GET", HARDWARE)[1]["uart"]["2"]) == b"ON;"


def test_a_drivers_own_toggle_is_called(house, project):
    deploy(house, project("opener"))
    house.act("bell", action="toggle")
    house.wait(
        f"{CORE}/pods/bell-driver/proxy/", lambda report: report["readings"]["calls"].endswith("toggle")
    )


def test_a_history_of_240_lines_fits_the_default_memory(house, project):
    deploy(house, project("history"))
    house.wait(f"{CORE}/services/history/proxy/", lambda response: response == {"kept": 240})
    assert "MemoryError" not in house.cluster.cli("logs", "history")


def test_two_short_outputs_share_a_cardputer(own_cluster, project):
    own_cluster.control_plane()
    cardputer.provision(own_cluster, "tiny")
    cardputer.boot(own_cluster, "tiny", "--hardware", "cardputer", keeps=True)
    deploy(house := House(own_cluster), project("two"), "--node", "tiny")
    for name in ("amp", "lamp"):
        house.act(name, action="set", on=True)
        assert house.readings(name) == {"on": True}


def test_a_leftover_boot_file_that_claims_a_devices_pin_is_refused_until_it_is_deleted(house, project):
    store_as_0_4(house, "booted")
    folder = project("booted")
    assert "15" in house.refusal("deploy", str(folder))
    (folder / "boot.py").unlink()
    deploy(house, folder)
    assert house.cluster.http("GET", f"{CORE}/services/booted/proxy/")[2] == b"ok"
    assert house.readings("lamp") == {"on": False} and not house.is_high("card", 15)


@pytest.mark.parametrize("is_adopted", [True, False])
def test_a_bus_with_pins_from_variables_gets_the_default_ones(house, project, is_adopted):
    if is_adopted:
        store_as_0_4(house, "envpins")
    folder = project("envpins")
    assert "also gets GPIO 8 and 9" in deploy(house, folder)
    assert ask(house.cluster, "envpins") == [0x76]
    assert "hz=400000" in pod_of(house.cluster, "envpins")["metadata"]["annotations"]["kube32.io/i2c-bus-0"]
    assert "would" not in house.cluster.cli("deploy", str(folder), "--plan")


def test_default_pins_that_a_device_needs_are_not_granted(house, project):
    folder = write(project("envpins"), {"devices.yaml": json.dumps({"devices": {"fan": switch(8)}})})
    printed = house.cluster.cli("deploy", folder, "--plan", code=None)
    assert "envpins would be created: on node card" in printed and "also gets" not in printed


def test_a_driver_gets_the_default_pins_too(house, tmp_path):
    source = """
        from kube32 import driver
        from machine import UART
        uart = UART(1, 9600, tx=driver.setting("tx", 17), rx=driver.setting("rx", 18))
        driver.readings(sent="count")(lambda: {"sent": uart.write("?")})
    """
    deploy(
        house, write(tmp_path / "meter", {"devices.yaml": "devices: {meter: {driver: m.py}}", "m.py": source})
    )
    assert house.readings("meter") == {"sent": 1}
    assert house.cluster.cli("repl", "meter", stdin="driver.pin('gpio17')\n") == "17\n"


def test_the_rules_of_another_tool_are_refused(house, tmp_path):
    alerts = {"rules.yaml": "groups: [{name: pods, rules: [{alert: Down, expr: up == 0}]}]"}
    new_project(folder := tmp_path / "counter", "c")
    deploy(house, write(folder, {"rules.yaml": "flags: [away]"}))
    assert "rules.yaml:1: " in house.refusal("deploy", write(folder, alerts), "--prune")
