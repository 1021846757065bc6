"""What all open pages show: items by kind and id, and every change of them as it happens."""

import asyncio
from collections import defaultdict
from collections.abc import AsyncGenerator
from typing import Any

import orjson

from kube32.ui.deadlines import now_ms
from kube32.ui.facts import Item

# A page that is this far behind is cut off; it connects again and begins with everything.
_MOST_WAITING = 2_000


class Feed:
    """The items, and the pages that follow them. An item is told only when it has changed."""

    def __init__(self) -> None:
        self._items: dict[tuple[str, str], Item] = {}
        self._readers: set[asyncio.Queue[bytes | None]] = set()
        # For each kind that is polled. A poll that began earlier must not overwrite the result of a later one.
        self.turns: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    def put(self, kind: str, name: str, item: Item | None) -> None:
        """Sets an item, or removes it with None."""
        key = (kind, name)
        if item == self._items.get(key):
            return
        if item is None:
            del self._items[key]
        else:
            self._items[key] = item
        line = _line([{"kind": kind, "id": name, "item": item}], fresh=False)
        for reader in tuple(self._readers):
            if reader.qsize() < _MOST_WAITING:
                reader.put_nowait(line)
            else:
                self._readers.discard(reader)
                reader.put_nowait(None)

    def replace(self, kind: str, items: dict[str, Item]) -> None:
        """Sets all items of a kind, by their ids."""
        for name in {name for its_kind, name in self._items if its_kind == kind} | items.keys():
            self.put(kind, name, items.get(name))

    @property
    def has_readers(self) -> bool:
        """Whether a page is open."""
        return bool(self._readers)

    def get(self, kind: str, name: str) -> Item | None:
        """One item."""
        return self._items.get((kind, name))

    def all(self, kind: str) -> list[Item]:
        """Every item of a kind."""
        return [item for (its_kind, _), item in self._items.items() if its_kind == kind]

    async def lines(self, pulse_s: float) -> AsyncGenerator[bytes, None]:
        """Yields lines of JSON: first everything, then each change. An empty one after `pulse_s` without any."""
        reader: asyncio.Queue[bytes | None] = asyncio.Queue()
        self._readers.add(reader)
        try:
            known = [{"kind": kind, "id": name, "item": item} for (kind, name), item in self._items.items()]
            yield _line(known, fresh=True)
            while True:
                try:
                    async with asyncio.timeout(pulse_s):
                        line = await reader.get()
                except TimeoutError:
                    line = _line([], fresh=False)
                if line is None:
                    return
                yield line
        finally:
            self._readers.discard(reader)

    def close(self) -> None:
        """Ends what every page reads."""
        for reader in self._readers:
            reader.put_nowait(None)


def _line(changes: list[dict[str, Any]], *, fresh: bool) -> bytes:
    """One line. With `fresh` the page forgets what it knew before."""
    return orjson.dumps({"fresh": fresh, "changes": changes, "now": now_ms()}) + b"\n"
