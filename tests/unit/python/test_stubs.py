"""Pyright, with a new project's stubs and settings, accepts correct programs and finds mistakes."""

import ast
import json
import shutil
import subprocess
from importlib.resources import files
from pathlib import Path

import pytest
from kube32_build.system_packages import MissingPackages
from tests.conftest import ROOT
from tests.support.checking import write
from tests.unit.python.manual import python_blocks
from tests.unit.python.packed_rig import start
from tests.unit.python.project_rig import project
from tests.unit.python.rig import Pod

from kube32.project.new import new_project
from kube32.project.source import TEMPLATES
from kube32.python import program
from kube32.python.stubs import generating
from kube32.sdk.rendering import project_file

pytestmark = pytest.mark.tier("slow")


# What the reference's fragments leave out.
CONTEXT = "from kube32 import driver\nfrom machine import UART, Pin\npins = [Pin(4)]\n"
IDIOMS = """
import asyncio, gc, json, os, sys, time, ujson, utime
import requests
from kube32 import env, screen
from machine import I2C, Pin
from micropython import const
from neopixel import NeoPixel

pin, strip = Pin(const(4), Pin.OUT), NeoPixel(Pin(5), 8)
pin(1 - pin.value())
strip[len(strip) - 1] = strip[0]
I2C(0).writeto(0x40, bytearray(2))
time.sleep_ms(utime.ticks_diff(time.ticks_ms(), 0) + gc.mem_free())
reply = requests.get(env("URL"))
print(reply.status_code, reply.json()["a"], os.path.exists("a"), os.uname(), ujson.dumps(1))
os.mkdir(time.strftime("%Y", time.localtime()))
screen.text(0, 0, "Stra\u00dfe", screen.GREEN, size=2)
with open("settings.json") as file:
    json.load(file)
try:
    asyncio.run(asyncio.wait_for(asyncio.sleep_ms(5), 1))
except OSError as error:
    sys.print_exception(error)
"""
MISTAKES = """import kube32, machine, time
from kube32 import rout
kube32.Device("a").reed()
kube32.every("5s")
kube32.screen.text("hello")
machine.Pin.OUTPUT
time.monotonic()
"""


@pytest.fixture(scope="module")
def diagnostics(tmp_path_factory):
    """Each has a path in the project, a line and a message."""
    if not (node := shutil.which("node")):
        raise MissingPackages(["nodejs"])
    folder = tmp_path_factory.mktemp("editor")
    new_project(folder, "", "empty")
    shutil.copytree(ROOT / "examples/python", folder / "examples")
    sources = [*python_blocks("README.md"), *python_blocks("docs/guide/*.md"), IDIOMS]
    sources += [CONTEXT + block for block in python_blocks("docs/reference/*.md")]
    sources += [project_file(f"python/{template}.py.j2", name="a") for template in TEMPLATES]
    sources += [f"import {name}" for name in sorted(program.available()) if not name.startswith("_")]
    write(folder, {f"correct{index}.py": text for index, text in enumerate(sources)} | {"wrong.py": MISTAKES})
    settings = folder / "pyrightconfig.json"
    settings.write_text(json.dumps(json.loads(settings.read_text()) | {"ignore": []}))  # also check the stubs
    command = [node, str(files("pyright") / "dist/index.js"), "--outputjson"]
    report = json.loads(subprocess.run(command, cwd=folder, capture_output=True, check=False).stdout)
    assert report["summary"]["filesAnalyzed"] > len(sources)
    return [
        (str(Path(each["file"]).relative_to(folder)), each["range"]["start"]["line"] + 1, each["message"])
        for each in report["generalDiagnostics"]
    ]


def test_the_manual_the_examples_and_the_templates_are_accepted(diagnostics):
    assert not "\n".join(str(each) for each in diagnostics if each[0] != "wrong.py")


def test_each_mistake_is_found(diagnostics):
    assert {line for file, line, _ in diagnostics if file == "wrong.py"} == set(range(2, 8))


def test_every_function_has_annotations():
    for path, text in generating.stubs().items():
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.FunctionDef):
                arguments = [each for each in ast.walk(node.args) if isinstance(each, ast.arg)]
                bare = {each.arg for each in arguments if not each.annotation} - {"self", "cls"}
                assert node.returns and not bare, f"{path}: {node.name}"


@pytest.mark.parametrize("file", sorted(generating._BUILT_IN.iterdir()), ids=lambda file: file.stem)
def test_the_runtime_has_what_a_written_stub_declares(file, tmp_path):
    def names(body, owner):
        for node in body:
            name = node.target.id if isinstance(node, ast.AnnAssign) else getattr(node, "name", "_")
            if not name.startswith("_") and name != "native":  # which is syntax
                yield f"{owner}.{name}"
            if isinstance(node, ast.ClassDef) and name != "Task":  # only its instances have the methods
                yield from names(node.body, f"{owner}.{name}")

    module = file.name.partition(".")[0]
    lines = [f"import {module}", *names(ast.parse(file.read_text()).body, module), "print('found')"]
    main = "\n".join(lines)
    pod = (
        start(project(tmp_path / "app", main)) if module == "asyncio" else Pod(main)
    )  # deploy adds to_thread
    assert pod.run(50).log == ["found"]
