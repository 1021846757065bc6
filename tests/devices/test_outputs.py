"""Devices with several outputs, features that belong to a level, and drivers that restore or toggle themselves."""

import json
from urllib.parse import urlsplit

import pytest

from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.deploy.entity_checks import problems, unprotected, unserved
from kube32.model.entities import Description
from kube32.operations.device_actions import _act, _addressed, action_of, send_action
from kube32.project import folder
from kube32.project.manifests import PodFlags
from kube32.project.output_settings import faulty_limits
from tests.devices import drivers
from tests.devices.drivers import GARDEN, PINS
from tests.devices.rig import Board, remote_for, turn_off
from tests.e2e.python.cluster import write
from tests.support.checking import texts
from tests.unit.python.rig import Exit, Pod, http_server

SET, TOGGLE = {"action": "set"}, {"action": "toggle"}
ON, OFF, BLOCK = SET | {"on": True}, SET | {"on": False}, {"action": "block", "rule": "leak"}
NO_BUS = {"I2C_ADDR": "", "UART1_BAUD": ""}
FAN = (
    PINS
    + """
    from kube32 import state
    from neopixel import NeoPixel
    values, led = {"speed_pct": 50}, NeoPixel(Pin(6), 1)
    driver.entity("on", "fan")
    driver.readings(speed_pct="%")(lambda: values)
    driver.action("set", speed_pct=int)(values.update)
    driver.action("count")(lambda: state.save(state.load(0) + 1))

    @driver.output
    def run(on):
        pins[0](on and values["speed_pct"] <= 50)
        pins[1](on and values["speed_pct"] > 50)
        led[0] = (9 * on, 0, 0)
        led.write()
"""
)
NAMED_FAN = (
    PINS
    + """
    driver.outputs("vent", type="fan")(lambda index, on: pins[0](on))
    driver.action("set", vent_speed_pct=int)(lambda vent_speed_pct: None)
"""
)
FREEZER = """
    from kube32 import driver, state
    uart = driver.uart()

    @driver.action("set", on=bool)
    def switch(on):
        uart.write("ON;" if on else "OFF;")
        state.save(on)

    uart.write("ON;" if state.load(False) else "OFF;")
    driver.readings(on="bool")(lambda: {"on": state.load(False)})
"""


def edited(kind, old, new):
    if kind in drivers.PYTHON:
        return drivers.PYTHON[kind].replace(old, new)
    return drivers.compile_c(lambda _: drivers.c_entity_source(kind).replace(old, new))


@pytest.fixture(scope="module", params=GARDEN)
def garden(request):
    source = GARDEN[request.param]
    return drivers.compile_c(lambda _: source) if request.param == "c" else source


def test_each_output_has_its_own_limit_even_while_the_driver_hangs(garden):
    device = Board(garden, max_on_s=1, lawn_max_on_s=2, all_max_on_s=3)
    for name in ("on", "lawn", "beds"):
        device.send(SET | {name: True})
    device.now += 0.5
    for levels in ("111", "011", "001", "000"):
        assert device.levels == levels
        device.now += 1


def test_one_command_sets_several_and_its_off_arrives_if_the_rest_is_refused(garden):
    device = Board(garden)
    report = device.send(ON, lawn=True, beds=True, for_s=1)
    assert (report["readings"], device.levels) == ({"on": True, "lawn": True, "beds": True}, "111")
    device.run(1.2)
    assert device.levels == "011"
    device.request("POST /outputs/lawn", BLOCK)
    assert device.levels == "001"
    assert (device.send(SET, lawn=True, beds=False)["error"], device.levels) == ("blocked by leak", "000")
    assert (device.send(SET, beds=True, other=1)["ok"], device.levels) == (False, "000")
    assert (device.send(SET, beds=1)["ok"], device.levels) == (False, "000")
    device.send(SET, beds=True, for_s=1)
    assert device.levels == "001"
    device.run(1.2)
    assert (device.levels, device.events[-1]["readings"]["beds"]) == ("000", False)


def test_a_declared_output_gets_the_members_of_a_command_in_one_call():
    device = Board(GARDEN["declared"], env=NO_BUS)
    device.send(SET, lawn=True, beds=False)
    assert device.log == ["beds lawn"]


