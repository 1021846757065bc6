"""The health of Running Devices, from their drivers' reports. It is kept in memory."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus

from kube32.client import lost_events
from kube32.client.api import ApiClient, ApiError
from kube32.client.queue import WorkQueue
from kube32.client.tasks import Tasks
from kube32.contract import NAMES, resource_of
from kube32.contract.devices import NO_READING, REPORTS
from kube32.model.devices import invalid_report, parse_report, problem_of, report_text
from kube32.model.objects import Key, Obj, key_of, node_of, status_of, uid_of

# asyncio runs a timer early by up to the resolution of its clock.
_EARLY_S = 0.05


@dataclass(slots=True)
class _Known:
    """`seen` is the outcome of the last report or event. `last` and `due` are the times of checks.

    `quiet_since` is when the last event arrived or the last check ended. `is_confirmed` is set while a check has
    agreed with the last event, and no later event is known to be lost.
    """

    run: tuple[str, int]
    health: str = ""
    message: str = ""
    seen: tuple[bool, str] | None = None
    last: float = 0.0
    due: float = 0.0
    is_busy: bool = False
    quiet_since: float = 0.0
    is_confirmed: bool = False


@dataclass(slots=True)
class _NodeQueue:
    """The checks of one node take turns.

    A timeout closes the connection, and the next one costs a board a TLS handshake, so all of them pause then.
    """

    turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    pause_ms: int = 0


def _outcome_of(report: Obj) -> tuple[bool, str]:
    return report["ok"], report_text(report, "error")


class HealthChecks:
    """`queue` gets the key of a Device when a check is due, and when it has ended."""

    def __init__(self, client: ApiClient, queue: WorkQueue[Key]) -> None:
        self._client = client
        self._queue = queue
        self._known: dict[Key, _Known] = {}
        self._nodes: dict[str, _NodeQueue] = {}
        self._tasks = Tasks()
        self._loop: asyncio.AbstractEventLoop | None = None

    def start(self) -> None:
        """Listens for the events that the nodes of this process lose, until `close`."""
        self._loop = asyncio.get_running_loop()
        lost_events.listeners.append(self._note_loss)

    def follow(
        self, key: Key, pod: Obj, *, is_reliable: bool = False, is_local: bool = False
    ) -> tuple[str, str]:
        """Returns the health and its message, as far as they are known. Starts a check if one is due.

        `is_reliable`: the driver publishes each change, and its events cross no network, so its silence needs no check.
        `is_local`: its node also tells of each lost event, so a reliable driver needs no periodic check either.
        """
        run = uid_of(pod), (status_of(pod).get("containerStatuses") or [{}])[0].get("restartCount", 0)
        known, now = self._known.get(key), asyncio.get_running_loop().time()
        if known is None or known.run != run:
            known = self._known[key] = _Known(run)
        if is_reliable and is_local and known.health and known.is_confirmed:
            return known.health, known.message
        due = known.due
        if not (is_reliable and known.health):
            due = min(due, known.quiet_since + REPORTS["quiet_ms"] / 1000)
        if not known.is_busy and due > now:
            self._queue.add_after(key, due - now)
        elif not known.is_busy:
            known.is_busy, known.last, known.due = True, now, now + REPORTS["check_ms"] / 1000
            known.is_confirmed = True  # unless an event, a loss or the result contradicts that
            self._tasks.spawn(lambda: self._check(key, pod, known))
        return known.health, known.message

    def forget(self, key: Key) -> None:
        """Call it when a Device is not Running."""
        self._known.pop(key, None)

    def heard(self, key: Key, payload: bytes) -> None:
        """An event only moves the next check, so a lost or forged one cannot leave a wrong status."""
        if (known := self._known.get(key)) is None:
            return
        known.quiet_since = asyncio.get_running_loop().time()
        if known.seen != (outcome := _outcome_of(parse_report(payload) or invalid_report())):
            known.seen, known.due = outcome, known.last + REPORTS["recheck_ms"] / 1000
            known.is_confirmed = False
            self._queue.add(key)

    def _note_loss(self, namespace: str, topic: str) -> None:
        if self._loop is not None and topic.startswith(NAMES.device_topic_prefix):
            key = namespace, topic.removeprefix(NAMES.device_topic_prefix)
            with suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(self._doubt, key)

    def _doubt(self, key: Key) -> None:
        if (known := self._known.get(key)) is not None:
            known.is_confirmed = False
            known.due = min(known.due, known.last + REPORTS["quiet_ms"] / 1000)
            self._queue.add(key)

    async def close(self) -> None:
        """Cancels the checks in progress."""
        if self._note_loss in lost_events.listeners:
            lost_events.listeners.remove(self._note_loss)
        await self._tasks.close()

    async def _check(self, key: Key, pod: Obj, known: _Known) -> None:
        node, clock = self._nodes.setdefault(node_of(pod), _NodeQueue()), asyncio.get_running_loop().time
        async with node.turn:
            if self._known.get(key) is not known:
                return
            deadline = clock() + REPORTS["timeout_ms"] / 1000 - _EARLY_S
            report: Obj = {}
            try:
                with suppress(ApiError, OSError, TimeoutError):
                    report = await self._read(pod)
            finally:
                self._record(key, known, report)
            if report or clock() < deadline:
                node.pause_ms = 0
                return
            node.pause_ms = min(2 * node.pause_ms or REPORTS["pause_ms"], REPORTS["pause_max_ms"])
            await asyncio.sleep(node.pause_ms / 1000)

    def _record(self, key: Key, known: _Known, report: Obj) -> None:
        known.is_busy, known.quiet_since = False, asyncio.get_running_loop().time()
        self._queue.add(key)
        known.is_confirmed &= bool(report) and known.seen in (None, _outcome_of(report))
        if not report:
            known.due = known.quiet_since + REPORTS["quiet_ms"] / 1000
            return
        known.seen = _outcome_of(report)
        if report["ok"]:
            known.health, known.message = "Healthy", ""
        elif report.get("error") != NO_READING:
            known.health, known.message = "Unhealthy", problem_of(report)

    async def _read(self, pod: Obj) -> Obj:
        path = resource_of("Pod").object_path(*key_of(pod), "proxy") + "/"
        async with (
            asyncio.timeout(REPORTS["timeout_ms"] / 1000),
            await self._client.raw("GET", path) as response,
        ):
            report = parse_report(await response.read())
            return report or (invalid_report() if response.status == HTTPStatus.OK else {})
