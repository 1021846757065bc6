"""A user with an installed Kube32, whose home folder has a space and non-Latin letters."""

import os
import signal
import subprocess
import sys
import sysconfig
import tempfile
from contextlib import contextmanager
from pathlib import Path

from tests.patience import PATIENCE_S

HOME = "Иван Петров"


class User:
    """Types the commands of the Python environment that runs the tests."""

    system = {"win32": "windows", "darwin": "darwin"}.get(sys.platform, "linux")

    def __init__(self, parent):
        self.home = parent / HOME
        self.home.mkdir(parents=True)
        self.scripts = Path(sysconfig.get_path("scripts"))
        self.kubeconfig = (
            self.home / "kube" / "config"
        )  # kubectl.exe would copy a .kube/config to the real home
        self.environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith(("KUBE", "PYTHON"))},
            "KUBE32_HOME": self.path(self.home / ".kube32"),
            "KUBECONFIG": self.path(self.kubeconfig),
            "KUBECACHEDIR": self.path(self.home / "kube" / "cache"),
        }

    def path(self, path):
        """A path as the user's programs write it."""
        return str(path)

    def command(self, program):
        return [sys.executable if program == "python" else str(self.scripts / program)]

    @contextmanager
    def starts(self, program, *words):
        """A running command. Its stderr is a file, which under Wine its background processes inherit."""
        words = [self.path(word) if isinstance(word, Path) else word for word in words]
        with (
            tempfile.TemporaryFile() as errors,
            subprocess.Popen(
                [*self.command(program), *words],
                cwd=self.home,
                env=self.environment,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
            ) as process,
        ):
            process.errors = errors
            try:
                yield process
            finally:
                process.kill()

    def types(self, program, *words, code=0, keys=""):
        """All that a command prints, which must be UTF-8."""
        with self.starts(program, *words) as process:
            output, _ = process.communicate(keys.encode(), timeout=3 * PATIENCE_S)
            process.errors.seek(0)
            output += process.errors.read()
        assert process.returncode == code, f"{program} {words}\n{output.decode(errors='replace')}"
        return output.decode()

    def kills(self, pid):
        if self.system == "windows":
            self.types("python", "-c", f"import os; os.kill({pid}, 9)")
        else:
            os.kill(pid, signal.SIGKILL)

    def removes_clusters(self):
        for record in self.home.glob(".kube32/*/cluster.json"):
            self.types("kube32-sim", "rm", record.parent.name)
