"""The SHA-256 that chips use, on the emulated Xtensa: its results and its instructions per byte."""

import hashlib
import subprocess

from kube32_build.compile import emulate

from tests.contract import firmware
from tests.patience import PATIENCE_S


def test_a_byte_costs_fewer_than_50_instructions():
    kib = 64
    command = emulate.command(["time-hash", str(kib)], count=True, program=firmware.emulator())
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=True)
    instructions, digest = done.stdout.split()
    assert digest == hashlib.sha256(b"a" * 1024 * kib).hexdigest()
    assert int(instructions) / (1024 * kib) < 50
