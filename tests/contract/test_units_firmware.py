"""The firmware's own unit tests: what the driver's verbs do not reach, such as several threads at one store."""

import subprocess

import pytest

from tests.support.builds import build


def test_the_firmwares_unit_tests_hold() -> None:
    program = build("native", target="k32tests") / "k32tests"
    done = subprocess.run([program], capture_output=True, text=True, check=False, timeout=300)
    if done.returncode != 0:
        pytest.fail(done.stdout[-8000:] + done.stderr[-2000:], pytrace=False)
    assert "Skipped: needs the counted heap" not in done.stdout
