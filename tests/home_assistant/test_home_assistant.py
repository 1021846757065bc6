"""The real Home Assistant shows and operates Devices, with each control plane.

Covers firmware/src/mqtt and host/kube32/mqtt.
"""

import asyncio
import json
import os
import shutil
import signal
import subprocess
from contextlib import AsyncExitStack
from pathlib import Path

import pytest

from kube32.conformance.broker import USERNAME, Broker
from kube32.python import runtime
from tests.conftest import ROOT, SimCluster
from tests.e2e.python.cluster import HEATER, write
from tests.support.entities import APPLIANCE

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes]
INSTALLATION = Path(os.environ.get("KUBE32_HOME_ASSISTANT") or ROOT / "build/toolchain/home-assistant")
WAIT_S = 90  # for a lost node
DEVICES = "/apis/kube32.io/v1/namespaces/default/devices"
HARDWARE = "/api/v1/nodes/card/proxy/hardware"
SPECS = {
    "air": {"driver": "bme688", "intervalMs": 300},
    "bell": {"driver": "button", "pins": {"pin": 0}},
    "chip": {"driver": "chip-temp", "nodeName": "control"},
    "dimmer": {"driver": "light", "pins": {"pin": 5}},
    "door": {"driver": "rfid"},
    "lamp": {"driver": "switch", "pins": {"pin": 4}},
    "lounge": {"driver": "scd4x"},
    "sun": {"driver": "bh1750"},
    "scale": {"driver": "miniscale"},
}
PROJECT = {
    "garage": {"driver": "button", "pins": {"pin": 4}, "config": {"class": "garage_door"}},
    "meter": {"driver": "pulse-meter", "pins": {"pin": 5}, "intervalMs": 200},
    "setpoint": {
        "driver": "number",
        "config": {"min": 5, "max": 30, "step": 0.5, "initial": 21, "unit": "C"},
    },
    "soil": {
        "driver": "analog",
        "pins": {"pin": 1},
        "calibration": {"voltage_v": {"from": [3, -1], "to": [0, 100], "name": "moisture_pct", "unit": "%"}},
    },
}
TYPED = {
    "appliance.py": APPLIANCE,
    "devices.yaml": """
        devices:
          box: {driver: appliance.py, memory: 128Ki}
          bulb: {driver: switch, pins: {pin: 4}, config: {class: light}}
          tap: {driver: switch, pins: {pin: 5}, config: {class: valve}}
          vent: {driver: switch, pins: {pin: 6}, config: {class: fan}}
          opener: {driver: switch, pins: {pin: 7}}
          garage: {driver: cover, pins: {pin: 15}, config: {opener: opener, pulse-ms: 10000}}
          shelf: {driver: strip, pins: {pin: 16}}
          air: {driver: bme688}
          heater: {driver: switch, pins: {pin: 17}}
          room:
            driver: thermostat
            config: {target: "{goal.value}", temperature: "{air.temperature_c}",
                     output: "{heater.on}", enabled: "{heating.on}"}
    """,
    "rules.yaml": """
        numbers: {goal: {min: 5, max: 30, step: 0.5, initial: 20}}
        flags: [heating]
        rules: [{while: air.temperature_c < goal, if: heating and box.program == "eco", then: heater on}]
    """,
}
# An output of each type, on GPIO 4 to 7, 15 and 16.
SHED = {
    "devices.yaml": "devices: {shed: {driver: shed.py, intervalMs: 300}}",
    "shed.py": """
        from kube32 import driver
        from machine import Pin
        pins = [Pin(number, Pin.OUT, value=0) for number in (4, 5, 6, 7, 15, 16)]
        values = {"mode": "off", "target_c": 20, "temperature_c": 18, "state": "open", "lamp_color": "#ffffff"}
        driver.readings(mode="text", target_c="C", temperature_c="C", state="text", wind="", lamp_color="text")(
            lambda: values)
        driver.output(pins[0])
        driver.outputs("pump", "lawn")(lambda index, on: pins[1 + index](on))
        driver.outputs("lamp", dimmable=True)(lambda index, level: pins[3](level))
        driver.outputs("vent", type="fan", dimmable=True)(print)
        for name, kind in (("on", "fan"), ("lawn", "valve"), ("lamp", "light")):
            driver.entity(name, kind)
        driver.entity("mode", "climate", options=["off", "heat"])
        driver.entity("state", "cover", "awning")
        for name, state in (("open", "opening"), ("close", "closing"), ("stop", "stopped")):
            driver.action(name)(lambda state=state: (pins[5](state != "stopped"), values.update(state=state)))

        @driver.action("set", mode=str, target_c=int, lamp_color=str)
        def change(**members):
            values.update(members)
            pins[4](values["mode"] == "heat")
    """,
}


