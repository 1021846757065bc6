"""The behavior that docs/reference/rules.md promises, on the compiled module."""

import base64
import runpy
from functools import cache
from pathlib import Path

import pytest
import wasmtime
from tests.unit.rules.rig import DEVICES, ENGINE, EVERYTHING, EXAMPLE, Rig, compiled, device

from kube32.contract import ABI, LIMITS, NAMES
from kube32.formats import leb128, quantity
from kube32.formats.wasm_module import parse_module
from kube32.rules import format as fmt
from kube32.wasm.code import bodies, instructions, locals_of

TIMEOUT = ABI.errors["K32_ERR_TIMEOUT"]
THERMOSTAT = """
numbers: {setpoint: {min: 5, max: 30}}
rules:
- when: air.temperature_c < setpoint - 0.5
  until: air.temperature_c > setpoint + 0.5
  then: heater on
"""
COLD = {"temperature_c": 18}


def rules(*entries, zone="Europe/Berlin"):
    return f"timezone: {zone}\nrules:\n" + "".join(f"- {{{entry}}}\n" for entry in entries)


def test_the_example_fires_and_logs_each_cause():
    rig = Rig(EXAMPLE, "2026-06-01T05:59:50+02:00")
    rig.click()
    for temperature in (28, 28.01, 27, 26.99):
        rig.run(1)
        rig.set("air", temperature_c=temperature)
    rig.run(320)
    assert rig.changes == [
        (0, "relay", True),
        (2, "fan", True),
        (4, "fan", False),
        (10, "valve", True),
        (310, "valve", False),
    ]
    assert rig.log == [
        "rules loaded: 3",
        "rule 2: air.temperature_c (22) < 27: fan off",
        "rule 1: button.pressed: relay toggle",
        "rule 2: air.temperature_c (28.01) > 28: fan on",
        "rule 2: air.temperature_c (26.99) < 27: fan off",
        "rule 3: at 06:00: valve on for 5m",
        "valve is off",
    ]


@pytest.mark.parametrize(
    ("condition", "holds"),
    [
        ("air.temperature_c >= 22", True),
        ("air.temperature_c != 22.001", True),
        ("22 < air.temperature_c", False),
        ("air.temperature_c - attic.temperature_c > 24.4", True),
        ("air.temperature_c + 0.1 > attic.temperature_c + 24.6", False),
        ("attic.temperature_c <= -2.5", True),
        ("-attic.temperature_c > 2", True),
        ("door.open == false and not button.pressed", True),
        ("door.open and fan.on or air.healthy", True),
        ("air.healthy and fan.on or door.open", False),
        ('reader.tag == "04A1"', True),
        ('reader.tag != "04a1" or reader.tag == "04"', False),
        ("on mon", True),
        ("on tue-sun", False),
        ("weekends", False),
        ("between 12:00 and 12:01", True),
        ("between 11:00 and 12:00", False),
        ("between 22:00 and 13:00 on sun", True),
        ("between 22:00 and 13:00 on weekdays", False),
    ],
)
def test_conditions(condition, holds):
    text = rules(f"while: {condition}, then: relay on")
    assert (
        Rig(text, attic={"temperature_c": -2.5}, reader={"tag": "04a1", "present": True}).is_on("relay")
        == holds
    )


def test_a_sequence_waits_and_starts_again_when_it_is_triggered_again():
    rig = Rig(rules("when: button.pressed, then: [lamp 40%, wait 10s, lamp off, scale led r=1 g=2]"))
    rig.click()
    rig.run(6)
    rig.click()
    assert rig.states() == ["waiting"]
    rig.run(20)
    assert rig.changes == [(0, "lamp", True), (16, "lamp", False)]
    assert rig.fakes["lamp"].received[0] == {"action": "set", "on": True, "brightness_pct": 40, "for_s": 10}
    assert rig.fakes["scale"].received == [{"action": "led", "r": 1, "g": 2}]
    assert rig.log[-1] == "rule 1: after the wait: lamp off, scale led"


