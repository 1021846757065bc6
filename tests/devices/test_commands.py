"""What deploy, remove, board and test do for a Device with its own driver."""

import json
import subprocess

import pytest

from kube32.console.errors import UserError
from kube32.project import folder as project_folder
from kube32.project import unused_settings
from kube32.project.manifests import PodFlags
from kube32.testing import plan
from tests.conftest import BIN
from tests.devices import drivers
from tests.devices.rig import Driver, turn_off
from tests.e2e.python.cluster import write
from tests.e2e.support.desk import CORE, HARDWARE, Desk
from tests.support.checking import texts

CONFIG = {"restore": True, "max-age-s": 9, "GAIN_1": 2}
PROBE = """
    from kube32 import driver
    lines = driver.frames(driver.uart())

    @driver.readings(temperature_c="C", mode="text")
    def read():
        return (line := lines.newest()) and {"temperature_c": float(line)}
"""


def named(warnings):
    return [warning.partition("the setting ")[2].partition(",")[0] for warning in warnings]


@pytest.mark.parametrize(
    ("source", "unused"),
    [
        (
            "driver.readings(on='bool')\ndriver.action('beep', on=bool)\nprint('gain-1')",
            ["restore", "GAIN_1"],
        ),
        (drivers.PYTHON["python-0.4.0-bus"], ["GAIN_1"]),
        ("@driver.output\ndef f(on): driver.setting('gain-1')", []),
        ("[driver.setting(f'gain-{n}') for n in (1, 2)]", ["restore"]),
        ("from kube32.driver import setting as get\n[get(key) for key in ['gain.1']]", ["restore"]),
        ("import os\ndriver.pin(os.getenv('CONFIG_GAIN_1'))", ["restore"]),
    ],
)
def test_the_settings_that_python_does_not_use_are_named(source, unused, tmp_path):
    device = {"driver": "own.py", "i2c": {"address": 72}, "config": CONFIG}
    files = {
        "devices.yaml": json.dumps({"devices": {"a": device}}),
        "own.py": f"from kube32 import driver\n{source}",
    }
    write(tmp_path / "project", files)
    assert named(texts(project_folder.read(tmp_path / "project", "", PodFlags()).findings)) == unused


def test_the_settings_that_c_does_not_use_are_named():
    device = {"metadata": {"name": "a"}, "spec": {"config": CONFIG}}
    assert named(texts(unused_settings.in_module(device, drivers.c_module("c-pin")))) == ["GAIN_1"]
    assert named(texts(unused_settings.in_module(device, drivers.compile_c(str)))) == ["restore", "GAIN_1"]


def test_a_transmitter_gets_the_pin_of_its_device(tmp_path):
    source = """
        from esp32 import RMT
        from kube32 import driver
        from machine import Pin
        RMT(0, pin=Pin(driver.pin("ir")), tx_carrier=(38000, 50, 1))
    """
    write(tmp_path / "a", {"devices.yaml": "devices: {a: {driver: own.py, pins: {ir: 2}}}", "own.py": source})
    wanted = project_folder.read(tmp_path / "a", "", PodFlags())
    spec = wanted.devices[0]["spec"]
    assert (spec["hardware"], spec["config"]) == (
        {"rmt-tx": "pin=2,carrier=38000,duty=50"},
        {"rmt-pin.ir": "2"},
    )
    assert ("pins" in spec, texts(wanted.findings)) == (False, [])


def test_a_driver_with_an_async_reading_can_be_deployed(tmp_path):
    source = "from kube32 import driver\n@driver.readings(n='')\nasync def read(): return {'n': 1}"
    write(tmp_path / "project", {"devices.yaml": "devices: {a: {driver: own.py}}", "own.py": source})
    (device,) = project_folder.read(tmp_path / "project", "", PodFlags()).devices
    running = Driver(source, code=device["spec"]["python"].encode())
    running.run(0.5)
    assert running.request("GET /")["readings"] == {"n": 1}


@pytest.mark.parametrize("kind", ["c-bus", "python-0.4.0-bus"])
async def test_a_removal_keeps_an_unhealthy_output_off_or_warns(kind, monkeypatch):
    device = Driver(kind)
    device.send({"action": "toggle"})
    device.sense("absent")
    device.run(4)
    assert await turn_off(device, monkeypatch) == []
    device.send({"action": "toggle"})
    assert device.is_on is False
    device.calls.call = lambda *_: -5
    assert "may still be on" in (await turn_off(device, monkeypatch))[0]


