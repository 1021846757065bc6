"""The field `build` of devices.yaml, and which folders count as C."""

from pathlib import Path

import pytest
from tests.support.checking import write

from kube32.console.errors import UserError
from kube32.project import build_settings
from kube32.project.files import files_of

TREE = dict.fromkeys(("a.c", "b.cpp", "src/c.cc", "src/esp/d.c", "src/.#e.c", "src/f.h", "test/g.c"), "")


def settings(folder, build):
    return build_settings.read(files_of(write(folder, TREE | {"devices.yaml": f"build:\n  {build}"})))


@pytest.mark.parametrize(
    ("build", "sources"),
    [
        ("stack: 1Ki", "a.c b.cpp src/c.cc src/esp/d.c"),
        ("exclude: [src/esp, '*.cpp']", "a.c src/c.cc"),
        ("sources: [test/g.c, 'src/**', ./test/*.c]", "test/g.c src/c.cc src/esp/d.c"),
    ],
)
def test_patterns_choose_the_sources(tmp_path, build, sources):
    assert settings(tmp_path, build).sources == tuple(map(Path, sources.split()))


def test_defines_and_flags_become_single_arguments(tmp_path):
    defines = """defines: {A: 0x10, B: true, C: false, D: null_ptr, E: '"a b"', F: , G: "", H: "true"}"""
    found = settings(tmp_path, f"{defines}\n  flags: -O2 -I 'a b'\n  linkFlags: [a b.a]\n  stack: 1000")
    assert found.flags == (
        *("-DA=0x10", "-DB=1", "-DC=0", "-DD=null_ptr", '-DE="a b"', "-DF=1", "-DG=", "-DH=true"),
        *("-O2", "-I", "a b"),
    )
    assert (found.link_flags, found.stack_bytes) == (("a b.a",), 1008)


@pytest.mark.parametrize(
    ("build", "message"),
    [
        ("source: a.c", "did you mean 'sources'"),
        ("sources: lib/*.c", "no C or C++ source matches 'lib/*.c'"),
        ("sources: src", "write FOLDER/**/*.c"),
        ("exclude: old", "no file or folder matches 'old'"),
        ("exclude: '**'", "no source is left"),
        ("include: a.c", "is not a folder"),
        ("defines: {-o: x}", "is not the name of a macro"),
        ("defines: {A: [1]}", "must be a number or a text"),
        ('defines: {A: "\\0"}', "NUL"),
        ('flags: -DA="', "no closing quotation"),
        ("stack: 4Kb", "such as 4Ki"),
        ("stack: 1Gi", "such as 4Ki"),
        ("command: make", "add module"),
        ("{module: a.wasm, stack: 4Ki}", "stack has no effect"),
        ("make", "must be a mapping"),
    ],
)
def test_a_mistake_is_named_with_its_line(tmp_path, build, message):
    with pytest.raises(UserError) as raised:
        settings(tmp_path, build)
    assert str(raised.value).startswith(f"{tmp_path / 'devices.yaml'}:2: ") and message in str(raised.value)


@pytest.mark.parametrize(("file", "message"), [("main.zig", "is in Zig"), ("main.py", "no such program")])
def test_the_settings_for_c_are_refused_beside_another_language(tmp_path, file, message):
    with pytest.raises(UserError, match=message):
        build_settings.read(files_of(write(tmp_path, {file: "", "devices.yaml": "build: {stack: 4Ki}"})))


@pytest.mark.parametrize(
    ("files", "language"),
    [
        ({}, "c"),
        ({"Cargo.toml": ""}, "rust"),
        ({"main.py": ""}, ""),
        ({"devices.yaml": "program: none"}, ""),
        ({"main.py": "", "devices.yaml": "build: {sources: src/a.cpp}"}, "c"),
    ],
)
def test_sources_below_src_do_not_take_over_another_program(tmp_path, files, language):
    assert files_of(write(tmp_path, {"src/a.cpp": ""} | files)).language == language
