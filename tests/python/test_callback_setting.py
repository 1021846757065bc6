"""How a project chooses whether callbacks wait for its handlers, and what it is told until it does."""

import copy

import pytest

from kube32.cli.errors import CliError
from kube32.cli.manifests import PodFlags
from kube32.cli.projects import _adoption, _callbacks, _folder
from kube32.contract import NAMES
from kube32.python import archive, runtime
from tests.devices import drivers
from tests.python.cluster import write
from tests.support.checking import findings, run

METER = """
    import time
    from machine import Timer
    from kube32 import route

    def ask():
        time.sleep_ms(60)

    Timer(0, period=200, callback=lambda timer: ask())

    @route("/")
    def index(request):
        return ask()
"""
DRIVER = """
    from machine import Timer
    from kube32 import driver
    Timer(0, period=200, callback=print)
    driver.action("beep")(print)
"""
DEVICES = "devices: {horn: {driver: horn.py}}\n"


def read(folder, line=""):
    files = {"main.py": METER, "horn.py": DRIVER, "devices.yaml": DEVICES + line}
    return _folder.read(write(folder, files) and folder, "", PodFlags())


def waiting(wanted):
    return [_callbacks.has_setting(obj) for obj, _ in wanted.python_programs]


@pytest.mark.parametrize("line", ["", "callbacks: wait", "callbacks: interrupt"])
def test_one_line_chooses_and_ends_the_note(tmp_path, line):
    assert waiting(read(tmp_path, line)) == ["wait" in line] * 2
    rows = [(row["file"][-7:], row["line"], row["severity"]) for row in findings(tmp_path)]
    assert rows == ([] if line else [("main.py", 12, "note")])
    assert run("check", tmp_path, "--strict").exit_code == 0


def test_a_handler_that_does_not_sleep_gets_no_note(tmp_path):
    write(tmp_path, {"main.py": METER.replace("return ask()", "return 1")})
    assert findings(tmp_path) == []


@pytest.mark.parametrize("value", ["", "true", "[wait]", "{wait: 1}"])
def test_another_value_is_refused(tmp_path, value):
    with pytest.raises(CliError, match=r"devices\.yaml:2: callbacks must be wait or interrupt"):
        read(tmp_path, f"callbacks: {value}")


def program_with(timer_source):
    sources = {"main.py": "", "_repl.py": "", "machine/_timer.py": timer_source}
    return archive.program({path: runtime.compiler().compile(path, text) for path, text in sources.items()})


@pytest.mark.parametrize("line", ["", "callbacks: interrupt"])
@pytest.mark.parametrize("origin", ["0.5.0", "0.6.0", "0.6.0 for older nodes", "stored"])
async def test_callbacks_keep_waiting_as_they_did_when_deployed(tmp_path, monkeypatch, capsys, origin, line):
    stored = copy.deepcopy(read(tmp_path, "callbacks: wait" * (origin == "stored")).program.main)
    template = stored["spec"]["template"]
    if origin in ("0.5.0", "0.6.0 for older nodes"):
        template["spec"]["containers"][0]["image"] = "wasm://python-000000000000"
    if origin == "0.5.0":
        code = program_with("import machine._interrupts as interrupts")
        template["metadata"]["annotations"][NAMES.ann_python_code] = code

    async def find(_cluster, obj):
        return stored if obj["kind"] == "Deployment" else {}

    async def forbidden(*_):
        return None

    monkeypatch.setattr(_adoption._objects, "stored", find)
    monkeypatch.setattr(_adoption.inventory, "_if_allowed", forbidden)
    wanted = await _adoption.resolved(type("Cluster", (), {"namespace": ""}), read(tmp_path, line))
    waits = origin in ("0.5.0", "stored") and not line
    assert waiting(wanted) == [waits] * 2
    assert len(wanted.notes) == (not waits and not line)
    assert ('add "callbacks: wait"' in capsys.readouterr().err) == (waits and origin == "0.5.0")


@pytest.mark.parametrize("config", ["{}", "{restore: false}", "{zone.restore: true}"])
def test_check_names_an_output_that_a_start_turns_off_until_restore_is_set(tmp_path, config):
    devices = (
        f"devices: {{a: {{driver: a.py, uart: {{tx: 17, rx: 18}}, i2c: {{address: 72}}, config: {config}}}}}"
    )
    write(tmp_path, {"devices.yaml": devices, "a.py": drivers.PYTHON["python-valve-declared-bus"]})
    notes = [row["severity"] for row in findings(tmp_path) if "turns off zone" in row["message"]]
    assert notes == ["note"] * (config == "{}")
