"""The pod ABI: what a pod learns of its node, its requests and responses, grants, and which modules may run."""

import struct
import time

import wasmtime

from kube32.conformance import agent, containers, pods
from kube32.conformance.agent import MEMORY, Call, Errors, Out, Pointer, http_call
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.contract import NAMES

_WORD = Out(4, False)
_BEGIN, _HEADER, _WRITE, _END = "k32_resp_begin", "k32_resp_header", "k32_resp_write", ("k32_resp_end",)


@scenario(on_node=True, pods=1)
async def node_functions(s: Session) -> None:
    pod = await agent.start(s, "agent", agent.environment(COLOR="red", **{"N" * 64: "long"}))
    size = struct.pack("<I", MEMORY)
    await pod.expect(
        "environment and memory",
        (("k32_env_get", "COLOR", Out(9)), 3, b"red\0"),
        (("k32_env_get", "COLOR", Out(3)), 3, b"red"),
        (("k32_env_get", "COLOR", Out(2)), 3, b"re"),
        (("k32_env_get", "N" * 64, Out(4)), 4, b"long"),
        (("k32_env_get", "COL", Out(9)), -1, b""),
        (("k32_env_get", "", Out(9)), Errors.FAULT),
        (("k32_env_get", "N" * 65, Out(9)), Errors.FAULT),
        (("k32_env_get", MEMORY - 1, 2, Out(9)), Errors.FAULT),
        (("k32_env_get", "COLOR", MEMORY - 1, 2), Errors.FAULT),
        (("k32_mem_stats", _WORD, _WORD), 0, size, size),
        (("k32_mem_stats", MEMORY - 3, _WORD), Errors.FAULT, b""),
        (("k32_mem_stats", _WORD, MEMORY - 3), Errors.FAULT, b""),
    )
    before, micros, _, after, _, _, last, unix_ms, *numbers = (
        one.result
        for one in await pod.run(
            *(("k32_time_ms",), ("esp32_get_time_us",), ("esp32_delay_ms", 100), ("k32_time_ms",)),
            *(("esp32_delay_ms", 0), ("esp32_delay_ms", -1), ("k32_time_ms",), ("k32_unix_time_ms",)),
            *[("k32_random",)] * 4,
        )
    )
    s.expect("the two clocks agree", before <= micros // 1000 <= after <= last)
    s.expect("a delay of 100 ms lasts that long", after - before >= 99)
    s.expect("the wall clock is unset or right", unix_ms == 0 or abs(unix_ms / 1000 - time.time()) < 600)
    s.expect("random numbers differ", len(set(numbers)) > 2)

    lines = ("one\r\n\n", "", "two\nthree", "x" * 1030)
    await pod.run(*(("k32_log", line) for line in lines), ("k32_log", MEMORY - 1, 2))
    s.expect("log", await containers.log(s, "agent"), ["started", "one", "", "two", "three", "x" * 1024])


@scenario(on_node=True, pods=2)
async def grants(s: Session) -> None:
    """Without its grant a function is refused, and the log says so once."""
    refused: list[Call] = [
        http_call("http://web/"),
        ("k32_publish", "news", "x"),
        ("k32_event_emit", "news", "x"),
        ("kube32_channel_open", Pointer(b"news\0"), 0),
        ("esp32_chip_temp_read", _WORD),
        ("k32_led_set", 0, 0),
    ]
    zero = {"resources": {"limits": {"memory": str(MEMORY), NAMES.resource_hardware_ipc: "0"}}}
    plain = await agent.start(s, "plain", zero)
    await plain.expect(
        "without grants", *((call, Errors.PERM) for call in refused * 2), (("k32_need", "ipc"), Errors.PERM)
    )
    log = (await containers.log(s, "plain"))[1:]
    s.observe("log", log)
    s.expect("log", [line.split(":")[0] for line in log], [f"[FIREWALL] denied {c[0]}" for c in refused])

    granted = await agent.start(s, "granted", grants=["IPC", "CHIP_TEMP"])
    await granted.expect(
        "with grants",
        (("k32_need", ""), 0),
        (("k32_need", " ipc,\tchip-temp,"), 0),
        (("k32_need", "CHANNEL_IPC,IPC,CHIP_TEMP"), 0),
        (("k32_need", " " * 256), 0),
        (("k32_need", " " * 257), Errors.INVAL),
        (("k32_need", "led ipc"), Errors.PERM),
        (("k32_need", "tft-display"), Errors.PERM),
        (("k32_need", "gpio-2"), Errors.PERM),
        (("k32_need", "ipc wings"), Errors.INVAL),
        (("k32_need", "tft"), Errors.INVAL),
        (("k32_need", MEMORY - 1, 2), Errors.FAULT),
        (("esp32_chip_temp_read", _WORD), 0),
        (("esp32_chip_temp_read", MEMORY - 3), Errors.FAULT),
        (http_call("http://web/"), Errors.PERM),
    )
    ((_, (reading,)),) = await granted.run(("esp32_chip_temp_read", _WORD))
    s.expect("the chip is between 0 and 125 °C", 0 < int.from_bytes(reading, "little") < 125_000)


@scenario(on_node=True, pods=1)
async def responses(s: Session) -> None:
    pod = await agent.start(s, "agent")
    json = "application/json"
    cases: dict[str, tuple[list[Call], int, str, bytes]] = {
        "defaults": ([(_BEGIN, 0, "")], 200, json, b""),
        "second begin": (
            [(_BEGIN, 404, "text/x"), (_BEGIN, 200, "a/b"), (_WRITE, "no")],
            404,
            "text/x",
            b"no",
        ),
        "longest type": ([(_BEGIN, 599, "t" * 127), (_WRITE, "a")], 599, "t" * 127, b"a"),
        "too long type": ([(_BEGIN, -5, "t" * 128), (_WRITE, "a"), (_WRITE, "b")], 200, json, b"ab"),
        "type that is not UTF-8": ([(_BEGIN, 200, b"\xff"), _END, _END, (_WRITE, "late")], 200, json, b""),
        "type with a line break": ([(_BEGIN, 200, "a/b\r\nX-Forged: 1"), (_WRITE, "a")], 200, json, b"a"),
        "type out of bounds": ([_END, (_BEGIN, 200, MEMORY - 1, 2), (_WRITE, "a")], 200, json, b"a"),
        "status without a body": ([(_BEGIN, 204, "a/b"), (_WRITE, "dropped")], 204, "a/b", b""),
    }
    for step, (calls, *expected) in cases.items():
        response = await pod.send(*calls)
        s.expect(step, [response.code, response.headers.get("Content-Type"), response.data], expected)
    for status in (199, 600):
        s.observe_response(f"status {status}", 502, await pod.send((_BEGIN, status, "")))

    writes = (_WRITE, "early"), (_BEGIN, 200, ""), (_WRITE, MEMORY - 1, 2), (_WRITE, ""), (_WRITE, "abc")
    await pod.send(("sched_yield",), *writes, ("k32_resp_asset", "a", 0), _END, (_WRITE, "late"))
    s.expect(
        "results of writes",
        (await pod.last_results(8))[1:],
        [0, Errors.FAULT, 0, 3, Errors.INVAL, 0, Errors.INVAL],
    )
    await pod.expect("write before the response begins", ((_WRITE, "early"), Errors.INVAL))
    # More than any node buffers, so the pod has to wait for its client.
    pieces = 4 + min(s.side.schedulable[0].limits.pod_response_ahead_bytes // 4096, 50)
    streamed = await pod.send((_BEGIN, 200, ""), *[(_WRITE, 4096, 4096)] * pieces)
    s.expect("streamed body", streamed.data == bytes(4096 * pieces))

    response = await pod.send(
        *((_HEADER, "X-A", "withdrawn"), (_HEADER, "X-B", "1"), (_HEADER, "x-a", ""), (_HEADER, "X-B", "2")),
        *(
            (_HEADER, name, "x")
            for name in ("X-Bad:name", "X-Bad\r\nX-Forged", "", "X-" + "n" * 63, b"X-\xff")
        ),
        *((_HEADER, "X-Bad", value) for value in ("x\r\nX-Forged: 1", "v" * 257, b"\xff", "a\x01b")),
        *((_HEADER, MEMORY - 1, 2, "x"), (_HEADER, "X-Bad", MEMORY - 1, 2)),
        (_HEADER, "X-" + "n" * 62, "v" * 256),
        (_BEGIN, 201, "text/plain"),
        *((_HEADER, "X-B", ""), (_WRITE, ""), (_HEADER, "X-Late", "in time")),
        *((_WRITE, "body"), (_HEADER, "X-Too-Late", "x")),
    )
    s.expect(
        "headers",
        sorted((name.lower(), value) for name, value in response.headers.items() if name[:2].lower() == "x-"),
        [("x-b", "1, 2"), ("x-late", "in time"), ("x-" + "n" * 62, "v" * 256)],
    )
    forged = (NAMES.header_frozen, NAMES.header_not_delivered, "Content-Length", "Transfer-Encoding")
    response = await pod.send(*((_HEADER, name, "9") for name in forged), (_BEGIN, 200, ""), (_WRITE, "ok"))
    s.expect(
        "forged headers", (response.data, [n for n in forged if response.headers.get(n) == "9"]), (b"ok", [])
    )
    many = [(_HEADER, f"X-{number}", "x") for number in range(10)]
    response = await pod.send(*many, (_BEGIN, 200, ""))
    s.expect("early headers", [f"X-{n}" in response.headers for n in range(10)], [True] * 8 + [False] * 2)


@scenario(on_node=True, pods=1)
async def requests(s: Session) -> None:
    """Through the API server, a pod sees neither a client's credentials nor its cookies."""
    pod, path = await agent.start(s, "agent"), s.path("Pod", "agent", "proxy/a?b")
    headers = {"x-request-id": "7", "Cookie": "a=1", "Content-Type": "text/plain", "X-Other": "1"}
    head, _, body = (await s.send("PUT", path, b"body", headers)).data.partition(b"\n\n")
    s.expect(
        "request",
        [line for line in (*head.split(b"\n"), body) if not line.startswith(b"X-Forwarded-For")],
        [b"PUT /a?b", b"Content-Type: text/plain", b"X-Request-Id: 7", b"body"],
    )
    s.expect("body of a response to HEAD", (await s.send("HEAD", path)).data, b"")
    await s.compare("no buffer", 502, "POST", path, bytes(MEMORY), OCTETS)
    await s.compare("too large for the ABI", 413, "POST", path, bytes(16384), OCTETS)
    s.observe_response("no response", 500, await pod.send((_WRITE, "early")))
    s.expect(
        "log",
        (await containers.log(s, "agent"))[1:],
        [
            "[kube32] no response to POST /a?b: k32_alloc returned no buffer for the request",
            "[kube32] no response to POST /: k32_handle returned without k32_resp_begin",
        ],
    )


@scenario()
async def module_checks(s: Session) -> None:
    """The control plane refuses a module whose imports or exports do not fit the ABI."""
    await s.create("Module", s.namespace)
    path, memory = s.path("Module", s.namespace, "data"), "(memory 1)"
    pod = f'{memory} (func (export "k32_init"))'
    for code, step, source in (
        (422, "another module", f'(import "js\\01" "{"f" * 65}" (func)) {pod}'),
        (422, "parameters of an import", f'(import "env" "k32_log" (func (param i64 f32))) {pod}'),
        (422, "result of an import", f'(import "env" "k32_time_ms" (func (result i32))) {pod}'),
        (
            422,
            "parameters of WASI",
            f'(import "wasi_snapshot_preview1" "fd_close" (func (result i32))) {pod}',
        ),
        (422, "result of WASI", f'(import "wasi_snapshot_preview1" "fd_close" (func (param i32))) {pod}'),
        (422, "export that is no function", '(memory (export "k32_handle") 1)'),
        (422, "parameters of an export", f'{memory} (func (export "k32_tick"))'),
        (422, "result of an export", f'{memory} (func (export "k32_init") (result i64) (i64.const 0))'),
        (422, "only k32_restored", f'{memory} (func (export "k32_restored"))'),
        (
            200,
            "unknown imports",
            f'(import "env" "a" (func)) (import "wasi_snapshot_preview1" "b" (func)) {pod}',
        ),
        (200, "main with arguments", f'{memory} (func (export "main") (param i32 i32))'),
    ):
        await s.compare(step, code, "PUT", path, bytes(wasmtime.wat2wasm(f"(module {source})")), OCTETS)


def _logging(exports: dict[str, str]) -> str:
    """A module whose exports log their names. The values are their types and results."""
    names = " ".join(exports)
    functions = "".join(
        f'(func (export "{name}") {rest} (call 0 (i32.const {names.index(name)}) (i32.const {len(name)})))'
        for name, rest in exports.items()
    )
    log = '(import "env" "k32_log" (func (param i32 i32)))'
    return f'(module {log} (memory 1) (data (i32.const 0) "{names}") {functions})'


@scenario(on_node=True, pods=1)
async def entry_points(s: Session) -> None:
    """Constructors run once, before k32_init. The result of `main` is the exit code, and that of `_start` is not."""
    seven = "(result i32) (i32.const 7)"
    for name, exports, code, reason, called in (
        ("start", {"__wasm_call_ctors": "", "_start": seven}, 0, "Completed", "_start"),
        (
            "main",
            {"__wasm_call_ctors": "", "_initialize": "", "k32_init": "", "main": f"(param i32 i32) {seven}"},
            7,
            "Error",
            "_initialize k32_init main",
        ),
        (
            "refuses",
            {"_initialize": "(param i32)", "__wasm_call_ctors": "", "k32_init": seven, "app_main": ""},
            128,
            "StartError",
            "__wasm_call_ctors k32_init",
        ),
    ):
        await pods.create_pod(s, name, **pods.inline(_logging(exports)), restartPolicy="Never")
        await containers.terminated(s, name, code, reason)
        log = await containers.log(s, name)
        s.observe(f"log of {name}", log)
        s.expect(f"calls of {name}", [line for line in log if line in exports], called.split())
        await s.delete("Pod", name)
