"""What deploy makes of a project, without a cluster."""

import ast
import os
import socket
import textwrap

import pytest

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR
from kube32.contract import NAMES
from kube32.project import device_project
from kube32.project.manifests import PodFlags
from kube32.project.python import pods
from kube32.project.source import Project
from kube32.python.builder import source
from kube32.python.stubs import generating

DRIVER = "from kube32 import driver\n"


@pytest.fixture
def project(tmp_path):
    def write(main=None, **files):
        for name, text in ({"main.py": main} if main is not None else {}).items() | files.items():
            (tmp_path / "app" / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / "app" / name).write_text(textwrap.dedent(text))
        return tmp_path / "app"

    return write


def template_of(folder):
    template = pods.planned(folder, "", PodFlags()).main["spec"]["template"]
    return template["metadata"]["annotations"], template["spec"]["containers"][0]


def test_a_script_without_hardware_gets_no_permission(project):
    folder = project("import time\nimport machine\nprint('requests', time.time())")
    _, container = template_of(folder)
    assert not container["resources"] and "securityContext" not in container
    assert [obj["kind"] for obj in pods.planned(folder, "", PodFlags()).objects] == ["Deployment"]


def test_permissions_follow_the_code(project):
    main = """
        import kube32 as k
        from kube32 import Device, mqtt, screen
        from machine import ADC, I2C, UART, Pin
        import part
        RELAY = const(4)
        sda = Pin(8)
        Pin(RELAY, Pin.OUT), Pin(0, Pin.IN), ADC(Pin(2)), I2C(0, sda=sda, scl=Pin(9)), UART(2, 9600, tx=17, rx=18)
        air = Device("air")
        air.on_reading(print), k.on("alarm"), mqtt.subscribe("a/#"), mqtt.publish("b", 1), screen.clear()
    """
    part = "from machine import Pin\nif __name__ == '__main__':\n    Pin(5)"
    annotations, container = template_of(project(main, **{"lib/part.py": part}))
    assert {name.partition("/")[2] for name in container["resources"]["requests"]} == {
        *("gpio-4", "gpio-input-0", "adc1-channel-1", "i2c-bus-0", "uart-2", "ipc", "tft-display")
    }
    assert container["securityContext"] == {"capabilities": {"add": ["SERVICE_CALL"]}}
    del annotations[NAMES.ann_python_code]
    assert annotations == {
        "kube32.io/event-topics": "alarm,device.air,mqtt.a/#",
        "kube32.io/mqtt-subscribe": "a/#",
        "kube32.io/mqtt-publish": "b",
        "kube32.io/i2c-bus-0": "scl=9,sda=8,hz=400000",
        "kube32.io/uart-2": "baud=9600,tx=17,rx=18",
    }


def test_a_topic_with_spaces_is_granted_whole(project):
    main = "from kube32 import mqtt\nmqtt.subscribe('z/Front Door'), mqtt.publish('z/Hall lamp/set', 1)"
    annotations, _ = template_of(project(main))
    grants = annotations[NAMES.ann_mqtt_subscribe], annotations[NAMES.ann_mqtt_publish]
    assert grants == ("z/Front Door", "z/Hall lamp/set")


def test_an_earlier_option_gives_the_same_wiring_as_a_new_one(project):
    folder = project("import machine, os\nmachine.I2C(0, os.getenv('A'), os.getenv('B'))")
    plan = pods.planned(folder, "", PodFlags())
    assert "grant it with --hardware gpio-N" in plan.script.warnings(plan, FIRST_ERROR)[0].message
    plan.flags = PodFlags(hardware="i2c-bus-0")
    plan.script.fill(plan)
    assert plan.main == pods.planned(folder, "", plan.flags).main


def test_only_imported_modules_are_deployed(project):
    files = {"pkg/a.py": "from . import b", "pkg/b.py": "", "tool.py": "import numpy", "lib/c.py": ""}
    folder = project(
        "from pkg import a\ntry:\n    import network\nexcept ImportError:\n    import c", **files
    )
    modules = pods.planned(folder, "", PodFlags()).script.program.modules
    assert list(modules) == ["c.py", "main.py", "pkg/__init__.py", "pkg/a.py", "pkg/b.py"]


