"""The shared cache changes how long a firmware build takes, and never its result.

Each clone here has the firmware's own CMakeLists.txt, with small sources in place of the real ones.
"""

import shutil
import subprocess

import pytest
from kube32_build.compile import build, ccache
from kube32_build.measure import stacks
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError
from kube32.contract import paths, shared_cache

pytestmark = pytest.mark.tier("slow")
FIRMWARE = paths.FIRMWARE
NATIVE = build.described("native")
HEADER = "include/answer.hpp"
SOURCES = {
    HEADER: "#pragma once\nconstexpr int answer = 42;\n",
    "src/base/answer.cpp": '#include "answer.hpp"\nint get() { return answer; }\n',
    "core/main.cpp": "int get();\nint main() { return get(); }\n",
}
# CMakeLists.txt names these files.
EMPTY = (
    *(
        "platform/posix/files.cpp",
        "platform/posix/mutex.cpp",
        "platform/posix/heap.cpp",
        "profile/profile.cpp",
    ),
    *("platform/common/external_ram.cpp", "platform/common/sha256.cpp", "platform/common/uncounted.cpp"),
    "profile/interpreter.cpp",
)


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    if missing := [name for name in ("ccache", "g++", "clang") if shutil.which(name) is None]:
        raise MissingPackages(missing)
    monkeypatch.delenv(paths.BUILD_VARIABLE, raising=False)
    monkeypatch.setenv(shared_cache.VARIABLE, str(tmp_path / "cache"))
    monkeypatch.setattr(build.firmware, "write", lambda *_: None)
    return tmp_path / "cache"


@pytest.fixture
def run_clone(tmp_path, monkeypatch):
    """Builds k32core in a clone, which the first call creates, and returns the program's exit code."""

    def run_clone(name, edits=None, definitions=()):
        firmware = tmp_path / name / "firmware"
        files = {}
        if not firmware.exists():
            files = {file: (FIRMWARE / file).read_text() for file in ("CMakeLists.txt", "flags.cmake")}
            files |= dict.fromkeys(EMPTY, "") | SOURCES
        for file, text in (files | (edits or {})).items():
            (firmware / file).parent.mkdir(parents=True, exist_ok=True)
            (firmware / file).write_text(text)
        monkeypatch.setattr(paths, "ROOT", firmware.parent)
        monkeypatch.setattr(paths, "FIRMWARE", firmware)
        place = build.folder("native")
        build.configure(NATIVE, place, [*build.VARIANTS["core"], *definitions])
        build.compile_all(place, "k32core")
        return subprocess.run([place / "k32core"]).returncode

    return run_clone


def counter(name):
    done = subprocess.run(
        ["ccache", "--print-stats"], env=ccache.environment(), capture_output=True, text=True
    )
    return int(dict(line.split() for line in done.stdout.splitlines())[name])


@pytest.mark.parametrize("compiler", ["g++", "clang++"])
def test_a_second_clone_compiles_nothing_and_still_notices_an_error_in_a_header(
    run_clone, tmp_path, compiler
):
    definitions = [f"-DCMAKE_CXX_COMPILER={compiler}", "-DCMAKE_CXX_FLAGS=-g1"]
    assert run_clone("first", definitions=definitions) == 42
    misses = counter("cache_miss")
    shutil.rmtree(tmp_path / "first")
    assert run_clone("second", definitions=definitions) == 42
    assert counter("cache_miss") == counter("direct_cache_hit") == misses > 0
    with pytest.raises(UserError, match="planted"):
        run_clone("second", {HEADER: SOURCES[HEADER] + "#error planted\n"}, definitions)
    assert run_clone("second", {HEADER: SOURCES[HEADER].replace("42", "43")}, definitions) == 43


@pytest.mark.parametrize("hiding", ["src/base/answer.hpp", "include/cstdlib"])
def test_a_new_header_that_hides_another_reaches_a_second_clone(run_clone, hiding):
    source = {"src/base/answer.cpp": "#include <cstdlib>\n" + SOURCES["src/base/answer.cpp"]}
    plain = ["-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON"]
    assert run_clone("first", source, plain) == 42
    with pytest.raises(UserError, match="planted"):
        run_clone("second", source | {hiding: "#error planted\n"}, plain)


