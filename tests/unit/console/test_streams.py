"""A character that the output's encoding lacks is written as an escape."""

import os
import subprocess
import sys

import pytest
from tests.conftest import BIN
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.tier("slow")


def run(encoding, *command):
    environment = {**os.environ, "PYTHONIOENCODING": encoding}
    done = subprocess.run(command, env=environment, capture_output=True, timeout=PATIENCE_S)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_a_boards_name_is_listed_in_ascii(tmp_path):
    (tmp_path / "kitchen.yaml").write_text("extends: devkit\nname: Küche\n", "utf-8")
    assert rb"K\xfcche" in run("ascii", BIN / "kube32-build", "--boards", tmp_path, "boards")


@pytest.mark.parametrize(
    ("encoding", "shown"), [("cp1252", b"\xfc\\ufffd\\udcff"), ("utf-8", "ü\ufffd\\udcff".encode())]
)
def test_noise_from_a_serial_port_or_a_file_name_is_printed(encoding, shown):
    script = r"from kube32.console.terminal import escape_output; escape_output(); print('\xfc\ufffd\udcff')"
    assert run(encoding, sys.executable, "-c", script).strip() == shown
