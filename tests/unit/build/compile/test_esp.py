"""When the tool that builds for a chip is run, and what makes it notice a change."""

import json
import os
import re
import shutil
import sys
import threading

import pytest
from kube32_build.compile import esp, oversize
from kube32_build.device import doctor
from kube32_build.generate import project
from tests.support.waiting import poll
from tests.unit.build.device import images

from kube32.boards import catalog
from kube32.console.errors import UserError


@pytest.fixture
def sources(tmp_path, monkeypatch):
    """A small source tree, without the generated headers."""
    (tmp_path / "sources/node").mkdir(parents=True)
    shutil.copy(project.SOURCES / "flags.cmake", tmp_path / "sources")
    monkeypatch.setattr(project, "SOURCES", tmp_path / "sources")
    monkeypatch.setattr(project.firmware, "render", lambda board: {})
    return tmp_path / "sources"


@pytest.mark.parametrize("name", ["node/new.cpp", "flags.cmake"])
def test_the_file_that_platformio_watches_follows_the_component(sources, name):
    before = project.files(catalog.board("devkit"))["CMakeLists.txt"]
    (sources / name).write_text("\n")
    assert project.files(catalog.board("devkit"))["CMakeLists.txt"] != before


def test_a_build_is_needed_only_after_a_change(sources, tmp_path, monkeypatch):
    built, folder = [], tmp_path / "project"
    monkeypatch.setattr(esp, "_compile", lambda board, place: built.append(images.write(place / "build")))
    esp.build(catalog.board("devkit"), folder, if_needed=True)
    for path in folder.rglob("*"):
        os.utime(path, (0, path.stat().st_mtime - 60))
    esp.build(catalog.board("devkit"), folder, if_needed=True)
    assert len(built) == 1
    (sources / "node/new.cpp").touch()
    esp.build(catalog.board("devkit"), folder, if_needed=True)
    assert len(built) == 2


def test_a_build_waits_only_for_one_of_the_same_board_and_says_so(sources, tmp_path, monkeypatch, capsys):
    has_started, may_end = threading.Event(), threading.Event()

    def compile_slowly(board, place):
        if not has_started.is_set():
            has_started.set()
            may_end.wait(60)
        images.write(place / "build")

    def started(name):
        thread = threading.Thread(target=esp.build, args=(catalog.board(name), tmp_path / "boards" / name))
        thread.start()
        return thread

    monkeypatch.setattr(esp, "_compile", compile_slowly)
    monkeypatch.setattr(esp.images, "make", lambda *_: None)
    threads = [started("devkit")]
    try:
        assert has_started.wait(60)
        threads += [started("cardputer"), started("devkit")]
        threads[1].join(20)
        assert not threads[1].is_alive()
        poll("the second build reports its wait", lambda: "Waiting for another" in capsys.readouterr().err)
    finally:
        may_end.set()
        for thread in threads:
            thread.join()


def test_a_change_is_noticed_before_it_is_rendered(sources, tmp_path, monkeypatch):
    board = catalog.board("devkit")
    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path / "build"))
    monkeypatch.setattr(esp, "_compile", lambda board, place: images.write(place / "build"))
    assert not esp.is_built(board)
    esp.build(board)
    assert esp.is_built(board)
    (sources / "node/new.cpp").touch()
    assert not esp.is_built(board)


@pytest.mark.parametrize("tool_fails", [True, False])
def test_a_program_that_exceeds_its_slot_is_refused_with_settings(sources, tmp_path, monkeypatch, tool_fails):
    def link(board, place):
        (place / "build").mkdir()
        (place / "build/kube32.elf").touch()
        (place / "build/kube32.bin").write_bytes(bytes(0x240000 + 30_000))
        if tool_fails:
            raise UserError("could not build")

    monkeypatch.setattr(esp, "_compile", link)
    with pytest.raises(UserError, match="exceeds its OTA slot by 30000 bytes") as refusal:
        esp.build(catalog.board("devkit"), tmp_path / "project")
    assert str(refusal.value).splitlines()[1:] == [
        "- `components: [control-plane]` (no MQTT bridge)",
        "- `native_code: false` (slower pods)",
        "- `components: []` (only a worker)",
    ]


