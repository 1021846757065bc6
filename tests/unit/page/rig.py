"""Runs a page's module on a fake clock, with fake Devices."""

import json
import random
import struct
from functools import cache

import wasmtime
from tests.support.page_requests import mac, signed

from kube32.page import module, objects
from kube32.page.format import CONTENT_TYPE, MAX_SERIES, SAMPLE_MS
from kube32.page.history import History

ENGINE = wasmtime.Engine()
PASSWORD, UID = "correct hörse", "9f1c2d3e-uid"
NOT_FOUND, TOO_BIG, AGAIN, TIMEOUT = -2, -7, -11, -110
AIR = {"device": "air", "reading": "temperature_c", "unit": "C"}
HEATER = {"device": "heater", "reading": "on", "unit": "bool"}


@cache
def compiled(wasm):
    return wasmtime.Module(ENGINE, wasm)


def report(**readings):
    return {"ok": True, "readings": readings}


class Rig:
    """`responses` has a report or an error for each URL."""

    def __init__(
        self, *, is_public=False, series=(AIR, HEATER), password=PASSWORD, saved=None, seed=1, wasm=None
    ):
        devices = [{"name": "air"}, {"name": "heater", "outputs": ["fan", "pump"], "units": ["on", "fan"]}]
        content = module.Content(
            "shed",
            is_public,
            devices,
            {"id": "1"},
            "shed-rules",
            list(series),
            privacy=module.Privacy(rules_id=1),
        )
        self.limit = objects.memory_bytes(MAX_SERIES if wasm else len(series))
        self.env = {"POD_UID": UID, "PAGE_PASSWORD": password}
        self.now, self.epoch, self.saved, self.can_save = 1, 1_800_000_000_000, saved, True
        self.serials = {}
        self.calls, self.log, self.random = [], [], random.Random(seed)
        self.responses = {
            "http://air/": report(temperature_c=21.5),
            "http://heater/": report(on=False),
            "http://shed-rules/why": {"id": 1},
        }
        self.store, built = wasmtime.Store(ENGINE), compiled(wasm or module.build(content))
        imports = [wasmtime.Func(self.store, i.type, getattr(self, f"_{i.name}")) for i in built.imports]
        self.exports = wasmtime.Instance(self.store, built, imports).exports(self.store)
        self.memory = memoryview(self.exports["memory"].get_buffer_ptr(self.store)).cast("B")
        self.has_started = self.call("k32_init") == 0

    def call(self, name, *arguments):
        return self.exports[name](self.store, *arguments)

    def request(self, block):
        self.status, self.headers, self.body = 0, {}, b""
        at = self.call("k32_alloc", len(block) + 1)
        assert at
        self._write(at, block)
        self.call("k32_handle", at, len(block))
        assert self.memory[self.limit :] == bytes(len(self.memory) - self.limit)
        return self.status

    def send(self, query, body=b"", content_type=CONTENT_TYPE, headers=""):
        return self.request(f"POST /?{query}\nContent-Type: {content_type}\n{headers}\n".encode() + body)

    def sign(self, operation, key, rest=b""):
        """The query and the body of a request with a new nonce."""
        assert self.send("nonce") == 200
        return signed(key, operation, self.body, rest)

    def post(self, operation, credential="", rest=b"", content_type=CONTENT_TYPE):
        """It signs the request, unless the credential is the pod's UID or is missing."""
        if credential == UID or not (credential or operation == "login"):
            return self.send(operation, f"{credential}\n".encode() + rest, content_type)
        return self.send(*self.sign(operation, credential, rest), content_type)

    def log_in(self):
        assert self.post("login", self.env["PAGE_PASSWORD"]) == 200
        return mac(self.env["PAGE_PASSWORD"], self.body)

    def run(self, minutes, tick_ms=SAMPLE_MS):
        for _ in range(round(minutes * 60_000 / tick_ms)):
            self.call("k32_tick", 0)
            self.now += tick_ms

    def history(self):
        assert self.post("history", UID) == 200
        return History.parse(self.body)

    def values(self, series=0):
        return self.history().item()["values"][series]

    def _read(self, at, length):
        return bytes(self.memory[at : at + length])

    def _write(self, at, data, capacity=None):
        self.memory[at : at + len(data[:capacity])] = data[:capacity]
        return len(data)

    def _k32_time_ms(self):
        return self.now

    def _k32_unix_time_ms(self):
        return self.epoch and self.epoch + self.now

    def _k32_pod_serial(self, *name):
        return self.serials.get(self._read(*name).decode(), 0)

    def _k32_random(self):
        return self.random.getrandbits(31)

    def _k32_log(self, *text):
        self.log.append(self._read(*text).decode())

    def _k32_env_get(self, key, length, out, capacity):
        value = self.env.get(self._read(key, length).decode())
        return -1 if value is None else self._write(out, value.encode(), capacity)

    def _k32_state_load(self, out, capacity):
        return NOT_FOUND if self.saved is None else self._write(out, self.saved, capacity)

    def _k32_state_save(self, *data):
        if self.can_save:
            self.saved = self._read(*data)
        return 0 if self.can_save else AGAIN

    def _k32_resp_begin(self, status, *content_type):
        self.status, self.headers["Content-Type"] = status, self._read(*content_type).decode()

    def _k32_resp_header(self, *spans):
        self.headers[self._read(*spans[:2]).decode()] = self._read(*spans[2:]).decode()

    def _k32_resp_write(self, at, length):
        self.body += self._read(at, length)
        return length

    def _k32_http_call(self, *arguments):
        url, body = self._read(*arguments[2:4]).decode(), self._read(*arguments[6:8])
        out, capacity, length_at, timeout_ms = arguments[8:]
        self.calls.append((url, body))
        response = self.responses.get(url, NOT_FOUND)
        if isinstance(response, int):
            self.now += timeout_ms * (response == TIMEOUT)
            return response
        length = self._write(out, json.dumps(response).encode() + b"\n", capacity)
        self._write(length_at, struct.pack("<I", min(length, capacity)))
        return 200 if length <= capacity else TOO_BIG
