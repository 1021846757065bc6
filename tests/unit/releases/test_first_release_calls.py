"""Calls the names of the first release's `__all__` lists that have moved or changed, with that release's arguments.

This file also passes on the sources of a57265f, so keep today's API out of it.
"""

import threading
from contextlib import closing

import pytest
import wasmtime

from kube32.contract import ABI, LIMITS, NAMES, AbiExport, AbiFunction
from kube32.formats.k32l import Geometry
from kube32.formats.k32s import HeldEvent, encode
from kube32.store import AlreadyExists, Journal, StorageFull, Store
from kube32.store.flash import FileFlash
from kube32.store.journal import open_log
from kube32.wasm import (
    ChannelHub,
    ChannelTable,
    Engine,
    FileTable,
    HostServices,
    HttpCall,
    Instance,
    PodClock,
)
from kube32.wasm.abi import callback

pytestmark = pytest.mark.filterwarnings("ignore:.*kube32.* is deprecated; use :DeprecationWarning")

# Responds with its request count, the path and the query, and forwards each event's payload to the channel "out".
POD = """(module
  (import "env" "k32_req_path" (func $path (param i32 i32) (result i32)))
  (import "env" "k32_req_query" (func $query (param i32 i32) (result i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_event_payload" (func $payload (param i32 i32) (result i32)))
  (import "env" "kube32_channel_open" (func $open (param i32 i32) (result i32)))
  (import "env" "kube32_channel_send" (func $send (param i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 0) "0out")
  (func (export "k32_handle")
    (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0)) (i32.const 1)))
    (drop (call $write (i32.const 0) (i32.const 1)))
    (drop (call $write (i32.const 16) (call $path (i32.const 16) (i32.const 64))))
    (drop (call $write (i32.const 16) (call $query (i32.const 16) (i32.const 64)))))
  (func (export "k32_event") (result i32)
    (call $send (call $open (i32.const 1) (i32.const 3)) (i32.const 16) (call $payload (i32.const 16) (i32.const 64)))))
"""


@pytest.fixture
def module(tmp_path):
    with closing(Engine(LIMITS, tmp_path)) as engine:
        yield engine.load(bytes(wasmtime.wat2wasm(POD)))


def services(channels):
    return HostServices(
        print, PodClock(), lambda: 0, {}, channels, FileTable(LIMITS), lambda topic, payload: 0
    )


def test_a_pod_serves_requests_and_is_restored(module):
    hub = ChannelHub(LIMITS)
    with closing(Instance(module, LIMITS, None, services(hub.attach("default", "a")))) as pod:
        request = HttpCall("GET", "/a", "b=c", [("Host", "x")], b"body")
        assert pod.call("k32_handle", timeout_ms=None, request=request) is None
        assert (request.response_body, request.headers, request.body) == (b"1/ab=c", [("Host", "x")], b"body")
        pod.services.clock.freeze()
        saved, first_id = bytes(encode(pod.capture(0, []))), pod.instance_id
    own = services(hub.attach("default", pod_key="a"))
    with closing(Instance.start(module, limits=LIMITS, memory_limit=None, services=own, restore=True)) as pod:
        reader = pod.restorer()
        reader.feed(saved)
        pod.apply(reader.finish())
        request = HttpCall(method="GET", path="/d")
        pod.call("k32_handle", timeout_ms=None, request=request)
        assert request.response_body == b"2/d" and pod.instance_id == pod.instance_id != first_id


def test_a_request_has_a_path_and_a_query():
    request = HttpCall("GET", "/a", query="b=c?")
    assert (request.path, request.query) == ("/a", "b=c?")
    request.path = "/d"
    assert request == HttpCall("GET", "/d", "b=c?")
    request.query = ""
    assert request == HttpCall("GET", "/d")


