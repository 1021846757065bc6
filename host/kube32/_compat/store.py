"""Adapters for the first release's `kube32.store`."""

from kube32.store import Entry, Journal, Store

put_extended = Store.put


def check(self: Journal, key: str, size: int, old: Entry | None, *, agent: bool, leaving: bool) -> None:
    """Only an existing object could use the reserve."""
    self.check(key, size, old, agent=agent, vital=leaving and old is not None)
