"""WASI, constructors and out-of-memory traps give the same results, log and snapshot in both engines."""

import random
import struct

import pytest
import wasmtime

from kube32.contract import ABI, LIMITS, text
from kube32.formats.k32s import decode
from tests.contract.firmware import plain, script, word
from tests.contract.host_functions import both, engine
from tests.contract.simulated import Simulated

__all__ = ["engine"]

# Numbers from the WASI specification, deliberately not from the contract.
BADF, FAULT, INVAL, NOSYS, NOTDIR, NOTSOCK, SPIPE = 8, 21, 28, 52, 54, 57, 70
OUT, RESULTS, DATA, END = 0, 4096, 16384, 2 * 65536
MS = 1_000_000


def imports(names):
    found = ""
    for name in names:
        params, results = ABI.wasi.functions[name].signature
        types = f"(param {' '.join(params)}) (result {' '.join(results)})"
        found += f'(import "wasi_snapshot_preview1" "{name}" (func ${name} {types}))'
    return found


def program(calls, data=b"", end=""):
    """Its k32_tick makes the calls and stores their results. `data` is at DATA."""
    code = ""
    for number, (name, *arguments) in enumerate(calls):
        params, results = ABI.wasi.functions[name].signature
        call = f"(call ${name} {''.join(f'({t}.const {a})' for t, a in zip(params, arguments, strict=True))})"
        code += f"(i32.store8 (i32.const {RESULTS + number}) {call})" if results else call
    escaped = "".join(f"\\{byte:02x}" for byte in data)
    return f"""{imports(dict.fromkeys(call[0] for call in calls))} (memory 2) (data (i32.const {DATA}) "{escaped}")
      (func (export "k32_tick") (param i32) {code} {end})"""


def load(folder, wat, *options):
    (folder / "pod.wasm").write_bytes(wasmtime.wat2wasm(f"(module {wat})"))
    return " ".join(["module", word(folder / "pod.wasm"), "pod", *options])


def lines_of(said):
    return [plain(line) for line in said.split()[2::2]]


def memory_of(folder):
    return bytes(decode((folder / "state").read_bytes(), limits=LIMITS).memory)


@pytest.fixture
def run(engine, tmp_path):
    """Makes calls in both engines, which must agree. Returns their results, the memory and the log."""

    def run(calls, data=b"", before=(), end=""):
        lines = [load(tmp_path, program(calls, data, end)), *before, "tick", "said"]
        answers = both(engine, tmp_path, [*lines, f"capture {word(tmp_path / 'state')}"])
        memory = memory_of(tmp_path)
        return list(memory[RESULTS : RESULTS + len(calls)]), memory, lines_of(answers[-2])

    return run


def iovecs(*pieces):
    table, at = b"", DATA + 8 * len(pieces)
    for piece in pieces:
        table += struct.pack("<II", at, len(piece))
        at += len(piece)
    return table + b"".join(pieces)


def subscription(user, kind, subject, ns=0, absolute=0):
    return struct.pack("<6Q", user, kind, subject, ns, 0, absolute)


def events(memory):
    return [struct.unpack_from("<QHB", memory, 8 + 32 * i) for i in range(memory[OUT])]


def test_the_contract_has_the_types_of_wasmtimes_wasi():
    store = wasmtime.Store()
    linker = wasmtime.Linker(store.engine)
    linker.define_wasi()
    assert len(ABI.wasi.functions) == 46
    for name, function in ABI.wasi.functions.items():
        theirs = linker.get(store, ABI.wasi.module, name).type(store)
        assert function.signature == (tuple(map(str, theirs.params)), tuple(map(str, theirs.results))), name


@pytest.mark.parametrize("end", ["", "unreachable"])
def test_each_stream_is_joined_into_lines_and_the_last_fragment_is_kept(run, end):
    data = iovecs(b"hel", b"warn", b"lo\r\n\n\xc3", b"\xa9\xff\nlast")
    calls = [
        ("fd_write", 1, DATA, 1, OUT),
        ("fd_write", 2, DATA + 8, 1, OUT),
        ("fd_write", 1, DATA + 16, 2, OUT),
    ]
    results, memory, log = run(calls, data, end=end)
    assert (results, memory[OUT]) == ([0, 0, 0], 13)
    assert log == [b"hello", b"", b"\xc3\xa9\xff", b"last", b"warn"]


def test_a_long_line_is_split_between_characters_and_a_huge_write_is_short(run):
    line = ("x" + "€" * 30000).encode()
    _, memory, log = run([("fd_write", 1, DATA, 1, OUT)], iovecs(line))
    assert struct.unpack_from("<I", memory, OUT) == (65536,)
    assert "".join(part.decode() for part in log) == line[:65536].decode()
    assert max(map(len, log)) == LIMITS.pod_log_line_bytes


