"""The version window: tools, control plane and nodes may differ by one minor release, in either direction.

The firmware's counterpart is firmware/src/api/formats/releases.cpp.
"""

import re

from kube32.contract import ABI
from kube32.formats.wasm_module import ModuleInfo
from kube32.model.objects import Obj, status_of

# Kubernetes clients expect their own version first, so /version and a fleet's Node append Kube32's to it.
_SUFFIX = "+kube32."
_RELEASE = re.compile(r"([0-9]{1,9})\.([0-9]{1,9})")


def plain_version(version: str) -> str:
    """Kube32's version without decoration: "1.2.3" for "v1.2.3" and for "v1.33.0+kube32.1.2.3"."""
    return version.rpartition(_SUFFIX)[2].removeprefix("v")


def server_version(git_version: str) -> str:
    """Kube32's version in the `gitVersion` of /version, or "" for another Kubernetes."""
    return plain_version(git_version) if _SUFFIX in git_version else ""


def node_version(node: Obj) -> str:
    """Kube32's version on a node, or "" if it has not reported one."""
    return plain_version(str((status_of(node).get("nodeInfo") or {}).get("kubeletVersion") or ""))


def release_of(version: str) -> tuple[int, int] | None:
    """The major and the minor number, or None if the version is unreadable."""
    found = _RELEASE.match(plain_version(version))
    return (int(found[1]), int(found[2])) if found else None


def is_before(version: str, other: str) -> bool:
    """Whether `version` is of an older minor release than `other`. False if either is unreadable."""
    one, two = release_of(version), release_of(other)
    return one is not None and two is not None and one < two


def is_behind(version: str, other: str) -> bool:
    """Whether `version` is more than one minor release older than `other`. False if either is unreadable."""
    one, two = release_of(version), release_of(other)
    return one is not None and two is not None and (one[0], one[1] + 1) < two


def is_outside_window(version: str, other: str) -> bool:
    """Whether either version is more than one minor release older than the other."""
    return is_behind(version, other) or is_behind(other, version)


def min_release(info: ModuleInfo) -> str:
    """The oldest release that has a module's imports, or "" if every node in the window has them."""
    known = (ABI.functions[name] for name in info.imported(ABI.module) if name in ABI.functions)
    return max((function.since for function in known), key=lambda since: release_of(since) or (), default="")
