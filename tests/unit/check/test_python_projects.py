"""`check DIR` on Python projects, and on every example and template."""

import json
import re
import shutil

import pytest
from tests.conftest import ROOT
from tests.support.checking import assert_marked, findings, run, write

from kube32.project.new import new_project
from kube32.project.source import DEVICE_TEMPLATES, EMPTY_TEMPLATE, TEMPLATES

pytestmark = pytest.mark.tier("medium")


EXAMPLES = ROOT / "examples"
PROJECTS = {file.parent for name in ("devices.yaml", "pod.yaml", "main.py") for file in EXAMPLES.rglob(name)}
POD = """
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  restartPolicy: Sometimes  # error: supported values: "Always"
  containers:
  - name: app
    port: []  # error: did you mean 'ports'?
    env:
    - name: A
      value: 1  # error: put it in quotes
"""
MAIN = """
import threading  # error: use asyncio, or _thread
import helper
from kube32 import Device, env, rout  # error: did you mean route?
air = Device("aire")  # warning: did you mean 'air'?
Device("gone").read()
time.sleep(from_boot)  # error: add: import time
print(Pin)  # error: add: from machine import Pin
print(airr)  # error: did you mean air?
print(env("NTFY_URL", ""))  # warning: did you mean 'NOTIFY_URL' of secrets.yaml?
print(env("KEY"))  # warning: add it to secrets.yaml
"""
DEVICES = """
devices:
  air:
    driver: air.py
    config:
      gain: 2  # warning: does not use the setting gain
  gone: {driver: gone.py}  # error: does not exist
"""
SETTINGS = """
timezone: Europe/Berln  # error: did you mean 'Europe/Berlin'?
storage: maybe  # error: must be true or false
files: [missing.json]  # error: No such file
page: {publc: true}  # error: unknown field 'publc'
devices:
  fan: {driver: relay}  # error: did you mean 'switch'?
"""
DRIVER = """
from kube32 import driver, env
@driver.readings(value="")
def read():
    return {"value": math.pi, "name": env("DEVICE_NAME")}  # warning: add: import math
"""


def test_the_mistakes_of_all_files_are_listed(tmp_path):
    files = {
        "main.py": MAIN,
        "boot.py": "from_boot = 1",
        "helper.py": "\ndef f(:  # error: SyntaxError",
        "devices.yaml": DEVICES,
        "air.py": DRIVER,
        "secrets.yaml": "NOTIFY_URL: hidden",
    }
    assert_marked(tmp_path / "app", files)


def test_the_mistakes_of_a_manifest_have_their_lines(tmp_path):
    assert_marked(tmp_path / "app", {"main.py": "", "pod.yaml": POD})


def test_the_mistakes_of_the_projects_settings_are_listed(tmp_path):
    assert_marked(tmp_path / "app", {"main.py": "import kube32", "devices.yaml": SETTINGS})


def test_a_missing_secrets_file_is_named(tmp_path):
    main = "import os\nprint('a' + os.getenv('KEY'))  # warning: create secrets.yaml with it"
    assert_marked(tmp_path / "app", {"main.py": main})


@pytest.mark.parametrize(
    "code",
    [
        "print(env('A', 1), env('B') or 2, env('C') == '1', env('HOSTNAME'))",
        "key = env('A')\nif not key: pass",
        "if (key := env('A')) is None: pass",
        "def f(a: Unknown) -> Other:\n global g\n g = [b for b in a]\nprint(g)\nX = const(1)",
        "try: unicode\nexcept NameError as error: print(error)",
        "from math import *\nprint(pi)",
        "import package",
    ],
)
def test_correct_code_gets_no_warning(tmp_path, code):
    files = {"lib/package.py": "def rarely(): return undefined"} if "package" in code else {}
    assert findings(write(tmp_path / "app", files | {"main.py": f"from kube32 import env\n{code}"})) == []


@pytest.mark.parametrize("folder", sorted(PROJECTS), ids=lambda folder: folder.name)
def test_an_example_has_no_warning_and_a_strict_test(tmp_path, folder):
    copy = shutil.copytree(folder, tmp_path / "examples" / folder.name)
    (tmp_path / "firmware").symlink_to(ROOT / "firmware")  # for the headers that the examples in C share
    assert findings(copy) == []
    assert all("strict" not in file.read_text() for file in folder.glob("test.yaml"))


