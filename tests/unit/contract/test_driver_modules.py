"""The built-in drivers' modules, without a node."""

import pytest
import wasmtime
from tests.e2e.durability.stored import RELEASES

from kube32.contract import LIMITS
from kube32.contract.devices import DRIVERS, UNLABELED_DIGESTS, driver_module
from kube32.formats import leb128
from kube32.formats.wasm_module import parse_module
from kube32.wasm.code import bodies, instructions, locals_of

CALL, CALL_INDIRECT, GLOBAL_GET, I32_CONST, I32_SUB = 0x10, 0x11, 0x23, 0x41, 0x6B
GLOBAL_SECTION, CODE_SECTION = 6, 10


@pytest.mark.parametrize("driver", DRIVERS)
def test_the_deepest_call_fits_the_stack_which_lies_below_the_data(driver):
    """Recursion would fail this test too. An overflow would wrap around and trap, without reaching the data."""
    wasm = driver_module(driver)
    info = parse_module(wasm, LIMITS)
    sections = {section.id: section for section in info.sections}
    code, frames, callees = sections[CODE_SECTION], {}, {}
    found = bodies(wasm, code.payload_offset, code.payload_offset + code.size)
    for index, (start, end) in enumerate(found, len(info.imports)):
        listed = list(instructions(wasm, locals_of(wasm, start)[1], end))
        frames[index], callees[index] = (
            0,
            [leb128.read(wasm, at + 1)[0] for op, at, _ in listed if op == CALL],
        )
        for number, (op, _, after) in enumerate(listed):
            assert op != CALL_INDIRECT
            if op == GLOBAL_GET:  # the stack pointer
                assert [each[0] for each in listed[number + 1 : number + 3]] == [I32_CONST, I32_SUB]
                frames[index] += leb128.read(wasm, after + 1)[0]

    def depth(index):
        return frames.get(index, 0) + max(map(depth, callees.get(index, ())), default=0)

    position = sections[GLOBAL_SECTION].payload_offset
    assert wasm[position : position + 4] == bytes([1, 0x7F, 1, I32_CONST])  # one mutable i32
    stack_top = leb128.read(wasm, position + 4)[0]
    assert 0 < max(map(depth, frames)) < stack_top <= min(segment.offset for segment in info.data_segments)


def pin_calls_of_start(driver, variables, saved):
    store, calls = wasmtime.Store(), []
    module = wasmtime.Module(store.engine, driver_module(driver))

    def host_function(name, function_type):
        def call(caller, *arguments):
            if name == "k32_env_get":
                key, length, out, _ = arguments
                value = variables.get(caller["memory"].read(caller, key, key + length).decode(), "").encode()
                if value:
                    caller["memory"].write(caller, value, out)
                return len(value) or -1
            if "gpio" in name:
                calls.append((name, *arguments))
            return saved if name == "k32_gpio_load" else 0

        return wasmtime.Func(store, function_type, call, access_caller=True)

    instance = wasmtime.Instance(store, module, [host_function(i.name, i.type) for i in module.imports])
    assert instance.exports(store)["k32_init"](store) == 0
    return calls


@pytest.mark.parametrize(
    ("initial", "active", "saved", "level"),
    [
        ("off", "high", 1, 1),
        ("on", "high", 0, 0),
        ("off", "low", 1, 0),
        ("on", "low", 0, 1),
        ("on", "high", -2, 1),
    ],
)
def test_a_switch_drives_only_the_restored_level(initial, active, saved, level):
    variables = {"PIN_PIN": "4", "CONFIG_RESTORE": "true", "CONFIG_INITIAL": initial, "CONFIG_ACTIVE": active}
    calls = pin_calls_of_start("switch", variables, saved)
    assert calls == [("k32_gpio_load", 4), ("esp32_gpio_write", 4, level), ("esp32_gpio_set_mode", 4, 1)]


@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a", "fd5d9d42"])
def test_the_drivers_of_a_release_without_the_label_are_known(commit):
    """Otherwise an upgraded cluster would keep them."""
    lines = (RELEASES / f"{commit}-drivers.sha256").read_text().splitlines()
    assert lines
    for digest, name in map(str.split, lines):
        assert digest.startswith(UNLABELED_DIGESTS), name
