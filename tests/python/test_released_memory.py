"""The unchanged Python examples and templates of each release run in the least memory that they needed then.

Each release's own `deploy` packs the program, and one rig runs it on that release's runtime and on today's.
"""

import base64
import json
import re
import struct
from dataclasses import dataclass, field
from typing import NamedTuple

import pytest
import yaml

from kube32.cli import manifests
from kube32.cli.python.installing import MINIMUM, program_of
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.controllers.devices.objects import pod_of
from kube32.formats._programs import is_plain, plain_of
from kube32.hardware.keys import events_of
from kube32.python import compiling, runtime
from tests.python import rig
from tests.python.board_rig import BoardPod
from tests.python.released_projects import CLI, cli_of, copy_of, dry_run, runtime_of

pytestmark = pytest.mark.nightly
AMPLE_BYTES, STEP_BYTES, BLOCK_BYTES = 64 << 10, 128, 16
# Any change moves the gaps in the heap, and with them the least limit, even if it leaves more bytes free.
FRAGMENTATION_BYTES = 384
READINGS = {"on": True, "brightness_pct": 40, "temperature_c": 20, "humidity_pct": 50, "detected": True}
REPORT = json.dumps({"ok": True, "readings": READINGS}).encode()
NEC_CODE = "low 1 - 9000 4500 560" + "".join(
    " 1690 560" if 0xBA45F807 >> bit & 1 else " 560 560" for bit in range(32)
)
METER = """
01040000000271cb:010404436680006fdf
0104000c0002b1c8:0001040444bb8000fe91
0104015600029027:010404449a4800f95b
"""


@dataclass(frozen=True)
class Work:
    """What the project's test does, in the rig's terms. `result` is in the output of a program that has done it."""

    result: str
    parts: dict = field(default_factory=dict)
    inputs: dict = field(default_factory=dict)
    requests: tuple = (("GET /", ""),)
    board: str = "devkit"


class Outcome(NamedTuple):
    """`output` is all that a program has logged, responded and sent."""

    output: str
    free_bytes: int


WORK = {
    "python-http": Work("You are visitor 3"),
    "python-screen": Work("drawn 37 times", requests=(), board="cardputer"),
    "python-sensor": Work("Temperature: 21.5 C", parts={"i2c-peers/72": "00:1580"}),
    "python-driver": Work("21.5", parts={"i2c-peers/72": "00:1580"}),
    "examples/python/co2-sensor": Work(
        "608",
        parts={"uart-peers/1": "ff0186000000000079:ff8602600000000018"},
        requests=(("GET /", ""), ("POST /", '{"action": "self-calibration", "enabled": false}')),
    ),
    "examples/python/dew-point": Work("9.3"),
    "examples/python/dimmer": Work("brightness_pct", inputs={"encoders/5": "6 12 4000"}, requests=()),
    "examples/python/ir-remote": Work(
        "Received address 7 command 69", inputs={"signals/5": NEC_CODE}, requests=(("POST /send/7/2", ""),)
    ),
    "examples/python/modbus-meter": Work("1234.25", parts={"uart-peers/1": METER.strip()}),
    "examples/python/notifier": Work("sent: Water on the floor", requests=()),
    "examples/python/phone-page": Work(
        "Wrong password", requests=(("GET /", ""), ("POST /login", "password=guess"))
    ),
    "examples/python/rainbow": Work("204", requests=(("POST /stop", ""), ("POST /run", ""))),
    "examples/python/relay-board": Work(
        '"pond":true',
        parts={"i2c-peers/32": "01:80\n03:00"},
        requests=(("POST /outputs/pond", '{"action": "set", "on": true, "for_s": 60}'), ("GET /", "")),
    ),
    "examples/python/spi-display": Work("204", requests=(("POST /", "Hello"),)),
    "examples/python/thermocouple": Work("100.25", parts={"spi-peers/10": ":0c88"}),
}


def with_least_limits(folder):
    """A driver with a low limit gets the compact library."""
    file = folder / "devices.yaml"
    settings = yaml.safe_load(file.read_text()) if file.exists() else {}
    drivers = [each for each in settings.get("devices", {}).values() if each["driver"].endswith(".py")]
    for device in drivers:
        device["memory"] = f"{MINIMUM.required >> 10}Ki"
    if drivers:
        file.write_text(yaml.safe_dump(settings))
    return folder


