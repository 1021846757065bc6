"""Finds the addresses of a crash in lines of text, and names them with the symbols of the same build."""

import re
from pathlib import Path
from tempfile import TemporaryDirectory

from kube32.console.errors import UserError
from kube32_build.device import firmware
from kube32_build.downloads import Location
from kube32_build.image import archives
from kube32_build.image import symbols as image_symbols

# ESP-IDF prints `Backtrace: 0x4200a1b2:0x3fc9f1a0 ...`, with a stack pointer after each address, and then its build.
_BACKTRACE = re.compile(r"Backtrace:((?: ?0x[0-9a-fA-F]+:0x[0-9a-fA-F]+)+)")
_PAIR = re.compile(r"(0x[0-9a-fA-F]+):0x")
_COUNTER = re.compile(r"\bPC\s*: (0x[0-9a-fA-F]+)")
_BUILD = re.compile(r"ELF file SHA256: +([0-9a-f]{8,})")
# firmware/platform/esp32s3/crash.cpp writes this.
_RECORD = re.compile(r"; build ([0-9a-f]{16}); backtrace((?: 0x[0-9a-f]{8})+)")


class Decoder:
    """Explains the lines of a console, an Event or a report."""

    def __init__(self, symbols: image_symbols.Symbols) -> None:
        self.has_seen_other_build = False
        self._symbols = symbols

    def explain(self, line: str) -> list[str]:
        """The places that a line names by address, the innermost first, or a warning about another build."""
        # The firmware has already moved each return address back into its call instruction.
        if found := _RECORD.search(line):
            return self._check_build(found[1], "not decoded") or self._places(found[2].split())
        if found := _BUILD.search(line):
            return self._check_build(found[1], "the names above are wrong")
        if line.rstrip().endswith("ELF file SHA256:"):
            return [
                "the board crashed too early to name its build; the names above assume that it is this one"
            ]
        if found := _COUNTER.search(line):
            return self._places([found[1]])
        if found := _BACKTRACE.search(line):
            return self._places(_PAIR.findall(found[1]))
        return []

    def place(self, address: int) -> str:
        """An address with its function."""
        return f"{address:#x} {self._symbols.name_at(address) or 'not a function in the ELF file'}"

    def _places(self, addresses: list[str]) -> list[str]:
        return [self.place(int(address, 16)) for address in addresses]

    def _check_build(self, build: str, consequence: str) -> list[str]:
        own = self._symbols.build[: len(build)]
        if own == build:
            return []
        self.has_seen_other_build = True
        return [f"{consequence}: the board ran build {build}, but the symbols are from build {own}"]


def of_image(source: str, sha256: str) -> Decoder:
    """The decoder for an image folder, or for an image archive at a path or URL. Raises UserError."""
    with TemporaryDirectory(prefix="kube32-") as scratch:
        folder = Path(source)
        if firmware.is_archive(source, sha256):
            folder = archives.unpack(Location(source), sha256, Path(scratch))
        try:
            return Decoder(image_symbols.of_image(folder))
        except UserError as error:
            raise UserError(f"{source}: {error}") from None
