"""A limit that held a program in an earlier release still holds it."""

import pytest

from tests.python.largest_buffer import PROGRAMS, largest_buffer

# With 0.6.0 (1ae0a7d3) and 0.7.0 (cd77f52a), as largest_buffer.py prints them.
RELEASED = {
    "http": (41792, 41664),
    "sensor": (34752, 34624),
    "screen": (41984, 41856),
    "driver": (35904, 35904),
    "logger": (42496, 39296),
    "logger without settings": (47168, 46144),
    "logger with a folder": (42432, 39232),
    "logger that lists": (34688, 38848),
    "logger that renames": (38912, 37504),
    "logger that iterates": (32896, 37440),
    "logger without os": (46400, 44736),
    # Measured with 0.7.0 only, the first release with sockets.
    "requests client": (45696,),
    "tcp client": (40832,),
    "ssl client": (38336,),
    "verifying client": (38144,),
    "tls client": (38400,),
    "asyncio client": (29312,),
    "asyncio client with ssl": (26560,),
    "socket server": (40000,),
    "asyncio server": (27776,),
}


@pytest.mark.parametrize("name", PROGRAMS)
def test_the_largest_buffer_is_no_smaller_than_in_any_release(tmp_path, name):
    assert largest_buffer(name, tmp_path) >= max(RELEASED[name])