@pytest.mark.parametrize("limited", ["lawn", "beds"])
def test_the_node_ends_the_limit_of_outputs_that_one_command_has_turned_on(garden, limited):
    other = {"lawn": "001", "beds": "010"}[limited]
    device = Board(garden, all_max_on_s=4, **{f"{limited}_max_on_s": 1})
    device.send(SET, lawn=True, beds=True)
    device.run(3)
    assert device.levels == other
    device.now += 2  # the driver hangs
    assert device.levels == "000"
    device.run(1)
    device.send(SET, lawn=True, beds=True)
    device.now += 2
    assert device.levels in (other, "000")
    device.run(0.2)
    readings = device.request("GET /")["readings"]
    assert device.levels == f"0{readings['lawn']:d}{readings['beds']:d}"


def test_a_pulse_does_not_end_an_output_of_the_same_command(garden):
    device = Board(garden)
    device.send(ON, lawn=True, for_s=0.05)
    device.now += 2
    assert device.levels == "010"


def test_the_node_never_turns_on_what_a_shared_command_has_turned_off():
    device = Board(GARDEN["declared"] + "pins[1](1)", env=NO_BUS)
    device.run(2)
    device.send(SET, lawn=False, beds=True, for_s=1)
    device.now += 3
    assert device.levels[1] == "0"


def test_the_node_stops_a_common_pump_with_the_last_valve():
    valves = "driver.outputs('a', 'b')(lambda at, on: (pins[1 + at](on), pins[0](pins[1]() or pins[2]())))"
    device = Board(f"{PINS}    {valves}")
    device.send(SET, a=True)
    device.send(SET, b=True, for_s=2)
    device.send(SET, a=False)
    assert device.levels == "101"
    device.now += 3
    assert device.levels == "000"


def test_a_report_that_a_board_refuses_for_its_size_is_announced(monkeypatch):
    monkeypatch.setattr(Board, "too_large", -11)
    device = Board(PINS + "    driver.readings(note='text')(lambda: {'note': 'ü' * 600})")
    device.run(1)
    assert device.events[-1] == {"ok": True, "more": True}


@pytest.mark.parametrize("command", ["a.lawn off for ever", "a.all off other=1", "a lawn=off other=1"])
async def test_a_faulty_command_still_sends_its_off(command, monkeypatch):
    remote = remote_for(device := Board(GARDEN["python"]), monkeypatch)
    await send_action(remote, "a.lawn", ["on", "for", "5m"])
    assert device.levels == "010"
    name, *words = command.split()
    with pytest.raises(UserError, match="was sent"):
        await send_action(remote, name, words)
    assert device.levels == "000"


@pytest.mark.parametrize("language", drivers.FANS)
async def test_the_speed_of_a_named_output_is_applied_and_restored(language, monkeypatch):
    source = drivers.FANS[language]
    device = Board(drivers.compile_c(lambda _: source) if language == "c" else source, all_restore="true")
    remote = remote_for(device, monkeypatch)
    for command, levels in (
        ("a.lawn 40%", (0, 40)),
        ("a 20%", (20, 40)),
        ("a.lawn speed_pct=50", (20, 50)),
        ("a speed_pct=30 lawn_speed_pct=60", (30, 60)),
    ):
        name, *words = command.split()
        await send_action(remote, name, words)
        assert drivers.dimmer_levels(device) == levels
    assert drivers.dimmer_levels(device.restarted(all_restore="true")) == (30, 60)
    for speed in ("fast", "fast" * 99):
        device.send(SET, lawn=True)
        device.request("POST /outputs/lawn", OFF | {"speed_pct": speed})
        assert (device.status, drivers.dimmer_levels(device)) == (400, (30, 0))
    if language == "c":
        description = await remote.description()
        assert [*unserved(description)] == []
        assert next(unserved(description | {"features": []})).partition("; add ")[2] + "\n" in source


def test_saved_levels_follow_the_names(garden):
    device = Board(garden, state=b"7\0out\1", all_restore="true")  # as 0.5.0 has saved the main output
    device.send(SET, lawn=True)
    device.send(SET, beds=False)
    assert Board(garden, state=device.state, all_restore="true").levels == "110"
    swapped = GARDEN["python"].replace('"lawn", "beds"', '"beds", "lawn"')
    assert Board(swapped, state=device.state, all_restore="true").levels == "101"
    assert Board(garden, state=device.state).state == b"7"


