"""A cluster of 0.3.0, made by that release's simulator and CLI, is upgraded while its rules run."""

from contextlib import closing

import pytest

from tests.conftest import BIN, SimCluster, own_port
from tests.e2e.support.desk import CORE, HARDWARE, Desk
from tests.e2e.support.projects import House, switch
from tests.support.releases import release

HEATER = 4
RULES = """
numbers: {setpoint: {min: 5, max: 30, initial: 20}}
rules:
- {when: air.temperature_c < setpoint, until: air.temperature_c > setpoint + 1, then: heater on}
"""


@pytest.mark.tier("nightly")
def test_the_rules_keep_working_at_each_step(tmp_path):
    old, file = release("cc1eeec1", with_firmware=False), tmp_path / "rules.yaml"
    listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        desk = Desk(cluster)

        def start_card(program):
            options = ("--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")), "--no-ingress")
            board = ("--hardware", "devkit", "--sim-i2c", "sht4x")
            cluster.start("card", "--worker", *options, *board, program=program, keeps=True)

        def follows_the_temperature():
            desk.wait(f"{CORE}/pods/rules/proxy/", lambda status: status.get("ready"))
            for temperature, level in ((27, 0), (24, 1)):
                desk.send("PUT", f"{HARDWARE}/parts/sht4x", {"temperature_c": temperature})
                cluster.until(f"the heater is at {level}", lambda level=level: desk.level(HEATER) == level)

        cluster.start("control", *listen, program=old.sim, keeps=True)
        start_card(old.sim)
        desk.create("heater", driver="switch", pins={"pin": HEATER})
        desk.reads(desk.create("air", driver="sht4x", intervalMs=200), temperature_c=22, humidity_pct=45)
        file.write_text(RULES)
        cluster.run(str(old.cli), "rules", "apply", str(file))
        cluster.run(str(old.cli), "devices", "set", "setpoint", "25")
        follows_the_temperature()

        assert cluster.processes["control"].stop() == 0
        cluster.start("control", *listen, keeps=True)
        follows_the_temperature()
        assert "active" in cluster.cli("rules", "list")

        assert "node card runs 0.3.0" in cluster.cli("rules", "apply", str(file), code=1)

        assert cluster.processes["card"].stop() == 0
        start_card(BIN / "kube32-sim")
        follows_the_temperature()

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
def test_a_project_moves_with_its_values_once_its_board_is_updated(tmp_path):
    old, meter = release("cc1eeec1"), {"driver": "pulse-meter", "pins": {"pin": 7}}
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        house = House(cluster)
        listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
        cluster.start("control", *listen, program=old.sim, keeps=True)
        join = ("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")))
        cluster.start("old", *join, "--hardware", "devkit", program=old.k32node, keeps=True)
        rules = (
            "numbers: {setpoint: {max: 30, initial: 21}}\nrules: [{while: setpoint > 25, then: heater on}]"
        )
        folder = house.write("heating", {"heater": switch(HEATER), "meter": meter}, rules)
        cluster.run(str(old.cli), "deploy", folder, "--node", "old")
        house.act("setpoint", action="set", value=28)
        house.act("meter", action="reset", total=777)
        house.turns("old", HEATER, True)

        assert cluster.processes["control"].stop() == 0
        cluster.start("control", *listen, keeps=True)
        house.add_board("new")
        assert "run kube32-build update old" in house.refusal("deploy", folder, "--node", "new")
        assert cluster.processes["old"].stop() == 0
        cluster.board("old", "--hardware", "devkit", keeps=True)
        house.turns("old", HEATER, True)
        cluster.cli("deploy", folder, "--node", "new")
        assert {pod["spec"]["nodeName"] for pod in house.items(f"{CORE}/pods").values()} == {"new"}
        assert (house.readings("setpoint")["value"], house.readings("meter")["energy_kwh"]) == (28, 777)
        house.turns("new", HEATER, True)
        house.turns("old", HEATER, False)
