"""Blocks, holds and interlocks through deploy, edits and removals, judged by the recorded pin changes."""

import json
import signal
import time
from pathlib import Path

import pytest

from kube32.conformance.broker import USERNAME, Broker, find_mosquitto
from kube32.hardware.history import VARIABLE
from tests.conftest import own_port
from tests.e2e.python.cluster import write
from tests.e2e.support.desk import CORE
from tests.e2e.support.projects import House, house_with_two_boards, switch
from tests.support.pin_history import PinChanges
from tests.support.waiting import until

pytestmark = pytest.mark.both_control_planes
PUMP, HEATER, UP, DOWN, LAMP = 4, 5, 6, 7, 15
DRY = "flags: {dry: {initial: on}}\nrules: [{name: dry run, while: dry, then: block pump}]\n"
FROST = "flags: {cold: {initial: on}}\nrules: [{name: frost, while: cold, then: heater on}]\n"


@pytest.fixture(scope="module")
def running(tmp_path_factory, control_plane_kind):
    folder = tmp_path_factory.mktemp("guards")
    pins = PinChanges(folder / "pins.txt")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(VARIABLE, str(pins.file))
        with house_with_two_boards(folder, control_plane_kind, pods=12) as house:
            house.pins = pins
            yield house


@pytest.fixture
def house(running):
    running.begun_s = time.monotonic()
    yield running
    for project in json.loads(running.cluster.cli("projects", "-o", "json"))["items"]:
        running.cluster.cli("remove", f"project/{project['name']}", "--yes", "--force")


def was_on(house, pin, node="card"):
    return any(change.duty for change in house.pins.of(node, pin) if change.at_s > house.begun_s)


def deploy(house, *project, options=()):
    return house.cluster.cli("deploy", house.write(*project), "--node", "card", *options, code=None)


def has_reason(house, name, reason):
    house.wait(f"{CORE}/pods/{name}-driver/proxy/", lambda report: report.get("reason") == reason)


def test_a_blocked_output_stays_off_through_a_deploy_edits_a_rename_and_its_removal(house):
    cli = house.cluster.cli
    assert "rules/rules created" in deploy(house, "well", {"pump": switch(PUMP, initial=True)}, DRY)
    has_reason(house, "pump", "blocked")
    assert "on=false (blocked by dry run)" in cli("devices", "get", "pump")
    assert cli("devices", "describe", "pump").endswith("Reason:\n  blocked by dry run\n")
    assert "device pump: blocked by dry run" in cli("devices", "set", "pump", "on", code=1)

    edited = {"pump": switch(PUMP, initial=True, **{"class": "valve"})}
    assert "device/pump configured; its driver restarts\n" in deploy(house, "well", edited, DRY)
    said = deploy(house, "well", edited, f"name: tank\n{DRY}")
    assert "rules/rules deleted" in said and "rules/tank created" in said and "turns on" not in said
    has_reason(house, "pump", "blocked")
    assert "turns on" not in cli("remove", "project/well", "--yes", code=None)
    assert not was_on(house, PUMP)


def test_a_pruned_output_does_not_return_when_its_block_goes(house):
    deploy(house, "well", {"pump": switch(PUMP, initial=True), "lamp": switch(LAMP)}, DRY)
    has_reason(house, "pump", "blocked")
    rules = DRY.replace("block pump", "block lamp")
    assert "device/pump deleted" in deploy(house, "well", {"lamp": switch(LAMP)}, rules, options=["--prune"])
    assert not was_on(house, PUMP)


def test_an_unlisted_output_does_not_return_when_its_block_goes(house):
    deploy(house, "well", {"pump": switch(PUMP, initial=True), "lamp": switch(LAMP)}, DRY)
    has_reason(house, "pump", "blocked")
    said = deploy(house, "well", {"lamp": switch(LAMP)}, DRY.replace("block pump", "block lamp"))
    assert "no longer lists device/pump" in said and "pump stays off" in said
    house.wait(f"{CORE}/pods/pump-driver/proxy/", lambda report: report["reason"] != "blocked")
    assert not was_on(house, PUMP)
    assert house.cluster.cli("devices", "set", "pump", "on") == "device/pump on=true\n"


