"""Checks a snapshot against its module and the chosen node, before `restore` creates anything."""

from http import HTTPStatus

from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.saved_states import WIDEST_LIMITS, SavedState
from kube32.client.api import ApiError
from kube32.contract import text
from kube32.formats.k32s import Expectation, Reader, SnapshotRefused
from kube32.formats.legacy import runs_legacy_abi, with_legacy_events
from kube32.formats.wasm_module import ModuleRefused, parse_module


async def check_resumable(cluster: Cluster, state: SavedState, module: bytes, node: str) -> None:
    """Raises CliError if the module cannot run, the state does not fit it, or `node` lacks its ABI."""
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
        limits = with_legacy_events(WIDEST_LIMITS) if info.legacy else WIDEST_LIMITS
        reader = Reader(limits=limits, expect=expected, keep_memory=False)
        reader.feed(state.data)
        reader.finish()
    except (ModuleRefused, SnapshotRefused) as refused:
        raise CliError(f"{state.shown} cannot be restored: {refused}", 1) from None
    if node and info.legacy and await _is_board(cluster, node):
        raise CliError(
            f"{state.shown} cannot be restored on node {node}: {text.node_refusals.legacy_abi()}", 1
        )


async def _is_board(cluster: Cluster, node: str) -> bool:
    """False if the user may not read nodes."""
    try:
        return not runs_legacy_abi(await cluster.client.get("Node", node))
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return False
