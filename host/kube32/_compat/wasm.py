"""Adapters for the first release's `kube32.wasm`, built on the legacy pod ABI."""

from collections.abc import Callable, Iterable
from typing import Any

from kube32.contract import Limits
from kube32.formats.call_rules import CallRules
from kube32.formats.k32s import Channel, HeldEvent
from kube32.wasm import ChannelHub, ChannelTable, HostServices, HttpCall, Instance, LoadedModule
from kube32.wasm.abi import LegacyAbi, callbacks
from kube32.wasm.abi.legacy.channels import BroadcastChannels
from kube32.wasm.abi.legacy.common import EBADF
from kube32.wasm.native import HostCallback


def callback(
    function: callbacks.HostFunction, params: int, gives: bool, on_fault: Callable[[BaseException], int]
) -> HostCallback:
    return callbacks.callback(function, params, gives, on_fault)


def init_http_call(
    self: HttpCall, method: str, path: str, query: str = "", *args: Any, **kwargs: Any
) -> None:
    HttpCall.__init__(self, method, _target(path, query), *args, **kwargs)


def _target(path: str, query: str) -> str:
    return f"{path}?{query}" if query else path


def _set_path(request: HttpCall, path: str) -> None:
    request.target = _target(path, request.target.partition("?")[2])


def _set_query(request: HttpCall, query: str) -> None:
    request.target = _target(request.target.partition("?")[0], query)


path = property(lambda request: request.target.partition("?")[0], _set_path)
query = property(lambda request: request.target.partition("?")[2], _set_query)


def init_instance(
    self: Instance, module: LoadedModule, limits: Limits, memory_limit: int | None, services: HostServices
) -> None:
    rules = CallRules(limits.pod_call_timeout_ms)
    Instance.__init__(self, module, limits, memory_limit, services, restored=False, rules=rules)


def _legacy_abi(instance: Instance) -> LegacyAbi:
    if not isinstance(instance._abi, LegacyAbi):
        raise TypeError(
            "this module is not built for the legacy pod ABI; use Instance.handle or Instance.event"
        )
    return instance._abi


def call(
    self: Instance,
    export: str,
    *,
    timeout_ms: int | None,
    request: HttpCall | None = None,
    event: HeldEvent | None = None,
) -> int | None:
    if request is None and event is None:
        return self.call(export, timeout_ms=timeout_ms)
    state = _legacy_abi(self)._state
    state.request, state.event = request, event
    try:
        return self.call(export, timeout_ms=timeout_ms)
    finally:
        state.request = state.event = None


instance_id = property(lambda instance: _legacy_abi(instance).functions["k32_instance_id"]())


class _PodChannels(BroadcastChannels):
    """The legacy channels of one pod, whose methods act like its host functions."""

    pod_key: str

    def open(self, name: str) -> int:
        return next((handle for handle, known in self._open.items() if known == name), 0) or super().open(
            name
        )

    def send(self, handle: int, message: bytes) -> int:
        return self._broadcast(handle, memoryview(message))

    def reopen(self, channels: Iterable[Channel]) -> None:
        for handle in list(self._open):
            self.close(handle)
        with self._hub.lock:
            for channel in channels:
                self._add(channel.handle, channel.name)

    def detach(self) -> None:
        super().detach()
        if _attached(self._hub).get((self.namespace, self.pod_key)) is self:
            del _attached(self._hub)[self.namespace, self.pod_key]


def _attached(hub: ChannelHub) -> dict[tuple[str, str], ChannelTable]:
    tables: dict[tuple[str, str], ChannelTable] = vars(hub).setdefault("_attached", {})
    return tables


def init_table(
    self: ChannelTable, hub: ChannelHub, lock: object, limits: Limits, namespace: str, pod_key: str
) -> None:
    """The hub's own lock and limits apply."""
    if not isinstance(self, _PodChannels):
        self.__class__ = _PodChannels
    assert isinstance(self, _PodChannels)
    BroadcastChannels.__init__(self, ChannelTable(hub, namespace))
    self.namespace, self.pod_key = namespace, pod_key


def attach(self: ChannelHub, namespace: str, pod_key: str) -> ChannelTable:
    """Detaches the table that has the same key."""
    if earlier := _attached(self).get((namespace, pod_key)):
        earlier.detach()
    table = _attached(self)[namespace, pod_key] = _PodChannels.__new__(_PodChannels)
    init_table(table, self, self.lock, self.limits, namespace, pod_key)
    return table


def detach(self: ChannelHub, table: ChannelTable) -> None:
    table.detach()


def others(self: ChannelHub, table: ChannelTable) -> Iterable[ChannelTable]:
    return [
        each for each in _attached(self).values() if each.namespace == table.namespace and each is not table
    ]


def _broadcasting(table: ChannelTable) -> BroadcastChannels:
    if not isinstance(table, BroadcastChannels):
        raise TypeError("this table does not hold legacy channels; use ChannelTable.receive")
    return table


def peek(self: ChannelTable, handle: int) -> bytes | int:
    with self._hub.lock:
        if (name := self._open.get(handle)) is None:
            return EBADF
        queue = _broadcasting(self)._queues[name]
        return queue[0] if queue else b""


def drop(self: ChannelTable, handle: int) -> None:
    table = _broadcasting(self)
    with table._hub.lock:
        table._queued_bytes -= len(table._queues[table._open[handle]].popleft())
