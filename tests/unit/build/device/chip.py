"""An emulated ESP32-S3 as its serial port shows it: the loader in its ROM, esptool's stub, the flash, and a firmware
that starts when the flash has one.

It takes bytes and the two control lines, and gives bytes; `wires.py` connects it.
"""

import struct
import zlib
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum
from hashlib import md5
from typing import ClassVar

END, ESCAPE = 0xC0, 0xDB
_ROM_BANNER = b"ESP-ROM:esp32s3-20210327\r\n"
_DOWNLOAD = _ROM_BANNER + b"boot:0x0 (DOWNLOAD(USB/UART0))\r\nwaiting for download\r\n"
_INVALID, _BAD_CHECKSUM = 0x05, 0xC1
_INFLATE_FAILED = 0x0B
_SPI_COMMAND, _SPI_USER2, _SPI_DATA = 0x60002000, 0x60002020, 0x60002058
_WATCHDOG, _WATCHDOG_LOCK = 0x60008098, 0x600080B0
_MAC, _SECURE_BOOT, _ENCRYPTION = 0x60007044, 0x60007038, 0x60007034
_FLASH_CAP, _PSRAM = 0x60007050, 0x60007054
_MAGIC, _MAGIC_OF_S3 = 0x40001000, 9  # esptool-js identifies a chip by this word of its ROM
_PSRAM_CODES = {0: 0, 8: 1, 2: 2, 16: 3}
_SPI_START = 1 << 18
_READ_ID = 0x9F


class Mode(Enum):
    """What runs on the chip."""

    ROM = "rom"
    STUB = "stub"
    APP = "app"
    HUNG = "hung"


@dataclass
class Faults:
    """What goes wrong. Blocks are those that write flash."""

    vanish_after_blocks: int = 0
    lose_every: int = 0
    bad_cells: frozenset[int] = frozenset()
    stays_in_download_mode: bool = False
    is_silent: bool = False