class HomeAssistant:
    def __init__(self, process):
        self.process = process

    async def call(self, *call):
        self.process.stdin.write(json.dumps(call).encode() + b"\n")
        return json.loads(await self.process.stdout.readline())

    async def operate(self, entity, service, **data):
        async with asyncio.timeout(WAIT_S):
            state = None
            while state in (None, "unavailable"):
                await asyncio.sleep(0.1)
                state = (await self.call()).get(entity, {}).get("state")
        await self.call(entity.partition(".")[0], service, {"entity_id": entity, **data})

    async def shows(self, entity, state, **attributes):
        """Waits for a state, which is None for an entity that does not exist."""
        wanted, deadline = {"state": state, **attributes}, asyncio.get_running_loop().time() + WAIT_S
        while True:
            states = await self.call()
            if {key: states.get(entity, {}).get(key) for key in wanted} == wanted:
                return
            assert asyncio.get_running_loop().time() < deadline, (entity, wanted, states)
            await asyncio.sleep(0.1)


@pytest.fixture(scope="session")
def python():
    """The interpreter of a Home Assistant installation, which the first run creates."""
    if not any(map(shutil.which, ("micromamba", "mamba", "conda"))):
        pytest.skip("Home Assistant needs micromamba, mamba or conda")
    subprocess.run([ROOT / "scripts/home_assistant.sh", INSTALLATION], check=True)
    return INSTALLATION / "bin/python"


@pytest.fixture
async def house(tmp_path, control_plane_kind, python):
    async with AsyncExitStack() as stack:
        broker = Broker(tmp_path / "broker")
        stack.push_async_callback(broker.stop)
        await broker.start()
        (tmp_path / "config").mkdir()
        (tmp_path / "config" / "configuration.yaml").write_text("")
        process = await asyncio.create_subprocess_exec(
            *(python, "-P", Path(__file__).with_name("instance.py")),
            *(tmp_path / "config", str(broker.port), USERNAME, broker.password),
            limit=1 << 20,
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            stderr=stack.enter_context((tmp_path / "home-assistant.txt").open("wb")),
        )
        stack.push_async_callback(process.wait)
        stack.callback(lambda: process.returncode is None and process.kill())
        cluster = SimCluster(tmp_path, long_leases=False, control_plane_kind=control_plane_kind)
        stack.callback(cluster.close)
        cluster.control_plane("control", "--hardware", "devkit")
        cluster.board("card", "--hardware", "devkit", "--sim-i2c", "bme688,miniscale,rfid,scd4x,bh1750")
        cluster.cli("mqtt", "connect", broker.url, "-u", USERNAME, "--password-stdin", stdin=broker.password)
        hass = HomeAssistant(process)
        await hass.call()  # waits for its start, which is slow in a new installation
        yield cluster, hass


def create(cluster, specs):
    for name, spec in specs.items():
        device = {"metadata": {"name": name}, "spec": {"nodeName": "card"} | spec}
        assert cluster.http("POST", DEVICES, json.dumps(device).encode())[0] == 201


def pin(cluster, number):
    return next(pin for pin in json.loads(cluster.http("GET", HARDWARE)[2])["pins"] if pin["pin"] == number)


async def test_entities_readings_and_commands(house, tmp_path):
    cluster, hass = house
    create(cluster, SPECS)
    await hass.shows("sensor.air_temperature", "22.0", unit_of_measurement="°C", device_class="temperature")
    await hass.shows("sensor.door_tag", "unknown")
    await hass.shows("button.scale_tare", "unknown")
    cluster.http("PUT", f"{HARDWARE}/parts/bme688", b'{"temperature_c": -7.5}')
    await hass.shows("sensor.air_temperature", "-7.5")

    await hass.shows("binary_sensor.bell_pressed", "off")
    cluster.http("PUT", f"{HARDWARE}/pins/0", b"low")
    await hass.shows("binary_sensor.bell_pressed", "on")
    await hass.shows("sensor.bell_presses", "1")

    await hass.shows("switch.lamp", "off")
    for state, level in (("on", 1), ("off", 0)):
        await hass.call("switch", "toggle", {"entity_id": "switch.lamp"})
        await hass.shows("switch.lamp", state)
        assert pin(cluster, 4)["level"] == level

    await hass.shows("light.dimmer", "off")
    await hass.call("light", "turn_on", {"entity_id": "light.dimmer", "brightness_pct": 40})
    await hass.shows("light.dimmer", "on", brightness=102)
    await hass.call("light", "turn_off", {"entity_id": "light.dimmer"})
    await hass.shows("light.dimmer", "off")
    await hass.call("light", "turn_on", {"entity_id": "light.dimmer"})
    await hass.shows("light.dimmer", "on", brightness=102)
    await hass.call("light", "turn_off", {"entity_id": "light.dimmer", "transition": 600})
    await hass.shows("light.dimmer", "off")
    assert pin(cluster, 5)["duty"] > 0
    await hass.shows("sensor.lounge_co2", "600", device_class="carbon_dioxide")
    await hass.shows("sensor.sun_illuminance", "300.0", unit_of_measurement="lx")

    cluster.http("PUT", f"{HARDWARE}/parts/miniscale", b'{"weight_g": 250}')
    await hass.shows("sensor.scale_weight", "250.0", device_class="weight")
    await hass.call("button", "press", {"entity_id": "button.scale_tare"})
    await hass.shows("sensor.scale_weight", "0.0")

    cluster.http("DELETE", f"{HARDWARE}/parts/bme688")
    await hass.shows("sensor.air_temperature", "unavailable")
    cluster.http("DELETE", f"{DEVICES}/air")
    await hass.shows("sensor.air_temperature", None)

    cluster.processes["card"].stop(signal.SIGKILL)
    await hass.shows("switch.lamp", "unavailable")
    await hass.shows("sensor.chip_temperature", "40.0")
    cluster.processes["control"].stop(signal.SIGKILL)
    await hass.shows("sensor.chip_temperature", "unavailable")
    check_log(tmp_path)


