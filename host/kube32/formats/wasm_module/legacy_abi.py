"""Recognizes modules built for the first release's pod ABI by their signatures. Only kube32-sim runs them."""

from kube32.contract import ABI
from kube32.formats.wasm_module.records import FuncType, func_type
from kube32.formats.wasm_module.sections import Draft


def _returning(*results: str, **parameter_counts: int) -> dict[str, FuncType]:
    return {name: func_type(("i32",) * count, results) for name, count in parameter_counts.items()}


IMPORTS = {
    **_returning(k32_log=2, k32_random=2, k32_resp_status=1, k32_sleep_ms=1, k32_exit=1),
    **_returning("i64", k32_time_ms=0, k32_unix_ms=0, k32_instance_id=0),
    **_returning("i32", k32_env=4, k32_event_topic=2, k32_event_payload=2, k32_publish=4),
    **_returning("i32", k32_req_method=2, k32_req_path=2, k32_req_query=2, k32_req_header=4),
    **_returning("i32", k32_req_body_len=0, k32_req_body_read=3, k32_resp_header=4, k32_resp_write=2),
    **_returning("i32", kube32_channel_open=2, kube32_channel_close=1),
    **_returning("i32", kube32_channel_send=3, kube32_channel_recv=3),
    **_returning("i32", k32_fs_open=3, k32_fs_read=3, k32_fs_write=3, k32_fs_seek=3),
    **_returning("i32", k32_fs_size=1, k32_fs_close=1, k32_fs_remove=2),
}
_SHARED_IMPORTS = {name for name, f in ABI.functions.items() if func_type(*f.signature) == IMPORTS.get(name)}
_EXPORT_TYPES = (func_type((), ()), func_type((), ("i32",)))
_HANDLERS = ("k32_handle", "k32_tick", "k32_event")  # these have parameters in the current ABI


def is_legacy(draft: Draft) -> bool:
    """Whether all signatures fit the legacy ABI, and at least one does not fit the current ABI."""
    if "memory" not in draft.exports or any(each.module != ABI.module for each in draft.imports):
        return False
    exports = [draft.exports[name] for name in ABI.exports if name in draft.exports]
    if any(e.kind != "func" or draft.types[draft.functions[e.index]] not in _EXPORT_TYPES for e in exports):
        return False
    if any(IMPORTS.get(each.name) != draft.types[each.type_index] for each in draft.imports):
        return False
    if any(name in draft.exports for name in _HANDLERS):
        return True
    has_entry_point = any(name in draft.exports for name in ABI.entry_points)
    return has_entry_point and any(each.name not in _SHARED_IMPORTS for each in draft.imports)
