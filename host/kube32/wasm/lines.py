"""File and line of places in a module's code, from the line table that compilers put into it (DWARF 2 to 5).

A module comes from anywhere, and the node reads this for a pod that has trapped. So the table is walked and never kept,
no further than `_STEPS`, and what is damaged ends the walk: the places found until then are the answer.
pyelftools has neither property: it decodes a whole table first, into several hundred times its size.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

from kube32.formats import leb128

# About a second of work. The tables of the standard libraries have a tenth of it.
_STEPS = 1_000_000
_SKIPPED_LEB, _SKIPPED = (5, 12), (6, 7, 10, 11)
_COPY, _ADVANCE_PC, _ADVANCE_LINE, _SET_FILE, _CONST_ADD_PC, _FIXED_ADVANCE_PC = 1, 2, 3, 4, 8, 9
_END_SEQUENCE, _SET_ADDRESS = 1, 2
_STRING, _LINE_STRP, _STRP, _UDATA, _BLOCK = 0x08, 0x1F, 0x0E, 0x0F, 0x09
_FIXED = {0x0B: 1, 0x05: 2, 0x06: 4, 0x07: 8, 0x1E: 16}
_PATH, _DIRECTORY = 1, 2


@dataclass(frozen=True, slots=True)
class _Header:
    """What a line program begins with. `files` is where its tables of folders and files are."""

    version: int
    files: int
    program: int
    end: int
    step: int
    line_base: int
    line_range: int
    lengths: bytes


def lines_of(places: Collection[int], sections: Mapping[str, bytes]) -> dict[int, str]:
    """ "main.c:12" for each place that the table knows. Places are counted from the code section's first byte."""
    data, found = sections.get(".debug_line", b""), dict[int, str]()
    position, left = 0, [_STEPS]
    try:
        while position + 4 < len(data) and len(found) < len(places) and left[0] > 0:
            header = _header(data, position)
            rows = _find([p for p in places if p not in found], _rows(data, header, left))
            if rows:
                names = _file_names(data, header, sections)
                found |= {p: f"{names[file]}:{line}" for p, (file, line) in rows.items() if file in names}
            position = header.end
    except IndexError, ValueError, ZeroDivisionError:
        pass
    return found


def _number(data: bytes, position: int, size: int) -> int:
    if position + size > len(data):
        raise IndexError
    return int.from_bytes(data[position : position + size], "little")


def _header(data: bytes, position: int) -> _Header:
    size, version = _number(data, position, 4), _number(data, position + 4, 2)
    end, at = position + 4 + size, position + 6
    if not 2 <= version <= 5 or end > len(data):
        raise ValueError
    at += 2 if version == 5 else 0  # the sizes of addresses and segments
    program = at + 4 + _number(data, at, 4)
    at += 4
    step = data[at]
    at += 2 if version >= 4 else 1  # operations of an instruction: always 1 here
    base = int.from_bytes(data[at + 1 : at + 2], "little", signed=True)
    line_range, opcodes = data[at + 2], data[at + 3]
    lengths = data[at + 4 : at + 3 + opcodes]
    return _Header(version, at + 3 + opcodes, program, end, step, base, line_range, lengths)


def _find(places: list[int], rows: Iterator[tuple[int, int, int, bool]]) -> dict[int, tuple[int, int]]:
    """File and line of the places that lie between two rows."""
    found: dict[int, tuple[int, int]] = {}
    low, high = min(places), max(places)
    start, where = None, None
    for address, file, line, last in rows:
        if where and start is not None and start <= high and address > low:
            found |= {p: where for p in places if start <= p < address and p not in found}
        if last:
            start = where = None
        else:
            start = address
            # Line 0 is the compiler's own code: it belongs to what was before it.
            where = (file, line) if line else where
    return found


