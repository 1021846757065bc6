"""`kube32-build image`: the files to flash, from what ESP-IDF or PlatformIO has built."""

import hashlib
import json
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from kube32_build.generate import partitions
from kube32_build.image.parts import parts
from kube32_build.main import app

S3, ESP32 = 9, 0


def program(size: int = 5000, chip: int = S3) -> bytes:
    """Begins as the programs of Espressif's chips do."""
    return (b"\xe9" + bytes(11) + bytes([chip]) + b"code" * (size // 4 + 1))[:size]


def built_by_idf(folder: Path, app_image: bytes, boot_at: int = 0, boot: bytes | None = None) -> Path:
    files = {
        "bootloader/bootloader.bin": (boot_at, boot or program()),
        "partition_table/partition-table.bin": (0x8000, partitions.binary(partitions.read())),
        "ota_data_initial.bin": (0x11000, b"\xff" * 0x2000),
        "kube32.bin": (0x20000, app_image),
    }
    lines = ["--flash_mode dio --flash_freq 80m --flash_size 8MB"]
    for name, (offset, content) in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
        lines.append(f"{offset:#x} {name}")
    (folder / "flash_args").write_text("\n".join(lines) + "\n")
    return folder


def image(board: str, built: Path, target: Path, *flags: str) -> Result:
    return CliRunner().invoke(app, ["image", board, "--from", str(built), "-o", str(target), *flags])


def test_parts_merged_file_and_manifest_agree(tmp_path: Path) -> None:
    code = program(70_000)
    done = image("devkit", built_by_idf(tmp_path / "build", code), tmp_path / "image")
    assert done.exit_code == 0, done.output
    found = {part.name: part for part in parts(tmp_path / "image")}
    assert {name: part.offset for name, part in found.items()} == {
        "bootloader": 0x0, "partition-table": 0x8000, "ota_data_initial": 0x11000, "kube32": 0x20000,
    }  # fmt: skip
    assert found["kube32"].sha256 == hashlib.sha256(code).hexdigest()
    assert hashlib.sha256(code).hexdigest() in done.output
    merged = (tmp_path / "image/kube32-devkit.bin").read_bytes()
    assert len(merged) == 0x20000 + len(code)  # to the end of the program, and no further
    for part in found.values():
        assert merged[part.offset :].startswith(part.read())
    assert merged[0x9000:0x11000] == b"\xff" * 0x8000  # settings: erased
    manifest = json.loads((tmp_path / "image/manifest.json").read_text())
    assert manifest["name"] == "kube32"  # as over Improv
    (build,) = manifest["builds"]
    assert build["chipFamily"] == "ESP32-S3"
    assert {(tmp_path / "image" / part["path"], part["offset"]) for part in build["parts"]} == {
        (part.path, part.offset) for part in found.values()
    }


def test_platformios_files_give_the_same_images(tmp_path: Path) -> None:
    code = program()
    built_by_idf(tmp_path / "idf", code)
    (tmp_path / "pio").mkdir()
    for name, source in {
        "bootloader.bin": "bootloader/bootloader.bin", "partitions.bin": "partition_table/partition-table.bin",
        "ota_data_initial.bin": "ota_data_initial.bin", "firmware.bin": "kube32.bin",
    }.items():  # fmt: skip
        (tmp_path / "pio" / name).write_bytes((tmp_path / "idf" / source).read_bytes())
    made = []
    for tool in ("idf", "pio"):
        assert image("devkit", tmp_path / tool, tmp_path / f"{tool}-image").exit_code == 0
        made.append({path.name: path.read_bytes() for path in (tmp_path / f"{tool}-image").iterdir()})
    assert made[0] == made[1]


def test_platformios_offsets_come_from_the_table_that_it_built(tmp_path: Path) -> None:
    layout = [replace(one, offset=0x30000) if one.name == "ota_0" else one for one in partitions.read()]
    (tmp_path / "partitions.bin").write_bytes(partitions.binary(layout))
    for name in ("bootloader.bin", "ota_data_initial.bin", "firmware.bin"):
        (tmp_path / name).write_bytes(program())
    assert image("devkit", tmp_path, tmp_path / "image").exit_code == 0
    assert parts(tmp_path / "image")[-1].offset == 0x30000


def test_an_emulator_gets_the_whole_flash(tmp_path: Path) -> None:
    built = built_by_idf(tmp_path / "build", program(chip=ESP32), 0x1000, program(chip=ESP32))
    done = image("esp32-ethernet", built, tmp_path / "image", "--whole-flash")
    assert done.exit_code == 0, done.output
    merged = (tmp_path / "image/kube32-esp32-ethernet.bin").read_bytes()
    assert len(merged) == 8 << 20 and merged[0x1000] == 0xE9


def test_images_are_made_anew_and_nothing_else_is_removed(tmp_path: Path) -> None:
    built = built_by_idf(tmp_path / "build", program())
    assert [image("devkit", built, tmp_path / "image").exit_code for _ in range(2)] == [0, 0]
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine/thesis.txt").write_text("chapter 1")
    refused = image("devkit", built, tmp_path / "mine")
    assert refused.exit_code == 2 and "is not empty" in refused.output
    assert (tmp_path / "mine/thesis.txt").read_text() == "chapter 1"


def test_a_program_for_another_chip_is_refused(tmp_path: Path) -> None:
    done = image("devkit", built_by_idf(tmp_path / "build", program(chip=ESP32)), tmp_path / "image")
    assert done.exit_code == 2 and "kube32.bin is for esp32, but devkit has esp32s3" in done.output
    assert not (tmp_path / "image").exists()


def test_a_program_larger_than_its_partition_is_refused(tmp_path: Path) -> None:
    slot = next(one for one in partitions.read() if one.name == "ota_0")
    done = image("devkit", built_by_idf(tmp_path / "build", program(slot.size + 16)), tmp_path / "image")
    assert done.exit_code == 2
    assert f"has {slot.size + 16} bytes, which exceeds its partition ota_0 by 16" in done.output


@pytest.mark.parametrize("content", [b"", b"\xe9", b"<html>404</html>"], ids=["empty", "short", "web page"])
def test_what_is_no_program_is_refused(content: bytes, tmp_path: Path) -> None:
    done = image("devkit", built_by_idf(tmp_path / "build", content), tmp_path / "image")
    assert done.exit_code == 2 and "is not an ESP application image" in done.output


def test_without_a_build_it_says_how_to_make_one(tmp_path: Path) -> None:
    done = image("devkit", tmp_path, tmp_path / "image")
    assert done.exit_code == 2 and "has no firmware" in done.output
    native = CliRunner().invoke(app, ["image", "native"])
    assert native.exit_code == 2 and "native has no flash" in native.output
