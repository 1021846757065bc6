"""Adapters for the first release's `kube32.contract`."""

from kube32.contract.abi import Abi, AbiExport, AbiFunction
from kube32.formats import legacy


def init_export(self: AbiExport, name: str, kind: str, doc: str) -> None:
    """Exports had no parameters, and an optional i32 result."""
    AbiExport.__init__(self, name, ((), ()), kind, doc, ((), ("i32",)))


def init_function(
    self: AbiFunction, name: str, params: tuple[tuple[str, str], ...], result: str, doc: str
) -> None:
    """`params` are pairs of a name and a WebAssembly type, and `result` is such a type or "none"."""
    signature = tuple(kind for _, kind in params), () if result == "none" else (result,)
    AbiFunction.__init__(self, name, signature, "", "", params, False, False, False, doc)


def _result(function: AbiFunction) -> str:
    return function.signature[1][0] if function.signature[1] else "none"


def _request_exports(abi: Abi) -> tuple[str, ...]:
    return tuple(export.name for export in abi.exports.values() if export.kind == "request")


result = property(_result)
request_exports = property(_request_exports)
memory_export = property(lambda abi: "memory")
ann_call_timeout = property(lambda names: legacy.CALL_TIMEOUT)
ann_wasm = property(lambda names: legacy.WASM)
image_embedded = property(lambda names: legacy.EMBEDDED_IMAGE)