def test_for_needs_an_uninterrupted_condition_and_if_is_checked_at_its_end():
    rig = Rig(rules("name: close, when: door.open, for: 10s, if: not fan.on, then: relay on for 1s"))
    for is_open, seconds in ((True, 9), (False, 1), (True, 30), (False, 1), (True, 5)):
        rig.set("door", open=is_open)
        rig.run(seconds)
    rig.set("fan", on=True)
    rig.run(10)
    assert [change for change in rig.changes if change[1] == "relay"] == [
        (20, "relay", True),
        (21, "relay", False),
    ]
    assert rig.log[1:] == [
        "close: door.open for 10s: relay on for 1s",
        "relay is off",
        "close: skipped, because fan.on",
    ]


def test_for_starts_again_after_an_unknown_reading():
    rig = Rig(rules("when: door.open, for: 10s, then: relay toggle"))
    rig.set("door", open=True)
    rig.run(5)
    rig.set("door", 503)
    rig.set("door")
    rig.run(20)
    assert rig.changes == [(15, "relay", True)]


def test_every_does_not_drift():
    rig = Rig(rules("when: every 10s, then: relay toggle"), tick_ms=700)
    rig.run(101)
    assert [int(change[0]) for change in rig.changes] == list(range(10, 101, 10))


def test_buttons_change_a_number():
    rig = Rig(
        THERMOSTAT + "- {when: button.pressed, then: setpoint add 1}\n- {when: door.open, then: setpoint 5}"
    )
    rig.set("button", presses=2)
    assert (rig.fakes["setpoint"].readings["value"], rig.is_on("heater")) == (23, True)
    assert rig.log[-1] == "rule 1: air.temperature_c (22) < setpoint.value (23) - 0.5: heater on"
    rig.set("door", open=True)
    assert not rig.is_on("heater")


def test_an_output_stays_on_while_any_rule_holds_it():
    rig = Rig(rules("while: door.open, then: lamp on", "while: air.temperature_c > 25, then: lamp on"))
    rig.set("door", open=True)
    rig.set("air", temperature_c=26)
    rig.set("door", open=False)
    rig.run(100)
    rig.set("air", temperature_c=20)
    assert rig.changes == [(0, "lamp", True), (100, "lamp", False)]


def test_a_hold_restores_a_lost_state_and_outranks_another_rules_off():
    rig = Rig(THERMOSTAT + "- {when: button.pressed, then: heater off unless held}", air=COLD)
    rig.set("heater", on=False)
    rig.run(30)
    rig.click()
    rig.run(100)
    assert [(change[0], change[2]) for change in rig.changes] == [(0, True), (0, False), (1, True)]


# Interlocks

INTERLOCKED = "interlocks: [[valve, pump, fan]]\n" + rules("when: button.pressed, then: valve toggle")


def test_an_interlock_turns_the_others_off_first_even_if_their_event_was_lost():
    rig = Rig(INTERLOCKED)
    rig.has_events = False
    rig.set("pump", on=True)
    rig.has_events = True
    rig.click()
    assert rig.changes == [(0, "pump", True), (0, "pump", False), (0, "valve", True)]


def test_an_interlock_also_follows_a_command_from_outside():
    rig = Rig(INTERLOCKED)
    rig.click()
    rig.set("fan", on=True)
    assert (rig.is_on("valve"), rig.is_on("fan")) == (False, True)
    assert rig.log[-1] == "interlock: valve off, because of fan"


def test_an_interlock_refuses_while_a_member_cannot_confirm_that_it_is_off():
    rig = Rig(INTERLOCKED)
    rig.set("pump", TIMEOUT)
    rig.click()
    assert rig.log[-1] == "rule 1: valve on (pump failed with error -110)"
    rig.run(10)
    rig.click()
    assert rig.log[-1] == "rule 1: valve on (pump failed with error -19)"
    assert not rig.changes


# Clocks


def firings(at, start, hours, zone="Europe/Berlin"):
    """The minutes after `start` at which the rule fires."""
    rig = Rig(rules(f"when: 'at {at}', then: relay toggle", zone=zone), start, tick_ms=300_000)
    rig.run(hours * 3600)
    return [change[0] / 60 for change in rig.changes]


def test_a_time_that_spring_skips_fires_when_the_clocks_change():
    assert firings("02:30", "2026-03-29T01:00+01:00", 26) == [60, 24.5 * 60]


