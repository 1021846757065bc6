"""Nodes share compiled modules, but only in a folder that is private to their user."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from kube32.sim._compiled import compiled_dir
from kube32.wasm.cache import CompiledCache


@pytest.fixture
def shared(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path))
    return tmp_path / "compiled"


def test_nodes_share_a_private_folder(shared, tmp_path):
    assert compiled_dir(tmp_path / "a") == compiled_dir(tmp_path / "b")
    assert compiled_dir(tmp_path / "a").parent == shared
    assert shared.stat().st_mode & 0o777 == 0o700


@pytest.mark.parametrize("fault", ["writable", "foreign", "link", "file"])
def test_a_node_uses_its_own_folder_if_the_shared_one_is_unsafe(shared, tmp_path, monkeypatch, fault):
    if fault == "writable":
        shared.mkdir()
        shared.chmod(0o777)
    elif fault == "foreign":
        monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
    elif fault == "link":
        shared.symlink_to(tmp_path)
    else:
        shared.touch()
    assert compiled_dir(tmp_path / "a") == tmp_path / "a/compiled"


def test_concurrent_nodes_read_whole_modules_or_none(tmp_path):
    def use(turn):
        cache = CompiledCache(tmp_path, 3, "")
        key = str(turn % 5)
        cache.put(key, key.encode() * 50_000)
        found = cache.get(key)
        assert found in (None, key.encode() * 50_000)
        return found is not None

    with ThreadPoolExecutor(4) as pool:
        assert sum(pool.map(use, range(40))) > 0
