"""libFuzzer on the rules module, compiled for this machine with the address and undefined behavior sanitizers."""

import base64
import json
import os
import runpy
import shutil
import struct
import subprocess
from itertools import permutations
from pathlib import Path

import pytest

from kube32.sdk.rendering import C_HEADER, bindings
from tests.unit.rules.rig import EVERYTHING, EXAMPLE, compiled

ROOT = Path(__file__).parents[2]
SECONDS = int(os.environ.get("KUBE32_FUZZ_SECONDS", "5"))
POST, MOUNT, REPORT, REQUEST, EVENT, STATUS, RESTORE, WAIT = range(8)


def chunk(operation, data=b"", then_ms=1):
    return struct.pack("<BH", operation + 8 * (then_ms.bit_length() - 1), len(data)) + data


def report(**readings):
    readings = {"on": True, "pressed": False, "open": False, "value": 21, "humidity_pct": 7e1} | readings
    members = {"ok": True, "at": [{"a": '"'}], "uptime_ms": 9000, "manual_at": readings["presses"]}
    members |= {"serial": readings["presses"], "stop_serial": 2, "resumes": True, "by": "uid"}
    members["reason"] = "waiting" if readings["tag"] else "no_verdict"
    return chunk(REPORT, json.dumps(members | {"readings": readings}).encode(), 4096)


SEQUENCES = """interlocks: [[valve, fan]]
rules:
- {while: door.open, then: block pump}
- {name: cycle, when: button.pressed, then: [valve on for 3s, wait 3s, fan on, wait 1s, fan off]}
- {while: valve.on or fan.on or cycle.running, then: pump on without limit}
- {when: door.open, then: [stop cycle, lamp off]}
"""


def seeds():
    programs = [compiled(text).program for text in (EXAMPLE, EVERYTHING, SEQUENCES)]
    for first, second in permutations(programs, 2):
        for start in (chunk(POST, first), chunk(MOUNT, base64.b64encode(first))):
            yield b"".join(
                [
                    start,
                    report(temperature_c=29.25, presses=1, tag=None),
                    report(temperature_c=-1e-5, presses=3, tag="04a1b2"),
                    chunk(REQUEST, b"POST /stop\n\ncycle"),
                    chunk(EVENT, b"device.button", 65536),
                    chunk(POST, second),
                    chunk(STATUS, then_ms=8),
                    chunk(RESTORE, then_ms=64),
                    chunk(WAIT, then_ms=8192),
                    chunk(REQUEST, b"GET /why\nCookie: a\n\n"),
                ]
            )


@pytest.mark.tier("nightly")
def test_no_input_harms_the_rules_module(tmp_path):
    clang = shutil.which("clang") or pytest.skip("clang is not installed")
    fuzzer, corpus = tmp_path / "fuzzer", tmp_path / "corpus"
    (tmp_path / "runtime").mkdir()
    (tmp_path / "runtime" / C_HEADER).write_text(bindings(C_HEADER))
    includes = [
        f"-I{folder}"
        for folder in (tmp_path, ROOT / "firmware/modules/include", ROOT / "firmware/modules/rules")
    ]
    macros = runpy.run_path(str(ROOT / "examples/build.py"))["rules_macros"]()
    options = ["-O1", "-g", "-fsanitize=fuzzer,address,undefined", "-fno-sanitize-recover=all"]
    source = Path(__file__).with_name("rules_fuzzer.c")
    subprocess.run([clang, *options, *includes, *macros, source, "-o", fuzzer], check=True)
    corpus.mkdir()
    for number, seed in enumerate(seeds()):
        (corpus / str(number)).write_bytes(seed)
    command = [fuzzer, f"-max_total_time={SECONDS}", "-max_len=6000", "-timeout=60", corpus]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, errors="replace")
    assert done.returncode == 0, done.stderr[-4000:]
    print(done.stderr.splitlines()[-1])
