"""A cluster of the latest release is upgraded as docs/guide/flashing.md describes, and one of 0.2.0 from its storage.

releases/be556544-site.tar.xz has a folder for each control plane, in which the tools and firmware of 0.2.0 did what
`set_up` does. Then came a SIGTERM for both nodes. Never regenerate it. test_released_nodes.py covers their OTA upload.
"""

import json
import signal
from contextlib import closing

import pytest
import wasmtime

from tests.conftest import BIN, SimCluster, node_program, own_port
from tests.e2e.durability.stored import unpack
from tests.e2e.support.desk import CORE, DEVICES, Desk
from tests.e2e.support.large_modules import large
from tests.e2e.support.world import World
from tests.support.releases import latest
from tests.wat import serves

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(3600)]

# Name: pin, settings, the command before the upgrade, and the state after a restart.
SWITCHES = {
    "kept-on": (3, {"restore": "true"}, "on", True),
    "kept-off": (4, {"restore": "true", "initial": "true"}, "off", False),
    "plain": (5, {}, "on", False),
}
COUNTER = large(1000)
LATCH_PIN = 6
# A request turns the pin on and saves that. The response is the number of requests since the start.
LATCH = f"""(module
  (import "env" "esp32_gpio_set_mode" (func $mode (param i32 i32) (result i32)))
  (import "env" "esp32_gpio_write" (func $drive (param i32 i32) (result i32)))
  (import "env" "k32_gpio_save" (func $save (param i32 i32) (result i32)))
  (import "env" "k32_gpio_load" (func $load (param i32) (result i32)))
  {serves(room=0x400)}
  (func (export "k32_init") (result i32)
    (drop (call $drive (i32.const {LATCH_PIN}) (i32.eq (call $load (i32.const {LATCH_PIN})) (i32.const 1))))
    (call $mode (i32.const {LATCH_PIN}) (i32.const 1)))
  (func (export "k32_handle") (param i32 i32)
    (drop (call $drive (i32.const {LATCH_PIN}) (i32.const 1)))
    (drop (call $save (i32.const {LATCH_PIN}) (i32.const 1)))
    (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0)) (i32.const 1)))
    (call $status (i32.const 200))
    (drop (call $write (i32.const 0) (i32.const 1)))))"""


class Site:
    """A control plane and the board `card`. `counts` has the number of requests that each counting pod has served."""

    def __init__(self, cluster, old):
        self.cluster, self.old, self.desk, self.world = cluster, old, Desk(cluster), World(cluster)
        self.listen = ("--listen", f"127.0.0.1:{own_port()}")
        self.counts = {}

    def old_cli(self, *arguments):
        return self.cluster.run(str(self.old.cli), *arguments)

    def start_control_plane(self, program):
        role = ["--control-plane", "--psram", "2Mi"] if program.name == "k32node" else []
        self.cluster.start("control", *role, *self.listen, "--no-ingress", program=program, keeps=True)

    def boot_card(self):
        """After an update, the release's program starts the new one from its slot."""
        program = self.old.k32node if self.old else node_program()
        options = ["--profile", "board", "--worker-flash", "--hardware", "cardputer-adv", "--no-ingress"]
        options += ["--pods", "8", "--memory", "128Ki", "--console", str(self.cluster.folder / "card.tty")]
        self.cluster.start("card", "--worker", *options, program=program, keeps=True)

    def provision_card(self):
        issued = json.loads(self.old_cli("node", "invite", "-o", "json"))
        settings = self.cluster.folder / "card/settings"
        settings.mkdir(parents=True)
        for name, value in {"name": "card", "api": issued["server"], "token": issued["token"]}.items():
            (settings / name).write_text(value)

    def populate(self):
        counter = self.cluster.folder / "counter.wasm"
        counter.write_bytes(COUNTER.wasm)
        for name, node in {"stays": "card", "migrates": "card", "central": "control"}.items():
            self.old_cli("deploy", str(counter), "--name", name, "--node", node, "--memory", "8Ki")
            self.counts[name] = 0
        self.cluster.kubectl("annotate", "pods", "stays", "central", "kube32.io/migration=Never")
        for name, (pin, config, command, _) in SWITCHES.items():
            self.desk.create(name, driver="switch", pins={"pin": pin}, config=config)
            self.old_cli("devices", "set", name, command)
        self.world.push("latch", bytes(wasmtime.wat2wasm(LATCH)))
        limits = {"memory": "4Ki", f"esp32.io/gpio-{LATCH_PIN}": "1"}
        container = {"name": "main", "image": "wasm://latch", "resources": {"limits": limits}}
        self.world.pod_of("latch", "latch", "card", spec={"containers": [container]})
        assert self.request("latch") == b"\1"

    def request(self, pod):
        def response():
            status, _, body = self.cluster.http("GET", f"{CORE}/pods/{pod}/proxy/")
            return status == 200 and body

        return self.cluster.until(f"{pod} responds", response)

    def check(self, *, restarted):
        """`restarted`: whether the drivers have restarted since the commands in SWITCHES."""
        for pod in self.counts:
            self.counts[pod] += 1
            assert self.request(pod) == COUNTER.response(self.counts[pod]), pod
        for name, (pin, _, command, after_restart) in SWITCHES.items():
            is_on = after_restart if restarted else command == "on"
            report = self.desk.wait(f"{CORE}/services/{name}/proxy/", lambda found: "readings" in found)
            assert (report["readings"]["on"], self.desk.level(pin)) == (is_on, is_on), name
            self.desk.has_health(name, "Healthy")
        self.world.ready("latch")
        assert self.desk.level(LATCH_PIN) == 1

    def roll_out(self, *nodes):
        return self.cluster.cli("firmware", "rollout", *nodes, "--to", str(node_program()))

    def upgrade_simulator(self):
        assert self.cluster.processes["control"].stop() == 0
        self.start_control_plane(BIN / "kube32-sim")

    def replace_drivers(self):
        self.desk.delete_pods("-A", "-l", "kube32.io/driver")
        for name in SWITCHES:
            self.desk.wait(f"{DEVICES}/{name}", lambda device: device["status"]["phase"] == "Running")


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_TRIAL_MS", "1500 120000")
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        yield Site(cluster, latest())


