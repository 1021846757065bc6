"""The pod ABI: requests, events, ticks, waiting, files, what a pod may not do."""

import threading
import time
from pathlib import Path

import pytest
import wasmtime
from tests.unit.wasm.conftest import Lab, freeze

from kube32.contract import ABI, text
from kube32.formats.k32s import HeldEvent
from kube32.model.call_rules import CallRules
from kube32.wasm import ChannelHub, HttpCall, Instance, Mount, NotStarted, PodExit, Trap

ERRORS = ABI.errors
HEAD = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_header" (func $header (param i32 i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_resp_end" (func $end))
  %s
  (memory 1 1)
  (data (i32.const 0) "text/plainSet-Cookiea=1b=2late")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 4096))
  %s)"""
ECHO = """(func (export "k32_handle") (param $at i32) (param $len i32) (result i32)
    (call $begin (i32.const 201) (i32.const 0) (i32.const 10))
    (drop (call $write (local.get $at) (local.get $len)))
    (call $end)
    (drop (call $write (i32.const 0) (i32.const 4)))
    (i32.const 500))"""


def pod(lab: Lab, code: str, imports: str = "", **services: object) -> Instance:
    return lab.start(HEAD % (imports, code), services=lab.services(**services))


def ask(instance: Instance, **fields: object) -> HttpCall:
    call = HttpCall(method="GET", target="/", **fields)  # type: ignore[arg-type]
    instance.handle(call)
    return call


def number(lab: Lab, imports: str, expression: str, **services: object) -> int:
    """What an expression gives in a tick."""
    found = lab.start(
        f"""(module {imports} (memory 1 1)
          (data (i32.const 0) "colour\\00\\00\\00\\00news\\00\\00\\00\\00\\00\\00notes.txt")
          (func (export "k32_tick") (param i32) (result i32) {expression}))""",
        services=lab.services(**services),
    )
    result = found.call("k32_tick", 7, timeout_ms=1000)
    assert result is not None
    return result


def test_the_request_is_one_block_with_four_headers(lab: Lab) -> None:
    request = HttpCall(
        "POST",
        "/a%20b?x=1",
        [("Host", "h"), ("X-Request-Id", "7"), ("content-type", "text/x"), ("Cookie", "c=1")],
        b"\0body\n",
    )
    pod(lab, ECHO).handle(request)
    assert bytes(request.response_body) == (
        b"POST /a%20b?x=1\nCookie: c=1\nContent-Type: text/x\nX-Request-Id: 7\n\n\0body\n"
    )
    assert (request.response_status, request.response_headers) == (201, [("Content-Type", "text/plain")])


def test_headers_are_kept_until_the_response_begins_and_can_be_taken_back(lab: Lab) -> None:
    code = """(func $set (param $at i32) (param $len i32)
        (call $header (i32.const 10) (i32.const 10) (local.get $at) (local.get $len)))
      (func (export "k32_handle") (param i32 i32) (result i32)
        (call $set (i32.const 20) (i32.const 3))
        (call $set (i32.const 0) (i32.const 0))
        (call $set (i32.const 20) (i32.const 3))
        (call $set (i32.const 23) (i32.const 3))
        (call $begin (i32.const 0) (i32.const 0) (i32.const 0))
        (call $header (i32.const 26) (i32.const 4) (i32.const 20) (i32.const 3))
        (drop (call $write (i32.const 0) (i32.const 1)))
        (call $set (i32.const 20) (i32.const 3))
        (i32.const 0))"""
    answer = ask(pod(lab, code))
    assert answer.response_status == 200
    assert answer.response_headers == [
        ("Set-Cookie", "a=1"),
        ("Set-Cookie", "b=2"),
        ("Content-Type", "application/json"),
        ("late", "a=1"),
    ]


@pytest.mark.parametrize(
    ("code", "kind"),
    [
        ('(func (export "k32_handle") (param i32 i32) (result i32) (i32.const 200))', "no_response"),
        (
            '(func (export "k32_handle") (param i32 i32) (result i32) '
            "(call $write (i32.const 0) (i32.const 4)))",
            "no_response",
        ),
    ],
)
def test_a_pod_that_does_not_answer_is_500(lab: Lab, code: str, kind: str) -> None:
    answer = ask(pod(lab, code))
    assert (answer.response_status, bytes(answer.response_body)) == ABI.answers[kind]


BEGINS = "(call $begin (i32.const 201) (i32.const 0) (i32.const 10))"
WRITES = f"{BEGINS} (drop (call $write (i32.const 0) (i32.const 4)))"


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("", ABI.answers["no_response"]),
        (BEGINS, ABI.answers["no_response"]),
        (WRITES, ABI.answers["no_response"]),
        (f"{WRITES} (call $end)", (201, b"text")),
    ],
    ids=["silent", "begun", "half", "whole"],
)
def test_a_pod_that_traps_leaves_its_client_a_whole_answer_or_a_500(
    lab: Lab, code: str, expected: tuple[int, bytes]
) -> None:
    failing = pod(lab, f'(func (export "k32_handle") (param i32 i32) (result i32) {code} unreachable)')
    call = HttpCall("GET", "/")
    with pytest.raises(Trap):
        failing.handle(call)
    assert (call.answered, call.response_status, bytes(call.response_body)) == (True, *expected)


@pytest.mark.parametrize(
    ("code", "expected"),
    [("", ABI.answers["no_response"]), (WRITES, (201, b"text"))],
    ids=["silent", "begun"],
)
def test_a_pod_that_ends_itself_in_a_request_has_answered_it(
    lab: Lab, code: str, expected: tuple[int, bytes]
) -> None:
    leave = '(import "env" "k32_exit" (func $exit (param i32)))'
    handle = '(func (export "k32_handle") (param i32 i32) (result i32) %s (call $exit (i32.const 0)) (i32.const 0))'
    call = HttpCall("GET", "/")
    with pytest.raises(PodExit):
        pod(lab, handle % code, leave).handle(call)
    assert (call.answered, call.response_status, bytes(call.response_body)) == (True, *expected)


def test_a_block_above_16_kib_is_413_and_a_pod_without_room_502(lab: Lab) -> None:
    assert ask(pod(lab, ECHO), body=bytes(16_384 - 7)).response_status == 201
    assert ask(pod(lab, ECHO), body=bytes(16_384)).response_status == 413
    full = HEAD.replace("(i32.const 4096)", "(i32.const 65000)") % ("", ECHO)
    assert ask(lab.start(full), body=bytes(1000)).response_status == 502
    assert ask(lab.start(full)).response_status == 201


def test_events_come_in_one_buffer_and_ticks_say_when_they_want_the_next(lab: Lab) -> None:
    wat = HEAD % (
        '(import "env" "k32_log" (func $log (param i32 i32)))',
        """(func (export "k32_event") (param i32 i32 i32 i32) (result i32)
             (call $log (local.get 0) (i32.add (local.get 1) (i32.add (local.get 3) (i32.const 1))))
             (i32.sub (local.get 2) (local.get 0)))
           (func (export "k32_tick") (param i32) (result i32) (i32.rem_u (local.get 0) (i32.const 2)))""",
    )
    found = lab.start(wat)
    found.event(HeldEvent("news", b"payload"))
    assert lab.logs == ["newspayload\0"]
    found.services.clock.freeze()
    found.services.clock.set(3)
    assert found.tick() == 10
    found.services.clock.set(4)
    assert found.tick() is None


def test_init_that_gives_not_0_fails_the_start(lab: Lab) -> None:
    found = pod(lab, '(func (export "k32_init") (result i32) (i32.const 5))' + ECHO)
    with pytest.raises(NotStarted, match=r"^k32_init returned 5$"):
        found.begin()


def test_variables_have_a_0_behind_them_and_their_full_length(lab: Lab) -> None:
    get = '(import "env" "k32_env_get" (func $get (param i32 i32 i32 i32) (result i32)))'
    env = {"colour": "red"}
    long, short = "(i32.const 0) (i32.const 6)", "(i32.const 0) (i32.const 3)"
    end = "(drop (call $get {0} (i32.const 100) (i32.const {1}))) (i32.load (i32.const 100))"
    assert number(lab, get, f"(call $get {long} (i32.const 100) (i32.const 2))", env=env) == 3
    assert number(lab, get, end.format(long, 4), env=env) == int.from_bytes(b"red\0", "little")
    assert number(lab, get, end.format(long, 2), env=env) == int.from_bytes(b"re\0\0", "little")
    assert number(lab, get, f"(call $get {short} (i32.const 100) (i32.const 9))", env=env) == -1
    assert number(lab, get, "(call $get (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 1))") == -14


def test_memory_figures_are_bytes_now_and_the_limit(lab: Lab) -> None:
    stats = '(import "env" "k32_mem_stats" (func $get (param i32 i32) (result i32)))'
    both = "(drop (call $get (i32.const 8) (i32.const 12))) (i32.load (i32.const {0}))"
    assert number(lab, stats, both.format(8)) == number(lab, stats, both.format(12)) == 65536
    assert number(lab, stats, "(call $get (i32.const 65533) (i32.const 0))") == -14


PUBLISH = '(import "env" "{0}" (func $publish (param i32 i32 i32 i32) (result i32)))'


def test_publishing_needs_a_grant_and_gives_the_length(lab: Lab) -> None:
    ipc = {"grants": frozenset(["ipc"])}
    call = "(call $publish (i32.const 10) (i32.const 4) (i32.const 0) (i32.const {0}))"
    emit, publish = PUBLISH.format("k32_event_emit"), PUBLISH.format("k32_publish")
    assert number(lab, emit, call.format(200), grants=frozenset()) == ERRORS["K32_ERR_PERM"]
    assert lab.logs == ["[FIREWALL] denied k32_event_emit: the pod does not request hardware.kube32.io/ipc"]
    assert number(lab, emit, call.format(200), **ipc) == 200
    assert number(lab, emit, call.format(201), **ipc) == ERRORS["K32_ERR_INVAL"]
    assert number(lab, publish, call.format(16384), **ipc) == 16384
    assert number(lab, publish, call.format(16385), **ipc) == ERRORS["K32_ERR_INVAL"]
    assert (
        number(lab, publish, call.format(6), publish=lambda *_: ERRORS["K32_ERR_AGAIN"], **ipc)
        == ERRORS["K32_ERR_AGAIN"]
    )
    assert [len(payload) for _, payload in lab.published] == [200, 16384]


CHANNELS = """
  (import "env" "kube32_channel_open" (func $open (param i32 i32) (result i32)))
  (import "env" "kube32_channel_send" (func $send (param i32 i32 i32) (result i32)))
  (import "env" "kube32_channel_recv" (func $recv (param i32 i32 i32 i32) (result i32)))"""


def test_a_channel_is_one_queue_and_who_reads_first_gets_the_message(lab: Lab) -> None:
    wat = f"""(module {CHANNELS} (memory 1 1) (data (i32.const 0) "news")
      (func (export "k32_tick") (param i32) (result i32) (call $open (i32.const 0) (i32.const 0)))
      (func (export "open") (result i32) (i32.const 0))
      (func (export "k32_init") (result i32) (call $send (i32.const 1) (i32.const 0) (i32.const 4)))
      (func (export "k32_restored") (result i32)
        (call $recv (i32.const 1) (i32.const 100) (i32.const 2) (i32.const 0))))"""

    hub = ChannelHub(lab.limits)
    one, two = (
        lab.start(
            wat,
            services=lab.services(channels=hub.attach("default"), grants=frozenset(["ipc"])),
        )
        for _ in range(2)
    )
    assert [p.call("k32_tick", 0, timeout_ms=1000) for p in (one, one, two)] == [1, 2, 1]
    assert one.call("k32_init", timeout_ms=1000) == 4
    assert hub.feed("default", "news", b"published")
    assert not hub.feed("other", "news", b"published")
    assert two.call("k32_restored", timeout_ms=1000) == 2
    assert one.call("k32_restored", timeout_ms=1000) == 2
    assert two.call("k32_restored", timeout_ms=1000) == ERRORS["K32_ERR_AGAIN"]


def test_a_pod_waits_in_any_call_until_its_time_is_over_or_it_is_stopped(lab: Lab) -> None:
    wat = """(module (import "env" "esp32_delay_ms" (func $delay (param i32))) (memory 1 1)
      (func (export "k32_tick") (param i32) (result i32) (call $delay (local.get 0)) (i32.const 1)))"""
    sleeper = lab.start(wat)
    begun = time.monotonic()
    assert sleeper.call("k32_tick", 30, timeout_ms=10_000) == 1
    assert time.monotonic() - begun >= 0.03
    with pytest.raises(Trap) as late:
        sleeper.call("k32_tick", 60_000_000, timeout_ms=30)
    assert late.value.kind == "deadline"
    threading.Timer(0.02, sleeper.interrupt).start()
    with pytest.raises(Trap) as stopped:
        sleeper.call("k32_tick", 60_000_000, timeout_ms=None)
    assert stopped.value.kind == "interrupted"


FILES = """
  (import "env" "k32_fs_open" (func $open (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_write" (func $write (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_read" (func $read (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_close" (func $close (param i32) (result i32)))
  (import "env" "k32_fs_size" (func $size (param i32) (result i32)))
  (import "env" "k32_fs_list" (func $list (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_fs_remove" (func $remove (param i32 i32) (result i32)))"""
NAME = "(i32.const 20) (i32.const 9)"


def test_files_are_relative_to_the_claim(lab: Lab, tmp_path: Path) -> None:
    mounts = [Mount("/data", tmp_path, False, claim=True)]

    def does(expression: str) -> int:
        return number(lab, FILES, expression, mounts=mounts)

    opened = f"(call $open {NAME} (i32.const {{0}}))"
    assert number(lab, FILES, opened.format(0)) == ERRORS["K32_ERR_PERM"]
    assert does(opened.format(0)) == ERRORS["K32_ERR_NOENT"]
    assert does(opened.format(0x41)) == 0
    assert does(opened.format(0xC1)) == ERRORS["K32_ERR_EXIST"]
    assert does(opened.format(3)) == does(opened.format(0x800)) == ERRORS["K32_ERR_INVAL"]
    write = f"(drop {opened.format(0x401)}) (call $write (i32.const 0) (i32.const 0) (i32.const 9000))"
    assert does(write) == 4096
    assert does(f"(drop {opened.format(0)}) (call $size (i32.const 0))") == 4096
    assert does(f"(drop {opened.format(0)}) (call $write (i32.const 0) (i32.const 0) (i32.const 1))") == -9
    four = f"(drop {opened.format(0)})" * 4
    assert does(f"{four} {opened.format(0)}") == ERRORS["K32_ERR_MFILE"]
    (tmp_path / "logs").mkdir()
    listed = "(call $list (i32.const 0) (i32.const 0) (i32.const 100) (i32.const {0}))"
    assert does(listed.format(99)) == len("logs/\nnotes.txt\n")
    assert does(listed.format(10)) == len("logs/\n")
    assert does(f"(call $remove {NAME})") == 0
    assert not (tmp_path / "notes.txt").exists()


def test_paths_do_not_leave_the_claim(lab: Lab, tmp_path: Path) -> None:
    mounts = [Mount("/data", tmp_path, False, claim=True)]
    for path in ("../secret", "a//b", "a/", ".", "a b", ""):
        wat = f"""(module {FILES} (memory 1 1) (data (i32.const 0) "{path}")
          (func (export "k32_tick") (param i32) (result i32)
            (call $open (i32.const 0) (i32.const {len(path)}) (i32.const 0x41))))"""
        found = lab.start(wat, services=lab.services(mounts=mounts))
        assert found.call("k32_tick", 0, timeout_ms=1000) == ERRORS["K32_ERR_INVAL"]


def test_a_node_without_devices_says_so(lab: Lab) -> None:
    key = '(import "env" "k32_key_read" (func $key (result i32)))'
    assert number(lab, key, "(call $key)") == ERRORS["K32_ERR_PERM"]
    assert number(lab, key, "(call $key)", grants=frozenset(["keyboard"])) == ERRORS["K32_ERR_NODEV"]


def test_what_nobody_knows_loads_and_traps_each_time(lab: Lab) -> None:
    imports = """(import "env" "k32_softmax_f32" (func $known (param i32 i32) (result i32)))
      (import "env" "k32_from_tomorrow" (func $new (param f64 i64) (result f32)))"""
    found = lab.start(
        f"""(module {imports} (memory 1 1) (func (export "k32_tick") (param i32) (result i32)
          (if (local.get 0) (then (drop (call $new (f64.const 1) (i64.const 1)))))
          (call $known (i32.const 0) (i32.const 0))))"""
    )
    for name, argument in (("k32_from_tomorrow", 1), ("k32_softmax_f32", 0), ("k32_from_tomorrow", 1)):
        with pytest.raises(Trap) as caught:
            found.call("k32_tick", argument, timeout_ms=1000)
        assert (caught.value.kind, caught.value.message) == (
            "trap",
            text.traps.not_offered(function=f"env.{name}"),
        )


def test_the_state_goes_along_also_without_an_exported_memory(lab: Lab) -> None:
    wat = """(module (import "env" "k32_time_ms" (func $time (result i64))) (memory 1 1)
      (func (export "k32_tick") (param i32) (result i32)
        (i32.store (i32.const 8) (i32.add (i32.load (i32.const 8)) (i32.const 1))) (i32.load (i32.const 8))))"""
    first = lab.start(wat)
    assert [first.call("k32_tick", 0, timeout_ms=1000) for _ in range(3)] == [1, 2, 3]
    second = lab.restored(freeze(first), wat)
    assert second.call("k32_tick", 0, timeout_ms=1000) == 4


def test_a_log_line_is_cut_and_has_no_line_end(lab: Lab) -> None:
    log = '(import "env" "k32_log" (func $log (param i32 i32)))'
    number(lab, log, "(call $log (i32.const 0) (i32.const 60000)) (i32.const 0)")
    number(
        lab,
        log,
        "(i32.store8 (i32.const 4) (i32.const 10)) (call $log (i32.const 0) (i32.const 5)) (i32.const 0)",
    )
    assert (len(lab.logs[0]), lab.logs[1]) == (lab.limits.pod_log_line_bytes, "colo")


def test_the_wall_clock_comes_as_it_is(lab: Lab) -> None:
    clock = '(import "env" "k32_unix_time_ms" (func $now (result i64)))'
    expression = "(i32.wrap_i64 (i64.shr_u (call $now) (i64.const 32)))"
    assert number(lab, clock, expression, unix_ms=lambda: (7 << 32) + 99) == 7
    assert number(lab, clock, expression, unix_ms=lambda: 0) == 0


def test_a_pod_ends_itself_in_any_call(lab: Lab) -> None:
    leave = '(import "env" "k32_exit" (func $exit (param i32)))'
    with pytest.raises(PodExit) as exit_:
        number(lab, leave, "(call $exit (i32.const -3)) (i32.const 0)")
    assert exit_.value.code == -3


def test_a_pod_reads_anywhere_in_a_file(lab: Lab, tmp_path: Path) -> None:
    (tmp_path / "notes.txt").write_bytes(b"0123456789")
    seek = '(import "env" "k32_fs_seek" (func $seek (param i32 i32 i32) (result i32)))'
    expression = f"""(drop (call $open {NAME} (i32.const 0)))
      (drop (call $seek (i32.const 0) (i32.const -3) (i32.const 2)))
      (drop (call $read (i32.const 0) (i32.const 100) (i32.const 9))) (i32.load (i32.const 100))"""
    mounts = [Mount("/data", tmp_path, False, claim=True)]
    assert number(lab, FILES + seek, expression, mounts=mounts) == int.from_bytes(b"789\0", "little")


def test_a_pod_may_ask_for_larger_requests(lab: Lab) -> None:
    module = lab.engine.load(bytes(wasmtime.wat2wasm(HEAD % ("", ECHO))))
    large = Instance.start(
        module,
        limits=lab.limits,
        memory_limit=None,
        services=lab.services(),
        rules=CallRules(1000, request_bytes=32768),
    )
    lab.pods.append(large)
    assert ask(large, body=bytes(20_000)).response_status == 201
    refused = ask(large, body=bytes(32_768))
    assert refused.response_status == 413 and b"request exceeds 32 KiB" in refused.response_body
