"""Schedules, limits, fades and sensors in virtual time, and what a failure shows."""

from xml.etree import ElementTree

import pytest

from tests.e2e.virtual_time.running import BOTH, FULL, changes_in, history, passes, pulses, run_test, write

DEVICES = """
devices:
  air: {driver: sht4x}
  valve: {driver: switch, pins: {pin: 15}}
  pump: {driver: switch, pins: {pin: 16}, config: {max-on-s: 7}}
  lamp: {driver: light, pins: {pin: 4}}
"""
RULES = """
timezone: Europe/Berlin
rules:
- {name: dawn, when: at 06:00, then: "lamp 100% over 20s, valve on for 90s, wait 2m, pump on"}
- {name: drip, when: at 06:10, then: valve on for 20ms}
- {name: heat, when: air.temperature_c > 30, for: 1m, then: lamp off}
"""


def project(folder, steps):
    return write(folder, devices_yaml=DEVICES, rules_yaml=RULES, test_yaml=steps)


def test_timers_fire_in_order_and_alike_on_both_nodes(tmp_path):
    steps = """
steps:
- clock: 2027-06-02 05:59:50
- stays: {pin: 15=low, for: 9s}
- wait: {pin: 4=27%}
- advance: 3m
- stays: {reading: pump.on == false, for: 1m}
- set: {air: {temperature_c: 31}}
- stays: {pin: 4=100%, for: 1m}
- wait: {pin: 4=low}
"""
    report = tmp_path / "reports" / "run.xml"
    printed = passes(project(tmp_path, steps), *BOTH, "--junit", report)
    assert "comparison ok     pin history" in printed
    simulator, firmware = (
        changes_in(report.with_name(f"run-{side}-pins.vcd")) for side in ("simulator", "firmware")
    )
    assert simulator == firmware
    [(opened_ms, open_ms)], [(started_ms, run_ms)] = (
        pulses(simulator[name]) for name in ("valve_GPIO_15", "pump_GPIO_16")
    )
    assert (open_ms, run_ms) == (90_000, 7000)
    assert started_ms - opened_ms == pytest.approx(120_000, abs=100)
    fade = [duty for _, duty in simulator["lamp_GPIO_4"][:-1]]
    assert len(fade) > 1000 and fade == sorted(fade) and fade[-1] == FULL
    texts = [element.text for element in ElementTree.parse(report.with_name("run-firmware-pins.svg")).iter()]
    assert "valve (GPIO 15)" in texts


@pytest.mark.parametrize(
    ("condition", "problem"),
    [("pin: 15=low", "valve (GPIO 15) is high"), ("reading: valve.on == false", "device valve has on=true")],
)
def test_a_short_pulse_fails_stays_and_is_shown_with_its_reason(tmp_path, condition, problem):
    steps = f"steps:\n- clock: 2027-06-02 06:09\n- stays: {{{condition}, for: 6h}}\n- advance: 1s\n"
    done = run_test(project(tmp_path, steps), *BOTH)
    assert done.returncode == 1, done.stdout + done.stderr
    assert done.stdout.count(f"after 60 s, at 2027-06-02 06:10:00.000: {problem}") == 2, done.stdout
    assert done.stdout.count("pin: 2027-06-02 06:10:00.000 valve (GPIO 15) high: drip: ") == 2, done.stdout
    assert done.stdout.count("valve (GPIO 15) low: valve is off: its time limit has ended") == 2, done.stdout
    assert [length for _, length in pulses(history(tmp_path)["valve_GPIO_15"])] == [20]


def test_boards_restart_together_and_the_history_repeats(tmp_path):
    devices = """
devices:
  start: {driver: button, pins: {pin: 6}, nodeName: shed}
  valve: {driver: switch, pins: {pin: 15}, nodeName: shed}
  lamp: {driver: switch, pins: {pin: 15}, nodeName: porch, config: {restore: true}}
"""
    rules = "rules:\n- {when: start.pressed, then: 'valve on for 20s, wait 10s, lamp on'}\n"
    steps = """
steps:
- click: start
- stays: {reading: lamp.on == false, for: 9s}
- advance: 5s
- stop-control-plane
- advance: 10s
- start-control-plane
- power-cut
- stays: {reading: lamp.on == true, for: 10s}
"""
    write(tmp_path, devices_yaml=devices, rules_yaml=rules, test_yaml=steps)
    passes(tmp_path)
    first = history(tmp_path)
    assert [duty for _, duty in first["lamp_GPIO_15_of_test_board_porch"]] == [0, FULL, None, FULL]
    assert [length for _, length in pulses(first["valve_GPIO_15"])] == [20_000]
    passes(tmp_path)
    assert history(tmp_path) == first


def test_a_test_in_real_time_saves_no_history_and_removes_an_old_one(tmp_path):
    stale = tmp_path / "build/test/simulator/pins.vcd"
    stale.parent.mkdir(parents=True)
    stale.touch()
    passes(project(tmp_path, "steps:\n- device: lamp 50%\n- wait: {pin: 4=25%}\n"))
    assert not stale.exists()


@pytest.mark.tier("nightly")
@pytest.mark.timeout(3600)
def test_a_week_with_the_change_to_daylight_saving_time(tmp_path):
    """Berlin's clocks skip from 02:00 to 03:00 on Sunday, 28 March 2027."""
    devices = "devices:\n  valve: {driver: switch, pins: {pin: 15}}\n"
    rules = "timezone: Europe/Berlin\nrules:\n- {when: at 06:00, then: valve on for 15m}\n"
    steps = "setup:\n- clock: 2027-03-25 05:00\nsteps:\n- advance: 7d\n"
    done = run_test(write(tmp_path, devices_yaml=devices, rules_yaml=rules, test_yaml=steps), *BOTH)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "%   " in done.stderr and " of 7d" in done.stderr
    hours = [1, 25, 49, 72, 96, 120, 144]
    for side in ("simulator", "firmware"):
        assert pulses(history(tmp_path, side)["valve_GPIO_15"]) == [
            (3_600_000 * hour, 900_000) for hour in hours
        ]
