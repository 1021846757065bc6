"""`deploy` refuses what it knows will go wrong, and none of its guards stops a correct use."""

import hashlib
import json
from contextlib import closing

import pytest

from tests.conftest import SimCluster
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support.desk import CORE
from tests.e2e.support.projects import House, switch

pytestmark = pytest.mark.both_control_planes
IDENTITY = """
    import machine, network, kube32
    mac = network.WLAN().config("mac")
    kube32.route("/")(lambda request: [machine.unique_id().hex(), mac.hex(), %d])
    kube32.route("/id")(lambda request: {"id": machine.unique_id().hex()})
"""
IDENTITY_DRIVER = """
    import machine
    from kube32 import driver
    driver.readings(id="")(lambda: {"id": int.from_bytes(machine.unique_id()[:3], "big")})
"""
PUBLISHER = """
    from kube32 import mqtt, route

    def attempt(room):
        try:
            return mqtt.publish("home/" + room + "/alarm", 1)
        except OSError as error:
            return str(error)

    route("/")(lambda request: [attempt(room) for room in "hall a/b".split()])
"""
ON = {"action": "set", "on": True}
ZONES = [f"front_lawn_north_{number}" for number in range(12)]


@pytest.fixture(scope="module")
def shared_house(tmp_path_factory, control_plane_kind):
    folder = tmp_path_factory.mktemp("house")
    with closing(SimCluster(folder, control_plane_kind=control_plane_kind, long_leases=True)) as cluster:
        cluster.control_plane("control", "--hardware", "devkit")
        yield House(cluster)


@pytest.fixture
def house(shared_house):
    yield shared_house
    for item in json.loads(shared_house.cluster.cli("projects", "-o", "json"))["items"]:
        shared_house.cluster.cli("remove", item["name"], "--yes", "--force")


def has_id(response):
    return "id" in response


def test_deploy_closes_its_own_service_and_not_one_that_the_user_exposed(house, tmp_path):
    cli, folder = house.cluster.cli, write(tmp_path / "hut", {"main.py": IDENTITY % 1})
    cli("deploy", folder)
    house.cluster.kubectl("expose", "deployment", "hut", "--type=NodePort", "--port=80", "--name=hut-lan")
    write(tmp_path / "hut", {"main.py": "import kube32\nkube32.every(60, print)"})
    said = cli("deploy", folder, code=None)
    assert "service/hut deleted" in said and "hut-lan" not in said
    assert "hut-lan" not in cli("deploy", folder, "--prune", code=None)
    assert "hut-lan" in house.items(f"{CORE}/services")


def test_a_variable_that_nothing_sets_is_an_error(house, tmp_path):
    main = "from kube32 import env, route\nroute('/')(lambda request: [request.form.get('p') == env('DOOR')])"
    folder = write(tmp_path / "door", {"main.py": main})
    assert "main.py:2: nothing sets the variable 'DOOR'" in house.refusal("deploy", folder)
    write(tmp_path / "door", {"secrets.yaml": "DOOOR: a"})
    assert "did you mean 'DOOOR'" in house.refusal("deploy", folder)
    assert "would be created" in house.cluster.cli("deploy", folder, "--env", "DOOR=a", "--plan")


def test_a_computed_topic_is_granted_from_its_constant_parts_and_any_other_raises(house, tmp_path):
    house.cluster.cli("deploy", write(tmp_path / "alarm", {"main.py": PUBLISHER}))
    assert (
        pod_of(house.cluster, "alarm")["metadata"]["annotations"]["kube32.io/mqtt-publish"] == "home/+/alarm"
    )
    granted, other = ask(house.cluster, "alarm")
    assert granted is False  # the cluster has no broker
    assert "kube32.io/mqtt-publish does not grant home/a/b/alarm" in other


def test_a_topic_that_the_cluster_would_drop_is_an_error(house, tmp_path):
    folder = write(tmp_path / "alarm", {"main.py": PUBLISHER.replace("home/", "homeassistant/")})
    assert "main.py:6: the topic homeassistant/+/alarm is reserved" in house.refusal("deploy", folder)
    write(tmp_path / "alarm", {"main.py": PUBLISHER})
    house.cluster.kubectl("annotate", "namespace", "default", "kube32.io/mqtt-publish=team/#")
    said = house.refusal("deploy", folder)
    house.cluster.kubectl("annotate", "namespace", "default", "kube32.io/mqtt-publish-")
    assert "of namespace default does not allow the topic home/+/alarm" in said


