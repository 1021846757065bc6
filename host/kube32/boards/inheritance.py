"""`extends:` in board files: finds the parent, and merges its fields with the file's own."""

import re
from dataclasses import replace
from pathlib import Path

from kube32.boards.fields import Field, read_fields
from kube32.model.hardware.layout import inherited_section

BOARD_ID = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]*")
_MERGED_BY_KEY = ("sdkconfig", "heap_taken_bytes", "psram_taken_bytes")
_MAX_ANCESTORS = 16


def board_files(*folders: Path | None) -> dict[str, Path]:
    """The YAML files of the folders by their stem. A later folder takes precedence."""
    return {path.stem: path for folder in folders if folder for path in folder.glob("*.y*ml")}


def merged_fields(path: Path, shipped: Path, heirs: tuple[Path, ...] = ()) -> dict[str, Field]:
    """The fields of a file, with those that it inherits. `heirs` are the files that led to it. Raises UserError."""
    own = read_fields(path)
    if (extends := own.pop("extends", None)) is None:
        return own
    parent = _parent(extends, shipped, (*heirs, path))
    found = merged_fields(parent, shipped, (*heirs, path))
    if parent.stem != path.stem:
        found.pop("untested", None)
        found["name"] = replace(extends, value=path.stem)
        if hardware := found.get("hardware"):
            section = inherited_section(hardware.value, parent.stem, path.stem)
            found["hardware"] = replace(hardware, value=section)
    if "psram_bytes" in own and own["psram_bytes"].value == 0:
        found.pop("psram_taken_bytes", None)
    for name in _MERGED_BY_KEY:
        if name in own and name in found:
            own[name] = replace(own[name], value=found[name].value | own[name].value)
    return found | own


def _parent(extends: Field, shipped: Path, chain: tuple[Path, ...]) -> Path:
    """The parent's file: in the same folder, or else a shipped one. A file's own name means the shipped board."""
    path = extends.path
    beside = {name: file for name, file in board_files(path.parent).items() if name != path.stem}
    known = {name: file for name, file in (board_files(shipped) | beside).items() if BOARD_ID.fullmatch(name)}
    parent = known.get(extends.value, path if extends.value == path.stem else None)
    if parent is None:
        raise extends.error(
            f"extends the unknown board {extends.value!r:.80}; the boards are {', '.join(sorted(known))}"
        )
    if parent.resolve() in map(Path.resolve, chain):
        raise extends.error(f"extends forms a cycle: {' -> '.join(file.stem for file in (*chain, parent))}")
    if len(chain) > _MAX_ANCESTORS:
        raise extends.error(f"{chain[0].stem} has more than {_MAX_ANCESTORS} ancestors in its extends chain")
    return parent
