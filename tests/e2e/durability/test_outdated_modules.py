"""A project that a release has deployed runs on its old modules after an upgrade, until `deploy` replaces them.

releases/fd5d9d42-pond.tar.xz has a folder for each control plane, in which the tools and firmware of 0.8.0 did what
`Upgrade.deploy_with` does. Then came a SIGTERM for both nodes. Never regenerate it.
"""

from contextlib import closing

import pytest

from kube32 import __version__
from kube32.contract import NAMES
from kube32.contract.devices import OUTDATED_CONDITION, driver_digest
from kube32.hardware.history import VARIABLE
from kube32.model.objects import annotation, is_true
from kube32.model.releases import is_before
from tests.conftest import SimCluster, own_port
from tests.e2e.durability.stored import put_runtime_back, unpack
from tests.e2e.python.cluster import write
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.projects import House
from tests.support.pin_history import PinChanges
from tests.support.releases import LATEST_VERSION, latest

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes, pytest.mark.timeout(3600)]
PUMP, HEATER, FRIDGE, FAN, METER, LAWN = 4, 5, 6, 7, 15, 16
PROJECT = {
    "devices.yaml": """
        page: public
        devices:
          pump: {driver: switch, pins: {pin: 4}}
          heater: {driver: switch, pins: {pin: 5}}
          fridge: {driver: switch, pins: {pin: 6}, config: {restore: true}}
          fan: {driver: switch, pins: {pin: 7}}
          meter: {driver: pulse-meter, pins: {pin: 15}, intervalMs: 50, config: {unit: count, save-s: 3600}}
          garden: {driver: relays.py, pins: {lawn: 16}}
    """,
    "relays.py": """
        from kube32 import driver
        from machine import Pin

        pin = Pin(driver.pin("lawn"), Pin.OUT)
        driver.outputs("lawn")(lambda index, on: pin.value(on))
    """,
    "rules.yaml": """
        numbers: {setpoint: {max: 30, initial: 20}}
        flags: [dry, hot]
        rules:
        - {name: dry run, while: dry, then: block pump}
        - {name: too hot, while: hot, then: block fridge}
        - {name: frost, while: setpoint > 25, then: heater on}
    """,
}


class Upgrade:
    """The project runs on the worker `card`."""

    def __init__(self, cluster):
        self.cluster, self.house, self.folder = cluster, House(cluster), str(cluster.folder / "pond")
        self._listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")

    def deploy_with(self, release):
        self.old, is_board = release, self.cluster.control_plane_kind == "firmware"
        write(self.cluster.folder / "pond", PROJECT)
        program = release.k32node if is_board else release.sim
        self.cluster.start(
            "control", *self._listen, *["--control-plane"] * is_board, keeps=True, program=program
        )
        self.start_card(program=release.k32node)
        self.old_cli("deploy", self.folder, "--node", "card")
        for name, value in (("setpoint", "28"), ("dry", "on"), ("fridge", "on")):
            self.old_cli("devices", "set", name, value)

    def old_cli(self, *words):
        return self.cluster.run(str(self.old.cli), *words)

    def start_card(self, **program):
        join = ("--worker", "--kubeconfig", str(self.cluster.kubeconfig.with_name("worker.kubeconfig")))
        if program:
            self.cluster.start("card", *join, "--hardware", "devkit", keeps=True, **program)
        else:
            self.cluster.board("card", "--hardware", "devkit", keeps=True)

    def start_control_plane(self):
        self.cluster.start("control", *self._listen, keeps=True)

    def update_control_plane(self):
        assert self.cluster.processes["control"].stop() == 0
        self.start_control_plane()

    def update_card(self):
        assert self.cluster.processes["card"].stop() == 0
        self.start_card()

    def modules(self):
        pods = self.house.items(f"{CORE}/pods")
        return {name.partition("-")[0]: annotation(pod, NAMES.ann_wasm_sha256) for name, pod in pods.items()}

    def check(self):
        """What the release has promised."""
        house = self.house
        house.wait(f"{CORE}/pods/pump-driver/proxy/", lambda report: report.get("blocked_by") == "dry run")
        house.wait(f"{DEVICES}/pump", lambda device: device["status"]["phase"] == "Running")
        assert "blocked by dry run" in self.cluster.cli("devices", "set", "pump", "on", code=1)
        house.turns("card", HEATER, True)
        assert house.readings("setpoint") == {"value": 28}


@pytest.fixture
def upgrade(tmp_path, control_plane_kind, monkeypatch):
    monkeypatch.setenv(VARIABLE, str(tmp_path / "pins.txt"))
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        yield Upgrade(cluster)


