"""A file is replaced completely or not at all, and is on disk when the write returns."""

import errno
import os
import stat

import pytest

from kube32.system.disk import atomic_file, write_atomic


def test_content_is_synced_before_the_rename_and_the_directory_after_it(tmp_path, monkeypatch):
    path, synced = tmp_path / "key", []

    def fsync(descriptor):
        status = os.fstat(descriptor)
        synced.append(("directory" if stat.S_ISDIR(status.st_mode) else status.st_size, path.exists()))

    monkeypatch.setattr(os, "fsync", fsync)
    write_atomic(path, b"secret")
    assert synced == [(6, False), ("directory", True)]
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@pytest.mark.parametrize("error", [OSError(errno.ENOSPC, "full"), KeyboardInterrupt()])
def test_a_failed_write_leaves_only_the_old_file(tmp_path, error):
    path = tmp_path / "state"
    path.write_bytes(b"old")
    with pytest.raises(type(error)), atomic_file(path) as file:
        file.write(b"half")
        raise error
    assert {file.name: file.read_bytes() for file in tmp_path.iterdir()} == {"state": b"old"}


def test_an_error_names_the_destination(tmp_path):
    with pytest.raises(FileNotFoundError) as raised:
        write_atomic(tmp_path / "missing" / "state", b"")
    assert raised.value.filename == str(tmp_path / "missing" / "state")


def test_concurrent_writers_do_not_mix(tmp_path):
    path = tmp_path / ("n" * 255)
    with atomic_file(path, mode=0o444) as first:
        first.write(b"first")
        write_atomic(path, b"second, longer")
    assert (path.read_bytes(), stat.S_IMODE(path.stat().st_mode)) == (b"first", 0o444)
