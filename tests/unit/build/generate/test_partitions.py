"""partitions.csv: read, checked with file, line and rule, and made into the table that the bootloader reads."""

import shutil
from hashlib import md5
from pathlib import Path

import pytest
from click.testing import CliRunner
from kube32_build.generate import partitions
from kube32_build.main import app

from kube32.console.errors import UserError
from kube32.contract import k32l, limits_for

WRONG = sorted((Path(__file__).parent / "partitions").glob("invalid_*.csv"))


def test_the_boards_layout_keeps_settings_and_journal_of_the_public_kube32() -> None:
    layout = {one.name: one for one in partitions.read()}
    assert (layout["nvs"].offset, layout["nvs"].size) == (0x9000, 0x8000)
    journal = layout["journal"]
    assert (journal.offset, journal.size) == (0x6A0000, limits_for("board").journal_bytes)
    assert (journal.type, journal.subtype) == (1, 0x40)
    assert layout["modules"].size == k32l.MODULES_PARTITION_BYTES


@pytest.mark.parametrize("file", WRONG, ids=lambda file: file.stem)
def test_a_wrong_layout_is_refused_with_its_line(file: Path, tmp_path: Path) -> None:
    """The file's first line says what is expected."""
    expected = file.read_text(encoding="utf-8").splitlines()[0].removeprefix("# ")
    shutil.copy(file, tmp_path / "wrong.csv")
    with pytest.raises(UserError) as refused:
        partitions.read(tmp_path / "wrong.csv")
    assert str(refused.value).splitlines()[0].removeprefix(str(tmp_path / "wrong.csv")) == expected


def test_the_binary_table_is_the_one_of_esp_idf(tmp_path: Path) -> None:
    """Entries of 32 bytes, then their MD5, then 0xFF up to 3 KiB. gen_esp32part.py of ESP-IDF 5.5.3 writes the same."""
    done = CliRunner().invoke(app, ["partitions", "-o", str(tmp_path / "partitions.bin")])
    assert done.exit_code == 0, done.output
    table = (tmp_path / "partitions.bin").read_bytes()
    assert table[:32] == bytes.fromhex("aa50 01 02 00900000 00800000") + b"nvs".ljust(16, b"\0") + bytes(4)
    assert len(table) == 0xC00
    assert md5(table).hexdigest() == "c0f35a31d5b58dfe365e120a1ca8b617"


def test_offsets_and_units_may_be_left_to_the_tool(tmp_path: Path) -> None:
    """As in ESP-IDF: the next place that will do, at whole 64 KiB for programs."""
    (tmp_path / "p.csv").write_text(
        "nvs, data, nvs, , 32K\notadata, data, ota, , 8K\nota_0, app, ota_0, , 1M\nota_1, app, ota_1, , 1M\n"
        "modules, data, 0x41, , 2M\njournal, data, 0x40, 0x6A0000, 1M, encrypted\n"
    )
    found = partitions.read(tmp_path / "p.csv")
    assert [one.offset for one in found] == [0x9000, 0x11000, 0x20000, 0x120000, 0x220000, 0x6A0000]
    assert found[-1].flags == 1


def test_the_command_shows_the_layout_and_what_is_free(tmp_path: Path) -> None:
    done = CliRunner().invoke(app, ["partitions"])
    assert done.exit_code == 0
    assert "0x6a0000      1024 KiB  journal   data, 0x40" in done.output
    wrong = CliRunner().invoke(app, ["partitions", str(tmp_path / "none.csv")])
    assert wrong.exit_code == 2 and "none.csv: No such file" in wrong.output


LAYOUT = """\
nvs, data, nvs, 0x9000, 0x8000
otadata, data, ota, 0x11000, 0x2000
ota_0, app, ota_0, 0x20000, 0x240000
ota_1, app, ota_1, 0x260000, 0x240000
modules, data, 0x41, 0x4A0000, 0x200000
journal, data, 0x40, 0x6A0000, 0x100000
"""


