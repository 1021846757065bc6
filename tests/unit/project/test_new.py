"""New projects, and what is said when one cannot be made or built."""

import re
import sys
from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.contract import ABI
from kube32.project.build import build
from kube32.project.new import new_project
from kube32.project.source import Project
from kube32.sdk import compilers
from kube32.sdk.languages import LANGUAGES
from kube32.sdk.rendering import bindings


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_new_folder_is_known_by_its_files_again(tmp_path: Path, language: str) -> None:
    new_project(tmp_path / "hello", language)
    project = Project(tmp_path / "hello")
    assert (project.language, project.name) == (language, "hello")
    assert [obj["kind"] for obj in project.manifests] == ["Deployment", "Service"]
    assert (project.folder / LANGUAGES[language].main).exists()


@pytest.mark.parametrize("file", ["k32_app_abi.h", "kube32.rs", "kube32.zig", "kube32.ts"])
def test_each_language_has_every_function_and_error(file: str) -> None:
    text = bindings(file)
    for name, function in ABI.functions.items():
        declared = re.findall(rf"(?:fn |function |_t |void ){name}\((.*)\)", text)
        assert len(declared) == 1 + (name == "k32_net_tls" and file == "kube32.zig"), name  # and its import
        for params in declared:
            assert len(params.replace("void", "").split(", ")) == max(1, len(function.params)), name
    assert all(re.search(rf"\b{error}\b.*{value}", text) for error, value in ABI.errors.items())


def test_an_unknown_template_is_refused(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="the templates are http, screen, sensor, driver"):
        new_project(tmp_path / "hello", "c", "game")
    assert not (tmp_path / "hello").exists()


def test_the_header_marks_the_functions_that_work_on_no_node() -> None:
    marked = re.findall(r"// UNAVAILABLE: .*\nK32_IMPORT\(\"(\w+)", bindings("k32_app_abi.h"))
    assert len(marked) == 32 and {"k32_softmax_f32", "k32_mic_read", "esp32_rmt_receive"} < set(marked)


def test_what_cannot_be_made_says_why(tmp_path: Path) -> None:
    (tmp_path / "full").mkdir()
    (tmp_path / "full" / "notes.txt").write_text("mine")
    for name, language, cause in (
        ("full", "c", "full is not empty"),
        ("Hello World", "c", '"Hello World" cannot be the name of a pod'),
        ("hello", "cobol", '--lang "cobol"'),
        ("full/notes.txt", "c", "cannot be the name"),
    ):
        with pytest.raises(UserError, match=re.escape(cause)):
            new_project(tmp_path / name, language)
    assert [p.name for p in tmp_path.rglob("*")] == ["full", "notes.txt"]


def test_a_folder_without_a_source_says_how_to_get_one(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="kube32-cli new"):
        build(Project(tmp_path))


@pytest.mark.tier("slow")
def test_a_source_gets_the_c_library_only_if_it_needs_one(tmp_path: Path) -> None:
    new_project(tmp_path / "hello", "c")
    main = tmp_path / "hello" / "main.c"
    main.write_text("#include <string.h>\n" + main.read_text())
    assert b"_initialize" in build(Project(tmp_path / "hello")).read_bytes()
    (tmp_path / "hello" / "string.h").write_text("")
    assert b"_initialize" not in build(Project(tmp_path / "hello")).read_bytes()


@pytest.mark.parametrize(
    ("language", "command"),
    [
        ("c", f"{sys.executable} -m pip install ziglang"),
        ("zig", f"{sys.executable} -m pip install ziglang"),
        ("rust", "https://rustup.rs"),
        ("assemblyscript", "apt install npm"),
    ],
)
def test_a_missing_compiler_is_named_with_what_brings_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, language: str, command: str
) -> None:
    new_project(tmp_path / "hello", language)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr("importlib.util.find_spec", lambda _: None)
    compilers.c_compiler.cache_clear()
    with pytest.raises(UserError, match=re.escape(command)):
        build(Project(tmp_path / "hello"))


def test_the_compilers_own_words_are_shown(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    new_project(tmp_path / "hello", "c")
    (tmp_path / "hello" / "main.c").write_text("int broken(void) { return }\n")
    with pytest.raises(UserError, match=r"main\.c does not compile") as raised:
        build(Project(tmp_path / "hello"))
    assert raised.value.code == 1
    assert "main.c:1:27: error: expected expression" in capfd.readouterr().err


def test_a_broken_manifest_is_named_with_its_place(tmp_path: Path) -> None:
    (tmp_path / "pod.yaml").write_text("kind: Pod\n")
    with pytest.raises(UserError, match=r"pod\.yaml: object 1 needs apiVersion"):
        _ = Project(tmp_path).manifests
    (tmp_path / "pod.yaml").write_text("kind: [\n")
    with pytest.raises(UserError, match=r"pod\.yaml:2: "):
        _ = Project(tmp_path).manifests


def test_a_manifest_that_is_no_yaml_is_told_with_its_line(tmp_path: Path) -> None:
    (tmp_path / "pod.yaml").write_text("kind: Pod\nmetadata: {name: [}\n")
    with pytest.raises(UserError, match=r"pod.yaml:2: [^\n<]*'}'$"):
        _ = Project(tmp_path).manifests


@pytest.mark.parametrize("place", ["include/runtime", None], ids=["in include", "nowhere"])
def test_a_pod_in_c_of_the_public_kube32_is_built_as_it_is(tmp_path: Path, place: str | None) -> None:
    """`kube32 new` makes include/runtime/k32_app_abi.h there; the examples of its guide have the header elsewhere."""
    source = """
#include "runtime/k32_app_abi.h"
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t uptime_ms) { return MINE + (int32_t)uptime_ms; }
"""
    if place is None:
        source = source.replace("MINE", "K32_OK")
    else:
        folder = tmp_path / place
        folder.mkdir(parents=True)
        (folder / "k32_app_abi.h").write_text(f"#define MINE 0\n{bindings('k32_app_abi.h')}")
    (tmp_path / "main.c").write_text(source)
    assert build(Project(tmp_path)).read_bytes().startswith(b"\0asm")


def test_a_missing_project_directory_is_reported(tmp_path):
    with pytest.raises(UserError, match="helo does not exist: give a project's directory"):
        assert Project(tmp_path / "helo").language
