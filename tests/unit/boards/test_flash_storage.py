"""Which boards have node storage in flash."""

import pytest

from kube32.boards import catalog, flash_storage
from kube32.contract import CONSTANTS


def test_only_boards_with_the_partition_and_no_card_slot_have_it():
    names = "devkit", "cardputer", "generic-s3-4mb", "devkit-qemu"
    assert [catalog.board(name).flash_storage_bytes for name in names] == [
        CONSTANTS.flash_storage_bytes,
        0,
        0,
        0,
    ]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize(
    ("row", "is_usable"),
    [
        ("storage, data, fat, 0x7A0000, 384K", True),
        (" storage ,data,,8M,1M,", True),
        ("storage, data, fat, 0x7A1000, 384K", False),
        ("storage, data, fat, 0x7A0000, 380K", False),
        ("storage, data, fat, 0x7A0000, 384K, readonly", False),
        ("storage, data, fat, 0x7A0000, large", False),
        ("# storage, data, fat, 0x7A0000, 384K", False),
    ],
)
def test_the_partition_must_be_aligned_writable_and_large_enough(tmp_path, encoding, row, is_usable):
    table = tmp_path / "table.csv"
    table.write_bytes(f"{row}\r\nother, data, fat, 12M, 1M\r\n".encode(encoding))
    assert flash_storage.is_in_table(table) == is_usable
