"""Small modules for the tests of the passes that rewrite the Python runtime."""

import wasmtime

from kube32.python.builder.binary import Module

STACK_TOP = 1024


def module_of(functions, table=""):
    """The functions can call $host, and throw $jump."""
    text = f"""(module
        (import "env" "host" (func $host (param i32)))
        (tag $jump (param i32))
        (memory (export "memory") 1)
        (global $sp (export "sp") (mut i32) (i32.const {STACK_TOP}))
        (table 4 funcref) (elem (i32.const 0) {table})
        {functions})"""
    return Module(bytes(wasmtime.wat2wasm(text)))


def index_of(module, name):
    return next(index for index, each in module.names.items() if each == name)


class Running:
    """`stacks` has the words of the C stack at each call of $host, and `told` the arguments."""

    def __init__(self, module):
        self.store, self.stacks, self.told = wasmtime.Store(), [], []
        host = wasmtime.Func(self.store, wasmtime.FuncType([wasmtime.ValType.i32()], []), self._host)
        compiled = wasmtime.Module(self.store.engine, module.encoded())
        self.exports = wasmtime.Instance(self.store, compiled, [host]).exports(self.store)

    def _host(self, argument):
        stack = self.exports["memory"].read(self.store, self.stack_pointer(), STACK_TOP)
        self.stacks.append(list(memoryview(stack).cast("I")))
        self.told.append(argument)

    def stack_pointer(self):
        return self.exports["sp"].value(self.store)

    def run(self, *arguments):
        return self.exports["run"](self.store, *arguments)
