"""kube32-cli test --port, with k32node behind the model of a serial port.

Covers kube32/testing/cabled, kube32_build/conformance/bench.py and lease.py, and the firmware's test lease.
"""

import signal
from xml.etree import ElementTree

import pytest

from tests.conformance.desk import desk as desk
from tests.conftest import own_port

THERMOSTAT = {
    "devices.yaml": """\
devices:
  air: {driver: sht4x, calibration: {temperature_c: {offset: -2}}}
  heater: {driver: switch, pins: {pin: 15}}
  lamp: {driver: switch, pins: {pin: 16}}
  boost: {driver: button, pins: {pin: 4}}
""",
    "rules.yaml": """\
timezone: Europe/Berlin
rules:
- {when: air.temperature_c < 20, until: air.temperature_c > 21, then: heater on}
- {when: boost.pressed, then: lamp toggle}
- {when: at 06:00, then: lamp off}
""",
    "test.yaml": """\
setup:
  - set: {air: {temperature_c: 18}}
  - clock: 2027-06-02 03:00
steps:
  - wait: {pin: 15=high}
  - set: {air: {temperature_c: 23}}
  - wait: {pin: 15=low}
  - power-cut
  - wait: {reading: air.temperature_c == 23}
  - click: boost
  - wait: {pin: 16=high}
  - clock: "05:59:58"
  - wait: {pin: 16=low}
  - pulse: {pin: 7}
    simulator-only: true
  - unplug: air
  - wait: {log: air}
  - stays: {reading: heater.on == false, for: 1s}
""",
}
NOTES = {
    "main.py": """\
import requests
from kube32 import keyboard, route, state

notes = state.load() or ""


@keyboard.on_key
def typed(key):
    global notes
    notes += key
    state.save(notes)
    print("notes:", notes)


@route("/")
def index(request):
    return f"[{notes}]"


@route("/weather")
def weather(request):
    return requests.get("https://weather.example/now").text
""",
    "test.yaml": """\
setup:
  - mock: {url: "https://weather.example/now", body: sunny}
steps:
  - request: {path: /, contains: "[]"}
  - type: hi
  - wait: {log: "notes: hi"}
  - request: {path: /weather, contains: sunny}
  - restart
  - stop-control-plane
  - press: x
  - request: {path: /, contains: "[hix]", eventually: true}
  - start-control-plane
""",
}
COUNTER = {
    "main.py": """\
from kube32 import route

visits = 0


@route("/")
def index(request):
    global visits
    visits += 1
    return f"visit {visits}"
""",
    "test.yaml": """\
steps:
  - request: {path: /, contains: visit 1}
  - migrate
  - request: {path: /, contains: visit 2}
  - migrate
  - restart
  - request: {path: /, contains: visit 3}
  - power-cut
  - request: {path: /, contains: visit 1}
""",
}
# GPIO 5 and 6 stand for a bus with a latching relay: a pulse on the first turns it on, and on the second off.
PUMP = {
    "devices.yaml": """\
devices:
  pump: {driver: relay.py, pins: {set: 5, clear: 6}}
  valve: {driver: switch, pins: {pin: 15}, config: {initial: true}}
""",
    "relay.py": """\
from kube32 import driver
from machine import Pin

coils = [Pin(driver.pin(name), Pin.OUT, value=0) for name in ("clear", "set")]


@driver.output
def switch(on):
    coils[on].value(1)
    coils[on].value(0)
""",
    "test.yaml": "steps:\n  - device: pump on\n  - wait: {pin: 15=high}\n  - sleep: 12s\n  - wait: {pin: 15=high}\n",
}
PULSES = """\
from kube32 import every, route
from machine import Pin

pin, is_pulsing = Pin(5, Pin.OUT, value=0), True


@route("/stop")
def stop(request):
    global is_pulsing
    is_pulsing = False
    return "stopped"


@every(1)
def pulse():
    pin.value(is_pulsing)
    pin.value(0)
"""
nightly = pytest.mark.tier("nightly")


@pytest.mark.parametrize("role", ["--board", pytest.param("--control-plane", marks=nightly)])
def test_a_thermostat_runs_on_the_board_once_its_pins_are_allowed(desk, role):
    desk.plug("devkit", THERMOSTAT)
    output = desk.run(role, "devkit", "--drive=15", code=2)
    assert "GPIO 4: the Device boost (an input)\n  GPIO 16: the Device lamp\n" in output
    assert "add: --drive 4,15,16" in output and desk.board.downloads == 0

    output = desk.run(role, "devkit", "--drive=4,15,16")
    assert "warning: air has a stand-in driver, so its sht4x is not tested" in output
    assert "board      skip   test.yaml:14 pulse 1 on pin 7: it is simulator-only" in output
    heater = [duty for pin, duty in desk.changes() if pin == 15]
    assert heater.count("65535") == 1, "the reading of the setup must not return after the power cut"
    assert not desk.driven_pins() and not (desk.folder / "board/settings/test").exists()
    report = ElementTree.parse(desk.folder / "report.xml")
    assert "stand-in" in report.find(".//testcase[@name='board/deploy']/system-err").text
    assert "--- start" in (desk.folder / "project/build/test/board-console.log").read_text()
    desk.assert_nothing_is_left()


