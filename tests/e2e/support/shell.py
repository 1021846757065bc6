"""A newcomer's shell, with a home folder of its own."""

import os
import subprocess
import time

from tests.conftest import BIN
from tests.patience import PATIENCE_S


class Shell:
    def __init__(self, folder):
        self.folder = folder
        self.environment = {
            **os.environ,
            "HOME": str(folder),
            "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}",
        }
        self.environment.pop("KUBECONFIG", None)

    def run(self, command):
        return subprocess.run(
            ["bash", "-c", command],
            env=self.environment,
            cwd=self.folder,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
        )

    def until(self, command, holds):
        deadline = time.monotonic() + PATIENCE_S
        while not holds((done := self.run(command)).stdout):
            assert time.monotonic() < deadline, f"{command}\n{done.stdout}{done.stderr}"
            time.sleep(1)

    def close(self):
        for lock in (self.folder / ".kube32").glob("*/lock"):
            assert self.run(f"kube32-sim rm {lock.parent.name}").returncode == 0
