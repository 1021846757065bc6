"""Debian's backport of QEMU 10, unpacked beside the installed QEMU, whose libraries and BIOS it uses."""

import os
import shlex

from kube32_build import debian
from kube32_build.steps import alone

from kube32.contract import paths

_PACKAGES = ("qemu-system-x86", "qemu-system-common", "qemu-system-data", "qemu-utils")


def environment():
    """An environment in which QEMU's programs are those of version 10."""
    folder = paths.build_dir() / "qemu-10"
    with alone(folder.with_name("qemu-10-lock")):
        if not (folder / "complete").exists():
            usr = shlex.quote(str(debian.unpack(_PACKAGES, "bookworm-backports", folder) / "usr"))
            (folder / "bin").mkdir()
            for name, options in {"qemu-img": "", "qemu-system-x86_64": f"-L {usr}/share/qemu"}.items():
                modules = f"QEMU_MODULE_DIR={usr}/lib/x86_64-linux-gnu/qemu"
                (folder / "bin" / name).write_text(
                    f'#!/bin/sh\n{modules} exec {usr}/bin/{name} {options} "$@"\n'
                )
                (folder / "bin" / name).chmod(0o755)
            (folder / "complete").touch()
    return {**os.environ, "PATH": f"{folder / 'bin'}{os.pathsep}{os.environ['PATH']}"}
