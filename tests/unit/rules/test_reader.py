"""What a rules file compiles to, and how its mistakes are reported."""

import json
import random
import re
from datetime import datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner
from tests.unit.hardware.rig import Rig as DriverRig
from tests.unit.rules.rig import DEVICES, EVERYTHING, EXAMPLE, Rig, compiled, device

from kube32.cli.command import app
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.contract.devices import DRIVERS
from kube32.formats import yaml_io
from kube32.rules import LABEL, render
from kube32.rules import format as fmt
from kube32.rules.catalog import known
from kube32.rules.objects import FILE_BYTES
from kube32.rules.zones import table_of

ROOT = Path(__file__).parents[3]


def refusal(text, devices=DEVICES):
    with pytest.raises(UserError) as caught:
        compiled(text, devices)
    assert "\n" not in str(caught.value)
    return re.sub(r"^rules\.yaml:(\d+): ", r"line \1: ", str(caught.value)).removeprefix("rules.yaml: ")


@pytest.mark.parametrize(
    ("right", "wrong", "message"),
    [
        (
            "timezone",
            "time_zone",
            "line 1: unknown field 'time_zone' in rules.yaml; did you mean 'timezone'?",
        ),
        ("Europe/Berlin", "Berlin", "line 1: unknown time zone 'Berlin'; did you mean 'Europe/Berlin'?"),
        ("Europe/Berlin", "../../etc/passwd", "line 1: unknown time zone"),
        ("timezone: Europe/Berlin", "", "line 8: times and days need a time zone"),
        ("button.", "buton.", "line 3: unknown Device 'buton'; did you mean 'button'?"),
        (".pressed", ".presed", "line 3: button has no reading 'presed'; did you mean 'pressed'?"),
        (".pressed", "", "line 3: name a reading of button, as in 'button.pressed'"),
        (".pressed", ".pressed adn door.open", "line 3: unknown word 'adn'; did you mean 'and'?"),
        (".pressed", ".pressed > 0", "line 3: button.pressed is not a number"),
        (".pressed", ".pressed for 2s", "line 3: write the duration as a field"),
        ("button.pressed", "(button.pressed)", "line 3: parentheses are not supported"),
        ("toggle", "togle", "line 4: relay has no action 'togle'; did you mean 'toggle'?"),
        ("toggle", "40%", "line 4: relay has no brightness"),
        ("toggle", "set on=true", "line 4: relay has no action 'set'"),
        ("relay toggle", "air on", "line 4: air has no actions"),
        ("relay toggle", "scale led red=1", "line 4: the action led has no member 'red'"),
        ("relay toggle", "relay on and fan on", "line 4: separate actions with commas"),
        ("relay toggle", "relay on, wait 1s", "line 4: no action follows the last 'wait'"),
        ("  then: relay toggle\n", "", "line 3: a rule needs 'when' or 'while', and 'then'"),
        ("relay toggle", "relay on\n  then: fan on", "line 5: duplicate field 'then' in a rule"),
        ("relay toggle", "relay on\n  failsafe: on", "line 3: 'failsafe' needs 'until' or 'while'"),
        (
            "temperature_c > 28",
            "temp > 28",
            "line 5: air has no reading 'temp'; did you mean 'temperature_c'?",
        ),
        (" > 28", "", "line 5: expected a comparison"),
        ("> 28", "= 28", "line 5: unknown comparison '='; did you mean '=='"),
        ("> 28", "> 28,5", "line 5: unexpected ','"),
        ("> 28", "> 28C", "line 5: '28C' is not a number"),
        ("> 28", "> 28.0001", "line 5: '28.0001' has more than three decimals"),
        ("> 28", "> " + "9" * 300, "line 5: a number must be from"),
        ("> 28", ">", "line 5: expected a reading such as air.temperature_c after '>'"),
        ("until", "untill", "line 6: unknown field 'untill' in a rule; did you mean 'until'?"),
        ("until", "while", "line 5: 'while' replaces both"),
        ("fan on", "fan toggle", "line 7: 'fan toggle' cannot be undone"),
        ("06:00", "25:00", "line 8: '25:00' is not a time"),
        ("06:00", "06:00 on mon-fir", "line 8: unknown day 'fir'; did you mean 'fri'?"),
        ("06:00", "06:00\n  for: 5m", "line 9: 'for' is how long 'when' must hold"),
        ("when: at", "while: at", "line 8: 'at' is only a moment"),
        ("at 06:00", "evry 5m", "line 8: unknown Device 'evry'; did you mean 'every'?"),
        ("for 5m", "for 5", "line 9: '5' is not a duration"),
        ("for 5m", "fro 5m", "line 9: unknown word 'fro'; did you mean 'for'?"),
        ("valve on", "pump on", "line 9: 5m exceeds the max-on-s of pump, which is 30"),
        ("valve on", "valve off", "line 9: 'off' has no time limit"),
        ("  then: valve", "\tthen: valve", "line 9: found a tab"),
        ("button.pressed", "! door.open", "line 3: '!' does not negate; write 'not'"),
        ("button.pressed", "!door.open", "line 3: '!' does not negate; write 'not'"),
        (".pressed", ".pressed and !door.open", "line 3: '!' does not negate"),
        ("> 28", "> 27.5 °C", "line 5: write the number without a unit"),
        ("  then: fan on", "  <<: fan on", "line 7: the merge key << needs a mapping"),
        (
            "fan on",
            "fan on\n  name: a\u00a0b",
            "line 8: a rule's name cannot have the invisible character U+00A0",
        ),
        ("relay toggle", "block relay", "line 4: a block lasts as long as a condition"),
        ("fan on", "fan block", "line 7: write 'block fan'"),
        ("fan on", "block air", "line 7: air is not a switch or light"),
        ("fan on", "fan on, block fan", "line 7: the rule both blocks fan and turns it on"),
        ("fan on", "block fan, fan on", "line 7: the rule both blocks fan and turns it on"),
        ("fan on", "block fan\n  override: 1h", "line 8: 'override' needs an action on, off or toggle"),
        ("fan on", "fan on\n  override: 1", "line 8: '1' is not a duration"),
        ("rules:", "flags: [a, a]\nrules:", "line 2: 'a' is given twice"),
        ("rules:", "flags: [A]\nrules:", "line 2: 'A' is not a valid name"),
        ("rules:", "flags: {a: {initial: 2}}\nrules:", "line 2: initial must be on or off"),
        ("valve on for 5m", '"\\e[2J on"', "line 9: unknown Device '\\x1b'"),
    ],
)
def test_a_mistake_names_its_line_and_the_nearest_word(right, wrong, message):
    assert refusal(EXAMPLE.replace(right, wrong, 1)).startswith(message)