def deployed(cli, folder):
    """The pod of the project's Python code, and that code."""
    (obj,) = filter(program_of, dry_run(cli, folder))
    code = program_of(obj)
    code = code.encode() if is_plain(code) else plain_of(base64.b64decode(code))
    if obj["kind"] != "Device":
        return manifests.pod_of(obj), code
    obj["metadata"] |= {"uid": "0", "generation": 1, "namespace": "default"}
    return pod_of(obj, {}), code


def free_heap(app):
    """The runtime keeps only its last buffer for a request, so the addresses rise until it collects the others."""
    app.call("k32_alloc", AMPLE_BYTES)  # it fails after a collection
    addresses = [0]
    while (address := app.call("k32_alloc", 1)) > addresses[-1]:
        addresses.append(address)
    return BLOCK_BYTES * len(addresses[1:])


def outcome_of(pod, code, work, memory, counts_heap=False):
    """The program does its work three times."""
    output = []

    def respond(
        app, method, method_length, url, url_length, _h, _hl, body, size, out, _capacity, length, _ms
    ):
        output.append((app.text(method, method_length), app.text(url, url_length), app.text(body, size)))
        app.write(out, REPORT)
        app.write(length, struct.pack("<I", len(REPORT)))
        return 200

    env = {"DEVICE_ABI": str(HARDWARE_LIMITS.abi_level)}
    options = {"manifest": pod, "code": code, "memory": memory, "k32_http_call": respond}
    app = BoardPod("", inputs=work.parts, env=env, board=work.board, **options).run(1000)
    for _ in range(3):
        for path, body in work.inputs.items():
            app.put(path, body)
        app.board.keys.extend(events_of(b"ab"))
        for line, body in (*work.requests, (None, "")):
            if app.run(1000).exit_code is None:
                output.append(app.request(line, body.encode()) if line else app.event("device.leak", REPORT))
    output += [app.exit_code, app.log, app.published, f"drawn {app.board.screen_version} times"]
    outcome = Outcome(repr(output), free_heap(app) if counts_heap else 0)
    app.instance.close()
    return outcome


def used_memory(pod, code, work):
    """A number that looks like an address can keep garbage alive, so this takes the least of several runs."""
    limits = (48 << 10, 56 << 10, AMPLE_BYTES)
    free = [outcome_of(pod, code, work, memory, counts_heap=True).free_bytes for memory in limits]
    return min(memory * 64 // 65 - each for memory, each in zip(limits, free, strict=True))  # 1/65 is a table


def runs_as_with_ample_memory(pod, code, work):
    """A function of the memory limit."""
    expected = outcome_of(pod, code, work, AMPLE_BYTES).output
    assert work.result in expected and not re.search("Error|Traceback", expected), expected

    def runs(memory):
        try:
            return outcome_of(pod, code, work, memory).output == expected
        except AssertionError:  # the rig finds no memory for a request
            return False

    return runs


def least_memory(runs):
    """The lowest limit above which none fails. Fragmentation can let a program pass by chance below that."""
    failing, passing = MINIMUM.required - STEP_BYTES, AMPLE_BYTES
    while passing - failing > STEP_BYTES:
        middle = (failing + passing) // 2 // STEP_BYTES * STEP_BYTES
        failing, passing = (failing, middle) if runs(middle) else (middle, passing)
    above = range(passing, passing + 8 * STEP_BYTES, STEP_BYTES)
    return max((memory + STEP_BYTES for memory in above if not runs(memory)), default=passing)


@pytest.mark.parametrize("name", WORK)
@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a"])
def test_it_runs_in_the_least_memory_of_its_release(tmp_path, monkeypatch, commit, name):
    folder, work = with_least_limits(copy_of(commit, name, tmp_path)), WORK[name]
    released = deployed(cli_of(commit), folder)
    with monkeypatch.context() as patch:
        loaded = compiling.load(runtime_of(commit), runtime.cache_dir() / "compiled")
        patch.setattr(rig, "_loaded", lambda: loaded)
        least = least_memory(runs_as_with_ample_memory(*released, work))
        released_use = used_memory(*released, work)

    current = deployed(CLI, folder)
    assert used_memory(*current, work) <= released_use
    runs = runs_as_with_ample_memory(*current, work)
    assert runs(least) or least_memory(runs) <= least + FRAGMENTATION_BYTES, f"it needed {least} bytes"
