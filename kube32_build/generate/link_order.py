"""The order of Kube32's code in flash.

An Xtensa call reaches 512 KiB. A longer one takes three more bytes and a literal, so the code that everything calls
goes between the control plane and the node. ESP-IDF's linker script generator places the objects of a linker
fragment in the ASCII order of their names, so each unity file's name begins with a letter for its place. The order
affects only size.
"""

from collections.abc import Iterable
from pathlib import PurePosixPath

# The first match holds. The files of platform/ keep their lowercase names, and so lie between C and x. They belong
# there: the linker reads them first, and therefore keeps their copies of std::string's members.
_PLACES = (
    ("C", ("src/api/json", "src/async", "src/base", "src/json")),
    ("A", ("src/controllers", "src/mqtt")),
    ("B", ("src/api",)),
    ("x", ("src/client", "src/formats", "src/net")),
    ("y", ("src/kubelet", "src/proxy")),
)
_LAST_PLACE = "z"


def unity_file(source: str) -> str:
    """The translation unit that includes a source file, both relative to the component."""
    folder = PurePosixPath(source).parent
    places = (letter for letter, folders in _PLACES if any(map(folder.is_relative_to, folders)))
    return f"unity/{next(places, _LAST_PLACE)}-{'-'.join(folder.parts)}.cpp"


def objects(units: Iterable[str]) -> list[str]:
    """The names of these translation units in the linker fragment, in the order of their code."""
    return sorted({PurePosixPath(unit).stem for unit in units})
