"""A node's memory for pods has an end: what does not fit any more does not grow, start or go on (as on a board)."""

import threading

import pytest
import wasmtime
from tests.unit.wasm.conftest import Lab, freeze

from kube32.formats.k32s import SnapshotRefused
from kube32.wasm import Heap, Instance, NoMemory

PAGE = 65536
GROWS = """(module (memory 1)
  (data $dropped "abc")
  (table 2 funcref) (elem (i32.const 0) $size)
  (func $size (result i32) (memory.size))
  (func (export "k32_init") (result i32) (call_indirect (result i32) (i32.const 0)))
  (func (export "k32_tick") (param i32) (result i32) (memory.grow (i32.const 1)))
  (func (export "k32_handle") (param i32 i32) (result i32) (memory.grow (i32.const 3))))"""


def pod(lab: Lab, heap: Heap, wat: str = GROWS, **options: object) -> Instance:
    return lab.start(wat, services=lab.services(heap=heap), **options)  # type: ignore[arg-type]


def grow(instance: Instance) -> int | None:
    return instance.call("k32_tick", 0, timeout_ms=None)


def pages(instance: Instance) -> int | None:
    return instance.call("k32_init", timeout_ms=None)


def module_bytes(wat: str = GROWS) -> int:
    return len(wasmtime.wat2wasm(wat))


def test_growth_ends_with_the_nodes_memory_and_goes_on_when_another_pod_has_left(lab: Lab) -> None:
    heap = Heap(5 * PAGE + module_bytes())
    first, second = pod(lab, heap), pod(lab, heap)
    assert heap.used == 2 * PAGE + module_bytes()  # the module is there once
    assert [grow(first), grow(second), grow(first), grow(second)] == [1, 1, 2, -1]
    assert (pages(first), pages(second), first.memory_bytes) == (3, 2, 3 * PAGE)
    assert first.call("k32_handle", 0, 0, timeout_ms=None) == -1
    lab.pods.remove(first)
    first.close()
    assert second.call("k32_handle", 0, 0, timeout_ms=None) == 2 and grow(second) == -1
    assert heap.used == 5 * PAGE + module_bytes()


def test_what_does_not_fit_does_not_start_and_takes_nothing(lab: Lab) -> None:
    heap, wat = Heap(2 * PAGE), '(module (memory 3) (func (export "k32_tick") (param i32)))'
    needed = 3 * PAGE + module_bytes(wat)
    with pytest.raises(
        NoMemory, match=f"has {2 * PAGE} bytes of memory left .* cannot allocate {needed} for"
    ):
        pod(lab, heap, wat)
    assert heap.used == 0
    small = pod(lab, heap, memory_limit=1000)
    assert heap.used == 1000 + module_bytes() and grow(small) == -1


def test_a_start_function_may_not_grow_past_it_either(lab: Lab) -> None:
    wat = """(module (memory 1) (global $before (mut i32) (i32.const 0)) (start $grow)
      (func $grow (global.set $before (memory.grow (i32.const 5))))
      (func (export "k32_init") (result i32) (global.get $before)))"""
    assert pages(pod(lab, Heap(4 * PAGE), wat)) == -1


def test_a_state_waits_for_memory_and_is_not_refused(lab: Lab) -> None:
    origin = pod(lab, Heap())
    assert [grow(origin), grow(origin)] == [1, 2]
    data = freeze(origin)
    heap = Heap(2 * PAGE + module_bytes())
    copy = pod(lab, heap, restore=True)
    with pytest.raises(NoMemory) as raised:
        copy.restorer().feed(data)
    assert not isinstance(raised.value, SnapshotRefused) and "cannot allocate 131072 for" in str(raised.value)
    lab.pods.remove(copy)
    copy.close()
    assert heap.used == 0


def test_pods_that_grow_at_the_same_time_never_have_more_than_there_is(lab: Lab) -> None:
    heap = Heap(40 * PAGE + module_bytes())
    pods = [pod(lab, heap) for _ in range(8)]

    def grow_on(instance: Instance) -> None:
        while grow(instance) != -1:
            pass

    threads = [threading.Thread(target=grow_on, args=(instance,)) for instance in pods]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert sum(instance.memory_bytes for instance in pods) == 40 * PAGE
