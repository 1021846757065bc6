"""Rules for a Device with several outputs, checked at the pins of a real Python driver."""

import base64
import json
import shlex
import struct
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import wasmtime
from tests.devices.drivers import DIMMERS, FANS, GARDEN, dimmer_levels
from tests.devices.rig import Board
from tests.unit.rules.rig import DEVICES, ENGINE, Fake, Rig, compiled, device

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy.entity_checks import unguarded
from kube32.formats import yaml_io
from kube32.operations.device_actions import action_of
from kube32.rules import objects
from kube32.testing.steps.device import read as read_operate

SET = {"action": "set"}
OWN = device("garden", "own", **{"beds.max-on-s": 5})
OWN["spec"]["image"] = "wasm://own"
DESCRIPTION = {
    "readings": dict.fromkeys(("on", "lawn", "beds"), "bool"),
    "actions": {"set": {"on": "bool", "lawn": "bool", "beds": "bool", "for_s": "s"}, "toggle": {}},
    "entities": {"lawn": {"type": "valve"}, "beds": {"type": "valve"}},
    "outputs": ["lawn", "beds"],
    "has_control": True,
}


def with_garden(text):
    return compiled(text, [*DEVICES, OWN], {"garden": DESCRIPTION})


class Garden(Rig):
    def __init__(self, text, **readings):
        self.driver = Board(GARDEN["python"], beds_max_on_s=5)
        super().__init__(text, **readings)

    def mount(self, text):
        self.file = base64.b64encode(with_garden(text).program)

    def pause(self, seconds):
        super().pause(seconds)
        self.driver.run(seconds)
        self.pending += ["garden"] * bool(self.driver.events)
        self.driver.events.clear()

    def _k32_http_call(self, *a):
        url, body = urlsplit(self._read(*a[2:4]).decode()), self._read(*a[6:8])
        if url.hostname != "garden":
            return super()._k32_http_call(*a)
        self.driver.request(f"{'POST' if body else 'GET'} {url.path}", json.loads(body or "null"))
        self._write(a[10], 4, struct.pack("<I", self._write(a[8], a[9], self.driver.reply)))
        return self.driver.status


def test_holds_interlocks_blocks_and_the_log():
    rig = Garden("""
        interlocks: [[garden.lawn, garden.beds]]
        rules:
        - {while: pir.detected, then: garden.beds on without limit}
        - {when: button.pressed, then: "garden.lawn on for 3s, garden on"}
        - {name: leak, while: door.open, then: block garden.all}
    """)
    rig.driver.send(SET, lawn=True)
    rig.run(1)
    assert "garden.lawn is on: a manual command" in rig.log
    rig.set("pir", detected=True)
    rig.run(8)
    assert rig.driver.levels == "001"
    rig.click()
    assert rig.driver.levels == "110"
    rig.run(4)
    assert rig.driver.levels == "101"
    rig.set("door", open=True)
    assert (rig.driver.send(SET, lawn=True)["error"], rig.driver.levels) == ("blocked by leak", "000")


@pytest.mark.parametrize("form", ["garden.lawn {}", "garden set lawn={}"])
def test_a_dropped_sequence_sends_its_off(form):
    rig = Garden(
        f"rules: [{{when: button.pressed, then: [{form.format('on')}, wait 30s, {form.format('off')}]}}]"
    )
    rig.click()
    assert rig.driver.levels == "010"
    rig.apply("rules: []")
    assert rig.driver.levels == "000"


def test_a_rule_dims_a_named_output(monkeypatch):
    monkeypatch.setitem(GARDEN, "python", DIMMERS["python"])
    monkeypatch.setitem(DESCRIPTION, "dimmable", ["lawn", "beds"])
    rig = Garden("rules: [{when: button.pressed, then: garden.lawn 40% for 3s}]")
    rig.click()
    assert dimmer_levels(rig.driver) == (40, 0)
    rig.run(4)
    assert dimmer_levels(rig.driver) == (0, 0)


