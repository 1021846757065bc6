"""A deployed program keeps its broker and its callbacks until the project's files choose."""

import copy
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.deploy import stored_choices
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from kube32.project.python import callbacks, programs
from kube32.python import runtime
from kube32.python.packing import archive
from tests.devices import drivers
from tests.e2e.python.cluster import write
from tests.support.checking import findings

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
    return project_folder.read(write(folder, files) and folder, "", PodFlags())


def waiting(wanted):
    return [callbacks.has_setting(obj) for obj, _ in wanted.python_programs]


@pytest.mark.parametrize("line", ["", "callbacks: wait", "callbacks: interrupt"])
def test_one_line_chooses(tmp_path, line):
    assert waiting(read(tmp_path, line)) == ["wait" in line] * 2
    assert findings(tmp_path) == []


@pytest.mark.parametrize("value", ["", "true", "[wait]", "{wait: 1}"])
def test_another_value_is_refused(tmp_path, value):
    with pytest.raises(UserError, match=r"devices\.yaml:2: callbacks must be wait or interrupt"):
        read(tmp_path, f"callbacks: {value}")


def program_with(timer_source):
    sources = {"main.py": "", "_repl.py": "", "machine/_timer.py": timer_source}
    return archive.program({path: runtime.compiler().compile(path, text) for path, text in sources.items()})


@pytest.mark.parametrize("line", ["", "callbacks: interrupt", "callbacks: wait"])
@pytest.mark.parametrize(
    ("timer", "waits"), [("import machine._interrupts as interrupts", True), ("pass", False), (None, True)]
)
async def test_a_stored_library_that_runs_callbacks_as_handlers_needs_a_choice(tmp_path, timer, waits, line):
    """These programs have no setting. The one without a timer has its library in its runtime."""
    wanted = read(tmp_path, line)
    main = wanted.program.main
    stored = copy.deepcopy(read(tmp_path).program.main)
    template = stored["spec"]["template"]
    template["spec"]["containers"][0]["image"] = "wasm://python-000000000000"
    code = program_with(timer) if timer else archive.program({"main.py": b""})
    template["metadata"]["annotations"][NAMES.ann_python_code] = code
    plan = SimpleNamespace(steps=[], changes=[SimpleNamespace(manifest=main, before=stored, after=main)])
    with pytest.raises(UserError, match='"callbacks: wait"') if waits and not line else nullcontext():
        await stored_choices.check(None, plan, wanted)


ALARM = """
    from umqtt.simple import MQTTClient
    from kube32 import route

    @route("/")
    def alarm(request):
        MQTTClient("id", "broker.example").publish("alarm", "1")
"""


@pytest.mark.parametrize(
    ("files", "kept", "changed", "subjects"),
    [
        ({"main.py": ALARM}, "broker: cluster", "broker: program", ["deployment/app"]),
        ({"main.py": METER}, "callbacks: wait", "callbacks: interrupt", ["device/horn", "deployment/app"]),
    ],
)
def test_deploy_refuses_a_change_that_the_files_do_not_name(
    own_cluster, tmp_path, files, kept, changed, subjects
):
    own_cluster.control_plane("control", "--hardware", "devkit")

    def deploy(line, code=0):
        folder = write(tmp_path / "app", files | {"horn.py": DRIVER, "devices.yaml": DEVICES + line})
        return own_cluster.cli("deploy", folder, code=code)

    deploy(kept)
    before = own_cluster.get("deployment", "app")["spec"]
    refusal = deploy("", code=1)
    assert all(text in refusal for text in (f'"{kept}"', f'"{changed}"', *subjects))
    assert own_cluster.get("deployment", "app")["spec"] == before
    deploy(changed)
    assert "deployment.apps/app unchanged" in deploy("")


@pytest.mark.parametrize("config", ["{}", "{restore: false}", "{zone.restore: true}"])
def test_check_names_an_output_that_a_start_turns_off_until_restore_is_set(tmp_path, config):
    devices = (
        f"devices: {{a: {{driver: a.py, uart: {{tx: 17, rx: 18}}, i2c: {{address: 72}}, config: {config}}}}}"
    )
    write(tmp_path, {"devices.yaml": devices, "a.py": drivers.PYTHON["python-valve-declared-bus"]})
    notes = [row["severity"] for row in findings(tmp_path) if "turns off zone" in row["message"]]
    assert notes == ["note"] * (config == "{}")


@pytest.mark.parametrize("image", ["wasm://python-v2-000000000000", ""])
def test_a_pod_with_another_runtime_stops_before_its_files_are_converted(own_cluster, tmp_path, image):
    own_cluster.control_plane()
    folder = write(tmp_path / "app", {"main.py": "print(1)", "devices.yaml": "storage: true"})
    printed = own_cluster.cli("deploy", folder, "--dry-run")
    stored = printed.replace(programs.image(), image or programs.image())
    own_cluster.kubectl("apply", "--server-side", "--field-manager=kube32-cli", "-f", "-", stdin=stored)
    own_cluster.cli("deploy", write(tmp_path / "app", {"main.py": "print(2)"}))
    strategy = own_cluster.get("deployment", "app")["spec"]["strategy"]["type"]
    assert strategy == ("Recreate" if image else "RollingUpdate")
