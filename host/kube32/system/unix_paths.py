"""The address of a Unix domain socket holds only about 100 bytes, which a socket in a deep directory exceeds."""

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

_LONGEST_BYTES = 103  # on macOS; Linux allows 107


@contextmanager
def short_path(path: Path) -> Iterator[str]:
    """A path with which to connect to the socket at `path`, until the block ends. Raises OSError."""
    if len(os.fsencode(path)) <= _LONGEST_BYTES:
        yield str(path)
        return
    # TMPDIR can be deep as well.
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        link = Path(folder, "socket")
        link.symlink_to(path.absolute())
        yield str(link)