@pytest.mark.parametrize(
    ("kind", "block", "second"), [("args", b"app\0\0", 104), ("environ", b"A=\0A1=\xc3\xa9\0", 103)]
)
def test_arguments_and_environment(run, kind, block, second):
    before = ["arg app", "arg %", f"env A1 {word('é')}", "env A %"]
    results, memory, _ = run([(f"{kind}_sizes_get", 0, 4), (f"{kind}_get", 8, 100)], before=before)
    assert results == [0, 0]
    assert struct.unpack_from("<4I", memory) == (2, len(block), 100, second)
    assert memory[100:].startswith(block)


@pytest.mark.parametrize("reads", [False, True])
def test_arguments_that_a_module_cannot_read_are_reported(run, reads):
    *_, log = run([("args_get", 0, 100)] * reads, before=["arg app", "arg -v", "begin"])
    assert log == ([] if reads else [text.statuses.args_unused().encode()])


def test_clocks(run):
    calls = [("clock_time_get", 0, 2**40, 0), ("clock_time_get", 1, 0, 8), ("clock_res_get", 1, 16)]
    _, memory, _ = run(calls, before=["unix 1800000000123", "time 77"])
    assert struct.unpack_from("<3Q", memory) == (1800000000123 * MS, 77 * MS, MS)


def test_failed_calls_return_their_error_and_change_nothing(run):
    cases = [
        (("fd_write", 0, DATA, 1, OUT), BADF),
        (("fd_write", 3, DATA, 1, OUT), BADF),
        (("fd_write", 1, DATA, 2, OUT), FAULT),
        (("fd_write", 1, DATA, 1, END - 3), FAULT),
        (("fd_write", 1, END - 7, 1, OUT), FAULT),
        (("fd_write", 1, DATA, 2**29, OUT), INVAL),
        (("fd_read", 1, DATA, 1, OUT), BADF),
        (("args_sizes_get", OUT, -1), FAULT),
        (("args_get", OUT, END - 3), FAULT),
        (("clock_time_get", 2, 0, OUT), INVAL),
        (("clock_res_get", 0, END - 7), FAULT),
        (("random_get", 8, -1), FAULT),
        (("poll_oneoff", DATA, OUT, 0, OUT), INVAL),
        (("poll_oneoff", DATA, END - 31, 1, OUT), FAULT),
        (("fd_fdstat_get", 1, END - 23), FAULT),
        (("fd_prestat_get", 3, OUT), BADF),
        (("fd_seek", 1, 0, 0, OUT), SPIPE),
        (("fd_seek", 3, 0, 0, OUT), BADF),
        (("path_symlink", DATA, 1, 1, DATA, 1), NOTDIR),
        (("sock_accept", 0, 0, OUT), NOTSOCK),
        (("proc_raise", 9), NOSYS),
    ]
    results, memory, log = run([call for call, _ in cases], struct.pack("<IIIi", DATA, 4, 8, -1), ["arg app"])
    assert results == [error for _, error in cases]
    assert not any(memory[:RESULTS] + memory[-100:]) and not log


@pytest.mark.parametrize("name", sorted(ABI.wasi.functions.keys() - {"proc_exit", "random_get"}))
def test_the_engines_agree_on_boundary_arguments(run, name):
    dice = random.Random(name)
    values = [0, 1, 1, 2, 3, 1025, DATA, DATA + 1, END - 64, END - 8, END - 4, END - 1, END, 2**31, -4, -1]
    count = len(ABI.wasi.functions[name].signature[0])
    calls = [
        (name, *dice.choices(values, k=count)) for _ in range(10 if ABI.wasi.functions[name].error else 150)
    ]
    if name == "poll_oneoff":  # from memory that no event overwrites, so that none of them sleeps
        calls = [(name, dice.choice([2 * DATA, END - 47, -1]), *call[2:]) for call in calls]
    results, _, _ = run(calls, iovecs(b"one\n", b"two"), ["arg app", "arg x", "env K v", "time 5"])
    assert set(results) <= set(ABI.wasi.errors.values())


def test_a_poll_reports_what_is_ready_without_sleeping(run):
    wanted = [(1, 0, 1, 2**64 - 1), (2, 1, 0), (3, 2, 9), (4, 0, 1, 50 * MS, 1), (5, 0, 7), (6, 2, 2)]
    _, memory, _ = run(
        [("poll_oneoff", DATA, 8, 6, OUT)], b"".join(subscription(*s) for s in wanted), ["time 50"]
    )
    assert events(memory) == [(2, 0, 1), (3, BADF, 2), (4, 0, 0), (5, INVAL, 0), (6, 0, 2)]


