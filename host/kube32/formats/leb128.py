"""LEB128, the variable-length integers of WebAssembly and DWARF. Protobuf's varints are the unsigned form."""


def read(data: bytes, position: int) -> tuple[int, int]:
    """An unsigned number and the position after it. Raises IndexError if the data ends within it."""
    value = shift = 0
    while True:
        group = data[position]
        position += 1
        value |= (group & 0x7F) << shift
        if group < 0x80:
            return value, position
        shift += 7


def read_signed(data: bytes, position: int) -> tuple[int, int]:
    """As `read`, for a signed number."""
    value, end = read(data, position)
    bits = 7 * (end - position)
    return value - (1 << bits) if value >> (bits - 1) else value, end


def encode(value: int) -> bytes:
    """The shortest form of an unsigned number."""
    return bytes((value,)) if value < 0x80 else padded(value, (value.bit_length() + 6) // 7)


def encode_signed(value: int) -> bytes:
    """The shortest form of a signed number."""
    return padded(value, max(value, ~value).bit_length() // 7 + 1)


def padded(value: int, size: int) -> bytes:
    """A number, signed or not, in exactly `size` bytes. It must fit."""
    last = 7 * (size - 1)
    return bytes([*(value >> shift & 0x7F | 0x80 for shift in range(0, last, 7)), value >> last & 0x7F])
