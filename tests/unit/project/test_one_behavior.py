"""All projects get the same Python, their files alone decide what runs, and they have one time zone."""

import re

import pytest
from tests.e2e.python.cluster import write
from tests.support.checking import assert_marked, findings, run, texts
from tests.unit.python.packed_rig import start

from kube32.console.errors import UserError
from kube32.contract import NAMES, paths
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from kube32.project.new import new_project
from kube32.project.python import settings
from kube32.python.analysis import silence
from kube32.python.source.settings import Settings

POD = """
    apiVersion: v1
    kind: Pod
    metadata: {name: app, labels: {kube32.io/defaults: %s}}
    spec: {containers: [{name: app}]}
"""
DRIVER = "from kube32 import driver\ndriver.uart()\n@driver.readings(n=%r)\ndef read():\n  %s"


def read(folder, files):
    write(folder / "app", {"main.py": "import kube32", "boot.py": ""} | files)
    return project_folder.read(folder / "app", "", PodFlags())


def readme_projects(parent):
    """A folder for each listing of devices.yaml or main.py."""
    text = (paths.ROOT / "README.md").read_text()
    listings = re.findall(r"```(yaml|python)\n(.*?)```", text, re.DOTALL)
    names = {"yaml": "devices.yaml", "python": "main.py"}
    files = [{names[kind]: body} for kind, body in listings if kind == "python" or "devices:" in body]
    assert {name for each in files for name in each} == set(names.values())
    for number, each in enumerate(files):
        write(parent / f"readme-{number}", each)
        yield parent / f"readme-{number}"


def test_the_projects_of_the_readme_and_of_new_have_the_same_settings(tmp_path):
    new_project(tmp_path / "program", "python")
    new_project(tmp_path / "empty", "", "empty")
    folders = [*readme_projects(tmp_path), tmp_path / "program", tmp_path / "empty"]
    assert [settings.read(folder) for folder in folders] == [Settings()] * len(folders)


@pytest.mark.parametrize(
    ("language", "template"), [("python", "http"), ("python", "driver"), ("", "empty"), ("", "sprinkler")]
)
def test_new_writes_no_defaults(tmp_path, language, template):
    new_project(tmp_path / "app", language, template)
    assert not [file for file in tmp_path.glob("app/*.yaml") if "defaults:" in file.read_text()]
    assert texts(project_folder.read(tmp_path / "app", "", PodFlags()).findings) == []


def test_the_line_that_new_wrote_changes_nothing_and_check_says_so(tmp_path):
    without = read(tmp_path, {"main.py": "import requests"})
    with_line = read(tmp_path, {"main.py": "import requests", "devices.yaml": "defaults: 0.8.0"})
    assert (with_line.project, with_line.objects, texts(with_line.findings)) == (
        without.project,
        without.objects,
        [],
    )
    [finding] = findings(tmp_path / "app")
    assert (finding["line"], finding["severity"]) == (1, "note")
    assert finding["message"] == "defaults has no effect, so you can remove it"
    assert run("check", tmp_path / "app", "--strict").exit_code == 0


@pytest.mark.parametrize(
    ("files", "message"),
    [
        (
            {"devices.yaml": "defaults: 0.5.0"},
            r'devices.yaml:1: defaults .* remove it, and add "broker: cluster"',
        ),
        (
            {"devices.yaml": "defaults: 0.4.0"},
            "devices.yaml:1: defaults .*broker: cluster.*boot.py.*max-age-s: 0",
        ),
        ({"devices.yaml": "defaults: 0.9.0"}, "devices.yaml:1: defaults selects nothing"),
        ({"devices.yaml": "defaults: [0.8.0]"}, "devices.yaml:1: defaults must be text"),
        ({"pod.yaml": POD % "0.4.0"}, "pod.yaml: the label kube32.io/defaults of app .* remove it"),
    ],
)
def test_another_release_is_refused_with_its_upgrade_step(tmp_path, files, message):
    with pytest.raises(UserError, match=message):
        read(tmp_path, files)


LAMP = "devices: {lamp: {driver: switch, pins: {pin: 4}}}\n"


@pytest.mark.parametrize(
    ("files", "first"),
    [
        ({"main.py": "import requests, time"}, "main.py"),
        ({"main.py": ""}, "main.py"),
        ({"boot.py": "print(1)"}, "boot.py"),
        ({"main.py": "import serial", "boot.py": "", "devices.yaml": LAMP + "program: none"}, None),
        ({"main.py": DRIVER % ("mm", "pass"), "devices.yaml": "devices: {a: {driver: main.py}}"}, None),
    ],
)
def test_main_py_is_the_program_beside_devices_unless_the_files_say_otherwise(tmp_path, files, first):
    write(tmp_path, {"devices.yaml": LAMP} | files)
    wanted = project_folder.read(tmp_path, "", PodFlags())
    assert (wanted.program and wanted.program.script.program.file.name) == first
    assert not [note for note in texts(wanted.findings) if "left out" in note]


@pytest.mark.parametrize("boot", ["import socket", "import esp", "from machine import *"])
def test_boot_py_runs_first_whatever_it_imports(tmp_path, boot):
    wanted = read(tmp_path, {"boot.py": f"{boot}\nprint('boot')", "main.py": "print('main')"})
    assert (start(wanted).log, texts(wanted.findings)) == (["boot", "main"], [])


def test_a_faulty_boot_py_is_refused(tmp_path):
    with pytest.raises(UserError, match=r"boot\.py:2: there is no module webrepl_setup; use kube32-cli repl"):
        read(tmp_path, {"boot.py": "print(1)\nimport webrepl_setup"})


@pytest.mark.parametrize("name", ["main.py", "boot.py"])
def test_a_broken_link_is_refused(tmp_path, name):
    write(tmp_path, {"devices.yaml": LAMP, "main.py": "", "boot.py": ""})
    (tmp_path / name).unlink()
    (tmp_path / name).symlink_to("gone.py")
    with pytest.raises(UserError, match=name):
        project_folder.read(tmp_path, "", PodFlags())


@pytest.mark.parametrize("file", ["devices.yaml", "rules.yaml"])
def test_the_time_zone_of_either_file_is_that_of_the_whole_project(tmp_path, file):
    files = {"devices.yaml": LAMP, "rules.yaml": "rules: [{when: at 07:00, then: lamp on}]\n"}
    files[file] += "timezone: Asia/Tokyo\n"
    wanted = read(tmp_path, files | {"main.py": "import time\nprint(time.localtime(1800000000)[3])"})
    assert (start(wanted).log, texts(wanted.findings)) == (["17"], [])
    zones = [obj["metadata"]["annotations"][NAMES.ann_timezone] for obj in wanted.objects]
    assert zones == ["Asia/Tokyo"] * 2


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
    assert tuple(re.search(r'others\[\] = "(.*)"', header)[1].split("\\0")) == silence.UNITS_WITHOUT_EXPIRY


def test_a_wrong_import_in_boot_py_is_reported_only_there(tmp_path):
    files = {"boot.py": "from machine import Pn  # error: a pod has no machine.Pn", "main.py": "print(1)"}
    assert_marked(tmp_path / "app", files)
