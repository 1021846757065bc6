"""Runs a project's test, and reads the pin history that it saves."""

import os
import re
import subprocess

from tests.conftest import BIN
from tests.e2e.support.devkit import devkit_program, k32node

BOTH = ("--control-plane", "devkit")
FULL = 65535


def write(folder, **files):
    """`main_py` becomes main.py."""
    folder.mkdir(exist_ok=True)
    for name, text in files.items():
        (folder / name.replace("_", ".")).write_text(text)
    return folder


def run_test(folder, *options, **variables):
    if options[:1] in (("--control-plane",), ("--board",)):
        (devkit_program if options[0] == "--control-plane" else k32node)()
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    command = [BIN / "kube32-cli", "test", folder, *options]
    return subprocess.run(command, capture_output=True, text=True, env=environment | variables)


def passes(folder, *options, **variables):
    done = run_test(folder, *options, **variables)
    assert done.returncode == 0 and " 0 failed" in done.stdout, done.stdout + done.stderr
    return done.stdout


def changes_in(file):
    """The times and duties of each signal of a VCD file, without the first `z`."""
    text = file.read_text()
    names = dict(re.findall(r"^\$var wire \d+ (\S+) (\S+) \$end$", text, re.MULTILINE))
    changes, now_ms = {name: [] for name in names.values()}, None
    for line in text.partition("$enddefinitions $end\n")[2].splitlines():
        if line.startswith("#"):
            now_ms = int(line[1:])
            continue
        is_vector = line.startswith("b")
        value, code = line[1:].split() if is_vector else (line[0], line[1:])
        duty = None if value == "z" else int(value, 2) * (1 if is_vector else FULL)
        changes[names[code]].append((now_ms, duty))
    return {name: found[1:] for name, found in changes.items()}


def history(folder, side="simulator"):
    return changes_in(folder / "build" / "test" / side / "pins.vcd")


def pulses(changes):
    """The start and the length of each time that a pin was high."""
    return [(at, changes[n + 1][0] - at) for n, (at, duty) in enumerate(changes[:-1]) if duty == FULL]