def test_an_earlier_large_program_does_not_hide_a_compilers_error(sources, tmp_path, monkeypatch):
    def fail(board, place):
        (place / "build").mkdir()
        for name in ("kube32.elf", "kube32.bin"):
            (place / "build" / name).write_bytes(bytes(0x250000))
            os.utime(place / "build" / name, (0, 0))
        raise UserError("could not build")

    monkeypatch.setattr(esp, "_compile", fail)
    with pytest.raises(UserError, match="could not build"):
        esp.build(catalog.board("devkit"), tmp_path / "project")


@pytest.mark.parametrize("excess", [1, 50_000, 90_000, 400_000])
def test_each_advised_setting_is_valid_in_a_board_file(tmp_path, excess):
    lines = oversize.advice(catalog.board("devkit-octal"), excess).splitlines()[1:]
    assert lines
    for line in lines:
        fields = re.findall("`(.*?)`", line)
        (tmp_path / "mine.yaml").write_text("\n".join(["extends: devkit-octal", *fields]))
        assert line not in oversize.advice(catalog.board("mine", tmp_path), excess)


def test_a_worker_that_is_far_too_large_is_sent_to_its_partitions():
    assert "larger OTA slots" in oversize.advice(catalog.board("cardputer"), 100_000)


@pytest.mark.parametrize("variable", ["KUBE32_BUILD_DIR", "PLATFORMIO_CORE_DIR"])
def test_a_space_in_a_path_is_refused_before_any_download(sources, tmp_path, monkeypatch, variable):
    monkeypatch.setattr(esp, "_unreachable", lambda address: None)
    monkeypatch.setattr(esp.subprocess, "run", pytest.fail)
    monkeypatch.delenv("IDF_PATH", raising=False)
    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path))
    monkeypatch.setenv(variable, str(tmp_path / "my files"))
    with pytest.raises(UserError, match=f"my files.*Set {variable} to a folder without spaces"):
        esp.build(catalog.board("devkit"))


@pytest.mark.parametrize(("free", "warns"), [(1_500_000_000, True), (5_000_000_000, False)])
def test_a_first_build_warns_of_a_small_disk(tmp_path, monkeypatch, capfd, free, warns):
    monkeypatch.delenv("IDF_PATH", raising=False)
    monkeypatch.setenv("PLATFORMIO_CORE_DIR", str(tmp_path / "new/tools"))
    monkeypatch.setattr(esp, "_command", lambda environment, folder: [sys.executable, "-c", ""])
    usage = shutil.disk_usage
    monkeypatch.setattr(shutil, "disk_usage", lambda path: usage(path)._replace(free=free))
    esp._compile(catalog.board("devkit"), tmp_path)
    assert ("tools, but only 1.5 GB is free" in capfd.readouterr().err) == warns


def test_a_record_cannot_name_files_outside_its_project(sources, tmp_path):
    (tmp_path / "thesis").touch()
    (sources / project.RECORD).write_text(json.dumps({"files": {"../thesis": ""}}))
    with pytest.raises(UserError, match="not a kube32-build project"):
        project.write(catalog.board("devkit"), sources)
    assert (tmp_path / "thesis").exists()


@pytest.mark.parametrize(
    ("version", "is_supported"), [("5.4.1", False), ("5.5.3", True), ("5.5.7", True), ("6.0.0", False)]
)
def test_an_unsupported_esp_idf_is_named(tmp_path, monkeypatch, version, is_supported):
    file = tmp_path / "tools/cmake/version.cmake"
    file.parent.mkdir(parents=True)
    parts = zip(("MAJOR", "MINOR", "PATCH"), version.split("."), strict=True)
    file.write_text("".join(f"set(IDF_VERSION_{part} {number})\n" for part, number in parts))
    monkeypatch.setattr(esp, "idf_command", lambda environment: ["idf.py"])
    monkeypatch.setenv("IDF_PATH", str(tmp_path))
    if is_supported:
        assert esp._command(os.environ, tmp_path) == ["idf.py", "build"]
        assert not doctor._builder().remedy
    else:
        with pytest.raises(UserError, match=f"is ESP-IDF {version}, but the firmware needs 5.5.3 to "):
            esp._command(os.environ, tmp_path)
        assert "activate ESP-IDF 5.5.3" in doctor._builder().remedy
