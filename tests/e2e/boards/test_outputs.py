"""A switch's pin follows the last command, and MQTT follows the pin. Each control plane gets the other kind of node."""

import asyncio
import http.client
import json
import signal
import socket
from contextlib import ExitStack, closing, contextmanager, suppress

import pytest
import wasmtime
import yaml

from kube32.conformance.broker import USERNAME, Broker, find_mosquitto
from kube32.contract import ABI, NAMES
from tests.conftest import BIN, ROOT, SimCluster, node_program, own_port
from tests.e2e.support.asker import CALL_GRANT
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.desk import CORE, DEVICES, Desk
from tests.e2e.support.link import Link
from tests.e2e.support.redirect import Redirect
from tests.patience import PATIENCE_S
from tests.support.waiting import until

pytestmark = pytest.mark.both_control_planes
PIN = 4
ON, OFF = b'{"action":"set","on":true}', b'{"action":"set","on":false}'
BASE = "kube32/lab/default"


def wat_text(data):
    return '"' + "".join(f"\\{byte:02x}" for byte in data) + '"'


# POST turns the Device `near` on, and gives up after 2 s. GET turns it off. It responds with the call's result.
CALLER = f"""(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_http_call" (func $call (param {"i32 " * 12}) (result i32)))
  (memory 1 1)
  (data (i32.const 16) "POSThttp://near/") (data (i32.const 64) {wat_text(ON + b" " + OFF)})
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param $at i32) (param i32) (result i32) (local $on i32)
    (local.set $on (i32.eq (i32.load8_u (local.get $at)) (i32.const 80)))
    (i32.store (i32.const 0) (call $call (i32.const 16) (i32.const 4) (i32.const 20) (i32.const 12)
      (i32.const 0) (i32.const 0) (select (i32.const 64) (i32.const 91) (local.get $on)) (i32.const 27)
      (i32.const 2048) (i32.const 512) (i32.const 8) (select (i32.const 2000) (i32.const 60000) (local.get $on))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (i32.const 0) (i32.const 4))))"""
# A driver without events. Each POST changes its reading from 1.0 to nan, or back.
METER = f"""(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 1 1)
  (data (i32.const 0) {wat_text(b'{"ok":true,"readings":{"w":1.0}}{"ok":true,"readings":{"w":nan}}')})
  (global $report (mut i32) (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param $at i32) (param i32) (result i32)
    (if (i32.eq (i32.load8_u (local.get $at)) (i32.const 80))
      (then (global.set $report (i32.xor (global.get $report) (i32.const 32)))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (global.get $report) (i32.const 32))))"""


class House(Desk):
    """The switch `far` is on the worker `card`. It reaches the API server through the link `to_api`.

    The control plane is started within `preload.used()`.
    """

    def __init__(self, cluster, cleanup, preload, *control_options):
        super().__init__(cluster)
        port, self.ingress = own_port(), {"control": own_port(), "card": own_port()}
        self._options = ("--listen", f"127.0.0.1:{port}", *self._ingress_option("control"), *control_options)
        self.preload = preload
        self.start_control()
        self.to_api = cleanup.enter_context(closing(Link(port)))
        config = yaml.safe_load(cluster.kubeconfig.with_name("worker.kubeconfig").read_text())
        config["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{self.to_api.port}"
        (linked := cluster.folder / "linked.kubeconfig").write_text(json.dumps(config))
        program = BIN / "kube32-sim" if cluster.control_plane_kind == "firmware" else node_program()
        options = ("--kubeconfig", str(linked), "--hardware", "devkit", *self._ingress_option("card"))
        cluster.start("card", "--worker", *options, program=program)
        endpoint = self.send("GET", "/api/v1/nodes/card")[1]["status"]["daemonEndpoints"]["kubeletEndpoint"]
        self.kubelet_port = endpoint["Port"]
        self.reads(self.create("far", driver="switch", pins={"pin": PIN}), on=False)

    def _ingress_option(self, node):
        return "--ingress", f"127.0.0.1:{self.ingress[node]}"

    def start_control(self):
        with self.preload.used():
            self.cluster.start("control", *self._options, keeps=True)

    def push(self, name, wat):
        (file := self.cluster.folder / f"{name}.wasm").write_bytes(wasmtime.wat2wasm(wat))
        self.cluster.cli("push", str(file))

    def pin(self, node="card"):
        pins = self.send("GET", f"/api/v1/nodes/{node}/proxy/hardware")[1]["pins"]
        return next(pin["level"] for pin in pins if pin["pin"] == PIN)

    @contextmanager
    def post(self, path, body, ingress="", headers=None):
        """Sends a request to the API server, or to a node's Ingress. Leaving the context abandons it."""
        host, port, token, context = self.cluster.access
        if ingress:
            connection = http.client.HTTPConnection("127.0.0.1", self.ingress[ingress], timeout=PATIENCE_S)
        else:
            connection = http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)
        with closing(connection):
            connection.request("POST", path, body, headers or {"Authorization": f"Bearer {token}"})
            yield connection

    def status_of(self, path, body, ingress=""):
        with self.post(path, body, ingress) as connection:
            response = connection.getresponse()
            response.read()
            return response.status


