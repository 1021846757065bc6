"""Runs the real runtime under wasmtime, with a fake clock and host functions that a test can replace."""

import ast
import json
import struct
import textwrap
import warnings
from functools import cache

from tests.unit.python.http_rig import OpenCalls
from tests.unit.python.http_rig import http_server as http_server

from kube32.python import compiling, runtime
from kube32.python.packing import archive, optional, private_modules
from kube32.python.packing import library as packing_library
from kube32.python.source.references import References, references_of

AGAIN, NOENT = -11, -2


class Exit(Exception):
    pass


@cache
def _loaded():
    return compiling.load(runtime.runtime().data, runtime.cache_dir() / "compiled")


def packed(sources, flags=0, is_indented=True):
    sources = {"main.py": sources} if isinstance(sources, str) else sources
    sources = {name: textwrap.dedent(text) if is_indented else text for name, text in sources.items()}
    compiled = {name: _compiled(name, text) for name, text in sources.items()}
    references = {name: _references(name, text) for name, text in sources.items()}
    library = packing_library.modules_for(references)
    library |= optional.for_sockets(library, references.values())
    return archive.program(compiled | private_modules.packed(library), flags).encode()


@cache
def _compiled(name, text):
    return runtime.compiler().compile(name, text)


def _references(name, text):
    try:
        with warnings.catch_warnings(action="ignore"):
            return references_of(ast.parse(text), name)
    except SyntaxError:  # a few of MicroPython's tests
        return References()


class Pod(OpenCalls):
    """Each method whose name is that of a host function implements it. `clock_step_ms` passes at each reading."""

    def __init__(
        self,
        sources,
        memory=65536,
        env=None,
        flags=0,
        clock_step_ms=0,
        is_indented=True,
        code=b"",
        answer=None,
        **functions,
    ):
        self.memory, self.env, self.clock_step_ms = memory, env or {}, clock_step_ms
        self.files = {"/python/code": code or packed(sources, flags, is_indented), "/python/repl": b""}
        self.log, self.published, self.open = [], [], {}
        self.now_ms, self.exit_code, self.state = 0, None, None
        self.answer = answer or self.answer
        own = {name: getattr(self, name) for name in dir(self) if name.startswith(("k32_", "esp32_"))}
        bound = {
            name: lambda *arguments, f=function: f(self, *arguments) for name, function in functions.items()
        }
        self.instance = compiling.Instance(_loaded(), own | bound)
        self.read, self.write = self.instance.read, self.instance.write
        self.call("k32_init")

    def call(self, export, *arguments):
        assert self.exit_code is None, self.log
        try:
            return self.instance.call(export, *arguments)
        except Exit:
            return 0

    def run(self, ms):
        """Ticks as a node does."""
        end = self.now_ms + ms
        while self.now_ms <= end and self.exit_code is None:
            step = 10 if self.call("k32_tick", 0) else 100
            if self.now_ms >= end:
                break
            self.now_ms += min(step, end - self.now_ms)
        return self

    def _send(self, data):
        address = self.call("k32_alloc", len(data) + 1)
        assert address
        self.write(address, data + b"\0")
        return address

    def request(self, line, body=b"", *headers):
        """Returns the status and the body. The content type and the headers are attributes."""
        self.status, self.body, self.headers = None, b"", {}
        data = "\n".join([line, *headers, "", ""]).encode(errors="surrogateescape") + body
        self.call("k32_handle", self._send(data), len(data))
        return self.status, self.body.decode()

    def json(self, line, body=None):
        return json.loads(self.request(line, b"" if body is None else json.dumps(body).encode())[1])

    def event(self, topic, payload):
        address = self._send(topic.encode() + payload)
        self.call("k32_event", address, len(topic), address + len(topic), len(payload))

    def text(self, address, length):
        return self.read(address, length).decode(errors="replace")

    def k32_log(self, address, length):
        self.log.append(self.text(address, length))

    def k32_time_ms(self):
        self.now_ms += self.clock_step_ms
        return self.now_ms

    def esp32_get_time_us(self):
        return int(self.now_ms * 1000)

    def k32_unix_time_ms(self):
        return 1_800_000_000_000 + self.now_ms

    def esp32_delay_ms(self, ms):
        self.now_ms += ms

    def k32_random(self):
        return 4

    def k32_exit(self, code):
        self.exit_code = code
        raise Exit

    def k32_mem_stats(self, used, limit):
        self.write(used, struct.pack("<I", 65536))
        self.write(limit, struct.pack("<I", self.memory))
        return 0

    def k32_env_get(self, key, length, out, capacity):
        if (value := self.env.get(self.text(key, length))) is None:
            return -1
        self.write(out, value.encode()[:capacity])
        return len(value.encode())

    def k32_publish(self, topic, topic_length, data, length):
        self.published.append((self.text(topic, topic_length), self.text(data, length)))
        return length

    def k32_state_save(self, data, length):
        self.state = self.read(data, length)
        return 0

    def k32_state_load(self, out, capacity):
        self.write(out, (self.state or b"")[:capacity])
        return NOENT if self.state is None else len(self.state)

    def k32_resp_begin(self, status, kind, length):
        if self.status is None:
            self.status, self.content_type = status, self.text(kind, length)

    def k32_resp_header(self, name, name_length, value, length):
        self.headers[self.text(name, name_length)] = self.text(value, length)

    def k32_resp_write(self, data, length):
        self.body += self.read(data, length)
        return length

    def k32_resp_end(self):
        pass

    def k32_fs_open(self, path, length, flags):
        if (content := self.files.get(self.text(path, length))) is None:
            return NOENT
        if (descriptor := min({0, 1, 2, 3, 4} - self.open.keys())) == 4:
            return -24
        self.open[descriptor] = [content, 0]
        return descriptor

    def k32_fs_stat(self, path, length, size):
        if (content := self.files.get(self.text(path, length))) is None:
            return NOENT
        self.write(size, struct.pack("<I", len(content)))
        return 0x8000

    def k32_fs_seek(self, descriptor, offset, origin):
        content, at = self.open[descriptor]
        offset += (0, at, len(content))[origin]
        self.open[descriptor][1] = offset
        return offset

    def k32_fs_read(self, descriptor, out, length):
        content, at = self.open[descriptor]
        self.write(out, data := content[at : at + length])
        self.open[descriptor][1] += len(data)
        return len(data)

    def k32_fs_close(self, descriptor):
        return 0 if self.open.pop(descriptor, None) else -9
