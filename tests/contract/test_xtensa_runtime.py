"""The emulated Xtensa gives a program what a process has: arguments, streams, files, exit codes, a heap, arithmetic."""

import hashlib
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from kube32_build.compile import emulate, xtensa

from kube32.console.errors import UserError
from tests.contract import arithmetic, firmware

Runner = Callable[..., subprocess.CompletedProcess[bytes]]


@pytest.fixture(scope="module")
def board() -> None:
    """The program for the emulated board, built; skips where its compiler cannot be set up."""
    firmware.emulator()


def emulated(
    *arguments: str | Path, stdin: bytes = b"", count: bool = False
) -> subprocess.CompletedProcess[bytes]:
    """One verb on the emulated board; its output and exit code."""
    command = emulate.command([str(argument) for argument in arguments], count=count)
    return subprocess.run(command, input=stdin, capture_output=True, check=False, timeout=300)


@pytest.fixture(params=["native", "emulated"])
def run(request: pytest.FixtureRequest) -> Runner:
    """Runs a verb on this machine, then on the emulated board: they are alike."""
    if request.param == "native":
        return firmware.run
    request.getfixturevalue("board")
    return emulated


def test_arguments_arrive_as_they_were_given(run: Runner) -> None:
    given = ["plain", "two words", "a,b,,c", "arg=x,enable=off", "", "'\"\\", "-x", "größe €", "end"]
    done = run("selftest", "arguments", *given)
    assert [bytes.fromhex(line).decode() for line in done.stdout.decode().splitlines()] == given


@pytest.mark.parametrize("code", [0, 1, 2, 77, 255])
def test_the_exit_code_arrives(run: Runner, code: int) -> None:
    assert run("selftest", "exit", str(code)).returncode == code


def test_files_are_read_and_written_whole(run: Runner, tmp_path: Path) -> None:
    content = bytes(range(256)) * 600
    (tmp_path / "a file.bin").write_bytes(content)
    done = run("selftest", "copy", tmp_path / "a file.bin", tmp_path / "copy.bin")
    assert (done.returncode, done.stdout, done.stderr) == (0, b"", b"")
    assert (tmp_path / "copy.bin").read_bytes() == content


def test_a_file_that_is_written_anew_keeps_nothing(run: Runner, tmp_path: Path) -> None:
    (tmp_path / "short").write_bytes(b"new")
    (tmp_path / "long").write_bytes(b"of before")
    assert run("selftest", "copy", tmp_path / "short", tmp_path / "long").returncode == 0
    assert (tmp_path / "long").read_bytes() == b"new"


def test_streams_carry_every_byte(run: Runner) -> None:
    content = bytes(range(256)) * 300
    done = run("selftest", "copy", "-", "-", stdin=content)
    assert (done.returncode, done.stdout, done.stderr) == (0, content, b"")


def test_a_file_that_is_not_there_is_named(run: Runner, tmp_path: Path) -> None:
    done = run("selftest", "copy", tmp_path / "nothing", tmp_path / "copy")
    assert done.returncode == 1
    assert done.stderr.decode() == (
        f"k32core: {tmp_path / 'nothing'}: cannot be read: No such file or directory\n"
    )
    assert not (tmp_path / "copy").exists()


def test_a_file_that_cannot_be_written_is_named(run: Runner, tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"x")
    done = run("selftest", "copy", tmp_path / "file", tmp_path / "no" / "folder")
    assert done.returncode == 1
    assert done.stderr.decode() == (
        f"k32core: {tmp_path / 'no' / 'folder'}: cannot be written: No such file or directory\n"
    )


def test_what_is_printed_is_the_same_as_natively(board: None) -> None:
    assert emulated("help").stdout == firmware.run("help").stdout


def test_memory_functions_and_heap_hold(run: Runner) -> None:
    """Copies of all alignments; 20,000 changes of 200 blocks; a heap that was full gives one large block again."""
    done = run("selftest", "memory")
    assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.parametrize("size", [0, 1, 55, 56, 63, 64, 65, 119, 120, 1000, 70_000])
