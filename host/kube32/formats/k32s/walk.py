"""Walks over the entries of a section that is all there. What does not fit into the section is a SnapshotRefused."""

import struct

from kube32.contract import text
from kube32.formats.k32s.records import Buffer, SnapshotRefused, section_too_large

_WHY = text.refusals


class Walk:
    """Takes one thing after the other from the content of section `name`."""

    __slots__ = ("_content", "_name", "_position")

    def __init__(self, name: str, content: Buffer) -> None:
        self._name = name
        self._content = memoryview(content)
        self._position = 0

    def more(self) -> bool:
        """Whether anything is left."""
        return self._position < len(self._content)

    def number(self, form: struct.Struct) -> int:
        """The next number."""
        return int(form.unpack(self._take(form.size))[0])

    def sized(self, form: struct.Struct) -> memoryview:
        """The next bytes, whose length stands before them."""
        return self._take(self.number(form))

    def text(self, raw: memoryview, limit: int | None = None) -> str:
        """Bytes as text, `limit` of them at most."""
        if limit is not None and len(raw) > limit:
            raise self.too_long(len(raw), "name bytes", limit)
        try:
            return str(raw, "utf-8")
        except UnicodeDecodeError:
            raise SnapshotRefused(_WHY.text_utf8(name=self._name)) from None

    def too_long(self, found: int, unit: str, limit: int) -> Exception:
        """The refusal of a part that is longer than the contract allows."""
        return section_too_large(name=self._name, found=found, unit=unit, limit=limit)

    def _take(self, length: int) -> memoryview:
        if length > len(self._content) - self._position:
            raise SnapshotRefused(_WHY.section_length(name=self._name, length=len(self._content)))
        start = self._position
        self._position += length
        return self._content[start : self._position]
