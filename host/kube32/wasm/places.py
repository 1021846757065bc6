"""Where a call trapped, for people: function and line as far as the module tells them, else its bytes.

Reads the module's own custom sections: "name", and the line table of a build for debugging.
"""

from collections.abc import Iterable, Sequence
from itertools import islice

from kube32.contract import ABI, text
from kube32.formats import leb128
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm import constants
from kube32.wasm.code import CODE_SECTION, bodies, locals_of
from kube32.wasm.folded_traps import trapping_offset
from kube32.wasm.host import Place
from kube32.wasm.lines import lines_of
from kube32.wasm.native import Frame
from kube32.wasm.rewrite import Instrumentation, _replaced_body, original_offset, replacements
from kube32.wasm.symbols import demangled

_FUNCTION_NAMES = 1
_NAME_CHARACTERS = ABI.limits["symbol_characters"]


def places_of(
    wasm: bytes,
    info: ModuleInfo,
    frames: Sequence[Frame],
    sub_page: bool,
    trap_code: int | None = None,
    counters: Instrumentation | None = None,
) -> tuple[Place, ...]:
    """The places of a call's frames. `sub_page`: the running code was rewritten for a memory below a page."""
    code = next((s for s in info.sections if s.id == CODE_SECTION), None)
    frames = [f for f in frames if len(info.imports) <= f.function < len(info.functions)]
    if code is None or not frames:
        return ()
    start = code.payload_offset
    where, others = [], replacements(info, sub_page)
    for frame in frames:
        nth = frame.function - len(info.imports)
        body, end = next(islice(bodies(wasm, start, start + code.size), nth, None))
        counted = counters.counted_body(wasm[body:end], info, frame.function) if counters else wasm[body:end]
        replaced = _replaced_body(counted, others)
        offset = constants.original_offset(replaced, info, frame.function, frame.offset)
        offset = original_offset(counted, offset, others)
        if counters:
            offset = counters.original_offset(wasm[body:end], info, frame.function, offset)
        # A trap without an instruction of its own, such as a first `unreachable`, is reported at the locals.
        offset = max(offset, locals_of(wasm, body)[1] - body)
        if frame is frames[0]:
            offset = trapping_offset(wasm[body:end], offset, trap_code)
        where.append(body + offset)
    lines = lines_of({at - start for at in where}, _custom_sections(wasm, info))
    names = function_names(wasm, info, [frame.function for frame in frames])
    found = []
    for frame, at in zip(frames, where, strict=True):
        name = names[frame.function]
        line = lines.get(at - start)
        own = not (name.startswith(ABI.library_prefixes) or (line or "").startswith("/"))
        found.append(Place(name, _plain(line or text.traps.byte(offset=f"{at:#x}")), own))
    return tuple(found)


def function_names(wasm: bytes, info: ModuleInfo, indexes: Iterable[int] | None = None) -> dict[int, str]:
    """Readable names by function index, by default for every function that the module defines.

    Indexes count the imports too. A function without a name is called "function 5".
    """
    names = _function_names(_custom_sections(wasm, info).get("name", b""))
    names |= {e.index: name for name, e in info.exports.items() if e.kind == "func"}
    if indexes is None:
        indexes = range(len(info.imports), len(info.functions))
    return {
        index: _plain(demangled(names.get(index) or text.traps.function(index=index))) for index in indexes
    }


def source_line(debug_wasm: bytes, info: ModuleInfo, code_offset: int) -> str | None:
    """ "main.c:12" for a byte of the code section, if the module's line table covers it."""
    line = lines_of({code_offset}, _custom_sections(debug_wasm, info)).get(code_offset)
    return line and _plain(line)


def _custom_sections(wasm: bytes, info: ModuleInfo) -> dict[str, bytes]:
    """The contents of custom sections by name. `parse_module` has read their names."""
    found = {}
    for section in info.sections:
        if section.id == 0:
            end = section.payload_offset + section.size
            size, position = leb128.read(wasm, section.payload_offset)
            found[wasm[position : position + size].decode()] = wasm[position + size : end]
    return found


def _function_names(section: bytes) -> dict[int, str]:
    """Names by function index. Nobody has checked this section: what is damaged has no names."""
    names: dict[int, str] = {}
    position = 0
    try:
        while position < len(section):
            kind = section[position]
            size, position = leb128.read(section, position + 1)
            if kind == _FUNCTION_NAMES:
                count, at = leb128.read(section, position)
                for _ in range(count):
                    index, at = leb128.read(section, at)
                    length, at = leb128.read(section, at)
                    names[index] = section[at : at + length].decode("utf-8", "replace")
                    at += length
            position += size
    except IndexError:
        return {}
    return names


def _plain(words: str) -> str:
    """One short line, whatever the module says."""
    return "".join(c if c.isprintable() else "?" for c in words[:_NAME_CHARACTERS])