@pytest.fixture(scope="module")
def house(tmp_path_factory, control_plane_kind):
    """The switch `near` is on the control plane's node, which reaches the worker through the link `to_kubelet`."""
    with ExitStack() as cleanup:
        cluster = SimCluster(tmp_path_factory.mktemp("outputs"), control_plane_kind=control_plane_kind)
        links = cleanup.enter_context(ExitStack())
        cleanup.callback(cluster.close)
        house = House(cluster, links, Redirect(cluster.folder), "--hardware", "devkit")
        house.to_kubelet = links.enter_context(closing(Link(house.kubelet_port)))
        house.preload.set(house.kubelet_port, house.to_kubelet.port)
        cluster.processes["control"].stop()  # so that it keeps no direct connection
        house.start_control()
        house.reads(f"{CORE}/services/far/proxy/", on=False)
        near = {"driver": "switch", "nodeName": "control", "pins": {"pin": PIN}}
        house.send("POST", DEVICES, {"metadata": {"name": "near"}, "spec": near})
        house.reads(f"{CORE}/services/near/proxy/", on=False)
        paths = [
            {
                "path": f"/{n}",
                "pathType": "Prefix",
                "backend": {"service": {"name": n, "port": {"number": 80}}},
            }
            for n in ("near", "far")
        ]
        ingress = {"metadata": {"name": "switches"}, "spec": {"rules": [{"http": {"paths": paths}}]}}
        assert (
            house.send("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", ingress)[0] == 201
        )
        yield house


@pytest.fixture
async def mqtt(house, tmp_path):
    """A client of the broker that the control plane is connected to."""
    if find_mosquitto() is None:
        pytest.skip("mosquitto is not installed; run make deps")
    broker = Broker(tmp_path)
    await broker.start()
    try:
        options = (
            "-u",
            USERNAME,
            "--password-stdin",
            "--cluster",
            "lab",
            "--discovery-prefix",
            "ha_1/discovery",
        )
        house.cluster.cli("mqtt", "connect", broker.url, *options, stdin=broker.password)
        async with broker.client() as client:
            await until(lambda: client.latest.get(f"{BASE}/far/availability") == "online")
            await until(lambda: any(topic.endswith("far_on/config") for topic in client.latest))
            yield client
    finally:
        house.send("DELETE", "/api/v1/namespaces/kube-system/secrets/kube32-mqtt")
        await broker.stop()


@pytest.mark.parametrize(
    ("path", "ingress", "node"),
    [
        (f"{CORE}/pods/far-driver/proxy/", "", "card"),
        (f"{CORE}/services/far/proxy/", "", "card"),
        ("/far", "control", "card"),
        ("/near", "card", "control"),
    ],
    ids=("pod", "service", "ingress-of-control-plane", "ingress-of-worker"),
)
def test_an_abandoned_request_does_not_run_after_a_later_one(house, path, ingress, node):
    link = house.to_kubelet if node == "card" else house.to_api
    house.cluster.until("the switch is on", lambda: house.status_of(path, ON, ingress) == 200)
    assert house.pin(node) == 1
    link.hold_next()
    with house.post(path, ON, ingress):
        assert link.has_held.wait(PATIENCE_S)
    link.await_reset()
    assert house.status_of(path, OFF, ingress) == 200
    link.release()
    assert house.pin(node) == 0


