"""A Python driver's declarations are known before it runs, unless they are computed."""

import ast
import textwrap
from pathlib import Path

import pytest

from kube32.python.analysis.description import declared_in
from tests.devices import drivers
from tests.devices.rig import Board, Driver, remote_for
from tests.support.checking import assert_marked, run, write

IMPORT = "from kube32 import driver\n"
RELAYS = IMPORT + "@driver.outputs('pump', 'lawn')\ndef switch(index, on): pass\n"
LITERAL = {
    **{kind: code for kind, code in drivers.PYTHON.items() if "-bus" not in kind and "cover" not in kind},
    "garden": drivers.GARDEN["python"],
    "entities": drivers.GARDEN["declared"],
    "dimmers": drivers.DIMMERS["python"],
    "fans": drivers.FANS["python"],
    "constants": IMPORT + "NAMES = ['a', 'b']\nn = len(NAMES)\ndriver.outputs(*NAMES)(max)",
    "example": (Path(__file__).parents[2] / "examples/python/relay-board/relays.py").read_text(),
    "cover": """
    import kube32.driver
    from kube32.driver import action as does, entity
    entity("state", "cover", "awning")
    entity("beep", type="switch", category="config")
    kube32.driver.readings(state="text", beep="bool")(dict)
    does("stop")(dict)
    does("set", beep=bool, position_pct=float)(dict)
    """,
}


def declared(*sources):
    trees = [ast.parse(textwrap.dedent(source)) for source in sources]
    return declared_in(trees[0], trees)


@pytest.mark.parametrize("kind", LITERAL)
async def test_the_prediction_is_what_the_running_driver_describes(kind, monkeypatch):
    running = await remote_for(
        (Board if "pins = " in LITERAL[kind] else Driver)(LITERAL[kind]), monkeypatch
    ).description()
    assert declared(LITERAL[kind]).description({}) == running | {"has_control": True}


async def test_a_calibration_adds_its_reading(monkeypatch):
    source = IMPORT + "driver.readings(raw='V')(dict)"
    device = Driver(source, env={"CALIBRATION_RAW": "0,0,1,0,2,water_l,L"})
    predicted = declared(source).description(
        {"spec": {"calibration": {"raw": {"name": "water_l", "unit": "L"}}}}
    )
    assert predicted == await remote_for(device, monkeypatch).description() | {"has_control": False}


@pytest.mark.parametrize(
    "more",
    [
        "if x: driver.output(f)",
        "for name in 'ab': driver.outputs(name)(f)",
        "def setup(): driver.readings(a='C')(f)",
        "driver.outputs(*driver.setting('names').split())(f)",
        "driver.readings(**units)(f)",
        "driver.action('set', a=kind)(f)",
        "N = ['a']\nN.append('b')\ndriver.outputs(*N)(f)",
        "N = M = ['a']\nM.append('b')\ndriver.outputs(*N)(f)",
        "N = ('a',)\nN += ('b',)\ndriver.outputs(*N)(f)",
        "N = ('a',)\nfrom other import *\ndriver.outputs(*N)(f)",
        "setup(driver)",
        "declare = driver.outputs",
        "getattr(driver, 'output')(f)",
        "driver._units['a'] = 'C'",
        "exec(text)",
        "from kube32.driver import *",
        "from kube32.driver import output as o\nsetup(o)",
        "from other import driver as d\nd.output(f)",
    ],
)
def test_computed_declarations_are_not_predicted(more):
    assert declared(RELAYS) is not None
    assert declared(RELAYS + more) is None
    assert declared(RELAYS, IMPORT + more) is None


def test_check_names_what_does_not_fit_the_driver(tmp_path):
    devices = """
    devices:
      relays:
        driver: relays.py
        config:
          lwan.max-on-s: 8  # error: no output 'lwan'; did you mean 'lawn'?
          pump.max-on-s: 15m  # error: pump.max-on-s is '15m', but must be from 0.001 to 604800
          pump.initial: true  # error: must be false for an output with pump.max-on-s
          all.restore: always  # error: write true or false
      fan: {driver: fan.py, config: {max-on-s: 15m}}  # error: write 900
    """
    rules = """
    rules:
    - {while: fan.on, then: block relays.pmp}  # error: did you mean 'pump'?
    - {while: fan.on, then: relays on}  # error: name an output
    - {while: relays.lwan, then: fan on}  # error: no reading 'lwan'
    - {while: fan.on, then: block relays}
    """
    main = "from kube32 import Device\nDevice('relays.all')\nDevice('fan.default')\n"
    files = {
        "devices.yaml": textwrap.dedent(devices),
        "rules.yaml": textwrap.dedent(rules),
        "relays.py": RELAYS,
        "fan.py": IMPORT + "driver.output(print)",
        "main.py": main + "Device('relays.pmp')  # warning: did you mean 'pump'?",
        "test.yaml": "steps:\n- device: relays.pump on\n- device: relays.pmp on  # error: did you mean 'pump'?",
    }
    assert_marked(tmp_path, files)


def test_check_refuses_nothing_for_a_computed_driver(tmp_path):
    files = {
        "devices.yaml": "devices: {relays: {driver: relays.py, config: {a.max-on-s: 1m}}}  # warning: write 60",
        "rules.yaml": "rules: [{while: relays.a, then: block relays.b}]",
        "relays.py": RELAYS + "for name in 'ab': driver.outputs(name)(print)",
    }
    assert_marked(tmp_path, files)


@pytest.mark.parametrize(
    ("driver", "config", "rule", "code", "message"),
    [
        ("output(print)", "max-on-s: 15m", "when: fan.on, then: fan off", 0, "write 900"),
        ("output(print)", "", "when: fan.hot, then: fan off", 2, "no reading 'hot'"),
        ("outputs('a')(max)", "", "while: fan.a, then: block fan.b", 2, "no output 'b'"),
        ("outputs(*list('a'))(max)", "", "while: fan.a, then: block fan.all", 2, "name each of them"),
    ],
)
def test_a_dry_run_refuses_rules_that_do_not_fit_the_driver(tmp_path, driver, config, rule, code, message):
    files = {
        "devices.yaml": f"devices: {{fan: {{driver: fan.py, config: {{{config}}}}}}}",
        "rules.yaml": f"rules: [{{{rule}}}]",
        "fan.py": f"{IMPORT}driver.{driver}",
    }
    done = run("deploy", write(tmp_path, files), "--dry-run", "--node", "shed")
    assert (done.exit_code, "kind: Pod" in done.stdout) == (code, not code) and message in done.stderr
