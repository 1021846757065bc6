"""Polls the drivers of Devices while a page is open, and keeps a short history for its plots."""

import asyncio
import time
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.devices import RemoteDevice
from kube32.model.cards import card_of
from kube32.model.devices import problem_of
from kube32.model.entities import state_of
from kube32.model.objects import Obj
from kube32.model.outputs import MAIN
from kube32.page.format import OUTPUTS_PER_STATE
from kube32.ui.facts import Item
from kube32.ui.feed import Feed

_INTERVAL_S = 2.0
_HISTORY_MS = 300_000
_CONTROL_KEYS = ("blocked_by", "held_by", "set_by", "manual_at", "off_at", "level_pct", "uptime_ms")


@dataclass(slots=True)
class _Known:
    """`version` identifies the Device's spec. `history` has pairs of Unix milliseconds and readings.

    `reports` has who decides each output, as ui/page/rows.js reads it. The main one is "on".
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
        """Polls until cancelled: all nodes at once, but one driver at a time on each."""
        while True:
            devices = {_id_of(device): device for device in self._feed.all("device")}
            for name in self._known.keys() - devices.keys():
                del self._known[name]
                self._feed.put("reading", name, None)
            nodes: dict[str, list[Item]] = {}
            for device in devices.values() if self._feed.has_readers else ():
                nodes.setdefault(device["node"], []).append(device)
            await asyncio.gather(*map(self._poll, nodes.values()))
            await asyncio.sleep(_INTERVAL_S if nodes else _INTERVAL_S / 10)

    async def act(self, namespace: str, name: str, action: Obj) -> Obj:
        """Sends an action and shows its result at once. Returns who holds the output. Raises ApiError or OSError."""
        device = next(
            (d for d in self._feed.all("device") if (d["namespace"], d["name"]) == (namespace, name)), None
        )
        if device is None:
            raise ApiError(HTTPStatus.NOT_FOUND, "NotFound", f'device "{name}" not found')
        known = self._known_of(device)
        async with known.turn:
            report = await self._remote(device).act(action)
            if not report["ok"] and not report.get("done"):
                raise ApiError(HTTPStatus.BAD_GATEWAY, "BadGateway", problem_of(report))
            known.reports[MAIN] = _control_in(report)
            with suppress(ApiError, OSError):
                await self._read_outputs(device, known, state_of(report), [*action])
            self._show(device, known, state_of(report), "" if report["ok"] else problem_of(report))
        return {"heldBy": report.get("held_by")}

    async def _poll(self, devices: list[Item]) -> None:
        for device in devices:
            known = self._known_of(device)
            async with known.turn:
                readings, problem = (
                    await self._read(device, known) if device["phase"] == "Running" else ({}, "")
                )
                self._show(device, known, readings, problem)

    async def _read(self, device: Item, known: _Known) -> tuple[Obj, str]:
        remote = self._remote(device)
        try:
            known.description = known.description or await remote.description()
            report = await remote.report()
            known.reports[MAIN] = _control_in(report)
            await self._read_outputs(device, known, state_of(report), [])
        except ApiError as error:
            is_denied = error.code == HTTPStatus.FORBIDDEN
            denied = "Reading a Device requires RBAC permission for devices/readings or pods/proxy."
            return {}, denied if is_denied else error.message or str(error)
        except OSError:
            return {}, "The cluster or the Device's driver is not responding."
        return state_of(report), "" if report["ok"] else problem_of(report)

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
        now = int(time.time() * 1000)
        known.history = [
            *(sample for sample in known.history if sample[0] > now - _HISTORY_MS),
            (now, readings),
        ]
        description = known.description or {"readings": {}, "actions": {}}
        item = card_of(description, device["raw"])
        item |= {"problem": problem, "history": known.history, "reports": dict(known.reports)}
        self._feed.put("reading", _id_of(device), item)


def _control_in(report: Obj) -> Obj:
    return {key: report[key] for key in _CONTROL_KEYS if key in report} | {"readAt": int(time.time() * 1000)}


def _id_of(device: Item) -> str:
    return f"{device['namespace']}/{device['name']}"
