"""A damaged file in the runtime's cache is built again."""

from unittest import mock

import pytest

from kube32.python import runtime
from kube32.python.builder import assembly


@pytest.mark.parametrize("name", [runtime.MODULE, runtime._FLAT_MODULE, runtime.SOURCES])
def test_a_truncated_file_is_rebuilt(tmp_path, monkeypatch, name):
    build = mock.Mock(return_value=(b"module", b"flat module", "notices"))
    monkeypatch.setattr(runtime, "cache_dir", lambda: tmp_path)
    monkeypatch.setattr(assembly, "_build_both", build)
    monkeypatch.setattr(assembly, "python_sources", lambda _: b"{}")
    file = runtime._built().with_name(name)
    whole = file.read_bytes()
    runtime._built()
    assert build.call_count == 1
    file.write_bytes(whole[:-1])
    runtime._built()
    assert build.call_count == 2 and file.read_bytes() == whole
