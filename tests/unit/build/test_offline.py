"""Without a network everything works that is on this computer, and what is not is named at once."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

# In one process, since loading the command costs more than most of its verbs.
_SCRIPT = """
import json, sys, time
from click.testing import CliRunner
from kube32_build.main import app
for words in json.loads(sys.argv[1]):
    began = time.monotonic()
    done = CliRunner().invoke(app, words)
    print(json.dumps([words, done.exit_code, done.output, time.monotonic() - began]))
"""


@pytest.mark.tier("slow")
def test_verbs_without_a_network(tmp_path: Path) -> None:
    words = [
        ["boards"],
        ["partitions"],
        ["render", "abi"],
        ["render", "types", "--check"],
        ["render", "firmware", "-o", str(tmp_path / "headers")],
        ["render", "board", "devkit", "-o", str(tmp_path / "project"), "--link"],
        ["doctor"],
        ["build", "devkit"],
    ]
    # In a user namespace, root could not read a checkout in another user's private folder.
    cut_off = ["unshare", "--net"]
    if subprocess.run([*cut_off, "true"], capture_output=True, check=False).returncode:
        cut_off.append("--map-root-user")
    if subprocess.run([*cut_off, "true"], capture_output=True, check=False).returncode:
        pytest.skip("this machine lets nobody take a network away")
    environment = {name: value for name, value in os.environ.items() if name != "IDF_PATH"}
    environment["PLATFORMIO_CORE_DIR"] = str(tmp_path / "empty")
    done = subprocess.run(
        [*cut_off, sys.executable, "-c", _SCRIPT, json.dumps(words)],
        env=environment, capture_output=True, text=True, check=True,
    )  # fmt: skip
    *works, missing = [json.loads(line) for line in done.stdout.splitlines()]
    assert len(works) == len(words) - 1
    assert all(code == 0 for _, code, _, _ in works), works
    assert missing[1] == 2
    assert "is not installed, and its registry cannot be reached" in missing[2]
