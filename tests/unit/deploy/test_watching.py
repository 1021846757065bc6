"""Saves as editors and compilers make them: which ones cause a build, and which do not."""

from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.deploy.watching import Sources
from kube32.project.new import new_project


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    new_project(tmp_path / "hello", "c")
    return tmp_path / "hello"


def test_files_that_are_written_replaced_new_or_gone(folder: Path) -> None:
    sources = Sources(folder)
    assert sources.changed() == []
    (folder / "main.c").write_text("int a;")
    (folder / "more.c").write_text("int b;")
    (folder / "README.md").unlink()
    assert sources.changed() == ["README.md", "main.c", "more.c"]
    # Many editors write another file and give it the old one's name.
    (folder / "draft").write_text("int c;")
    (folder / "draft").replace(folder / "main.c")
    assert sources.changed() == ["main.c"]
    assert sources.changed() == []


def test_what_is_built_and_what_editors_keep_causes_no_build(folder: Path) -> None:
    sources = Sources(folder)
    for name in ("build", "target", "node_modules", ".zig-cache", ".git"):
        (folder / name).mkdir()
        (folder / name / "made").write_text("x")
    for name in (".main.c.swp", "main.c~", "#main.c#", "Cargo.lock", "package-lock.json"):
        (folder / name).write_text("x")
    (folder / "main.c").touch()
    text = (folder / "main.c").read_text()
    (folder / "main.c").write_text(text)
    assert sources.changed() == []
    (folder / "runtime" / "build").mkdir()
    (folder / "runtime" / "build" / "own.h").write_text("x")
    assert sources.changed() == ["runtime/build/own.h"]


def test_a_folder_that_is_deleted_says_so(folder: Path) -> None:
    sources = Sources(folder)
    folder.rename(folder.with_name("elsewhere"))
    with pytest.raises(UserError, match="hello no longer exists"):
        sources.changed()


def test_the_inputs_of_a_build_are_watched_wherever_they_are(folder: Path) -> None:
    (folder / "build").mkdir()
    names = ["../shared.h", "build/own.wasm"]
    for name in names:
        (folder / name).write_text("a")
    sources = Sources(folder)
    (folder / "main.c").write_text("saved during the build")
    sources.follow(map(Path, [*names, "main.c"]))
    assert sources.changed() == ["main.c"]
    for name in names:
        (folder / name).write_text("bc")
    assert sources.changed() == names
