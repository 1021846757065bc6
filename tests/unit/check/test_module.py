"""kube32-cli check: what a module is and needs, without a cluster."""

import json
from pathlib import Path

import pytest
import wasmtime
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.sdk.compilers import c_compiler

CALLER = """(module
  (import "env" "k32_http_call" (func (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (import "env" "k32_publish" (func (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_led_set" (func (param i32 i32) (result i32)))
  (import "env" "k32_tomorrow" (func))
  (memory 1 2) (func (export "k32_tick") (param i32) (result i32) (i32.const 0)))"""
DEAF = '(module (memory 1) (func (export "k32_handle") (param i32 i32)))'
KEEPER = """(module (import "env" "k32_fs_open" (func (param i32 i32 i32) (result i32)))
  (memory 1) (func (export "_start")))"""


def check(file: Path, *arguments: str) -> tuple[int, str]:
    done = CliRunner().invoke(app, ["check", str(file), *arguments])
    return done.exit_code, done.output


@pytest.fixture
def caller(tmp_path: Path) -> Path:
    file = tmp_path / "caller.wasm"
    file.write_bytes(wasmtime.wat2wasm(CALLER))
    return file


def test_it_names_what_the_pod_has_to_request_and_the_next_command(caller: Path) -> None:
    code, output = check(caller)
    lines = {line[:13].strip(): line[14:] for line in output.splitlines()}
    assert code == 0
    assert lines["kind"] == "request pod: k32_tick"
    assert lines["memory"] == "64 KiB, 128 KiB at most"
    assert lines["requests"] == "hardware.kube32.io/ipc, hardware.kube32.io/led"
    assert lines["capabilities"] == "SERVICE_CALL"
    assert lines["warning"] == "k32_tomorrow: not implemented, so a call traps"
    assert output.splitlines()[-1] == f"next: kube32-cli deploy {caller}"


def test_json_has_the_same(tmp_path: Path) -> None:
    file = tmp_path / "keeper.wasm"
    file.write_bytes(wasmtime.wat2wasm(KEEPER))
    facts = json.loads(check(file, "-o", "json")[1])
    assert (facts["kind"], facts["resources"], facts["files"], facts["trapping"]) == (
        "entry-point",
        [],
        True,
        [],
    )


def test_a_pod_that_takes_requests_needs_room_for_them(tmp_path: Path) -> None:
    file = tmp_path / "deaf.wasm"
    file.write_bytes(wasmtime.wat2wasm(DEAF))
    code, output = check(file)
    assert (code, "exports k32_handle without k32_alloc" in output) == (1, True)


def test_what_no_node_takes_ends_with_the_reason(tmp_path: Path) -> None:
    file = tmp_path / "simd.wasm"
    file.write_bytes(
        wasmtime.wat2wasm(
            """(module (memory 1) (func (export "k32_tick")
              (drop (v128.const i32x4 0 0 0 0))))"""
        )
    )
    code, output = check(file)
    assert code != 0
    assert output.startswith(f"kube32-cli: {file}: module refused: ") or "module refused: " in output


def imported(name: str, params: str) -> str:
    return f'(import "wasi_snapshot_preview1" "{name}" (func (param {params}) (result i32)))'


START = '(memory 1) (func (export "_start"))'
TICK = '(func (export "k32_tick") (param i32) {})'


@pytest.mark.parametrize(
    ("wat", "line"),
    [
        pytest.param(
            START + f"(func {'nop ' * 50000})",
            "warning       a function has 50002 bytes",
            id="large function",
        ),
        pytest.param(
            START + "(func)" * 2000, "warning       the module has 2001 functions", id="many functions"
        ),
        (START, "on exit       a Deployment restarts it"),
        (imported("fd_close", "i32") + START, "WASI          fd_close\n"),
        (
            imported("sock_shutdown", "i32 i32") + START,
            "WASI stubs    sock_shutdown: a call returns an error",
        ),
        (
            imported("k32_led_set", "i32") + START,
            "warning       wasi_snapshot_preview1.k32_led_set: not impl",
        ),
        (
            '(import "env" "k32_softmax_f32" (func (param i32 i32) (result i32)))' + START,
            "warning       k32_softmax_f32: not implemented",
        ),
        (START, "min. memory   64 KiB (or less; link with --export=__heap_base"),
        (
            START + '(global f64 (f64.const 1)) (global (export "__heap_base") i32 (i32.const 9000))',
            "min. memory   9 KiB (stack and data)",
        ),
        ('(memory 1) (func (export "_initialize"))' + TICK.format(""), "constructors  _initialize"),
        ("(memory 1)" + TICK.format("(drop (memory.grow (i32.const 1)))"), "64 KiB; it may grow"),
        (
            '(memory 17) (func (export "_start"))',
            "warning       too large for a board without PSRAM: declares 17",
        ),
        ('(memory 1) (func (export "main") (param i32 i32))', "warning       main gets no arguments"),
        (
            START + '(func (export "k32_handle") (param i32 i32)) (func (export "k32_alloc") (param i32))',
            "warning       k32_handle is never called",
        ),
    ],
)
def test_it_reports_wasi_constructors_and_memory(tmp_path: Path, wat: str, line: str) -> None:
    file = tmp_path / "pod.wasm"
    file.write_bytes(wasmtime.wat2wasm(f"(module {wat})"))
    code, output = check(file)
    assert code == 0 and line in output
    assert ("\nwarning" in output) == line.startswith("warning") and "\nrequests" not in output


@pytest.mark.parametrize(
    ("name", "count"), [("k32_mic_read", 3), ("k32_qr_scan", 3), ("k32_camera_capture_tensor", 4)]
)
def test_it_warns_of_hardware_that_no_node_has(tmp_path: Path, name: str, count: int) -> None:
    file = tmp_path / "pod.wasm"
    function = f'(import "env" "{name}" (func (param {"i32 " * count}) (result i32)))'
    file.write_bytes(wasmtime.wat2wasm(f"(module {function} {START})"))
    assert f"warning       {name}: no node has this hardware" in check(file)[1]


def test_it_warns_of_constructors_that_run_before_every_call(tmp_path: Path) -> None:
    source, file = tmp_path / "pod.c", tmp_path / "pod.wasm"
    source.write_text(
        """volatile int factor;
        __attribute__((constructor)) static void set_up(void) { factor += 42; }
        __attribute__((export_name("k32_tick"))) int tick(int ms) { return factor * ms; }"""
    )
    c_compiler().build([source], file, [])
    assert "constructors run before every call: link with --export=__wasm_call_ctors" in check(file)[1]
    c_compiler().build([source], file, [], link=["--export=__wasm_call_ctors"])
    assert "before every call" not in check(file)[1]
