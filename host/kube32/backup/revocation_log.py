"""The credentials that this user has revoked, kept outside the cluster so that they outlast its control plane.

A cluster's log is named by the fingerprint of its CA. A line has the Unix time in ms, and node/NAME or user/NAME.
"""

import re
import time
from pathlib import Path

from kube32.backup.model import BackupError
from kube32.console.findings import Findings
from kube32.system.files import make_private_folder, sync_file
from kube32.system.home import state_folder

_LINE = re.compile(r"^([0-9]{1,15}) ((?:node|user)/.+)$", re.MULTILINE)


def _file(fingerprint: str) -> Path:
    return state_folder() / "revoked" / fingerprint


def add(fingerprint: str, credential: str, findings: Findings) -> None:
    """A failure is only a warning, because the credential is revoked by now."""
    try:
        make_private_folder(_file(fingerprint).parent)
        with _file(fingerprint).open("a", encoding="utf-8") as file:
            file.write(f"{time.time_ns() // 1_000_000} {credential}\n")
        sync_file(_file(fingerprint))
    except OSError as error:
        findings.warn(
            f"cannot record the revocation ({error}); to restore an earlier backup, add --revoke {credential}"
        )


def since(fingerprint: str, time_ms: int) -> list[str]:
    """The credentials that were revoked at that time or later. Raises BackupError."""
    try:
        lines = _file(fingerprint).read_text(encoding="utf-8", errors="replace")
    except FileNotFoundError, NotADirectoryError:
        return []
    except OSError as error:
        raise BackupError(f"cannot read the revocations in {_file(fingerprint)}: {error.strerror}") from None
    return list(dict.fromkeys(word for at, word in _LINE.findall(lines) if int(at) >= time_ms))
