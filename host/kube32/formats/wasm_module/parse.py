"""Reads a module's sections in order and checks what the pod ABI asks of a pod."""

import hashlib

from kube32.contract import LIMITS, NAMES, Limits, text
from kube32.formats.wasm_module.cursor import EXCEPTIONS, Cursor
from kube32.formats.wasm_module.pod_abi import check_pod_abi
from kube32.formats.wasm_module.records import ModuleInfo, ModuleRefused, Section
from kube32.formats.wasm_module.sections import READERS, Draft, _mark_constants

_WHY = text.module_refusals
_PREAMBLE = b"\0asm\1\0\0\0"
_COMPONENT_LAYER = b"\1\0"
_RANK = {section: rank for rank, section in enumerate(READERS)}
_TAG_SECTION = 13


def digest(data: bytes) -> str:
    """SHA-256 of the module's own bytes, lower-case hex."""
    return hashlib.sha256(data).hexdigest()


def parse_module(data: bytes, limits: Limits = LIMITS) -> ModuleInfo:
    """Reads a module and checks all that its sections show. Raises ModuleRefused, whatever the bytes are.

    Never executes anything and never allocates by a number that the module claims. What stands in function
    bodies is left to the engine.
    """
    data = bytes(data)
    if len(data) > limits.module_bytes:
        raise ModuleRefused(_WHY.too_large(found=len(data), limit=limits.module_bytes))
    if data[:8] != _PREAMBLE:
        component = data[:4] == _PREAMBLE[:4] and data[6:8] == _COMPONENT_LAYER
        raise ModuleRefused(_WHY.component() if component else _WHY.magic())
    draft = Draft(limits)
    sections = _read_sections(data, draft)
    _check_counts(len(data), draft)
    if not draft.memories:
        raise ModuleRefused(_WHY.memory_none())
    check_pod_abi(draft)
    least, most = draft.memories[0]
    return ModuleInfo(
        digest=digest(data),
        size=len(data),
        types=tuple(draft.types),
        imports=tuple(draft.imports),
        functions=tuple(draft.functions),
        globals=tuple(draft.globals),
        tables=tuple(draft.tables),
        memory_minimum=least,
        memory_maximum=most,
        exports=draft.exports,
        data_segments=tuple(draft.data),
        elem_segments=tuple(draft.elements),
        start=draft.start,
        escaping_functions=tuple(sorted(draft.escaping.union(range(len(draft.imports))))),
        sections=sections,
    )


def _read_sections(data: bytes, draft: Draft) -> tuple[Section, ...]:
    """Walks the sections, each once and in order (custom ones anywhere), and reads each to its end."""
    walk = Cursor(data, len(_PREAMBLE), len(data), "header", draft.limits.module_name_bytes)
    found: list[Section] = []
    last = -1
    while walk.position < len(data):
        offset = walk.position
        number = walk.byte()
        name = READERS[number][0] if number in READERS else f"custom ({number})"
        walk.section = name
        if number == _TAG_SECTION:
            raise ModuleRefused(_WHY.feature(feature=EXCEPTIONS))
        if number != 0 and number not in READERS:
            raise ModuleRefused(_WHY.malformed(section=number, offset=offset, what="unknown section ID"))
        size = walk.u32()
        if size > len(data) - walk.position:
            raise ModuleRefused(_WHY.truncated(section=name, offset=offset))
        if len(found) >= draft.limits.module_items:
            raise walk.malformed(f"the module has more than {draft.limits.module_items} sections")
        cursor = Cursor(data, walk.position, walk.position + size, name, walk.name_limit)
        if number == 0:
            if cursor.name() == NAMES.constants_section:
                _mark_constants(cursor, draft)
        else:
            if _RANK[number] <= last:
                raise ModuleRefused(
                    _WHY.malformed(section=name, offset=offset, what="appears twice or out of order")
                )
            last = _RANK[number]
            READERS[number][1](cursor, draft)
            if cursor.position != cursor.end:
                raise cursor.malformed(f"{cursor.end - cursor.position} bytes follow the last entry")
        found.append(Section(number, offset, walk.position, size))
        walk.position += size
    return tuple(found)


def _check_counts(size: int, draft: Draft) -> None:
    """Functions have bodies, and the data count section tells the truth."""
    defined = len(draft.functions) - len(draft.imports)
    if defined != draft.bodies:
        what = f"{defined} functions are declared, but {draft.bodies} have a body"
        raise ModuleRefused(_WHY.malformed(section="code", offset=size, what=what))
    if draft.data_count is not None and draft.data_count != len(draft.data):
        what = f"{draft.data_count} data segments are declared, but {len(draft.data)} are present"
        raise ModuleRefused(_WHY.malformed(section="data", offset=size, what=what))
