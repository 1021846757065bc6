"""The commands for boards, with everything Unix-only hidden from them."""

import os
import subprocess
import sys
from types import SimpleNamespace

import pytest
from tests.patience import PATIENCE_S
from tests.unit.build.device import as_windows, images
from tests.unit.build.device.conftest import NODE, new_chip
from tests.unit.build.device.wires import connected


def on_windows(module, *words, **environment):
    command = [sys.executable, "-P", as_windows.__file__, module, *words]
    return subprocess.run(
        command, env=os.environ | environment, capture_output=True, text=True, timeout=PATIENCE_S
    )


def test_the_simulator_starts(tmp_path):
    done = on_windows("kube32.sim.main", "ls", KUBE32_HOME=str(tmp_path))
    assert (done.returncode, done.stderr) == (0, "")


def test_the_firmware_as_a_process_needs_linux(run, monkeypatch):
    monkeypatch.setattr("kube32_build.compile.build.sys", SimpleNamespace(platform="darwin"))
    ended = run("build", "--target", "k32node")
    assert ended.code == 2 and "k32node needs Linux" in ended.err


@pytest.mark.tier("slow")
def test_build_flash_provision_and_monitor(tmp_path):
    images.write(tmp_path / "compiled", app_bytes=6000)
    python = tmp_path / "Scripts" / "python.exe"  # stands in for ESP-IDF
    python.parent.mkdir()
    python.write_text(
        '#!/bin/sh\n[ "$*" = "$IDF_PATH/tools/idf.py build" ] && cp -r "$IDF_PATH/compiled" build\n'
    )
    python.chmod(0o755)
    environment = dict.fromkeys(("IDF_PATH", "IDF_PYTHON_ENV_PATH", "KUBE32_BUILD_DIR"), str(tmp_path))

    def typed(*words):
        done = on_windows("kube32_build.main", *words, **environment)
        assert done.returncode == 0, done.stderr
        return done.stdout + done.stderr

    chip = new_chip()
    chip.firmware = lambda line: NODE if "STATUS" in line else line and f"K32_OK:{line.split(':')[1]}\r\n"
    assert str(tmp_path / "firmware/devkit/image") in typed("build", "devkit")
    with connected(chip, "pty") as port:
        assert "tiny runs version" in typed("flash", "devkit", "--port", port)
        assert "tiny: ready" in typed("provision", "--name", "tiny", "--port", port)
        assert "node=tiny" in typed("monitor", "STATUS", "--port", port)
