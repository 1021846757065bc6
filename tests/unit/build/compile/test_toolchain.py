"""The toolchain: pinned inputs, messages on what is missing or different, a second run that does nothing."""

import hashlib
import io
import os
import shutil
import subprocess
import tarfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from kube32_build import debian
from kube32_build.compile import emulate, toolchain, xtensa
from kube32_build.steps import run

from kube32.console.errors import UserError

pytestmark = pytest.mark.tier("slow")

CONTENT = b"a table of a core"


@pytest.fixture
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A toolchain's folder of its own, with nothing in it, and an empty shared cache."""
    monkeypatch.setenv("KUBE32_CACHE_DIR", str(tmp_path / "shared"))
    folder = tmp_path / "cache"
    folder.mkdir()
    monkeypatch.setattr(toolchain, "CACHE", folder)
    return folder


def described(monkeypatch: pytest.MonkeyPatch, **changes: Any) -> None:
    """Puts a description in the place of toolchain.yaml's."""
    base = {"release": "bookworm", "packages": {}, "source_package": "qemu", "sources": [], "pieces": ""}
    monkeypatch.setattr(toolchain, "_DATA", base | changes)


def archive(path: Path, members: dict[str, bytes]) -> Path:
    """A source archive: one folder with these files."""
    with tarfile.open(path, "w:xz") as tar:
        for name, content in members.items():
            info = tarfile.TarInfo(f"core-1.0/{name}")
            info.size = len(content)
            tar.addfile(info, io.BytesIO(content))
    return path


def taken(path: str, content: bytes) -> dict[str, dict[str, str]]:
    """The description of one file of an archive."""
    return {"table.h": {"path": path, "sha256": hashlib.sha256(content).hexdigest()}}


def test_every_file_that_is_taken_from_a_package_is_pinned() -> None:
    for source in toolchain._DATA["sources"]:
        for name, entry in source["files"].items():
            assert len(bytes.fromhex(entry["sha256"])) == 32, name


