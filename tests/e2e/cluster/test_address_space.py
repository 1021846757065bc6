"""kube32-sim names the limit when `ulimit -v` leaves no address space for a pod's memory."""

import subprocess

from tests.conftest import BIN, own_port
from tests.patience import PATIENCE_S


def test_a_low_limit_ends_the_start_with_one_sentence(tmp_path):
    command = [
        BIN / "kube32-sim",
        "--ephemeral",
        "--data-dir",
        tmp_path,
        "--listen",
        f"127.0.0.1:{own_port()}",
    ]
    limited = ["sh", "-c", 'ulimit -v 4000000; exec "$@"', "sh", *command]
    done = subprocess.run(limited, capture_output=True, text=True, timeout=PATIENCE_S)
    assert done.returncode == 2 and "Traceback" not in done.stderr, done.stderr
    assert done.stderr.endswith("each pod needs; run ulimit -v unlimited\n")