@pytest.mark.parametrize(
    ("right", "wrong", "message"),
    [
        ("initial: 21", "initial: 31", "line 3: initial must be from 5 to 30"),
        ("unit: C", "unit: a\\b", "line 3: a unit has up to 15 bytes"),
        ("max: 30", "max: 5", "line 3: min (5) must be less than max (5)"),
        ("step: 0.5", "step: 0", "line 3: step must be above 0"),
        ("[valve, pump]", "[valve, air]", "line 5: air is not a switch or light"),
        ("[valve, pump]", "[valve]", "line 5: an interlock needs at least two"),
        ("setpoint - 0.5", "setpoint-0.5", "line 8: put spaces around the minus sign"),
        ("wait 5s, ", "", "line 14: valve and pump are interlocked"),
        ("set 18", "set 4", "line 16: 4 is outside the range of setpoint, 5 to 30"),
        ("set 18", "set 20,5", "line 16: unexpected"),
        ("numbers:", "numbers:\n  attic: {}", "the Device attic already exists"),
    ],
)
def test_mistakes_with_numbers_and_interlocks(right, wrong, message):
    assert refusal(EVERYTHING.replace(right, wrong, 1)).startswith(message)


def test_any_damaged_file_is_compiled_or_refused():
    dice, pieces, accepted = random.Random(1), re.findall(r"\w+|\W", EVERYTHING), 0
    for _ in range(600):
        damaged = list(pieces)
        damaged[dice.randrange(4, len(pieces))] = dice.choice(
            [*pieces, "", "²", "٣", "'", "=", "!x ", "*a", "~"]
        )
        try:
            Rig("".join(damaged), start=False)
            accepted += 1
        except UserError:
            pass
    assert 0 < accepted < 300