def test_removing_a_block_releases_the_output_and_drops_its_suspended_on(house, tmp_path):
    cli, devices = house.cluster.cli, {"pump": switch(PUMP, initial=True)}
    second = tmp_path / "leak.yaml"
    second.write_text("flags: {wet: {initial: on}}\nrules: [{name: leak, while: wet, then: block pump}]")
    deploy(house, "well", devices, DRY)
    cli("rules", "apply", str(second))
    has_reason(house, "pump", "blocked")
    assert "stays off" not in deploy(house, "well", devices, "flags: {dry: {initial: on}}")
    assert "device pump: blocked by " in cli("devices", "set", "pump", "on", code=1)
    assert not was_on(house, PUMP)

    assert "pump stays off: it was on before its block" in cli("rules", "delete", "leak", code=None)
    house.wait(
        f"{CORE}/pods/pump-driver/proxy/", lambda report: report["reason"] not in ("blocked", "no_verdict")
    )
    assert not was_on(house, PUMP)
    cli("devices", "set", "pump", "on")
    house.turns("card", PUMP, True)


@pytest.mark.parametrize("holds_first", [True, False])
def test_a_hold_and_another_files_off_are_refused_in_either_order(house, tmp_path, holds_first):
    cli, hold, off = house.cluster.cli, tmp_path / "frost.yaml", tmp_path / "away.yaml"
    deploy(house, "well", {"heater": switch(HEATER)}, "flags: [cold, away]")
    hold.write_text("rules: [{while: cold, then: heater on}]")
    off.write_text("rules: [{when: away, then: heater off unless held}]")
    first, second = (hold, off) if holds_first else (off, hold)
    cli("rules", "apply", str(first))
    refusal = house.refusal("rules", "apply", str(second))
    assert f"rules/{first.stem} " in refusal and "then: block heater" in refusal
    off.write_text("rules: [{when: away, then: heater off, manual: true}]")
    for file in (off, hold):
        cli("rules", "apply", str(file))
    for file in (off, hold):
        cli("rules", "delete", file.stem)


def test_rules_without_a_pod_keep_an_output_off_until_they_are_deleted(house):
    cli = house.cluster.cli
    deploy(house, "well", {"pump": switch(PUMP)}, DRY)
    has_reason(house, "pump", "blocked")
    house.cluster.kubectl("patch", "configmap", "rules", "--type=merge", '-p={"data":{"spec":null}}')
    house.delete_pods("rules")
    assert "blocked by dry run" in cli("devices", "set", "pump", "on", code=1)
    house.delete_pods("pump-driver")
    has_reason(house, "pump", "no_verdict")
    said = cli("devices", "set", "pump", "on", code=1)
    assert "blocked until the rules rules run" in said and "kube32-cli rules delete" in said
    assert not was_on(house, PUMP)
    cli("rules", "delete", "rules")
    assert cli("devices", "set", "pump", "on") == "device/pump on=true\n"


def test_a_failed_deploy_guards_new_outputs_and_leaves_the_running_rules_their_own(house):
    cli, folder = house.cluster.cli, house.write("well", {"heater": switch(HEATER)}, FROST)
    cli("deploy", folder, "--node", "card")
    house.turns("card", HEATER, True)
    devices = {"heater": switch(HEATER, **{"class": "fan"}), "pump": switch(PUMP, initial=True)}
    rules = FROST.replace("}]", "}, {while: not cold, then: [block heater, block pump, block own.a]}]")
    house.write("well", devices | {"own": {"driver": "own.py"}}, rules)
    Path(folder, "own.py").write_text("from kube32 import driver\ndriver.outputs(*'b c'.split())(max)")
    said = cli("deploy", folder, code=2)
    assert "pump, own.all cannot be turned on until the new rules run" in said
    assert "rules delete rules" in said
    house.turns("card", HEATER, True)
    has_reason(house, "pump", "no_verdict")
    assert not was_on(house, PUMP)

    Path(folder, "own.py").write_text("from kube32 import driver\ndriver.outputs('a')(max)")
    cli("deploy", folder)
    house.turns("card", PUMP, True)


