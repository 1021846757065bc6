"""How a project's files choose the defaults of 0.4.0, and what is said of a driver that may be silent."""

import re

import pytest

from kube32.cli.errors import CliError
from kube32.cli.manifests import PodFlags
from kube32.cli.projects import _folder
from kube32.contract import paths
from kube32.python import _silence
from tests.python.cluster import write

POD = """
    apiVersion: v1
    kind: Pod
    metadata: {name: app, labels: {kube32.io/defaults: 0.4.0}}
    spec: {containers: [{name: app}]}
"""
DRIVER = "from kube32 import driver\ndriver.uart()\n@driver.readings(n=%r)\ndef read():\n  %s"


def read(folder, files):
    write(folder / "app", {"main.py": "import kube32", "boot.py": ""} | files)
    return _folder.read(folder / "app", "", PodFlags())


@pytest.mark.parametrize(
    ("files", "runs_boot"),
    [
        ({}, True),
        ({"devices.yaml": "defaults: 0.5.0"}, True),
        ({"devices.yaml": "defaults: 0.8.0"}, True),
        ({"devices.yaml": "defaults: 0.4.0"}, False),
        ({"pod.yaml": POD}, False),
    ],
)
def test_one_line_chooses_the_defaults(tmp_path, files, runs_boot):
    assert ("__boot__.py" in read(tmp_path, files).program.script.program.modules) == runs_boot


@pytest.mark.parametrize(
    ("value", "cause"),
    [
        ("0.4", "must be 0.4.0, 0.5.0 or 0.8.0"),
        ("", "must be"),
        ("[0.4.0]", "must be"),
        ("0.5.0", "is 0.5.0; remove one"),
    ],
)
def test_another_or_a_second_release_is_refused(tmp_path, value, cause):
    with pytest.raises(CliError, match=f"devices.yaml:1: defaults {cause}"):
        read(tmp_path, {"devices.yaml": f"defaults: {value}", "pod.yaml": POD})


def test_that_line_changes_neither_the_program_nor_the_name_of_the_project(tmp_path):
    write(tmp_path, {"main.py": "import requests", "devices.yaml": "defaults: 0.4.0"})
    wanted = _folder.read(tmp_path, "poller", PodFlags())
    assert (wanted.project, wanted.defaults, wanted.notes) == ("poller", "0.4.0", [])


def test_a_setting_takes_precedence_over_the_defaults(tmp_path):
    devices = "defaults: 0.4.0\ndevices: {a: {driver: a.py, config: {MAX_AGE_S: 90}}}"
    wanted = read(tmp_path, {"devices.yaml": devices, "a.py": DRIVER % ("mm", "pass")})
    assert wanted.devices[0]["spec"]["config"] == {"MAX_AGE_S": 90, "uart-waits": "true"}
    assert not wanted.entries[0].notes


@pytest.mark.parametrize(
    ("unit", "body", "may_expire"),
    [
        ("mm", "return", True),
        ("mm", "if x: return {}", True),
        ("mm", "return {}", False),
        ("uid", "return", False),
    ],
)
def test_only_a_silent_measurement_may_expire(tmp_path, unit, body, may_expire):
    wanted = read(tmp_path, {"devices.yaml": "devices: {a: {driver: a.py}}", "a.py": DRIVER % (unit, body)})
    assert wanted.entries[0].program.needs.silence.endswith("a.py:5") == may_expire


def test_the_units_without_expiry_are_those_of_the_drivers():
    header = (paths.FIRMWARE / "modules/drivers/expiry.h").read_text()
    assert tuple(re.search(r'others\[\] = "(.*)"', header)[1].split("\\0")) == _silence.UNITS_WITHOUT_EXPIRY
