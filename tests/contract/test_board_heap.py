"""The core within a board's heap: built in 32 bits, every allocation takes what it takes on the chip, and has its place
there (firmware/platform/counted).

`make workday ROUNDS=2000000` works longer.
"""

import os
import subprocess
from functools import cache
from pathlib import Path

import pytest
from kube32_build.compile.build import need_32_bits

from kube32.console.errors import UserError
from tests.support.builds import build

EXAMPLES = Path(__file__).parents[2] / "examples"
PODS = [EXAMPLES / name / f"{name}.wasm" for name in ("counter", "echo", "events")]
ROUNDS = int(os.environ.get("KUBE32_WORKDAY_ROUNDS", "8000"))
SEED = int(os.environ.get("KUBE32_WORKDAY_SEED", "1"))


@cache
def cardputer() -> Path:
    """The folder with the programs; skips where there is no 32-bit build."""
    try:
        need_32_bits("cardputer")
    except UserError as missing:
        pytest.skip(f"no 32-bit build: {missing}")
    return build("cardputer")


def test_the_unit_tests_that_need_a_boards_heap() -> None:
    """The native build skips them."""
    done = subprocess.run(
        [cardputer() / "k32tests", "--source-file=*heap_test.cpp"],
        capture_output=True,
        text=True,
        timeout=300,
    )
    assert done.returncode == 0 and "Skipped" not in done.stdout, done.stdout[-8000:] + done.stderr[-2000:]


@pytest.mark.tier("nightly")
def test_the_journal_holds_within_a_cardputers_heap() -> None:
    """Other unit tests store more than a board without PSRAM could."""
    files = ",".join(f"*{name}_test.cpp" for name in ("flash_log", "persist_policy"))
    done = subprocess.run(
        [cardputer() / "k32tests", f"--source-file={files}"],
        capture_output=True,
        text=True,
        check=False,
        timeout=300,
    )
    if done.returncode != 0:
        pytest.fail(done.stdout[-8000:] + done.stderr[-2000:], pytrace=False)


def test_a_day_of_writes_pods_and_failures_leaves_a_cardputers_heap_as_it_was() -> None:
    done = subprocess.run(
        [cardputer() / "k32core", "workday", str(ROUNDS), str(SEED), *PODS],
        capture_output=True,
        text=True,
        check=False,
        timeout=3600,
    )
    print(done.stdout)
    assert (done.returncode, done.stderr) == (0, "")
    words = done.stdout.split()
    figures = dict(zip(words[::2], map(int, words[1::2]), strict=True))
    for what in ("writes", "refused", "power-cuts", "pods", "calls"):
        assert figures[what] > 0
