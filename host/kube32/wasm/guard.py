"""The interface through which a simulated board applies the limits of the real one to an instance."""

from typing import Protocol


class Guard(Protocol):
    """Sizes are in bytes. It logs the limit behind each refusal."""

    def may_publish(self, topic: str, size: int) -> bool: ...

    def may_receive(self, topic: str, size: int) -> bool: ...

    def may_grow_memory(self, size: int) -> bool: ...
