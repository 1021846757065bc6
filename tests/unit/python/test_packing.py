"""A program pays only for what it imports, and its default memory covers that."""

import asyncio
import signal

import pytest
from tests.e2e.python.cluster import write
from tests.unit.python.rig import Pod

from kube32.cli import repl
from kube32.console.errors import UserError
from kube32.deploy.fit import sizing
from kube32.operations import repl as operations_repl
from kube32.project import folder
from kube32.project.manifests import PodFlags
from kube32.project.python import devices, programs
from kube32.python.heap import limits, memory
from kube32.python.packing import archive, library, private_modules

DEVICE = {"DEVICE_NAME": "a", "DEVICE_INTERVAL_MS": "1000", "DEVICE_TOPIC": "a", "DEVICE_DRIVER": "a"}
SENSOR = "from kube32 import driver\ndriver.readings(level='m')(lambda: {'level': 1.5})\n"


@pytest.fixture
def read(tmp_path):
    def read_program(main, **files):
        write(tmp_path, {"main.py": main} | {f"{name}.py": text for name, text in files.items()})
        return programs.read(tmp_path / "main.py")

    return read_program


def started(program, **options):
    pod = Pod("", **options)
    pod.files["/python/code"] = program.packed().encode()
    del pod.run(300).log[0]
    return pod


@pytest.mark.parametrize(
    ("main", "packed", "omitted"),
    [
        ("import time", "time.py", "_denied.py"),
        ("import utime\nutime.localtime()", "_calendar.py", "kube32/__init__.py"),
        ("import kube32 as k\nk.every, object().on()", "kube32/_timers.py", "kube32/_events.py"),
        ("import uasyncio\nuasyncio.Lock()", "asyncio/lock.py", "asyncio/stream.py"),
        ("import machine\ngetattr(machine, str(1))", "machine/_uart.py", "requests.py"),
        ("from kube32 import driver\ndriver.uart()", "machine/_uart.py", "machine/_i2c.py"),
    ],
)
def test_only_the_reached_library_modules_are_packed(read, main, packed, omitted):
    assert read(main).library.keys() & {packed, omitted} == {packed}


def test_exec_can_import_the_library_of_earlier_releases(read):
    text = "import urequests, os, typing; from kube32 import mqtt; from machine import PWM; from asyncio import Lock"
    assert started(read(f"exec({text!r})\nprint('ok')"), memory=128 << 10).log == ["ok"]


def test_a_module_of_the_project_replaces_that_of_the_library(read):
    assert started(read("import requests", requests="print('own')")).log == ["own"]


def test_the_repl_brings_the_modules_that_the_program_lacks():
    pod, source = Pod(""), "import time; time.gmtime(0)[0]; help()"
    modules = archive.program(
        private_modules.packed(
            {path: library.compiled(path) for path in operations_repl._library_paths([source])}
        )
    )
    pod.files["/python/repl"] = f"00000001\n{source}\n#library\n{modules}\n".encode()
    assert pod.run(100).log[1:-1] == ["1970", "dir() lists the program's variables"]


async def test_ctrl_c_ends_only_the_statement():
    async def statement():
        signal.raise_signal(signal.SIGINT)
        await asyncio.Event().wait()

    assert (await repl._interruptibly(statement(), True))[-1].startswith("KeyboardInterrupt")


def test_boot_py_runs_first_with_the_same_variables(read):
    program = read("print(name)", boot="import time\ntime.sleep(0.1)\nname = 'set'\n1 / 0")
    assert started(program).log[1:] == [
        '  File "boot.py", line 4, in <module>',
        "ZeroDivisionError: divide by zero",
        "set",
    ]
    assert read("Pin(4, Pin.OUT)", boot="from machine import Pin").needs.outputs == {4}
    with pytest.raises(UserError, match="there is no module webrepl_setup"):
        read("", boot="import webrepl_setup")


def test_mistakes_with_kube32_are_found_before_the_pod_runs(read):
    with pytest.raises(UserError, match=r"main\.py:1: kube32 has no rout; did you mean route\?"):
        read("from kube32 import env, rout")
    (warning,) = read("from kube32 import route\n@route('/<n>')\ndef f(n): pass").warnings
    assert str(warning).endswith("main.py:3: each request will fail: write def f(request, n)")


def test_tabs_and_spaces_may_be_mixed(read):
    assert started(read("if 1:\n\tprint(1)\n        print(2)")).log == ["1", "2"]


@pytest.mark.parametrize("prefix", ["", "0x"])
def test_a_huge_number_is_refused(read, prefix):
    with pytest.raises(UserError, match=r"main\.py:1: .*digits"):
        read(f"x = {prefix}{'1' * 100_000}")


def test_the_runtime_takes_the_memory_that_the_defaults_assume():
    assumed = 65536 - memory.RUNTIME_BYTES + limits.SAVED_BYTES
    assert 0 <= int(Pod("import gc\nprint(gc.mem_free())").log[0]) - assumed < 1024


@pytest.mark.parametrize(
    ("main", "most_kib"),
    [
        ("from kube32 import every, keyboard, route, screen", 60),
        ("import asyncio\nfrom kube32 import every, route", 64),
        ("pixels = bytearray(120 * 100 * 2)", 128),
        (
            "from asyncio import Event, gather\nfrom kube32 import every, route\nfrom machine import I2C, Pin",
            128,
        ),
        (f"{SENSOR}from machine import I2C", 38),
        (f"{SENSOR}from machine import ADC\nfrom kube32 import Device", 128),
        (f"{SENSOR}from machine import ADC, I2C, UART\nfrom kube32 import state", 128),
        (f"{SENSOR}import asyncio", 38),
        (f"{SENSOR}from machine import Pin\ndriver.output(print)", 128),
    ],
    ids=range(9),
)
def test_the_default_memory_covers_the_library(read, main, most_kib):
    program, is_device = read(main), SENSOR in main
    kib = int(programs.default_memory(program, is_device=is_device).removesuffix("Ki"))
    if is_device:
        program = devices.form_for({"spec": {}}, program)
    pod = started(program, memory=kib << 10, env=DEVICE)
    statuses = {pod.request(f"GET {path}", bytes(512))[0] for path in ("/", "/describe", "/metrics")}
    assert (kib <= most_kib, statuses) == (True, {200 if is_device else 404}), (kib, pod.log)


def test_the_memory_of_a_device_in_pod_yaml_counts(tmp_path):
    device = (
        "{apiVersion: kube32.io/v1alpha1, kind: Device, metadata: {name: a}, spec: {driver: a, image: a}}"
    )
    write(tmp_path, {"main.py": SENSOR, "pod.yaml": device})
    wanted = folder.read(tmp_path, "", PodFlags())
    wanted.program.script.add_defaults(wanted.program)
    assert [pod.lowest for pod in sizing.pods_of(wanted)] == [38 << 10]
