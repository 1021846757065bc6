"""Counting a pod's operations: what is recorded, and that the pod behaves as it does without counters."""

import pytest
import wasmtime
from tests.unit.wasm.conftest import freeze

from kube32.contract import LIMITS
from kube32.formats.k32s import HeldEvent
from kube32.wasm import Engine, HttpCall, Trap
from kube32.wasm.costs import records, weights
from kube32.wasm.costs.counters import Counters
from kube32.wasm.costs.instance import CountedInstance

# A tick divides as often as the first word of memory says.
DIVIDES = """(module (memory 1) (global $ticks (mut i32) (i32.const 0))
  (func $divide (result f64) (f64.div (f64.const 1) (f64.const 3)))
  (func $repeat (param $left i32)
    (br_if 0 (i32.eqz (local.get $left)))
    (loop (drop (call $divide)) (br_if 0 (local.tee $left (i32.sub (local.get $left) (i32.const 1))))))
  (func $recurse (param $depth i32)
    (if (i32.eqz (local.get $depth)) (then (call $repeat (i32.load (i32.const 0))) return))
    (call $recurse (i32.sub (local.get $depth) (i32.const 1))))
  (func (export "k32_tick") (param i32)
    (global.set $ticks (i32.add (global.get $ticks) (i32.const 1)))
    (call $recurse (i32.const 3)))
  (func (export "k32_alloc") (param i32) (result i32) (i32.add (i32.const 4) (i32.const 4)))
  (func (export "k32_event") (param i32 i32 i32 i32) (call $repeat (i32.const 1)))
  (func (export "k32_handle") (param i32 i32) (result i32) (call $repeat (i32.const 10)) (i32.const 0)))"""
DIVISION = weights.units_of(is_native=True)[0xA3]


@pytest.fixture
def file(tmp_path):
    (tmp_path / "costs").touch()
    return tmp_path / "costs"


@pytest.fixture
def start(lab, file):
    def counted(wat, *, is_profile=True, is_native=True, restore=False, memory_limit=None, engine=lab.engine):
        module = engine.load(bytes(wasmtime.wat2wasm(wat))).with_counters(Counters(is_native, is_profile))
        pod = CountedInstance.start(
            module, limits=LIMITS, memory_limit=memory_limit, services=lab.services(), restore=restore
        )
        pod.record_as("app", records.Settings(str(file), "devkit", is_native, is_profile), is_driver=False)
        lab.pods.append(pod)
        return pod

    return counted


def recorded(file):
    return records.read(file, 0)[0]


def tick(pod, divisions):
    pod._memory.view[:4] = divisions.to_bytes(4, "little")
    pod.tick()


@pytest.mark.parametrize("is_native", [True, False])
def test_a_call_costs_the_weights_of_the_operations_that_ran(start, file, is_native):
    wat = """(module (import "env" "k32_random" (func $random (result i32))) (memory 1)
      (func (export "k32_tick") (param i32)
        (if (i32.const 0) (then (drop (f64.sqrt (f64.const 2)))))
        (drop (call $random))
        (memory.fill (i32.const 0) (i32.const 7) (i32.const 1000))))"""
    start(wat, is_native=is_native).tick()
    units = weights.units_of(is_native=is_native)
    operations = units[0x04] + units[weights.HOST_CALL] + units[weights.PREFIXED + 11]
    assert recorded(file)[0].units == operations + 1000 * units[weights.BULK_BYTE]


def test_a_function_counts_with_its_callees_and_a_recursive_one_once(start, file):
    tick(start(DIVIDES), 1000)
    (record,) = recorded(file)
    shares = {name: (whole / record.units, own / record.units) for name, whole, own in record.functions}
    assert shares["k32_tick"][0] == 1
    assert 0.99 < shares["repeat"][0] < shares["recurse"][0] < 1
    assert shares["divide"][0] == shares["divide"][1] > 0.8
    assert sum(own for _, own in shares.values()) == pytest.approx(1)


def test_each_request_has_its_own_functions_and_no_query(start, file):
    pod = start(DIVIDES)
    tick(pod, 1000)
    for _ in range(40):
        pod.handle(HttpCall("GET", "/a\x1b\udc80?token=secret"))
    pod.event(HeldEvent("door", b""))
    _, *requests, event = recorded(file)
    assert len(requests) == 40 and all(each == requests[0] for each in requests)
    assert (requests[0].call, event.call) == ("GET /a??", "event door")
    assert {name for name, _, _ in requests[0].functions} == {"k32_alloc", "k32_handle", "repeat", "divide"}


