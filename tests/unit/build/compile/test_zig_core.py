"""The build of the core that `make demo` uses on a computer without a C++ compiler."""

import pytest
from kube32_build.compile import build


@pytest.mark.tier("slow")
def test_it_links_without_compiling_the_whole_cpp_library(tmp_path, monkeypatch):
    monkeypatch.setattr(build, "folder", lambda *_: tmp_path)
    build.build("native", "zig", target="k32core")
    assert (tmp_path / "k32core").exists()
    libraries = {path.name for path in tmp_path.rglob("*.a")}
    assert "libcompiler_rt.a" in libraries, "Zig's cache is elsewhere"
    assert "libc++.a" not in libraries, (
        "add the missing part to _LIBRARY_SOURCES in kube32_build/compile/pypi_tools.py"
    )
