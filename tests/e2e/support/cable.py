"""A pair of connected terminals, as a USB cable between a board and its tools."""

from collections.abc import Callable, Iterator

import pytest

from tests.unit.build.device.wires import PtyWire


class End:
    """One end of a cable: what comes in goes out at the other end."""

    send: Callable[[bytes], None]
    vanish: Callable[[], None]
    other: "End"

    def receive(self, data: bytes) -> None:
        self.other.send(data)


@pytest.fixture
def cable() -> Iterator[tuple[str, str]]:
    """Two terminals that are connected, as a board's USB port and this computer's are."""
    one, other = End(), End()
    one.other, other.other = other, one
    wires = PtyWire(one), PtyWire(other, is_held=False)
    yield wires[0].port, wires[1].port
    for wire in wires:
        wire.cut()
