"""The capacity model without a cluster: what it counts, what it says of a shortage, and the limits that it lowers."""

import json
import re
from pathlib import Path

import pytest
from tests.e2e.python.cluster import write
from tests.support.checking import run, texts

from kube32.boards.capacity import offers, resources
from kube32.boards.capacity.fit import fit
from kube32.boards.capacity.resources import Need
from kube32.contract import NAMES
from kube32.deploy.fit import board as fit_board
from kube32.model.hardware.layout import read_layouts
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags

LOGGER = """
    import os
    from kube32 import route
    open("log.txt", "a").close()
    route("/")(lambda request: os.listdir())
"""
RELAYS = """
    from kube32 import driver
    NAMES = ("pump", "fan")
    driver.outputs(*NAMES)(lambda index, on: None)
"""


def listed(*devices, **fields):
    return {"devices.yaml": json.dumps(fields | {"devices": {f"d{n}": one for n, one in enumerate(devices)}})}


def on_pins(driver, count, first=1, **fields):
    pins = [*range(1, 8), *range(10, 17)][first - 1 :]
    return [{"driver": driver, "pins": {"pin": pin}} | fields for pin in pins[:count]]


def verdict(tmp_path, files, board="devkit", **flags):
    return fit_board.check(
        project_folder.read(Path(write(tmp_path / "app", files)), "", PodFlags(**flags)), board
    )


def test_a_program_is_counted_on_the_node_that_the_files_name(tmp_path):
    found = verdict(tmp_path, listed(*on_pins("switch", 1), node="shed") | {"main.py": "print(1)"})
    assert found.problems == []
    assert "deployment/app" in "\n".join(found.table)


def test_shared_needs_count_once_and_others_add_up():
    users = [("a", [Need(resources.PWM_TIMERS, 1, "50")]), ("b", [Need(resources.PWM_TIMERS, 1, "50")])]
    assert fit({resources.PWM_TIMERS: 1}, users) == []
    (shortage,) = fit({resources.PWM_TIMERS: 1}, [*users, ("c", [Need(resources.PWM_TIMERS, 2)])])
    assert (shortage.used, shortage.lacking, next(iter(shortage.users))) == (3, 2, "c")


FREQUENCIES = [on_pins("light", 1, n, config={"frequency-hz": 100 * n})[0] for n in range(1, 6)]


@pytest.mark.parametrize(
    ("devices", "expected"),
    [
        (on_pins("light", 8), ""),
        (on_pins("light", 9), "has 8 PWM outputs, and would need 9, for device/d0, "),
        (FREQUENCIES[:4], ""),
        (FREQUENCIES, "has 4 PWM frequencies, and would need 5"),
        (
            FREQUENCIES[:3] + on_pins("light", 1, 6) + on_pins("light", 1, 7, config={"frequency-hz": 1000}),
            "",
        ),
        (on_pins("pulse-meter", 4), ""),
        (on_pins("pulse-meter", 5), "has 4 pulse counters, and would need 5"),
        (on_pins("button", 9), ""),
        (on_pins("strip", 4) + on_pins("ds18b20", 4, 5), ""),
    ],
)
def test_the_peripherals_of_built_in_drivers_are_counted(tmp_path, devices, expected):
    problems = texts(verdict(tmp_path, listed(*devices)).problems)
    assert len(problems) == bool(expected) and expected in "".join(problems), problems


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("outputs = [PWM(Pin(n), freq=50) for n in (40, 41)]", "8 PWM outputs, and would need 9"),
        ("a = PWM(Pin(40), freq=50)\nb = PWM(40, 50)", ""),
        ("for n in (40, 41): PWM(Pin(n)).deinit()", ""),
    ],
)
def test_the_pwm_outputs_of_a_program_are_counted(tmp_path, code, expected):
    files = listed(*on_pins("light", 7)) | {"main.py": f"from machine import PWM, Pin\n{code}"}
    problems = texts(verdict(tmp_path, files).problems)
    assert len(problems) == bool(expected) and expected in "".join(problems), problems


def test_each_named_node_is_a_board_of_its_own(tmp_path):
    def checked(*devices, **fields):
        files = listed(*devices, **fields) | {"main.py": "from kube32 import screen\nscreen.clear()"}
        done = run("check", write(tmp_path / "app", files), "--board", "devkit")
        return done.stdout.splitlines()[:-1], done.stderr

    shed = on_pins("pulse-meter", 4, nodeName="shed")
    attic = on_pins("pulse-meter", 5, 5, nodeSelector={"kubernetes.io/hostname": "attic"})
    lines, tables = checked(*shed, *attic[:4], programNode="cardputer")
    assert lines == [] and len(re.findall(r"pulse counters +4 +4", tables)) == 2
    (line,), _ = checked(*shed, *on_pins("pulse-meter", 5, nodeName="attic"), programNode="cardputer")
    assert "(node attic) has 4 pulse counters, and would need 5" in line
    (line,), _ = checked(*shed, *on_pins("pulse-meter", 1, 5), programNode="cardputer")
    assert "control plane has 4 pulse counters, and would need 5" in line
    (line,), _ = checked(*shed, *attic[:3])
    assert "deployment/app: the node has no display" in line


