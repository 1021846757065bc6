"""The firmware's interpreter runs the runtime as wasmtime does, with the call stack of a Cardputer."""

import subprocess

import pytest
from bench.python import logs_of, session
from tests.support.builds import build
from tests.unit.python import basics, small_board, upstream
from tests.unit.python.rig import Pod, packed

pytestmark = pytest.mark.tier("slow")


MEMORY = 128 << 10


def test_the_basic_tests_print_the_same_on_both(tmp_path):
    sources = basics.sources()
    script = session(
        tmp_path,
        [packed(text, is_indented=False).decode() for text in sources.values()],
        MEMORY,
        small_board.STACK,
    )
    core = build("native", target="k32core") / "k32core"
    printed = subprocess.run([core, "script", script], capture_output=True, text=True, check=True).stdout
    on_wasmtime = {name: Pod(text, memory=MEMORY, is_indented=False).log for name, text in sources.items()}
    assert dict(zip(sources, logs_of(printed), strict=True)) == on_wasmtime


def test_micropythons_tests_of_the_shipped_modules(tmp_path):
    with small_board.runner(tmp_path) as run:
        logs = {name: run(upstream.program(name)) for name in upstream.names()}
    assert [name for name, log in logs.items() if log and log[-1].startswith("trap")] == []
    failed = {
        name: log[-3:]
        for name, log in logs.items()
        if log == ["SKIP"] or "".join(log) != upstream.expected(name)
    }
    assert {name: log for name, log in failed.items() if name not in upstream.NOT_PASSING} == {}
    assert failed.keys() == upstream.NOT_PASSING.keys()
    assert len(logs) - len(failed) >= 210
