"""What restore says of files that are no whole snapshot."""

import pytest

from kube32.console.errors import UserError
from kube32.formats.k32s import Snapshot, encode
from kube32.operations.migration.saved_states import parse

WHOLE = encode(
    Snapshot(
        image_sha256=bytes(32),
        memory_bytes=100,
        memory_pages=1,
        pod_time_ms=0,
        unix_time_ms=0,
        memory=bytes(100),
    )
)


def test_a_file_that_is_cut_off_or_empty_is_called_so() -> None:
    assert parse("counter.k32s", WHOLE).header.memory_bytes == 100
    with pytest.raises(UserError, match=r"^counter.k32s: .* truncated after 99 bytes; copy it again$"):
        parse("counter.k32s", WHOLE[:99])
    with pytest.raises(UserError, match=r"^counter.k32s is empty$"):
        parse("counter.k32s", b"")