def test_a_pod_sends_an_event_to_every_other_table(module):
    hub = ChannelHub(LIMITS)
    sender, one, two = (hub.attach("default", key) for key in "abc")
    stranger = hub.attach("other", "a")
    assert [table.open("out") for table in (one, one, two, stranger)] == [1, 1, 1, 1]
    assert list(hub.others(sender)) == [one, two]
    with closing(Instance(module, LIMITS, None, services(sender))) as pod:
        assert pod.call("k32_event", timeout_ms=None, event=HeldEvent("news", b"hi")) == 2
        assert [table.peek(1) for table in (sender, one, two, stranger)] == [b"", b"hi", b"hi", b""]
        one.drop(1)
        assert (one.peek(1), two.peek(1), two.peek(2)) == (b"", b"hi", -9)
        hub.detach(two)
        assert one.send(1, b"back") == 1 and sender.peek(1) == b"back"
        replacement = hub.attach("default", "b")
        assert list(hub.others(sender)) == [replacement] and sender.send(1, b"lost") == 0
        assert (sender.close(1), sender.close(1), sender.open("out"), sender.peek(1)) == (0, -9, 1, b"")


def test_a_channel_table_is_constructed_directly():
    table = ChannelTable(ChannelHub(LIMITS), threading.Lock(), LIMITS, "default", "a")
    assert (table.namespace, table.pod_key) == ("default", "a")
    assert (table.open("x"), table.open("x"), table.send(1, b"hi"), table.peek(1)) == (1, 1, 0, b"")


def test_a_callback_writes_its_result():
    slots = [41, 0, 0, 0]
    assert callback(lambda value: value + 1, 1, gives=True, on_fault=print)(None, None, slots, 1) == 0
    assert slots[0] == 42


def test_the_records_of_the_abi():
    function = AbiFunction("f", (("a", "i32"), ("b", "i64")), "none", "Does it.")
    assert (function.signature, function.result, function.doc) == ((("i32", "i64"), ()), "none", "Does it.")
    assert AbiFunction(name="g", params=(), result="i64", doc="").result == "i64"
    export = AbiExport("k32_tick", "request", doc="Ticks.")
    assert (export.name, export.kind, export.doc) == ("k32_tick", "request", "Ticks.")
    assert ABI.memory_export == "memory" and ABI.functions["k32_log"].result == "none"
    assert {"k32_handle", "k32_tick", "k32_event"} <= set(ABI.request_exports)


def test_the_names_of_legacy_pods():
    assert (NAMES.ann_wasm, NAMES.ann_call_timeout) == ("kube32.io/wasm", "kube32.io/call-timeout")
    assert NAMES.image_embedded == "wasm://embedded"


def test_the_store_writes_conditionally():
    store = Store(LIMITS)
    entry = store.put_extended("/a", {"metadata": {"name": "a"}}, expected_version=0)
    with pytest.raises(AlreadyExists):
        store.put_extended("/a", {"metadata": {"name": "a"}}, expected_version=0, agent=True)
    assert (
        store.put_extended("/a", {"metadata": {}}, expected_version=entry.revision).revision > entry.revision
    )


def test_only_an_existing_object_that_is_leaving_may_use_the_journals_reserve(tmp_path):
    limits = LIMITS.replace(
        journal_live_bytes=8192, journal_update_reserve_bytes=8192, store_value_bytes=16384
    )
    entry = Store(limits).put("/a", {"metadata": {"name": "a"}})
    with closing(FileFlash.open(tmp_path / "journal.img", Geometry(64))) as flash:
        journal = Journal(open_log(flash, limits), limits)
        journal.check("/a", 12_000, entry, agent=False, leaving=True)
        for old, leaving in ((entry, False), (None, True)):
            with pytest.raises(StorageFull):
                journal.check("/a", 12_000, old, agent=False, leaving=leaving)


async def test_a_container_gets_its_environment():
    from kube32.kubelet.config import ConfigError, ConfigSource, Keys, environment, expand

    source = ConfigSource(None, "default", {("ConfigMap", "a"): Keys({"ROOM": b"attic"}, fixed=True)})
    container = {"envFrom": [{"configMapRef": {"name": "a"}}], "env": [{"name": "AT", "value": "in $(ROOM)"}]}
    found = await environment({"metadata": {"name": "p"}}, container, source, None)
    assert found == {"HOSTNAME": "p", "ROOM": "attic", "AT": "in attic"}
    assert expand("$$(A) $(A)", {"A": "1"}) == "$(A) 1"
    with pytest.raises(ConfigError, match="DOOR"):
        await source.key("ConfigMap", {"name": "a", "key": "DOOR"})