def test_an_identity_outlasts_edits_and_differs_between_programs_and_replicas(house, tmp_path):
    cluster = house.cluster
    cluster.cli("deploy", write(tmp_path / "one", {"main.py": IDENTITY % 1}))
    *first, _ = ask(cluster, "one")
    cluster.cli("deploy", write(tmp_path / "one", {"main.py": IDENTITY % 2}))
    assert ask(cluster, "one") == [*first, 2]
    cluster.cli("deploy", write(tmp_path / "two", {"main.py": IDENTITY % 2}))
    assert {*ask(cluster, "two")}.isdisjoint(first)

    cluster.kubectl("scale", "deployment/one", "--replicas=2")
    pods = house.wait(f"{CORE}/pods?labelSelector=app%3Done", lambda pods: len(pods["items"]) == 2)["items"]
    ids = {house.wait(f"{CORE}/pods/{pod['metadata']['name']}/proxy/id", has_id)["id"] for pod in pods}
    assert len(ids) == 2 and first[0] in ids


def test_the_identity_of_a_device_has_its_cluster(house, tmp_path):
    files = {"devices.yaml": "devices: {probe: {driver: probe.py}}", "probe.py": IDENTITY_DRIVER}
    assert "warning" not in house.cluster.cli("deploy", write(tmp_path / "lab", files), code=None)
    cluster_uid = house.send("GET", "/api/v1/namespaces/kube-system")[1]["metadata"]["uid"]
    digest = hashlib.sha256(f"{cluster_uid}/default/Pod/probe-driver".encode()).digest()
    assert house.readings("probe") == {"id": int.from_bytes(digest[:3], "big")}
    assert "device/probe unchanged" in house.cluster.cli("deploy", str(tmp_path / "lab"))


def test_a_second_checkout_needs_one_consent_that_allows_nothing_else(house, tmp_path):
    cli, files = house.cluster.cli, {"devices.yaml": "devices: {fan: {driver: switch, pins: {pin: 4}}}"}
    (tmp_path / "copy").mkdir()
    first, second = write(tmp_path / "shed", files), write(tmp_path / "copy/shed", files)
    cli("deploy", first)
    assert "add --same-project once" in house.refusal("deploy", second)
    cli("deploy", second, "--same-project")
    assert all("device/fan unchanged" in cli("deploy", folder) for folder in (first, second))

    other = house.write("barn", {"fan": switch(5)})
    others = ("--same-project", "--overwrite-secret", "--break-dependents", "--lose-values", "--lose-files")
    assert "belongs to project shed; rename it, or add --take-over" in house.refusal("deploy", other, *others)


def test_deleting_what_another_project_reads_needs_its_own_consent(house, tmp_path):
    cli = house.cluster.cli
    cli("deploy", house.write("yard", {"air": {"driver": "flag"}, "fan": switch(4)}))
    cli("deploy", write(tmp_path / "vent", {"main.py": "import kube32\nair = kube32.Device('air')"}))
    folder = house.write("yard", {"fan": switch(4)})
    said = house.refusal("deploy", folder, "--prune", "--take-over", "--lose-values")
    assert "deployment/vent of project vent uses it" in said and "add --break-dependents" in said
    assert "device/air deleted" in cli("deploy", folder, "--prune", "--break-dependents")


def test_rules_and_a_page_run_under_pod_security_baseline(house):
    kubectl, label = house.cluster.kubectl, "pod-security.kubernetes.io/enforce"
    kubectl("label", "namespace", "default", f"{label}=baseline")
    try:
        devices = json.dumps({"page": "public", "devices": {"fan": switch(4)}})
        rules = "flags: [hot]\nrules: [{while: hot, then: fan on}]"
        house.cluster.cli("deploy", house.write("porch", devices, rules))
        house.act("hot", action="set", on=True)
        house.turns("control", 4, True)
        assert house.cluster.http("GET", f"{CORE}/services/porch-page/proxy/")[0] == 200
    finally:
        kubectl("label", "namespace", "default", f"{label}-")


def test_an_interlock_of_twelve_long_names_works_with_a_block_of_each(house, tmp_path):
    outputs = [f"garden.{zone}" for zone in ZONES]
    blocks = [f"block {output}" for output in outputs]
    rules = {"flags": ["wet"], "interlocks": [outputs], "rules": [{"while": "wet", "then": blocks}]}
    files = {
        "devices.yaml": "devices: {garden: {driver: garden.py}}",
        "garden.py": f"from kube32 import driver\ndriver.outputs({', '.join(map(repr, ZONES))})(print)",
        "rules.yaml": json.dumps(rules),
    }
    house.cluster.cli("deploy", write(tmp_path / "garden", files))
    first, last = (f"{CORE}/pods/garden-driver/proxy/outputs/{zone}" for zone in (ZONES[0], ZONES[-1]))
    for path in (first, last):
        house.cluster.until("the zone opens", lambda path=path: house.send("POST", path, ON)[1].get("ok"))
        house.wait(path, lambda report: report["readings"]["on"])
    house.wait(first, lambda report: report["reason"] == "interlock")
    house.act("wet", action="set", on=True)
    house.wait(last, lambda report: report["reason"] == "blocked" and not report["readings"]["on"])
