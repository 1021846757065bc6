"""The cache that gives the lines of deployed modules."""

import hashlib
import os

import pytest
import wasmtime
from tests.support.checking import write

from kube32.project.build import update
from kube32.project.source import Project
from kube32.sdk import debug_info

pytestmark = pytest.mark.tier("slow")
SOURCE = '__attribute__((export_name("k32_tick"))) int k32_tick(int n) {{ return {} / n; }}'


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    monkeypatch.setattr(debug_info, "folder", lambda: tmp_path / "symbols")
    return tmp_path / "symbols"


def pod_of(*modules):
    images = [f"wasm-sha256:{hashlib.sha256(module).hexdigest()}" for module in modules]
    return {"metadata": {}, "status": {"containerStatuses": [{"imageID": image} for image in images]}}


def crashed(folder, source):
    """The module, and the place of its trap as a node reports it."""
    module = update(Project(write(folder / "app", {"main.c": source}))).module
    store = wasmtime.Store()
    with pytest.raises(wasmtime.Trap) as raised:
        wasmtime.Instance(store, wasmtime.Module(store.engine, module), []).exports(store)["k32_tick"](
            store, 0
        )
    return module, f"module byte {raised.value.frames[0].module_offset:#x}"


def test_a_deployed_build_keeps_its_lines_after_the_source_has_changed(tmp_path):
    first, place = crashed(tmp_path, SOURCE.format(1000))
    second, _ = crashed(tmp_path, "\n" + SOURCE.format(2000))
    assert debug_info.translate(place, pod_of(first)) == "main.c:1"
    assert debug_info.translate(place, pod_of(second)) == "main.c:2"
    assert debug_info.translate(place, pod_of(first, second)) == place
    assert debug_info.translate(place, pod_of(b"another")) == place
    assert crashed(tmp_path, "\n\n" + SOURCE.format(1000))[0] == first
    assert debug_info.translate(place, pod_of(first)) == "main.c:3"


def test_a_damaged_or_unwritable_cache_only_loses_the_lines(tmp_path, cache):
    module, place = crashed(tmp_path, SOURCE.format(1000))
    (file,) = cache.iterdir()
    whole = file.read_bytes()
    for length in (0, 9, 40, len(whole) // 2):
        file.write_bytes(whole[:length])
        os.utime(file, (length, length))
        assert debug_info.translate(place, pod_of(module)) == place
    file.unlink()
    cache.rmdir()
    cache.touch()
    assert debug_info.translate(place, pod_of(crashed(tmp_path, SOURCE.format(1000))[0])) == place


def test_the_oldest_builds_leave_a_full_cache(cache, monkeypatch):
    monkeypatch.setattr(debug_info, "_CACHE_BYTES", 25)
    for number in range(4):
        debug_info.remember(bytes(number), b".debug_line%d" % number)
        os.utime(cache / f"{hashlib.sha256(bytes(number)).hexdigest()}.wasm", (number, number))
    assert sorted(file.read_bytes() for file in cache.iterdir()) == [b".debug_line2", b".debug_line3"]
