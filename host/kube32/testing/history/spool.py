"""A list that only grows, and keeps all but its newest items in a temporary file."""

import pickle
import tempfile
import weakref
from collections.abc import Iterator
from typing import BinaryIO

_CHUNK_ITEMS = 512


class Spool[T]:
    """Its memory holds at most two chunks of items, and one offset for each other chunk."""

    def __init__(self) -> None:
        self._file: BinaryIO | None = None
        self._offsets: list[int] = []
        self._newest: list[T] = []
        self._loaded: tuple[int, list[T]] = (-1, [])

    def __len__(self) -> int:
        return _CHUNK_ITEMS * len(self._offsets) + len(self._newest)

    def __getitem__(self, index: int) -> T:
        position = range(len(self))[index]
        number, place = divmod(position, _CHUNK_ITEMS)
        return self._chunk(number)[place]

    def __iter__(self) -> Iterator[T]:
        return self.since(0)

    def since(self, start: int) -> Iterator[T]:
        """Yields the items from the index `start` on."""
        while start < len(self):
            number, place = divmod(start, _CHUNK_ITEMS)
            items = self._chunk(number)[place:]
            start += len(items)
            yield from items

    def append(self, item: T) -> None:
        if len(self._newest) == _CHUNK_ITEMS:
            self._write_newest()
        self._newest.append(item)

    def _write_newest(self) -> None:
        if self._file is None:
            self._file = tempfile.TemporaryFile()  # noqa: SIM115
            weakref.finalize(self, self._file.close)
        self._offsets.append(self._file.seek(0, 2))
        pickle.dump(self._newest, self._file)
        self._newest = []

    def _chunk(self, number: int) -> list[T]:
        if self._file is None or number == len(self._offsets):
            return self._newest
        if self._loaded[0] != number:
            self._file.seek(self._offsets[number])
            self._loaded = number, pickle.load(self._file)
        return self._loaded[1]
