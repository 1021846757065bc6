"""LEB128 in its shortest and padded forms."""

import pytest

from kube32.formats import leb128


@pytest.mark.parametrize(("value", "data"), [(0, "00"), (127, "7f"), (128, "8001"), (624485, "e58e26")])
def test_an_unsigned_number(value, data):
    assert leb128.encode(value).hex() == data
    assert leb128.read(bytes.fromhex(f"ff{data}ff"), 1) == (value, 1 + len(data) // 2)
    assert leb128.read(leb128.padded(value, 5), 0) == (value, 5)


@pytest.mark.parametrize(
    ("value", "data"), [(0, "00"), (63, "3f"), (64, "c000"), (-64, "40"), (-65, "bf7f"), (-123456, "c0bb78")]
)
def test_a_signed_number(value, data):
    assert leb128.encode_signed(value).hex() == data
    assert leb128.read_signed(bytes.fromhex(data), 0) == (value, len(data) // 2)
    assert leb128.read_signed(leb128.padded(value, 5), 0) == (value, 5)
