"""Checks a snapshot against its module, before `restore` creates anything."""

from kube32.console.errors import UserError
from kube32.formats.k32s import Expectation, Reader, SnapshotRefused
from kube32.formats.wasm_module import ModuleRefused, parse_module
from kube32.operations.migration.saved_states import WIDEST_LIMITS, SavedState


def check_resumable(state: SavedState, module: bytes) -> None:
    """Raises UserError if the module cannot run, or the state does not fit it."""
    try:
        info = parse_module(module, WIDEST_LIMITS)
        expected = Expectation(
            image_sha256=bytes.fromhex(info.digest),
            memory_limit_bytes=state.header.memory_bytes,
            memory_maximum_pages=info.memory_maximum,
            memory_minimum_pages=info.memory_minimum,
            mutable_globals=info.mutable_globals,
            tables=list(info.tables),
            function_count=len(info.functions),
            restorable_functions=frozenset(range(len(info.functions))),
        )
        reader = Reader(limits=WIDEST_LIMITS, expect=expected, keep_memory=False)
        reader.feed(state.data)
        reader.finish()
    except (ModuleRefused, SnapshotRefused) as refused:
        raise UserError(f"{state.shown} cannot be restored: {refused}", 1) from None