def test_limits_name_the_first_rule_that_exceeds_them():
    def file(count, then="relay on"):
        return "rules:\n" + "".join(
            f"- {{when: air.temperature_c > {n}, then: {then.format(n=n + 1)}}}\n" for n in range(count)
        )

    assert len(Rig(file(fmt.MAX_RULES)).states()) == fmt.MAX_RULES
    assert refusal(file(fmt.MAX_RULES + 1)) == "line 50: 'rules' has more than 48 entries"
    fits = (
        int(re.match(r"line (\d+): the rules exceed 2048 bytes", refusal(file(48, "fan on for {n}s")))[1]) - 2
    )
    assert len(Rig(file(fits, "fan on for {n}s")).states()) == fits
    many = [*DEVICES, *(device(f"s{n}", "switch") for n in range(1, 36))]
    assert refusal(file(35, "s{n} on"), many).startswith("line 33: the rules exceed 32 Devices")


def test_actions_that_aliases_multiply_are_refused_at_the_first_rule():
    text = (
        f"rules:\n- &rule {{when: door.open, then: [&many '{', '.join(['fan on'] * 50)}'{', *many' * 31}]}}\n"
    )
    assert refusal(text + "- *rule\n" * 47) == "line 2: the rule exceeds 2048 bytes when compiled"


BOMB = "".join(
    f"{b}: &{b} [{f'*{a},' * 9 if a else 'x'}]\n" for a, b in zip(["", *"abcdefgh"], "abcdefghi", strict=True)
)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"#" * (FILE_BYTES + 1), "exceeds the limit of 32768 bytes"),
        (BOMB.encode(), "more than 50000 keys and values"),
        (b"rules: " + b"[" * 10_000, "nesting depth"),
        (b"rules: &a [*a]", "recursive alias"),
        (b"\xff\x00", "invalid UTF-8"),
        (b"", "the file is empty"),
        (b"rules: []\n---\nrules: []", "rules.yaml:3: expected one document"),
    ],
    ids=lambda value: "" if isinstance(value, bytes) else value,
)
def test_files_that_are_refused_unread(tmp_path, content, message):
    (tmp_path / "rules.yaml").write_bytes(content)
    with pytest.raises(UserError, match=message):
        render(tmp_path / "rules.yaml", DEVICES)


def test_rules_run_on_the_node_of_all_their_devices_or_fail_over():
    pinned, free = compiled(EVERYTHING), compiled(EVERYTHING.replace("not air.", "not attic."))
    assert [pod["spec"].get("nodeName") for pod in (pinned.pod, free.pod)] == ["home", None]
    intervals = [
        pod["metadata"]["annotations"].get(NAMES.ann_checkpoint_interval) for pod in (pinned.pod, free.pod)
    ]
    assert intervals == [None, "10s"]
    config = {"min": 5, "max": 30, "step": 0.5, "initial": 21, "unit": "C"}
    assert free.numbers[0]["spec"] == {"driver": "number", "nodeName": "home", "config": config}


def test_a_number_stays_on_the_node_that_has_its_value():
    number = device("setpoint", "number", "roof")
    number["metadata"]["labels"] = {LABEL: "rules"}
    found = compiled(EVERYTHING, [*DEVICES, number])
    assert (found.numbers[0]["spec"]["nodeName"], found.node) == ("roof", "")
    assert "no longer in 'numbers'" in refusal(
        "rules: [{when: setpoint > 1, then: fan on}]", [*DEVICES, number]
    )


@pytest.mark.parametrize(
    ("driver", "config"),
    [
        *((driver, {}) for driver in DRIVERS),
        *(("button", {"class": each}) for each in ("none", "garage_door", "opening", "motion")),
        *(("pulse-meter", {"unit": each}) for each in ("L", "m3", "count")),
    ],
)
def test_a_manifest_tells_what_the_running_driver_would_describe(driver, config):
    found, described = (
        known(device("a", driver, **config)),
        DriverRig(driver, **config).request("GET /describe"),
    )
    assert found.readings.keys() == described["readings"].keys()
    assert found.actions == {action.pop("action"): action for action in described["actions"]}