def test_the_limit_of_one_output_never_turns_another_on():
    source = (
        PINS + "    driver.outputs('up', 'down')(lambda index, on: (pins[1 - index](0), pins[index](on)))"
    )
    device = Board(source)
    device.send(SET, up=True)
    device.send(SET, down=True, for_s=1)
    device.now += 2
    assert device.levels == "000"


async def test_the_command_line_and_a_removal_reach_each_output(garden, monkeypatch):
    device = Board(garden)
    device.send(ON, lawn=True, beds=True)
    assert (await turn_off(device, monkeypatch), device.levels) == ([], "000")
    assert not device.send(SET, beds=True)["ok"]
    device.now += 61
    remote = RemoteDevice(None, {})
    for name, word, levels in (
        ("a.beds", "on", "001"),
        ("a", "on", "101"),
        ("a.lawn", "toggle", "111"),
        ("a.all", "off", "000"),
    ):
        targets, actions = await _addressed(remote, name, word)
        await _act(targets, name, action_of(word, [], actions))
        assert device.levels == levels
    with pytest.raises(UserError, match="did you mean 'lawn'"):
        await _addressed(remote, "a.lwan", "on")

    description = await remote.description()
    for config, start in (
        ({"max-on-s": 3, "lawn.max-on-s": 3}, "max-on-s is ambiguous beside the outputs beds, lawn;"),
        ({"lwan.max-on-s": 3}, "lwan.max-on-s limits nothing"),
    ):
        assert next(faulty_limits(config, description))[1].startswith(start)
    assert [*faulty_limits({"on.max-on-s": 3, "all.max-on-s": 3}, description)] == []
    assert "does not serve" in next(faulty_limits({"max-on-s": 3}, description | {"outputs": []}))[1]
    assert "lwan.restore has no effect" in next(unprotected({"lwan.restore": True}, description))[1]


@pytest.mark.parametrize(("device_class", "sent"), [("awning", b"OFF;ON;OFF;"), ("garage", b"ON;")])
@pytest.mark.parametrize("language", ["python", "c"])
async def test_a_start_and_a_removal_stop_a_cover_but_never_pulse_a_door(
    language, device_class, sent, monkeypatch
):
    device = Board(edited(f"{language}-cover-declared-bus", "awning", device_class))
    device.send({"action": "open"})
    warnings = await turn_off(device, monkeypatch)
    device.run(3)
    assert (device.board.uarts[1].sent, len(warnings)) == (sent, device_class == "garage")


@pytest.mark.parametrize(
    ("source", "action"),
    [
        (FAN, ON | {"speed_pct": 20}),
        (NAMED_FAN, SET | {"vent": True, "vent_speed_pct": 20}),
        (GARDEN["declared"], ON | {"lawn": True}),
        (
            PINS + "    driver.outputs(*('zone%d' % n for n in range(16)))(lambda n, on: n or pins[0](on))",
            SET | {"zone0": True},
        ),
        (drivers.PYTHON["python-climate-declared-bus"], SET | {"mode": "heat"}),
        (drivers.PYTHON["python-cover-declared-bus"], {"action": "open"}),
        (drivers.PYTHON["python-light"], ON | {"brightness_pct": 20}),
    ],
    ids=["fan", "named fan", "declared", "sixteen", "climate", "cover", "light"],
)
def test_it_works_with_the_library_and_the_memory_that_deploy_chooses(source, action, tmp_path):
    entry = "{driver: own.py, i2c: {address: 72}, pins: {pin: 1}, config: {all.restore: true}}"
    write(tmp_path / "a", {"devices.yaml": f"devices: {{a: {entry}}}", "own.py": source})
    wanted = folder.read(tmp_path / "a", "", PodFlags())
    assert [note for note in texts(wanted.findings) if "restore" in note] == []
    spec = wanted.devices[0]["spec"]
    device = Board(
        source, code=spec["python"].encode(), memory=int(spec["memory"][:-2]) << 10, all_restore="true"
    )
    for _ in range(3):
        assert device.send(action)["ok"] and device.is_on
        assert device.request("GET /describe")["readings"] and "} 1" in device.metrics()
        device.run(1)
    assert not any("Error" in line for line in device.log)


