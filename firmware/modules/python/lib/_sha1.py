"""The module `hashlib` with SHA-1 (FIPS 180-4), which WebSockets need. It is too weak for signatures."""

import struct

from uhashlib import sha256 as sha256  # with this prefix, it is always the module in C


def _rotated(word: int, bits: int) -> int:
    return (word << bits | word >> 32 - bits) & 0xFFFFFFFF


def _compressed(state: list[int], block: bytes) -> list[int]:
    words = list(struct.unpack(">16I", block))
    a, b, c, d, e = state
    for step in range(80):
        if step < 20:
            mixed = (d ^ b & (c ^ d)) + 0x5A827999
        elif 40 <= step < 60:
            mixed = (b & c | d & (b | c)) + 0x8F1BBCDC
        else:
            mixed = (b ^ c ^ d) + (0x6ED9EBA1 if step < 40 else 0xCA62C1D6)
        word = words.pop(0)
        words.append(_rotated(word ^ words[1] ^ words[7] ^ words[12], 1))
        a, b, c, d, e = (_rotated(a, 5) + mixed + e + word) & 0xFFFFFFFF, a, _rotated(b, 30), c, d
    return [(state[index] + word) & 0xFFFFFFFF for index, word in enumerate((a, b, c, d, e))]


class sha1:
    def __init__(self, data: bytes | str = b"") -> None:
        self._state = [0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476, 0xC3D2E1F0]
        self._rest, self._count = b"", 0
        self.update(data)

    def update(self, data: bytes | str) -> None:
        data = bytes(memoryview(data))
        self._count += len(data)
        data = self._rest + data
        whole = len(data) & ~63
        for start in range(0, whole, 64):
            self._state = _compressed(self._state, data[start : start + 64])
        self._rest = data[whole:]

    def digest(self) -> bytes:
        last = sha1()
        last._state = self._state
        last.update(
            self._rest + b"\x80" + bytes((55 - self._count) % 64) + struct.pack(">Q", 8 * self._count)
        )
        return struct.pack(">5I", *last._state)
