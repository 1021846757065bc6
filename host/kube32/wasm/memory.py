"""A pod's memory as the host functions see it. Pointers and lengths are unsigned and checked; nothing wraps around."""

from kube32.wasm.native import Memory


class PodMemory:
    """Reads and writes. A range that ends past the memory, as it is at that moment, is refused."""

    __slots__ = ("_memory",)

    _memory: Memory

    def attach(self, memory: Memory) -> None:
        """Sets the memory, which is there once the module has been instantiated."""
        self._memory = memory

    @property
    def size(self) -> int:
        """Its bytes now."""
        self._memory.refresh()
        return self._memory.size

    def holds(self, pointer: int, length: int) -> bool:
        """Whether the range is inside the memory."""
        return pointer + length <= self._memory.size or self._memory.holds(pointer, length)

    def read(self, pointer: int, length: int) -> bytes:
        """A copy of a range that `holds`."""
        return bytes(self._memory.view[pointer : pointer + length])

    def view(self, pointer: int, length: int) -> memoryview:
        """The range itself, for use within the host call only."""
        return self._memory.view[pointer : pointer + length]

    def part(self, pointer: int, length: int) -> memoryview | None:
        """As `view`; None if the memory does not hold the range. For what pods call in loops."""
        memory = self._memory
        end = pointer + length
        if end > memory.size and not memory.holds(pointer, length):
            return None
        return memory.view[pointer:end]

    def write(self, pointer: int, data: bytes) -> None:
        """Writes to a range that `holds`."""
        self._memory.view[pointer : pointer + len(data)] = data