def test_a_cover_may_start_by_itself_and_recovers_from_a_failed_command():
    button = "driver.action('button')(lambda: values.update(state='opening'))"
    device = Board(drivers.PYTHON["python-cover-declared-bus"] + button)
    assert device.request("POST /outputs/state", ON)["error"] == "send open or close"
    device.send({"action": "button"})
    device.run(2)
    working = device.calls.call
    device.calls.call = lambda *_: -5
    assert not device.send({"action": "close"})["ok"]
    device.calls.call = working
    device.run(3)
    assert (device.request("GET /")["ok"], device.board.uarts[1].sent) == (True, b"OFF;")


@pytest.mark.parametrize(
    ("kind", "output"),
    [("switch", ""), ("python-pin", ""), ("python-pin", ".on"), ("python-valve-later-pin", ".zone")],
)
def test_a_program_switches_an_output_by_a_condition_while_its_sensor_fails(kind, output):
    device, calls = Board(kind), []
    if kind != "switch":
        device.sense("absent")
    device.run(4)

    def respond(call):
        method, url, _, body = call
        if urlsplit(url).hostname != "fan":
            assert url == f"http://fan{output}.svc/"
            return -2, b""
        device.request(f"{method} {urlsplit(url).path}", json.loads(body or "null"))
        return device.status, device.reply

    for is_on in (True, False):
        source = f"from kube32 import Device\nprint(Device('fan{output}').set(on={is_on}, for_s=60))"
        pod = Pod(source, answer=http_server(calls, respond))
        assert (pod.log[0], device.is_on) == (str({"on": is_on}), is_on)


def program_beside(device, host, source):
    def respond(call):
        method, url, _, body = call
        if urlsplit(url).hostname != host:
            return -2, b""
        device.request(f"{method} {urlsplit(url).path}", json.loads(body or "null"))
        return device.status, device.reply

    return Pod(f"from kube32 import Device\n{source}", answer=http_server([], respond))


@pytest.mark.parametrize("host", ["example.com", "shed.lan", "a.example.com"])
def test_a_dot_still_names_an_outside_host(host):
    program_beside(device := Board("switch"), host, f"Device('{host}').set(on=True)")
    assert device.is_on


def test_a_program_reads_all_outputs_and_turns_them_off(garden):
    device = Board(garden)
    device.send(ON, beds=True)
    source = "all = Device('a.all')\nprint(sorted(all.read().items()))\nall.set(on=False, for_s=5)"
    pod = program_beside(
        device, "a", source + "\ntry: all.set(on=True)\nexcept OSError as error: print(error)"
    )
    assert (pod.log[0], device.levels) == ("[('beds', True), ('lawn', False), ('on', True)]", "000")
    assert "takes only on=False" in pod.log[1]


def test_a_dot_still_names_a_namespace_also_after_that_device_was_stopped():
    calls, report = [], (200, b'{"ok":true,"readings":{}}')
    replies = [(-2, b""), (404, b""), (200, b"<html>"), report, report]
    source = """
        from kube32 import Device
        fan = Device("fan.shop")
        try:
            fan.set(on=True)
        except OSError as error:
            print(error)
        fan.set(on=True)
    """
    pod = Pod(source, answer=http_server(calls, lambda _: replies.pop(0)))
    assert pod.log[0] == "device fan.shop: fan is not running or has no output shop"
    assert [url for method, url, *_ in calls if method == "POST"] == ["http://fan.shop.svc/"]


