"""The command lines of the manuals of 0.3.0 and 0.4.0 that deploy or remove something. Never edit one."""

import shutil
import subprocess

from kube32.sdk.new import new_project
from tests import warm
from tests.conftest import BIN, ROOT
from tests.e2e.support.desk import DEVICES
from tests.e2e.support.projects import House
from tests.patience import PATIENCE_S
from tests.python.cluster import write

RULES = "rules: [{when: every 1h, then: heater toggle}]"
# The folder, the arguments with placeholders filled in, and part of the output.
LINES = [
    ("hello", "deploy", "deployment.apps/hello created"),
    (".", "deploy hello", "service/hello unchanged"),
    ("hello", "deploy --memory 64Ki", "deployment.apps/hello configured"),
    ("hello", "deploy --dry-run", "kind: Deployment"),
    ("hello", "deploy build/hello.wasm --name solo --port 30080", "service/solo created"),
    ("hello/build", "deploy hello.wasm --name hello", "deployment.apps/hello "),
    (".", "deploy examples/counter/counter.wasm --name counter", "pod/counter created"),
    (".", "deploy examples/counter/counter.wasm --name counter --node desk", "pod/counter created"),
    (".", "deploy examples/counter/counter.wasm --name counter --node lab", "pod/counter created"),
    (".", "deploy counter", "deployment.apps/counter created"),
    (".", "remove hello --yes", "deployment/hello deleted"),
    (".", "deploy attic", "device/air created"),
    (".", "deploy attic --prune --plan", "device/air unchanged"),
    (".", "deploy attic --prune", "device/air unchanged"),
    ("attic", "deploy --dry-run --node lab", "nodeName: lab"),
    ("attic", "deploy --node lab --plan", "device/air would be moved from desk to lab"),
    ("attic", "deploy --node lab", "device/air moved from desk to lab"),
    (".", "rules apply examples/thermostat/thermostat.yaml", "rules/thermostat created"),
    (".", "rules delete thermostat", "device/setpoint deleted"),
    (".", "rules apply rules.yaml", "rules/rules created"),
    (".", "rules delete rules.yaml", "rules/rules deleted"),
    (".", "rules apply /dev/stdin", "rules/stdin created: 1 rule"),
    (".", "rules delete stdin", "rules/stdin deleted"),
    (".", "deploy garden", "device/air configured"),
    (".", "remove attic --yes", "device/air kept for project garden"),
    (".", "remove garden --yes", "device/air deleted"),
]


def test_each_line_still_works(own_cluster, tmp_path):
    own_cluster.control_plane("desk", "--hardware", "devkit")
    own_cluster.worker("lab", "--hardware", "devkit")
    home = tmp_path / "user"
    write(home, {"rules.yaml": RULES})
    (home / "examples").symlink_to(ROOT / "examples")
    new_project(home / "hello", "c")
    (home / "hello/build").mkdir()
    shutil.copy(ROOT / "examples/counter/counter.wasm", home / "hello/build/hello.wasm")
    write(home / "counter", {"main.py": "from kube32 import route\nroute('/')(str)"})
    devices = "devices:\n  air: {driver: sht4x}\n"
    write(home / "garden", {"devices.yaml": devices})
    write(
        home / "attic",
        {"devices.yaml": f"node: desk\n{devices}  heater: {{driver: switch, pins: {{pin: 4}}}}"},
    )
    for folder, line, expected in LINES:
        command, where = [str(BIN / "kube32-cli"), *line.split()], home / folder
        if "/dev/stdin" in line:  # a real pipe, which can be read only once
            done = subprocess.run(
                command, env=own_cluster.environment, input=RULES, capture_output=True, text=True
            )
        else:
            done = warm.run(command, own_cluster.environment, where, None, 2 * PATIENCE_S)
        assert done.returncode == 0 and expected in done.stdout, f"{line}\n{done.stdout}{done.stderr}"
        if expected in ("pod/counter created", "service/solo created"):
            own_cluster.kubectl("delete", expected.split()[0])
    assert not House(own_cluster).items(DEVICES)
