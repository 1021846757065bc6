"""Finds the modules of a program's packages that only a computed `__import__` can reach."""

from collections.abc import Mapping
from pathlib import Path

from kube32.python.packing import library
from kube32.python.source.loader import Source
from kube32.python.source.references import references_of


def candidates(sources: Mapping[str, Source]) -> dict[str, Path]:
    """The unpacked files whose name, or dotted name, is a string in the code. They are by their paths in a pod."""
    files = [references_of(source.tree, path) for path, source in sources.items()]
    if not any("__import__" in file.values for file in files):
        return {}
    strings = {text for file in files for text in file.strings}
    found = {}
    for path, source in sources.items():
        if source.file and "/" in path:
            for file in sorted(source.file.parent.glob("*.py")):
                sibling = f"{path.rpartition('/')[0]}/{file.name}"
                names = {file.stem, library.module_name(sibling)} - {"__init__", "__main__"}
                if sibling not in sources and names & strings:
                    found[sibling] = file
    return found