def test_rules_hold_and_time_the_speeds_of_fans(monkeypatch):
    monkeypatch.setitem(GARDEN, "python", FANS["python"])
    for member in ("speed_pct", "lawn_speed_pct"):
        monkeypatch.setitem(DESCRIPTION["actions"]["set"], member, "number")
    rig = Garden("""
        rules:
        - {while: pir.detected, then: garden 40%}
        - {when: button.pressed, then: "garden 100% for 3s, garden.lawn 70% for 3s"}
    """)
    rig.set("pir", detected=True)
    assert dimmer_levels(rig.driver) == (40, 0)
    rig.click()
    assert dimmer_levels(rig.driver) == (100, 70)
    rig.run(4)
    assert dimmer_levels(rig.driver) == (40, 0)
    rig.set("pir", detected=False)
    assert dimmer_levels(rig.driver) == (0, 0)
    assert not any("manual" in line or "failed" in line for line in rig.log)


@pytest.mark.parametrize(
    "command",
    [
        *("mode=dry", "set mode=dry", "-2.5", "set 18", "40%", "add -1", "add - 1", "show text=hi for 10s"),
        *('show text="Door, open" for_s=60', "show text='Door and gate'", 'mode="#ff0000"', "mode=it's"),
    ],
)
def test_a_rule_sends_what_the_command_line_and_a_test_send(command):
    actions = {"set": {"mode": "string", "value": "number"}, "add": {"value": "number"}}
    actions["show"] = {"text": "string", "for_s": "s"}
    described = {"garden": {"readings": {}, "actions": actions}}
    text = json.dumps({"rules": [{"when": "door.open", "then": f"garden {command}"}]})
    sent = json.loads(compiled(text, [*DEVICES, OWN], described).rule_set.rules[0].actions[0].argument)
    _, step = read_operate(yaml_io.compose(json.dumps(f"garden {command}")), Path())
    assert sent == action_of(step.word, step.members, actions)
    assert not any(str(value).startswith(('"', "'")) for value in sent.values())
    if "'s" not in command and "- " not in command:
        word, *members = shlex.split(command)
        assert sent == action_of(word, members, actions)


def test_a_quote_must_be_closed():
    with pytest.raises(UserError, match="must end with its closing quote"):
        with_garden('rules: [{when: door.open, then: garden set lawn="o n}]')


def test_a_rule_that_sets_an_entity_fires_at_a_start_and_logs_the_value():
    rig = Garden("rules: [{when: door.open, then: garden set lawn=on}]", door={"open": True})
    assert rig.driver.levels == "010"
    assert rig.log[-1].endswith("garden set lawn=true")


@pytest.mark.parametrize(
    ("rule", "start"),
    [
        ("while: door.open, then: block garden.on", ""),
        ("while: door.open, then: block garden.all", ""),
        ("when: door.open, then: garden set lawn=shut", 'the driver of garden will refuse lawn="shut"'),
    ],
)
def test_warnings(rule, start):
    warnings = with_garden(f"rules: [{{{rule}}}]").rule_set.warnings
    assert [each.message[: len(start)] for each in warnings] == [start] * bool(start)


def test_a_bare_block_is_refused_beside_a_main_output_and_covers_all_without_one():
    text = "rules: [{while: door.open, then: block garden}]"
    with pytest.raises(UserError, match=r"leave out garden.lawn, .*'block garden.all', .*'block garden.on'"):
        with_garden(text)
    valves = DESCRIPTION | {"actions": {"set": {"lawn": "bool", "beds": "bool", "for_s": "s"}}}
    assert compiled(text, [*DEVICES, OWN], {"garden": valves}).summary["data"]["guards"] == (
        "garden.lawn garden.beds"
    )


def test_the_summary_comes_first_and_names_the_guards():
    text = """
        flags: [rain]
        interlocks: [[relay, garden.lawn]]
        rules:
        - {while: rain, then: [block garden.beds, fan off]}
        - {while: door.open, then: [block garden.beds, block garden.on]}
        - {when: button.pressed, then: [fan on, valve off]}
    """
    assert (
        with_garden(text).objects[0]["data"]["guards"] == "garden.beds fan.on garden.on relay.on,garden.lawn"
    )
    assert with_garden("rules: []").summary["data"]["guards"] == ""


@pytest.mark.parametrize(
    ("action", "error"),
    [
        ("garden.lwan on", "did you mean 'lawn'"),
        ("garden.all on", "only 'off' and 'block'"),
        ("garden.beds on for 6s", "exceeds the max-on-s of garden.beds"),
        ("garden.lawn 40%", "garden.lawn has no brightness"),
        ("air.lawn on", "air has no output"),
    ],
)
def test_errors(action, error):
    with pytest.raises(UserError, match=error):
        with_garden(f"rules: [{{when: door.open, then: {action}}}]")