@dataclass
class Chip:
    """One chip. `firmware` answers the lines of a console once the flash has something that starts."""

    chip_id: int = 9
    flash_bytes: int = 8 << 20
    mac: bytes = bytes.fromhex("f412fa010203")
    psram_mb: int = 0
    flash_in_package: bool = False
    security: int = 0
    secure_boot: bool = False
    encrypted: bool = False
    faults: Faults = field(default_factory=Faults)
    firmware: Callable[[str], str] = lambda line: ""
    banner: str = "kube32 starts\r\n"

    send: Callable[[bytes], None] = lambda data: None
    vanish: Callable[[], None] = lambda: None

    mode: Mode = Mode.APP
    starts: int = 0
    blocks: int = 0
    baud_rates: list[int] = field(default_factory=list)
    largest_block: int = 0

    def __post_init__(self) -> None:
        self.flash = bytearray(b"\xff" * self.flash_bytes)
        self._registers: dict[int, int] = {
            _MAGIC: _MAGIC_OF_S3 if self.chip_id == 9 else 0,
            _MAC: int.from_bytes(self.mac[2:], "big"),
            _MAC + 4: int.from_bytes(self.mac[:2], "big"),
            _FLASH_CAP: self.flash_in_package << 27,
            _PSRAM: _PSRAM_CODES[self.psram_mb] << 3,
            _SECURE_BOOT: self.secure_boot << 20,
            _ENCRYPTION: self.encrypted << 18,
        }
        self._pending = b""
        self._frames = 0
        self._at = 0
        self._inflate = zlib.decompressobj()
        self._was_held = False

    # --- the outside ---

    def set_lines(self, dtr: bool, rts: bool) -> None:
        """The circuit of all boards: RTS alone holds the chip in reset, DTR alone pulls GPIO 0 down."""
        is_held = rts and not dtr
        self._was_held = self._was_held or is_held
        # GPIO 0 is read a moment after the reset, by when the host has set both lines.
        if self._was_held and not is_held and not (dtr and rts):
            self._was_held = False
            self.start(download=dtr)

    def start(self, *, download: bool = False) -> None:
        """A reset."""
        self._pending = b""
        if self.faults.is_silent:
            self.mode = Mode.HUNG
        elif download or self.faults.stays_in_download_mode:
            self.mode = Mode.ROM
            self.send(_DOWNLOAD)
        else:
            self.mode = Mode.APP
            self.starts += 1
            self.send(_ROM_BANNER + b"boot:0x8 (SPI_FAST_FLASH_BOOT)\r\n")
            self.send(self.banner.encode() if self.has_firmware else b"invalid header: 0xffffffff\r\n")

    @property
    def has_firmware(self) -> bool:
        """Whether the flash has a bootloader, a partition table and an app."""
        return (
            self.flash[0] == 0xE9 and self.flash[0x8000:0x8002] == b"\xaa\x50" and self.flash[0x20000] == 0xE9
        )

    def receive(self, data: bytes) -> None:
        """Bytes from the host."""
        self._pending += data
        if self.mode == Mode.APP:
            *lines, self._pending = self._pending.replace(b"\r", b"\n").split(b"\n")
            for line in lines if self.has_firmware else ():
                if answer := self.firmware(line.decode(errors="replace")):
                    self.send(answer.encode())
        elif self.mode in (Mode.ROM, Mode.STUB):
            self._take_frames()

    # --- the loader's protocol ---

    def _take_frames(self) -> None:
        *frames, self._pending = self._pending.split(bytes([END]))
        for frame in frames:
            if not frame:
                continue
            self._frames += 1
            if self.faults.lose_every and self._frames % self.faults.lose_every == 0:
                frame = frame[:-1] + bytes([frame[-1] ^ 0x20])
            packet = frame.replace(b"\xdb\xdc", b"\xc0").replace(b"\xdb\xdd", b"\xdb")
            has_whole_payload = int.from_bytes(packet[2:4], "little") == len(packet) - 8
            if has_whole_payload and packet[0] == 0:
                self._command(packet[1], packet[8:], packet[4])

    def _say(self, packet: bytes) -> None:
        self.send(b"\xc0" + packet.replace(b"\xdb", b"\xdb\xdd").replace(b"\xc0", b"\xdb\xdc") + b"\xc0")

    def _reply(self, command: int, value: int = 0, data: bytes = b"", error: int = 0) -> None:
        status = bytes([error != 0, error]) + (b"" if self.mode == Mode.STUB else b"\0\0")
        self._say(struct.pack("<BBHI", 1, command, len(data) + len(status), value) + data + status)

    def _command(self, command: int, data: bytes, checksum: int) -> None:
        handler = self._HANDLERS.get(command)
        if handler is None:
            self._reply(command, error=_INVALID)
        elif command in (0x03, 0x07, 0x11) and _checksum(data[16:]) != checksum:
            self._reply(command, error=_BAD_CHECKSUM)
        else:
            handler(self, command, data)

    def _sync(self, command: int, _data: bytes) -> None:
        for _ in range(8):
            self._reply(command, 0 if self.mode == Mode.STUB else 0x20120707)

    def _read_register(self, command: int, data: bytes) -> None:
        self._reply(command, self._registers.get(*struct.unpack("<I", data[:4]), 0))

    def _write_register(self, command: int, data: bytes) -> None:
        address, value, mask, _ = struct.unpack("<IIII", data[:16])
        self._registers[address] = self._registers.get(address, 0) & ~mask | value & mask
        if address == _SPI_COMMAND and value & _SPI_START:
            self._registers[_SPI_COMMAND] = 0
            asks_id = self._registers[_SPI_USER2] & 0xFF == _READ_ID
            size = self.flash_bytes.bit_length() - 1
            self._registers[_SPI_DATA] = size << 16 | 0x40C8 if asks_id else 0
        self._reply(command)
        if address == _WATCHDOG_LOCK and value == 0 and self._registers.pop(_WATCHDOG, 0) >> 31:
            self.start()

    def _tell_security(self, command: int, _data: bytes) -> None:
        self._reply(command, data=struct.pack("<I8BII", self.security, *[0] * 8, self.chip_id, 0))

    def _accept(self, command: int, _data: bytes) -> None:
        self._reply(command)

    def _end_memory(self, command: int, data: bytes) -> None:
        self._reply(command)
        if struct.unpack("<II", data[:8])[1]:
            self.mode = Mode.STUB
            self._say(b"OHAI")

    def _change_baud(self, command: int, data: bytes) -> None:
        self._reply(command)
        self.baud_rates.append(struct.unpack("<I", data[:4])[0])

    def _begin(self, command: int, data: bytes) -> None:
        self._at = struct.unpack("<IIII", data[:16])[3]
        self._inflate = zlib.decompressobj()
        self._reply(command)

    def _write(self, command: int, data: bytes) -> None:
        self.blocks += 1
        if self.blocks == self.faults.vanish_after_blocks:
            self.vanish()
            return
        size = struct.unpack("<I", data[:4])[0]
        self.largest_block = max(self.largest_block, size)
        block = data[16 : 16 + size]
        try:
            written = self._inflate.decompress(block) if command == 0x11 else block
        except zlib.error:  # such as a block that is repeated because its reply was lost
            self._reply(command, error=_INFLATE_FAILED)
            return
        self._program(self._at, written)
        self._at += len(written)
        self._reply(command)

    def _program(self, at: int, data: bytes) -> None:
        self.flash[at : at + len(data)] = data
        for cell in self.faults.bad_cells:
            if at <= cell < at + len(data):
                self.flash[cell] ^= 0x01

    def _digest(self, command: int, data: bytes) -> None:
        at, size = struct.unpack("<II", data[:8])
        digest = md5(self.flash[at : at + size])
        self._reply(command, data=digest.digest() if self.mode == Mode.STUB else digest.hexdigest().encode())

    def _erase_all(self, command: int, _data: bytes) -> None:
        self.flash[:] = b"\xff" * len(self.flash)
        self._reply(command)

    def _erase(self, command: int, data: bytes) -> None:
        at, size = struct.unpack("<II", data[:8])
        self.flash[at : at + size] = b"\xff" * size
        self._reply(command)

    def _read(self, command: int, data: bytes) -> None:
        at, size, block, _ = struct.unpack("<IIII", data[:16])
        whole = bytes(self.flash[at : at + size])
        self._reply(command)
        # The host acknowledges each block. Those packets are shorter than commands, and nobody waits for them.
        for begin in range(0, size, block):
            self._say(whole[begin : begin + block])
        self._say(md5(whole).digest())

    _HANDLERS: ClassVar[dict[int, Callable[["Chip", int, bytes], None]]] = {
        0x02: _begin, 0x03: _write, 0x04: _accept, 0x05: _accept, 0x06: _end_memory, 0x07: _accept,
        0x08: _sync, 0x09: _write_register, 0x0A: _read_register, 0x0B: _accept, 0x0D: _accept,
        0x0F: _change_baud, 0x10: _begin, 0x11: _write, 0x12: _accept, 0x13: _digest, 0x14: _tell_security,
        0xD0: _erase_all, 0xD1: _erase, 0xD2: _read,
    }  # fmt: skip


def _checksum(data: bytes) -> int:
    value = 0xEF
    for byte in data:
        value ^= byte
    return value
