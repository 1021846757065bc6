"""A board whose only connection is a bad USB cable: k32node runs in an empty network namespace."""

import random
import shutil
import socket
import subprocess
import time
from contextlib import contextmanager, suppress

import pytest

from tests.e2e.support.usb_board import UsbBoard
from tests.unit.build.device.wires import TcpWire

_LOG_LINE = b"I (1234) wifi: a line of another task\r\n"


def _without_network():
    """The words before a command that leave it only a loopback of its own."""
    for options in (["--net"], ["--net", "--map-root-user"]):
        words = ["unshare", *options, "sh", "-c", 'ip link set lo up && exec "$0" "$@"']
        if shutil.which("unshare") and not subprocess.run([*words, "true"], capture_output=True).returncode:
            return words
    pytest.skip("an empty network namespace needs unshare, ip (iproute2), and root or user namespaces")


class LinkedBoard(UsbBoard):
    """Its port is a socket, which can be disconnected and comes back under the same name."""

    def __init__(self, program, folder, **hardware):
        prefix = _without_network()
        self.bytes_per_s = 90_000
        self.bytes_per_fault = 0
        """The mean distance of faults in each direction; 0 for none."""
        self.filter = lambda data: data
        """What the board gets of the computer's bytes."""
        self.received = bytearray()
        self._noise = random.Random(1)
        super().__init__(program, folder, **hardware)
        self._command_line[:0] = prefix
        self.wires[1].cut()
        self.wires = self.wires[0], TcpWire(self, has_lines=False)
        self.port = self.wires[1].port
        send = self.send
        self.send = lambda data: send(self._carry(data, _LOG_LINE))

    def receive(self, data):
        if self._node is not None:
            self.received += data
            data = self.filter(self._carry(data, b""))
        super().receive(data)

    def disconnect(self):
        with suppress(OSError):
            self.wires[1]._client.shutdown(socket.SHUT_RDWR)

    def _carry(self, data, inserted):
        if self._node is None:
            return data
        time.sleep(len(data) / self.bytes_per_s)
        if not self.bytes_per_fault or self._noise.random() > len(data) / self.bytes_per_fault:
            return data
        at = self._noise.randrange(len(data))
        flipped = bytes([data[at] ^ 1 << self._noise.randrange(8)])
        middle, skipped = self._noise.choice(
            [(flipped, 1), (b"", self._noise.randint(1, 200)), (inserted, 0)]
        )
        return data[:at] + middle + data[at + skipped :]


@contextmanager
def linked_board(program, folder, **hardware):
    """A board with an empty flash."""
    board = LinkedBoard(program, folder, **hardware)
    try:
        yield board
    finally:
        board.power_off()
        board.disconnect()
        for wire in board.wires:
            wire.cut()
