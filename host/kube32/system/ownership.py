"""Checks who can access a folder."""

import os
import sys
from pathlib import Path

_OTHERS = 0o077


def is_private_folder(folder: Path) -> bool:
    """Whether only this user can access the folder. On Windows, that is assumed below the home folder alone."""
    if sys.platform == "win32":
        return folder.is_relative_to(Path.home())
    status = folder.lstat()
    # The owner of the parent could replace the folder.
    owners = {status.st_uid, folder.parent.stat().st_uid}
    return owners == {os.geteuid()} and not status.st_mode & _OTHERS