def test_a_node_reports_its_pwm_outputs():
    (layout,) = read_layouts("board", {"pins": {"free": [1]}})
    annotations = {NAMES.ann_hardware: layout.offer, NAMES.ann_firmware_kind: "esp32s3"}
    node, budget = {"metadata": {"name": "a", "annotations": annotations}}, {"freeBytes": 0, "pods": {}}
    assert offers.of_node(node, budget | {"pwmOutputs": 6})[resources.PWM_OUTPUTS] == 6


def test_check_lowers_a_default_limit_and_prints_the_table(tmp_path):
    files = listed({"driver": "chip-temp"}) | {"main.py": LOGGER + "    data = bytearray(20000)"}
    done = run("check", write(tmp_path / "app", files), "--board", "cardputer", "--strict")
    assert (done.exit_code, done.stdout) == (0, "0 errors, 0 warnings on the board cardputer\n")
    assert re.search(
        r"\n  pods +2 +8\n  memory +79Ki +134Ki +deployment/app \(70Ki\), device/d0", done.stderr
    )
    assert "deployment/app gets 64Ki of memory instead of 128Ki" in done.stderr


def test_a_shortage_has_the_amount_that_must_be_freed(tmp_path):
    def problems(kib):
        files = listed({"driver": "relays.py"}, {"driver": "chip-temp", "memory": f"{kib}Ki"})
        files |= {"relays.py": RELAYS, "main.py": "import kube32\nkube32.route('/')(lambda request: 1)"}
        return texts(verdict(tmp_path, files, "cardputer").problems)

    (problem,) = problems(60)
    assert "the largest users are device/d1 (66Ki), device/d0" in problem and "--memory" not in problem
    lacking_kib = -(-int(re.search(r"lacks (\d+) bytes", problem)[1]) // 1024)
    assert problems(60 - lacking_kib) == [] and problems(61 - lacking_kib)


def test_a_limit_is_advised_only_if_it_frees_enough(tmp_path):
    def problems(count, memory):
        files = listed(*[{"driver": "chip-temp", "memory": "40Ki"}] * count) | {"main.py": LOGGER}
        return texts(verdict(tmp_path, files, "cardputer", memory=memory).problems)

    (advised,) = re.findall(r"can run with --memory (\w+)", problems(1, "128Ki")[0])
    assert problems(1, advised) == []
    assert "--memory" not in problems(3, "128Ki")[0]


def test_saved_state_that_exceeds_the_flash_is_a_problem(tmp_path):
    files = {"main.py": "import kube32"}
    assert verdict(tmp_path, files, "devkit-octal", memory="1024Ki").problems == []
    (problem,) = texts(verdict(tmp_path, files, "devkit-octal", memory="2048Ki").problems)
    assert "mostly for deployment/app (2064Ki), the Python runtime" in problem and "--restart" in problem
    with_pin = {"main.py": "from machine import Pin\nPin(4, Pin.OUT)"}  # it restarts instead
    assert verdict(tmp_path, with_pin, "devkit-octal", memory="2048Ki").problems == []


def test_the_pod_of_a_daemon_set_is_counted(tmp_path):
    labels = {"app": "a"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a"}]}}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    manifest = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "a"}, "spec": spec}
    files = {"main.py": "import kube32", "pod.yaml": json.dumps(manifest)}
    (problem,) = texts(verdict(tmp_path, files, "cardputer", memory="192Ki").problems)
    assert "the largest users are daemonset/a" in problem


def test_check_needs_no_board_to_refuse_a_page_with_too_many_devices(tmp_path):
    done = run("check", write(tmp_path / "app", listed(*[{"driver": "flag"}] * 65, page="public")))
    assert done.exit_code == 1 and "a page shows at most 64 Devices" in done.stdout


@pytest.mark.parametrize("board", ["devkit", "cardputer"])
def test_https_calls_need_no_root_certificate(tmp_path, board):
    found = verdict(tmp_path, {"main.py": "import requests\nrequests.get('https://example.com/')"}, board)
    assert (texts(found.problems), any("root certificate" in line for line in found.table)) == ([], False)


def test_a_shortage_of_memory_has_the_figures_of_the_table(tmp_path):
    files = listed(*on_pins("switch", 3, memory="30Ki")) | {"main.py": LOGGER}
    found = verdict(tmp_path, files, "cardputer")
    (problem,) = [each for each in texts(found.problems) if "bytes of memory" in each]
    used, offered, largest = re.search(r"memory +(\d+)Ki +(\d+)Ki  (.*?\))", "\n".join(found.table)).groups()
    assert largest in problem and f"lacks {(int(used) - int(offered)) * 1024} bytes" in problem


def test_check_fails_for_what_the_board_cannot_run(tmp_path):
    folder = write(tmp_path / "app", listed({"driver": "switch", "pins": {"pin": 15}}))
    done = run("check", folder, "--board", "cardputer")
    assert done.exit_code == 1 and "keyboard" in done.stdout
    done = run("check", write(tmp_path / "app", listed(*on_pins("light", 9))), "--board", "devkit")
    assert done.exit_code == 1 and "PWM outputs" in done.stdout
