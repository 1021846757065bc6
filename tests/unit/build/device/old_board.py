"""The flash of a board with early firmware of the public Kube32: its partitions, and a FAT partition with files under
ESP-IDF's wear levelling.
"""

import struct

from kube32_build.generate import partitions

from kube32.boards.partition_table import Partition

LAYOUT = """
nvs,      data, nvs,   0x9000,   0x8000
phy_init, data, phy,   0x11000,  0x1000
factory,  app,  factory, 0x20000, 0x300000
storage,  data, fat,   0x320000, 0x380000
journal,  data, 0x40,  0x6A0000, 0x100000
"""
STORAGE, STORAGE_BYTES = 0x320000, 0x380000
_SECTOR, _CLUSTER = 512, 4096
_PAGE, _RECORD = 4096, 16
_TABLE_SECTORS, _ENTRIES = 8, 512


def table() -> bytes:
    """The partition table."""
    types = {"nvs": 2, "phy": 1, "factory": 0, "fat": 0x81, "0x40": 0x40}
    found = []
    for number, line in enumerate(LAYOUT.strip().splitlines(), 1):
        name, kind, subtype, offset, size = (column.strip() for column in line.split(","))
        made = Partition(
            number, name, {"app": 0, "data": 1}[kind], types[subtype], int(offset, 0), int(size, 0)
        )
        found.append(made)
    return partitions.binary(found)


def storage(name: str, content: bytes, moves: int = 0) -> bytes:
    """A FAT partition with one file, whose empty sector has wandered so many times."""
    boot = bytearray(_SECTOR)
    struct.pack_into("<HBHBHH", boot, 11, _SECTOR, _CLUSTER // _SECTOR, 1, 1, _ENTRIES, 0)
    struct.pack_into("<H", boot, 22, _TABLE_SECTORS)
    boot[510:] = b"\x55\xaa"
    count = -(-len(content) // _CLUSTER)
    links = bytearray(_TABLE_SECTORS * _SECTOR)
    for cluster in range(2, 2 + count):
        following = 0xFFF if cluster == 1 + count else cluster + 1
        at, shift = cluster * 3 // 2, 4 * (cluster % 2)
        value = int.from_bytes(links[at : at + 2], "little") | following << shift
        links[at : at + 2] = value.to_bytes(2, "little")
    stem, _, ending = name.upper().partition(".")
    entry = struct.pack("<8s3s15xHI", stem.ljust(8).encode(), ending.ljust(3).encode(), 2, len(content))
    volume = bytes(boot) + links + entry.ljust(_ENTRIES * 32, b"\0") + content
    return _levelled(volume, moves)


def _levelled(volume: bytes, moves: int) -> bytes:
    """Moves the empty sector as ESP-IDF does: the one behind it takes its place."""
    state_bytes = -(-(64 + STORAGE_BYTES // _PAGE * _RECORD) // _PAGE) * _PAGE
    count = (STORAGE_BYTES - _PAGE - 2 * state_bytes) // _PAGE
    padded = volume.ljust((count - 1) * _PAGE, b"\0")
    pages = [b"\xff" * _PAGE, *(padded[at : at + _PAGE] for at in range(0, len(padded), _PAGE))]
    rounds, empty = 0, 0
    for _ in range(moves):
        following = (empty + 1) % count
        pages[empty] = pages[following]
        empty += 1
        if empty == count:
            empty, rounds = 0, rounds + 1
    state = (
        struct.pack("<IIIIIIII", 0, count, rounds, 0, 16, _PAGE, 2, 7).ljust(64, b"\0")
        + b"r" * _RECORD * empty
    )
    return (b"".join(pages) + state.ljust(state_bytes, b"\xff") * 2).ljust(STORAGE_BYTES, b"\xff")