def test_a_time_that_autumn_repeats_fires_once():
    assert firings("02:30", "2026-10-25T01:00+02:00", 27) == [90, 26.5 * 60]


def test_a_restart_in_the_repeated_hour_does_not_fire_again():
    assert firings("02:30", "2026-10-25T02:10+01:00", 2) == []


@pytest.mark.parametrize(
    ("zone", "start"),
    [
        ("America/New_York", "2059-07-01T05:00-04:00"),
        ("Australia/Lord_Howe", "2031-01-05T05:00+11:00"),
        ("Asia/Kathmandu", "2027-01-05T05:00+05:45"),
        ("UTC", "2027-01-05T05:00Z"),
    ],
)
def test_time_zones(zone, start):
    assert firings("06:00", start, 2, zone) == [60]


def test_weekdays():
    assert firings("00:05 on tue,thu", "2026-06-01T00:00+02:00", 4 * 24) == [1445, 4325]


def test_without_a_clock_only_rules_with_times_wait():
    night = "- {while: not between 06:00 and 22:00, then: lamp on}\n"
    rig = Rig(EXAMPLE + night + "- {when: door.open, if: on mon, then: pump on}", None, lamp={"on": True})
    rig.click()
    rig.set("door", open=True)
    assert rig.changes == [(0, "lamp", False), (0, "relay", True)]
    assert rig.states() == ["idle", "idle", "unknown", "unknown", "unknown"]
    assert {"rule 4: the clock is not set: lamp off", "rule 5: skipped, because the clock is not set"} < {
        *rig.log
    }
    rig.set_clock("2026-06-01T05:59:50+02:00")
    rig.run(10)
    assert rig.changes[2:] == [(1, "lamp", True), (10, "lamp", False), (10, "valve", True)]


@pytest.mark.parametrize(
    ("steps", "count"),
    [(["05:00", "09:00"], 0), (["05:58", "06:02"], 1), (["05:00", "06:00"], 1), (["05:59", "06:00"] * 2, 1)],
)
def test_a_step_of_the_clock_neither_makes_up_for_old_times_nor_repeats_one(steps, count):
    rig = Rig(rules("when: at 06:00, then: relay toggle"), None)
    for step in steps:
        rig.set_clock(f"2026-06-01T{step}+02:00")
        rig.run(2)
    assert len(rig.changes) == count


def test_timers_survive_the_wrap_of_the_32_bit_clock():
    rig = Rig(rules("when: button.pressed, then: [relay on, wait 10s, relay off]"), tick_ms=86_400_000)
    rig.run(2**32 / 1000 - 5)
    rig.tick_ms, start = 1000, rig.now / 1000
    rig.click()
    rig.run(20)
    assert [round(change[0] - start) for change in rig.changes] == [0, 10]


# Faults of Devices and of the network


@pytest.mark.parametrize(
    "fault",
    [503, b"", b"[1]", b'{"ok":true,"readings":{"temperature_c":nan}}', b'{"ok":true,"readings":{"x":1}}'],
)
def test_an_unusable_reading_turns_a_held_output_off_until_it_is_back(fault):
    rig = Rig(THERMOSTAT, air=COLD)
    rig.set("air", fault)
    assert (rig.states(), rig.log[-1]) == (["unknown"], "rule 1: air.temperature_c is unknown: heater off")
    rig.run(100)
    rig.set("air")
    assert rig.changes == [(0, "heater", True), (0, "heater", False), (100, "heater", True)]


def test_a_report_may_have_any_json_form():
    rig = Rig(THERMOSTAT)
    decoy = b'"note": "\\", \\"readings\\": {", "old": {"readings": {"temperature_c": 30}}'
    rig.set("air", b' {%s,\n "readings" : {"a": [1, 2], "temperature_c": 1.8499996E+1}, "ok": true}' % decoy)
    assert "air.temperature_c (18.5) <" in rig.log[-1]


def test_a_short_silence_changes_nothing_and_a_long_one_is_a_fault():
    rig = Rig(THERMOSTAT, air=COLD, tick_ms=250)
    for _ in range(5):
        rig.set("air", TIMEOUT)
        rig.run(2.5)
        rig.set("air")
    assert rig.changes == [(0, "heater", True)]
    rig.set("air", TIMEOUT)
    rig.run(8.5)
    assert not rig.is_on("heater")


