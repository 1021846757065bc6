"""A client's socket in the hands of the thread that makes a streamed body, while the loop writes nothing there."""

import os
import socket

from kube32.system import sockets

CAN_SHORTCUT = sockets.CAN_SEND_NOW


class Framed(bytes):
    """What is left of a chunk: it goes out as it is."""


class Shortcut:
    """Sends chunks of a body, from wherever they lie. `close` it when nobody sends any more.

    It has a file descriptor of its own: the connection's may belong to another client as soon as this one has gone.
    """

    def __init__(self, connection: int) -> None:
        self._socket = socket.socket(fileno=os.dup(connection))

    def send(self, data: bytes | memoryview) -> Framed:
        """Sends a chunk as far as the client takes it now; returns the rest. Raises OSError if the client has gone."""
        size = b"%x\r\n" % len(data)
        try:
            sent = sockets.send_now(self._socket, (size, data, b"\r\n"))
        except BlockingIOError:
            sent = 0
        if sent == len(size) + len(data) + 2:
            return _NOTHING
        return Framed(b"".join((size, data, b"\r\n"))[sent:])

    def close(self) -> None:
        """The connection itself stays."""
        self._socket.close()


_NOTHING = Framed()
