"""Confines this process and its children, because a mutant may lack the guard of a path or an address."""

import ctypes
import os
import subprocess
import tempfile
from pathlib import Path

from kube32.contract import paths

_MOUNTS, _USERS, _NETWORK = 0x20000, 0x10000000, 0x40000000


def enter(folder: Path) -> None:
    """Leaves only a private loopback interface, and `folder` for files. Raises OSError, CalledProcessError."""
    user, group = os.getuid(), os.getgid()
    if ctypes.CDLL(None, use_errno=True).unshare(_MOUNTS | _NETWORK | (_USERS if user else 0)):
        raise OSError(ctypes.get_errno(), "cannot create the namespaces in which mutants run")
    if user:
        for name, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            Path("/proc/self", name).write_text(text, encoding="ascii")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "--bind", folder, folder], check=True)
    for path in (Path("/"), Path.home(), paths.ROOT, folder.parent):
        point = next(one for one in (path, *path.parents) if one.is_mount())
        subprocess.run(["mount", "-o", "remount,bind,ro", point], check=True)
    os.environ["TMPDIR"] = tempfile.tempdir = str(folder)