async def test_energy_a_setpoint_a_door_and_a_calibrated_reading(house, tmp_path):
    cluster, hass = house
    create(cluster, PROJECT)
    energy = {"device_class": "energy", "state_class": "total_increasing", "unit_of_measurement": "kWh"}
    await hass.shows("sensor.meter_energy", "0", **energy)
    await hass.shows("sensor.meter_power", "0", device_class="power", unit_of_measurement="W")
    cluster.cli("board", "card", "pulse", "5", "--count", "12", "--every", "20ms")
    await hass.shows("sensor.meter_energy", "0.012", **energy)

    await hass.shows("number.setpoint", "21", min=5, max=30, step=0.5, unit_of_measurement="°C")
    await hass.call("number", "set_value", {"entity_id": "number.setpoint", "value": 18.5})
    await hass.shows("number.setpoint", "18.5")
    assert "value=18.5" in cluster.cli("devices", "get", "setpoint")
    cluster.cli("devices", "set", "setpoint", "23.5")
    await hass.shows("number.setpoint", "23.5")

    await hass.shows("binary_sensor.garage", "on", device_class="garage_door")  # open
    cluster.http("PUT", f"{HARDWARE}/pins/4", b"low")
    await hass.shows("binary_sensor.garage", "off")
    await hass.shows("sensor.soil_moisture", "75", device_class="moisture", unit_of_measurement="%")
    check_log(tmp_path)


async def test_a_python_device(house, tmp_path):
    cluster, hass = house
    runtime.runtime()  # so that deploy need not build it within its time limit
    cluster.cli("deploy", write(tmp_path / "project", HEATER), "--node", "card")
    await hass.shows(
        "sensor.heater_temperature", "21.5", unit_of_measurement="°C", device_class="temperature"
    )
    await hass.shows("switch.heater", "off")
    await hass.call("switch", "toggle", {"entity_id": "switch.heater"})
    await hass.shows("switch.heater", "on")
    assert pin(cluster, 4)["level"] == 1
    check_log(tmp_path)


async def operate_built_in_types(cluster, hass):
    for entity, number, states in (
        ("light.bulb", 4, ("off", "on")),
        ("valve.tap", 5, ("closed", "open")),
        ("fan.vent", 6, ("off", "on")),
    ):
        await hass.shows(entity, states[0])
        for level in (1, 0):
            await hass.operate(entity, "toggle")
            await hass.shows(entity, states[level])
            assert pin(cluster, number)["level"] == level

    await hass.operate("light.shelf", "turn_on", rgb_color=[255, 128, 0], brightness_pct=40)
    await hass.shows("light.shelf", "on", rgb_color=[255, 128, 0], brightness=102)

    await hass.shows("cover.garage", "open", device_class="garage")
    await hass.operate("cover.garage", "close_cover")
    await hass.shows("cover.garage", "closing")
    assert pin(cluster, 7)["level"] == 1
    cluster.http("PUT", f"{HARDWARE}/pins/15", b"low")
    await hass.shows("cover.garage", "closed")

    await hass.shows("climate.room", "off", temperature=20, current_temperature=22, hvac_action="off")
    await hass.operate("climate.room", "set_temperature", temperature=23.5, hvac_mode="heat")
    await hass.shows("climate.room", "heat", temperature=23.5, hvac_action="heating")
    await hass.operate("switch.heater", "turn_off")
    cluster.until("the refusal", lambda: "held by rule 1" in cluster.cli("mqtt", "status", code=None))
    await hass.shows("switch.heater", "on")
    assert pin(cluster, 17)["level"] == 1


