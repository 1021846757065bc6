"""A user's board is built as written, or the tools say where it is not."""

import pytest
from click.testing import CliRunner
from kube32_build.generate import firmware, partitions
from kube32_build.main import app

from kube32.boards import catalog, flash_storage
from kube32.contract import CONSTANTS

pytestmark = pytest.mark.tier("medium")


BLANK_OFFSETS = """\
nvs,     data, nvs,    0x9000,   0x6000
otadata, data, ota,    ,         0x2000
ota_0,   app,  ota_0,  0x20000,  0x240000
ota_1,   app,  ota_1,  ,         0x240000
modules, data, 0x41,   ,         2M
journal, data, 0x40,   0x6A0000, 1M
storage, data, spiffs, ,         1M
"""
ONE_APP = "nvs, data, nvs, 0x9000, 0x6000\nphy_init, data, phy, , 0x1000\nfactory, app, factory, , 1M\n"
FULL_FLASH = """\
nvs,      data, nvs,      0x9000,   0x5000
otadata,  data, ota,      0xe000,   0x2000
app0,     app,  ota_0,    0x10000,  0x640000
app1,     app,  ota_1,    0x650000, 0x640000
spiffs,   data, spiffs,   0xc90000, 0x360000
coredump, data, coredump, 0xFF0000, 0x10000
"""


def run(folder, *words):
    return CliRunner().invoke(app, ["--boards", str(folder), *map(str, words)])


def render(folder, text, table=None):
    if table is not None:
        (folder / "loft.csv").write_text(table)
        text += "\nflash_bytes: 16MB\npartitions: loft.csv"
    (folder / "loft.yaml").write_text(text)
    return run(folder, "render", "board", "loft", "-o", folder / "out", "--link")


def test_blank_offsets_give_storage_and_the_size_of_modules(tmp_path):
    done = render(tmp_path, "extends: devkit-octal", BLANK_OFFSETS)
    assert (done.exit_code, done.stderr) == (0, "")
    board = catalog.board("loft", tmp_path)
    assert board.flash_storage_bytes == CONSTANTS.flash_storage_bytes
    assert any("has_flash_storage = true" in header for header in firmware.render(board).values())
    assert flash_storage.modules_partition_bytes(board.partition_table) == 2 << 20


@pytest.mark.parametrize(
    ("parent", "row", "cause"),
    [
        ("devkit", "storage, data, spiffs, 0x7A1000, 1M", "it begins at 0x7a1000"),
        ("devkit", "storage, data, spiffs, , 64K", "it has less than 384 KiB"),
        ("devkit", "storage, data, spiffs, , 1M, encrypted", "it has flags"),
        ("cardputer", "storage, data, spiffs, , 1M", "the board keeps them on its card"),
    ],
)
def test_a_storage_row_that_stays_unused_is_named(tmp_path, parent, row, cause):
    done = render(tmp_path, f"extends: {parent}", BLANK_OFFSETS.rpartition("storage")[0] + row)
    assert done.exit_code == 0
    assert done.stderr.count("holds no files") == 1 and f"because {cause}" in done.stderr


@pytest.mark.parametrize(
    ("text", "field"),
    [
        ("sdkconfig: {CONFIG_SPIRAM_MODE_OCT: y}", "psram_mode: octal"),
        ("sdkconfig: {CONFIG_SPIRAM: n}", "psram_bytes: 0"),
        ("sdkconfig: {CONFIG_ESPTOOLPY_FLASHSIZE_16MB: y}", "flash_bytes: 16MB"),
        ("sdkconfig: {CONFIG_ESPTOOLPY_FLASHMODE_DIO: y}", "flash_mode: dio"),
        ("sdkconfig: {CONFIG_PARTITION_TABLE_CUSTOM_FILENAME: mine.csv}", "the field partitions"),
        ("sdkconfig: {CONFIG_ESP32S3_INSTRUCTION_CACHE_16KB: y}", "large_instruction_cache: false"),
    ],
)
def test_a_contradiction_is_refused_and_names_the_field(tmp_path, text, field):
    done = render(tmp_path, f"extends: devkit\n{text}")
    assert done.exit_code == 2 and not (tmp_path / "out").exists()
    assert "board loft: remove the sdkconfig option" in done.stderr and f"Use {field}" in done.stderr


