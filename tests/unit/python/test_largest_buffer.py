"""The library does not grow at the expense of a program's heap."""

import pytest
from tests.unit.python.largest_buffer import PROGRAMS, largest_buffer

pytestmark = pytest.mark.tier("slow")


# The least sizes, in bytes. largest_buffer.py prints the current ones.
LEAST = {
    "http": 41792,
    "sensor": 34752,
    "screen": 41984,
    "driver": 35904,
    "logger": 42496,
    "logger without settings": 47168,
    "logger with a folder": 42432,
    "logger that lists": 38848,
    "logger that renames": 38912,
    "logger that iterates": 37440,
    "logger without os": 46400,
    "requests client": 38400,
    "tcp client": 40768,
    "ssl client": 36736,
    "verifying client": 36480,
    "tls client": 37888,
    "asyncio client": 28992,
    "asyncio client with ssl": 25600,
    "socket server": 40000,
    "asyncio server": 27520,
}


@pytest.mark.parametrize("name", PROGRAMS)
def test_the_largest_buffer_does_not_shrink(tmp_path, name):
    assert largest_buffer(name, tmp_path) >= LEAST[name]
