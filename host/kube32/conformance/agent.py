"""The agent: a pod that calls host functions on request, and echoes other requests."""

import struct
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any, NamedTuple

import wasmtime

from kube32.conformance import pods
from kube32.conformance.errors import Unmet
from kube32.conformance.session import DATA, OCTETS, Response, Session
from kube32.contract import ABI, NAMES
from kube32.model.objects import Obj

MEMORY = 8192
"""The default size of its memory, so also the first invalid address."""
STATUS, DELAY_MS, TICKS, TICK_RESULT = 0, 4, 8, 12
"""Addresses of its variables: see data/agent.wat.in."""
_RESULTS, _SCRIPT, _MOST_CALLS, _HEAD_BYTES = 512, 1024, 60, 512
_FILL = b"\xaa"
_BUILT_IN = {
    "store": "(i32.store (call $a (i32.const 0)) (call $a (i32.const 1))) (i64.const 0)",
    "load": "(i64.load32_s (call $a (i32.const 0)))",
    "divide": "(i64.extend_i32_s (i32.div_s (call $a (i32.const 0)) (call $a (i32.const 1))))",
    "spin": "(loop $forever (br $forever)) (i64.const 0)",
    "trap": "unreachable",
}
_IMPORTS = {
    **{
        name: (ABI.module, function.signature)
        for name, function in ABI.functions.items()
        if function.group not in ("device", "kernel") or name in ("k32_led_set", "k32_argmax_f32")
    },
    **{name: (ABI.wasi.module, function.signature) for name, function in ABI.wasi.functions.items()},
}
_FUNCTIONS = [*_BUILT_IN, *_IMPORTS]


class Errors:
    """The errors of the pod ABI. They are deliberately not read from the contract."""

    PERM, NOENT, IO, TOOBIG, BADF, AGAIN, NOMEM, FAULT = -1, -2, -5, -7, -9, -11, -12, -14
    EXIST, NODEV, ISDIR, INVAL, MFILE, NOSPC, NAMETOOLONG, LOOP = -17, -19, -21, -22, -24, -28, -36, -40
    BUSY, XDEV, NOTDIR, NOTEMPTY, CONNRESET = -16, -18, -20, -39, -104
    TLS, NOTSUP, TIMEOUT, CONNREFUSED, HOSTUNREACH, CERT = -71, -95, -110, -111, -113, -129


@dataclass(frozen=True, slots=True)
class Out:
    """An argument for the address of a buffer that the function writes, and for its size if `sized`."""

    size: int
    sized: bool = True


@dataclass(frozen=True, slots=True)
class Pointer:
    """An argument for only the address of these bytes."""

    data: bytes


@dataclass(frozen=True, slots=True)
class Iovecs:
    """An argument for the address and the length of a WASI list of buffers."""

    pieces: Sequence[bytes]


Call = tuple[Any, ...]
"""A function's name and its arguments. A str or bytes stands for an address and a length."""
Row = tuple[Any, ...]
"""A call, its expected result, and optionally the expected content of each of its `Out` buffers."""


class Returned(NamedTuple):
    """`buffers` lack the bytes at their end that the function did not write."""

    result: int
    buffers: list[bytes]


class Reply(NamedTuple):
    """What a k32_http_call gave, and k32_http_status after it."""

    result: int
    status: int
    body: bytes


@cache
def module() -> bytes:
    imports, bodies = "", dict(_BUILT_IN)
    for name, (origin, (params, results)) in _IMPORTS.items():
        types = f"(param {' '.join(params)}) (result {' '.join(results)})"
        imports += f'(import "{origin}" "{name}" (func ${name} {types}))\n'
        arguments = "".join(
            f"(call $a (i32.const {index})) {'i64.extend_i32_s' if kind == 'i64' else ''} "
            for index, kind in enumerate(params)
        )
        widen = {(): "(i64.const 0)", ("i32",): "i64.extend_i32_s", ("i64",): ""}[results]
        bodies[name] = f"{arguments} (call ${name}) {widen}"
    cases = "".join(
        f"(if (i32.eq (local.get 0) (i32.const {index})) (then {bodies[name]} return))\n"
        for index, name in enumerate(_FUNCTIONS)
    )
    source = (DATA / "agent.wat.in").read_text(encoding="utf-8")
    return bytes(wasmtime.wat2wasm(source.format(imports=imports, cases=cases)))


class Script:
    """The body of a request that makes the agent run calls."""

    def __init__(self, *calls: Call) -> None:
        self._data = self._code = b""
        self._buffers: list[list[slice]] = []
        for call in calls:
            self._add(*call)

    def _place(self, data: bytes) -> int:
        address = _SCRIPT + len(self._data)
        self._data += data
        return address

    def _add(self, name: str, *arguments: Any) -> None:
        words, buffers = [], []
        for argument in arguments:
            match argument:
                case Out(size, sized):
                    start = self._place(_FILL * (size + 1))  # the extra byte shows an overrun
                    buffers.append(slice(start - _RESULTS, start - _RESULTS + size + 1))
                    words += [start, size][: 1 + sized]
                case Pointer(data):
                    words.append(self._place(data))
                case Iovecs(pieces):
                    table = b"".join(struct.pack("<2I", self._place(piece), len(piece)) for piece in pieces)
                    words += [self._place(table), len(pieces)]
                case int():
                    words.append(argument & 0xFFFFFFFF)
                case _:
                    data = argument.encode() if isinstance(argument, str) else argument
                    words += [self._place(data), len(data)]
        if name in _IMPORTS and len(words) != len(_IMPORTS[name][1][0]):
            raise TypeError(f"{name} does not take {len(words)} arguments")
        self._code += struct.pack(f"<2H{len(words)}I", _FUNCTIONS.index(name), len(words), *words)
        self._buffers.append(buffers)

    def reporting(self) -> "Script":
        """Appends the calls that respond with the results and the buffers."""
        self._add("k32_resp_begin", 200, "application/octet-stream")
        self._add("k32_resp_write", _RESULTS, _SCRIPT - _RESULTS + len(self._data))
        return self

    def __bytes__(self) -> bytes:
        size = len(self._data) + len(self._code)
        return self._data + self._code + struct.pack("<2I4s", len(self._data), size, b"CALL")

    def returned(self, report: bytes) -> list[Returned]:
        """Decodes the response to a `reporting` script."""
        return [
            Returned(struct.unpack_from("<q", report, 8 * i)[0], [report[at].rstrip(_FILL) for at in buffers])
            for i, buffers in enumerate(self._buffers[:-2])
        ]


