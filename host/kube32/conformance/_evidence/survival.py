"""Notices a node that stops responding during a run, or that restarts although no scenario asked for it."""

import asyncio
from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace
from http import HTTPStatus
from typing import Any

from kube32.conformance.errors import CannotRun, Unmet
from kube32.conformance.session import Session, Settings
from kube32.conformance.side import Side
from kube32.model.objects import Obj, uid_of

_CRASHES = ("panic", "watchdog")
_CRASH_EVENT_S = 15  # a node writes the Event in the background, once it has joined again
_PROBES_PER_TIMEOUT = 4


class Witness:
    """Watches the control plane and the nodes that take pods. Restarts count for the nodes in `tested`."""

    def __init__(self, side: Side, settings: Settings, tested: Collection[str] = ()) -> None:
        self._session = Session(side, settings, "")
        self._side = side
        self._nodes = [node.name for node in side.nodes if node.is_schedulable or node is side.nodes[0]]
        self._tested = [name for name in self._nodes if name in tested]
        self._boots: dict[str, str] = {}
        self._known_crashes: set[tuple[str, int]] = set()

    async def begin(self) -> None:
        """Notes the current boot of each tested node. Raises CannotRun."""
        for name in self._tested:
            self._boots[name] = (await self._boot_of(name)).get("boot", "")
            await self._new_crashes(name)

    async def until_lost(self) -> CannotRun:
        """Returns once a node has not responded for the run's timeout.

        The first probe is late, so that a short scenario has no other request beside it.
        """
        loop, timeout_s = asyncio.get_running_loop(), self._session.settings.timeout_s
        alive_at = dict.fromkeys(self._nodes, loop.time())
        while True:
            await asyncio.sleep(timeout_s / _PROBES_PER_TIMEOUT)
            for name in self._nodes:
                try:
                    async with asyncio.timeout_at(
                        max(alive_at[name] + timeout_s, loop.time() + timeout_s / 2)
                    ):
                        await self._await_response(name)
                except TimeoutError:
                    return await self._lost(name)
                alive_at[name] = loop.time()

    async def restarts(self, planned: Collection[str]) -> list[str]:
        """Describes the restarts since the last call. Of a `planned` node, only a panic counts. Raises CannotRun."""
        found = []
        for name in self._tested:
            log = await self._boot_of(name)
            before, self._boots[name] = self._boots[name], log.get("boot", "")
            reason = log.get("reset", "")
            if before == self._boots[name] or (name in planned and reason != "panic"):
                continue
            found.append(
                f"node {name} restarted unexpectedly; its reset reason is {reason or 'not reported'}"
            )
            found += await self._crash_records(name, _CRASH_EVENT_S if reason in ("", *_CRASHES) else 0)
        return found

    async def _await_response(self, name: str) -> None:
        while True:
            if await self._responds(self._session.path("Node", name, "proxy/healthz")):
                return
            await asyncio.sleep(0.5)

    async def _responds(self, path: str) -> bool:
        """A control plane that refuses a further connection is in a scenario about its limits."""
        with suppress(Unmet):
            return (await self._session.send("GET", path)).code in (
                HTTPStatus.OK,
                HTTPStatus.TOO_MANY_REQUESTS,
            )
        return False

    async def _lost(self, name: str) -> CannotRun:
        """No worker can be reached without the control plane, so that is asked before a worker is named."""
        control_plane, has_api = self._side.nodes[0].name, False
        if name != control_plane:
            with suppress(TimeoutError):
                has_api = await asyncio.wait_for(self._responds("/version"), 5)
        node = f"node {name}" if has_api else f"the control plane node {control_plane}"
        return CannotRun(
            f"{node} of the {self._side.label} cluster was lost during the run: it has stopped responding "
            f"(--timeout {self._session.settings.timeout_s:g})"
        )

    async def _boot_of(self, name: str) -> Obj:
        """The node's `nodeLog`; empty for a release without that endpoint."""

        async def read() -> Any:
            with suppress(Unmet):
                response = await self._session.send("GET", self._session.path("Node", name, "proxy/nodeLog"))
                if response.code == HTTPStatus.NOT_FOUND:
                    return {}
                return response.body if response.code == HTTPStatus.OK else None
            return None

        try:
            log: Obj = await self._session.until("its log", read, lambda found: isinstance(found, dict))
        except Unmet:
            raise await self._lost(name) from None
        return log

    async def _crash_records(self, name: str, wait_s: float) -> list[str]:
        waiting = Session(self._side, replace(self._session.settings, timeout_s=wait_s), "")
        with suppress(Unmet):
            return await waiting.until("the crash record", lambda: self._new_crashes(name))
        return []

    async def _new_crashes(self, name: str) -> list[str]:
        events = []
        with suppress(Unmet):
            selector = f"involvedObject.name={name},reason=FirmwareCrashed"
            events = (await self._session.call("GET", f"/api/v1/events?fieldSelector={selector}"))["items"]
        messages = {(uid_of(event), event.get("count", 1)): event["message"] for event in events}
        new = [message for key, message in messages.items() if key not in self._known_crashes]
        self._known_crashes.update(messages)
        return new
