"""Every way to install a control plane's image also brings its data file."""

import json
import runpy
import shutil
from types import SimpleNamespace

import pytest
from kube32_build.commands import update
from kube32_build.device import firmware
from kube32_build.generate import image_data, project
from kube32_build.image import images
from tests.unit.build.device.images import archive, data_mark, write

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import limits_for
from kube32.formats.wasm_module import parse_module
from kube32.operations.firmware import image_of

DEVKIT = catalog.board("devkit")
DATA = b"documents and drivers" * 300
DATA_AT = 0x261000


def test_the_parts_the_merged_image_and_the_installer_have_it_in_the_second_slot(tmp_path):
    images.make(DEVKIT, write(tmp_path / "build", data=DATA), tmp_path / "image")
    flashed = {part.offset: content for part, content in firmware.read(tmp_path / "image").parts}
    assert flashed[DATA_AT] == DATA
    assert (tmp_path / "image/kube32-devkit.bin").read_bytes()[DATA_AT:] == DATA
    (build,) = json.loads((tmp_path / "image/manifest.json").read_text())["builds"]
    assert {"path": "kube32-data.bin", "offset": DATA_AT} in build["parts"]


def test_platformios_build_gives_it_the_same_place(tmp_path):
    idf, pio = write(tmp_path / "idf", data=DATA), tmp_path / "pio"
    pio.mkdir()
    for name, source in {
        "bootloader.bin": "bootloader/bootloader.bin",
        "partitions.bin": "partition_table/partition-table.bin",
        "ota_data_initial.bin": "ota_data_initial.bin",
        "firmware.bin": "kube32.bin",
        "kube32-data.bin": "kube32-data.bin",
    }.items():
        shutil.copy(idf / source, pio / name)
    assert {part.offset: part.read() for part in images.make(DEVKIT, pio, tmp_path / "image")}[
        DATA_AT
    ] == DATA


@pytest.mark.parametrize("line", ["", "0x4a0000 kube32-data.bin", "0x261000 other.bin"])
def test_an_image_is_not_flashed_without_it(tmp_path, line):
    built = write(tmp_path, data=DATA)
    (built / "other.bin").write_bytes(DATA[1:])
    listing = built / "flash_args"
    listing.write_text(listing.read_text().replace("0x261000 kube32-data.bin", line))
    with pytest.raises(UserError, match=r"needs the kube32-data\.bin of the same build.*Nothing was written"):
        firmware.read_for(DEVKIT, built, [])


def test_an_update_takes_it_from_beside_the_image_or_from_the_archive(tmp_path):
    assert update._given(archive(tmp_path, data=DATA), "").data == DATA
    folder = tmp_path / "unpacked/kube32-devkit"
    assert image_of(folder / "kube32.bin").data == DATA
    assert image_of(folder) == image_of(folder / "kube32.bin")
    (folder / "kube32-data.bin").write_bytes(DATA[:-1])
    with pytest.raises(UserError, match=r"needs the kube32-data\.bin .* damaged or from another build"):
        image_of(folder / "kube32.bin")
    (folder / "kube32-data.bin").unlink()
    with pytest.raises(UserError, match=r"needs the kube32-data\.bin .* there is none"):
        image_of(folder / "kube32.bin")


def test_an_image_that_names_none_ignores_the_file(tmp_path):
    built = write(tmp_path)
    (built / "kube32-data.bin").write_bytes(DATA)
    assert image_of(built / "kube32.bin").data == b""


@pytest.mark.tier("medium")
def test_a_project_names_it_and_both_build_tools_flash_it(tmp_path):
    project.write(DEVKIT, tmp_path)
    data = (tmp_path / "kube32-data.bin").read_bytes()
    (header,) = tmp_path.glob("components/kube32/generated/kube32/generated/api_image_data*")
    assert data_mark(data) in header.read_bytes()
    assert header.stat().st_size < 1000  # it does not contain the data
    assert f"flash_target_image(flash data {DATA_AT:#x} " in (tmp_path / "CMakeLists.txt").read_text()
    assert "extra_scripts = pre:flash_data.py" in (tmp_path / "platformio.ini").read_text()

    appended = {}
    environment = SimpleNamespace(
        subst=lambda text: text.replace("$PROJECT_DIR", str(tmp_path)).replace(
            "$BUILD_DIR", f"{tmp_path}/out"
        ),
        Append=appended.update,
    )
    runpy.run_path(str(tmp_path / "flash_data.py"), {"Import": lambda name: None, "env": environment})
    assert appended == {"FLASH_EXTRA_IMAGES": [(hex(DATA_AT), str(tmp_path / "out/kube32-data.bin"))]}
    assert (tmp_path / "out/kube32-data.bin").read_bytes() == data


@pytest.mark.tier("medium")
def test_a_board_without_the_control_plane_has_none():
    files = project.files(catalog.board("generic-s3-4mb"), with_sources=False)
    assert not {"kube32-data.bin", "flash_data.py"} & files.keys()
    assert b"kube32-data" not in files["CMakeLists.txt"]
    assert b"extra_scripts" not in files["platformio.ini"]


@pytest.mark.tier("medium")
def test_a_board_accepts_it_as_a_module():
    content = image_data.build().content
    assert parse_module(content, limits_for("board")).size == len(content)