def test_rendered_manifests_guard_an_output_from_its_first_start(house):
    folder = house.write("well", {"pump": switch(PUMP, initial=True)}, DRY)
    manifests = house.cluster.cli("deploy", folder, "--dry-run", "--node", "card")
    assert manifests.index("kind: ConfigMap") < manifests.index("kind: Device")
    house.cluster.kubectl("apply", "-f", "-", stdin=manifests)
    has_reason(house, "pump", "blocked")
    assert not was_on(house, PUMP)


def test_a_plan_names_the_outputs_that_a_restart_switches(house):
    before = {"pump": switch(PUMP), "heater": switch(HEATER, restore=True), "up": switch(UP)}
    deploy(house, "well", before)
    for name in ("pump", "heater"):
        house.act(name, action="set", on=True)
    after = {
        "pump": switch(PUMP, **{"class": "fan"}),
        "heater": switch(HEATER, restore=True, **{"class": "fan"}),
        "up": switch(UP, initial=True),
    }
    said = deploy(house, "well", after, options=["--plan"])
    for name, effect in (
        ("pump", "turns pump off"),
        ("heater", "interrupts heater briefly"),
        ("up", "turns up on"),
    ):
        assert f"device/{name} would be configured; its driver restarts, which {effect}\n" in said
    deploy(house, "well", after)
    assert [house.readings(name)["on"] for name in before] == [False, True, True]


async def test_an_off_against_a_hold_is_refused_for_every_client(house, tmp_path):
    cli, refusal = house.cluster.cli, "held by frost; give that rule an override"
    folder = house.write("well", {"heater": switch(HEATER)}, FROST)
    program = """
        import kube32

        @kube32.route("/")
        def stop(request):
            try:
                return kube32.Device("heater").set(on=False)
            except OSError as error:
                return {"error": str(error)}
    """
    cli("deploy", write(Path(folder), {"main.py": program}), "--node", "card")
    has_reason(house, "heater", "held")
    on_since_s = time.monotonic()
    assert cli("devices", "set", "heater", "off", code=1) == f"kube32-cli: device heater: {refusal}\n"
    assert refusal in house.wait(f"{CORE}/services/well/proxy/", lambda body: "error" in body)["error"]

    if find_mosquitto() is None:
        pytest.skip("mosquitto is not installed; run make deps")
    broker, topics = Broker(tmp_path), "kube32/control/default/heater"
    await broker.start()
    try:
        cli(
            "mqtt",
            "connect",
            broker.url,
            "--cluster=control",
            "-u",
            USERNAME,
            "--password-stdin",
            stdin=broker.password,
        )
        async with broker.client() as client:
            await until(lambda: f"{topics}/state" in client.latest)
            await client.publish(f"{topics}/set", "off")
            await client.flush()
            house.cluster.until("the refusal", lambda: refusal in cli("mqtt", "status", code=None))
            assert json.loads(client.latest[f"{topics}/state"])["readings"] == {"on": True}
        cli("mqtt", "disconnect")
    finally:
        await broker.stop()
    assert [change for change in house.pins.of("card", HEATER) if change.at_s > on_since_s] == []


