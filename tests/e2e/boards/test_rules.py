"""`kube32-cli rules` with real drivers. Each control plane gets the other kind of node."""

import json
import re
import signal
import time
from contextlib import suppress
from urllib.request import Request, urlopen

import pytest

from tests.conftest import BIN, SimCluster, node_program, own_port
from tests.e2e.support.desk import CORE, DEVICES, HARDWARE, Desk
from tests.unit.rules.rig import EXAMPLE

pytestmark = pytest.mark.both_control_planes
RELAY, FAN, LAMP = 4, 5, 7
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"


@pytest.fixture(scope="module")
def desk(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("rules"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        start = cluster.worker if control_plane_kind == "firmware" else cluster.board
        start("card", "--hardware", "devkit", "--sim-i2c", "sht4x")
        desk = Desk(cluster)
        desk.create("button", driver="button", pins={"pin": 0})
        for name, pin in (("relay", RELAY), ("fan", FAN), ("valve", 6)):
            desk.create(name, driver="switch", pins={"pin": pin})
        desk.reads(desk.create("air", driver="sht4x", intervalMs=200), temperature_c=22, humidity_pct=45)
        yield desk
    finally:
        cluster.close()


@pytest.fixture
def rules(desk, tmp_path):
    def run(verb, text=None, *words, **options):
        if text is not None:
            (tmp_path / "rules.yaml").write_text(text)
        file = [] if verb == "list" else [str(tmp_path / "rules.yaml")]
        return desk.cluster.cli("rules", verb, *file, *words, **options)

    yield run
    run("delete", code=None)
    desk.cluster.cli("devices", "set", "relay", "off")
    warm(desk, 22)


def warm(desk, temperature):
    desk.send("PUT", f"{HARDWARE}/parts/sht4x", {"temperature_c": temperature})


def click(desk):
    for level, pressed in ((b"low", True), (b"open", False)):
        desk.send("PUT", f"{HARDWARE}/pins/0", level)
        desk.wait(
            f"{CORE}/services/button/proxy/", lambda report, p=pressed: report["readings"]["pressed"] == p
        )


def becomes(desk, pin, level):
    desk.cluster.until(f"GPIO {pin} is {level}", lambda: desk.level(pin) == level)


def test_a_command_stops_a_sequence(desk, rules):
    def stop(*words, code=0):
        return desk.cluster.cli("rules", "stop", *words, code=code)

    cycle = "{name: wet lawn, when: button.pressed, then: [valve on for 1s, wait 1s, relay on for 1h]}"
    rules("apply", f"rules: [{cycle}, {{name: pump, while: valve.on or relay.on, then: fan on}}]")
    assert stop("wet lawn") == "rules/rules: wet lawn was not running\n"
    click(desk)
    becomes(desk, RELAY, 1)
    assert re.search(r"wet lawn +running .*\n.*relay stays on for", rules("list"))
    assert "did you mean 'wet lawn'?" in stop("wet-lawn", code=1)
    assert "it is not a sequence" in stop("pump", code=1)
    assert "has no rules 'other'" in stop("wet lawn", "--rules", "other", code=1)
    assert "fan off" not in rules("log").split("fan on", 1)[1]
    assert stop("wet lawn", "--rules", "rules") == "rules/rules: wet lawn stopped\n"
    assert desk.level(RELAY) == 0
    becomes(desk, FAN, 0)


def test_a_stop_ends_a_command_from_before_an_edit_or_a_new_pod(desk, rules):
    cycle = "rules: [{name: cycle, when: button.pressed, then: relay on for 1h}]"

    def begin():
        rules("apply", cycle)
        click(desk)
        becomes(desk, RELAY, 1)

    def stop():
        output = desk.cluster.cli("rules", "stop", "cycle")
        assert desk.level(RELAY) == 0
        return output

    for old, new in (("1h", "2h"), ("relay", "valve"), (" for 1h", "")):
        begin()
        rules("apply", cycle.replace(old, new))
        assert stop() == "rules/rules: cycle stopped\n"
    begin()
    rules("apply", "rules: [{name: other, when: button.pressed, then: valve on}]")
    assert stop() == "cycle is no longer a rule; turned off relay\n"
    begin()
    uid = desk.send("GET", f"{CORE}/pods/rules")[1]["metadata"]["uid"]
    desk.send("DELETE", f"{CORE}/pods/rules")
    desk.wait(f"{CORE}/pods/rules", lambda pod: pod["metadata"]["uid"] != uid)
    desk.cluster.until("the new pod knows the command", lambda: "relay stays on" in rules("list"))
    assert stop() == "rules/rules: cycle stopped\n"
    desk.cluster.cli("devices", "set", "relay", "on")
    assert "relay stays on: set by a manual command" in desk.cluster.cli("rules", "stop", "cycle", code=None)


def test_a_command_starts_a_sequence(desk, rules):
    def start(name, code):
        return desk.cluster.cli("rules", "start", name, code=code)

    text = """
rules:
- {name: flush, then: [relay on for 1h, wait 1h, valve on for 30m], retrigger: ignore}
- {name: rinse, then: valve on for 1h}
- {name: airing, if: air.temperature_c > 28, then: fan on for 1h}
- {name: dry, while: air.humidity_pct < 90, then: block valve}
"""
    rules("apply", text)
    assert start("flush", None) == (
        "rules/rules: flush started; it ends in 1h30m\nkube32-cli: warning: valve stays off: blocked by dry\n"
    )
    assert desk.level(RELAY) == 1
    assert "'flush' was not started: it is already running" in start("flush", 1)
    assert "'rinse' has ended at once: valve stays off" in start("rinse", 1)
    assert "its 'if' is not true: air.temperature_c (22) <= 28" in start("airing", 1)


def test_rules_are_applied_edited_listed_and_deleted(desk, rules):
    assert rules("check", EXAMPLE).endswith("is valid: 3 rules, on node card, also offline\n")
    assert "No rules found" in rules("list", code=None)
    assert rules("apply") == "rules/rules created: 3 rules, on node card, also offline\n"
    pod = desk.send("GET", f"{CORE}/pods/rules")[1]
    click(desk)
    becomes(desk, RELAY, 1)
    warm(desk, 29)
    becomes(desk, FAN, 1)
    assert "unchanged" in rules("apply")

    mistake = rules("apply", EXAMPLE.replace("fan on", "fun on").replace("relay", "valve"), code=2)
    assert mistake.endswith("rules.yaml:7: unknown Device 'fun'; did you mean 'fan'?\n")
    assert (
        desk.send("GET", f"{CORE}/pods/rules")[1]["metadata"]["annotations"] == pod["metadata"]["annotations"]
    )

    assert "configured" in rules(
        "apply", EXAMPLE.replace("> 28", "> 35").replace("relay toggle", "relay off")
    )
    assert (desk.level(RELAY), desk.level(FAN)) == (1, 1)
    click(desk)
    becomes(desk, RELAY, 0)
    assert desk.send("GET", f"{CORE}/pods/rules")[1]["metadata"]["uid"] == pod["metadata"]["uid"]
    assert re.search(
        r"rules card rule 2 active 1 \w+ ago when air.temperature_c > 35 until air.temperature_c < 27 then fan on "
        r"because air.temperature_c \([0-9.]+\) >= 27 ",
        " ".join(rules("list").split()),
    )
    log = rules("log")
    assert re.search(
        r"^20\d\d-\d\d-\d\d \d\d:\d\d:\d\d  rule 1: button.pressed: relay toggle$", log, re.MULTILINE
    )
    assert ") > 28: fan on\n" in log
    assert "fan off" not in log.partition("fan on")[2]

    assert rules("delete") == "rules/rules deleted\n"
    assert desk.level(FAN) == 0
    assert json.loads(rules("list", None, "-o", "json")) == {"items": []}
    assert "has no rules 'rules'" in rules("delete", code=1)


def test_a_flag_blocks_an_output_and_a_person_overrides_a_hold(desk, rules):
    def devices(*words, **options):
        return desk.cluster.cli("devices", *words, **options)

    text = """
flags: [holiday]
rules:
- {name: away, while: holiday, then: block relay}
- {while: air.temperature_c < 25, then: relay on}
- {name: cooling, while: air.temperature_c < 25, then: fan on, override: 1h}
"""
    rules("apply", text)
    assert (desk.level(RELAY), desk.level(FAN)) == (1, 1)
    assert "held by rule 2; give that rule an override" in devices("set", "relay", "off", code=1)
    devices("set", "fan", "off")
    assert desk.level(RELAY) == 1
    devices("set", "holiday", "on")
    becomes(desk, RELAY, 0)
    assert "device relay: blocked by away" in devices("set", "relay", "on", code=1)
    assert devices("describe", "relay").endswith("Reason:\n  blocked by away\n")
    assert "set by a manual command" in devices("describe", "fan")
    listed = json.loads(rules("list", None, "-o", "json"))["items"][0]["rules"]
    assert [rule["state"] for rule in listed] == ["active", "overridden", "overridden"]
    assert listed[1]["reason"].endswith("< 25; relay is blocked by away")
    assert (desk.level(RELAY), desk.level(FAN)) == (0, 0)
    rules("delete")
    devices("set", "relay", "on")


def test_a_command_stops_a_final_fade(desk, rules, request):
    desk.create("lamp", driver="light", pins={"pin": LAMP})
    request.addfinalizer(lambda: desk.send("DELETE", f"{DEVICES}/lamp"))
    rules("apply", "rules: [{name: dusk, then: [lamp 100%, wait 100ms, lamp off over 30m]}]")
    assert "it ends in 30m" in desk.cluster.cli("rules", "start", "dusk")
    desk.cluster.until("the fade has begun", lambda: "lamp fades for" in rules("list"))
    assert desk.cluster.cli("rules", "stop", "dusk") == "rules/rules: dusk stopped\n"
    assert desk.send("GET", f"{CORE}/services/lamp/proxy/")[1]["fade_end_at"] == 0


def test_rendered_manifests_run_with_kubectl(desk, rules):
    for text in (EXAMPLE, EXAMPLE.replace("06:00", "07:00")):
        desk.cluster.kubectl("apply", "-f", "-", stdin=rules("render", text))
    desk.wait(f"{CORE}/pods/rules/proxy/", lambda status: status.get("ready"))
    click(desk)
    becomes(desk, RELAY, 1)
    assert "unchanged" in rules("apply")


def test_rules_for_two_nodes_migrate_with_their_timers(desk, rules, request):
    spec = {"driver": "chip-temp", "nodeName": "other"}
    desk.cluster.worker("other", "--hardware", "devkit")
    desk.send("POST", DEVICES, {"metadata": {"name": "chip"}, "spec": spec})
    request.addfinalizer(lambda: desk.send("DELETE", f"{DEVICES}/chip"))
    desk.reads(f"{CORE}/services/chip/proxy/", temperature_c=40)
    text = "rules:\n- when: button.pressed\n  then: relay on, wait 5s, relay toggle\n"
    rules("apply", text)
    text += "- {while: chip.temperature_c > 30, then: fan on}\n"
    assert rules("apply", text) == "rules/rules restarted: 2 rules, on any node, with failover\n"
    assert desk.level(FAN) == 1
    node = desk.send("GET", f"{CORE}/pods/rules")[1]["spec"]["nodeName"]
    click(desk)
    becomes(desk, RELAY, 1)
    desk.cluster.cli("move", "rules", "--to", "other" if node == "card" else "card")
    becomes(desk, RELAY, 0)
    assert "fan off" not in desk.cluster.kubectl("logs", "rules")
    assert "configured" in rules("apply", text.replace("> 30", "> 50"))
    assert desk.level(FAN) == 0


def test_a_thermostat_keeps_its_setpoint_and_its_edit_through_a_power_cut_without_the_control_plane(
    own_cluster, tmp_path
):
    cluster, desk, file = own_cluster, Desk(own_cluster), tmp_path / "heating.yaml"
    cluster.control_plane(keeps=True)
    port = own_port()
    board = ("--hardware", "devkit", "--sim-i2c", "sht4x", "--pod-port", str(port))

    def start(wait):
        arguments = (
            "--worker",
            "--kubeconfig",
            str(cluster.kubeconfig.with_name("worker.kubeconfig")),
            *board,
        )
        program = BIN / "kube32-sim" if cluster.control_plane_kind == "firmware" else node_program()
        return cluster.start("card", *arguments, program=program, keeps=True, wait=wait)

    def offline(pod, body=None):
        request = Request(f"http://127.0.0.1:{port}/", body, {"X-Kube32-Pod": f"default/{pod}"})
        with suppress(OSError), urlopen(request, timeout=10) as response:
            return json.load(response)
        return {}

    def heater_is(is_on):
        cluster.until("the heater", lambda: offline("heater-driver").get("readings") == {"on": is_on})

    node = start(wait=True)
    others = [
        {"key": "kube32.io/rules", "operator": "DoesNotExist"},
        {"key": "app", "operator": "NotIn", "values": ["a"]},
    ]
    for name, selector in (
        ("one", {"matchLabels": {"app": "other"}}),
        ("most", {"matchExpressions": others}),
    ):
        policy = {"metadata": {"name": name}, "spec": {"podSelector": selector, "policyTypes": ["Egress"]}}
        assert desk.send("POST", POLICIES, policy)[0] == 201  # neither selects the rules
    deny_all = {"metadata": {"name": "deny-all"}, "spec": {"podSelector": {}, "policyTypes": ["Ingress"]}}
    assert desk.send("POST", POLICIES, deny_all)[0] == 201  # the rules are exempt from it
    desk.create("heater", driver="switch", pins={"pin": RELAY})
    desk.reads(desk.create("air", driver="sht4x"), temperature_c=22, humidity_pct=45)
    text = "numbers: {setpoint: {min: 5, max: 30, initial: 20}}\nrules:\n- {while: %s, then: heater on}\n"
    file.write_text(text % "air.temperature_c < setpoint - 10")
    assert cluster.cli("rules", "apply", str(file)).startswith(
        "device/setpoint created\nrules/heating created"
    )
    cluster.cli("devices", "set", "setpoint", "25")
    file.write_text(text % "air.temperature_c < setpoint")
    assert cluster.cli("rules", "apply", str(file)).startswith("rules/heating configured")
    assert desk.level(RELAY) == 1
    time.sleep(6)  # a node stores its routes every few seconds

    node.stop(signal.SIGKILL)
    cluster.processes["control"].stop(signal.SIGKILL)
    start(wait=False)
    heater_is(True)
    assert offline("setpoint-driver", b'{"action":"set","value":20}')["ok"]
    heater_is(False)


@pytest.mark.tier("nightly")
def test_a_failover_keeps_a_hold_and_ends_a_sequence(own_cluster, tmp_path):
    cluster, desk, file = own_cluster, Desk(own_cluster), tmp_path / "rules.yaml"
    cluster.long_leases = False
    cluster.control_plane()
    cluster.board("card", "--hardware", "devkit")
    for name in ("other", "doomed"):
        cluster.worker(name, "--hardware", "devkit")
    desk.create("button", driver="button", pins={"pin": 0})
    for name, pin in (("relay", RELAY), ("fan", FAN)):
        desk.create(name, driver="switch", pins={"pin": pin})
    desk.send(
        "POST", DEVICES, {"metadata": {"name": "chip"}, "spec": {"driver": "chip-temp", "nodeName": "other"}}
    )
    desk.reads(f"{CORE}/services/chip/proxy/", temperature_c=40)
    file.write_text(
        "rules:\n- {when: button.pressed, then: [relay toggle, wait 1h, relay toggle]}\n"
        "- {while: chip.temperature_c > 30, then: fan on}\n"
    )
    cluster.cli("rules", "apply", str(file))
    if desk.send("GET", f"{CORE}/pods/rules")[1]["spec"]["nodeName"] != "doomed":
        cluster.cli("move", "rules", "--to", "doomed")
    click(desk)
    becomes(desk, RELAY, 1)
    time.sleep(15)  # until a checkpoint has the timer
    cluster.processes["doomed"].stop(signal.SIGKILL)
    assert desk.level(RELAY) == 1
    becomes(desk, RELAY, 0)
    status = desk.send("GET", f"{CORE}/pods/rules/proxy/")[1]
    sequence, level_rule = status["rules"]
    assert sequence == {"state": "idle", "fired": 1, "running": False}
    assert level_rule == {"state": "active", "fired": 1}
    assert desk.level(FAN) == 1