def test_a_file_that_a_point_release_changed_is_named_with_both_digests(
    cache: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    changed = archive(tmp_path / "core.tar.xz", {"include/table.h": b"another table"})
    described(monkeypatch, sources=[{"archive": str(changed), "files": taken("include/table.h", CONTENT)}])
    with pytest.raises(UserError) as refused:
        toolchain.set_up()
    for part in (
        "core-1.0/include/table.h",
        hashlib.sha256(b"another table").hexdigest(),
        hashlib.sha256(CONTENT).hexdigest(),
        "point release",
        "toolchain.yaml",
    ):
        assert part in str(refused.value)
    assert not (cache / "sources" / "table.h").exists()
    assert not (cache / "stamp").exists()


def test_a_file_that_an_archive_lacks_is_named(
    cache: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    other = archive(tmp_path / "core.tar.xz", {"old/include/table.h": CONTENT})
    described(monkeypatch, sources=[{"archive": str(other), "files": taken("include/table.h", CONTENT)}])
    with pytest.raises(UserError, match=r"core\.tar\.xz does not contain include/table\.h"):
        toolchain.set_up()


def test_another_clone_takes_the_extracted_files_from_the_shared_cache(
    cache: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    source = {"archive": str(tmp_path / "core.tar.xz"), "files": taken("table.h", CONTENT)}
    archive(tmp_path / "core.tar.xz", {"table.h": CONTENT})
    described(monkeypatch, sources=[source])
    toolchain._get_sources()
    (tmp_path / "core.tar.xz").unlink()
    shutil.rmtree(cache / "sources")
    toolchain._get_sources()
    assert (cache / "sources" / "table.h").read_bytes() == CONTENT


def test_without_root_the_packages_to_install_are_named(cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    described(monkeypatch, packages={"/no/such/file": "gcc-of-a-core", "no-such-program": "binutils-of-it"})
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    with pytest.raises(UserError, match="apt install binutils-of-it gcc-of-a-core"):
        toolchain.set_up()


def test_without_apt_the_packages_to_install_are_named(cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    described(monkeypatch, packages={"/no/such/file": "gcc-of-a-core"})
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(shutil, "which", lambda _: None)
    with pytest.raises(UserError, match=r"missing system packages.*apt install gcc-of-a-core"):
        toolchain.set_up()


def test_packages_of_another_release_are_named(cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """They install, and do not have the files that this release's have."""
    described(monkeypatch, packages={"/usr/src/core-9.9.tar.xz": "core-source"})
    monkeypatch.setattr(toolchain, "not_installed", lambda packages: [])
    with pytest.raises(
        UserError, match=r"core-source has no /usr/src/core-9\.9\.tar\.xz: .* Debian bookworm"
    ):
        toolchain.set_up()


def test_another_version_of_the_source_package_is_named(cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def apt(command: Sequence[str], environment: Any = None, folder: Path | None = None) -> None:
        if "source" in command:
            assert folder is not None
            (folder / "qemu_8.0.orig.tar.xz").write_bytes(b"")

    described(monkeypatch, sources=[{"archive": "qemu_7.2.orig.tar.xz", "files": taken("table.h", CONTENT)}])
    monkeypatch.setattr(shutil, "which", lambda name: f"/usr/bin/{name}")
    monkeypatch.setattr(debian, "run", apt)
    with pytest.raises(
        UserError, match=r"downloaded qemu_8\.0\.orig\.tar\.xz .*qemu_7\.2\.orig\.tar\.xz was expected"
    ):
        toolchain.set_up()


def test_without_apt_the_source_package_cannot_come(cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    described(monkeypatch, sources=[{"archive": "qemu_7.2.orig.tar.xz", "files": taken("table.h", CONTENT)}])
    monkeypatch.setattr(shutil, "which", lambda _: None)
    with pytest.raises(
        UserError, match="source package qemu of Debian bookworm is needed, and there is no apt-get"
    ):
        toolchain.set_up()


def test_nothing_runs_before_it_is_built(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(xtensa, "folder", lambda board: tmp_path)
    with pytest.raises(UserError, match="kube32-build build --board qemu-xtensa"):
        emulate.run(["help"])
    with pytest.raises(UserError, match="kube32-build build --board qemu-xtensa"):
        xtensa.sizes()


@pytest.fixture(scope="module")
def ready() -> Path:
    """The real toolchain's folder; skips where it cannot be set up."""
    try:
        return toolchain.set_up()
    except UserError as missing:
        pytest.skip(f"no Xtensa toolchain: {missing}")


@pytest.fixture
def one_piece(monkeypatch: pytest.MonkeyPatch) -> None:
    """The compiler's library is one function: the others take time."""
    monkeypatch.setitem(toolchain._DATA, "pieces", "_mulsi3")


def fetched(ready: Path, cache: Path) -> None:
    """Gives a new toolchain's folder what the real one has fetched."""
    shutil.copytree(ready / "sources", cache / "sources")
    if (ready / "newer").exists():
        (cache / "newer").symlink_to(ready / "newer")


def test_a_second_run_does_nothing(ready: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    before = toolchain.library().stat().st_mtime_ns
    monkeypatch.setattr(toolchain, "run", lambda *command: pytest.fail(f"{command} was run"))
    assert toolchain.set_up() == ready
    assert toolchain.library().stat().st_mtime_ns == before


@pytest.mark.usefixtures("one_piece")
def test_what_was_taken_before_needs_no_network(
    ready: Path, cache: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With the files of the packages there, all else is made again without apt."""
    fetched(ready, cache)
    monkeypatch.setattr(debian, "_lists", lambda *arguments: pytest.fail("apt was asked"))
    assert toolchain.set_up() == cache
    for made in ("xtensa-core.so", "libpieces.a", "stamp"):
        assert (cache / made).stat().st_size > 0


@pytest.mark.usefixtures("one_piece")
def test_a_file_that_was_damaged_in_the_cache_is_taken_anew(
    ready: Path, cache: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    fetched(ready, cache)
    (cache / "sources" / "ansidecl.h").write_bytes(b"damaged")
    toolchain.set_up()
    assert (cache / "sources" / "ansidecl.h").read_bytes() == (ready / "sources" / "ansidecl.h").read_bytes()


def test_the_cross_tools_know_the_windowed_core(ready: Path, tmp_path: Path) -> None:
    """Without the core's tables `entry` and `retw` are no instructions."""
    assert {"entry", "retw.n"} <= instructions("long long twice(long long a) { return a * 3 / 7; }", tmp_path)


def test_the_newer_compiler_uses_what_the_core_has(ready: Path, tmp_path: Path) -> None:
    """Hardware loops, multiplication and addition of floats in one, atomic compare-and-set."""
    if not (ready / "newer").exists():
        pytest.skip("the installed compiler is used: it does not know these instructions")
    code = """
        float sum(const float *a, const float *b, int n) {
            float all = 0;
            for (int i = 0; i < n; i++) all += a[i] * b[i];
            return all;
        }
        int add(int *to) { return __atomic_add_fetch(to, 1, __ATOMIC_SEQ_CST); }
    """
    used = instructions(code, tmp_path)
    assert {"madd.s", "s32c1i"} <= used
    assert any(name.startswith("loop") for name in used)


@pytest.mark.usefixtures("one_piece")
def test_without_the_newer_compiler_the_installed_one_is_used_and_that_is_said(
    ready: Path, cache: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def refuse(*_: Any) -> None:
        raise UserError("apt-get failed:\nE: the mirror does not answer")

    shutil.copytree(ready / "sources", cache / "sources")
    monkeypatch.setattr(debian, "unpack", refuse)
    toolchain.set_up()
    said = capsys.readouterr().out
    assert "the compiler of Debian trixie is unavailable (E: the mirror does not answer)" in said
    assert "hardware loops" in said
    assert toolchain.version().startswith("12.")
    toolchain.set_up()
    assert capsys.readouterr().out == ""
    toolchain.set_up(again=True)
    assert "is unavailable" in capsys.readouterr().out


def instructions(code: str, folder: Path) -> set[str]:
    """The instructions that the compiler makes of some C."""
    (folder / "code.c").write_text(code)
    run(
        [
            str(toolchain.tool("gcc")),
            "-O2",
            "-ffast-math",
            "-c",
            str(folder / "code.c"),
            "-o",
            str(folder / "code.o"),
        ]
    )
    shown = subprocess.run(
        [toolchain.tool("objdump"), "-d", folder / "code.o"], capture_output=True, text=True, check=True
    )
    return {words[2].split()[0] for line in shown.stdout.splitlines() if len(words := line.split("\t")) > 2}


def test_what_cannot_be_measured_is_named(ready: Path, tmp_path: Path) -> None:
    (tmp_path / "broken.o").write_bytes(b"no object")
    with pytest.raises(UserError, match=r"broken\.o: cannot be measured"):
        toolchain.size_of(tmp_path / "broken.o")
