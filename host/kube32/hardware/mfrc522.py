"""An MFRC522 reader and one ISO 14443-A tag, from their specifications. As in models/mfrc522.cpp."""

from functools import reduce
from operator import xor

_COMMAND, _COM_IRQ, _DIV_IRQ, _FIFO_DATA, _FIFO_LEVEL, _BIT_FRAMING = 0x01, 0x04, 0x05, 0x09, 0x0A, 0x0D
_TX_MODE, _RX_MODE, _TX_CONTROL, _TX_ASK, _CRC_RESULT, _T_MODE, _VERSION = (
    0x12,
    0x13,
    0x14,
    0x15,
    0x21,
    0x2A,
    0x37,
)
_CALC_CRC, _TRANSCEIVE, _SOFT_RESET = 0x03, 0x0C, 0x0F
_TX_IRQ, _RX_IRQ, _TIMER_IRQ, _CRC_IRQ = 0x40, 0x20, 0x01, 0x04
_REQA, _WUPA, _HLTA, _SELECT, _CASCADE_TAG = b"\x26", b"\x52", b"\x50\x00", 0x93, b"\x88"
_FIFO_BYTES = 64


def _with_crc(data: bytes) -> bytes:
    crc = 0x6363
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x8408 if crc & 1 else 0)
    return data + crc.to_bytes(2, "little")


class Tag:
    """Wakes, is selected one cascade level at a time, and halts. Any other frame sends it back to sleep."""

    def __init__(self, uid: bytes = b"") -> None:
        self.uid = uid
        self._level: int | None = None  # the levels selected so far; None while it sleeps
        self._is_halted = False

    def answer(self, frame: bytes, last_bits: int) -> bytes:
        """Empty if it stays silent."""
        level, self._level, levels = self._level, None, len(self.uid) // 3
        if level is None:
            if (
                not levels
                or last_bits != 7
                or not (frame == _WUPA or (frame == _REQA and not self._is_halted))
            ):
                return b""
            self._level = 0
            return bytes([(levels - 1) << 6 | 4, 0])
        if last_bits:
            return b""
        if level == levels:
            self._is_halted |= frame == _with_crc(_HLTA)
            return b""
        is_last = level == levels - 1
        part = self.uid[-4:] if is_last else _CASCADE_TAG + self.uid[3 * level : 3 * level + 3]
        part += bytes([reduce(xor, part)])
        if frame == bytes([_SELECT + 2 * level, 0x20]):
            self._level = level
            return part
        if frame == _with_crc(bytes([_SELECT + 2 * level, 0x70]) + part):
            self._level = level + 1
            return _with_crc(bytes([4 if not is_last else 8 if levels == 1 else 0]))
        return b""


class Mfrc522:
    """A frame is exchanged at once. The tag hears it only with the antenna on and 100% ASK."""

    def __init__(self) -> None:
        self.tag = Tag()
        self._reset()

    def _reset(self) -> None:
        self._registers = bytearray(64)
        for register, value in ((_COMMAND, 0x20), (_COM_IRQ, 0x14), (_TX_CONTROL, 0x80), (_VERSION, 0x92)):
            self._registers[register] = value
        self._fifo = bytearray()
        self.tag = Tag(self.tag.uid)  # it loses power

    def read(self, register: int) -> int:
        """One byte of a register."""
        if register == _FIFO_DATA:
            return self._fifo.pop(0) if self._fifo else 0
        return len(self._fifo) if register == _FIFO_LEVEL else self._registers[register]

    def write(self, register: int, value: int) -> None:
        """One byte to a register."""
        registers = self._registers
        if register == _FIFO_DATA:
            self._fifo = (self._fifo + bytes([value]))[:_FIFO_BYTES]
        elif register == _FIFO_LEVEL:
            self._fifo = bytearray() if value & 0x80 else self._fifo
        elif register in (_COM_IRQ, _DIV_IRQ):  # bit 7 says whether the marked bits are set or cleared
            registers[register] = (registers[register] & ~value | (value if value & 0x80 else 0)) & 0x7F
        elif register != _VERSION:
            registers[register] = value
        command = registers[_COMMAND] & 15
        if (register, command) == (_COMMAND, _SOFT_RESET):
            self._reset()
        elif (register, command) == (_COMMAND, _CALC_CRC):
            registers[_CRC_RESULT + 1], registers[_CRC_RESULT] = _with_crc(bytes(self._fifo))[-2:]
            registers[_DIV_IRQ] |= _CRC_IRQ
            self._fifo.clear()
        elif (register, command) == (_BIT_FRAMING, _TRANSCEIVE) and value & 0x80:
            self._transceive(value & 7)
        elif register == _TX_CONTROL and not value & 3:
            self.tag = Tag(self.tag.uid)

    def _transceive(self, last_bits: int) -> None:
        registers, frame, answer = self._registers, bytes(self._fifo), b""
        if registers[_TX_CONTROL] & 3 and registers[_TX_ASK] & 0x40:
            answer = self.tag.answer(_with_crc(frame) if registers[_TX_MODE] & 0x80 else frame, last_bits)
        if registers[_RX_MODE] & 0x80:
            answer = answer[:-2] if answer == _with_crc(answer[:-2]) else b""
        self._fifo = bytearray(answer)
        registers[_COM_IRQ] |= _TX_IRQ | (
            _RX_IRQ if answer else _TIMER_IRQ if registers[_T_MODE] & 0x80 else 0
        )