@nightly
def test_a_program_takes_keys_and_calls_a_mock_on_a_cardputer(desk):
    desk.plug("cardputer", NOTES)
    assert "comparison ok     test.yaml:7 request GET /weather" in desk.run()


@nightly
@pytest.mark.parametrize("role", ["--board", "--control-plane"])
def test_a_pod_migrates_and_restarts(desk, role):
    desk.plug("devkit", COUNTER)
    assert ", 0 failed, 0 skipped" in desk.run(role, "devkit")


@nightly
@pytest.mark.parametrize("role", ["--board", "--control-plane"])
def test_the_board_turns_everything_off_after_a_killed_run(desk, role):
    desk.plug("devkit", PUMP)
    killed = desk.start_until("board      ok     test.yaml:3", role, "devkit", "--drive=5,6,15")
    assert desk.is_pump_on() and desk.driven_pins() == {5, 6, 15}
    killed.send_signal(signal.SIGKILL)
    desk.finish(killed, -signal.SIGKILL)
    desk.cluster.until("no pin is driven", lambda: not desk.driven_pins())
    assert not desk.is_pump_on()
    assert desk.ask("LEASE:")["state"] in ("stopping", "stopped"), "a late renewal must start nothing"

    # The lease outlasts the step that sleeps, and a run that ends by itself also turns the outputs off.
    assert ", 0 failed" in desk.run(role, "devkit", "--drive=5,6,15")
    assert not desk.is_pump_on() and not desk.driven_pins()
    desk.assert_nothing_is_left()


@nightly
@pytest.mark.parametrize("role", ["--board", "--control-plane"])
def test_after_a_reset_pods_wait_for_the_runner(desk, role):
    desk.plug("devkit", PUMP)
    killed = desk.start_until("board      ok     test.yaml:3", role, "devkit", "--drive=5,6,15")
    killed.send_signal(signal.SIGKILL)
    desk.finish(killed, -signal.SIGKILL)
    with desk.usb.lock:
        desk.board.power_off()
        desk.history.write_text("")
        desk.board.start()

    def waiting_pods():
        return [state for state in desk.ask("TASKS").values() if "WaitingForTestRunner" in state]

    desk.cluster.until("both drivers wait", lambda: len(waiting_pods()) == 2)
    assert not desk.driven_pins()
    desk.ask("LEASE:")
    desk.cluster.until("the valve opens", lambda: (15, "65535") in desk.changes())


@nightly
def test_a_crash_of_the_firmware_fails_its_step(desk):
    desk.plug("devkit", PUMP)
    process = desk.start_until("board      ok     test.yaml:3", "--drive=5,6,15")
    crash = "LoadProhibited; build ab01020304050607; backtrace 0x42000002 0x42000001"
    (desk.folder / "board/settings/crash").write_text(crash)
    with desk.usb.lock:
        desk.board.start()
    output = desk.finish(process, 1)
    assert "board      FAILED test.yaml:4 sleep 12s\n    the board restarted unexpectedly" in output
    assert crash in output and crash in (desk.folder / "project/build/test/board-crashes.txt").read_text()


@nightly
def test_a_pulse_between_two_looks_fails_stays(desk):
    """Only the board has a pulse, because only the simulator's pod is told to stop them."""
    steps = "steps:\n  - request: /stop\n    simulator-only: true\n  - stays: {pin: 5=low, for: 20s}\n"
    desk.plug("devkit", {"main.py": PULSES, "test.yaml": steps})
    output = desk.run("--board", "devkit", "--drive=5", code=1)
    assert "simulator  ok     test.yaml:4 stays" in output and "board      FAILED test.yaml:4 stays" in output
    assert "GPIO 5 has changed for a moment" in output


@nightly
def test_a_board_that_is_in_use_is_refused(desk):
    desk.plug("devkit", THERMOSTAT | {"test.yaml": "steps: [sleep: 10ms]"})
    with desk.usb.lock:
        desk.board.flash[0] = desk.board.flash[0x20000] = 0xE9
        desk.board.flash[0x8000:0x8002] = b"\xaa\x50"
        settings = desk.folder / "board/settings"
        settings.mkdir(parents=True)
        (settings / "api").write_text(f"https://127.0.0.1:{own_port()}")
        (settings / "token").write_text("a" * 64 + "." + "b" * 32)
        desk.board.start()
    assert "GPIO 8: the Device air (SDA of I2C bus 0)" in desk.run(code=2)
    assert "belongs to a cluster, as node tiny" in desk.run("--drive=4,8,9,15,16", code=2)
    assert desk.board.downloads == 0
