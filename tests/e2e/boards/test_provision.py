"""A new board becomes a node: the firmware of the boards, told over its console by kube32-build provision."""

import hashlib
import json
import os
import re
import ssl
import subprocess
import sys
import tty
from base64 import b64decode
from pathlib import Path

import yaml

from kube32 import __version__
from tests.conftest import BIN, OTHER_PROGRAM, ROOT, Process, SimCluster
from tests.e2e.support.cable import cable as cable
from tests.support.builds import build


def new_board(cluster: SimCluster, port: str) -> Process:
    """A board that knows nothing yet."""
    program = Path(OTHER_PROGRAM or build("native", target="k32node") / "k32node").absolute()
    return cluster.start("new", "--node-ip", "127.0.0.1", "--console", port, wait=False, program=program)


def test_a_board_reports_a_state_while_it_boots(own_cluster):
    ours, theirs = os.openpty()
    with os.fdopen(ours, "r+b", buffering=0) as terminal, os.fdopen(theirs, "rb"):
        tty.setraw(theirs)
        os.set_blocking(ours, False)
        terminal.write(b"K32_CMD:STATUS\n")
        new_board(own_cluster, os.ttyname(theirs))
        received = bytearray()

        def has_responded():
            received.extend(terminal.read() or b"")
            return b"K32_OK:STATUS" in received

        own_cluster.until("the board responds", has_responded)
    assert re.search("K32_STATUS:state=(starting|no control plane is set)", received.decode())


def test_a_new_board_joins_by_one_command_and_then_another_cluster(
    own_cluster: SimCluster, cable: tuple[str, str]
) -> None:
    theirs, ours = cable
    own_cluster.control_plane("control", "--plain", "127.0.0.1:0")
    board = new_board(own_cluster, theirs)
    build_command = str(BIN / "kube32-build")

    def status() -> dict[str, str]:
        return json.loads(own_cluster.run(build_command, "monitor", "STATUS", "--json", "--port", ours))[
            "STATUS"
        ]

    own_cluster.until("the board has started", lambda: status()["state"] != "starting")
    assert status()["state"].startswith("no control plane is set")
    printed = own_cluster.cli("node", "add", "tiny")
    said = own_cluster.run(build_command, "provision", "-", "--port", ours, stdin=printed)
    assert said == "tiny: ready\n"
    own_cluster.kubectl("wait", "--for=condition=Ready", "node/tiny")
    # The same board with a name and a way of its own: now with TLS.
    config = yaml.safe_load((own_cluster.folder / "control" / "worker.kubeconfig").read_text())
    place = config["clusters"][0]["cluster"]
    authority = ssl.PEM_cert_to_DER_cert(b64decode(place["certificate-authority-data"]).decode())
    token = f"{hashlib.sha256(authority).hexdigest()}.{config['users'][0]['user']['token']}"
    invitation = f"kube32-sim join {place['server']} --token {token}"
    foreign = invitation.replace(token[:64], "0" * 64)
    refused = subprocess.run(
        [build_command, "provision", "-", "--port", ours], input=foreign, capture_output=True, text=True
    )
    assert refused.returncode == 6 and status()["reason"] == "wrong-cluster"
    said = own_cluster.run(
        build_command, "provision", "-", "--name", "safe", "--port", ours, stdin=invitation
    )
    assert said == "safe: ready\n"
    assert (status()["tls"], status()["reason"]) == ("on", "ready")
    own_cluster.kubectl("wait", "--for=condition=Ready", "node/safe")
    assert token.partition(".")[2] not in board.log
    # What is secret lies among the board's settings, and nowhere else.
    given = [part.encode() for part in (*printed.split()[-1].split("."), token.partition(".")[2])]
    kept = {
        path.relative_to(board.folder).as_posix()
        for path in board.folder.rglob("*")
        if path.is_file() and any(secret in path.read_bytes() for secret in given)
    }
    assert kept == {"settings/token"}
    report = own_cluster.folder / "report.json"
    own_cluster.run(build_command, "report", "--port", ours, str(report))
    told = json.loads(report.read_text())
    assert told["board"]["STATUS"]["version"] == f"v{__version__}"
    assert {"there, seconds", "back, seconds", "last answer at home"} <= set(told["move"]), told["move"]
    for secret in (token, place["server"], "safe", "127.0.0.1"):
        assert secret not in report.read_text()
    assert told["move"]["last answer at home"].startswith('{"count":7,') and "incomplete" not in told
    own_cluster.until("the test pod is gone", lambda: not own_cluster.get("pods")["items"])
    # Under its earlier name, and without a cluster.
    script = str(ROOT / "scripts" / "board-report")
    own_cluster.run(sys.executable, script, "--port", ours, "--context", "safe-house", str(report))
    told = json.loads(report.read_text())
    assert told["incomplete"] and told["board"]["HEAP"] and "safe" not in report.read_text()
