"""Lets a forwarded UDP port reply to its clients on the loopback interface, and to no other port there.

The guest sees those clients at the gateway's address, and the filter of loopback.py keeps no state, so it drops the
replies. QEMU copies requests and replies to two Unix sockets of the runtime, which returns to libslirp only the replies
to a recent client. A guest therefore cannot reply to such clients while the runtime is down.
"""

import asyncio
import logging
import socket
import struct
import time
from collections import OrderedDict
from collections.abc import Callable, Collection
from contextlib import suppress
from pathlib import Path

from kairon.runtime.errors import NotOffered
from kairon.runtime.qemu import loopback

_LOG = logging.getLogger(__name__)
# How long after its last request a client gets replies. Linux's connection tracking has the same default.
CLIENT_TIMEOUT_S = 120.0
_FRAME_BYTES = 1 << 16
_ETHERNET_BYTES = 14


def socket_paths(folder: Path, direction: str) -> tuple[Path, Path]:
    """Returns QEMU's socket and the runtime's for the frames that go "in" to the guest, or "out" of it."""
    return folder / f"{direction}-vm.sock", folder / f"{direction}.sock"


def _ports(frame: bytes) -> tuple[int, int]:
    """Returns the source and destination port of a UDP frame that has passed its socket's filter."""
    header_bytes = 4 * (frame[_ETHERNET_BYTES] & 0x0F)
    source, destination = struct.unpack_from("!HH", frame, _ETHERNET_BYTES + header_bytes)
    return source, destination


class Clients:
    """Remembers which loopback ports have recently sent to which forwarded port of the guest."""

    def __init__(self, forwarded: Collection[int], now: Callable[[], float] = time.monotonic) -> None:
        self._forwarded, self._now = forwarded, now
        self._last_request: OrderedDict[tuple[int, int], float] = OrderedDict()

    def note(self, request: bytes) -> None:
        """Records the sender of a frame to the guest."""
        client, port = _ports(request)
        if port in self._forwarded:
            self._last_request[port, client] = self._now()
            self._last_request.move_to_end((port, client))
        self._expire()

    def expect(self, reply: bytes) -> bool:
        """Whether a frame from the guest goes from a forwarded port to one of its clients."""
        self._expire()
        return _ports(reply) in self._last_request

    def _expire(self) -> None:
        oldest_allowed = self._now() - CLIENT_TIMEOUT_S
        while self._last_request and next(iter(self._last_request.values())) < oldest_allowed:
            self._last_request.popitem(last=False)


def _bind(receiver: socket.socket, folder: Path, direction: str) -> None:
    qemu, own = socket_paths(folder, direction)
    loopback.pass_only_gateway_udp(receiver, from_gateway=direction == "in")
    own.unlink(missing_ok=True)
    receiver.bind(str(own))
    receiver.connect(str(qemu))
    receiver.setblocking(False)


def _read_requests(requests: socket.socket, clients: Clients) -> None:
    with suppress(OSError):  # the socket has no further frame
        while True:
            clients.note(requests.recv(_FRAME_BYTES))


async def relay(folder: Path, forwarded: Collection[int]) -> None:
    """Relays replies until it is cancelled. Returns at once if QEMU was started without these sockets."""
    if not socket_paths(folder, "in")[0].exists():
        return
    loop, clients = asyncio.get_running_loop(), Clients(forwarded)
    with (
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as requests,
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as replies,
    ):
        try:
            _bind(requests, folder, "in")
            _bind(replies, folder, "out")
            loop.add_reader(requests, _read_requests, requests, clients)
            while True:
                reply = await loop.sock_recv(replies, _FRAME_BYTES)
                _read_requests(requests, clients)
                if clients.expect(reply):
                    await loop.sock_sendall(requests, reply)
                await asyncio.sleep(0)  # a guest that floods the socket must not stall the runtime
        except (OSError, NotOffered) as error:
            _LOG.warning("cannot relay the UDP replies of the machine in %s: %s", folder, error)
        finally:
            loop.remove_reader(requests)