def test_a_poll_sleeps_until_the_first_timeout(engine, tmp_path, monkeypatch):
    slept = []
    monkeypatch.setattr("kube32.wasm.Instance._sleep", lambda _, seconds: slept.append(seconds))
    data = subscription(1, 0, 0, 900 * MS) + subscription(2, 0, 1, 1019 * MS + 1, 1)
    start = [load(tmp_path, program([("poll_oneoff", DATA, 8, 2, OUT)], data)), "time 1000", "tick"]
    capture = f"capture {word(tmp_path / 'state')}"
    Simulated(engine, tmp_path).play([*start, capture])
    assert (slept, events(memory_of(tmp_path))) == ([0.02], [(2, 0, 0)])
    (tmp_path / "state").unlink()
    assert script([*start, "go", capture], tmp_path)[2:4] == ["waits time 21", "ok"]
    assert events(memory_of(tmp_path)) == [(2, 0, 0)]


def test_random_get_fills_exactly_its_buffer(engine, tmp_path):
    lines = [
        load(tmp_path, program([("random_get", DATA, 70003)])),
        "tick",
        f"capture {word(tmp_path / 'state')}",
    ]
    for play in (Simulated(engine, tmp_path).play, lambda lines: script(lines, tmp_path)):
        assert play(lines)[:2] == ["ok", "ok"]
        memory = memory_of(tmp_path)
        assert bytes(8) not in memory[DATA : DATA + 70003]
        assert not any(memory[:DATA] + memory[DATA + 70003 :])


@pytest.mark.parametrize(
    ("imported", "answer"),
    [
        ('"wasi_snapshot_preview1" "proc_exit"', "exit 3"),
        ('"env" "proc_exit"', "trap " + text.traps.not_offered(function="env.proc_exit")),
        (
            '"wasi_snapshot_preview1" "k32_exit"',
            "trap " + text.traps.not_offered(function="wasi_snapshot_preview1.k32_exit"),
        ),
    ],
)
def test_imports_are_resolved_within_their_module(engine, tmp_path, imported, answer):
    wat = f'(import {imported} (func (param i32))) (memory 1) (func (export "_start") (call 0 (i32.const 3)))'
    assert both(engine, tmp_path, [load(tmp_path, wat), "run"]) == ["ok", answer]


def test_a_wasi_import_of_another_type_is_refused(engine, tmp_path):
    wat = '(import "wasi_snapshot_preview1" "fd_close" (func)) (memory 1) (func (export "_start"))'
    assert both(engine, tmp_path, [load(tmp_path, wat)])[0].endswith("declare it as (i32) -> (i32)")


def test_main_may_take_argc_and_argv(engine, tmp_path):
    wat = """(memory 1) (func (export "k32_init") (result i32) (i32.const 0))
      (func (export "main") (param i32 i32) (result i32) (i32.add (local.get 0) (i32.const 7)))"""
    assert both(engine, tmp_path, [load(tmp_path, wat), "begin", "run"])[-1] == "exit 7"


@pytest.mark.parametrize(
    ("exports", "option", "called"),
    [
        ("_initialize k32_init k32_restored", "", "_initialize k32_init"),
        ("_initialize k32_init k32_restored", "restore", "k32_restored"),
        ("__wasm_call_ctors k32_init", "", "__wasm_call_ctors k32_init"),
        ("__wasm_call_ctors _initialize main", "", "_initialize"),
        ("__wasm_call_ctors _start", "", ""),
    ],
)
def test_constructors_run_once_and_only_at_a_fresh_start(engine, tmp_path, exports, option, called):
    wat = f'(import "env" "k32_log" (func (param i32 i32))) (memory 1) (data (i32.const 0) "{exports}")'
    for name in exports.split():
        wat += f'(func (export "{name}") (call 0 (i32.const {exports.index(name)}) (i32.const {len(name)})))'
    said = both(engine, tmp_path, [load(tmp_path, wat, option), "begin", "said"])[-1]
    assert lines_of(said) == called.encode().split()


@pytest.mark.parametrize(("params", "answer"), [("", "trap unreachable"), ("i32", "ok")])
def test_a_constructor_may_trap_and_an_export_of_another_type_is_none(engine, tmp_path, params, answer):
    wat = f'(memory 1) (func (export "k32_init")) (func (export "_initialize") (param {params}) unreachable)'
    assert both(engine, tmp_path, [load(tmp_path, wat), "begin"]) == ["ok", answer]


@pytest.mark.parametrize(
    ("pages", "limit", "named"), [("1", 65536, 65536), ("1", 4096, 4096), ("1 2", 2**20, 131072)]
)
def test_a_trap_after_a_refused_grow_names_the_limit(engine, tmp_path, pages, limit, named):
    wat = f"""(memory {pages}) (func (export "k32_init") (drop (memory.grow (i32.const 2))) unreachable)
      (func (export "k32_tick") (param i32) unreachable)"""
    assert both(engine, tmp_path, [load(tmp_path, wat, f"memory={limit}"), "begin", "tick"])[1:] == [
        f"trap out of memory (the limit is {named} bytes): unreachable",
        "trap unreachable",
    ]
