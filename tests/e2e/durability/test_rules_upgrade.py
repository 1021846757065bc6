"""A cluster of 0.3.0 is upgraded, and its rules keep working.

That release's tools wrote both archives, and then all nodes got a SIGTERM. Never regenerate them.
releases/cc1eeec1-desk.tar.xz has two simulators. `card` ran RULES, its Devices, and a setpoint of 25.
releases/cc1eeec1-heating.tar.xz has a simulator and the firmware's worker `old`. That ran the project `heating`, with
a setpoint of 28 and a meter's total of 777.
"""

from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.durability.stored import unpack
from tests.e2e.support.desk import CORE, HARDWARE, Desk
from tests.e2e.support.projects import House

HEATER = 4
RULES = """
numbers: {setpoint: {min: 5, max: 30, initial: 20}}
rules:
- {when: air.temperature_c < setpoint, until: air.temperature_c > setpoint + 1, then: heater on}
"""


def test_the_rules_keep_working_at_each_step(tmp_path):
    unpack("cc1eeec1-desk", tmp_path, "simulator")
    file = tmp_path / "rules.yaml"
    listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        desk = Desk(cluster)

        def follows_the_temperature():
            desk.wait(f"{CORE}/pods/rules/proxy/", lambda status: status.get("ready"))
            for temperature, level in ((27, 0), (24, 1)):
                desk.send("PUT", f"{HARDWARE}/parts/sht4x", {"temperature_c": temperature})
                cluster.until(f"the heater is at {level}", lambda level=level: desk.level(HEATER) == level)

        cluster.start("control", *listen, keeps=True)
        file.write_text(RULES)
        assert "node card runs 0.3.0" in cluster.cli("rules", "apply", str(file), code=1)

        options = ("--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")), "--no-ingress")
        cluster.start("card", "--worker", *options, "--hardware", "devkit", "--sim-i2c", "sht4x", keeps=True)
        follows_the_temperature()
        assert "active" in cluster.cli("rules", "list")

        assert "restarted" in cluster.cli("rules", "apply", str(file))
        assert desk.level(HEATER) == 1
        follows_the_temperature()
        assert "because air.temperature_c" in cluster.cli("rules", "list")

        file.write_text(RULES.replace("heater on", "heater on, override: 1h"))
        assert "kubectl delete pod heater-driver" in cluster.cli("rules", "apply", str(file), code=2)
        desk.delete_pods("heater-driver")
        desk.wait(f"{CORE}/services/heater/proxy/", lambda report: report.get("held_by") == "rule 1")
        assert "configured" in cluster.cli("rules", "apply", str(file))
        follows_the_temperature()


@pytest.mark.tier("nightly")
@pytest.mark.timeout(3600)
def test_a_project_moves_with_its_values_once_its_board_is_updated(tmp_path):
    unpack("cc1eeec1-heating", tmp_path, "simulator")
    folder = str(tmp_path / "projects/heating")
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        house = House(cluster)
        listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
        cluster.start("control", *listen, keeps=True)
        house.add_board("new")
        assert "run kube32-build update old" in house.refusal("deploy", folder, "--node", "new")
        cluster.board("old", "--hardware", "devkit", keeps=True)
        house.turns("old", HEATER, True)
        cluster.cli("deploy", folder, "--node", "new")
        assert {pod["spec"]["nodeName"] for pod in house.items(f"{CORE}/pods").values()} == {"new"}
        assert (house.readings("setpoint")["value"], house.readings("meter")["energy_kwh"]) == (28, 777)
        house.turns("new", HEATER, True)
        house.turns("old", HEATER, False)
