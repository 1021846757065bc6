"""Board files that extend another, their sizes and partition tables, and the shipped boards that use them."""

import json
import re
from dataclasses import replace

import pytest
from click.testing import CliRunner
from kube32_build.generate import firmware, partitions, project
from kube32_build.main import app

from kube32.boards import catalog
from kube32.console.errors import UserError

UNTESTED = ["atoms3-lite", "generic-s3", "generic-s3-4mb", "n16r8", "xiao-s3"]


@pytest.fixture
def write(tmp_path):
    """Writes board files, and reads the first."""

    def write(**files):
        for name, text in files.items():
            (tmp_path / f"{name}.yaml").write_text(text)
        return catalog.board(next(iter(files)), tmp_path)

    return write


def run(folder, *words):
    return CliRunner().invoke(app, ["--boards", str(folder), *map(str, words)])


def test_fields_are_inherited_and_maps_are_merged_by_key(write):
    attic = write(
        attic="extends: house\nsdkconfig: {CONFIG_B: 3}\nheap_taken_bytes: {wifi: 26596}",
        house="extends: xiao-s3\nname: House\nflash_bytes: 16MB\nsdkconfig: {CONFIG_A: 1, CONFIG_B: 2}",
    )
    parent = catalog.board("devkit-octal")
    assert (attic.name, attic.untested, attic.flash_bytes) == ("attic", False, 16 << 20)
    assert attic.sdkconfig == {"CONFIG_A": 1, "CONFIG_B": 3}
    assert attic.internal_heap_bytes == parent.internal_heap_bytes - 1000
    assert (attic.psram_mode, attic.components) == ("octal", parent.components)


@pytest.mark.parametrize(
    ("text", "is_on"),
    [
        ("extends: devkit", True),
        ("extends: xiao-s3", True),
        ("extends: cardputer", False),
        ("extends: devkit\nnative_code: false", False),
        ("extends: devkit\nlarge_instruction_cache: false", False),
        ("extends: devkit\npsram_bytes: 0\ncomponents: []", False),
        ("extends: devkit\nflash_bytes: 4194304\ncomponents: []", False),
        ("extends: devkit\npartitions: own.csv", False),
    ],
)
def test_native_code_is_the_default_with_a_large_cache_and_the_standard_slots(text, is_on, write, tmp_path):
    (tmp_path / "own.csv").write_bytes(catalog.board("devkit").partition_table.read_bytes())
    assert ("native-code" in write(attic=text).components) == is_on


def test_inherited_hardware_takes_the_name_of_the_new_board(write):
    attic = write(attic="extends: cardputer")
    assert [(one.name, one.label) for one in attic.hardware] == [("attic", "attic"), ("attic-adv", "attic")]
    assert attic.hardware[1].detect == [8, 9] and "display" in attic.components
    shed = write(shed="extends: own", own="extends: devkit\nhardware: {label: a, variants: {b: {label: c}}}")
    assert [(one.name, one.label) for one in shed.hardware] == [("shed", "shed"), ("shed-b", "shed")]


def test_a_hardware_section_inherits_no_part_variant_or_driver(write):
    attic = write(attic="extends: cardputer\nhardware: {pins: {free: [21]}}")
    assert [(one.name, one.parts) for one in attic.hardware] == [("attic", {})]
    assert attic.components == ("pins",)


def test_a_file_may_extend_the_shipped_board_that_it_replaces(write, tmp_path):
    own = write(cardputer="extends: cardputer\nflash_bytes: 16MB")
    assert own == replace(catalog.board("cardputer"), flash_bytes=16 << 20)
    assert write(attic="extends: cardputer").flash_bytes == 16 << 20
    assert catalog.board("atoms3-lite", tmp_path) == catalog.board("atoms3-lite")


def test_a_board_without_psram_inherits_no_use_of_it(write):
    assert write(attic="extends: devkit\npsram_bytes: 0\ncomponents: []").external_heap_bytes == 0


@pytest.mark.parametrize("typed", ["16MB", "16 MB", "16mb", "16M", "16MiB", "'16Mi'", "0x1000000"])
def test_sizes_may_have_a_unit(write, typed):
    attic = write(attic=f"extends: devkit-octal\nflash_bytes: {typed}\npsram_bytes: {typed}")
    assert attic.flash_bytes == attic.psram_bytes == 16 << 20


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"a": "name: a\nextends: toaster"}, "a.yaml:2: extends the unknown board 'toaster'; the boards are"),
        ({"a": "extends: ../a"}, "a.yaml:1: extends the unknown board '../a'"),
        ({"a": "extends: [devkit]"}, "a.yaml:1: extends ['devkit'] is not a single line of text"),
        ({"a": "extends: a"}, "a.yaml:1: extends forms a cycle: a -> a"),
        ({"a": "extends: b", "b": "\nextends: a"}, "b.yaml:2: extends forms a cycle: a -> b -> a"),
        ({f"b{n}": f"extends: b{n + 1}" for n in range(20)}, "b16.yaml:1: b0 has more than 16 ancestors"),
        ({"a": "extends: b", "b": "extends: devkit\n\nnetwork: lora"}, "b.yaml:3: network 'lora' is not"),
        ({"a": "extends: devkit\nchip: esp32c3"}, "a.yaml:2: chip 'esp32c3' is not supported: the firmware"),
        ({"a": "extends: generic-s3\nflash_bytes: 2MB"}, "a.yaml:2: Kube32 needs at least 4 MB of flash"),
        ({"a": "extends: devkit\nflash_bytes: 12MB"}, "a.yaml:2: flash_bytes 12582912 is not a supported"),
        ({"a": "extends: devkit\nflash_bytes: 4MB"}, "a.yaml:2: the control plane needs 8 MB of flash"),
        ({"a": "extends: generic-s3-4mb\ncomponents: [control-plane]"}, "a.yaml:2: the control plane needs"),
        ({"a": "extends: devkit\npartitions: none.csv"}, "a.yaml:2: the partition table "),
    ],
)
def test_a_mistake_is_reported_at_its_file_and_line(write, tmp_path, files, message):
    with pytest.raises(UserError, match="^" + re.escape(f"{tmp_path}/{message}")):
        write(**files)