@pytest.mark.parametrize("language", drivers.DIMMERS)
async def test_a_named_output_is_dimmed_and_restored(language, monkeypatch):
    source = drivers.DIMMERS[language]
    device = Board(drivers.compile_c(lambda _: source) if language == "c" else source, all_restore="true")
    assert await turn_off(device, monkeypatch) == []
    device.now += 61
    remote = RemoteDevice(None, {})
    for name, word, levels in (
        ("a.beds", "40%", (0, 40)),
        ("a.lawn", "on", (100, 40)),
        ("a.all", "off", (0, 0)),
    ):
        targets, actions = await _addressed(remote, name, word)
        await _act(targets, name, action_of(word, [], actions))
        assert drivers.dimmer_levels(device) == levels
    described = Description.of_remote(await remote.description())
    assert ([*problems(described)], described.controls()["beds_brightness_pct"]["max"]) == ([], 100)
    assert device.send(SET, lawn=True, lawn_brightness_pct=7)["readings"]["lawn_brightness_pct"] == 7
    for percent, status, level in ((30, 200, 30), (101, 400, 30), ("very bright", 400, 30), (0, 200, 0)):
        device.send(SET, lawn_brightness_pct=percent)
        assert (device.status, drivers.dimmer_levels(device)) == (status, (level, 0))
    assert not device.send(SET, beds=True, brightness_pct=5)["ok"]
    device.send(SET, beds=True)
    device = device.restarted(all_restore="true")
    assert device.request("GET /outputs/beds")["readings"] == {"on": True, "brightness_pct": 40}
    assert drivers.dimmer_levels(device) == (0, 40)


def test_a_speed_is_applied_and_restored():
    device = Board(FAN, restore="true")
    device.send(ON, rule="air")
    assert device.send(SET, speed_pct=80)["manual_at"] == 0  # a rule may have sent it
    device.send({"action": "count"})
    assert device.levels == "010"
    device = Board(FAN, state=device.state, restore="true")
    assert (device.levels, device.request("GET /")["readings"]) == ("010", {"on": True, "speed_pct": 80})
    assert device.state.startswith(b"1\0")


def test_a_c_driver_restores_its_speed_and_color():
    device = Board("c-fan-first-bus", state=b"7\0out\1", restore="true")  # as 0.5.0 has saved it
    device.send(SET, speed_pct=20)
    device.send(SET, color="#ff0000")
    assert not device.send(SET, color="wrong", speed_pct=90)["ok"]
    assert device.state == b'7\0out:features{"speed_pct":20,"color":"#ff0000"}\0out\1'
    device = device.restarted(restore="true")
    expected = {"on": True, "speed_pct": 20, "color": "#ff0000", "temperature_c": 21}
    assert (device.request("GET /")["readings"], device.board.uarts[1].sent) == (expected, b"ON;")
    assert device.restarted().state == b"7"
    device = Board(device.kind, state=device.state.replace(b"#ff0000", b"wrong"), restore="true")
    assert device.request("GET /")["readings"] == expected | {"color": "#ffffff"}
    assert "color is not restored: refused" in device.log


def test_a_c_climate_restores_its_target_and_mode():
    device = Board("c-climate-declared-bus", restore="true")
    device.expect_pulse({"mode": "cool", "for_s": 1} | SET | {"target_c": 18}, 1)
    for mode in ("wrong", 1, "long" * 30):
        assert (device.send(SET, mode=mode)["ok"], device.is_on) == (False, False)
    device.request("POST /outputs/mode", ON)
    device.sense("absent")
    device.run(4)
    report = device.send(SET, target_c=24)
    assert (device.status, report["output"]) == (200, {"mode": "cool", "target_c": 24})
    device = device.restarted(restore="true")
    assert device.is_on
    assert device.request("GET /")["readings"] == {"mode": "cool", "target_c": 24, "temperature_c": 21}
    assert (device.send(SET, mode="off", other=1)["ok"], device.is_on) == (False, False)
    device.request("POST /outputs/mode", BLOCK)
    assert (device.send(SET, mode="heat", target_c=19)["error"], device.is_on) == ("blocked by leak", False)


def test_a_c_cover_is_limited_however_it_starts():
    device = Board("c-cover-declared-bus", all_max_on_s=1)
    device.expect_pulse(SET | {"position_pct": 40}, 1)
    device.run(2)
    device.send({"action": "button"})
    device.run(4)
    assert device.board.uarts[1].sent == b"OFF;ON;OFF;OFF;"
    device = Board("c-cover-declared-pin", all_max_on_s=1)
    device.send({"action": "open"})
    assert device.is_on
    device.now += 1.2  # the driver hangs
    assert not device.is_on


