"""The build warns of loads from the instruction bus that would crash the chip."""

import shutil
import subprocess

import pytest
from kube32_build.compile import esp, narrow_loads
from kube32_build.generate import project
from tests.unit.build.device import images

from kube32.boards import catalog

pytestmark = pytest.mark.tier("slow")
pytest.importorskip("elftools", reason="pyelftools is not installed")

CODE, DATA = 0x42000020, 0x3C000020
L32R_A8 = "81ffff"  # loads the literal just before the function
L16SI, L16UI, L8UI, LSI, L32I = "929800", "921800", "920800", "030800", "9808"  # through a8
STORE_A8, OTHER_REGISTER, RETURN = "826100", "929200", "1df0"


def link(folder, literal, instructions):
    """Links a literal and the function `compare`, whose Xtensa instructions are given as bytes."""
    if shutil.which("gcc") is None:
        pytest.skip("there is no gcc")
    body = ",".join(map(str, bytes.fromhex(L32R_A8 + instructions + RETURN)))
    (folder / "p.s").write_text(
        f'.section .flash.text,"ax"\n.long {literal}\n.type compare,@function\n'
        f"compare: .byte {body}\n.size compare,.-compare\n"
    )
    options = f"-Wl,-e,0,--section-start=.flash.text={CODE:#x}"
    command = ["gcc", "-nostdlib", "-static", "-no-pie", options, "p.s", "-o", "kube32.elf"]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    return folder / "kube32.elf"


@pytest.mark.parametrize(
    ("instructions", "found"),
    [
        (L16SI, ["l16si"]),
        (L16UI + L8UI + LSI, ["l16ui", "l8ui", "lsi"]),
        (STORE_A8 + L32I + L16SI, ["l16si"]),
        (L32I + OTHER_REGISTER, []),
        (RETURN + L16SI, []),
    ],
)
def test_a_narrow_load_through_a_code_address_is_found(tmp_path, instructions, found):
    assert [load.mnemonic for load in narrow_loads.find(link(tmp_path, CODE, instructions))] == found


@pytest.mark.parametrize(
    "instruction",
    ["8808", "8d02", "0c18", "82c264", "308280", "e00800"],
    ids=["l32i.n", "mov.n", "movi.n", "addi", "add", "callx8"],
)
def test_an_overwritten_register_is_not_followed(tmp_path, instruction):
    assert narrow_loads.find(link(tmp_path, CODE, instruction + L16SI)) == []


def test_padding_that_ends_unaligned_is_not_decoded(tmp_path):
    # Read from the second zero, these bytes are an l32r of the literal into a8, and an lsi through it.
    padded = RETURN + "3df0" * 4 + RETURN + "000000" + "2281fa" + "ff0308"
    assert narrow_loads.find(link(tmp_path, CODE, padded)) == []


@pytest.mark.parametrize("branch", ["8c22", "162200", "271302", "860000"], ids=["beqz.n", "beqz", "beq", "j"])
def test_a_branch_target_may_begin_with_a_zero(tmp_path, branch):
    padding = "00" * (4 - len(branch) // 2)
    ssl, l32r_a8 = "001940", "81fcff"
    body = branch + RETURN + padding + ssl + l32r_a8 + L16SI
    assert [load.mnemonic for load in narrow_loads.find(link(tmp_path, CODE, body))] == ["l16si"]


def test_data_may_be_read_at_any_width(tmp_path):
    assert narrow_loads.find(link(tmp_path, DATA, L16SI)) == []


def test_a_build_names_the_function_and_still_succeeds(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(project, "_all_sources", list)
    monkeypatch.setattr(project.firmware, "render", lambda board: {})
    monkeypatch.setattr(esp, "_compile", lambda _, folder: link(images.write(folder / "build"), CODE, L16SI))
    assert esp.build(catalog.board("devkit"), tmp_path / "project").is_dir()
    assert "warning: compare reads the instruction bus with l16si at 0x42000027" in capsys.readouterr().err


def test_a_damaged_program_is_reported_as_unchecked(tmp_path):
    (tmp_path / "kube32.elf").write_bytes(b"\x7fELF")
    (warning,) = narrow_loads.warnings(tmp_path / "kube32.elf")
    assert "was not checked" in warning and "cannot be read as an ELF file" in warning