def test_a_conflict_with_an_inherited_field_names_both_files(write):
    with pytest.raises(UserError, match=r"devkit\.yaml:\d+: .*GPIO 35 .*\(inherited by .*/a\.yaml\)$"):
        write(a="extends: devkit\npsram_mode: octal")


def test_a_board_names_its_partition_table(write, tmp_path):
    table = partitions.FILE.read_text() + "spare, data, fat, , 8M\n"
    (tmp_path / "big.csv").write_text(table, encoding="utf-8-sig")
    attic = write(attic="extends: big", big="extends: n16r8\npartitions: big.csv")
    assert project.files(attic, with_sources=False)["partitions.csv"] == table.encode()
    assert "8192 KiB  spare" in run(tmp_path, "partitions", "--board", "attic").stdout
    write(attic="extends: big\nflash_bytes: 8MB")
    refused = run(tmp_path, "render", "board", "attic", "-o", tmp_path / "out")
    assert refused.exit_code == 2 and "big.csv:12: spare ends at" in refused.stderr
    assert not (tmp_path / "out").exists()


def test_4_mb_of_flash_get_two_ota_slots_and_keep_the_settings(write, tmp_path):
    mini = write(mini="extends: devkit\nflash_bytes: 4194304\ncomponents: []")
    files = project.files(mini, with_sources=False)
    assert b"CONFIG_ESPTOOLPY_FLASHSIZE_4MB=y" in files["sdkconfig.defaults"]
    assert files["partitions.csv"] == (catalog.FOLDER / "partitions-4mb.csv").read_bytes()
    small, usual = partitions.of_board(mini), partitions.read()
    assert small[-1].end == 4 << 20 and replace(small[0], line=0) == replace(usual[0], line=0)
    assert run(tmp_path, "partitions", "--flash-size", "4MB").stdout.count("1600 KiB  ota_") == 2


def test_only_a_worker_may_have_a_small_journal(write, tmp_path):
    table = (catalog.FOLDER / "partitions-4mb.csv").read_text()
    (tmp_path / "t.csv").write_text(table)
    with pytest.raises(
        UserError,
        match=r"t\.csv:10: journal must have type data, subtype 0x40, offset 0x6a0000",
    ):
        partitions.of_board(write(attic="extends: devkit\npartitions: t.csv"))
    (tmp_path / "t.csv").write_text(table.replace("0x3E0000, 0x20000", "0x3E0000, 0x8000"))
    with pytest.raises(UserError, match=r"t\.csv:10: .* at least 0x20000 bytes"):
        partitions.of_board(write(attic="extends: generic-s3\npartitions: t.csv"))


def test_the_list_marks_untested_boards_and_heaps_without_deductions(write, tmp_path):
    facts = "chip: esp32s3\nnetwork: wifi\ninterpreter: flash\nflash_bytes: 8MB\npsram_bytes: 0\n"
    write(attic=f"name: Attic\n{facts}heap_bytes: 315000")
    done = run(tmp_path, "boards")
    lines = done.stdout.splitlines()
    assert "No built-in board's image has run on real hardware" in done.stderr
    assert [line.split()[0] for line in lines if line.endswith("(untested)")] == UNTESTED
    assert [line.split()[0] for line in lines if "KiB at boot" in line] == ["attic"]
    listed = json.loads(run(tmp_path, "boards", "--json").stdout)
    assert [board["id"] for board in listed if board["untested"]] == UNTESTED


@pytest.mark.parametrize("name", ["generic-s3", "generic-s3-4mb", "n16r8"])
def test_a_generic_image_has_no_layout_with_parts_that_it_could_adopt(name):
    board = catalog.board(name)
    header = firmware.render(board)["layouts.hpp"]
    assert re.findall(r'\.name = "(.*)"', header) == [name] and "Chip::" not in header
    assert not board.hardware[0].parts and not board.flash_in_package


@pytest.mark.parametrize("name", UNTESTED)
def test_the_image_for_qemu_keeps_the_flash_layout(name):
    physical, emulated = catalog.board(name), catalog.board(f"{name}-qemu")
    assert partitions.of_board(emulated) == partitions.of_board(physical)
    assert set(emulated.components) == set(physical.components) - {"pins", "native-code"}


def test_the_self_test_names_no_pin_that_is_wrong_for_a_board():
    """One text serves all boards without a display, and the button of an AtomS3 Lite is not on GPIO 0."""
    header = firmware.render(catalog.board("atoms3-lite"))["messages_hardware.hpp"]
    (line,) = [line for line in header.splitlines() if "self_test_led" in line]
    assert "button" in line and "GPIO" not in line
