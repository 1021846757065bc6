"""A worker's flash from a released commit opens whole.

releases/COMMIT-flash.tar.gz has the partitions that this commit's FlashFiles wrote: the modules and saved pods in
data/node of COMMIT.tar.gz, deleted files until the ring had wrapped, and a write that a power cut tore. Never
regenerate them. test_released_cluster.py boots a worker from the flash of be556544.
"""

import subprocess
from pathlib import Path
from zlib import crc32

import pytest

from kube32.operations import journal
from tests.support.builds import build


@pytest.mark.parametrize(("commit", "files"), [("15019590", 7), ("9676abcf", 8)])
def test_every_file_of_a_released_worker_is_read_back(commit, files, tmp_path):
    for archive in (commit, f"{commit}-flash"):
        subprocess.run(
            ["tar", "xf", Path(__file__).parent / f"releases/{archive}.tar.gz"], cwd=tmp_path, check=True
        )
    node = tmp_path / "data/node"
    expected = {
        f"/{file.relative_to(node)} {crc32(file.read_bytes())}" for file in node.rglob("*") if file.is_file()
    }
    command = [build("native", target="k32core") / "k32core", "flash-files", "journal.img", "modules.img"]
    assert set(subprocess.check_output(command, cwd=tmp_path, text=True).splitlines()) == expected
    image = journal.Image(tmp_path / "journal.img")
    assert len(expected) == files and image.torn and image.scan.head > image.scan.geometry.sectors
    assert journal.check(image) == []
