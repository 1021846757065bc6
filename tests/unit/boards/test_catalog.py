"""boards/*.yaml: each is read, and a mistake is named with file, line and rule."""

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from kube32_build.main import app

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.sim import boards as simulated

WRONG = sorted((Path(__file__).parent / "boards").glob("invalid_*.yaml"))


@pytest.mark.parametrize("name", catalog.names())
def test_a_board_can_be_read(name: str) -> None:
    board = catalog.board(name)
    assert board.id == name
    if board.is_esp:
        assert 100_000 < board.internal_heap_bytes < board.heap_bytes
        assert board.flash_bytes == {"generic-s3-4mb": 4, "n16r8": 16}.get(name, 8) << 20


@pytest.mark.parametrize("file", WRONG, ids=lambda file: file.stem)
def test_a_wrong_board_is_refused_with_its_line(file: Path, tmp_path: Path) -> None:
    """The file's first line says what is expected."""
    expected = file.read_text(encoding="utf-8").splitlines()[0].removeprefix("# ")
    shutil.copy(file, tmp_path / "wrong.yaml")
    with pytest.raises(UserError) as refused:
        catalog.read(tmp_path / "wrong.yaml")
    assert str(refused.value).removeprefix(str(tmp_path / "wrong.yaml")) == expected


def test_what_is_no_text_is_named(tmp_path: Path) -> None:
    (tmp_path / "b.yaml").write_bytes(b"\xff\xfe\x00")
    for name, cause in (("b.yaml", ":1: invalid UTF-16"), ("none.yaml", ": No such file")):
        with pytest.raises(UserError, match=f"{name}{cause}"):
            catalog.read(tmp_path / name)


def test_an_unknown_board_is_answered_with_those_that_there_are() -> None:
    done = CliRunner().invoke(app, ["build", "--board", "toaster"])
    assert done.exit_code == 2
    shipped = sorted(path.stem for path in paths.BOARDS.glob("*.yaml"))
    assert "cardputer" in shipped
    assert f'unknown board "toaster"; the boards are {", ".join(shipped)}' in done.output


def test_a_board_of_the_user_may_end_in_yml(tmp_path: Path) -> None:
    shutil.copy(catalog.FOLDER / "devkit.yaml", tmp_path / "attic.yml")
    assert "attic" in catalog.names(tmp_path)
    assert catalog.board("attic", tmp_path).is_esp


def attic(folder, text="name: attic", encoding="utf-8"):
    facts = "chip: esp32s3\nnetwork: wifi\ninterpreter: flash\nflash_bytes: 0x800000\npsram_bytes: 2097152\n"
    (folder / "attic.yaml").write_text(f"{facts}heap_bytes: 271620\n{text}\n", encoding, newline="\r\n")
    return folder / "attic.yaml"


def test_sdkconfig_values_are_written_as_typed(tmp_path):
    written = {each: each for each in ("0x8000", "0xAb", "0123", "08", "-1", "y", "n", '"y"', '"0x10"', '""')}
    written |= {"off": "n", "1_000": "1000", "1.10": '"1.10"', "12:30": '"12:30"', ">\n    a\n    b": '"a b"'}
    attic(
        tmp_path, "name: a\nsdkconfig:\n" + "".join(f"  CONFIG_{n:02}: {v}\n" for n, v in enumerate(written))
    )
    own = ["--boards", str(tmp_path)]
    done = CliRunner().invoke(app, [*own, "render", "board", "attic", "-o", str(tmp_path / "out")])
    assert done.exit_code == 0, done.output
    lines = (tmp_path / "out/sdkconfig.defaults").read_text().splitlines()[-len(written) :]
    assert [line.partition("=")[2] for line in lines] == list(written.values())
    listed = json.loads(CliRunner().invoke(app, [*own, "boards", "--json"]).stdout)
    assert next(one for one in listed if one["id"] == "attic")["sdkconfig"]["CONFIG_00"] == 0x8000


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    ("typed", "name"),
    [
        ("2026-13-45", "2026-13-45"),
        ("1.10", "1.10"),
        ("👩\u200d🔧",) * 2,
        ("a\xa0b", "a b"),
        (">\n a\n b", "a b"),
    ],
)
def test_a_board_is_read_as_it_was_saved(tmp_path, encoding, typed, name):
    board = catalog.read(attic(tmp_path, f"name: {typed}\nsdkconfig:\npsram_mode:\n---", encoding))
    assert (board.name, board.sdkconfig, board.psram_mode) == (name, {}, "quad")


@pytest.mark.parametrize(
    ("count", "message"), [(100_000, ":7: .*nesting depth"), (2 << 20, "exceeds the limit")]
)
def test_oversized_input_is_rejected(tmp_path, count, message):
    with pytest.raises(UserError, match=message):
        catalog.read(attic(tmp_path, "name: " + "[" * count))


def test_stray_files_are_skipped_with_a_note(tmp_path):
    shutil.copy(attic(tmp_path), tmp_path / "attic copy.yaml")
    (tmp_path / "._attic.yaml").write_bytes(b"\0\5\26\7")
    done = CliRunner().invoke(app, ["--boards", str(tmp_path), "boards"])
    assert done.exit_code == 0 and "\nattic " in done.stdout
    assert "._attic.yaml" in done.stderr and "attic copy.yaml" in done.stderr


def test_the_simulator_reads_the_same_boards(tmp_path, monkeypatch):
    attic(tmp_path, encoding="utf-16")
    monkeypatch.setenv("KUBE32_BOARDS", str(tmp_path))
    capacity, folder = simulated.room("attic"), simulated.folder_of("attic")
    assert capacity.profile == "board-psram" and simulated.folder_of("devkit") == ""
    monkeypatch.delenv("KUBE32_BOARDS")
    assert simulated.room("attic", folder) == capacity
    attic(tmp_path, "nam: a")
    with pytest.raises(UserError, match=r"attic\.yaml:7: unknown field 'nam'"):
        simulated.room("attic", folder)