@pytest.mark.parametrize(
    ("language", "template"),
    [
        *(("", template) for template in (DEVICE_TEMPLATES[0], EMPTY_TEMPLATE)),
        *(("python", template) for template in TEMPLATES),
        *(pytest.param("c", template, marks=pytest.mark.tier("nightly")) for template in [*TEMPLATES][1:]),
        ("c", "http"),
    ],
)
def test_a_template_has_no_warning_and_a_strict_test(tmp_path, language, template):
    new_project(tmp_path / "app", language, template)
    assert findings(tmp_path / "app") == []
    assert not re.search("strict|secrets|unmocked", (tmp_path / "app/test.yaml").read_text())


def test_a_failed_build_does_not_hide_the_other_mistakes(tmp_path):
    files = {"main.c": "wrong", "devices.yaml": "devices: {a: {driver: relay}}"}
    build, driver = findings(write(tmp_path / "app", files))
    assert "does not compile" in build["message"] and "'switch'" in driver["message"]


@pytest.mark.parametrize(
    ("setting", "mark"),
    [
        ("timezone: America/Denvr  # error: unknown time zone", "# warning: has no storage"),
        ("storage: ture  # error: must be true or false", ""),
    ],
)
def test_a_refused_call_does_not_hide_the_rest_of_the_program(tmp_path, setting, mark):
    main = [
        "import asyncio",
        "from kube32 import env, route, stream",
        "open('settings.json')  # error: files: [settings.json]",
        "print(env('LOG_TOKN'))  # warning: did you mean 'LOG_TOKEN'",
        "name = time.strftime('%F')  # error: add: import time",
        f"open(name, 'a')  {mark}",
        "@route('/')",
        "async def index(): pass  # warning: write async def index(request)",
        "stream('/events', 'news')  # error: takes a list of topics",
    ]
    files = {"devices.yaml": setting, "settings.json": "{}", "secrets.yaml": "LOG_TOKEN: abc"}
    assert_marked(tmp_path / "app", files | {"main.py": "\n".join(main)})


@pytest.mark.parametrize(
    ("content", "line"),
    [(b'{\n"a": 1,}', 2), (b"", 1), (b"\xef\xbb\xbf{}", 1), (b'"\xff"', 1), (b"[" * 5000, 1)],
    ids=["comma", "empty", "BOM", "Latin-1", "deep"],
)
def test_a_data_file_with_invalid_json_gets_a_warning(tmp_path, content, line):
    files = {"main.py": "", "devices.yaml": "files: [www]", "www/good.json": "[1]", "www/a.txt": "{"}
    folder = write(tmp_path / "app", files)
    (folder / "www/bad.json").write_bytes(content)
    (found,) = findings(folder)
    assert (found["file"], found["line"], found["severity"]) == (
        str(folder / "www/bad.json"),
        line,
        "warning",
    )
    assert "not valid JSON" in found["message"]


@pytest.mark.parametrize(
    "code",
    [
        """f"{str('%H:%M')} h"  # error: assign str('%H:%M') to a variable""",
        """f"{a[0] + ':':>5}"  # error: the colon""",
        'f"{(b := 1)}"  # error: the colon',
        "match a:  # error: invalid syntax\n case 1: pass",
    ],
)
def test_a_colon_in_the_expression_of_an_f_string_is_explained(tmp_path, code):
    valid = 'a = "text"\nprint(f"at: {a[1:2]:>3} { {1: 2}[1] }")\n'
    assert_marked(tmp_path / "app", {"main.py": valid + code})


@pytest.mark.parametrize(
    ("name", "code", "rules", "service"),
    [
        ("pump", "Device('pump').read()", "flags: [dry]", "pump-program"),
        ("pump", "", "flags: [dry]\nrules: [{while: dry, then: block pump}]", "pump-program"),
        ("dry", "", "flags: [dry]", "dry-program"),
        ("pump", "", "name: pump\nflags: [dry]  # for the pump", "pump-program"),
    ],
)
def test_a_device_keeps_its_service(tmp_path, name, code, rules, service):
    files = {
        "devices.yaml": "node: shed\ndevices: {pump: {driver: switch, pins: {pin: 4}}}",
        "main.py": f"from kube32 import Device, route\nroute('/')(str)\n{code}",
        "rules.yaml": rules,
    }
    folder = write(tmp_path / name, files)
    done = run("deploy", folder, "--dry-run", "-o", "json")
    services = [obj for obj in json.loads(done.stdout)["items"] if obj["kind"] == "Service"]
    assert [obj["metadata"]["name"] for obj in services] == [service]
    assert (findings(folder), done.stderr) == ([], "")
