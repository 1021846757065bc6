"""A node calls a pod that watches a Device only when the report changes or the driver stops, in real time."""

import base64
import json
import struct
from collections import namedtuple

import pytest
import wasmtime

from kube32.contract import NAMES
from kube32.model.rule_sets import LABEL
from tests.conftest import SimCluster
from tests.e2e.support.desk import CORE, DEVICES, Desk

pytestmark = pytest.mark.both_control_planes
# It is always idle, and responds with its counts of ticks and events, and the serial of the Device `away`.
WATCHER = """(module (import "env" "k32_idle_until" (func $until (param i32)))
  (import "env" "k32_time_ms" (func $now (result i64)))
  (import "env" "k32_pod_serial" (func $serial (param i32 i32) (result i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory (export "memory") 1) (data (i32.const 16) "device/away")
  (func $idle (call $until (i32.add (i32.wrap_i64 (call $now)) (i32.const 3600000))))
  (func $count (param i32) (result i32)
    (i32.store (local.get 0) (i32.add (i32.load (local.get 0)) (i32.const 1))) (call $idle) (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 64))
  (func (export "k32_tick") (param i32) (result i32) (call $count (i32.const 0)))
  (func (export "k32_event") (param i32 i32 i32 i32) (result i32) (call $count (i32.const 4)))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (i32.store (i32.const 8) (call $serial (i32.const 16) (i32.const 11)))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 0) (i32.const 12))) (call $idle) (i32.const 0)))"""
# A driver that never returns from its first tick after a POST.
HANGER = """(module (import "env" "k32_idle_until" (func $until (param i32)))
  (import "env" "esp32_delay_ms" (func $delay (param i32))) (memory (export "memory") 1)
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 64))
  (func (export "k32_tick") (param i32) (result i32)
    (if (i32.load (i32.const 0)) (then (loop (call $delay (i32.const 5000)) (br 0))))
    (call $until (i32.const 0)) (i32.const 0))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (if (i32.eq (i32.load8_u (i32.const 64)) (i32.const 80)) (then (i32.store (i32.const 0) (i32.const 1))))
    (i32.const 0)))"""
MANY_TOPICS = ",".join(f"device.d{number}" for number in range(65))
Seen = namedtuple("Seen", "ticks events serial")