def test_many_ticks_take_few_records_and_the_longest_is_among_them(start, file):
    pod = start(DIVIDES)
    for number in range(3000):
        tick(pod, 500 if number == 2990 else 1)
    found = recorded(file)
    assert len(found) < 150 and sum(record.count for record in found) > 2990
    longest = max(found, key=lambda record: record.units)
    assert longest.units > 500 * DIVISION and "divide" in [name for name, _, _ in longest.functions]


def test_without_a_profile_only_a_slow_call_is_recorded(start, file):
    pod = start(DIVIDES, is_profile=False)
    in_a_second = int(1 / weights.seconds(DIVISION))
    for divisions in (in_a_second // 2, in_a_second // 2, in_a_second, 1):
        tick(pod, divisions)
    (record,) = recorded(file)
    assert 1 < weights.seconds(record.blocking_units) < 1.2 and not record.functions


def test_an_entry_point_is_never_slow(start, file):
    wat = DIVIDES.replace('(export "k32_tick") (param i32)', '(export "_start")')
    pod = start(wat.replace("(i32.load (i32.const 0))", "(i32.const 1000000)"))
    pod.run()
    (record,) = recorded(file)
    assert weights.seconds(record.units) > 1 and not record.blocking_units


def test_a_copy_that_traps_costs_no_bytes(start, file):
    body = "(memory.copy (i32.const 0) (i32.const 0) (i32.const -1))"
    with pytest.raises(Trap, match="out of bounds"):
        start(f'(module (memory 1) (func (export "k32_tick") (param i32) {body}))', is_profile=False).tick()
    assert not recorded(file)


def test_snapshots_are_those_of_a_pod_without_counters(lab, start):
    pods = [lab.start(DIVIDES), start(DIVIDES)]
    for pod in pods:
        tick(pod, 5)
        pod.services.clock.freeze()
        pod.services.clock.set(7)
    snapshot = freeze(pods[0])
    assert freeze(pods[1]) == snapshot
    restored = start(DIVIDES, restore=True)
    reader = restored.restorer()
    reader.feed(snapshot)
    restored.services.clock.freeze()
    restored.apply(reader.finish())
    assert freeze(restored) == snapshot


@pytest.mark.parametrize("is_profile", [True, False])
@pytest.mark.parametrize(
    "fault",
    [
        "(drop (i32.div_u (i32.const 1) (local.get 0)))",
        "(if (i32.eqz (local.get 0)) (then unreachable))",
        "(i32.store (i32.const 0) (i32.add (i32.const 1) (i32.load offset=70000 (local.get 0))))",
        "(memory.fill (i32.const 0) (i32.const 0) (i32.const -1))",
    ],
)
def test_a_trap_has_the_same_places(lab, start, fault, is_profile):
    wat = f"""(module (memory 0 1)
      (func $inner (param i32) (block (br_if 0 (local.get 0)) (drop (memory.grow (i32.const 0)))) {fault})
      (func (export "k32_tick") (param i32) (loop (br_if 0 (i32.const 0))) (call $inner (i32.const 0))))"""
    found = []
    for pod in (lab.start(wat, memory_limit=1000), start(wat, is_profile=is_profile, memory_limit=1000)):
        with pytest.raises(Trap) as raised:
            pod.tick()
        found.append(raised.value.places)
    assert found[0] == found[1] and len(found[0]) == 2


def test_the_cache_keeps_each_way_of_counting_apart(start, file, tmp_path):
    for _ in range(2):
        engine = Engine(LIMITS, tmp_path / "compiled")
        engine.load(bytes(wasmtime.wat2wasm(DIVIDES))).compiled(False)
        for is_native in (True, False):
            tick(start(DIVIDES, is_native=is_native, engine=engine), 1)
        engine.close()
    native, bytecode, *again = [record.units for record in recorded(file)]
    assert native < bytecode and again == [native, bytecode]
    assert len(list((tmp_path / "compiled").iterdir())) == 3


def test_a_record_that_is_still_being_written_is_read_later(file):
    record = records.Record("app", "devkit", True, "tick", 1, 1)
    records.append(str(file), record)
    line = file.read_bytes()
    file.write_bytes(line + line[:9])
    assert records.read(file, 0) == ([record], len(line))
    assert records.read(file, len(line)) == ([], len(line))
