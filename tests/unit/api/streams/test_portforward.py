"""What one client that forwards ports can take up, whatever it does to its streams."""

import asyncio
import struct

import pytest
from tests.patience import PATIENCE_S
from tests.unit.api.spdy_peer import Peer, control

from kube32.api.listener.channel import Channel
from kube32.api.streams.portforward import Forward
from kube32.contract import LIMITS

pytestmark = pytest.mark.tier("medium")


_RESET, _PING = 3, 6


class Silent(asyncio.Protocol):
    """A pod that does not answer yet."""

    def eof_received(self) -> bool:
        return True


class Client(Channel):
    """Sends its frames, then a ping, and leaves when that is answered."""

    def __init__(self) -> None:
        self.peer = Peer()
        self.frames: list[bytes] = []
        self.got: list[bytes] = []
        self.answered = asyncio.Event()
        self.number = -1

    def open(self, kind: str, request: str) -> int:
        self.number += 2
        headers = {"streamtype": kind, "port": "80", "requestid": request}
        self.frames.append(self.peer.open(self.number, headers))
        return self.number

    def leave(self, stream: int, *, ended: bool = False) -> None:
        if ended:
            self.frames.append(struct.pack(">II", stream, 0x01000000))
        self.frames.append(control(_RESET, struct.pack(">II", stream, 5)))

    async def read(self) -> bytes:
        if self.frames:
            return self.frames.pop(0)
        await self.answered.wait()
        return b""

    async def write(self, data: bytes) -> None:
        self.got.append(data)
        if data[2:4] == struct.pack(">H", _PING):
            self.answered.set()

    async def refused(self) -> list[int]:
        """The streams that the server did not take."""
        self.frames.append(control(_PING, struct.pack(">I", 1)))
        async with asyncio.timeout(PATIENCE_S):
            await Forward(self, Silent, LIMITS.replace(port_forward_connections=2)).run()
        resets = [data for data in self.got if data[2:4] == struct.pack(">H", _RESET)]
        return [struct.unpack_from(">I", data, 8)[0] for data in resets]


async def test_connections_that_were_given_up_count_until_the_pod_is_done_with_them() -> None:
    client = Client()
    for number in ("a", "b"):
        error, data = client.open("error", number), client.open("data", number)
        client.leave(data, ended=True)
        client.leave(error)
    third = client.open("error", "c")
    assert await client.refused() == [third]


async def test_error_streams_alone_take_up_nothing() -> None:
    client = Client()
    for number in range(20):
        client.leave(client.open("error", str(number)), ended=True)
    alone = client.open("data", "nobody")
    client.open("error", "last")
    client.open("data", "last")
    assert await client.refused() == [alone]