@pytest.mark.parametrize(
    ("action", "failsafe", "temperature", "is_on"),
    [("on", "off", 30, False), ("on", "on", 20, True), ("on", "keep", 30, True), ("on", "keep", 20, False)],
)
def test_failsafe(action, failsafe, temperature, is_on):
    text = rules(f"while: air.temperature_c > 25, then: fan {action}, failsafe: {failsafe}")
    rig = Rig(text, air={"temperature_c": temperature})
    assert rig.is_on("fan") == ((temperature > 25) == (action == "on"))
    rig.set("air", 503)
    rig.run(100)
    assert rig.is_on("fan") == is_on


@pytest.mark.parametrize(("output", "limit_s"), [("heater", 60), ("pump", 30)])
def test_a_held_output_turns_off_when_the_rules_stop(output, limit_s):
    rig = Rig(THERMOSTAT.replace("heater on", f"{output} on without limit"), air=COLD)
    rig.run(200)
    assert rig.changes == [(0, output, True)]
    rig.pause(limit_s)
    assert not rig.is_on(output)


def test_without_events_each_press_still_counts_once():
    rig = Rig(EXAMPLE)
    rig.set("air")
    rig.click()
    rig.has_events = False
    rig.click()
    rig.click()
    rig.set("air", temperature_c=30)
    rig.run(5)
    rig.has_events = True
    rig.set("button")  # the late event
    assert [change[1:] for change in rig.changes] == [
        *(("relay", on) for on in (True, False, True)),
        ("fan", True),
    ]


def test_a_toggle_starts_from_the_present_state_even_if_its_event_was_lost():
    rig = Rig(EXAMPLE)
    rig.fakes["relay"].readings["on"] = True
    rig.click()
    assert rig.changes == [(0, "relay", False)]


def test_a_long_press_counts_once_and_a_restart_of_the_driver_not_at_all():
    rig = Rig(EXAMPLE)
    rig.set("button", pressed=True, presses=1)
    rig.run(10)
    rig.set("button", pressed=False)
    rig.set("button", presses=0)
    assert rig.changes == [(0, "relay", True)]


def test_a_press_during_an_outage_does_not_fire_later():
    rig = Rig(EXAMPLE)
    rig.set("button", TIMEOUT)
    rig.click()
    rig.run(30)
    rig.set("button")
    assert not rig.changes


def test_a_lost_off_is_repeated_and_a_lost_pulse_is_not():
    rig = Rig(rules("when: button.pressed, then: [valve off, relay on for 1s]"), valve={"on": True})
    rig.set("valve", TIMEOUT)
    rig.set("relay", TIMEOUT)
    rig.click()
    rig.run(30)
    rig.set("valve")
    rig.set("relay")
    rig.run(30)
    assert rig.changes == [(30, "valve", False)]


# Restarts and migration


def test_a_power_cut_repeats_no_pulse_toggle_sequence_or_time():
    text = rules(
        "when: door.open, then: relay on for 1s",
        "when: door.open, then: fan toggle",
        "when: door.open, then: [wait 10s, lamp on]",
        "when: door.open, then: pump on",  # its max-on-s makes this a pulse
        "when: at 12:00, then: valve on",
        "when: door.open, then: heater on",
    )
    rig = Rig(text, "2026-06-01T11:59:59+02:00")
    rig.set("door", open=True)
    rig.run(5)
    assert len({change[1] for change in rig.changes}) == 5
    rig.power_cut()
    rig.run(100)
    assert [change for change in rig.changes if change[0] > 5] == [(10, "heater", True)]


@pytest.mark.parametrize(("temperature", "is_on"), [(30, True), (27.5, True), (20, False)])
def test_an_output_that_was_restored_as_on_is_controlled(temperature, is_on):
    rig = Rig(EXAMPLE, air={"temperature_c": temperature}, fan={"on": True})
    assert rig.is_on("fan") == is_on
    rig.set("air", temperature_c=20)
    assert rig.changes == [(0, "fan", False)]


