"""Only `make deps` installs system packages; other commands name what is missing."""

import re
import subprocess

import pytest
from kube32_build.compile import build, toolchain
from kube32_build.system_packages import MissingPackages
from tests.conftest import ROOT

from kube32.console.errors import UserError


def test_a_build_as_root_names_missing_packages_and_runs_nothing(monkeypatch):
    monkeypatch.setattr("os.geteuid", lambda: 0)
    monkeypatch.setattr("shutil.which", lambda tool: None if tool == "g++" else tool)
    monkeypatch.setattr(subprocess, "run", lambda *command, **_: pytest.fail(f"ran {command}"))
    with pytest.raises(MissingPackages, match=r"make deps.*apt install g\+\+"):
        build.build("native")


def test_make_deps_covers_what_the_builds_require():
    listed = set(re.findall(r"[\w+.-]+", (ROOT / "scripts" / "deps.sh").read_text()))
    tables = (build.NATIVE_PACKAGES, build.NATIVE_HEADERS, build.FUZZ_PACKAGES, toolchain._DATA["packages"])
    assert {package for table in tables for package in table.values()} <= listed


def test_a_32_bit_node_names_the_library_that_cannot_be_downloaded(monkeypatch, tmp_path):
    def offline(*_):
        raise UserError("apt-get failed:\nE: Unable to locate package libmbedtls-dev:i386")

    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path))
    monkeypatch.setattr(build.debian, "unpack", offline)
    monkeypatch.setattr(build, "need_native", lambda *_: None)
    monkeypatch.setattr(build, "need_32_bits", lambda *_: None)
    monkeypatch.setattr(build, "configure", lambda *_: pytest.fail("the build continued"))
    with pytest.raises(UserError, match=r"32-bit mbedTLS.*Unable to locate package"):
        build.build("devkit", target="k32node")
