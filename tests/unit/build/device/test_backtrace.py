"""Addresses that a crashed board prints, as functions and lines."""

import shutil
import subprocess
from pathlib import Path

import pytest
from kube32_build.device.backtrace import Program
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError

SOURCE = """int inner(int x) {
    return x * 2;
}
int outer(int x) {
    return inner(x) + 1;
}
int main(void) { return outer(1); }
"""


def test_a_backtrace_names_functions_and_lines(tmp_path: Path) -> None:
    if not (shutil.which("cc") and shutil.which("nm")):
        raise MissingPackages(["gcc"])
    (tmp_path / "crash.c").write_text(SOURCE)
    program = tmp_path / "crash"
    subprocess.run(["cc", "-g", "-O0", "-no-pie", "-o", program, tmp_path / "crash.c"], check=True)
    listed = subprocess.run(["nm", program], capture_output=True, text=True, check=True).stdout.splitlines()
    places = {
        name: int(address, 16) for address, _, name in (line.split() for line in listed if line[0] != " ")
    }
    trace = " ".join(f"{places[name] + 9:#x}:0x3fc9f1a0" for name in ("inner", "outer"))
    explained = Program(program).explain(f"Backtrace: {trace}")
    assert [line.split(" ", 1)[1].split(":")[0] for line in explained] == [
        "inner at crash.c",
        "outer at crash.c",
    ]
    assert (
        Program(program)
        .explain(f"Core 0 register dump: PC : {places['outer']:#x} PS : 0x0")[0]
        .endswith("outer at crash.c:4")
    )
    assert Program(program).explain("I (12) wifi: connected") == []


def test_what_is_no_program_is_said_to_be_none(tmp_path: Path) -> None:
    (tmp_path / "text").write_text("text")
    with pytest.raises(UserError, match="cannot be read as an ELF file"):
        Program(tmp_path / "text")
