"""The legacy ABI of one instance: all its host functions, and how the node calls its exports."""

import os
import secrets
from collections.abc import Callable
from typing import Any

from kube32.contract import Limits
from kube32.formats.k32s import HeldEvent
from kube32.formats.legacy import TOPIC_BYTES, payload_limit
from kube32.formats.wasm_module import ModuleInfo
from kube32.wasm.abi.callbacks import HostFunction
from kube32.wasm.abi.legacy.channels import BroadcastChannels
from kube32.wasm.abi.legacy.common import EINVAL, ENOMEM, CallState, Functions, bind, copy_out, text_of
from kube32.wasm.abi.legacy.files import file_functions
from kube32.wasm.abi.legacy.http import http_functions
from kube32.wasm.abi.pod import PodAbi
from kube32.wasm.abi.state import Interrupted, signed
from kube32.wasm.host import Call, HostServices, HttpCall, PodExit
from kube32.wasm.memory import PodMemory

_CHUNK_BYTES = 65536

Sleep = Callable[[float], bool]


class LegacyAbi(PodAbi):
    """Exports have the same names as in PodAbi, but no arguments, and only the result of `main` counts."""

    def __init__(
        self, info: ModuleInfo, services: HostServices, memory: PodMemory, limits: Limits, **options: Any
    ) -> None:
        super().__init__(info, services, memory, limits, **options)
        self._state = CallState()
        sleep = options["sleep"] if info.entry_point else None
        self.functions = host_functions(
            services, self._state, memory, limits, instance_id=secrets.randbits(63), sleep=sleep
        )
        if info.entry_point:
            self.functions["k32_exit"] = _exit

    def begin(self) -> None:
        if self.names["begin"] in self._exports:
            self._invoke("begin")

    def handle(self, request: HttpCall) -> None:
        self._state.request = request
        self._invoke("request")

    def event(self, event: HeldEvent) -> None:
        self._state.event = event
        self._invoke("event")

    def tick(self) -> None:
        self._invoke("tick")

    def run(self) -> int:
        code = super().run()
        return code if self.names["run"] == "main" else 0

    def _invoke(self, call: Call) -> None:
        try:
            self._call(self.names[call], timeout_ms=self._timeout_ms)
        finally:
            self._state.request = self._state.event = None


def _exit(code: int) -> None:
    raise PodExit(signed(code))


def host_functions(
    services: HostServices,
    state: CallState,
    memory: PodMemory,
    limits: Limits,
    *,
    instance_id: int,
    sleep: Sleep | None,
) -> dict[str, HostFunction]:
    """Returns the legacy host functions by name, and switches `services` to legacy channels.

    `sleep` takes seconds and returns whether the pod was interrupted. It is None for request pods, for which
    k32_sleep_ms and k32_exit do nothing.
    """

    def log(line: memoryview) -> None:
        text = str(line[: limits.pod_log_line_bytes], "utf-8", "replace")
        services.log(text.removesuffix("\n").removesuffix("\r"))

    def publish(topic: memoryview, payload: memoryview) -> int:
        name = text_of(topic, TOPIC_BYTES)
        if not name or len(payload) > payload_limit(limits.pod_payload_bytes):
            return EINVAL
        receivers = services.publish(name, bytes(payload))
        return receivers if receivers >= 0 or receivers == EINVAL else ENOMEM

    def sleep_ms(ms: int) -> None:
        if sleep and sleep(max(0, min(signed(ms), limits.pod_sleep_max_ms)) / 1000):
            raise Interrupted

    def exit_(code: int) -> None:
        if sleep:
            state.exit_code = signed(code)
            raise Interrupted

    table = services.channels
    services.channels = channels = table if isinstance(table, BroadcastChannels) else BroadcastChannels(table)
    functions: Functions = {
        "k32_log": ("b", log),
        "k32_time_ms": ("", services.clock.now_ms),
        "k32_unix_ms": ("", services.unix_ms),
        "k32_random": ("b", _fill_random),
        "k32_instance_id": ("", lambda: instance_id),
        "k32_env": ("bb", lambda name, out: copy_out(services.env.get(text_of(name, _CHUNK_BYTES)), out)),
        "k32_event_topic": ("b", lambda out: copy_out(state.event.topic if state.event else None, out)),
        "k32_event_payload": ("b", lambda out: copy_out(state.event.payload if state.event else None, out)),
        "k32_publish": ("bb", publish),
        "k32_sleep_ms": ("i", sleep_ms),
        "k32_exit": ("i", exit_),
        **http_functions(state, limits),
        **channels.functions(),
        **file_functions(services.files),
    }
    return {name: bind(memory, *declared) for name, declared in functions.items()}


def _fill_random(out: memoryview) -> None:
    for start in range(0, len(out), _CHUNK_BYTES):
        chunk = out[start : start + _CHUNK_BYTES]
        chunk[:] = os.urandom(len(chunk))
