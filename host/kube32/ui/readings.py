"""Polls the drivers of Devices while a page is open, and keeps a short history for its plots."""

import asyncio
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.devices import RemoteDevice
from kube32.client.tasks import Tasks
from kube32.model.cards import card_of
from kube32.model.devices import problem_of
from kube32.model.entities import state_of
from kube32.model.objects import Obj
from kube32.model.outputs import MAIN
from kube32.page.format import OUTPUTS_PER_STATE
from kube32.ui.deadlines import RESULT_S, in_time, now_ms
from kube32.ui.facts import Item
from kube32.ui.feed import Feed

_INTERVAL_S = 2.0
_HISTORY_MS = 300_000
_OLD_MS = 15_000
_CONTROL_KEYS = ("reason", "by", "resumes", "off_at", "level_pct", "uptime_ms")


@dataclass(slots=True)
class _Known:
    """`version` identifies the Device's spec. `history` has pairs of Unix milliseconds and readings.

    `reports` has the decision about each output, as ui/page/rows.js reads it. The main one is "on".
    """

    version: str
    description: Obj | None = None
    history: list[tuple[int, Obj]] = field(default_factory=list)
    reports: dict[str, Obj] = field(default_factory=dict)
    # A poll that started before an action must not overwrite its result.
    turn: asyncio.Lock = field(default_factory=asyncio.Lock)


class Readings:
    """Keeps an item "reading" for each item "device"."""

    def __init__(self, client: ApiClient, feed: Feed) -> None:
        self._client = client
        self._feed = feed
        self._known: dict[str, _Known] = {}

    async def run(self) -> None:
        """Polls until cancelled: one driver at a time on each node. A node that hangs does not delay the others."""
        tasks, polls = Tasks(), dict[str, asyncio.Task[None]]()
        try:
            while True:
                devices = {_id_of(device): device for device in self._feed.all("device")}
                for name in self._known.keys() - devices.keys():
                    del self._known[name]
                    self._feed.put("reading", name, None)
                self._mark_old()
                polls = {node: poll for node, poll in polls.items() if not poll.done()}
                nodes = {device["node"] for device in devices.values() if self._feed.has_readers}
                for node in nodes - polls.keys():
                    polls[node] = tasks.spawn(self._poll, node)
                await asyncio.sleep(_INTERVAL_S / 10)
        finally:
            await tasks.close()

    async def act(self, namespace: str, name: str, action: Obj, clicked_ms: int) -> None:
        """Sends an action and shows its result at once. Raises ApiError or OSError."""
        device = self._feed.get("device", f"{namespace}/{name}")
        if device is None:
            raise ApiError(HTTPStatus.NOT_FOUND, "NotFound", f'device "{name}" not found')
        known = self._known_of(device)
        async with AsyncExitStack() as stack:
            async with in_time(clicked_ms):
                await stack.enter_async_context(known.turn)
                report = await self._remote(device).act(action)
            is_done = report["ok"] or report.get("done")
            # A refusal has no readings. The row must still show the state that has caused it.
            with suppress(ApiError, OSError):
                async with asyncio.timeout(RESULT_S):
                    shown = report if is_done else await self._remote(device).report()
                    await self._take(device, known, shown, [*action])
        if not is_done:
            raise ApiError(HTTPStatus.BAD_GATEWAY, "BadGateway", problem_of(report))

    def _mark_old(self) -> None:
        for name in self._known:
            item = self._feed.get("reading", name)
            if item and now_ms() - item["history"][-1][0] > _OLD_MS:
                self._feed.put("reading", name, item | {"isOld": True})

    async def _poll(self, node: str) -> None:
        for device in self._feed.all("device"):
            if device["node"] == node:
                known = self._known_of(device)
                async with known.turn:
                    await self._read(device, known)
        await asyncio.sleep(_INTERVAL_S)

    async def _read(self, device: Item, known: _Known) -> None:
        if device["phase"] != "Running":
            self._show(device, known, {}, "")
            return
        remote = self._remote(device)
        try:
            known.description = known.description or await remote.description()
            await self._take(device, known, await remote.report(), [])
        except ApiError as error:
            is_denied = error.code == HTTPStatus.FORBIDDEN
            denied = "Reading a Device requires RBAC permission for devices/readings or pods/proxy."
            self._show(device, known, {}, denied if is_denied else error.message or str(error))
        except OSError:
            self._show(device, known, {}, "The cluster or the Device's driver is not responding.")

    async def _take(self, device: Item, known: _Known, report: Obj, commanded: list[str]) -> None:
        known.reports[MAIN] = _control_in(report)
        await self._read_outputs(device, known, state_of(report), commanded)
        self._show(device, known, state_of(report), "" if report["ok"] else problem_of(report))

    async def _read_outputs(self, device: Item, known: _Known, readings: Obj, commanded: list[str]) -> None:
        """Reads a few named outputs: first those that have changed, and then those that have waited longest."""
        before = known.history[-1][1] if known.history else {}

        def rank(name: str) -> tuple[bool, int]:
            is_unchanged = name not in commanded and readings.get(name) == before.get(name)
            return is_unchanged, known.reports.get(name, {}).get("readAt", 0)

        for name in sorted((known.description or {}).get("outputs", ()), key=rank)[:OUTPUTS_PER_STATE]:
            known.reports[name] = _control_in(await self._remote(device)._output(name).report())

    def _known_of(self, device: Item) -> _Known:
        known = self._known.get(_id_of(device))
        if known is None or known.version != device["version"]:
            known = self._known[_id_of(device)] = _Known(device["version"])
        return known

    def _remote(self, device: Item) -> RemoteDevice:
        return RemoteDevice(
            self._client, {"metadata": {"namespace": device["namespace"], "name": device["name"]}}
        )

    def _show(self, device: Item, known: _Known, readings: Obj, problem: str) -> None:
        now = now_ms()
        known.history = [
            *(sample for sample in known.history if sample[0] > now - _HISTORY_MS),
            (now, readings),
        ]
        description = known.description or {"readings": {}, "actions": {}}
        item = card_of(description, device["raw"])
        item |= {"problem": problem, "history": known.history, "reports": dict(known.reports)}
        self._feed.put("reading", _id_of(device), item)


def _control_in(report: Obj) -> Obj:
    return {key: report[key] for key in _CONTROL_KEYS if key in report} | {"readAt": now_ms()}


def _id_of(device: Item) -> str:
    return f"{device['namespace']}/{device['name']}"
