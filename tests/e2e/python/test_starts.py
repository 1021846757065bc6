"""A program that is still starting gives no false answers, and waits for the Devices that start with it."""

import json
import os
import struct
import subprocess

import pytest

from kube32.project.python import programs
from kube32.python.packing import archive
from tests.conftest import BIN, node_program
from tests.e2e.python.cluster import write
from tests.patience import PATIENCE_S
from tests.unit.python.http_rig import http_server
from tests.unit.python.project_rig import App, project
from tests.unit.python.rig import NOENT

ROUTES = """
    import time
    from kube32 import route

    route("/early")(lambda request: "early")
    route("/own")(lambda request: ("no such item", 404))
    time.sleep(5)
    route("/")(lambda request: 404)
    route("/early", ("POST",))(lambda request: "posted")
    if {conditional}:
        route("/debug")(lambda request: "debug")
    while True:
        time.sleep(1)
"""
EVENTS = """
    import time
    from kube32 import on

    on("early")(lambda topic, payload: print(topic, payload))
    time.sleep({seconds})
    on("late")(lambda topic, payload: print(topic, payload))
    while True:
        time.sleep(1)
"""
DEVICES = "devices: {water: {driver: ds18b20, pins: {pin: 14}}, pump: {driver: switch, pins: {pin: 4}}}"
READING = (200, {"ok": True, "readings": {"temperature_c": 22}})
NO_READING = (503, {"ok": False, "error": "no reading yet"})
FAILED = (503, {"ok": False, "error": "no sensor responds"})
FROZEN = (503, {"error": "unavailable"})
NO_DRIVER = (NOENT, None)
NOT_RUNNING = "it is starting, has failed or does not exist"


def start(tmp_path, main, settings="", **options):
    return App(project(tmp_path / "app", main, settings), tmp_path / "node", **options)


def test_a_route_that_is_yet_to_be_declared_is_unavailable(tmp_path):
    app = start(tmp_path, ROUTES.format(conditional=True)).run(1000)
    for line in ("GET /", "POST /early"):
        assert app.request(line) == (503, "The program is starting\n")
        assert app.headers == {"Retry-After": "1"}
    assert app.request("GET /early") == (200, "early")
    assert app.request("GET /own") == (404, "no such item")
    app.run(5000)
    assert app.request("GET /") == (200, "404")
    assert app.request("POST /early") == (200, "posted")
    assert app.request("GET /other") == (404, "Not Found\n")
    assert app.request("PUT /early") == (405, "Method Not Allowed\n")
    assert app.headers == {}


def test_so_is_the_first_route_also_after_a_reload(tmp_path):
    main = "import time\nfrom kube32 import route\ntime.sleep(5)\nroute('/')(lambda request: 'up')"
    wanted = project(tmp_path / "app", main)
    code = programs.program_of(wanted.program.main)
    for form in (code, archive.for_reload(code, b"salt")):
        app = App(wanted, tmp_path / "node", code=form)
        assert app.request("GET /")[0] == 503
        assert app.run(5100).request("GET /") == (200, "up")


def test_a_route_that_never_comes_is_not_found_after_a_minute(tmp_path):
    app = start(tmp_path, ROUTES.format(conditional="time.ticks_ms() == 1"))
    assert app.run(59_000).request("GET /debug")[0] == 503
    assert app.run(1100).request("GET /debug")[0] == 404


@pytest.mark.parametrize(
    "main",
    [
        "import time\nwhile True:\n    time.sleep(1)",
        "from kube32 import env, route\nif env('DEBUG'):\n    route('/')(lambda request: 'debug')",
    ],
    ids=["without routes", "ended"],
)
def test_a_program_that_cannot_declare_a_route_says_so_at_once(tmp_path, main):
    assert start(tmp_path, main).request("GET /") == (404, "The program has no @route\n")


def test_an_event_waits_for_its_subscription(tmp_path):
    app = start(tmp_path, EVENTS.format(seconds=1.5))
    app.event("early", b"1")
    assert (app.log, app.now_ms) == (["early b'1'"], 0)
    app.event("late", b"2")
    assert app.log[1:] == ["late b'2'"]


def test_an_event_waits_for_a_program_that_computes_before_its_first_subscription(tmp_path):
    main = """
        import time
        from kube32 import on

        while time.ticks_ms() < 3000:
            pass
        on("late")(lambda topic, payload: print(topic, payload))
    """
    app = start(tmp_path, main, clock_step_ms=1)
    assert app.now_ms < 3000
    app.event("late", b"1")
    assert app.log == ["late b'1'"]


def test_an_event_waits_for_two_seconds_at_most(tmp_path):
    app = start(tmp_path, EVENTS.replace("time.sleep({seconds})", "for _ in range(30): time.sleep(0.1)"))
    app.event("late", b"1")
    assert app.now_ms <= 2000
    assert app.run(2000).log == []