def http_call(
    url: str,
    method: str = "GET",
    headers: str = "",
    body: bytes = b"",
    *,
    capacity: int = 1024,
    timeout_ms: int = 60_000,
) -> Call:
    return "k32_http_call", method, url, headers, body, Out(capacity), Out(4, False), timeout_ms


@dataclass(frozen=True, slots=True)
class Agent:
    """The pod of this name in the session's namespace."""

    s: Session
    name: str

    async def send(self, *calls: Call) -> Response:
        """Runs calls that make their own response, or none."""
        return await self._post(Script(*calls))

    async def _post(self, script: Script) -> Response:
        return await self.s.send("POST", self.s.path("Pod", self.name, "proxy/"), bytes(script), OCTETS)

    async def get(self, target: str = "/") -> Response:
        return await self.s.send("GET", self.s.path("Pod", self.name, f"proxy{target}"))

    async def run(self, *calls: Call) -> list[Returned]:
        """Runs the calls in order, in as few requests as fit in its memory."""
        script = Script(*calls).reporting()
        if len(calls) > 1 and (
            len(calls) > _MOST_CALLS or len(bytes(script)) > MEMORY - _SCRIPT - _HEAD_BYTES
        ):
            return await self.run(*calls[: len(calls) // 2]) + await self.run(*calls[len(calls) // 2 :])
        response = await self._post(script)
        if response.code != 200:
            raise Unmet(f"pod {self.name} did not run {calls[0][0]}: {response}")
        return script.returned(response.data)

    async def result(self, *call: Any) -> int:
        return (await self.run(call))[0].result

    async def last_results(self, count: int) -> list[int]:
        """Those of the previous `send`, except for the first, which this request overwrites."""
        response = await self.send(("k32_resp_begin", 200, ""), ("k32_resp_write", _RESULTS + 8, 8 * count))
        return list(struct.unpack(f"<{count}q", response.data))

    async def expect(self, step: str, *rows: Row) -> None:
        """Runs the calls, and expects and observes the result of each."""
        found = await self.run(*(row[0] for row in rows))
        for number, ((call, *expected), (result, buffers)) in enumerate(zip(rows, found, strict=True), 1):
            seen = [result, *buffers][: len(expected)]
            self.s.expect(f"{step}, call {number}: {call!r:.160}", seen, expected)
        self.s.observe(
            step, [row[1] == one.result or one.result for row, one in zip(rows, found, strict=True)]
        )

    async def variable(self, name: str) -> str | None:
        """A variable of its environment."""
        ((length, (value,)),) = await self.run(("k32_env_get", name, Out(512)))
        return value[:length].decode() if length >= 0 else None

    async def file(self, path: str) -> bytes | int:
        """The start of a file, or the error. No other file may be open."""
        calls = ("k32_fs_open", path, 0), ("k32_fs_read", 0, Out(2048)), ("k32_fs_close", 0)
        opened, read, _ = await self.run(*calls)
        return read.buffers[0] if opened.result == 0 else opened.result

    async def ask(self, url: str, *arguments: Any, **options: Any) -> Reply:
        """Makes a k32_http_call. The arguments are those of `http_call`."""
        (result, (body, length)), status = await self.run(
            http_call(url, *arguments, **options), ("k32_http_status",)
        )
        self.s.expect(
            f"the length that the call to {url} reports",
            len(body) <= int.from_bytes(length, "little") <= options.get("capacity", 1024),
        )
        return Reply(result, status.result, body.ljust(int.from_bytes(length, "little"), _FILL))


async def options(
    s: Session, container: Obj | None = None, *, grants: Sequence[str] = (), memory: int = MEMORY, **spec: Any
) -> Obj:
    """The options of `pods.create_pod` for an agent. `grants` are capabilities."""
    main = {
        "image": await pods.uploaded(s, "agent", module()),
        "resources": {"limits": {"memory": str(memory)}},
        "securityContext": {"capabilities": {"add": list(grants)}},
    }
    return {"container": main | (container or {}), **spec}


async def create(
    s: Session, name: str, container: Obj | None = None, annotations: Obj | None = None, **spec: Any
) -> Agent:
    """Creates an agent, on the first node unless nodeName is given. `spec` is as for `options`."""
    await pods.create_pod(s, name, annotations, **await options(s, container, **spec))
    return Agent(s, name)


async def start(
    s: Session, name: str, container: Obj | None = None, annotations: Obj | None = None, **spec: Any
) -> Agent:
    """As `create`, and waits until it is Ready."""
    created = await create(s, name, container, annotations, **spec)
    await pods.ready(s, name)
    return created


def environment(**values: str) -> Obj:
    """A container with these variables."""
    return {"env": [{"name": name, "value": value} for name, value in values.items()]}


def topics(*names: str) -> Obj:
    """The annotations of a subscriber."""
    return {NAMES.ann_topics: ", ".join(names)}
