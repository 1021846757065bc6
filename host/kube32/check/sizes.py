"""What the bytes of a module are spent on."""

from pathlib import Path

from kube32.console.output import aligned
from kube32.project.modules import read_module
from kube32.wasm.places import function_names
from kube32.wasm.traits import function_sizes

_CUSTOM_SECTION, _DATA_SECTION = 0, 11


def table_of(path: Path) -> list[str]:
    """The lines of a table whose rows add up to the size of the file, with the largest first. Raises UserError."""
    data, info = read_module(path)
    parts = list(zip(function_sizes(data, info), function_names(data, info).values(), strict=True))
    for kind, title in ((_DATA_SECTION, "(data)"), (_CUSTOM_SECTION, "(names and debug information)")):
        parts.append((sum(section.size for section in info.sections if section.id == kind), title))
    parts.append((len(data) - sum(size for size, _ in parts), "(types, imports, exports and tables)"))
    parts.sort(key=lambda part: -part[0])
    width = max(len("BYTES"), len(str(len(data))))
    rows = [(f"{size:{width}}", f"{size / len(data):5.1%}", name) for size, name in parts if size]
    return aligned([("BYTES".rjust(width), "SHARE", "FUNCTION"), *rows])
