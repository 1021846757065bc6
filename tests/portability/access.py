"""Prints those of its arguments that other users can read. The Python of the system under test runs it."""

import sys
from pathlib import Path


def others_can_read(path):
    if sys.platform != "win32":
        return bool(Path(path).stat().st_mode & 0o077)
    import win32security as security

    found = security.GetFileSecurity(path, security.DACL_SECURITY_INFORMATION).GetSecurityDescriptorDacl()
    trustees = {security.ConvertSidToStringSid(found.GetAce(n)[2]) for n in range(found.GetAceCount())}
    # A user's own SID begins so; the other one is the system's.
    return len(trustees) > 2 or any(not sid.startswith(("S-1-5-21-", "S-1-5-18")) for sid in trustees)


if __name__ == "__main__":
    Path("public").touch()
    assert others_can_read("public"), "the check would pass for any file"
    print(*filter(others_can_read, sys.argv[1:]))
