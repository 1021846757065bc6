"""kube32-build render abi writes the contract's ABI as a header that C takes; failures are one line."""

import re
import shutil
import struct
import subprocess
import sys
from pathlib import Path

import pytest
import wasmtime
from click.testing import CliRunner
from kube32_build.generate import abi
from kube32_build.main import app

from kube32.contract import ABI
from kube32.sdk.compilers import c_compiler

C_TYPES = {"i32": {"int32_t", "uint32_t", "pointer"}, "f32": {"float"}}
RESULTS = {"int32_t": ("i32",), "uint32_t": ("i32",), "int64_t": ("i64",), "void": ()}
NAME = "k32_app_abi.h"


def run(*arguments: str) -> tuple[int, str, str]:
    """Exit code, output and errors of the command, as a process of its own."""
    done = subprocess.run(
        [sys.executable, "-m", "kube32_build.main", *arguments], capture_output=True, text=True, check=False
    )
    return done.returncode, done.stdout, done.stderr


def test_every_host_function_is_declared_with_the_contracts_types() -> None:
    found = re.findall(r'^K32_IMPORT\("(\w+)"\) (\w+) (\w+)\((.*)\);$', abi.render(), re.MULTILINE)
    assert [name for name, *_ in found] == list(ABI.functions)
    for imported, result, name, params in found:
        types, results = ABI.functions[imported].signature
        # The header's own k32_net_tls verifies by default, and calls this import.
        assert name == {"k32_net_tls": "k32_net_tls_import"}.get(imported, imported)
        assert RESULTS[result] == results
        declared = [] if params == "void" else params.split(", ")
        for shown, value_type in zip(declared, types, strict=True):
            kind = "pointer" if "*" in shown else shown.split()[0]
            assert kind in C_TYPES[value_type]


def test_pointers_are_pointers_and_lengths_are_not() -> None:
    header = abi.render()
    assert "k32_log(const char *text, uint32_t len);" in header
    assert "k32_env_get(const char *key, uint32_t key_len, char *out, uint32_t cap);" in header
    assert "uint32_t k32_random(void);" in header


def test_errors_flags_and_exports_are_there() -> None:
    header = abi.render()
    for name, value in {**ABI.errors, **ABI.file_flags, **ABI.seek, **ABI.constants}.items():
        assert re.search(rf"^#define {name} \(?{value}\)?( //.*)?$", header, re.MULTILINE)
    for export in ABI.exports.values():
        assert f"{export.name:<13} {export.doc}" in header


def test_a_compiler_takes_the_header_as_c_and_as_cpp(tmp_path: Path) -> None:
    (tmp_path / NAME).write_text(abi.render())
    for suffix in ("c", "cpp"):
        source = tmp_path / f"pod.{suffix}"
        source.write_text(
            f'#include "{NAME}"\n'
            'K32_EXPORT("k32_tick") int32_t f(uint32_t ms) { k32_log("x", ms); return K32_ERR_BADF; }\n'
        )
        command = [
            sys.executable,
            "-m",
            "ziglang",
            "cc",
            "-target",
            "wasm32-freestanding",
            "-Wall",
            "-Werror",
        ]
        done = subprocess.run(
            [*command, "-c", "-o", str(tmp_path / "pod.o"), str(source)],
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stderr


def test_expf_has_the_same_bits_on_every_node(tmp_path: Path) -> None:
    (tmp_path / NAME).write_text(abi.render())
    source, target = tmp_path / "pod.c", tmp_path / "pod.wasm"
    source.write_text(f'#include "{NAME}"\nK32_EXPORT("e") float e(float x) {{ return k32_expf(x); }}\n')
    c_compiler().build([source], target, [tmp_path])
    store = wasmtime.Store()
    e = wasmtime.Instance(store, wasmtime.Module.from_file(store.engine, str(target)), []).exports(store)["e"]
    assert isinstance(e, wasmtime.Func)
    for x, bits in {
        -100.0: 0,
        -87.5: 0,
        -20.25: 0x30DC9EF1,
        -19.890625: 0x311E032C,  # another one with a fused multiply-add
        0.0: 0x3F800000,
        1.0: 0x402DF854,
        88.0: 0x7EF882B7,
        95.0: 0x7EF882B7,
    }.items():
        assert struct.pack("<f", e(store, x)) == struct.pack("<I", bits), x
    assert e(store, float("nan")) != e(store, float("nan"))


def test_it_goes_to_a_file_or_to_standard_output(tmp_path: Path) -> None:
    assert run("render", "abi") == (0, abi.render(), "")
    assert run("render", "abi", "-o", str(tmp_path / NAME)) == (0, "", "")
    assert (tmp_path / NAME).read_text() == abi.render()


def test_a_file_that_cannot_be_written_is_one_line_and_exit_code_2(tmp_path: Path) -> None:
    target = str(tmp_path / "none" / NAME)
    assert run("render", "abi", "-o", target) == (
        2,
        "",
        f"kube32-build: {target}: cannot be written: No such file or directory\n",
    )
    code, _, errors = run("render", "abi", "-o", str(tmp_path))
    assert (code, errors) == (2, f"kube32-build: {tmp_path}: cannot be written: Is a directory\n")


@pytest.mark.parametrize("arguments", [["nothing"], ["render", "nothing"], ["render", "abi", "--nothing"]])
def test_a_wrong_command_line_is_exit_code_2(arguments: list[str]) -> None:
    assert CliRunner().invoke(app, arguments).exit_code == 2


def test_help_and_version_are_there() -> None:
    help_text = CliRunner().invoke(app, ["render", "abi", "--help"])
    assert help_text.exit_code == 0
    assert NAME in help_text.output
    assert re.fullmatch(r"kube32-build \d+\.\d+\.\d+\n", CliRunner().invoke(app, ["--version"]).output)


def test_the_command_is_installed() -> None:
    script = shutil.which("kube32-build", path=str(Path(sys.executable).parent))
    assert script is not None
    assert subprocess.run([script, "--version"], capture_output=True, check=True).stdout.startswith(
        b"kube32-build "
    )