def _rows(data: bytes, header: _Header, left: list[int]) -> Iterator[tuple[int, int, int, bool]]:
    """(address, file, line, whether a sequence ends) as the program says it."""
    position, opcodes = header.program, len(header.lengths) + 1
    address, file, line = 0, 1, 1
    while position < header.end and left[0] > 0:
        left[0] -= 1
        op = data[position]
        position += 1
        if op >= opcodes:
            ahead, more = divmod(op - opcodes, header.line_range)
            address += ahead * header.step
            line += header.line_base + more
            yield address, file, line, False
        elif op == 0:
            size, position = leb128.read(data, position)
            what = data[position]
            if what == _END_SEQUENCE:
                yield address, file, line, True
                address, file, line = 0, 1, 1
            elif what == _SET_ADDRESS:
                address = _number(data, position + 1, size - 1)
            position += size
        elif op == _COPY:
            yield address, file, line, False
        elif op == _ADVANCE_PC:
            ahead, position = leb128.read(data, position)
            address += ahead * header.step
        elif op == _ADVANCE_LINE:
            more, position = leb128.read_signed(data, position)
            line += more
        elif op == _SET_FILE:
            file, position = leb128.read(data, position)
        elif op == _CONST_ADD_PC:
            address += (255 - opcodes) // header.line_range * header.step
        elif op == _FIXED_ADVANCE_PC:
            address += _number(data, position, 2)
            position += 2
        elif op not in _SKIPPED:
            for _ in range(1 if op in _SKIPPED_LEB else header.lengths[op - 1]):
                _, position = leb128.read(data, position)


def _file_names(data: bytes, header: _Header, sections: Mapping[str, bytes]) -> dict[int, str]:
    """The program's source files by number. Those of the folder where the compiler ran have no folder in front."""
    if header.version == 5:
        folders, position = _entries(data, header.files, sections)
        files, _ = _entries(data, position, sections)
        return {n: _joined(folders, folder, name) for n, (name, folder) in enumerate(files)}
    older = [("", 0)]
    position = header.files
    while data[position]:
        name, position = _text(data, position)
        older.append((name, 0))
    position += 1
    names: dict[int, str] = {}
    while data[position]:
        name, position = _text(data, position)
        folder, position = leb128.read(data, position)
        for _ in ("time", "size"):
            _, position = leb128.read(data, position)
        names[len(names) + 1] = _joined(older, folder, name)
    return names


def _joined(folders: list[tuple[str, int]], folder: int, name: str) -> str:
    return name if folder == 0 or name.startswith("/") else f"{folders[folder][0]}/{name}"


def _entries(data: bytes, position: int, sections: Mapping[str, bytes]) -> tuple[list[tuple[str, int]], int]:
    """A table of version 5: names with the numbers of their folders, and where it ends."""
    formats, count = [], data[position]
    position += 1
    for _ in range(count):
        content, position = leb128.read(data, position)
        form, position = leb128.read(data, position)
        formats.append((content, form))
    entries: list[tuple[str, int]] = []
    count, position = leb128.read(data, position)
    if not formats or count > len(data):
        raise ValueError
    for _ in range(count):
        name, folder = "", 0
        for content, form in formats:
            value, position = _value(data, position, form, sections)
            if content == _PATH:
                name = str(value)
            elif content == _DIRECTORY:
                folder = int(value)
        entries.append((name, folder))
    return entries, position


def _value(data: bytes, position: int, form: int, sections: Mapping[str, bytes]) -> tuple[str | int, int]:
    if form == _STRING:
        return _text(data, position)
    if form in (_LINE_STRP, _STRP):
        section = ".debug_line_str" if form == _LINE_STRP else ".debug_str"
        return _text(sections.get(section, b""), _number(data, position, 4))[0], position + 4
    if form == _UDATA:
        return leb128.read(data, position)
    if form == _BLOCK:
        size, position = leb128.read(data, position)
        return 0, position + size
    if form not in _FIXED:
        raise ValueError
    return _number(data, position, _FIXED[form]), position + _FIXED[form]


def _text(data: bytes, position: int) -> tuple[str, int]:
    end = data.index(0, position)
    return data[position:end].decode("utf-8", "replace"), end + 1
