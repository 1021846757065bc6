"""The interpreter's source keeps the order that lets GCC 14 parse it in seconds."""

import re
import shutil
import subprocess

import pytest

from kube32.contract import paths

WASM = paths.FIRMWARE / "src" / "wasm"


@pytest.mark.skipif(shutil.which("g++") is None, reason="g++ is not installed")
@pytest.mark.parametrize("target", [[], ["-D__XTENSA__", "-DK32_FAR"]], ids=["host", "xtensa"])
def test_the_handlers_precede_the_table_of_their_addresses(target):
    """GCC 14 checks each computed goto against every label whose address has been taken before it."""
    source = (WASM / "interpreter.cpp").read_text().replace('#include "interpreter_ops.hpp"', "")
    command = ["g++", "-E", "-P", "-U__clang__", f"-I{WASM}", *target, "-xc++", "-"]
    code = subprocess.run(command, input=source, capture_output=True, text=True, check=True).stdout
    before, after = re.split(r"[{(]\s*&&\w", code, maxsplit=1)
    assert after.count("goto *") < 10
    assert before.count("goto *") > 1000