def test_a_request_that_a_node_has_abandoned_does_not_run_although_it_was_forwarded(house):
    """The API server does not notice the abandonment, except by the node's next generation."""

    def as_node(generation):
        return {"Authorization": f"Bearer {token}", NAMES.header_generation: str(generation)}

    token = json.loads(next((house.cluster.folder / "card").rglob("credentials.json")).read_text())["token"]
    path = f"{CORE}/pods/far-driver/proxy/"
    house.cluster.until("the switch is on", lambda: house.status_of(path, ON) == 200)
    with house.post(path, OFF, headers=as_node(0)) as connection:
        generation = int(connection.getresponse().headers[NAMES.header_generation])
    assert house.pin() == 1
    house.to_kubelet.hold_next()
    with house.post(path, ON, headers=as_node(generation)):
        assert house.to_kubelet.has_held.wait(PATIENCE_S)
        with house.post(path, OFF, headers=as_node(generation + 1)) as connection:
            assert connection.getresponse().status == 200
        house.to_kubelet.release()
        assert house.pin() == 0


def test_a_pipelined_request_does_not_cancel_the_one_before(house):
    request = b"GET /far HTTP/1.1\r\nHost: house\r\n%s\r\n"
    house.cluster.until("the Ingress works", lambda: house.status_of("/far", OFF, "control") == 200)
    with socket.create_connection(("127.0.0.1", house.ingress["control"]), PATIENCE_S) as client:
        house.to_kubelet.cut()
        client.sendall(request % b"")
        assert house.status_of("/near", OFF, "control") == 200  # the first request has been read meanwhile
        client.sendall(request % b"Connection: close\r\n")
        assert house.status_of("/near", OFF, "control") == 200
        house.to_kubelet.mend()
        assert b"".join(iter(lambda: client.recv(4096), b"")).count(b"HTTP/1.1 200") == 2


def test_a_service_call_that_timed_out_does_not_run_after_a_later_one(house):
    def call(method):
        body = house.cluster.http(method, f"{CORE}/pods/caller/proxy/")[2]
        return int.from_bytes(body, "little", signed=True)

    house.push("caller", CALLER)
    container = {"name": "main", "image": "wasm://caller", "securityContext": CALL_GRANT}
    pod = {"metadata": {"name": "caller"}, "spec": {"nodeName": "card", "containers": [container]}}
    assert house.send("POST", f"{CORE}/pods", pod)[0] == 201
    house.cluster.until("the switch is on", lambda: call("POST") == 200 and house.pin("control") == 1)
    house.to_api.hold_next()
    assert call("POST") in (ABI.errors["K32_ERR_TIMEOUT"], 200)  # a Lease renewal may be held instead
    assert call("GET") == 200
    house.to_api.release()
    assert house.pin("control") == 0


async def test_a_dropped_mqtt_command_does_not_run_after_a_later_one(house, mqtt):
    await mqtt.publish(f"{BASE}/far/set", "on")
    await until(lambda: house.pin() == 1)
    house.to_kubelet.hold_next()
    await mqtt.publish(f"{BASE}/far/set", "on")
    await mqtt.publish(f"{BASE}/far/set", "off")
    assert await asyncio.to_thread(house.to_kubelet.has_held.wait, PATIENCE_S)
    await until(lambda: house.pin() == 0)
    house.to_kubelet.release()
    assert house.pin() == 0


async def test_mqtt_follows_the_pin_without_events_and_shows_an_unreachable_driver(house, mqtt):
    def shown():
        return json.loads(mqtt.latest[f"{BASE}/far/state"])["readings"]["on"]

    await until(lambda: shown() == house.pin())
    before = shown()
    house.to_api.hold_next()  # the event
    assert house.status_of(f"{CORE}/pods/far-driver/proxy/", b'{"action":"toggle"}') == 200
    await until(lambda: shown() != before)
    assert shown() == house.pin()
    house.to_api.release()

    house.preload.set(house.kubelet_port, own_port())
    house.to_kubelet.reset()
    await until(lambda: mqtt.latest[f"{BASE}/far/availability"] == "offline")
    house.preload.set(house.kubelet_port, house.to_kubelet.port)
    await until(lambda: mqtt.latest[f"{BASE}/far/availability"] == "online")


async def test_the_cluster_status_is_published_again(mqtt):
    status = "kube32/lab/status"
    for topic, payload in ((status, "offline"), (status, ""), ("homeassistant/status", "online")):
        await until(lambda: mqtt.latest.get(status) == "online")
        await mqtt.flush()
        mqtt.latest.clear()
        await mqtt.publish(topic, payload, retain=topic == status)
        await until(lambda: mqtt.latest.get(status) == "online" and f"{BASE}/far/state" in mqtt.latest)
    assert any(topic.startswith("ha_1/discovery/switch/") for topic in mqtt.latest)


