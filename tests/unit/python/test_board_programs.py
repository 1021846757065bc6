"""Programs that were written for a MicroPython board build and run without edits."""

import posixpath
import time

import pytest
from tests.unit.python.rig import AGAIN, Pod

from kube32.console.errors import UserError
from kube32.python import program


@pytest.fixture
def build(tmp_path):
    def read(main, **others):
        for name, text in {"main": main, **others}.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / f"{name}.py").write_text(text)
        return program.read(tmp_path / "main.py")

    return read


def log_of(built):
    pod = Pod("", esp32_gpio_set_mode=lambda *_: 0)
    pod.files["/python/code"] = built.packed().encode()
    return pod.run(100).log[1:]


@pytest.mark.parametrize("emitter", ["asm_xtensa", "asm_thumb"])
def test_machine_code_fails_only_when_it_is_called(build, emitter):
    built = build(
        f"class A:\n @staticmethod\n @micropython.{emitter} # fast\n def f(\n  r0):\n  nop()\nprint(1)\nA.f(2)"
    )
    assert "main.py:4: a call of f will fail" in str(built.warnings[0])
    first, _, place, _, error = log_of(built)
    assert (first, error) == ("1", f"NotImplementedError: a pod cannot run @micropython.{emitter}")
    assert "line 8" in place


def test_a_module_for_another_port_is_an_error_only_if_it_is_always_imported(build):
    others = {"port": "import board_pins", "board_pins": "import pyb"}
    built = build("import sys\nif sys.platform == 'pyboard':\n    import port\nprint(1)", **others)
    assert log_of(built) == ["1"] and "board_pins.py:1: there is no module pyb" in str(built.warnings[0])
    with pytest.raises(UserError, match="no module pyb"):
        build("import port", **others)


def test_a_generator_needs_no_parentheses(build):
    source = (
        "from array import array\nprint('°€', sum(n for n in\n (1, 2), 4), array('i', n for n in range(2)))"
    )
    assert log_of(build(source)) == log_of(build(source.replace("\n", "\r"))) == ["°€ 7 array('i', [0, 1])"]


def test_a_star_imports_and_grants_what_the_program_uses(build):
    built = build(
        "from kube32 import *\nstate = Pin(4, Pin.OUT)\nafter(0, lambda: print(state, env('A', 1)))",
        boot="import esp\nesp.osdebug(None)\nfrom machine import *",
    )
    assert (log_of(built), built.needs.outputs, built.warnings) == (["Pin(4) 1"], {4}, ())
    assert not built.library.keys() & {"machine/_uart.py", "kube32/state.py"}


def test_a_package_imports_its_parts_by_computed_names(build):
    files = {
        "lib/codes/__init__": "for name in ['a']:\n    __import__('_' + name, None, None, (), 1)",
        "lib/codes/_a": "print('a')",
        "lib/codes/_unused": "def f(:",
    }
    assert log_of(build("import codes", **files)) == ["a"]


def test_a_missing_part_of_os_is_an_import_error():
    assert Pod("try:\n    from os.other import a\nexcept ImportError:\n    print(1)").log == ["1"]


@pytest.mark.parametrize("statement", ["import os", "import os.path", "import uos as os"])
def test_paths_are_those_of_cpython(statement):
    paths = ["", "/", "a", "/a/b.c.d", "a.b/.c", "a//b/", "../a/../..", "/../a/./b"]
    calls = f"[(m.split(p), m.splitext(p), m.normpath(p), m.join(p, 'x'), m.join('x', p)) for p in {paths}]"
    source = f"{statement}\nm = os.path\nfor row in {calls}: print(row)\nprint(m.isfile('/python/code'), m.exists('x'))"
    assert Pod(source).log == [*map(str, eval(calls, {"m": posixpath})), "True False"]


@pytest.mark.parametrize("seconds", [0, 1_709_467_509])
def test_strftime_is_that_of_cpython(seconds):
    pattern = "%a %A %b %B %d %H %I %j %m %M %p %S %w %y %Y %F %T °%%d"
    source = f"import time\nprint(time.strftime({pattern!r}, time.gmtime({seconds})))"
    assert Pod(source).log == [time.strftime(pattern, time.gmtime(seconds))]


@pytest.mark.parametrize(
    "call",
    [
        "hostname('a')",
        "WLAN().config(pm=0)",
        "WLAN().ifconfig(('10.0.0.2',) * 4)",
        "WLAN().ipconfig(dhcp4=False)",
    ],
)
def test_the_log_reports_once_that_network_settings_have_no_effect(call):
    (line,) = Pod(f"import network\nnetwork.WLAN().ifconfig()\nnetwork.{call}\nnetwork.{call}").log
    assert "settings have no effect" in line