@pytest.fixture(scope="module")
def desk(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("kept"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        yield Desk(cluster)
    finally:
        cluster.close()


def pod(name, annotations, device="away"):
    """The name of the Device must have four letters."""
    wasm = wasmtime.wat2wasm(WATCHER.replace("away", device))
    code = {NAMES.ann_wasm_base64: base64.b64encode(wasm).decode()}
    container = {"name": "c", "image": f"{NAMES.image_inline}watcher"}
    container["securityContext"] = {"capabilities": {"add": ["SERVICE_CALL"]}}
    spec = {"nodeName": "control", "containers": [container]}
    return {"metadata": {"name": name, "annotations": annotations | code}, "spec": spec}


def seen_by(desk, name):
    status, _, body = desk.cluster.http("GET", f"{CORE}/pods/{name}/proxy/")
    return Seen(*struct.unpack("<3i", body)) if status == 200 else Seen(0, 0, 0)


def test_a_watcher_hears_of_changes_and_a_subscriber_of_every_reading(desk):
    def seen():
        return seen_by(desk, "watcher")

    def await_repeats():
        def uptime_ms():
            return json.loads((heard() or ["{}"])[-1]).get("uptime_ms", 0)

        for _ in range(3):
            before = uptime_ms()
            desk.cluster.until("a further event", lambda before=before: uptime_ms() > before)

    def settled():
        """A busy machine can make a call look like a stall, which is a change."""
        await_repeats()
        before = seen()
        await_repeats()
        return before.serial and seen() == before and before

    def is_told_since(before):
        now = seen()
        return now.serial != before.serial and now.ticks + now.events > before.ticks + before.events

    heard = desk.listen("device.away")
    annotations = {NAMES.ann_topics: f"{MANY_TOPICS},device.away", NAMES.ann_rules_program: "AA=="}
    annotations[NAMES.ann_tick_interval] = "50ms"
    assert desk.send("POST", f"{CORE}/pods", pod("watcher", annotations))[0] == 201
    flag = {
        "metadata": {"name": "away"},
        "spec": {"driver": "flag", "nodeName": "control", "intervalMs": 100},
    }
    assert desk.send("POST", DEVICES, flag)[0] == 201
    desk.has_health("away", "Healthy")

    # The event of this command equals the previous one.
    before = desk.cluster.until("no call for repeated events", settled)
    assert desk.send("POST", f"{CORE}/services/away/proxy/", {"action": "set", "on": False})[0] == 200
    desk.cluster.until("a call for a command", lambda: is_told_since(before))

    # This command has no event.
    before = desk.cluster.until("no call after the command", settled)
    assert desk.send("POST", f"{CORE}/services/away/proxy/", {"action": "release", "rule": "a"})[0] == 200
    desk.cluster.until("a call for a command without an event", lambda: is_told_since(before))

    # A guard changes the report in a tick, but not the event.
    before = desk.cluster.until("no call after the release", settled)
    summary = {"metadata": {"name": "rules", "labels": {LABEL: "rules"}}, "data": {"guards": "away.on"}}
    assert desk.send("POST", f"{CORE}/configmaps", summary)[0] == 201
    desk.cluster.until("a call for the missing verdict", lambda: is_told_since(before))
    assert desk.send("GET", f"{CORE}/services/away/proxy/")[1]["reason"] == "no_verdict"

    before = desk.cluster.until("no call after the guard", settled)
    assert desk.send("DELETE", f"{DEVICES}/away")[0] in (200, 202)
    desk.cluster.until("a call for the driver's stop", lambda: is_told_since(before) and not seen().serial)


def test_the_report_of_a_driver_that_hangs_is_not_kept(desk, control_plane_kind):
    module = desk.cluster.folder / "driver-number.wasm"
    module.write_bytes(wasmtime.wat2wasm(HANGER))
    desk.cluster.cli("push", str(module))
    assert (
        desk.send("POST", f"{CORE}/pods", pod("guard", {NAMES.ann_topics: "device.hung"}, "hung"))[0] == 201
    )
    spec = {"driver": "number", "nodeName": "control", "intervalMs": 100, "memory": "64Ki"}
    assert desk.send("POST", DEVICES, {"metadata": {"name": "hung"}, "spec": spec})[0] == 201
    desk.wait(f"{DEVICES}/hung", lambda device: device["status"]["phase"] == "Running")
    # The simulator keeps only the reports of its own drivers.
    is_kept = control_plane_kind == "firmware"
    desk.cluster.until("the watcher's tick", lambda: seen_by(desk, "guard").ticks)
    desk.cluster.until("the serial", lambda: bool(seen_by(desk, "guard").serial) == is_kept)
    desk.send("POST", f"{CORE}/pods/hung-driver/proxy/", {})
    desk.cluster.until("no serial", lambda: not seen_by(desk, "guard").serial)
    desk.cluster.until("an event", lambda: bool(seen_by(desk, "guard").events) == is_kept)
    assert desk.send("DELETE", f"{DEVICES}/hung")[0] in (200, 202)
    desk.send("DELETE", f"{CORE}/pods/hung-driver?gracePeriodSeconds=0")


def test_only_rules_may_exceed_the_limit_of_topics(desk):
    topics = {NAMES.ann_topics: MANY_TOPICS}
    path = f"{CORE}/pods?dryRun=All"
    assert desk.send("POST", path, pod("other", topics))[0] == 422
    assert desk.send("POST", path, pod("rules", topics | {NAMES.ann_rules_program: "AA=="}))[0] == 201