@pytest.mark.parametrize("is_output", [True, False])
@pytest.mark.parametrize(
    ("entity_type", "on"),
    [("valve", SET | {"zone": True}), ("climate", SET | {"mode": "heat"}), ("cover", {"action": "open"})],
)
async def test_a_removal_turns_a_c_entity_off_and_deploy_names_one_that_is_no_output(
    entity_type, on, is_output, monkeypatch
):
    kind = f"c-{entity_type}-declared-bus"
    device = Board(kind if is_output else edited(kind, "OUTPUT_ENTITIES", "UNUSED"))
    assert device.send(on)["ok"] and device.is_on
    assert (await turn_off(device, monkeypatch), device.is_on) == ([], False)
    warnings = [*unserved(await RemoteDevice(None, {}).description())]
    assert len(warnings) == (not is_output)
    assert all(each.partition(", add ")[2] + "\n" in drivers.c_entity_source(kind) for each in warnings)


def test_a_c_driver_combines_the_three_forms_of_output():
    head, _, functions = GARDEN["c"].replace("drive(", "drive_pin(").partition('#include "runtime/sensor.h"')
    source = head + drivers.c_entity_source("c-climate-declared-bus") + functions
    device = Board(drivers.compile_c(lambda _: source), on_max_on_s=1, mode_max_on_s=2)
    assert device.request("GET /describe")["outputs"] == ["lawn", "beds", "mode"]
    device.send(ON, beds=True, mode="cool")
    for expected in (("101", True), ("001", True), ("001", False)):
        assert (device.levels, device.is_on) == expected
        device.run(1.1)


def test_a_c_driver_stops_if_an_output_is_not_declared():
    with pytest.raises(Exit, match="zoen in OUTPUT_ENTITIES must be"):
        Board(edited("c-valve-declared-bus", 'ENTITIES "zone"', 'ENTITIES "zoen"'))


def test_the_node_ends_the_limit_of_every_pin_of_an_output():
    device = Board(FAN, max_on_s=2)
    device.send(ON)
    device.send(ON, speed_pct=100)
    assert (device.levels, any(device.board.pins[6].strip.data)) == ("010", True)
    device.now += 2.2
    assert (device.levels, any(device.board.pins[6].strip.data)) == ("000", False)


def test_a_climate_rounds_and_restores_its_target_and_mode():
    device = Board("python-climate-declared-bus", restore="true")
    device.send(SET, mode="cool")
    device.sense("absent")
    device.run(4)
    report = device.send(SET, target_c=23.888889)  # 75 °F
    assert (device.status, report["output"]) == (200, {"mode": "cool", "target_c": 24})
    device = device.restarted(restore="true")
    assert device.is_on
    assert device.request("GET /")["readings"] == {"mode": "cool", "target_c": 24, "temperature_c": 21}


@pytest.mark.parametrize("config", [{}, {"restore": "true"}])
def test_a_driver_that_restores_itself_keeps_its_level_and_its_state(config):
    device = Board(FREEZER, state=b"true", **config)
    device.run(3)
    assert (device.board.uarts[1].sent, device.state[:4]) == (b"ON;", b"true")
    device.send(BLOCK)
    assert device.is_on is False


def test_a_start_spares_a_declared_output_that_the_driver_or_its_part_keeps():
    source = FREEZER.replace("(on=", "(zone=").replace(" on=", " zone=").replace('"on"', '"zone"')
    device = Board(
        source.replace("switch(on):", "switch(zone):\n        on = zone")
        + "    driver.entity('zone', 'valve')",
        state=b"true",
    )
    device.run(3)
    assert device.request("GET /outputs/zone")["readings"] == {"on": True}
    assert (device.board.uarts[1].sent, device.state) == (b"ON;", b"true")
    assert Board("python-valve-declared-bus", restore="true").board.uarts[1].sent == b""


def test_a_driver_of_0_4_0_gets_its_own_toggle_unless_it_is_blocked():
    device = Board(FREEZER + "    driver.action('toggle')(lambda: uart.write('PULSE;'))")
    device.send(TOGGLE)
    device.send(BLOCK)
    assert device.send(TOGGLE)["error"] == "blocked by leak"
    assert device.board.uarts[1].sent == b"OFF;PULSE;OFF;"
