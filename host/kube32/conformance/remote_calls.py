"""A module that calls one host function for each request.

The body is HEAD (the function's index and seven arguments), then the memory from BUFFER to its end. The response is
the same, with the result in place of the index.
"""

import struct

from kube32.contract import ABI

MODULE = "remote-calls"
MEMORY, BUFFER = 4096, 3072
HEAD = struct.Struct("<8i")
# A new function that works on no node would only keep the module off the nodes of the previous release.
_USABLE = [f for f in ABI.functions.values() if not (f.since and ABI.unavailable(f.name))]
FUNCTIONS = [*(f.name for f in _USABLE if f.group in ("device", "devices")), "k32_env_get"]


def source() -> str:
    """The module as WAT."""
    head, imports, cases = BUFFER - HEAD.size, "", ""
    for index, name in enumerate(FUNCTIONS):
        count = len(ABI.functions[name].params)
        imports += f'(import "env" "{name}" (func ${name} (param{" i32" * count}) (result i32)))\n'
        arguments = " ".join(f"(i32.load (i32.const {head + 4 + 4 * i}))" for i in range(count))
        cases += (
            f"(if (i32.eq (local.get 0) (i32.const {index})) (then (return (call ${name} {arguments}))))\n"
        )
    at, size = f"(i32.const {head})", f"(i32.const {MEMORY - head})"
    return f"""(module {imports}
      (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
      (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
      (memory 1)
      (func $dispatch (param i32) (result i32) {cases} unreachable)
      (func (export "k32_alloc") (param i32) (result i32) (i32.const 16))
      (func (export "k32_handle") (param i32 i32)
        (memory.copy {at} (i32.sub (i32.add (local.get 0) (local.get 1)) {size}) {size})
        (i32.store {at} (call $dispatch (i32.load {at})))
        (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
        (drop (call $write {at} {size}))))"""
