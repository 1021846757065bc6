"""`kube32-cli test` on the templates, the examples and scripted parts."""

import os
import shutil
import subprocess

import pytest

from kube32.project.new import new_project
from kube32.project.source import TEMPLATES
from tests.conftest import BIN, ROOT
from tests.e2e.python.cluster import write
from tests.e2e.support.cardputer import cardputer
from tests.e2e.support.devkit import devkit_program
from tests.patience import PATIENCE_S

EXAMPLES = ROOT / "examples" / "python"
PEERS = {
    "devices.yaml": """
        devices:
          chip: {driver: chip-temp}
          part: {driver: part.py, i2c: {address: 0x44}, uart: {}, adc: {probe: 1}, memory: 128Ki, intervalMs: 200}
    """,
    "rules.yaml": "rules: [{when: part.value > 300, then: part on}]",
    "part.py": """
        from kube32 import Device, driver
        from machine import ADC
        i2c, address = driver.i2c()
        uart, probe = driver.uart(timeout=0), ADC(driver.pin("probe"))
        known = {"length": 0, "on": False, "chip_c": 0}

        @driver.readings(value="", length="", on="bool", raw="", chip_c="C")
        def read():
            if line := uart.readline():
                known.update(length=len(line), chip_c=Device("chip").read()["temperature_c"])
            i2c.writeto(address, b"\\xe0\\x00")
            return dict(known, value=int.from_bytes(i2c.readfrom(address, 2), "big"), raw=probe.read())

        @driver.action("set", on=bool)
        def switch(on):
            known["on"] = on
    """,
    "test.yaml": """
        setup: [i2c: {address: 0x44, replies: {"e0 00": "01 02"}}]
        steps:
          - wait: {reading: part.value == 258}
          - uart: {send: "abc\\n", format: text}
          - wait: {reading: part.length == 4}
          - wait: {reading: part.chip_c == 40}
          - set: {adc: {0: 1234}}
          - wait: {reading: part.raw == 1234}
          - i2c: {address: 0x44, replies: {"e0": "01"}}
          - wait: {reading: part.value == 511}
          - wait: {reading: part.on == true}
          - i2c: {address: 0x44, replies: {}}
          - wait: {log: ENODEV}
    """,
}


def passes(folder, *options):
    command = [BIN / "kube32-cli", "test", folder, "--timeout", str(PATIENCE_S), *options]
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    assert done.returncode == 0 and "firmware   ok     test.yaml" in done.stdout, done.stdout + done.stderr


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("template", TEMPLATES)
def test_a_template_passes_on_a_cardputer(tmp_path, template):
    cardputer()
    new_project(tmp_path / "app", "python", template)
    passes(tmp_path / "app", "--board", "cardputer")


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", sorted(path.parent.name for path in EXAMPLES.glob("*/test.yaml")))
def test_an_example_passes_on_a_devkit(tmp_path, name):
    devkit_program()
    assert all(len(file.read_text().splitlines()) < 60 for file in (EXAMPLES / name).glob("*.py"))
    passes(shutil.copytree(EXAMPLES / name, tmp_path / name), "--control-plane", "devkit")


def test_a_driver_with_scripted_parts_and_a_rule(tmp_path):
    devkit_program()
    passes(write(tmp_path / "peers", PEERS), "--control-plane", "devkit")


@pytest.mark.tier("nightly")
def test_a_program_operates_a_named_output(tmp_path):
    files = {
        "devices.yaml": "devices: {shelf: {driver: shelf.py}}",
        "shelf.py": """
            from kube32 import driver
            driver.outputs("Top_left", "right", type="light", dimmable=True)(print)
        """,
        "main.py": """
            from kube32 import Device
            left, right = Device("shelf.Top_left"), Device("shelf.right")

            @left.on_reading
            def follow(readings):
                print("right has", right.set(**readings)["brightness_pct"])
        """,
        "test.yaml": """
            steps:
              - device: shelf.Top_left 40%
              - wait: {log: right has 40}
              - wait: {reading: shelf.right == true}
        """,
    }
    devkit_program()
    passes(write(tmp_path / "lights", files), "--control-plane", "devkit")


@pytest.mark.tier("nightly")
def test_the_relay_board_fits_a_cardputer(tmp_path):
    cardputer()
    passes(shutil.copytree(EXAMPLES / "relay-board", tmp_path / "garden"), "--board", "cardputer")


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", ["aquarium", "stairs"])
def test_a_household_with_fades_is_quiet_and_passes_on_a_devkit(tmp_path, name):
    devkit_program()
    folder = shutil.copytree(ROOT / "tests/e2e/python/households" / name, tmp_path / name)
    (folder / "secrets.yaml").write_text("PAGE_PASSWORD: for-the-check")
    done = subprocess.run([BIN / "kube32-cli", "check", "--strict", folder], capture_output=True, text=True)
    assert done.returncode == 0 and "rules.yaml:" not in done.stdout + done.stderr, done.stdout + done.stderr
    passes(folder, "--control-plane", "devkit")