def set_up(site, control_plane):
    site.start_control_plane(control_plane)
    site.provision_card()
    site.boot_card()
    site.populate()
    site.check(restarted=False)


def finish(site):
    """A second rollout changes nothing, the new drivers read the old ones' saved state, also after a power cut."""
    assert "0 of " in site.roll_out()
    site.check(restarted=True)
    assert site.world.pod("stays")["spec"]["nodeName"] == "card"
    assert site.request("latch") == b"\1", "a pod that holds hardware restarts without state"
    assert "unschedulable" not in site.cluster.get("node", "card")["spec"]

    site.replace_drivers()
    site.check(restarted=True)
    site.cluster.cli("devices", "set", "plain", "on", "--for", "0.1s")  # only the new driver has a timer

    site.cluster.processes["card"].stop(signal.SIGKILL)
    site.boot_card()
    for pod in site.counts:  # the update of a control plane board migrates its pods to the worker
        if site.world.pod(pod)["spec"]["nodeName"] == "card":
            site.counts[pod] = 0
    site.check(restarted=True)
    assert "0 of " in site.roll_out()


@pytest.mark.parametrize("kind", ["simulator", "firmware"])
def test_the_storage_of_0_2_0_resumes(tmp_path, kind):
    counts = unpack("be556544-site", tmp_path, kind)["counts"]
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        site = Site(cluster, None)
        site.counts = counts
        site.start_control_plane(node_program() if kind == "firmware" else BIN / "kube32-sim")
        (tmp_path / "card/settings/api").write_text(f"https://{site.listen[1]}")  # each run has its own port
        site.boot_card()
        finish(site)


def test_with_a_board_as_control_plane(site):
    set_up(site, site.old.k32node)
    assert "kept-on" in site.cluster.cli("devices")
    said = site.roll_out()
    assert said.index("card: running") < said.index("control: running") and "2 of 2 nodes updated" in said
    finish(site)


def test_the_simulator_first(site):
    set_up(site, site.old.sim)
    site.upgrade_simulator()
    site.check(restarted=False)
    assert "1 of 1 nodes updated" in site.roll_out()
    assert site.world.pod("migrates")["spec"]["nodeName"] == "control"
    finish(site)


def test_the_simulator_last(site):
    set_up(site, site.old.sim)
    assert "1 of 1 nodes updated" in site.roll_out()
    site.check(restarted=True)
    site.upgrade_simulator()
    finish(site)