def test_calibrated_readings_and_own_drivers():
    soil, own = device("soil", "analog"), device("own", "x")
    soil["spec"]["calibration"] = {"voltage_v": {"name": "moisture_pct"}}
    own["spec"]["image"] = "wasm://x"
    text = "rules: [{when: soil.moisture_pct < 30 and own.level > 1, then: own beep hz=440}]"
    shown = compiled(
        'rules:\n- when: every 1s\n  then: oled show text="1, 2 °C" size=2', [device("oled", "ssd1306")]
    )
    assert '{"action":"show","text":"1, 2 °C","size":2}'.encode() in shown.program
    assert b'{"action":"beep","hz":440}' in compiled(text, [soil, own]).program


@pytest.mark.parametrize(
    "name", ["Europe/Dublin", "Africa/Casablanca", "America/Santiago", "Pacific/Chatham"]
)
def test_the_table_of_a_zone_agrees_with_the_database(name):
    zone, minute = ZoneInfo(name), fmt.ZONE_START_MINUTE
    offset, changes = table_of(zone)
    assert changes
    for after, new_offset in changes:
        minute += 15 * after
        found = [datetime.fromtimestamp(60 * minute + step, zone).utcoffset() for step in (-1, 0)]
        assert found == [timedelta(minutes=15 * each) for each in (offset, new_offset)]
        offset = new_offset
    assert datetime(2059, 12, 31, tzinfo=zone).utcoffset() == timedelta(minutes=15 * offset)


def test_check_and_render_need_no_cluster(tmp_path):
    file, devices = tmp_path / "My Garden.yaml", tmp_path / "devices.yaml"
    file.write_text(EVERYTHING)
    devices.write_text(yaml_io.dump(*DEVICES))

    def run(*words):
        done = CliRunner().invoke(app, ["--kubeconfig", str(tmp_path / "none"), *map(str, words)])
        return done.exit_code, done.stdout

    assert run("rules", "check", file, "--devices", devices) == (
        0,
        f"{file} is valid: 7 rules, on node home, also offline\n",
    )
    objects = yaml_io.load_all(run("-n", "shed", "rules", "render", file, "--devices", devices)[1])
    assert [(obj["kind"], obj["metadata"]["name"], obj["metadata"]["namespace"]) for obj in objects] == [
        ("ConfigMap", "my-garden-rules", "shed"),
        ("Device", "setpoint", "shed"),
        ("Pod", "my-garden-rules", "shed"),
    ]
    assert json.loads(objects[0]["data"]["rules.json"])[0]["name"] == "light"
    assert run("rules", "check", file, "--devices", tmp_path / "typo.yaml")[0] == 2


@pytest.mark.parametrize(
    ("nodes", "place"),
    [
        (("", "", ""), "able to run offline if you deploy all the Devices to one node"),
        (("shed", "", "shed"), "able to run offline if you deploy all the Devices to one node"),
        (("shed", "", "porch"), "on any node, with failover"),
        (("shed", "shed", "shed"), "on node shed, also offline"),
    ],
)
def test_check_promises_no_failover_for_devices_that_deploy_will_place(tmp_path, nodes, place):
    file, devices = tmp_path / "rules.yaml", tmp_path / "devices.yaml"
    file.write_text("rules: [{when: a.on and b.on, then: c off}]")
    specs = [{"driver": "switch"} | ({"nodeName": node} if node else {}) for node in nodes]
    devices.write_text(yaml_io.dump({"devices": dict(zip("abc", specs, strict=True))}))
    done = CliRunner().invoke(app, ["rules", "check", str(file), "--devices", str(devices)])
    assert done.output == f"{file} is valid: 1 rule, {place}\n"


def test_the_examples_of_the_manual_compile():
    manual = "".join((ROOT / "docs" / page).read_text() for page in ("guide/rules.md", "reference/rules.md"))
    blocks = re.findall(r"```yaml\n(.*?)```", manual, re.DOTALL)
    devices = [*DEVICES, *(device(name, "switch") for name in ("lawn", "beds", "opener"))]
    assert [compiled(block, devices).rule_set.warnings for block in blocks] == [()] * 12


def test_the_rules_beside_the_thermostat_program_compile():
    folder = ROOT / "examples/thermostat"
    devices = [device("air", "sht4x"), device("heater", "switch", **{"max-on-s": 60})]
    assert "max-on-s: 60" in (folder / "devices.yaml").read_text()
    assert compiled((folder / "thermostat.yaml").read_text(), devices).rule_set.warnings == ()
