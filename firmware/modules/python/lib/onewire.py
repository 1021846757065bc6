"""A 1-Wire bus, with MicroPython's interface. Its parts need their own supply."""

import _k32


class OneWireError(Exception):
    """No part answers, or its data are damaged."""


class OneWire:
    """A bus on a pin with a pull-up resistor."""

    SEARCH_ROM, MATCH_ROM, SKIP_ROM = 0xF0, 0x55, 0xCC

    def __init__(self, pin: object) -> None:
        self.pin = pin

    def _transfer(self, flags: int, data: bytes, count: int = 0) -> bytearray:
        """The flag 1 resets the bus first. With the flag 2, the lengths of the buffers count bits."""
        _k32.onewire_transfer(getattr(self.pin, "_number", self.pin), flags, data, read := bytearray(count))
        return read

    def reset(self, required: bool = False) -> bool:
        """Returns whether a part is present."""
        try:
            self._transfer(1, b"")
            return True
        except OSError as error:
            if error.errno != 19:  # ENODEV
                raise
        if required:
            raise OneWireError("no part answers")
        return False

    def readbit(self) -> int:
        """Reads one time slot."""
        return self._transfer(2, b"", 1)[0] & 1

    def readbyte(self) -> int:
        """Reads eight."""
        return self._transfer(0, b"", 1)[0]

    def readinto(self, buf: bytearray) -> None:
        """Fills the buffer."""
        for at in range(0, len(buf), 64):
            buf[at : at + 64] = self._transfer(0, b"", min(64, len(buf) - at))

    def writebit(self, value: int) -> None:
        """Writes one time slot."""
        self._transfer(2, b"\1" if value else b"\0")

    def writebyte(self, value: int) -> None:
        """Writes eight."""
        self.write([value & 0xFF])

    def write(self, buf: bytes) -> None:
        """Writes the bytes."""
        for at in range(0, len(buf), 64):
            self._transfer(0, bytes(buf[at : at + 64]))

    def select_rom(self, rom: bytes) -> None:
        """Resets the bus, and addresses one part."""
        self.reset()
        self.write(b"\x55" + bytes(rom))

    def scan(self) -> list[bytearray]:
        """The ROM codes of all parts. Where two first differ, the one with a 1 comes first."""
        found, branches = [], [(bytearray(8), 0)]  # a code, and how many of its bits are decided
        while branches and self.reset():
            rom, decided = branches.pop()
            self.writebyte(OneWire.SEARCH_ROM)
            choice = b""
            for index in range(64):
                pair = self._transfer(2, choice, 2)[0] & 3  # the parts' bit, then its complement
                if index >= decided and pair == 0:
                    branches.append((rom[:], index + 1))
                if index >= decided and pair != 2:
                    rom[index >> 3] |= 1 << (index & 7)
                choice = bytes([rom[index >> 3] >> (index & 7) & 1])
            self._transfer(2, choice)
            if self.crc8(rom):
                raise OneWireError("CRC error")
            found.append(rom)
        return found

    def crc8(self, data: bytes) -> int:
        """0 for data that end with their CRC."""
        crc = 0
        for byte in data:
            crc ^= byte
            for _ in range(8):
                crc = crc >> 1 ^ 0x8C * (crc & 1)
        return crc
