"""Forwards transfers to the parts that a test in virtual time has written in Python (kube32.testing.parts).

Such a part hides a scripted or built-in one at its place. As in models/forwarded_parts.hpp.
"""

from kube32.system import virtual_time
from kube32.system.virtual_time.protocol import SPI_CHUNK_BYTES, Bus


def i2c_addresses() -> set[int]:
    """Returns the addresses at which the test has a part."""
    clock = virtual_time.current
    return {address for address in range(0x80) if clock and clock.has_part(Bus.I2C, address)}


def on_i2c(address: int, written: bytes, count: int) -> tuple[int, int, bytes] | None:
    """Returns 0 or an error, the delay in milliseconds and the read bytes. None if the test has no such part."""
    clock = virtual_time.current
    if clock is None or not clock.has_part(Bus.I2C, address):
        return None
    return clock.transfer(Bus.I2C, address, count, written)


def on_spi(chip_select: int, written: bytes, *, is_newly_selected: bool) -> bytes:
    """Returns one byte for each written one, or nothing if the test has no such part."""
    clock = virtual_time.current
    if clock is None or not clock.has_part(Bus.SPI, chip_select):
        return b""
    reply = bytearray()
    for start in range(0, len(written), SPI_CHUNK_BYTES):
        chunk = written[start : start + SPI_CHUNK_BYTES]
        _, _, read = clock.transfer(Bus.SPI, chip_select, is_newly_selected and start == 0, chunk)
        reply += read.ljust(len(chunk), b"\xff")
    return bytes(reply)


def on_uart(port: int, written: bytes, wire_ms: int) -> bool:
    """Returns whether the test has a part on this port. Its reply arrives through Board.receive_on_uart."""
    clock = virtual_time.current
    if clock is None or not clock.has_part(Bus.UART, port):
        return False
    clock.transfer(Bus.UART, port, wire_ms, written)
    return True
