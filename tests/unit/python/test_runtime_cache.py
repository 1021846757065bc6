"""The Python runtime is built once for all clones, and again after damage or a change of its inputs."""

import hashlib
import shutil
from dataclasses import replace
from unittest import mock

import pytest

from kube32.contract import paths, shared_cache
from kube32.python import runtime
from kube32.python.builder import assembly, source
from kube32.python.builder._objects import ObjectCache


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    monkeypatch.setenv(shared_cache.VARIABLE, str(tmp_path / "cache"))
    monkeypatch.setenv(paths.BUILD_VARIABLE, str(tmp_path / "build"))
    return tmp_path / "cache"


@pytest.fixture
def build(monkeypatch):
    build = mock.Mock(return_value=(b"module", b"flat module", "notices"))
    monkeypatch.setattr(assembly, "_build_both", build)
    monkeypatch.setattr(assembly, "python_sources", lambda: b"{}")
    return build


def truncate(*files):
    assert files
    for file in files:
        file.write_bytes(file.read_bytes()[:-1])


@pytest.mark.parametrize("name", [runtime.MODULE, runtime._FLAT_MODULE, runtime.SOURCES])
def test_a_truncated_file_is_rebuilt(build, cache, name):
    file = runtime._built().with_name(name)
    whole = file.read_bytes()
    runtime._built()
    assert build.call_count == 1
    truncate(file, *cache.glob("entries/*"))
    runtime._built()
    assert build.call_count == 2 and file.read_bytes() == whole


def test_another_clone_does_not_build_again(build, tmp_path, monkeypatch):
    first = runtime._built()
    monkeypatch.setenv(paths.BUILD_VARIABLE, str(tmp_path / "other"))
    second = runtime._built()
    assert build.call_count == 1
    assert second != first and second.read_bytes() == b"module"


def test_an_unwritable_cache_does_not_stop_the_build(build, cache):
    cache.write_text("not a folder")
    assert runtime._built().read_bytes() == b"module"


def test_a_change_of_the_abi_is_built(build, monkeypatch):
    runtime._built()
    monkeypatch.setattr(runtime, "ABI", replace(runtime.ABI, version=runtime.ABI.version + 1))
    runtime._built()
    assert build.call_count == 2


def test_a_change_of_a_header_is_built(build, tmp_path, monkeypatch):
    runtime._built()
    for folder in ("python/port", "include", "drivers"):
        shutil.copytree(runtime.OWN.parent / folder, tmp_path / "modules" / folder)
    shutil.copy(runtime.OWN / "NOTICE", tmp_path / "modules/python")
    monkeypatch.setattr(runtime, "OWN", tmp_path / "modules/python")
    runtime._built()
    assert build.call_count == 1
    truncate(tmp_path / "modules/include/idle.h")
    runtime._built()
    assert build.call_count == 2


def test_the_source_archive_is_downloaded_once(monkeypatch):
    download = mock.Mock(return_value=b"archive")
    monkeypatch.delenv(source.SOURCE_VARIABLE, raising=False)
    monkeypatch.setattr(source, "SHA256", hashlib.sha256(b"archive").hexdigest())
    monkeypatch.setattr(source, "_download", download)
    assert source.archive() == source.archive() == b"archive"
    assert download.call_count == 1


def test_a_damaged_object_file_is_not_restored(cache, tmp_path):
    objects = ObjectCache(tmp_path)
    (tmp_path / "a.o").write_bytes(b"object")
    objects.store("key", tmp_path / "a.o")
    assert objects.restore("key", tmp_path / "b.o") and (tmp_path / "b.o").read_bytes() == b"object"
    truncate(*cache.glob("entries/*"))
    assert not objects.restore("key", tmp_path / "c.o")
