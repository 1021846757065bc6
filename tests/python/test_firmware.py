"""The firmware's interpreter runs the runtime as wasmtime does."""

import subprocess

from bench.python import logs_of, session

from tests.python import basics
from tests.python.rig import Pod, packed
from tests.support.builds import build

MEMORY = 128 << 10


def test_the_basic_tests_print_the_same_on_both(tmp_path):
    sources = basics.sources()
    script = session(
        tmp_path, [packed(text, is_indented=False).decode() for text in sources.values()], MEMORY
    )
    core = build("native", target="k32core") / "k32core"
    printed = subprocess.run([core, "script", script], capture_output=True, text=True, check=True).stdout
    on_wasmtime = {name: Pod(text, memory=MEMORY, is_indented=False).log for name, text in sources.items()}
    assert dict(zip(sources, logs_of(printed), strict=True)) == on_wasmtime
