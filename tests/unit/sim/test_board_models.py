"""Which k32node runs a simulated board, and what it says that it does not model."""

from pathlib import Path

import pytest
from tests.e2e.support.cardputer import cardputer

from kube32.console.errors import UserError
from kube32.sim import boards


@pytest.fixture
def builds(monkeypatch):
    """The boards that can be built."""
    possible = {"native"}

    def built(board, _folder, *, fresh):
        if board not in possible:
            raise UserError("missing packages:\n  libc6-dev-i386")
        return Path(board)

    monkeypatch.delenv(boards.PROGRAM_VARIABLE, raising=False)
    monkeypatch.setattr(boards, "_built", built)
    return possible


def test_without_the_32_bit_build_the_native_one_runs_and_the_cause_is_named(builds):
    found = boards.model("cardputer")
    (gap,) = found.gaps
    assert found.program == Path("native")
    assert "heap is not modeled" in gap and "missing packages: libc6-dev-i386" in gap


def test_a_board_with_other_partitions_says_so(builds):
    builds |= {"cardputer", "generic-s3-4mb"}
    assert boards.model("cardputer") == boards.Model(Path("cardputer"))
    (gap,) = boards.model("generic-s3-4mb").gaps
    assert "flash is not modeled" in gap


@pytest.mark.tier("slow")
def test_a_prebuilt_program_with_a_heap_runs_only_its_own_board(monkeypatch):
    monkeypatch.setenv(boards.PROGRAM_VARIABLE, str(cardputer()))
    assert boards.model("cardputer") == boards.Model(cardputer())
    for other in (boards.program, lambda: boards.model("devkit")):
        with pytest.raises(
            UserError, match="has the heap of the board cardputer, so it runs only as --board"
        ):
            other()


def test_a_named_program_is_read_again_only_when_it_changes(tmp_path, monkeypatch):
    program = tmp_path / "k32node"
    program.write_bytes(b"K32_FIRMWARE:kind=native;version=v0.9.0;")
    monkeypatch.setenv(boards.PROGRAM_VARIABLE, str(program))
    assert boards.named_image() is boards.named_image()
    program.write_bytes(b"K32_FIRMWARE:kind=native;version=v0.10.0;")
    assert boards.named_image().version == "v0.10.0"
    program.unlink()
    with pytest.raises(UserError, match=r"KUBE32_K32NODE: .*cannot be read"):
        boards.named_image()


def test_without_any_build_the_start_fails(builds):
    builds.clear()
    with pytest.raises(UserError, match="the firmware for this machine cannot be built"):
        boards.model("cardputer")
