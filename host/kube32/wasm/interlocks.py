"""The claims of k32_interlock. firmware/src/wasm/interlocks.cpp gives the same results."""

from collections.abc import Callable

from kube32.contract import ABI

_READ, _CLAIM = ABI.constants["K32_INTERLOCK_READ"], ABI.constants["K32_INTERLOCK_CLAIM"]
_LAST_NUMBER = 2**31 - 1


class Interlocks:
    """Those of one node. An owner stands for a container. It is not thread-safe."""

    def __init__(self) -> None:
        self._members: dict[tuple[str, bytes], tuple[object, int]] = {}
        self._last_claim = 0
        self.listeners: dict[object, Callable[[], None]] = {}
        """By owner. Each is called after a change of any claim."""

    def operate(self, owner: object, namespace: str, name: bytes, operation: int) -> int:
        """The result of k32_interlock."""
        if not 0 < len(name) <= ABI.limits["interlock_name_bytes"] or not _READ <= operation <= _CLAIM:
            return ABI.errors["K32_ERR_INVAL"]
        key = namespace, name
        if operation == _READ:
            return self._members[key][1] if key in self._members else ABI.errors["K32_ERR_NOENT"]
        owned = sum(holder is owner and other != key for other, (holder, _) in self._members.items())
        if owned >= ABI.limits["interlock_members"]:
            return ABI.errors["K32_ERR_NOMEM"]
        claim = 0
        if operation == _CLAIM:
            claim = self._last_claim = self._last_claim % _LAST_NUMBER + 1
        self._members[key] = owner, claim
        self._tell()
        return claim

    def forget(self, owner: object) -> None:
        """Withdraws the members of a container that has ended."""
        self.listeners.pop(owner, None)
        before = len(self._members)
        self._members = {key: member for key, member in self._members.items() if member[0] is not owner}
        if len(self._members) != before:
            self._tell()

    def _tell(self) -> None:
        for listener in self.listeners.values():
            listener()
