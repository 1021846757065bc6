"""Which node `kube32-build update NAME` means."""

import asyncio
from dataclasses import replace

import pytest
from click.testing import CliRunner
from kube32_build.commands import update as updating
from kube32_build.commands.update import meant
from kube32_build.image import images
from kube32_build.main import app
from tests.unit.build.device.images import archive, write

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.operations.firmware import Standing

KNOWN = [catalog.board("cardputer"), catalog.board("devkit"), catalog.board("native")]


def nodes(**kinds: str) -> list[Standing]:
    """Nodes by name, with `_` for `-`, and the kind of their firmware."""
    return [
        Standing(name.replace("_", "-"), kind, "v0.1.0", "a", "", "", "", "", is_ready=True)
        for name, kind in kinds.items()
    ]


@pytest.mark.parametrize(
    ("name", "there", "node"),
    [
        ("tiny", nodes(tiny="native", big_tiny="native"), "tiny"),
        ("cardputer", nodes(lab="", lab_cardputer="native", lab_devkit="native"), "lab-cardputer"),
        ("cardputer", nodes(lab="", attic="esp32s3"), "attic"),
        ("cardputer", nodes(lab_cardputer="esp32s3", lab_devkit="esp32s3"), "lab-cardputer"),
    ],
)
def test_a_node_is_known_by_its_name_the_end_of_it_or_its_board(
    name: str, there: list[Standing], node: str
) -> None:
    assert meant(name, there, KNOWN).node == node


@pytest.mark.parametrize(
    ("name", "there", "says"),
    [
        (
            "attic",
            nodes(lab="", lab_devkit="native"),
            "node attic not found; nodes with firmware: lab-devkit (native)",
        ),
        ("attic", nodes(lab=""), "nodes with firmware: none"),
        ("devkit", nodes(a="esp32s3", b="esp32s3"), "choose one: a (esp32s3), b (esp32s3)"),
        ("devkit", nodes(attic="esp32s3", lab_devkit="native"), "lab-devkit (native), attic (esp32s3)"),
    ],
)
def test_a_name_that_is_nobodys_or_several_nodes_is_answered_by_what_there_is(
    name: str, there: list[Standing], says: str
) -> None:
    with pytest.raises(UserError) as error:
        meant(name, there, KNOWN)
    assert says in str(error.value)


@pytest.fixture
def update(tmp_path, monkeypatch):
    """The output of `update --dry-run` in a cluster whose only node, attic, reports `board`."""
    monkeypatch.setenv("KUBE32_BUILD_DIR", str(tmp_path / "build"))

    def update(*words, board=""):
        async def standings(cluster):
            return [replace(nodes(attic="esp32s3")[0], board=board)]

        def run_in_cluster(target, verb, *, any_release):
            assert any_release
            try:
                asyncio.run(verb(None))
            except UserError as error:
                print(error)

        monkeypatch.setattr(updating, "standings", standings)
        monkeypatch.setattr(updating, "run_in_cluster", run_in_cluster)
        return CliRunner().invoke(app, ["update", *words, "--dry-run"], catch_exceptions=False).output

    return update


def test_a_node_never_gets_another_boards_build(update):
    for board in KNOWN[:2]:
        write(images.default_folder(board), app_bytes=6000)
    assert "firmware/cardputer/image/kube32.bin" in update("attic", board="cardputer")
    assert "firmware/devkit/image/kube32.bin" in update("devkit")
    assert "node cardputer not found" in update("cardputer", board="devkit")
    assert "does not report its board, and builds exist for cardputer and devkit" in update("attic")
    assert "runs an image for the unknown board custom" in update("attic", board="custom")


def test_an_update_is_taken_from_a_verified_archive(update, tmp_path):
    file = archive(tmp_path)
    assert "using kube32-devkit.zip/kube32-devkit/kube32.bin" in update("attic", "--image", str(file))
    file.write_bytes(file.read_bytes()[:-1])
    assert "does not match SHA256SUMS" in update("attic", "--image", str(file))