@pytest.fixture
def old_modules(upgrade):
    """Starts today's nodes on the data of 0.8.0, and returns the modules that ran then."""
    cluster = upgrade.cluster
    modules = unpack("fd5d9d42-pond", cluster.folder, cluster.control_plane_kind)["modules"]
    put_runtime_back("fd5d9d42", cluster.folder)
    upgrade.start_control_plane()
    upgrade.start_card()
    upgrade.house.wait(f"{DEVICES}/pump", lambda device: is_true(device, OUTDATED_CONDITION))
    upgrade.check()
    assert upgrade.modules() == modules
    return modules


def test_deploy_replaces_every_module_and_keeps_the_values(upgrade, old_modules, tmp_path):
    house, cli = upgrade.house, upgrade.cluster.cli
    house.act("fridge", action="set", on=True)
    house.act("fan", action="set", on=True)
    house.act("garden", action="set", lawn=True)
    meter = f"{CORE}/pods/meter-driver/proxy/"
    cli("board", "card", "pulse", str(METER), "--count", "40", "--every", "50ms")
    assert house.wait(meter, lambda report: report["live"]["total"] == 40)["readings"]["total"] < 40

    plan = cli("deploy", upgrade.folder, "--plan")
    for line in (
        "device/pump would be restarted with this release's driver",
        "device/setpoint would be restarted with this release's driver",
        "device/fan would be restarted with this release's driver, which turns fan off",
        "device/fridge would be restarted with this release's driver, which interrupts fridge briefly",
        "device/heater would be restarted with this release's driver, which interrupts heater briefly",
        "device/garden would be restarted with this release's Python runtime, which turns garden.lawn off",
        "rules/rules would be restarted with this release's module: 3 rules, on node card, also offline",
    ):
        assert line in plan.splitlines()
    assert "deployment.apps/pond-page would be configured" in plan
    assert upgrade.modules() == old_modules

    cli("deploy", upgrade.folder)
    assert not upgrade.modules().items() & old_modules.items()
    upgrade.check()
    house.turns("card", FRIDGE, True)
    assert not house.is_high("card", FAN) and not house.is_high("card", LAWN)
    assert house.readings("meter")["total"] == 40
    assert "held by frost" in cli("devices", "set", "heater", "off", code=1)
    assert not any(change.duty for change in PinChanges(tmp_path / "pins.txt").of("card", PUMP))
    assert all(" unchanged" in line for line in cli("deploy", upgrade.folder, "--plan").splitlines())


def test_new_rules_name_an_outdated_driver_and_deploy_replaces_it(upgrade, old_modules):
    cli = upgrade.cluster.cli
    said = cli("rules", "apply", f"{upgrade.folder}/rules.yaml", code=None)
    assert "device/pump runs an outdated driver; deploy its project" in said
    assert upgrade.modules()["setpoint"] != old_modules["setpoint"]
    assert upgrade.modules()["pump"] == old_modules["pump"]
    upgrade.check()
    assert "device/pump restarted with this release's driver" in cli("deploy", upgrade.folder)
    upgrade.check()
    upgrade.house.turns("card", FRIDGE, True)


def test_old_and_new_parts_work_together_inside_the_version_window(upgrade):
    """Early in a release, its version and some modules still equal those of the latest release."""
    house, cli = upgrade.house, upgrade.cluster.cli
    upgrade.deploy_with(latest())
    old_modules = upgrade.modules()
    has_new_driver = old_modules["pump"] != driver_digest("switch")
    said = cli("deploy", upgrade.folder, code=None)
    has_new_rules = upgrade.modules()["rules"] != old_modules["rules"]
    assert ("rules/rules restarted" in said) == has_new_rules
    if has_new_driver and is_before(LATEST_VERSION, __version__):
        assert f"the control plane runs {LATEST_VERSION}, so " in said
    assert upgrade.modules()["pump"] == old_modules["pump"]
    upgrade.check()  # new rules, and old drivers

    upgrade.update_control_plane()
    house.wait(f"{DEVICES}/pump", lambda device: is_true(device, OUTDATED_CONDITION) == has_new_driver)
    upgrade.check()  # a new control plane, and an old node
    said = cli("deploy", upgrade.folder)
    assert ("device/pump restarted with this release's driver" in said) == has_new_driver
    assert upgrade.modules()["pump"] == driver_digest("switch")
    upgrade.check()  # new rules and drivers, on an old node
    house.turns("card", FRIDGE, True)

    assert ("rules/rules restarted" in upgrade.old_cli("deploy", upgrade.folder)) == has_new_rules
    assert upgrade.modules()["rules"] == old_modules["rules"]
    upgrade.check()  # old rules, and new drivers
    upgrade.update_card()
    upgrade.check()
    upgrade.old_cli("devices", "set", "dry", "off")
    house.wait(f"{CORE}/pods/pump-driver/proxy/", lambda report: "blocked_by" not in report)
    assert cli("devices", "set", "pump", "on") == "device/pump on=true\n"
