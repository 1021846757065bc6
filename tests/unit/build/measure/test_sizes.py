"""`kube32-build size BOARD`: what a built program takes, against its partition and its tasks' stacks."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from kube32_build.image import symbols
from kube32_build.main import app
from tests.unit.build.device import images
from tests.unit.build.sized_program import built as built

pytestmark = pytest.mark.tier("slow")

pytest.importorskip("elftools", reason="pyelftools is not installed")


def size(*words: object) -> Result:
    return CliRunner().invoke(app, ["size", "devkit", *map(str, words)])


def graph(folder: Path, names: dict[str, str], frames: dict[str, int], calls: list[tuple[str, str]]) -> None:
    """What the compiler writes with -fcallgraph-info=su."""
    nodes = [
        f'node: {{ title: "{key}" label: "void {name}()\\nf.cpp:1:1\\n{frames[key]} bytes (static)" }}'
        for key, name in names.items()
    ]
    edges = [f'edge: {{ sourcename: "{a}" targetname: "{b}" }}' for a, b in calls]
    (folder / "f.ci").write_text("\n".join([*nodes, *edges]))


def test_memories_and_the_largest_parts_are_named(built: Path) -> None:
    done = size("--from", built, "--json")
    assert done.exit_code == 0, done.output
    found = json.loads(done.output)
    assert found["image"] == 60_000 and found["slot"] == 0x240000
    assert found["regions"]["dram"] == 3000 and found["regions"]["flash data"] == 50_000
    assert found["static_ram"] == 3000 + found["regions"]["iram"]
    assert [one["name"] for one in found["largest"][:2]] == ["page", "state"]
    assert "3% of its partition's 2359296" in size("--from", built).output


def test_a_later_build_is_compared_with_an_earlier_one(built: Path, tmp_path: Path) -> None:
    before = json.loads(size("--from", built, "--json").output)
    before["regions"]["dram"] -= 1000
    (tmp_path / "before.json").write_text(json.dumps(before))
    done = size("--from", built, "--against", tmp_path / "before.json")
    assert done.exit_code == 0 and "    +1000  regions: dram\n" in done.output
    (tmp_path / "before.json").write_text("[]")
    wrong = size("--from", built, "--against", tmp_path / "before.json")
    assert (
        wrong.exit_code == 2
        and "before.json is not a report from kube32-build size BOARD --json" in wrong.output
    )


@pytest.mark.parametrize("suffix", ["$Frame$actor", ".Frame.actor", "$FrameE$actor"])
def test_a_coroutine_is_recognized_by_the_names_of_gcc_13_and_16(suffix):
    assert symbols.coroutine(f"f.cpp:_Z4workPZ4workvE13_Z4work{suffix}") == "_Z4work"


def test_a_stack_that_may_not_do_is_a_fault(built: Path, tmp_path: Path) -> None:
    """Calls through coroutines count: who calls one waits for it."""
    folder = shutil.copytree(built, tmp_path / "deep")
    body = "f.cpp:_Z4workPZ4workvE13_Z4work$Frame$actor"
    board = "kube32::board::{anonymous}::"
    names = {
        "board.cpp:live": f"{board}live",
        "console.cpp:serve": f"{board}serve",
        "storage.cpp:serve": f"{board}serve",
        "_Z4work": "work",
        body: "",
        "inner": "inner",
        "hardware.cpp:serve_slow_calls": f"{board}serve_slow_calls",
    }
    frames = dict(zip(names, (100, 200, 4000, 32, 500, 700, 64), strict=True))
    graph(folder, names, frames, [("board.cpp:live", "_Z4work"), (body, "inner")])
    done = size("--from", folder)
    assert done.exit_code == 2
    assert "1300  worst-case stack use of task node (of 16384 bytes): " in done.output
    assert "live 100 > work's body 500 > inner 700" in done.output
    assert (
        "the task storage may need 4000 bytes of stack, more than the budget of 3072 for its 4096-byte stack"
        in done.output
    )


def test_an_image_beyond_its_partition_is_a_fault(built: Path, tmp_path: Path) -> None:
    folder = shutil.copytree(built, tmp_path / "large")
    (folder / "kube32.bin").write_bytes(bytes(0x240000 + 5))
    done = size("--from", folder)
    assert done.exit_code == 2 and "the image exceeds its partition by 5 bytes" in done.output


def test_less_than_five_percent_of_free_space_is_a_warning(built: Path, tmp_path: Path) -> None:
    folder = shutil.copytree(built, tmp_path / "large")
    (folder / "kube32.bin").write_bytes(bytes(0x240000 - 117_965))
    assert "warning" not in size("--from", folder).output
    (folder / "kube32.bin").write_bytes(bytes(0x240000 - 117_964))
    done = size("--from", folder)
    assert done.exit_code == 0
    assert "warning: the image leaves 117964 bytes of its partition free, less than the 5%" in done.stderr


def test_padding_counts_as_free_space(built: Path, tmp_path: Path) -> None:
    folder = shutil.copytree(built, tmp_path / "padded")
    (folder / "kube32.bin").write_bytes(images.padded(images.program(bytes(2_230_000))) + bytes(4096))
    done = size("--from", folder)
    assert "63672  padding in the image" in done.output and "warning" not in done.output


def test_what_is_no_program_is_named(tmp_path: Path) -> None:
    assert "has no built firmware; run: kube32-build build devkit" in size("--from", tmp_path).output
    (tmp_path / "kube32.elf").write_bytes(b"\x7fELF")
    (tmp_path / "kube32.bin").write_bytes(b"")
    done = size("--from", tmp_path)
    assert done.exit_code == 2 and "kube32.elf cannot be read as an ELF file" in done.output


def test_merged_strings_belong_to_no_library(built: Path, tmp_path: Path) -> None:
    for name in ("kube32.elf", "kube32.bin"):
        shutil.copy(built / name, tmp_path)
    (tmp_path / "kube32.map").write_text(
        "Linker script and memory map\n"
        " .rodata.esp_timer_init.str1.4\n    0x3c100020 0x1000 libesp_timer.a(timer.o)\n"
        " .rodata.str1.1 0x3c101020 0x30 liblwip.a(udp.o)\n"
        " .rodata.table 0x3c101020 0x10 liblwip.a(tcp.o)\n"
    )
    found = json.loads(size("--from", tmp_path, "--json").output)
    assert found["libraries"] == {"strings of all libraries": 4096, "lwip": 16}


def test_platformios_build_has_libraries_without_what_is_not_loaded(built: Path, tmp_path: Path) -> None:
    rename = "--rename-section=.flash.rodata=.flash.rodata_noload"
    subprocess.run(["objcopy", rename, built / "kube32.elf", tmp_path / "firmware.elf"], check=True)
    shutil.copy(built / "kube32.bin", tmp_path / "firmware.bin")
    (tmp_path / "kube32.map").write_text(
        "Linker script and memory map\n"
        ".flash.rodata_noload\n    0x3c100020 0xc350\n .rodata_wlog 0x3c100020 0xc350 libpp.a(pp.o)\n\n"
        ".flash.text 0x42000020 0x10\n .text.slow 0x42000020 0x10 liblwip.a(tcp.o)\n"
    )
    found = json.loads(size("--from", tmp_path, "--json").output)
    assert found["libraries"] == {"lwip": 16}
    assert found["regions"].get("flash data", 0) == 0


def test_stacks_are_left_out_when_call_graphs_are_missing(built: Path, tmp_path: Path) -> None:
    folder = shutil.copytree(built, tmp_path / "cached")
    graph(folder, {"inner": "inner"}, {"inner": 700}, [])
    (folder / "board.cpp.obj").touch()
    done = size("--from", folder)
    assert done.exit_code == 0, done.output
    assert "60000  image" in done.output and "stacks are not checked" in done.output


def test_options_of_the_other_report_get_a_warning(built, monkeypatch):
    assert "--accept has no effect with BOARD" in size("--from", built, "--accept").stderr
    monkeypatch.setattr("kube32_build.main._show_core", lambda accept: None)
    assert "have no effect without BOARD" in CliRunner().invoke(app, ["size", "--json"]).stderr