def with_devices(tmp_path, main, report_at):
    """`report_at` gives each Device's response at a time. `app.commands` has the times of the commands."""
    commands = []
    app = None

    def respond(call):
        _, _, headers, body = call
        assert "X-Kube32-Device" in headers
        now_ms = app.now_ms if app else 0
        status, report = report_at(now_ms)
        if body:
            commands.append(now_ms)
        return status, json.dumps(report).encode() if report else b""

    def call(pod, method, ml, url, ul, headers, hl, body, bl, out, capacity, length, timeout_ms):
        """The runtime asks a starting Device through k32_http_call, and the library opens its calls."""
        status, data = respond((None, None, pod.text(headers, hl), bl))
        if data:
            pod.write(out, data)
            pod.write(length, struct.pack("<I", len(data)))
        return status

    head = "import time\nfrom kube32 import Device, route\n"
    attempt = (
        "def attempt(call):\n"
        "    try:\n        print(call(), time.ticks_ms() // 1000)\n"
        "    except OSError as error:\n        print(error, time.ticks_ms() // 1000)\n"
    )
    app = start(tmp_path, head + attempt + main, DEVICES, k32_http_call=call, answer=http_server([], respond))
    app.commands = commands
    return app


def test_the_first_reading_waits_while_routes_are_served(tmp_path):
    main = "route('/')(lambda request: 'up')\nattempt(Device('water').read)"
    phases = [NO_DRIVER] * 5 + [FROZEN] * 5 + [NO_READING] * 20 + [READING] * 9
    app = with_devices(tmp_path, main, lambda ms: phases[ms // 1000]).run(2000)
    assert app.request("GET /") == (200, "up")
    assert app.run(29_000).log == ["{'temperature_c': 22} 30"]


@pytest.mark.parametrize(
    ("name", "report", "line"),
    [
        ("water", NO_DRIVER, f"device water: {NOT_RUNNING} 15"),
        ("water", NO_READING, "device water: no reading yet 45"),
        ("water", FAILED, "device water: no sensor responds 0"),
        ("foreign", NO_DRIVER, f"device foreign: {NOT_RUNNING} 0"),
    ],
)
def test_the_wait_is_limited_to_a_starting_device_of_the_project(tmp_path, name, report, line):
    app = with_devices(tmp_path, f"attempt(Device({name!r}).read)", lambda ms: report)
    assert app.run(50_000).log == [line]


def test_each_device_is_waited_for_only_in_its_first_call(tmp_path):
    main = "attempt(Device('water').read)\ntime.sleep(1)\nattempt(Device('water').read)\nattempt(Device('pump').read)"
    app = with_devices(tmp_path, main, lambda ms: NO_READING if 500 < ms < 3000 else READING).run(4000)
    assert app.log == ["{'temperature_c': 22} 0", "device water: no reading yet 1", "{'temperature_c': 22} 3"]


def test_a_handler_does_not_wait(tmp_path):
    app = with_devices(
        tmp_path, "route('/')(lambda request: attempt(Device('water').read))", lambda ms: NO_READING
    )
    app.request("GET /")
    assert app.log == ["device water: no reading yet 0"]


@pytest.mark.parametrize(
    ("command", "sent_ms"), [("set(on=True)", 2000), ("set(on=True, for_s=5)", 0), ("act('toggle')", 0)]
)
def test_a_command_is_sent_once_and_late_only_if_it_is_plain(tmp_path, command, sent_ms):
    output = (200, {"ok": False, "error": "no reading yet", "output": {"on": True}})
    main = f"attempt(lambda: Device('pump').{command})"
    app = with_devices(tmp_path, main, lambda ms: NO_DRIVER if ms < 2000 else output).run(5000)
    assert app.commands == [pytest.approx(sent_ms, abs=300)]


def test_a_first_call_works_with_four_files_open(tmp_path):
    main = (
        "water = Device('water')\nfiles = [open('/tmp/%d' % n, 'w') for n in range(4)]\nattempt(water.read)"
    )
    assert with_devices(tmp_path, main, lambda ms: READING).run(100).log == ["{'temperature_c': 22} 0"]


def test_a_failed_call_keeps_its_error_number_with_four_files_open(tmp_path):
    main = (
        "import requests\nfiles = [open('/tmp/%d' % n, 'w') for n in range(4)]\n"
        "try:\n    requests.get('http://a/')\nexcept OSError as error:\n    print(error.errno)"
    )
    assert start(tmp_path, main, DEVICES, answer=lambda _: [-110]).run(100).log == ["110"]


def test_a_device_that_the_code_does_not_name_leaves_the_program_as_it_is(tmp_path):
    main = "from kube32 import Device\nDevice('water').read()"
    alone = "devices: {water: {driver: ds18b20, pins: {pin: 14}}}"
    first, second = (project(tmp_path / "app", main, settings).program.main for settings in (alone, DEVICES))
    assert programs.program_of(first) == programs.program_of(second)


@pytest.mark.parametrize(
    ("steps", "options"),
    [
        pytest.param("[wait: {log: water 22}, power-cut, wait: {log: water 22}]", (), id="simulator"),
        pytest.param(
            "[wait: {log: water 22}]", ("--board=devkit",), id="firmware", marks=pytest.mark.tier("nightly")
        ),
    ],
)
def test_a_loop_that_reads_a_sensor_does_not_crash_at_its_start(tmp_path, steps, options):
    main = """
        import time
        from kube32 import Device

        Device("pump").set(on=True)
        while True:
            print("water", Device("water").read()["temperature_c"])
            time.sleep(2)
    """
    files = {"main.py": main, "devices.yaml": DEVICES, "test.yaml": f"hardware: devkit\nsteps: {steps}"}
    folder = write(tmp_path / "tank", files)
    environment = os.environ | {"KUBE32_K32NODE": str(node_program())}
    command = [BIN / "kube32-cli", "test", f"--timeout={PATIENCE_S}", *options]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
