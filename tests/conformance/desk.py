"""The fixture `desk`: a project, and a board on a cable that kube32-cli test --port can use."""

import subprocess
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import pytest
from kube32_build.conformance import cable as console
from kube32_build.device import identity

from kube32.console.errors import UserError
from tests.conformance import cabled
from tests.conformance.support import processes_in
from tests.conftest import SimCluster
from tests.patience import PATIENCE_S
from tests.support.ports import bus


@dataclass
class Desk:
    cluster: SimCluster
    usb: bus.Bus
    folder: Path

    def plug(self, kind, files):
        self.history = self.folder / "pins.txt"
        recording = ("env", f"KUBE32_PIN_HISTORY={self.history}")
        self.board, self.cable, self.image = cabled.plug(self.usb, self.folder, kind, prefix=recording)
        (self.folder / "project").mkdir()
        self.write(files)

    def write(self, files):
        for name, content in files.items():
            (self.folder / "project" / name).write_text(content)

    def start(self, *words):
        options = (f"--from={self.image}", f"--port={self.cable.by_path}", f"--wait={PATIENCE_S}")
        report = (f"--junit={self.folder / 'report.xml'}", f"--timeout={PATIENCE_S}")
        line = [
            *cabled.command("kube32.cli.main"),
            "test",
            self.folder / "project",
            *options,
            *report,
            *words,
        ]
        merged = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        return subprocess.Popen(line, env=self.cluster.environment | {"TMPDIR": str(self.folder)}, **merged)

    def start_until(self, text, *words):
        """Returns the process once it has printed a line with the text."""
        process, lines = self.start(*words), []
        while text not in (line := process.stdout.readline()):
            lines.append(line)
            assert line, "".join(lines)
        return process

    def finish(self, process, code):
        output = process.communicate(timeout=10 * PATIENCE_S)[0]
        assert process.returncode == code and "Traceback" not in output, output
        return output

    def run(self, *words, code=0):
        return self.finish(self.start(*words), code)

    def changes(self):
        """Each pin and its new duty, or "open" if it is no longer driven."""
        rows = [line.split() for line in self.history.read_text().splitlines()]
        return [(int(row[2]), row[3]) for row in rows if row[2].isdecimal()]

    def driven_pins(self):
        return {pin for pin, duty in dict(self.changes()).items() if duty != "open" and pin in (5, 6, 15, 16)}

    def is_pump_on(self):
        return [pin for pin, duty in self.changes() if pin in (5, 6) and duty == "65535"][-1] == 5

    def ask(self, command):
        """A board keeps the baud rate of a killed link for a while."""

        def facts():
            with suppress(UserError):
                return console.ask(identity.select(self.cable.by_path), command)
            return None

        return self.cluster.until("the board responds", facts)[command]

    def assert_nothing_is_left(self):
        assert set(processes_in(self.folder)) <= {str(self.board.kube32._process.pid)}
        assert not list(self.folder.glob("kube32-test-*")) and not self.cluster.kubeconfig.exists()


@pytest.fixture
def desk(own_cluster, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(own_cluster.folder / "kube32"))
    with bus.running(own_cluster.folder / "dev", monkeypatch) as usb:
        yield Desk(own_cluster, usb, own_cluster.folder)
