"""KUBE32_K32NODE: kube32-sim runs a prebuilt k32node and compiles nothing."""

import os
import platform
import re
import shutil

import pytest
from elftools.elf.elffile import ELFFile

from tests.conftest import BIN, ROOT
from tests.e2e.support.home import home as home
from tests.support.builds import build

MARK = b"K32_FIRMWARE:kind=%s;version=v0.1.0;"


@pytest.fixture(scope="module")
def released():
    """k32node as the release workflow builds it."""
    return build("native", target="k32node-portable") / "k32node-portable"


def test_the_released_program_needs_only_the_documented_libraries(released):
    with released.open("rb") as file:
        elf = ELFFile(file)
        libraries = {tag.needed for tag in elf.get_section_by_name(".dynamic").iter_tags("DT_NEEDED")}
        needs = elf.get_section_by_name(".gnu.version_r").iter_versions()
        versions = " ".join(version.name for _, versions in needs for version in versions)
    names = {name.partition(".")[0] for name in libraries if not name.startswith("ld-linux")}
    assert names <= {"libc", "libm", "libgcc_s", "libstdc++"}
    documented = re.search(r"glibc 2\.(\d+)", (ROOT / "docs/guide/without-a-board.md").read_text())[1]
    if platform.libc_ver()[1] == "2.36":  # releases are built on Debian 12
        assert max(map(int, re.findall(r"GLIBC_2\.(\d+)", versions))) <= int(documented)


def test_a_control_plane_and_a_board_run_without_build_tools(home, tmp_path, released):
    program = shutil.copy(released, home.folder / "k32node-linux")
    home.environment |= {
        "PATH": str(BIN),
        "KUBE32_BUILD_DIR": str(tmp_path / "build"),
        "KUBE32_K32NODE": os.path.relpath(program, ROOT),
    }
    said = home.sim("up", "lab", "--control-plane", "devkit", "--board", "devkit")
    assert "node lab-devkit: its heap is not modeled" in said and "KUBE32_K32NODE" in said
    assert home.type("kubectl", "get", "nodes", "-o", "name").split() == ["node/lab", "node/lab-devkit"]
    for node in ("lab", "lab-devkit"):
        pid = int((home.folder / ".kube32" / node / "lock").read_text())
        assert program.samefile(f"/proc/{pid}/exe")
    assert not (tmp_path / "build").exists()


@pytest.mark.parametrize(
    ("content", "mode", "message"),
    [
        (None, 0, "No such file"),
        (b"<html>Not Found</html>", 0o755, "is not a Kube32 firmware image"),
        (MARK % b"esp32s3", 0o755, "is firmware for esp32s3"),
        (MARK % b"native", 0o644, "chmod +x"),
        (b"\x7fELF" + MARK % b"native", 0o755, "Exec format error"),
        (b"#!/bin/sh\necho GLIBC_2.99 not found >&2; exit 1\n" + MARK % b"native", 0o755, "GLIBC_2.99"),
    ],
    ids=["missing", "web page", "chip image", "not executable", "other CPU", "old C library"],
)
def test_an_unusable_program_is_refused_before_a_cluster_exists(home, tmp_path, content, mode, message):
    program = tmp_path / "k32node"
    if content is not None:
        program.write_bytes(content)
        program.chmod(mode)
    variables = {
        "KUBE32_K32NODE": str(program),
        "KUBE32_BUILD_DIR": str(tmp_path / "build"),
        "PATH": str(BIN),
    }
    error = home.sim("up", "lab", "--board", "devkit", code=2, **variables)
    assert "KUBE32_K32NODE" in error and message in error
    assert not (home.folder / ".kube32" / "lab").exists()