def test_a_command_waits_for_an_interlock_across_boards(house):
    cli = house.cluster.cli
    devices = {"up": switch(UP) | {"nodeName": "card"}, "down": switch(DOWN) | {"nodeName": "control"}}
    folder = house.write("well", devices, "numbers: {level: {}}\ninterlocks: [[up, down]]")
    program = """
        import kube32

        @kube32.route("/")
        def lower(request):
            try:
                return kube32.Device("down").set(on=True)
            except OSError as error:
                return {"error": str(error)}
    """
    assert "device/level created on node card\n" in cli("deploy", write(Path(folder), {"main.py": program}))
    assert house.wait(f"{CORE}/services/well/proxy/", lambda body: "on" in body) == {"on": True}
    assert cli("devices", "set", "up", "on") == "device/up on=true\n"
    assert not house.is_high("control", DOWN)

    house.cluster.kubectl("patch", "configmap", "rules", "--type=merge", '-p={"data":{"spec":null}}')
    house.delete_pods("rules")
    assert "were not confirmed to be off" in cli("devices", "set", "down", "on", code=1)
    assert "its interlock" in house.send("GET", f"{CORE}/services/well/proxy/")[1]["error"]
    assert house.is_high("card", UP) and not house.is_high("control", DOWN)


def test_a_final_fade_is_part_of_its_sequence(house):
    cli, lamp = house.cluster.cli, {"driver": "light", "pins": {"pin": LAMP}}
    deploy(
        house,
        "well",
        {"lamp": lamp},
        "rules: [{name: dusk, then: [lamp 100%, wait 100ms, lamp off over 30m]}]",
    )
    assert "it ends in 30m" in cli("rules", "start", "dusk")
    house.wait(f"{CORE}/pods/lamp-driver/proxy/", lambda report: report["fade_end_at"])
    assert " running " in cli("rules", "list")
    assert cli("rules", "stop", "dusk", code=None) == "rules/rules: dusk stopped\n"
    assert house.pins.of("card", LAMP)[-1].duty == 0


@pytest.mark.tier("nightly")
def test_a_power_cut_keeps_a_deployed_guard(own_cluster, tmp_path, monkeypatch):
    house, pins = House(own_cluster), PinChanges(tmp_path / "pins.txt")
    monkeypatch.setenv(VARIABLE, str(pins.file))
    options = ("card", "--hardware", "devkit", "--listen", f"127.0.0.1:{own_port()}", "--enable-flash")
    card = own_cluster.start(*options)
    deploy(house, "well", {"pump": switch(PUMP, initial=True)}, DRY)
    card.stop(signal.SIGKILL)
    own_cluster.start(*options)
    has_reason(house, "pump", "blocked")
    assert not any(change.duty for change in pins.of("card", PUMP))
    own_cluster.cli("devices", "set", "dry", "off")
    house.turns("card", PUMP, True)


def test_refused_rules_leave_the_outputs_of_a_new_driver_off(house):
    """Only the running driver tells its outputs, so the misspelled block is refused after it has started."""
    relays = """from kube32 import driver
from machine import Pin

def setup(names):
    pins = [Pin(driver.pin(name), Pin.OUT) for name in names]

    @driver.outputs(*names)
    def switch(index, on):
        pins[index].value(on)

setup(("pump", "lamp"))
"""
    board = {"driver": "relays.py", "pins": {"pump": PUMP, "lamp": LAMP}, "config": {"pump.initial": True}}
    rules = "flags: {dry: {initial: on}}\nrules: [{name: dry run, while: dry, then: block board.%s}]"
    folder = Path(house.write("well", {"board": board}, rules % "pmup"))
    (folder / "relays.py").write_text(relays)
    assert "pmup" in house.cluster.cli("deploy", str(folder), "--node", "card", code=2)
    assert not was_on(house, PUMP)

    (folder / "rules.yaml").write_text(rules % "pump")
    house.cluster.cli("deploy", str(folder), "--node", "card", code=None)
    house.wait(
        f"{CORE}/pods/board-driver/proxy/outputs/lamp", lambda report: report["reason"] != "no_verdict"
    )
    house.cluster.cli("devices", "set", "board.lamp", "on")
    house.turns("card", LAMP, True)
    assert not was_on(house, PUMP)