def test_a_new_header_with_its_own_name_keeps_the_cache(run_clone):
    assert run_clone("first") == 42
    misses = counter("cache_miss")
    assert run_clone("second", {"include/unused.hpp": "#error unused\n"}) == 42
    assert counter("cache_miss") == misses


def test_a_change_inside_a_precompiled_header_reaches_its_users(run_clone):
    listed = (FIRMWARE / "CMakeLists.txt").read_text()
    precompiled = {"CMakeLists.txt": listed.replace("<algorithm>", "<answer.hpp>")}
    assert "<answer.hpp>" in precompiled["CMakeLists.txt"]
    assert run_clone("first", precompiled) == 42
    assert run_clone("second", precompiled | {HEADER: SOURCES[HEADER].replace("42", "43")}) == 43
    # This clone compiles a source against the first clone's precompiled header, in which #pragma once must hold.
    edited = {"src/base/answer.cpp": SOURCES["src/base/answer.cpp"].replace("answer;", "answer + 2;")}
    misses = counter("cache_miss")
    assert run_clone("third", precompiled | edited) == 44
    assert counter("cache_miss") == misses + 1


def compile_file(folder, *options):
    command = [*ccache.launcher(), "g++", *options, "-MD", "-c", "a.cpp", "-o", "a.o"]
    return subprocess.run(command, cwd=folder, env=ccache.environment(), capture_output=True, text=True)


def flip_a_byte(files):
    assert files
    for file in files:
        content = bytearray(file.read_bytes())
        content[len(content) // 2] ^= 0xFF
        file.write_bytes(content)


def replace_with_a_file(folder):
    shutil.rmtree(folder)
    folder.write_text("not a folder")


@pytest.mark.parametrize(
    "damage",
    [
        pytest.param(lambda cache: flip_a_byte(list(cache.glob("ccache/?/?/*R"))), id="results"),
        pytest.param(lambda cache: flip_a_byte(list(cache.glob("ccache/?/?/*M"))), id="manifests"),
        pytest.param(lambda cache: (cache / "ccache/ccache.conf").write_text("nonsense"), id="settings"),
        pytest.param(replace_with_a_file, id="unwritable"),
    ],
)
def test_a_damaged_cache_gives_the_same_result(cache, tmp_path, damage):
    (tmp_path / "a.cpp").write_text("int get() { return 42; }\n")
    assert compile_file(tmp_path).returncode == 0
    compiled = (tmp_path / "a.o").read_bytes()
    (tmp_path / "a.o").unlink()
    damage(cache)
    assert compile_file(tmp_path).returncode == 0
    assert (tmp_path / "a.o").read_bytes() == compiled
    (tmp_path / "a.cpp").write_text("#error planted\n")
    done = compile_file(tmp_path)
    assert done.returncode == 1 and done.stderr.count("error: #error planted") == 1


def test_a_cached_warning_is_printed_and_fails_with_werror(tmp_path):
    (tmp_path / "a.cpp").write_text("void get() { int unused; }\n")
    assert compile_file(tmp_path, "-Wall").returncode == 0
    assert "unused variable" in compile_file(tmp_path, "-Wall").stderr
    assert counter("direct_cache_hit") == 1
    assert compile_file(tmp_path, "-Wall", "-Werror").returncode == 1


def test_a_cached_object_comes_with_its_own_call_graph(tmp_path):
    def frame(size):
        (tmp_path / "a.cpp").write_text(f"void use(char *);\nvoid fill() {{ char b[{size}]; use(b); }}\n")
        assert compile_file(tmp_path, "-fcallgraph-info=su").returncode == 0
        return stacks.worst(stacks.functions(tmp_path), "fill").bytes

    small, large = frame(100), frame(5000)
    assert small < 5000 <= large
    assert frame(100) == small
    assert counter("direct_cache_hit") == 1
