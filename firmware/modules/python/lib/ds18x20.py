"""DS18B20, DS1822 and DS18S20 thermometers, with MicroPython's interface."""

import struct

from onewire import OneWire, OneWireError


class DS18X20:
    """All thermometers on a bus."""

    def __init__(self, onewire: OneWire) -> None:
        self.ow = onewire

    def _command(self, rom: bytes | None, data: bytes) -> None:
        self.ow.reset(True)
        self.ow.write((b"\x55" + bytes(rom) if rom else b"\xcc") + data)

    def scan(self) -> list[bytearray]:
        """Their ROM codes."""
        return [rom for rom in self.ow.scan() if rom[0] in (0x10, 0x22, 0x28)]

    def convert_temp(self) -> None:
        """Starts a measurement on each, which takes up to 750 ms."""
        self._command(None, b"\x44")

    def read_scratch(self, rom: bytes) -> bytearray:
        """The nine bytes of the scratchpad."""
        self._command(rom, b"\xbe")
        self.ow.readinto(scratchpad := bytearray(9))
        if self.ow.crc8(scratchpad):
            raise OneWireError("CRC error")
        return scratchpad

    def write_scratch(self, rom: bytes, buf: bytes) -> None:
        """Sets the two alarm limits and the resolution."""
        self._command(rom, b"\x4e" + bytes(buf))

    def read_temp(self, rom: bytes) -> float:
        """The last measurement in degrees Celsius."""
        raw, _, remaining, per_degree = struct.unpack_from("<hIBB", self.read_scratch(rom))
        if rom[0] == 0x10:  # a DS18S20 has half degrees, which its counters refine
            return (raw >> 1) + 0.75 - remaining / per_degree
        return raw / 16