@pytest.mark.parametrize(
    ("main", "message"),
    [
        ("x = 1\ndef f(:\n", "main.py:2: SyntaxError: invalid syntax"),
        ("import bad", "bad.py:2: IndentationError"),
        ("match 1:\n    case 1: pass", "main.py:1: SyntaxError"),
        ("\nimport numpy", "main.py:2: there is no module numpy; copy"),
        ("import logging", "kube32-cli install logging"),
        ("import threading", "use asyncio, or _thread"),
        ("open('bad.py')", "main.py:1: only the project's Python files are deployed"),
        (
            "from kube32 import route\n@route('/')\nasync def f(r): pass",
            "main.py:3: an async route needs asyncio.run()",
        ),
        ("from kube32 import driver\ndriver.i2c()", "name the file as a driver in devices.yaml"),
        (f"x = {os.urandom(400_000)!r}", "and the limit is 524288; its largest module is main.py"),
    ],
    ids=range(10),
)
def test_a_mistake_is_named_with_its_place(project, main, message):
    with pytest.raises(UserError) as error:
        pods.planned(project(main, **{"bad.py": "x = 1\n  y = 2"}), "", PodFlags())
    assert message in str(error.value)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_file_from_windows_compiles_to_the_same(project, encoding):
    folder = project(text := "if 1:\n    print('''ä\nb''')\n")
    expected = template_of(folder)
    (folder / "main.py").write_bytes(text.replace("\n", "\r\n").encode(encoding))
    assert template_of(folder) == expected


def test_a_driver_completes_its_device(project):
    driver = """
        from kube32 import Device, driver
        from machine import UART, Pin
        Device("air"), driver.pin(), UART(2, 4800), Pin(7), Pin(0, Pin.IN).irq(print)
    """
    folder = project(
        **{"devices.yaml": "devices: {m: {driver: switch.py, pins: {pin: 4}}}", "switch.py": driver}
    )
    (spec,) = (device["spec"] for device in device_project.read(folder).devices)
    assert spec.pop("python") and spec.pop("image").startswith("wasm://python-")
    assert spec == {
        "driver": "switch-py",
        "pins": {"pin": 4, "gpio7": 7},
        "uart": {"port": 2, "baud": 4800},
        "hardware": {"edges": "", "gpio-input-0": ""},
        "inputs": ["air"],
        "memory": "38Ki",
    }


@pytest.mark.parametrize(
    ("fields", "code", "message"),
    [
        ("driver: missing.py", "", "missing.py does not exist"),
        ("driver: d.py", "print(1)", "a driver needs @driver.readings"),
        ("driver: d.py", f"{DRIVER}driver.i2c()", "needs i2c: {address"),
        ("driver: d.py, memory: 6Ki", f"{DRIVER}driver.pin()", "6Ki is too small"),
        ("driver: d.py, uart: 1", f"{DRIVER}driver.uart()", "uart must be a mapping"),
        (
            "driver: d.py, uart: {baud: 2400}",
            f"{DRIVER}import machine\ndriver.pin(), machine.UART(1, 9600)",
            "baud is 2400",
        ),
        (
            "driver: d.py",
            f"{DRIVER}import kube32\ndriver.pin(), kube32.screen",
            "a Device cannot use kube32.screen",
        ),
    ],
)
def test_a_bad_driver_is_refused(project, fields, code, message):
    with pytest.raises(UserError) as error:
        device_project.read(project(**{"devices.yaml": f"devices: {{m: {{{fields}}}}}", "d.py": code}))
    assert message in str(error.value)


def test_main_py_is_the_program_unless_it_is_a_driver_or_beside_compiled_code(project):
    devices = {"devices.yaml": "devices: {}"}
    assert Project(project("import requests", **devices)).is_python
    assert Project(project("from kube32 import route")).is_python
    assert Project(project(DRIVER, **{"devices.yaml": "devices: {a: {driver: main.py}}"})).has_only_devices
    assert not Project(project("", **{"main.c": "", "pod.yaml": ""})).is_python


def test_the_stubs_have_signatures_and_no_code():
    stubs = generating.stubs()
    assert "from ._server import route as route" in stubs["typings/kube32/__init__.pyi"]
    assert "def readfrom_mem(self, addr: int, memaddr: int, nbytes: int" in stubs["typings/machine/_i2c.pyi"]
    assert all(ast.parse(text) and "_k32" not in text for text in stubs.values())


def test_another_source_archive_is_refused(tmp_path, monkeypatch):
    (tmp_path / "other.tar.xz").write_bytes(b"other")
    monkeypatch.setenv(source.SOURCE_VARIABLE, str(tmp_path / "other.tar.xz"))
    with pytest.raises(UserError, match=source.SHA256):
        source.archive()


def test_a_failed_download_names_its_cause(tmp_path, monkeypatch):
    monkeypatch.delenv(source.SOURCE_VARIABLE, raising=False)
    monkeypatch.setenv("KUBE32_CACHE_DIR", str(tmp_path))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setattr(source, "URLS", [f"http://127.0.0.1:{closed.getsockname()[1]}/source"])
        with pytest.raises(UserError, match=r"/source: Connection refused\. To use a copy"):
            source.archive()