def test_deploy_advises_a_rule_for_a_climate_whose_sensor_may_fail():
    stove = OWN | {"spec": OWN["spec"] | {"pins": {"pin": 4}}}
    description = {"readings": {"mode": "text", "temperature_c": "C"}, "actions": {"set": {"mode": "string"}}}
    description |= {"entities": {"mode": {"type": "climate"}}, "outputs": ["mode"]}
    advised = next(unguarded(stove, description, None)).partition("the rule ")[2]
    for rule in (advised, advised.replace(".mode", "")):
        rules = compiled(f"rules: [{rule}]", [stove], {"garden": description}).rule_set
        assert rules.rules[0].actions[0].device == "garden.mode"
        assert [*rules.warnings, *unguarded(stove, description, rules)] == []


def test_all_is_not_rendered_without_the_running_driver(tmp_path):
    (file := tmp_path / "rules.yaml").write_text("rules: [{while: door.open, then: block garden.all}]")
    with pytest.raises(UserError, match="name each of them"):
        objects.render(file, [*DEVICES, OWN])


ZONES = [f"z{number}" for number in range(1, 17)]
YARD = f"""
    from kube32 import driver

    @driver.outputs(*{ZONES}, type="valve")
    def switch(index, on):
        pass
"""


class Yard(Garden):
    """Runs the module that the compiler has chosen, for a Device with 16 outputs."""

    def __init__(self, text, monkeypatch):
        described = {
            "readings": dict.fromkeys(ZONES, "bool"),
            "actions": {"set": dict.fromkeys(ZONES, "bool") | {"for_s": "s"}},
            "entities": {name: {"type": "valve"} for name in ZONES},
            "outputs": ZONES,
            "has_control": True,
        }
        self.compiled = compiled(text, [*DEVICES, OWN], {"garden": described})
        wasm = base64.b64decode(self.compiled.pod["metadata"]["annotations"][NAMES.ann_wasm_base64])
        monkeypatch.setattr("tests.unit.rules.rig._module", lambda: wasmtime.Module(ENGINE, wasm))
        monkeypatch.setattr("tests.unit.rules.rig.MEMORY_BYTES", 9 << 10)
        self.driver = Board(YARD)
        Rig.__init__(self, text, start=False)
        self.fakes["rain"] = Fake({"on": False})
        self.start()

    def mount(self, text):
        self.file = base64.b64encode(self.compiled.program)

    def open_valves(self):
        return [name for name, is_on in self.driver.request("GET /")["readings"].items() if is_on]


def test_sixteen_outputs_share_a_file_with_flags_and_numbers(monkeypatch):
    steps = ", wait 1s, ".join(f"garden.{name} on for 1s" for name in ZONES).replace(", wait", "\n  - wait")
    rig = Yard(
        f"""
flags: [rain]
numbers: {{setpoint: {{max: 30}}}}
interlocks: [[garden.all]]
rules:
- {{name: wet, while: rain, then: [block garden.all, block relay]}}
- {{while: {" or ".join(f"garden.{name}" for name in ZONES)}, then: pump on without limit}}
- {{when: door.open, then: stop cycle}}
- name: cycle
  when: button.pressed and air.temperature_c > setpoint
  then:
  - {steps}
""",
        monkeypatch,
    )
    rig.click()
    rig.tick()
    for name in ZONES:
        assert (rig.open_valves(), rig.changes) == ([name], [(0, "pump", True)])
        rig.run(1)
    rig.run(1)
    assert (rig.open_valves(), rig.is_on("pump")) == ([], False)
    rig.set("relay", on=True)
    rig.set("rain", on=True)
    assert (rig.driver.send(SET, z16=True)["error"], rig.is_on("relay")) == ("blocked by wet", False)
    rig.set("rain", on=False)
    rig.click()
    rig.run(2)
    rig.restore(rig.snapshot())
    assert rig.open_valves() == ["z3"]
    rig.set("door", open=True)
    rig.run(5)
    assert (rig.open_valves(), rig.is_on("pump")) == ([], False)