def test_sha256_in_pieces(run: Runner, tmp_path: Path, size: int) -> None:
    content = bytes(i * 37 & 255 for i in range(size))
    (tmp_path / "content").write_bytes(content)
    for piece in (3, 64, 65, 100_000):
        done = run("selftest", "sha256", tmp_path / "content", str(piece))
        assert done.stdout.decode().strip() == hashlib.sha256(content).hexdigest()


@pytest.mark.parametrize("kind", ["i64", "f32", "f64"])
def test_arithmetic_is_what_python_says(run: Runner, tmp_path: Path, kind: str) -> None:
    """Division of 64 bits, IEEE rounding to the last bit, subnormals, infinities, NaN, conversions."""
    cases = arithmetic.cases(kind)
    (tmp_path / "cases").write_text("".join(f"{name} {a:x} {b:x}\n" for name, a, b, _ in cases))
    done = run("selftest", "numbers", tmp_path / "cases")
    assert done.returncode == 0, done.stderr
    results = [int(line, 16) for line in done.stdout.decode().splitlines()]
    wrong = [
        f"{name} {a:x} {b:x} gives {result:x}, not {arithmetic.shown(expected)}"
        for (name, a, b, expected), result in zip(cases, results, strict=True)
        if not arithmetic.agrees(name, result, expected)
    ]
    assert wrong == []


@pytest.mark.parametrize(
    ("how", "said"),
    [
        ("range", rb"k32core: out of range: .*_M_range_check.*\n"),
        ("abort", rb"k32core: aborted\n"),
        ("stack", rb"k32core: the stack was too small\n"),
    ],
)
def test_a_program_that_goes_wrong_says_so(board: None, how: str, said: bytes) -> None:
    done = emulated("selftest", "misbehave", how)
    assert done.returncode == 134
    assert re.fullmatch(said, done.stderr)


def test_counted_instructions_are_the_same_each_time(board: None) -> None:
    ends = [emulated("help", count=True).stderr.decode() for _ in range(3)]
    assert re.fullmatch(r"instructions [1-9][0-9]*\n", ends[0])
    assert ends == [ends[0]] * 3
    assert emulated("help").stderr == b""


def test_a_region_can_be_measured_in_instructions(board: None) -> None:
    """The clock counts instructions, in steps of 25: each round of a loop takes as many as the one before."""

    def clock(rounds: int) -> int:
        return int(emulated("selftest", "clock", str(rounds), count=True).stdout)

    none, thousand, three_thousand = clock(0), clock(1000), clock(3000)
    assert none <= 250
    per_round = (three_thousand - thousand) / 2000
    assert 4 <= per_round <= 40
    assert abs(thousand - 1000 * per_round) <= 250


def test_the_command_hands_streams_and_exit_code_through(board: None) -> None:
    command = [sys.executable, "-m", "kube32_build.main", "emulate", "--icount", "selftest"]
    done = subprocess.run([*command, "copy", "-", "-"], input=b"in\n", capture_output=True, check=True)
    assert done.stdout == b"in\n"
    assert re.fullmatch(rb"instructions [0-9]+\n", done.stderr)
    assert subprocess.run([*command, "exit", "9"], capture_output=True, check=False).returncode == 9


def test_a_program_that_does_not_end_is_ended(board: None) -> None:
    with pytest.raises(UserError, match="did not exit within 1 s"):
        emulate.run(["selftest", "clock", str(2**62)], timeout_s=1)


def test_sizes_name_the_interpreter_and_what_lies_in_iram(board: None) -> None:
    sizes = xtensa.sizes()
    wasm = [size for name, size in sizes.items() if name.startswith("wasm/")]
    assert sizes["package wasm"] == sum(wasm) > sizes["wasm/interpreter"] > 0
    assert sizes["wasm/interpreter"] < 64 << 10  # what a 16-bit opcode reaches
    assert 0 < sizes["program .iram.text"] < 256 << 10
