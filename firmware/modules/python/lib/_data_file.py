"""Reads a data file from the packed program. It keeps no file of the node open, so the pod can migrate."""

import binascii
import io

import _k32
from micropython import const

_EBADF = const(9)


class DataFile(io.IOBase):
    def __init__(self, start: int, size: int, is_text: bool) -> None:
        self._start = self._at = start
        self._end = start + size
        self._is_text = is_text
        self._chunk = b""
        self._chunk_at = 0

    _is_closed = False

    def _check(self) -> None:
        if self._is_closed:
            raise OSError(_EBADF)

    def write(self, data: bytes | str) -> int:
        raise OSError(_EBADF)

    def _fill(self) -> int:
        """Returns the index of the position in the chunk."""
        if not 0 <= self._at - self._chunk_at < len(self._chunk):
            first = self._at // 3 * 3
            with open("/python/code", "rb", -2) as program:  # see streams.c
                program.seek(first // 3 * 4)
                self._chunk = binascii.a2b_base64(program.read(384))[: self._end - first]
            self._chunk_at = first
            if not self._chunk:  # dev is replacing the program
                raise OSError(5)
        return self._at - self._chunk_at

    def readinto(self, buffer: bytearray, size: int = -1) -> int:
        self._check()
        count = 0
        if not 0 <= size < len(buffer):
            size = len(buffer)
        while count < size and self._at < self._end:
            index = self._fill()
            piece = self._chunk[index : index + size - count]
            buffer[count : count + len(piece)] = piece
            count += len(piece)
            self._at += len(piece)
        return count

    def read(self, size: int | None = -1) -> str | bytes:
        left = max(self._end - self._at, 0)
        data = bytearray(left if size is None or size < 0 else min(size, left))
        self.readinto(data)
        if not self._is_text:
            return bytes(data)
        while self._at < self._end:  # completes the last character
            index = self._fill()
            if self._chunk[index] & 0xC0 != 0x80:
                break
            data.append(self._chunk[index])
            self._at += 1
        text = str(data, "utf-8")
        return text + self.read(size - len(text)) if self._at < self._end and len(text) < size else text

    def readline(self, size: int = -1) -> str | bytes:
        self._check()
        line = b""
        while self._at < self._end and len(line) != size and not line.endswith(b"\n"):
            index = self._fill()
            piece = self._chunk[index : self._chunk.find(b"\n", index) + 1 or None]
            if size >= 0:
                piece = piece[: size - len(line)]
            line += piece
            self._at += len(piece)
        return line.decode() if self._is_text else line

    def readlines(self) -> list:
        return list(self)

    def __next__(self) -> str | bytes:
        if line := self.readline():
            return line
        raise StopIteration

    def seek(self, offset: int, whence: int = 0) -> int:
        self._check()
        self._at = max(self._start, (self._start, self._at, self._end)[whence] + offset)
        return self.tell()

    def tell(self) -> int:
        return self._at - self._start

    def close(self, *_: object) -> None:
        self._chunk = b""
        self._is_closed = True

    def _store(self, *arguments: object) -> None:
        """Copies itself to the file that `open` gives for these arguments. A partial copy would hide it."""
        target = open(*arguments)  # noqa: SIM115
        try:
            with target:
                while chunk := self.read(1024):
                    target.write(chunk)
        except Exception:
            _k32.fs_remove(arguments[0])
            raise

    def __enter__(self) -> object:
        return self

    __iter__ = __enter__
    __exit__ = close