async def operate_declared_types(hass):
    await hass.shows("sensor.box_used", "1431649.718", device_class="gas", state_class="total_increasing")
    for entity, service, data, state, attributes in (
        ("switch.box_lock", "turn_on", {}, "on", {"device_class": "outlet"}),
        ("switch.box_ionizer", "turn_on", {}, "on", {}),
        ("number.box_timer_h", "set_value", {"value": 8}, "8", {"max": 24}),
        ("select.box_program", "select_option", {"option": '<b>"dry"'}, '<b>"dry"', {}),
        ("text.box_label", "set_value", {"value": 'ü "{{ 1 }}"'}, 'ü "{{ 1 }}"', {"max": 20}),
        ("fan.box", "set_percentage", {"percentage": 70}, "on", {"percentage": 70}),
        ("fan.box", "set_preset_mode", {"preset_mode": "night"}, "on", {"preset_mode": "night"}),
        ("fan.box", "set_percentage", {"percentage": 0}, "off", {}),
        ("cover.box", "open_cover", {}, "opening", {}),
        ("cover.box", "stop_cover", {}, "open", {"current_position": 40}),
        ("cover.box", "set_cover_position", {"position": 75}, "open", {"current_position": 75}),
        ("climate.box", "set_hvac_mode", {"hvac_mode": "cool"}, "cool", {"min_temp": 16}),
        ("climate.box", "set_temperature", {"temperature": (71 - 32) / 1.8}, "cool", {"temperature": 21.5}),
        ("climate.box", "set_fan_mode", {"fan_mode": "high"}, "cool", {"fan_mode": "high"}),
    ):
        await hass.operate(entity, service, **data)
        await hass.shows(entity, state, **attributes)
    await hass.operate("button.box_reset", "press")
    await hass.shows("sensor.box_resets", "1")
    await hass.shows("binary_sensor.box_ionizer", "on")


async def test_each_type_of_entity(house, tmp_path):
    cluster, hass = house
    runtime.runtime()
    cluster.cli("deploy", write(tmp_path / "project", TYPED), "--node", "card")
    await operate_built_in_types(cluster, hass)
    await operate_declared_types(hass)
    await hass.shows("climate.room", "heat", hvac_action="idle")  # the rule has read the select
    check_log(tmp_path)


async def test_each_type_of_output_is_turned_off_while_its_sensor_is_unplugged(house, tmp_path):
    cluster, hass = house
    runtime.runtime()
    cluster.cli("deploy", write(tmp_path / "project", SHED), "--node", "card")
    for service, state in (("close_cover", "closing"), ("stop_cover", "open")):
        await hass.operate("cover.shed", service)
        await hass.shows("cover.shed", state)
    await hass.operate("climate.shed", "set_temperature", temperature=(75 - 32) / 1.8)
    await hass.shows("climate.shed", "off", temperature=24)
    await hass.operate("light.shed_lamp", "turn_on", rgb_color=[255, 128, 0], brightness_pct=40)
    await hass.shows("light.shed_lamp", "on", rgb_color=[255, 128, 0], brightness=102)
    await hass.operate("fan.shed_vent", "set_percentage", percentage=70)
    await hass.shows("fan.shed_vent", "on", percentage=70)

    cluster.cli("board", "card", "unplug", "shed")
    await hass.shows("sensor.shed_wind", "unavailable")
    for entity, number, services, states in (
        ("fan.shed", 4, ("turn_on", "turn_off"), ("on", "off")),
        ("switch.shed_pump", 5, ("turn_on", "turn_off"), ("on", "off")),
        ("valve.shed_lawn", 6, ("open_valve", "close_valve"), ("open", "closed")),
        ("light.shed_lamp", 7, ("turn_on", "turn_off"), ("on", "off")),
        ("climate.shed", 15, ("turn_on", "turn_off"), ("heat", "off")),
        ("cover.shed", 16, ("open_cover", "stop_cover"), ("unknown", "unknown")),
    ):
        for level, service, state in zip((1, 0), services, states, strict=True):
            await hass.operate(entity, service)
            await hass.shows(entity, state)
            cluster.until(
                f"{entity} has the level", lambda n=number, to=level: pin(cluster, n)["level"] == to
            )
    cluster.processes["card"].stop(signal.SIGKILL)
    await hass.shows("fan.shed", "unavailable")
    check_log(tmp_path)


def check_log(tmp_path):
    log = (tmp_path / "home-assistant.txt").read_text().splitlines()
    problems = [line for line in log if line.startswith(("ERROR", "WARNING"))]
    # It also warns about its own code, and about a busy machine.
    assert [line for line in problems if "helpers.frame" not in line and " took " not in line] == []
