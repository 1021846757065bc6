"""What `kube32-cli test --port` decides before it touches the board. Covers kube32/testing/cabled."""

import orjson
import pytest

from kube32.console.errors import UserError
from kube32.operations.source_lines import SourceLines
from kube32.testing import plan, subject
from kube32.testing.cabled import pins
from kube32.testing.cabled.board_test import BoardTest

DEVICES = """\
devices:
  air: {driver: sht4x, calibration: {temperature_c: {offset: -2}}}
  attic: {driver: sht4x, i2c: {address: 0x45}}
  water: {driver: ds18b20, pins: {pin: 6}}
  soil: {driver: analog, pins: {pin: 4}, config: {multiplier: 2}}
  door: {driver: button, pins: {pin: 5}}
  heater: {driver: switch, pins: {pin: 15}}
  lamp: {driver: light, pins: {pin: 16}}
  screen: {driver: ssd1306}
"""


@pytest.fixture
def prepared(tmp_path):
    def prepare(test, *, is_alone=False):
        """Returns the specs with which the Devices are deployed on the board."""
        (tmp_path / "devices.yaml").write_text(DEVICES)
        (tmp_path / "test.yaml").write_text(test)
        steps, projects = plan.read(tmp_path / "test.yaml"), subject.read(tmp_path)
        tested = subject.subject_of(projects, "board", SourceLines())
        board = BoardTest(None, frozenset(), steps, tested, is_alone=is_alone)
        return {each["metadata"]["name"]: each["spec"] for each in board.with_stand_ins(projects)[0].devices}

    return prepare


def first_readings(specs):
    return {name: orjson.loads(spec["config"]["readings"]) for name, spec in specs.items() if "image" in spec}


@pytest.mark.parametrize(
    ("step", "readings"),
    [
        ("set: {air: {temperature_c: 18}}", {"air": {"temperature_c": 20, "humidity_pct": 45}}),
        ("set: {sht4x: {temperature_c: 18}}", {"air": {"temperature_c": 18, "humidity_pct": 45}}),
        ("set: {sht4x-2: {humidity_pct: 60}}", {"attic": {"temperature_c": 22, "humidity_pct": 60}}),
        ("set: {adc: {3: 2642}}", {"soil": {"voltage_v": 4.0}}),
        ("plug: 'ds18b20:6'", {"water": {"temperature_c": 22}}),
        ("unplug: water", {"water": {}}),
        ("set: {door: {pressed: true}}", {}),
        ("{set: {air: {temperature_c: 18}}, simulator-only: true}", {}),
    ],
)
def test_only_the_sensors_that_a_test_changes_get_a_stand_in(prepared, step, readings):
    specs = prepared(f"setup:\n- {step}\nsteps: [sleep: 1s]")
    assert first_readings(specs) == readings
    assert not [name for name in readings if specs[name].keys() & {"pins", "i2c"}]


def test_a_part_is_absent_until_the_step_that_plugs_it(prepared):
    assert first_readings(prepared("steps: [plug: water]")) == {"water": {}}


@pytest.mark.parametrize(
    ("step", "reason"),
    [
        ("screenshot: a.png", "cannot read its screen"),
        ("wait: {text: Hello}", "cannot read its screen"),
        ("pulse: {pin: 5}", "timed signals"),
        ("uart: {send: '00'}", "no scripted parts"),
        ("plug: ssd1306", "no stand-in driver can do this for ssd1306"),
        ("set: {sht4x: {corrupt: 1}}", "no stand-in driver can do this for sht4x"),
        ("set: {adc: {7: 100}}", "no stand-in driver can do this for adc"),
        ("advance: 61m", "at most 60 minutes"),
        ("stays: {reading: air.temperature_c < 30, for: 1s}", "can follow only"),
        ("stays: {reading: lamp.on == true, for: 1s}", "can follow only"),
    ],
)
def test_a_step_that_cannot_run_is_refused_unless_it_is_marked(prepared, step, reason):
    with pytest.raises(UserError, match=f"test.yaml:3 .*: .*{reason}") as refusal:
        prepared(f"steps:\n- sleep: 1s\n- {step}")
    assert refusal.value.code == 2
    prepared(f"steps:\n- {step}\n  simulator-only: true")


def test_all_such_steps_are_listed_and_the_waits_add_up(prepared):
    steps = "advance: 40m", "stop-control-plane", "stays: {pin: 15=low, for: 40m}", "start-control-plane"
    with pytest.raises(UserError) as refusal:
        prepared("steps:\n" + "".join(f"- {step}\n" for step in steps), is_alone=True)
    assert [line.split()[0] for line in str(refusal.value).splitlines()[1:-1]] == [
        f"test.yaml:{line}" for line in (3, 4, 5)
    ]


def test_stays_follows_what_changes_a_pin_or_only_by_steps(prepared):
    conditions = "heater.on == true", "lamp.on == false", "air.temperature_c < 30"
    steps = "".join(f"- stays: {{reading: {each}, for: 1s}}\n" for each in conditions)
    assert "air" in first_readings(prepared(f"steps:\n{steps}- set: {{air: {{temperature_c: 1}}}}"))


def test_the_mark_belongs_to_a_step(tmp_path):
    (file := tmp_path / "test.yaml").write_text("steps:\n- power-cut:\n  simulator-only: true\n- restart")
    assert [step.is_simulator_only for step in plan.read(file).steps] == [True, False]
    file.write_text("steps:\n- restart\n- simulator-only: true")
    with pytest.raises(UserError, match="3: simulator-only belongs to a step"):
        plan.read(file)


def test_the_pins_of_steps_need_consent_too(tmp_path):
    (file := tmp_path / "test.yaml").write_text("steps: [pin: {7: low}, click: 5, press: [a, G0], press: b]")
    uses = pins.uses_of({"metadata": {"name": "board"}}, [], plan.read(file).steps)
    with pytest.raises(UserError, match=r"(?s)GPIO 0: the step test.yaml:1 press a G0.*--drive 0,5,7,9$"):
        pins.check(uses, pins.parse("5, 9"))
    pins.check(uses, pins.parse("0,5,7"))


@pytest.mark.parametrize("listed", ["49", "4,,5", "-1", "all", "٤"])
def test_drive_takes_only_gpio_numbers(listed):
    with pytest.raises(UserError, match="give GPIO numbers from 0 to 48"):
        pins.parse(listed)
