"""Where `kube32-sim up --plain` listens."""

import pytest

from kube32.console.errors import UserError
from kube32.sim import plaintext
from kube32.sim.clusters import Record


@pytest.mark.parametrize(
    ("before", "wanted", "address"),
    [
        ({}, "7000", "127.0.0.1:7000"),
        ({"network": True}, "7000", "0.0.0.0:7000"),
        ({"network": True}, "127.0.0.1:7000", "127.0.0.1:7000"),
        ({"options": ["--plain", "127.0.0.1:7001"], "network": True}, plaintext.AUTOMATIC, "0.0.0.0:7001"),
        ({"options": ["--plain=:7001"], "plain": "7000"}, "", ""),
    ],
)
def test_the_address(before, wanted, address):
    record = Record(1, "127.0.0.1:6443", **before)
    plaintext.configure(record, wanted)
    assert (plaintext.address(record), record.options) == (address, [])


@pytest.mark.parametrize("wanted", ["desk", "70000"])
def test_an_invalid_address_is_refused(wanted):
    with pytest.raises(UserError, match="give HOST:PORT"):
        plaintext.configure(Record(1), wanted)
