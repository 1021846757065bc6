"""A pod whose tick is always due still gets its requests and events."""

import base64
import json

import pytest
import wasmtime

from kube32.contract import NAMES
from tests.e2e.support.desk import CORE
from tests.patience import PATIENCE

# Each tick lasts longer than the interval. It responds with its number of events.
SLOW = """(module
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 16) "0")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_tick") (param i32) (result i32) (call $delay (i32.const 120)) (i32.const 0))
  (func (export "k32_event") (param i32 i32 i32 i32) (result i32)
    (i32.store8 (i32.const 16) (i32.add (i32.load8_u (i32.const 16)) (i32.const 1))) (i32.const 0))
  (func (export "k32_handle") (param i32 i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 16) (i32.const 1)))))"""


@pytest.mark.both_control_planes
def test_a_slow_tick_starves_neither_requests_nor_events(own_cluster):
    own_cluster.control_plane()
    annotations = {
        NAMES.ann_wasm_base64: base64.b64encode(wasmtime.wat2wasm(SLOW)).decode(),
        NAMES.ann_tick_interval: "100ms",
        NAMES.ann_topics: "news",
    }
    spec = {"containers": [{"name": "c", "image": "wasm://inline/slow"}]}
    pod = {"metadata": {"name": "slow", "annotations": annotations}, "spec": spec}
    status, _, answer = own_cluster.http("POST", f"{CORE}/pods", json.dumps(pod).encode())
    assert status == 201, answer
    own_cluster.kubectl("wait", "--for=condition=Ready", "pod/slow", PATIENCE)

    def events():
        return own_cluster.http("GET", f"{CORE}/pods/slow/proxy/")[2]

    assert events() == b"0"
    assert own_cluster.http("POST", "/apis/kube32.io/v1/namespaces/default/topics/news", b"x")[0] < 300
    own_cluster.until("the pod has the event", lambda: events() == b"1")