def test_each_pod_has_its_own_mac_address():
    source = (
        "import network\nstation = network.WLAN()\nprint(station.config('mac').hex(), station.status('rssi'))"
    )
    (first,), (second,) = (Pod(source, env={"HOSTNAME": name}).log for name in "ab")
    assert first != second and (first[:2], first[12:]) == ("02", " 0")


def test_an_oversized_mqtt_message_names_the_limit():
    source = "from umqtt.simple import MQTTClient\nMQTTClient('a').publish('t', bytes(1500))"
    assert "a board's limit is 1024" in Pod(source, k32_publish=lambda *_: AGAIN).run(6000).log[-1]


def test_a_program_without_strftime_or_paths_does_not_carry_them(build):
    assert not build("import os, time\ntime.sleep(1), os.listdir()").library.keys() & {
        "_strftime.py",
        "os/path.py",
    }


def test_topics_and_pins_may_be_defined_in_the_boot_file(build):
    main = "import kube32, machine\ndef send():\n    kube32.mqtt.publish(TOPIC)\nsend(), machine.PWM(LED)"
    needs = build(main, boot="TOPIC, LED = 'a/b', 4").needs
    assert (needs.mqtt_topics, needs.outputs, needs.unknown_topics) == ({"a/b"}, {4}, {})


@pytest.mark.parametrize("main", ["print(1)", "import boot"])
def test_the_pins_of_a_boot_file_are_granted_and_it_runs_once(build, main):
    built = build(main, boot="import esp\nfrom machine import *\nled = Pin(4, Pin.OUT)\nprint('boot')")
    assert (built.needs.outputs, built.warnings, log_of(built).count("boot")) == ({4}, (), 1)


@pytest.mark.parametrize(
    ("use", "others", "printed"),
    [
        ("chip.osdebug(None, chip.LOG_NONE)", {}, "None"),
        ("hasattr(chip, 'flash_size') and chip.flash_size()", {}, "False"),
        ("0 and chip.flash_size()", {"other": "import esp"}, "0"),
    ],
)
def test_a_guarded_import_of_esp_gets_its_stub(build, use, others, printed):
    main = f"import other\ntry:\n import esp as chip\n print({use})\nexcept ImportError:\n print('absent')"
    assert log_of(build(main, **{"other": ""} | others)) == [printed]


def test_a_boot_file_may_start_the_webrepl(build):
    built = build("print('main')", boot="import webrepl\nwebrepl.start(password='secret')")
    assert log_of(built) == ["[python] a pod has no WebREPL: use kube32-cli repl", "main"]


def test_an_adc_pin_of_another_chip_is_named_with_its_line(build):
    (warning,) = build("from machine import ADC, Pin\nADC(Pin(10))\nADC(Pin(27))").warnings
    assert (warning.place.line, warning.message) == (
        3,
        "a pod cannot use GPIO 27 as an ADC input; use GPIO 1 to 10",
    )


def test_a_library_that_imports_thread_has_its_locks(build):
    worker = """\
import _thread
lock = _thread.allocate_lock()
def work(in_background):
    with lock:
        print(lock.locked(), lock.acquire(0))
    if in_background:
        _thread.start_new_thread(print, ("thread",))
"""
    built = build(
        "import worker\nworker.work(False)\nprint(worker.lock.locked())\nworker.work(True)", worker=worker
    )
    assert (log_of(built), built.warnings) == (["True False", "False", "True False", "thread"], ())


@pytest.mark.parametrize(("unix_ms", "last_line"), [(1_800_000_000_500, "1800000000"), (0, "ETIMEDOUT")])
def test_ntptime_reads_the_clock_of_the_node(build, unix_ms, last_line):
    built = build("import ntptime\nntptime.host = 'a.example'\nntptime.settime()\nprint(ntptime.time())")
    pod = Pod("", k32_unix_time_ms=lambda _: unix_ms)
    pod.files["/python/code"] = built.packed().encode()
    assert pod.run(2000).log[-1].endswith(last_line)


def test_an_unused_demonstration_requests_no_pin_that_every_board_refuses(build):
    driver = """\
from machine import I2C, Pin
def demo():
    Pin(19, Pin.IN), Pin(33, Pin.OUT), Pin(0), Pin(5, Pin.OUT)
    I2C(0, scl=Pin(22), sda=Pin(23))
"""
    unused = build("import driver", driver=driver).needs
    assert (unused.outputs, unused.inputs) == ({5}, {0})
    assert not unused.buses["i2c-0"].keys() & {"scl", "sda"}
    used = build("import driver\ndriver.demo()", driver=driver).needs
    assert (used.outputs, used.inputs) == ({0, 5, 33}, {19})
