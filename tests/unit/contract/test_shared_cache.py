"""The entries of the shared cache are either intact or absent."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from kube32 import caches
from kube32.contract import shared_cache


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    monkeypatch.setenv(shared_cache.VARIABLE, str(tmp_path / "cache"))
    return tmp_path / "cache"


def test_the_default_folder_depends_on_neither_the_version_nor_the_clone(tmp_path, monkeypatch):
    monkeypatch.delenv(shared_cache.VARIABLE)
    monkeypatch.setattr(caches, "user_dir", lambda: tmp_path / "kube32" / "1.0-0123abcd")
    assert shared_cache.directory() == tmp_path / "kube32" / "shared"


@pytest.mark.parametrize("damage", [lambda _: b"", lambda data: data[:-1], lambda data: data[:-1] + b"?"])
def test_a_damaged_entry_is_a_miss_until_it_is_stored_again(cache, damage):
    shared_cache.store("key", b"content")
    (entry,) = cache.glob("entries/*")
    entry.write_bytes(damage(entry.read_bytes()))
    assert shared_cache.load("key") is None
    shared_cache.store("key", b"content")
    assert shared_cache.load("key") == b"content"


def test_the_entry_of_another_key_is_a_miss():
    shared_cache.store("one", b"content")
    shared_cache._entry("one").rename(shared_cache._entry("two"))
    assert shared_cache.load("two") is None


def test_an_unwritable_cache_stays_empty(cache):
    cache.write_text("not a folder")
    shared_cache.store("key", b"content")
    shared_cache.trim()
    assert shared_cache.load("key") is None


def test_simultaneous_writers_leave_only_whole_entries():
    contents = [bytes([number]) * 100_000 for number in range(16)]

    def store_and_load(content):
        shared_cache.store("key", content)
        return shared_cache.load("key")

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(store_and_load, contents)) <= set(contents)


def test_trimming_deletes_the_least_recently_used_entry(monkeypatch):
    monkeypatch.setattr(shared_cache, "ENTRIES_LIMIT_BYTES", 2500)
    keys = ("used", "unused", "new")
    for second, key in enumerate(keys):
        shared_cache.store(key, bytes(1000))
        os.utime(shared_cache._entry(key), (second, second))
    shared_cache.load("used")
    shared_cache.trim()
    assert [key for key in keys if shared_cache.load(key)] == ["used", "new"]