async def test_a_driver_with_an_invalid_report_is_unavailable_and_unhealthy(house, mqtt):
    house.push("meter", METER)
    meter = house.create("meter", driver="meter", image="wasm://meter")
    for availability, health in (("online", "Healthy"), ("offline", "Unhealthy"), ("online", "Healthy")):
        await until(lambda wanted=availability: mqtt.latest.get(f"{BASE}/meter/availability") == wanted)
        assert ("not a JSON object" in house.has_health("meter", health).get("message", "")) == (
            health == "Unhealthy"
        )
        assert house.status_of(meter, b"") == 200
    house.send("DELETE", f"{DEVICES}/meter")


def test_a_log_is_read_although_the_kubelet_connection_is_stale(house):
    for path in (f"{CORE}/pods/far-driver/log", "/api/v1/nodes/card/proxy/healthz"):
        assert house.cluster.http("GET", path)[0] == 200
        house.to_kubelet.forget(resets=True)
        assert house.cluster.http("GET", path)[0] == 200


def test_a_worker_of_a_loopback_cluster_listens_only_on_its_address(house):
    with pytest.raises(ConnectionRefusedError), socket.create_connection(("127.0.0.2", house.kubelet_port)):
        pass


def test_a_request_from_before_a_restart_does_not_run_after_a_later_one(house):
    path = f"{CORE}/pods/far-driver/proxy/"
    house.cluster.until("the switch is on", lambda: house.status_of(path, ON) == 200)
    house.to_kubelet.hold_next()
    with house.post(path, ON):
        assert house.to_kubelet.has_held.wait(PATIENCE_S)
        house.cluster.processes["control"].stop(signal.SIGKILL)
    house.start_control()
    house.cluster.until("the switch is off", lambda: house.status_of(path, OFF) == 200)
    house.to_kubelet.release()
    assert house.pin() == 0


def test_an_outage_replaces_no_pod_that_holds_hardware(own_cluster, tmp_path):
    def uids():
        pods = house.send("GET", f"{CORE}/pods")[1]["items"]
        return {p["metadata"]["name"].split("-")[0]: p["metadata"]["uid"] for p in pods}

    def is_plain_pod_replaced():
        with suppress(OSError):  # a jump also expires idle connections
            # Until the node is lost, a large step would count as a pause of the control plane.
            is_lost = NAMES.taint_unreachable in str(house.send("GET", "/api/v1/nodes/card")[1]["spec"])
            clocks.advance(100 if is_lost else 1)
            return uids().get("plain") != before["plain"]

    clocks = make_clocks(tmp_path, "control")
    own_cluster.long_leases = False
    with ExitStack() as links:
        house = House(own_cluster, links, clocks)
        own_cluster.cli("push", str(ROOT / "examples/counter/counter.wasm"))
        # Without hardware, a pod is evicted even if it fits no other node. That shows that the time has passed.
        on_card = {"kubernetes.io/hostname": "card"}
        for name, limits, selector in (("app", {"esp32.io/gpio-5": "1"}, {}), ("plain", {}, on_card)):
            container = {"name": "main", "image": "wasm://counter", "resources": {"limits": limits}}
            template = {
                "metadata": {"labels": {"app": name}},
                "spec": {"nodeSelector": selector, "containers": [container]},
            }
            spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
            deployment = {"metadata": {"name": name}, "spec": spec}
            assert house.send("POST", "/apis/apps/v1/namespaces/default/deployments", deployment)[0] == 201
        house.wait(
            f"{CORE}/pods", lambda pods: [p["status"]["phase"] for p in pods["items"]] == ["Running"] * 3
        )
        assert house.status_of(f"{CORE}/pods/far-driver/proxy/", ON) == 200
        before = uids()

        house.to_api.cut()
        own_cluster.until("the pod without hardware is evicted", is_plain_pod_replaced)
        house.to_api.mend()
        house.wait("/api/v1/nodes/card", lambda node: NAMES.taint_unreachable not in str(node["spec"]))
        house.wait("/api/v1/nodes/card/proxy/pods", lambda pods: before["plain"] not in str(pods or before))
        house.has_health("far", "Healthy")
        assert house.pin() == 1
        assert {name: uid for name, uid in uids().items() if name != "plain"} == {
            name: before[name] for name in ("far", "app")
        }
        own_cluster.close()