def saved(tmp_path, text, encoding="utf-8"):
    (tmp_path / "p.csv").write_text(f"# name, type\n{text}", encoding, newline="\r\n")
    return tmp_path / "p.csv"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("a, DATA, FAT, , 4K,,", ("a", "data, fat", 0x7A0000, 0x1000)),
        ("storage_of_files, data, , , 250K", ("storage_of_files", "data, undefined", 0x7A0000, 256_000)),
        ("küche, data, fat, , -8M", ("küche", "data, fat", 0x7A0000, 0x60000)),
        ("keys, data, nvs, , $SIZE, readonly", ("keys", "data, nvs", 0x7A0000, 0x1000)),
        ("boot, bootloader, primary, N/A, N/A", ("boot", "bootloader, primary", 0, 0x8000)),
    ],
)
def test_what_esp_idf_accepts_is_accepted(tmp_path, monkeypatch, encoding, line, expected):
    monkeypatch.setenv("SIZE", "4K")
    last = partitions.read(saved(tmp_path, LAYOUT + line, encoding))[-1]
    assert (last.name, last.kind, last.offset, last.size) == expected


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("0x100000\n", "1M\nphy, data, phy, 0x13000, 4K", ":8: phy must come before journal"),
        ("0x100000\n", "1M\nmore, data, ota, , 8K", ':8: otadata and more are both "data, ota"'),
        ("0x8000", "0x1000", ":2: .* writable NVS needs at least 0x3000"),
        ("0x2000\n", "0x2000, readonly\n", ":3: .* cannot be readonly"),
        ("0x200000", "2M, readonly", ":6: modules .* cannot be readonly"),
        ("nvs, data", "settings, data", "partition named nvs"),
        ("modules", "#", "partition named modules"),
        ("app, ota_1", "app, ota_0", ':5: ota_0 and ota_1 are both "app, ota_0"'),
        ("app, ota_1", "app, ota_2", "needs two app partitions"),
        (",", ";", ":2: expected columns separated by commas"),
        ("0x100000\n", "1M\n,,,,\n", ":8: the row is empty: delete its commas"),
        ("otadata, data", " , ,\notadata, data", ":3: the row is empty"),
        ("otadata, data", ", data", ":3: the name is missing"),
        ("otadata, data", "otadata, ", ":3: the type is missing; use app, data"),
        ("app, ota_1", "app, ", ":5: the subtype is missing"),
    ],
)
def test_what_esp_idf_or_the_firmware_cannot_use_is_rejected(tmp_path, old, new, message):
    with pytest.raises(UserError, match=message):
        partitions.read(saved(tmp_path, LAYOUT.replace(old, new)))


def test_the_flash_size_comes_from_an_option_or_a_board(tmp_path):
    file = saved(tmp_path, LAYOUT + "a name that is too long, data, fat, , -16M")
    devkit = (partitions.FILE.parent / "boards/devkit.yaml").read_text()
    (tmp_path / "big.yaml").write_text(devkit.replace("flash_bytes: 8388608", "flash_bytes: 0x1000000"))
    command = ["--boards", str(tmp_path), "partitions", str(file)]
    assert "beyond the end of the flash" in CliRunner().invoke(app, command).stderr
    for option in (["--flash-size", "16mb"], ["--board", "big"]):
        done = CliRunner().invoke(app, command + option)
        assert (
            done.exit_code == 0
            and ':8: warning: the name "a name that is too long" is truncated' in done.stderr
        )


def test_an_oversized_file_is_rejected():
    with pytest.raises(UserError, match="exceeds the limit"):
        partitions.read(Path("/dev/zero"))


@pytest.mark.parametrize(("journal", "is_shared"), [("0x698000", True), ("0x6A0000", False)])
def test_the_mapped_partitions_must_not_share_a_flash_page(tmp_path, journal, is_shared):
    table = LAYOUT.replace("0x200000", "0x1F8000").replace("0x6A0000", journal)
    if is_shared:
        with pytest.raises(UserError, match=r":7: journal shares a 64 KiB flash page with modules"):
            partitions.read(saved(tmp_path, table))
    else:
        assert partitions.read(saved(tmp_path, table))[-2].end == 0x698000
