"""The order of Kube32's code in flash.

An Xtensa call reaches 512 KiB. A longer one takes three more bytes and a literal, so the code that most others call
goes in the middle. ESP-IDF's linker script generator places the objects of a linker fragment in the ASCII order of
their names, so each unity file's name begins with a letter for its place. The order affects only size.
"""

from collections.abc import Iterable
from pathlib import PurePosixPath

# The first match holds. The files of platform/ keep their lowercase names, and so lie between E and x. The control
# plane mostly calls its own Value, so the kubelet is nearer to the middle.
_PLACES = (
    ("A", ("src/controllers",)),
    ("C", ("src/api/data", "src/api/identity", "src/api/subresources", "src/mqtt")),
    ("B", ("src/api",)),
    ("x", ("src/kubelet/native", "src/kubelet/sockets", "src/kubelet/storage", "src/net", "src/proxy")),
    ("D", ("src/formats", "src/kubelet")),
    ("E", ("src/async", "src/base", "src/client", "src/json")),
    ("z", ("node", "src/storage", "src/wasm/native")),
)
_OTHER_PLACE = "y"


def unity_file(source: str) -> str:
    """The translation unit that includes a source file, both relative to the component."""
    folder = PurePosixPath(source).parent
    places = (letter for letter, folders in _PLACES if any(map(folder.is_relative_to, folders)))
    return f"unity/{next(places, _OTHER_PLACE)}-{'-'.join(folder.parts)}.cpp"


def objects(units: Iterable[str]) -> list[str]:
    """The names of these translation units in the linker fragment, in the order of their code."""
    return sorted({PurePosixPath(unit).stem for unit in units})


def middle_first(unity_files: Iterable[str]) -> list[str]:
    """The order in which the linker should read them, because it keeps the first copy of each template instance."""
    ordered = sorted(unity_files, key=lambda name: PurePosixPath(name).stem)
    middle = sum(PurePosixPath(name).stem[0].isupper() for name in ordered)
    return sorted(ordered, key=lambda name: abs(ordered.index(name) - middle))


def anchor(unity_file: str) -> str:
    """A symbol of this file. The linker reads an archive's members in order only if it already needs them all."""
    return "k32_" + PurePosixPath(unity_file).stem.replace("-", "_")
