"""`kube32-cli test` stands at the other end of a Python program's sockets."""

import subprocess

from kube32.operations.source_lines import SourceLines
from kube32.testing import outside, plan, subject
from tests.conftest import BIN
from tests.patience import PATIENCE_S
from tests.support.checking import write

RELAY = """\
import socket
server = socket.socket()
server.bind(("", 21))
server.listen(1)
while True:
    client, _ = server.accept()
    while line := client.readline():
        database = socket.socket()
        try:
            if line == b"other\\n":
                database.connect(("other.example", 5432))
            else:
                database.connect(("db.example", 5432))
            database.write(line)
            client.write(database.read())
        except OSError as error:
            client.write("error %d" % error.errno)
        database.close()
    client.close()
"""
PEER = "peer: {address: db.example:5432, format: text, replies: {ping: pong}, close: true}"
FILES = {"main.py": RELAY, "devices.yaml": "listen: [21]\nsockets: 3"}


def test_a_relay_reaches_its_peer_and_no_other_host(tmp_path):
    test = f"""\
unmocked: fail
setup: [{PEER}]
steps:
- send: {{port: 21, format: text, data: "ping\\n", expect: pong}}
- peer: {{address: db.example:5432, refuse: true}}
- send: {{port: 21, format: text, data: "ping\\n", expect: error 111}}
- {PEER}
- power-cut
- send: {{port: 21, format: text, data: "ping\\n", expect: pong}}
- send: {{port: 21, format: text, data: "other\\n", expect: error 1}}
"""
    folder = write(tmp_path / "app", FILES | {"test.yaml": test})
    command = [BIN / "kube32-cli", "test", folder, f"--timeout={PATIENCE_S}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "8 passed, 1 failed, 0 skipped" in done.stdout, done.stdout + done.stderr
    assert "a pod tried to connect to other.example:5432, which has no peer" in done.stdout


def test_a_project_with_sockets_needs_the_mock_server(tmp_path):
    folder = write(tmp_path / "app", FILES | {"test.yaml": "steps: [restart]"})
    steps = plan.read(folder / "test.yaml")
    projects = subject.subject_of(subject.read(folder, steps), "board", SourceLines())._projects
    assert outside.needs_mocks(steps, projects)
