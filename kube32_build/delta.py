"""Encodes a file as its difference from a similar one. firmware/include/kube32/base/delta.hpp decodes it.

The built-in drivers share most of their code, so this saves more than half of their flash.
A byte N below 128 is followed by N + 1 literal bytes. Any other is followed by a little-endian 16-bit offset, and
copies N - 124 bytes from there. Offsets count through the base and then through the output.
"""

from collections import defaultdict

_SHORTEST, _LONGEST, _LITERALS = 4, 131, 128
_COPY = 128 - _SHORTEST


def encode(base: bytes, data: bytes) -> bytes:
    """Raises ValueError if both together exceed 64 KiB."""
    text, output, literals = base + data, bytearray(), bytearray()
    if len(text) > 1 << 16:
        raise ValueError(
            f"the base and the data ({len(text)} bytes) exceed the 64 KiB limit of 16-bit offsets"
        )
    seen: dict[bytes, list[int]] = defaultdict(list)

    def flush() -> None:
        for start in range(0, len(literals), _LITERALS):
            run = literals[start : start + _LITERALS]
            output.extend([len(run) - 1, *run])
        literals.clear()

    position, indexed = len(base), 0
    while position < len(text):
        for start in range(indexed, position):
            seen[text[start : start + _SHORTEST]].append(start)
        indexed = position
        candidates = seen[text[position : position + _SHORTEST]]
        length, offset = max(
            ((_common(text, start, position), start) for start in candidates), default=(0, 0)
        )
        if length < _SHORTEST:
            literals.append(text[position])
            position += 1
        else:
            flush()
            output.extend([_COPY + length, *offset.to_bytes(2, "little")])
            position += length
    flush()
    return bytes(output)


def _common(text: bytes, earlier: int, later: int) -> int:
    """The length of the common prefix at two offsets. Equal leading bytes XOR to leading zeros."""
    most = min(_LONGEST, len(text) - later)
    different = int.from_bytes(text[earlier : earlier + most]) ^ int.from_bytes(text[later : later + most])
    return most - (different.bit_length() + 7) // 8
