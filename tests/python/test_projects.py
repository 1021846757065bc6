"""`kube32-cli test` on the templates, the examples and scripted parts."""

import os
import shutil
import subprocess

import pytest

from kube32.sdk.new import new_project
from kube32.sdk.projects import TEMPLATES
from tests.conftest import BIN, ROOT
from tests.e2e.support.cardputer import cardputer
from tests.e2e.support.devkit import devkit_program
from tests.patience import PATIENCE_S
from tests.python.cluster import write

EXAMPLES = ROOT / "examples" / "python"
PEERS = {
    "devices.yaml": "devices: {part: {driver: part.py, i2c: {address: 0x44}, uart: {}, intervalMs: 200}}",
    "part.py": """
        from kube32 import driver
        i2c, address = driver.i2c()
        uart, line = driver.uart(timeout=0), ""

        @driver.readings(value="", length="")
        def read():
            global line
            line = uart.readline() or line
            i2c.writeto(address, b"\\xe0\\x00")
            return {"value": int.from_bytes(i2c.readfrom(address, 2), "big"), "length": len(line)}
    """,
    "test.yaml": """
        setup: [i2c: {address: 0x44, replies: {"e0 00": "01 02"}}]
        steps:
          - wait: {reading: part.value == 258}
          - uart: {send: "abc\\n", format: text}
          - wait: {reading: part.length == 4}
          - i2c: {address: 0x44, replies: {"e0": "01"}}
          - wait: {reading: part.value == 511}
          - i2c: {address: 0x44, replies: {}}
          - wait: {log: ENODEV}
    """,
}


def passes(folder, *options):
    command = [BIN / "kube32-cli", "test", folder, "--timeout", str(PATIENCE_S), *options]
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    assert done.returncode == 0 and "firmware   ok     test.yaml" in done.stdout, done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize("template", TEMPLATES)
def test_a_template_passes_on_a_cardputer(tmp_path, template):
    cardputer()
    new_project(tmp_path / "app", "python", template)
    passes(tmp_path / "app", "--board", "cardputer")


@pytest.mark.nightly
@pytest.mark.parametrize("name", sorted(path.parent.name for path in EXAMPLES.glob("*/test.yaml")))
def test_an_example_passes_on_a_devkit(tmp_path, name):
    devkit_program()
    assert all(len(file.read_text().splitlines()) < 60 for file in (EXAMPLES / name).glob("*.py"))
    # A board's control plane has no mocks.
    passes(
        shutil.copytree(EXAMPLES / name, tmp_path / name),
        "--board" if name == "notifier" else "--control-plane",
        "devkit",
    )


def test_scripted_peers(tmp_path):
    devkit_program()
    passes(write(tmp_path / "peers", PEERS), "--control-plane", "devkit")
