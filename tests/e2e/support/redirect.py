"""Puts a link in front of a port that a process finds by itself, such as that of a kubelet."""

import struct
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.e2e.support.clocks import compile_preload


class Redirect:
    """For the new connections of processes that are started within `used`."""

    def __init__(self, folder):
        self._library, self._file = folder / "redirect.so", folder / "redirect.ports"
        compile_preload(Path(__file__).with_name("redirect.c"), self._library)
        self._file.write_bytes(bytes(4))

    def set(self, port, instead):
        with self._file.open("r+b") as file:
            file.write(struct.pack("!HH", port, instead))

    @contextmanager
    def used(self):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("LD_PRELOAD", str(self._library))
            patch.setenv("KUBE32_TEST_REDIRECT", str(self._file))
            yield
