"""Reads files out of the FAT partition that boards of the public Kube32 have, through ESP-IDF's wear levelling.

Only what the file needs is read: over a serial line the whole partition takes a minute.
"""

import struct
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass

_SECTOR = 0x1000
# ESP-IDF's wear levelling: a state of 64 bytes and a record of 16 for each move of the empty sector; twice.
_STATE, _RECORD = struct.Struct("<IIIIIIII"), 16
_STATE_BYTES, _VERSION = 64, 2
_ENTRY = 32
_FOLDER, _LABEL = 0x10, 0x08
_MOST_ENTRIES = 4096
Read = Callable[[int, int], bytes]


class NoFileSystem(Exception):
    """There is no FAT file system, or it is damaged."""


@dataclass(frozen=True, slots=True)
class _Entry:
    name: str
    attributes: int
    cluster: int
    size: int


def paths(read: Read, size: int) -> list[str]:
    """The paths of all files. `read` gives bytes of the partition, which has `size`. Raises NoFileSystem."""
    return [path for path, _ in _Volume(_levelled(read, size)).files()]


def read_file(read: Read, size: int, name: str) -> bytes | None:
    """The first file of that name in any folder, None without one. Raises NoFileSystem."""
    volume = _Volume(_levelled(read, size))
    for _, entry in volume.files():
        if entry.name.lower() == name.lower():
            return volume.content(entry)
    return None


def _levelled(read: Read, size: int) -> Read:
    """Undoes the wear levelling: one sector is empty and wanders through the partition."""
    sectors = size // _SECTOR
    state_bytes = -(-(_STATE_BYTES + sectors * _RECORD) // _SECTOR) * _SECTOR
    first = size - _SECTOR - 2 * state_bytes
    if first <= _SECTOR:
        raise NoFileSystem("the partition is too small")
    state = read(first, state_bytes)
    _, count, rounds, _, _, block, version, _ = _STATE.unpack_from(state)
    if (version, block, count) != (_VERSION, _SECTOR, first // _SECTOR):
        raise NoFileSystem("the partition was never used")
    records = (state[at : at + _RECORD] for at in range(_STATE_BYTES, len(state), _RECORD))
    empty = next((number for number, record in enumerate(records) if record == b"\xff" * _RECORD), count - 1)
    usable = first - _SECTOR

    def levelled(at: int, length: int) -> bytes:
        found = b""
        while len(found) < length:
            place = (at + len(found) + usable - rounds * _SECTOR) % usable
            is_behind = place >= empty * _SECTOR
            in_one_piece = (usable if is_behind else empty * _SECTOR) - place
            found += read(place + _SECTOR * is_behind, min(length - len(found), in_one_piece))
        return found

    return levelled


class _Volume:
    """A FAT12 or FAT16 volume."""

    def __init__(self, read: Read) -> None:
        self._read = read
        boot = read(0, 512)
        self._sector, self._per_cluster, reserved, tables, entries, small = struct.unpack_from(
            "<HBHBHH", boot, 11
        )
        table, large = struct.unpack_from("<H8xI", boot, 22)[0], struct.unpack_from("<I", boot, 32)[0]
        if (
            boot[510:512] != b"\x55\xaa"
            or self._sector not in (512, 4096)
            or not self._per_cluster
            or not table
        ):
            raise NoFileSystem("it has no FAT file system")
        self._table = read(reserved * self._sector, table * self._sector)
        self._top = (reserved + tables * table) * self._sector, entries * _ENTRY
        self._data = self._top[0] + self._top[1]
        clusters = ((small or large) - self._data // self._sector) // self._per_cluster
        self._is_narrow = clusters < 4085

    def files(self) -> Iterator[tuple[str, _Entry]]:
        """Each file with its path, those of the top folder first."""
        folders = deque([("", self._read(*self._top))])
        seen = set()  # a damaged folder may contain itself
        while folders:
            prefix, folder = folders.popleft()
            for entry in _entries(folder):
                if not entry.attributes & (_FOLDER | _LABEL):
                    yield prefix + entry.name, entry
                elif entry.attributes & _FOLDER and entry.name.strip(".") and entry.cluster not in seen:
                    seen.add(entry.cluster)
                    content = self._chain(entry.cluster, _MOST_ENTRIES * _ENTRY)
                    folders.append((f"{prefix}{entry.name}/", content))

    def content(self, entry: _Entry) -> bytes:
        """The bytes of a file."""
        found = self._chain(entry.cluster, entry.size)
        if len(found) < entry.size:
            raise NoFileSystem(f"{entry.name} is truncated")
        return found[: entry.size]

    def _chain(self, cluster: int, most: int) -> bytes:
        """The bytes of the clusters from this one on. Those that lie behind each other are read at once."""
        found, size = b"", self._sector * self._per_cluster
        last = 0xFF0 if self._is_narrow else 0xFFF0
        while 2 <= cluster < last and len(found) < most:
            first, following = cluster, self._next(cluster)
            while following == cluster + 1 and len(found) + (following - first) * size < most:
                cluster, following = following, self._next(following)
            found += self._read(self._data + (first - 2) * size, (cluster - first + 1) * size)
            cluster = following
        return found

    def _next(self, cluster: int) -> int:
        at = cluster * 3 // 2 if self._is_narrow else cluster * 2
        value = int.from_bytes(self._table[at : at + 2], "little")
        if not self._is_narrow:
            return value
        return value >> 4 if cluster % 2 else value & 0xFFF


def _entries(folder: bytes) -> Iterator[_Entry]:
    """The entries of a folder, by their long names where they have one."""
    long = ""
    for at in range(0, len(folder) - _ENTRY + 1, _ENTRY):
        raw = folder[at : at + _ENTRY]
        if raw[0] == 0:
            return
        attributes = raw[11]
        if raw[0] == 0xE5:
            long = ""
        elif attributes == 0x0F:
            piece = (raw[1:11] + raw[14:26] + raw[28:32]).decode("utf-16-le", "replace")
            long = piece.partition("\0")[0] + long
        else:
            short = raw[:8].decode("cp437").rstrip() + "." + raw[8:11].decode("cp437").rstrip()
            cluster, size = struct.unpack_from("<HI", raw, 26)
            yield _Entry(long or short.removesuffix("."), attributes, cluster, size)
            long = ""
