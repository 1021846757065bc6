"""Helm 4 and k9s with their defaults, against both control planes with a devkit's profile, and the smallest profile."""

import os
import pty
import re
import select
import subprocess
import termios
from functools import partial

import pytest
from kube32_build.rigs.kubernetes import program

from tests.conftest import ROOT, SimCluster
from tests.e2e.support.world import World
from tests.patience import PATIENCE

HOOK = """\
apiVersion: batch/v1
kind: Job
metadata:
  name: hook
  annotations:
    helm.sh/hook: pre-install,post-upgrade,pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: hook, image: busybox}]
"""
# k9s keeps a watch for each kind that it has shown. The values are text that only the view shows.
VIEWS = {
    "nodes": "control-plane",
    "namespaces": "kube-node-lease",
    "deployments": "UP-TO-DATE",
    "services": "ClusterIP",
    "configmaps": "sample-settings",
    "secrets": "sample-login",
    "jobs": "COMPLETIONS",
    "daemonsets": "DESIRED",
    "ingresses": "HOSTS",
    "modules": "busybox",
    "events": "Scheduled",
}


@pytest.fixture
def options():
    return "--profile", "board-psram"


@pytest.fixture
def devkit(own_cluster: SimCluster, options, monkeypatch):
    for name in [name for name in os.environ if name.startswith(("XDG_", "HELM_", "K9S_"))]:
        monkeypatch.delenv(name)
    own_cluster.control_plane("control", *options, "--enable-flash", "--no-ingress")
    for name, example in (("nginx", "echo"), ("busybox", "hello")):
        World(own_cluster).push(name, (ROOT / "examples" / example / f"{example}.wasm").read_bytes())
    return own_cluster


@pytest.fixture
def helm(devkit):
    return partial(devkit.run, program("helm"), f"--kubeconfig={devkit.kubeconfig}")


@pytest.fixture
def chart(helm, tmp_path):
    helm("create", str(tmp_path / "web"))
    (tmp_path / "web/templates/hook.yaml").write_text(HOOK)
    return tmp_path / "web"


@pytest.mark.simulator_only("the firmware needs PSRAM")
@pytest.mark.parametrize(
    "options", [("--profile", "board", "--memory", "1Mi")]
)  # for the hook beside the pod
def test_the_smallest_profile_serves_helms_hooks_and_the_events_that_k9s_reads(devkit, helm, chart):
    assert "STATUS: deployed" in helm("install", "web", str(chart), PATIENCE)
    assert "uninstalled" in helm("uninstall", "web", PATIENCE)
    devkit.until("there are Events", lambda: devkit.get("events.events.k8s.io")["items"])


@pytest.mark.both_control_planes
def test_helm_installs_upgrades_rolls_back_and_uninstalls_its_sample_chart_with_hooks(devkit, helm, chart):
    def available():
        return devkit.get("deployment", "web")["status"]["availableReplicas"]

    assert "STATUS: deployed" in helm("install", "web", str(chart), "--wait", PATIENCE)
    assert "path: /x" in devkit.kubectl("get", "--raw", "/api/v1/namespaces/default/services/web:80/proxy/x")
    helm("upgrade", "web", str(chart), "--set=replicaCount=2", "--wait", PATIENCE)
    assert available() == 2
    helm("rollback", "web", "--wait", PATIENCE)
    assert available() == 1
    assert "Succeeded" in helm("test", "web", PATIENCE)
    assert "uninstalled" in helm("uninstall", "web", PATIENCE)
    assert devkit.kubectl("get", "deployments,jobs,secrets,services", "-o", "name") == "service/kubernetes\n"


@pytest.mark.both_control_planes
def test_k9s_shows_twelve_kinds(devkit, tmp_path):
    devkit.kubectl("create", "deployment", "sample", "--image=nginx")
    devkit.kubectl("create", "configmap", "sample-settings")
    devkit.kubectl("create", "secret", "generic", "sample-login")
    config, log = tmp_path / "k9s", tmp_path / "k9s.log"
    config.mkdir()
    (config / "config.yaml").write_text("k9s: {skipLatestRevCheck: true}\n")  # it would ask GitHub
    command = [program("k9s"), f"--kubeconfig={devkit.kubeconfig}", f"--logFile={log}"]
    terminal, device = pty.openpty()
    termios.tcsetwinsize(device, (50, 200))
    environment = {**devkit.environment, "TERM": "xterm", "K9S_CONFIG_DIR": str(config), "USER": "test"}
    k9s = subprocess.Popen(
        ["setsid", "--ctty", *command], stdin=device, stdout=device, stderr=device, env=environment
    )

    def shows(text):
        # A resize redraws the whole screen; otherwise only the changed characters are sent.
        termios.tcsetwinsize(device, (101 - termios.tcgetwinsize(device)[0], 200))
        screen = b""
        while select.select([terminal], [], [], 0.3)[0]:
            screen += os.read(terminal, 65536)
        assert k9s.poll() is None and b"command not found" not in screen, log.read_text()
        return text.encode() in re.sub(rb"\x1b(\[[0-9;?]*[A-Za-z]|\(B)", b"", screen)

    try:
        devkit.until("k9s shows the pod", lambda: shows("Running"))
        for view, text in VIEWS.items():
            os.write(terminal, f":{view}\r".encode())
            devkit.until(f"k9s shows {view}", lambda text=text: shows(text))
    finally:
        k9s.kill()
        k9s.wait()
        os.close(terminal)
        os.close(device)
    assert not re.search("too many|Failed to watch", log.read_text(), re.IGNORECASE)
