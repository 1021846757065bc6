"""Chooses the build of k32core that `make demo` and `make test` share."""

import shutil

from kube32_build.compile import build
from kube32_build.system_packages import MissingPackages


def core_variant() -> str:
    """The release build where one exists, and otherwise the variant that this computer compiles fastest."""
    if _has_release_build():
        return "release"
    return "core" if shutil.which("g++") else "zig"


def _has_release_build() -> bool:
    try:
        build.need_native()
    except MissingPackages:
        return False
    return (build.folder("native") / "libkube32.a").exists()