def test_a_driver_that_starts_a_moment_after_the_rules_is_no_fault():
    rig = Rig(rules("while: door.open, then: fan on, failsafe: on"), start=False)
    rig.fakes["door"].fault = ABI.errors["K32_ERR_NOENT"]
    rig.start()
    rig.run(2)
    assert not rig.request("GET /")["ready"]
    rig.set("door")
    assert (rig.changes, rig.states()) == ([], ["idle"])


TIMERS = rules(
    "when: button.pressed, then: [relay toggle, wait 20s, lamp on]", "when: door.open, for: 30s, then: fan on"
)


def test_a_migration_keeps_timers_and_presses():
    rig = Rig(TIMERS + "- {when: back-bell.pressed, then: valve toggle}")
    rig.click()
    rig.set("door", open=True)
    rig.run(10)
    snapshot = rig.snapshot()
    rig.fakes["back-bell"].readings["presses"] += 1
    rig.pause(1)
    rig.restore(snapshot)
    rig.run(30)
    assert rig.changes == [(0, "relay", True), (11, "valve", True), (21, "lamp", True), (31, "fan", True)]


def test_a_failover_does_not_repeat_what_fired_after_the_checkpoint():
    rig = Rig(EXAMPLE + "- {when: door.open, then: lamp toggle}", "2026-06-01T05:59:55+02:00")
    checkpoint = rig.snapshot()
    rig.click()
    rig.set("door", open=True)
    rig.run(8)
    rig.pause(20)
    rig.restore(checkpoint, b"rules-periodic-x7k2p")
    rig.run(10)
    assert rig.changes == [(0, "relay", True), (0, "lamp", True), (5, "valve", True)]
    assert len(rig.fakes["valve"].received) == 1


@pytest.mark.parametrize(("pause_s", "resumes"), [(30, True), (3600, False)])
def test_a_sequence_resumes_after_a_slow_migration_but_not_after_a_long_stop(pause_s, resumes):
    rig = Rig(TIMERS)
    rig.click()
    snapshot = rig.snapshot()
    rig.pause(pause_s)
    rig.restore(snapshot)
    rig.run(30)
    assert rig.is_on("lamp") == resumes


# Edits


def test_an_edit_keeps_outputs_and_the_timers_of_unchanged_rules():
    held = "- {when: air.temperature_c > %s, until: air.temperature_c < 20, then: heater on}\n"
    rig = Rig(TIMERS + held % 21)
    rig.click()
    rig.set("door", open=True)
    rig.run(10)
    first = "rules:\n- {when: attic.temperature_c > 30, then: valve on}\n"
    edited = TIMERS.replace("rules:\n", first).replace("20s", "20000ms") + held % 25
    rig.mount(edited)
    assert [rule["state"] for rule in rig.apply(edited)["rules"]] == ["idle", "waiting", "waiting", "active"]
    rig.run(200)
    assert rig.changes == [(0, "heater", True), (0, "relay", True), (20, "lamp", True), (30, "fan", True)]


@pytest.mark.parametrize("remaining", ["rules: []", "rules: [{when: door.open, then: heater on}]"])
def test_removing_a_rule_turns_off_what_it_holds(remaining):
    rig = Rig(THERMOSTAT, air=COLD)
    rig.apply(remaining)
    assert (rig.is_on("heater"), "a removed rule: heater off" in rig.log) == (False, True)


def test_a_new_failsafe_applies_at_once_during_a_fault_and_otherwise_changes_nothing():
    rig = Rig(THERMOSTAT, air=COLD)
    rig.set("air", temperature_c=21)
    rig.apply(THERMOSTAT + "  failsafe: on")
    rig.set("air", 503)
    assert rig.changes == [(0, "heater", True)]
    rig.apply(THERMOSTAT)
    assert not rig.is_on("heater")


def test_a_new_time_zone_does_not_fire_the_times_in_between():
    rig = Rig(rules("when: at 13:00, then: relay toggle"))
    rig.apply(rules("when: at 13:00, then: relay toggle", zone="Asia/Tokyo"))
    rig.run(80)
    assert not rig.changes


def test_the_annotation_decides_unless_a_program_was_just_posted():
    rig = Rig(EXAMPLE)
    rig.mount(THERMOSTAT)
    rig.run(2)
    assert len(rig.states()) == 1
    rig.apply(EVERYTHING)
    rig.run(80)
    assert len(rig.states()) == 7
    rig.run(12)
    assert len(rig.states()) == 1


