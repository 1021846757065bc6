"""Files in the FAT partition of early boards, wherever the wear levelling has put them."""

import pytest
from kube32_build.device.old_storage import NoFileSystem, read_file
from tests.unit.build.device import old_board

CONTENT = bytes(range(256)) * 200 + b"end"


# 890 is the number of sectors that take turns.
@pytest.mark.parametrize("moves", [0, 1, 5, 889, 890, 891, 2000])
def test_a_file_is_found_however_far_the_empty_sector_has_wandered(moves: int) -> None:
    image = old_board.storage("journal.img", CONTENT, moves)
    assert read_file(lambda at, size: image[at : at + size], len(image), "journal.img") == CONTENT
    assert read_file(lambda at, size: image[at : at + size], len(image), "other.img") is None


@pytest.mark.parametrize(
    "image", [b"\xff" * 0x380000, bytes(0x380000), b"\xff" * 0x3000], ids=["blank", "zeros", "tiny"]
)
def test_what_is_no_file_system_is_said_to_be_none(image: bytes) -> None:
    with pytest.raises(NoFileSystem):
        read_file(lambda at, size: image[at : at + size], len(image), "journal.img")
