"""The version window: tools, control plane and nodes may differ by one minor release, in either direction.

The firmware's counterpart is `is_outside_window` in firmware/src/controllers/node_match.cpp.
"""

import re

# Kubernetes clients expect their own version first, so /version and a fleet's Node append Kube32's to it.
_SUFFIX = "+kube32."
_RELEASE = re.compile(r"v?([0-9]{1,9})\.([0-9]{1,9})")


def plain_version(version: str) -> str:
    """Kube32's version without decoration: "1.2.3" for "v1.2.3" and for "v1.33.0+kube32.1.2.3"."""
    return version.rpartition(_SUFFIX)[2].removeprefix("v")


def server_version(git_version: str) -> str:
    """Kube32's version in the `gitVersion` of /version, or "" for another Kubernetes."""
    return plain_version(git_version) if _SUFFIX in git_version else ""


def is_behind(version: str, other: str) -> bool:
    """Whether `version` is more than one minor release older than `other`. An unreadable version is not."""
    one = _RELEASE.match(plain_version(version))
    two = _RELEASE.match(plain_version(other))
    if one is None or two is None:
        return False
    return (int(one[1]), int(one[2]) + 1) < (int(two[1]), int(two[2]))


def is_outside_window(version: str, other: str) -> bool:
    """Whether either version is more than one minor release older than the other."""
    return is_behind(version, other) or is_behind(other, version)
