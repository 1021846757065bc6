"""Outputs end with their container, and UART input is not lost silently, on both kinds of simulated board."""

import struct
from contextlib import closing

import pytest
import wasmtime

from kube32.conformance.remote_calls import BUFFER, FUNCTIONS, HEAD, MEMORY, source
from tests.e2e.support.devkit import Devkit

pytestmark = pytest.mark.parametrize("node", ["firmware", "simulator"])
PODS = "/api/v1/namespaces/default/pods"
OUTPUT = 1
BUSY = -16
# Outputs PWM on GPIO 2, and ends when GPIO 1 is high.
PULSE = """(module
  (import "env" "k32_pwm_set" (func $pwm (param i32 i32 i32) (result i32)))
  (import "env" "esp32_gpio_read" (func $read (param i32) (result i32)))
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (memory 1)
  (func (export "app_main") (result i32)
    (if (call $pwm (i32.const 2) (i32.const 50) (i32.const 100)) (then unreachable))
    (loop (call $delay (i32.const 10)) (br_if 0 (i32.eqz (call $read (i32.const 1)))))
    i32.const 0))"""
# Reads one edge of GPIO 0 in each tick.
EDGES = """(module
  (import "env" "k32_edges_watch" (func $watch (param i32 i32 i32) (result i32)))
  (import "env" "k32_edges_read" (func $read (param i32 i32 i32) (result i32)))
  (import "env" "k32_log" (func $log (param i32 i32)))
  (memory 1)
  (data (i32.const 16) "tick")
  (func (export "k32_init") (result i32) (call $watch (i32.const 0) (i32.const 3) (i32.const 4)))
  (func (export "k32_tick") (param i32) (result i32)
    (drop (call $read (i32.const 0) (i32.const 12) (i32.const 0)))
    (call $log (i32.const 16) (i32.const 4))
    i32.const 0))"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with closing(Devkit(tmp_path_factory.mktemp("pins"))) as found:
        found.boot()
        found.board("firmware", "--hardware", "devkit")
        found.worker("simulator", "--hardware", "devkit")
        found.world.push("calls", bytes(wasmtime.wat2wasm(source())))
        found.world.push("pulse", bytes(wasmtime.wat2wasm(PULSE)))
        found.world.push("edges", bytes(wasmtime.wat2wasm(EDGES)))
        yield found


class Bench:
    """One pod whose first container makes a host call for each request."""

    def __init__(self, cluster, node):
        self.cluster, self.world, self.node = cluster, cluster.world, node
        self.hardware = f"/api/v1/nodes/{node}/proxy/hardware"

    def start(self, resources, annotations=None, *sidecars):
        limits = {f"esp32.io/{name}": "1" for name in resources}
        containers = [
            {"name": image, "image": image, "resources": {"limits": limits}} for image in ("calls", *sidecars)
        ]
        spec = {"nodeName": self.node, "restartPolicy": "OnFailure", "containers": containers}
        self.world.json(
            "POST", PODS, {"metadata": {"name": "p", "annotations": annotations or {}}, "spec": spec}
        )
        self.world.ready("p")

    def send(self, index, *arguments):
        body = HEAD.pack(index, *[*arguments, *[0] * 7][:7]) + bytes(MEMORY - BUFFER)
        return self.cluster.http("POST", f"{PODS}/p/proxy/", body)

    def call(self, function, *arguments):
        status, _, body = self.send(FUNCTIONS.index(function), *arguments)
        assert status == 200, body
        return struct.unpack_from("<i", body)[0]

    def drive(self):
        assert self.call("esp32_gpio_write", 1, 1) == self.call("esp32_gpio_set_mode", 1, OUTPUT) == 0

    def crash(self):
        assert self.send(len(FUNCTIONS))[0] == 500
        self.cluster.until("a restart", lambda: self.containers()["calls"]["restartCount"] == 1)

    def containers(self):
        return {row["name"]: row for row in self.world.pod("p")["status"]["containerStatuses"]}

    def pins(self):
        """The modes of GPIO 1 and 2, which the pod must still hold."""
        pins = [pin for pin in self.world.json("GET", self.hardware)["pins"] if pin["pin"] in (1, 2)]
        assert [pin["owners"] for pin in pins] == [["default/p"]] * 2
        return [pin["mode"] for pin in pins]


@pytest.fixture
def bench(cluster, node):
    yield Bench(cluster, node)
    cluster.world.json("DELETE", PODS)
    cluster.until("no pods", lambda: not cluster.world.json("GET", PODS)["items"])


@pytest.mark.parametrize(
    ("hold", "after"), [({}, ["input", "input"]), ({"kube32.io/hold-outputs": "true"}, ["output", "pwm"])]
)
def test_outputs_stop_with_a_crashed_container_unless_the_pod_holds_them(bench, hold, after):
    bench.start(["gpio-1", "gpio-2"], hold)
    bench.drive()
    assert bench.call("k32_pwm_set", 2, 50, 4915) == 0
    assert bench.pins() == ["output", "pwm"]
    bench.crash()
    assert bench.pins() == after


def test_a_container_that_ends_resets_only_its_own_outputs(bench):
    bench.start(["gpio-1", "gpio-2"], {}, "pulse")
    bench.cluster.until("the PWM", lambda: bench.pins() == ["input", "pwm"])
    bench.drive()
    bench.cluster.until("its end", lambda: "terminated" in bench.containers()["pulse"]["state"])
    assert bench.pins() == ["output", "input"]


def test_eight_pwm_outputs_share_four_timers(bench):
    pins, ninth = (1, 2, 4, 5, 6, 7, 15, 16), 17
    bench.start([f"gpio-{pin}" for pin in (*pins, ninth)])
    wanted = {}
    earlier_warnings = bench.world.json("GET", bench.hardware)["warnings"]  # other tests share the board

    def set_pwm(pin, hz, result=0):
        assert bench.call("k32_pwm_set", pin, hz, 1000 + pin) == result
        if result == 0:
            wanted[pin] = (hz, 1000 + pin)
        state = bench.world.json("GET", bench.hardware)
        assert {row["pin"]: (row["hz"], row["duty"]) for row in state["pins"] if "hz" in row} == wanted
        # The firmware's model warns if a timer changes under another output.
        assert state["warnings"] == earlier_warnings

    for pin in pins:
        set_pwm(pin, 1000)
    set_pwm(ninth, 1000, BUSY)
    for pin, hz in ((1, 50), (2, 200), (4, 25000), (5, 50)):
        set_pwm(pin, hz)
    set_pwm(1, 60, BUSY)  # it shares its timer, and no other is free
    set_pwm(2, 300)  # it has its timer to itself
    set_pwm(2, 50)
    set_pwm(6, 400)
    for pin in pins[4:]:
        assert bench.call("esp32_gpio_write", pin, 0) == 0
        del wanted[pin]
    for hz in (10, 20, 30, 40, 40, 40, 40, 40, 11, 12, 13, 14):  # four outputs can have any frequencies
        pins = (*pins[1:4], pins[0])
        set_pwm(pins[0], hz)


def test_a_write_ends_pwm(bench):
    bench.start(["gpio-1", "gpio-2"])
    for level in (1, 0):
        assert bench.call("k32_pwm_set", 1, 50, 4915) == bench.call("esp32_gpio_write", 1, level) == 0
        assert (bench.pins()[0], bench.call("esp32_gpio_read", 1)) == ("output", level)


@pytest.mark.parametrize(("settings", "size"), [("baud=9600", 1024), ("buffer=1500", 1500)])
def test_a_uart_buffers_its_input_and_logs_an_overflow(bench, settings, size):
    def received(count):
        assert bench.cluster.http("PUT", f"{bench.hardware}/uart/1", bytes(count))[0] == 200
        return sum(bench.call("esp32_uart_read", 1, BUFFER, 1000) for _ in range(2))

    def log():
        return bench.cluster.http("GET", f"{PODS}/p/log")[2].decode()

    bench.start(["uart-1"], {"kube32.io/uart-1": settings})
    assert (received(size), log()) == (size, "")
    assert received(size + 1) == size
    assert log().count(f"UART 1 overflowed its receive buffer of {size} bytes") == 1


def strip_of(bench):
    return bytes.fromhex(
        bench.world.json("GET", bench.hardware).get("strips", {}).get("1", {}).get("colors", "")
    )


def light_strip(bench):
    assert bench.call("k32_strip_write", 1, 16, 300, 0) == 300  # the text of the request
    assert any(strip_of(bench))


def test_a_crash_turns_a_strip_off_and_ends_spi_and_edges(bench):
    bench.start(["gpio-1", "gpio-2", "gpio-input-0", "strip", "spi", "edges"])
    light_strip(bench)
    assert bench.call("k32_spi_open", 2, -1, -1, 1000, 2) == bench.call("k32_edges_watch", 0, 3, 0) == 0
    assert bench.cluster.http("PUT", f"{bench.hardware}/pulses/0", b"low 1 1 2")[0] == 200
    bench.crash()
    bench.cluster.until("darkness", lambda: strip_of(bench) == bytes(300) and bench.pins() == ["input"] * 2)
    bench.world.ready("p")
    assert bench.call("k32_edges_read", BUFFER, 12, 0) == 0


def test_an_edge_brings_the_tick_forward_and_an_overflow_is_logged(bench):
    def log():
        return bench.cluster.http("GET", f"{PODS}/p/log?container=edges")[2].decode()

    bench.start(["gpio-input-0", "edges"], {"kube32.io/tick-interval": "3600s"}, "edges")
    bench.cluster.until("the first tick", lambda: "tick" in log())
    assert bench.cluster.http("PUT", f"{bench.hardware}/pulses/0", b"low 500 1 2")[0] == 200
    bench.cluster.until("the report", lambda: "edges were lost because the queue of 4 was full" in log())
