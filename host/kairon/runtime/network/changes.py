"""Tells when an nftables table is deleted, as in a firewall reload."""

import asyncio
import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress

# From linux/netlink.h, linux/netfilter/nfnetlink.h and linux/netfilter/nf_tables.h.
_NETLINK_NETFILTER = 12
_NFTABLES_GROUP = 1 << 6
_DELETE_TABLE = 10 << 8 | 2
_HEADER = struct.Struct("IH")


def _deletes_table(messages: bytes) -> bool:
    offset = 0
    while offset < len(messages):
        length, kind = _HEADER.unpack_from(messages, offset)
        if kind == _DELETE_TABLE:
            return True
        offset += (length + 3) & ~3
    return False


def _receive(listener: socket.socket, deleted: asyncio.Event) -> None:
    try:
        with suppress(BlockingIOError):
            if _deletes_table(listener.recv(1 << 17)):
                deleted.set()
    except OSError:  # the kernel has dropped notifications
        deleted.set()


@contextmanager
def table_deletions() -> Iterator[asyncio.Event]:
    """Yields an event that is set at each deletion. It needs CAP_NET_ADMIN."""
    loop, deleted = asyncio.get_running_loop(), asyncio.Event()
    with socket.socket(
        socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, _NETLINK_NETFILTER
    ) as listener:
        listener.bind((0, _NFTABLES_GROUP))
        loop.add_reader(listener, _receive, listener, deleted)
        try:
            yield deleted
        finally:
            loop.remove_reader(listener)
