"""The functions of one build, from its ELF file or from the symbols.json of its image folder.

An ELF file with debug information is too large for an image archive.
"""

import hashlib
import json
import re
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path

from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, read_text
from kube32_build.causes import cause_of

FILE = "symbols.json"
_MAX_BYTES = 32 << 20


@dataclass(frozen=True, slots=True)
class Symbols:
    """`build` is the SHA-256 of the ELF file, which ESP-IDF also stores in the image."""

    build: str
    functions: list[tuple[int, int, str]]
    """The address, size and mangled name of each."""

    def name_at(self, address: int) -> str | None:
        """The demangled name of the function that contains an address."""
        for start, size, name in self.functions:
            if start <= address < start + size:
                return _demangled(name)
        return None

    def as_json(self) -> str:
        """The content of symbols.json."""
        return json.dumps({"build": self.build, "functions": self.functions}) + "\n"


def of_elf(path: Path) -> Symbols:
    """Raises UserError, or ModuleNotFoundError without the extra `boards`."""
    from elftools.common.exceptions import ELFError
    from elftools.elf.elffile import ELFFile
    from elftools.elf.sections import SymbolTableSection

    try:
        content = path.read_bytes()
        functions = [
            (symbol["st_value"], symbol["st_size"], symbol.name)
            for section in ELFFile(BytesIO(content)).iter_sections()
            if isinstance(section, SymbolTableSection)
            for symbol in section.iter_symbols()
            if symbol["st_info"]["type"] == "STT_FUNC" and symbol["st_size"]
        ]
    except (OSError, ELFError) as error:
        raise UserError(f"{path} cannot be read as an ELF file: {error}") from None
    return Symbols(hashlib.sha256(content).hexdigest(), sorted(functions))


def of_image(folder: Path) -> Symbols:
    """Raises UserError, whose message does not name the folder."""
    try:
        content = json.loads(read_text(folder / FILE, _MAX_BYTES))
        functions = [(int(start), int(size), str(name)) for start, size, name in content["functions"]]
        return Symbols(bytes.fromhex(content["build"]).hex(), functions)
    except FileNotFoundError:
        raise UserError(f"it has no {FILE}; give the ELF file of its build with --elf") from None
    except (OSError, TextError) as error:
        raise UserError(f"{FILE} cannot be read: {cause_of(error)}") from None
    except ValueError, TypeError, KeyError, OverflowError, RecursionError:
        raise UserError(f"{FILE} is damaged; download or package the image again") from None


def _demangled(symbol: str) -> str:
    """Omits the parameters, and the suffixes of GCC's copies. A coroutine's body gets the coroutine's name."""
    if not symbol.startswith("_Z"):
        return symbol
    import demangle

    function = coroutine(symbol) or symbol
    try:
        return demangle.signature(
            re.sub(r"[.$](constprop|isra|part|destroy|actor)\b.*", "", function)
        ).qualified_name
    except demangle.DemanglingError:
        return symbol


# A coroutine's body in GCC's names: behind the name of the function that others call. Some assemblers take no dots.
# GCC 16 closes the frame's name with an E.
_BODY = re.compile(r".*\d(_Z.+)[.$]FrameE?[.$]actor")


def coroutine(key: str) -> str | None:
    """The mangled name of the function that is called for a coroutine's body; None if the symbol is no such body."""
    found = _BODY.fullmatch(key)
    return found[1] if found else None
