"""A board becomes a control plane over its console, and then runs unattended. k32node is the board."""

import json
import signal
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from kube32_build.device.console import opened
from kube32_build.device.ports import Port
from kube32_build.device.storing import with_checksum

from tests.conftest import BIN, SimCluster, own_port
from tests.e2e.support.cable import cable  # noqa: F401
from tests.e2e.support.ota_images import NEXT, NOW, image
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.builds import build


@dataclass
class Devkit:
    cluster: SimCluster
    ends: tuple[str, str]
    program: Path = field(default_factory=lambda: build("native", target="k32node") / "k32node")
    port: int = field(default_factory=own_port)

    def boot(self, address="127.0.0.1"):
        place = ("--node-ip", address, "--listen", f"{address}:{self.port}", "--no-ingress")
        self.process = self.cluster.start(
            "devkit", *place, "--console", self.ends[0], wait=False, keeps=True, program=self.program
        )
        self.cluster.control_plane_name = "user"  # only the kubeconfig from the console is used

    def usb(self, *words, **options):
        return self.cluster.run(str(BIN / "kube32-build"), *words, "--port", self.ends[1], **options)

    def ask(self, command):
        return json.loads(self.usb("monitor", command, "--json"))[command]

    def provision(self, *words, **options):
        return self.usb("provision", *words, "--wait", str(PATIENCE_S), **options)

    def power_cycle(self, address="127.0.0.1"):
        self.process.stop(signal.SIGKILL)
        self.boot(address)
        self.cluster.until("it serves", (self.process.folder / "ready.json").exists)

    def add_cardputer(self):
        *_, url, _, token = self.cluster.cli("node", "add", "tiny").split()
        assert url.startswith("http://devkit.local:")
        self.cluster.board("tiny", "--profile", "board", "--join", url, "--token", token, keeps=True)

    def deploy(self, node):
        self.cluster.cli("deploy", "examples/counter/counter.wasm", "--name", "counter", "--node", node)
        self.cluster.kubectl("wait", "--for=condition=Ready", "pod/counter", PATIENCE)

    def count(self):
        def answer():
            said = self.cluster.kubectl(
                "get", "--raw", "/api/v1/namespaces/default/pods/counter/proxy/", code=None
            )
            return said.startswith("{") and json.loads(said)["count"]

        return self.cluster.until("the pod answers", answer)


@pytest.fixture
def devkit(own_cluster, cable, monkeypatch):  # noqa: F811
    monkeypatch.setenv("KUBE32_MDNS", f"127.0.0.1:{own_port()}")
    monkeypatch.setenv("KUBE32_TRIAL_MS", f"500 {int(PATIENCE_S * 1000)}")
    monkeypatch.setenv("KUBE32_WIFI_PASSWORD", "")
    board = Devkit(own_cluster, cable)
    board.boot()
    said = board.provision("--control-plane", "--plain", str(own_port()))
    assert "devkit: ready" in said and "Switched kubectl to context kube32-devkit" in said
    return board


def test_the_cluster_survives_a_power_cut_and_a_new_address(devkit):
    cluster = devkit.cluster
    assert devkit.ask("STATUS")["role"] == "control-plane" and int(devkit.ask("STORE")["liveKeys"]) > 0
    invitation = cluster.cli("node", "invite")
    assert f"Boards reach it at https://devkit.local:{devkit.port}" in invitation
    _, _, url, _, token, *_ = invitation.split()
    cluster.start("laptop", "--worker", "--join", url, "--token", token)
    devkit.add_cardputer()
    devkit.deploy("devkit")
    for count, node in enumerate(("laptop", "tiny"), 1):
        assert devkit.count() == count
        cluster.cli("move", "counter", "--to", node)

    devkit.power_cycle("127.0.0.2")
    assert "other.local does not respond to mDNS" in cluster.cli("find", "other", code=1)
    assert f"is now at https://127.0.0.2:{devkit.port}" in cluster.cli("find")
    cluster.until("tiny is back", lambda: "tiny" in cluster.kubectl("get", "leases", "-A"))
    assert devkit.count() == 3

    cluster.kubeconfig.unlink()
    devkit.usb("kubeconfig")
    assert cluster.get("pod", "counter")["spec"]["nodeName"] == "tiny"


def test_a_role_change_needs_consent_and_deletes_the_old_role(devkit, tmp_path):
    cluster, folder = devkit.cluster, devkit.process.folder
    cluster.kubectl("create", "configmap", "mine")
    assert "Node devkit is Ready" in devkit.usb("setup", "--control-plane", "--wifi", "Home")
    assert cluster.get("configmap", "mine")
    former = tmp_path / "former"
    former.write_bytes(cluster.kubeconfig.read_bytes())

    other = cluster.control_plane("other").folder / "kubeconfig"
    invitation = cluster.cli("--kubeconfig", str(other), "node", "invite")
    assert "deletes its cluster" in devkit.provision("-", stdin=invitation, code=4)
    assert devkit.provision("-", "--change-role", stdin=invitation) == "devkit: ready\n"
    assert "this board is a worker" in devkit.usb("kubeconfig", code=4)
    secrets = [folder / "credentials.json", folder / "settings/token"]
    assert all(map(Path.exists, secrets))

    devkit.provision("--control-plane")
    assert not any(map(Path.exists, secrets))
    assert "NotFound" in cluster.kubectl("get", "configmap", "mine", code=1)
    assert "is not the control plane of" in cluster.cli("--kubeconfig", str(former), "find", code=1)


def test_a_rollout_updates_the_control_plane_last_and_a_bad_image_is_rolled_back(devkit, tmp_path):
    cluster = devkit.cluster
    devkit.add_cardputer()
    devkit.deploy("devkit")
    assert devkit.count() == 1
    bad = tmp_path / "bad"
    marks = f"K32_FIRMWARE:kind=native;version={NEXT};K32_IMAGE:board=native;components=control-plane;"
    bad.write_bytes(Path("/bin/false").read_bytes() + marks.encode())
    assert f"{NOW} is running again" in cluster.cli("firmware", "rollout", "devkit", "--to", str(bad), code=1)
    assert devkit.count() == 2

    cluster.kubectl("wait", "--for=condition=Ready", "node", "--all", PATIENCE)
    said = cluster.cli("firmware", "rollout", "--to", str(image(tmp_path, devkit.program.read_bytes())))
    assert said.index(f"tiny: {NEXT} is verified") < said.index("devkit: ") and "2 of 2 nodes updated" in said
    assert devkit.count() == 3
    assert not any(node["spec"].get("unschedulable") for node in cluster.get("nodes")["items"])


def test_a_damaged_setting_changes_nothing(devkit):
    settings = devkit.process.folder / "settings"
    before = {file.name: file.read_bytes() for file in settings.iterdir()}
    intact = with_checksum("NAME:kitchen")
    damaged = [intact[:at] + intact[at + 1 :] for at in range(len("SET:"), len(intact))]
    with opened(Port(devkit.ends[1])) as console:
        for command in (
            *damaged,
            "SET",
            "SET:",
            "ROLE:",
            with_checksum("ROLE:"),
            with_checksum("REBOOT:force"),
        ):
            assert console.ask(command, PATIENCE_S).refused, command
        assert {file.name: file.read_bytes() for file in settings.iterdir()} == before
        assert console.status(PATIENCE_S)["settings"] == "checked"
        assert console.ask(intact, PATIENCE_S).text == "SET:NAME"
    assert (settings / "name").read_text() == "kitchen"