def test_an_invalid_or_unauthorized_program_changes_nothing():
    rig, program = Rig(THERMOSTAT, air=COLD), compiled(EXAMPLE).program
    assert [rig.request(f"POST /{uid}", program) for uid in ("", "ui", "uidx")] == [403] * 3
    hosts = [program.replace(b"relay", name) for name in (b"x.y.z", b"x:443", b".comx", b"x./..")]
    for invalid in (b"", program[:40], b"K3R2" + program[4:], *hosts):
        assert rig.request("POST /uid", invalid) == 400
    rig.file = base64.b64encode(program[:40])
    rig.run(100)
    assert (rig.changes, rig.states()) == ([(0, "heater", True)], ["active"])
    assert sum("invalid" in line for line in rig.log) == 1


def test_a_program_that_adds_to_a_buttons_reading_cannot_prolong_a_press():
    rig = Rig("rules: []")
    released = {"level": {"readings": {"value": ""}, "actions": {"set": {"value": "number"}}}}
    text = "rules: [{when: button.pressed, then: level add -2}]"
    program = compiled(text, [*DEVICES, device("level", "number")], released).program
    rig.fakes["level"] = rig.fakes["setpoint"]
    action = bytes([fmt.DO_ADD | fmt.ACTION_LAST, 1])
    assert program.count(action + b"\0") == 1
    rig.request("POST /uid", program.replace(action + b"\0", action + b"\1"))
    rig.click()
    assert rig.fakes["setpoint"].received == [{"action": "set", "value": -1}]


# The module itself


def module_and_memory(device_count):
    names = [f"s{number}" for number in range(device_count)]
    text = f"interlocks: [[{', '.join(names)}]]"
    pod = compiled(text, [device(name, "switch") for name in names]).pod
    wasm = base64.b64decode(pod["metadata"]["annotations"][NAMES.ann_wasm_base64])
    return wasm, int(quantity.parse(pod["spec"]["containers"][0]["resources"]["limits"]["memory"]))


@pytest.mark.parametrize(("device_count", "kib"), [(16, 8), (17, 9), (32, 9)])
def test_the_module_fits_its_memory_and_its_stack(monkeypatch, device_count, kib):
    call, global_get, code_section, global_section = 0x10, 0x23, 10, 6
    wasm, memory_bytes = module_and_memory(device_count)
    assert memory_bytes == kib << 10
    info = parse_module(wasm, LIMITS)
    sections = {section.id: section for section in info.sections}
    code, frames, callees = sections[code_section], {}, {}
    for index, (start, end) in enumerate(
        bodies(wasm, code.payload_offset, code.payload_offset + code.size), len(info.imports)
    ):
        listed = list(instructions(wasm, locals_of(wasm, start)[1], end))
        frames[index] = sum(leb128.read(wasm, after + 1)[0] for op, _, after in listed if op == global_get)
        callees[index] = [leb128.read(wasm, at + 1)[0] for op, at, _ in listed if op == call]

    @cache
    def depth(index):
        return frames.get(index, 0) + max(map(depth, callees.get(index, ())), default=0)

    assert max(map(depth, frames)) < leb128.read(wasm, sections[global_section].payload_offset + 4)[0]
    monkeypatch.setattr("tests.unit.rules.rig._module", lambda: wasmtime.Module(ENGINE, wasm))
    rig = Rig(EXAMPLE)
    assert rig.exports["__heap_base"].value(rig.store) <= memory_bytes - 512  # the margin for fixes


@pytest.mark.parametrize(("name", "device_count"), [("rules-engine", 16), ("rules-engine-large", 17)])
def test_the_source_compiles_to_a_module_with_the_same_interface(tmp_path, name, device_count):
    build = runpy.run_path(str(Path(__file__).parents[3] / "examples/build.py"))["build"]
    new, committed = (
        parse_module(wasm, LIMITS)
        for wasm in (build([name], tmp_path)[name].read_bytes(), module_and_memory(device_count)[0])
    )
    assert ({*new.exports}, {i.name for i in new.imports}) == (
        {*committed.exports},
        {i.name for i in committed.imports},
    )