async def test_a_removal_turns_further_switches_off(monkeypatch):
    device = Driver("""
        from kube32 import driver
        values = dict(pump=True, lock=True, other=True)
        driver.entity("pump", "switch")
        driver.entity("lock", "switch", category="config")
        driver.readings(pump="bool", lock="bool", other="bool")(lambda: values)
        driver.action("set", pump=bool, lock=bool, other=bool)(values.update)
    """)
    (warning,) = await turn_off(device, monkeypatch)
    assert warning.startswith("other may still be on: the driver does not declare it")
    assert device.request("GET /")["readings"] == {"pump": False, "lock": True, "other": True}


@pytest.mark.parametrize(
    ("step", "error"),
    [
        ("uart: {send: '00'}", "a send with every"),
        ("uart: {replies: {}, every: 1s}", "every applies only to send"),
        ("uart: {send: '00', every: 0}", "every must be a duration"),
        ("pulse: {pin: 1, width: 250us, every: 200us}", "must be shorter"),
    ],
)
def test_an_invalid_script_is_refused(step, error, tmp_path):
    (file := tmp_path / "test.yaml").write_text(f"setup: [{step}]\nsteps: [sleep: 1s]")
    with pytest.raises(UserError, match=error):
        plan.read(file)


@pytest.mark.tier("nightly")
def test_a_test_scripts_and_simulates_a_part_that_only_sends(own_cluster, tmp_path):
    files = {
        "probe.py": PROBE,
        "devices.yaml": """
            devices:
              probe: {driver: probe.py, uart: {tx: 17, rx: 18}, intervalMs: 200, config: {max-age-s: 3}}
              heater: {driver: switch, pins: {pin: 4}}
        """,
        "rules.yaml": "rules: [{while: probe.temperature_c < 20, then: heater on}]",
        "test.yaml": r"""
            timeout: 120
            setup:
              - uart: {send: "15.0\n", format: text, every: 200ms}
            steps:
              - wait: {pin: 4=1}
              - uart: {replies: {}}
              - wait: {pin: 4=0}
              - set: {probe: {temperature_c: 16, mode: eco}}
              - power-cut
              - wait: {reading: probe.mode == eco}
              - wait: {pin: 4=1}
              - unplug: probe
              - wait: {pin: 4=0}
        """,
    }
    assert " 0 failed" in own_cluster.cli("test", write(tmp_path / "shed", files))


def test_a_project_is_tried_on_a_simulated_board_and_removed(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.board("card", "--hardware", "devkit")
    desk, probe = Desk(own_cluster), f"{CORE}/pods/probe-driver/proxy/"
    files = {
        "probe.py": PROBE
        + "    from kube32 import publish; driver.output(lambda on: on or publish('relay', 'off'))",
        "devices.yaml": """
            devices:
              probe: {driver: probe.py, uart: {tx: 17, rx: 18}, intervalMs: 200}
              water: {driver: ds18b20, pins: {pin: 4}}
        """,
        "test.yaml": "{setup: [uart: {send: 31350a, every: 100ms}], steps: [sleep: 1s]}",
    }
    own_cluster.cli("deploy", folder := write(tmp_path / "tank", files), "--node", "card")
    command = [BIN / "kube32-cli", "board", "card", "script", f"{folder}/test.yaml"]
    with subprocess.Popen(command, env=own_cluster.environment) as script:
        try:
            desk.reads(probe, temperature_c=15, on=False)
        finally:
            script.kill()
    own_cluster.cli("board", "card", "set", "probe", "temperature_c=7.1", 'mode=it\'s "ü"')
    own_cluster.cli("board", "card", "unplug", "probe")
    desk.has_health("probe", "Unhealthy")
    own_cluster.cli("board", "card", "plug", "probe")
    desk.reads(probe, temperature_c=7.1, mode='it\'s "ü"', on=False)
    for verb, name, state in (("unplug", "ds18b20:4", "absent"), ("plug", "water", "ok")):
        own_cluster.cli("board", "card", verb, name)
        assert desk.send("GET", HARDWARE)[1]["parts"]["ds18b20"]["state"] == state

    desk.send("POST", probe, {"action": "toggle"})
    heard = desk.listen("relay")
    own_cluster.cli("remove", folder, "--yes")
    own_cluster.until("the relay is turned off", lambda: heard() == ["off"])
