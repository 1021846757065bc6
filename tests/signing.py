"""Signing keys for tests. Each is generated once per process, because that takes up to a second."""

from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

from kube32_build.image import signing


@cache
def _pem(name):
    with TemporaryDirectory() as folder:
        signing.create_key(Path(folder, name))
        return Path(folder, name).read_bytes()


def key_file(folder, name="owner.pem"):
    """Writes the key of this name into a folder."""
    (folder / name).write_bytes(_pem(name))
    return folder / name
