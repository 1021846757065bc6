"""Both engines name the instruction that trapped, also where they have merged it with its neighbours."""

import pytest
from wasmtime import wat2wasm

from kube32.wasm import Trap
from tests.contract.differential.trap_bodies import BODIES
from tests.contract.firmware import plain, script, word
from tests.contract.pods import PAGE, Node


@pytest.fixture(scope="module")
def node():
    node = Node()
    yield node
    node.engine.close()


@pytest.mark.parametrize("name", BODIES)
def test_both_engines_name_the_instruction_that_trapped(name, node, tmp_path):
    body, opcode = BODIES[name]
    wasm = bytes(wat2wasm(f'(module (memory 1) (func (export "k32_tick") (param i32) {body}))'))
    path = tmp_path / "pod.wasm"
    path.write_bytes(wasm)
    lines = [f"module {word(path)} pod mapped memory={PAGE}", f"call k32_tick i32:{PAGE:08x}", "places"]
    on_board = plain(script(lines, tmp_path)[-1].removeprefix("places ")).decode()
    assert wasm[int(on_board.rpartition(" ")[2].rstrip(")"), 16)] == opcode
    pod = node.start(wasm, PAGE)
    with pytest.raises(Trap) as raised:
        pod.call("k32_tick", PAGE, timeout_ms=None)
    pod.close()
    assert [str(place) for place in raised.value.places] == [on_board]
