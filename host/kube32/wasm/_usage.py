"""The interface through which an instance reports what it uses while it runs."""

from typing import Protocol

from kube32.wasm.mounts import Mount


class UsageObserver(Protocol):
    """`observe` precedes the instance's first call, and the others run on its thread. Sizes are in bytes."""

    def observe(self, mount: Mount) -> None: ...

    def published(self, topic: str, size: int) -> None: ...

    def received(self, topic: str, size: int) -> None: ...

    def memory_grew(self, size: int) -> None: ...