def test_the_emulated_network_card_on_a_real_board_is_a_warning(tmp_path):
    done = render(tmp_path, "extends: devkit\nnetwork: ethernet")
    assert done.exit_code == 0
    assert "warning: board loft: " in done.stderr and "Use network: wifi" in done.stderr


@pytest.mark.parametrize(
    "option", ["PARTITION_TABLE_OFFSET: 0x10000", "ESPTOOLPY_FLASHSIZE_4MB: y", "IDF_TARGET: esp32"]
)
def test_an_option_with_which_no_image_boots_is_refused(tmp_path, option):
    done = render(tmp_path, f"extends: devkit\nsdkconfig: {{CONFIG_{option}}}")
    assert done.exit_code == 2 and f"remove the sdkconfig option CONFIG_{option.split(':')[0]}" in done.stderr
    assert not (tmp_path / "out").exists()


def test_options_that_agree_with_the_fields_and_the_shipped_boards_are_quiet(tmp_path):
    options = (
        "CONFIG_SPIRAM_MODE_QUAD: y, CONFIG_ESPTOOLPY_FLASHSIZE_8MB: y, CONFIG_PARTITION_TABLE_OFFSET: 0x8000"
    )
    assert render(tmp_path, f"extends: devkit\nsdkconfig: {{{options}}}").stderr == ""
    assert "kube32-build:" not in run(tmp_path, "boards").stderr


@pytest.mark.parametrize("size", ["8MB", "16MB"])
@pytest.mark.parametrize(
    "table", [ONE_APP, BLANK_OFFSETS.partition("modules")[0]], ids=["one-app", "two-slots"]
)
def test_all_missing_rows_are_printed_and_can_be_appended(tmp_path, table, size):
    (tmp_path / "p.csv").write_text(table)
    command = ("partitions", tmp_path / "p.csv", "--flash-size", size)
    problems, heading, *rows = run(tmp_path, *command).stderr.splitlines()
    assert "named journal" in problems and "named modules" in problems
    appends = heading == "Append these rows:"
    assert appends or (table == ONE_APP and "omits factory" in heading)
    (tmp_path / "p.csv").write_text((table if appends else "") + "\n".join(rows))
    assert run(tmp_path, *command).exit_code == 0


def test_a_full_flash_gets_a_whole_table_that_keeps_its_data_partitions(tmp_path):
    (tmp_path / "p.csv").write_text(FULL_FLASH)
    done = run(tmp_path, "partitions", tmp_path / "p.csv", "--flash-size", "16MB")
    _, heading, *rows = done.stderr.splitlines()
    assert done.exit_code == 2 and heading.endswith("Replace all rows with this table:")
    (tmp_path / "p.csv").write_text("\n".join(rows))
    offsets = {one.name: one.offset for one in partitions.read(tmp_path / "p.csv", 16 << 20)}
    assert (offsets["spiffs"], offsets["coredump"]) == (0xC90000, 0xFF0000)


def test_a_faulty_board_file_does_not_hide_the_others(tmp_path):
    (tmp_path / "attic.yaml").write_text("extends: devkit")
    (tmp_path / "broken.yaml").write_text("extends: devkit\nflash: 16MB")
    done = run(tmp_path, "boards")
    listed = [line.split()[0] for line in done.stdout.splitlines()]
    assert "attic" in listed and "devkit" in listed and "broken" not in listed
    assert done.exit_code == 2 and "broken.yaml:2: unknown field 'flash'" in done.stderr
