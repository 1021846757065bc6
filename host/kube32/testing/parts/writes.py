"""What the board has written to a part."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple, overload

from kube32.testing.history.spool import Spool

_SHOWN = 10


class Write(NamedTuple):
    """`time` is the test's time in seconds."""

    time: float
    data: bytes


class Writes(Sequence[Write]):
    """Reads like a list. The older items are in a temporary file, so that a long test needs no more memory."""

    def __init__(self) -> None:
        self._items: Spool[tuple[int, bytes]] = Spool()

    def add(self, test_ms: int, data: bytes) -> None:
        self._items.append((test_ms, data))

    def clear(self) -> None:
        """Forgets the writes until now."""
        self._items = Spool()

    def __len__(self) -> int:
        return len(self._items)

    @overload
    def __getitem__(self, index: int) -> Write: ...
    @overload
    def __getitem__(self, index: slice) -> list[Write]: ...
    def __getitem__(self, index: int | slice) -> Write | list[Write]:
        if isinstance(index, slice):
            return [self[each] for each in range(len(self))[index]]
        test_ms, data = self._items[index]
        return Write(test_ms / 1000, data)

    def __iter__(self) -> Iterator[Write]:
        return (Write(test_ms / 1000, data) for test_ms, data in self._items)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, list | Writes) and list(self) == list(other)

    __hash__ = None  # type: ignore[assignment]

    def __repr__(self) -> str:
        earlier = [f"<{len(self) - _SHOWN} earlier>"] if len(self) > _SHOWN else []
        return f"[{', '.join([*earlier, *map(repr, self[-_SHOWN:])])}]"
