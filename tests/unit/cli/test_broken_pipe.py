"""Commands print no error when the reader of their output has exited, as in `| head -1`."""

import os
import subprocess

import pytest
from tests.conftest import BIN
from tests.patience import PATIENCE_S

pytestmark = pytest.mark.tier("medium")


@pytest.mark.parametrize(("unbuffered", "code"), [("", 0), ("1", 1)], ids=["at exit", "while running"])
@pytest.mark.parametrize("command", ["kube32-cli new hello --lang c", "kube32-build partitions"])
def test_a_closed_pipe_prints_no_error(tmp_path, command, unbuffered, code):
    program, *arguments = command.split()
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer, "wb") as pipe:
        done = subprocess.run(
            [BIN / program, *arguments],
            cwd=tmp_path,
            env={**os.environ, "PYTHONUNBUFFERED": unbuffered},
            stdout=pipe,
            stderr=subprocess.PIPE,
            text=True,
            timeout=PATIENCE_S,
        )
    assert (done.returncode, done.stderr) == (code, "")
