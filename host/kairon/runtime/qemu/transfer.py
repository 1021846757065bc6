"""Sending a guest to another QEMU: memory by QEMU's migration, the disks that the target does not see by mirrors.

The endpoint, which the target's daemon made, is qemu+tls://HOST:PORT?disks=PORT&copy=NAME:SYNC,...
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlencode, urlsplit

from kairon.runtime.errors import BadRequest, NotOffered, RuntimeFault, VmmFault
from kairon.runtime.qemu.command import credentials
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.mirror import Mirrors
from kairon.runtime.qemu.monitor import Monitor
from kairon.runtime.records import Options
from kairon.runtime.vmm import ENDED, Progress

# No return-path: with it a target that hangs hangs the source's monitor too.
CAPABILITIES = ("late-block-activate", "events")
_SCHEME = "qemu+tls"
_BYTES_A_MBIT = 125_000
# What QEMU may use if nobody sets a limit, and the longest pause that it may plan for.
_BANDWIDTH = 1 << 30
_DOWNTIME_MS = 300
FIRST_DOWNTIME_MS = 5
_COUNT_S = 0.25
_CANCEL_S = 2.0
# States of a guest that has not left, and of a migration that goes on.
_HERE = ("running", "paused", "prelaunch")
_UNDER_WAY = ("setup", "active", "pre-switchover", "device")


def endpoint(host: str, port: int, disks_port: int = 0, copies: dict[str, str] | None = None) -> str:
    """What a target tells its source."""
    words = {"disks": disks_port, "copy": ",".join(f"{name}:{sync}" for name, sync in (copies or {}).items())}
    return f"{_SCHEME}://{host}:{port}" + (f"?{urlencode(words, safe=':,')}" if copies else "")


class Transfer:
    """One guest on its way. The commit is not its business: when it is completed the guest stands still here."""

    def __init__(
        self, monitor: Monitor, folder: Path, host: Host, where: str, peer: str, options: Options
    ) -> None:
        url = urlsplit(where)
        if url.scheme != _SCHEME or not url.hostname or not url.port:
            raise BadRequest(f"endpoint {where} is not a QEMU migration endpoint ({_SCHEME}://HOST:PORT)")
        if options.mode == "post-copy":
            raise NotOffered("post-copy is not supported, because it cannot be rolled back: use pre-copy")
        self.progress = Progress()
        self.news = asyncio.Event()
        self._monitor, self._folder, self._host = monitor, folder, host
        self._uri, self._peer, self._options = f"tcp:{url.hostname}:{url.port}", peer, options
        query = parse_qs(url.query)
        copies = dict(one.split(":") for one in query.get("copy", [""])[0].split(",") if one)
        self._mirrors = Mirrors(monitor, url.hostname, int(query.get("disks", ["0"])[0]), peer, copies)
        self._task: asyncio.Task[None] | None = None
        self._changed: Callable[[], None] = lambda: None
        self._limit_ms = self._downtime_limit_ms(0)

    async def begin(self, changed: Callable[[], None]) -> None:
        """Raises NotOffered or VmmFault if it cannot begin; the rest goes on by itself."""
        if self._host.certificates is None:
            raise NotOffered(
                "this node has no certificates for live migration: create them with kaironctl certificate, "
                "and restart kairon-runtime with --certificates DIR"
            )
        await self._clean()
        folder = self._host.certificates.lay_out(self._folder / "tls")
        await self._monitor.give("object-add", credentials(folder, "client"))
        await capabilities(self._monitor, self._wanted())
        await self._monitor.give("migrate-set-parameters", self._parameters())
        self._run(changed, self._send())

    def go_on(self, changed: Callable[[], None]) -> None:
        """Follows a transfer that a former daemon began."""
        self._run(changed, self._resume())

    def _run(self, changed: Callable[[], None], work: Any) -> None:
        self._changed = changed
        self._task = asyncio.get_running_loop().create_task(self._guarded(work))

    def _wanted(self) -> list[str]:
        more = ["auto-converge"]
        if self._mirrors.copies:
            more.append("pause-before-switchover")
        if self._options.multifdChannels:
            more.append("multifd")
        return more

    def _parameters(self) -> dict[str, Any]:
        options = self._options
        found: dict[str, Any] = {
            "tls-creds": "tls",
            "tls-hostname": self._peer,
            "max-bandwidth": options.bandwidthMbps * _BYTES_A_MBIT or _BANDWIDTH,
            "downtime-limit": self._limit_ms,
        }
        if options.multifdChannels:
            found["multifd-channels"] = options.multifdChannels
        return found

    def _downtime_limit_ms(self, passes: int) -> int:
        """QEMU pauses the guest as soon as the rest fits the limit, even if one more pass would leave far less.

        So the limit starts low, and quadruples with each pass after the second.
        """
        return min(FIRST_DOWNTIME_MS << 2 * max(0, passes - 2), self._options.maxDowntimeMs or _DOWNTIME_MS)

    async def _guarded(self, work: Any) -> None:
        try:
            await work
        except RuntimeFault as error:
            if self.progress.phase not in ENDED:
                self.progress.phase, self.progress.message = "failed", str(error)
        self._changed()

    async def _send(self) -> None:
        if self._mirrors.copies:
            self.progress.phase = "copying"
            await self._mirrors.begin(self._options.bandwidthMbps * _BYTES_A_MBIT)
        await self._monitor.ask("migrate", uri=self._uri)
        await self._follow()

    async def _resume(self) -> None:
        state = (await self._monitor.ask("query-status"))["status"]
        info = await self._monitor.ask("query-migrate")
        if state in _HERE and info.get("status") not in _UNDER_WAY:
            raise VmmFault("kairon-runtime was restarted during the transfer")
        await self._follow()

    async def _follow(self) -> None:
        while self.progress.phase not in ENDED:
            self.news.clear()
            info = await self._monitor.ask("query-migrate")
            if info.get("status") == "completed" and not info.get("total-time"):
                # QEMU sums up the times only after it has said so. One more question, since the guest stands still.
                await asyncio.sleep(0.001)
                info = await self._monitor.ask("query-migrate")
            # QEMU may still report this state just after migrate-continue.
            if info.get("status") == "pre-switchover" and not self._mirrors.finished:
                await self._mirrors.finish()
                await self._monitor.ask("migrate-continue", state="pre-switchover")
            limit_ms = self._downtime_limit_ms(info.get("ram", {}).get("dirty-sync-count", 0))
            if info.get("status") == "active" and limit_ms > self._limit_ms:
                self._limit_ms = limit_ms
                await self._monitor.give("migrate-set-parameters", {"downtime-limit": limit_ms})
            self._read(info)
            self._changed()
            if self.progress.phase not in ENDED:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self.news.wait(), _COUNT_S)

    def _read(self, info: dict[str, Any]) -> None:
        progress, ram = self.progress, info.get("ram", {})
        progress.ram_transferred = ram.get("transferred", progress.ram_transferred)
        progress.ram_remaining = ram.get("remaining", progress.ram_remaining)
        progress.ram_total = ram.get("total", progress.ram_total)
        progress.total_time_ms = info.get("total-time", progress.total_time_ms)
        progress.downtime_ms = info.get("downtime", progress.downtime_ms)
        progress.message = info.get("error-desc", "")
        state = info.get("status", "setup")
        phases = {
            "pre-switchover": "switchover",
            "device": "switchover",
            "cancelling": "active",
            "none": "setup",
        }
        progress.phase = phases.get(state, state)

    def lost(self, why: str) -> None:
        """The process has ended. What was completed stays so: the target has all of it."""
        if self.progress.phase not in ENDED:
            self.progress.phase, self.progress.message = "failed", why or "QEMU exited on the source"
        self.leave()

    def leave(self) -> None:
        """Stops looking; QEMU goes on."""
        if self._task is not None:
            self._task.cancel()

    async def cancel(self) -> None:
        """Ends it, if it still runs, and forgets the target. The guest may stand still afterwards."""
        self.leave()
        with suppress(VmmFault):
            await self._stop()
        await self._mirrors.drop()
        await self._clean()
        self.progress.phase = "cancelled"

    async def _stop(self) -> None:
        state = "active"
        try:
            async with asyncio.timeout(_CANCEL_S):
                await self._monitor.ask("migrate_cancel")
                while state not in (None, "none", *ENDED):
                    self.news.clear()
                    state = (await self._monitor.ask("query-migrate")).get("status")
                    if state in ("cancelling", "active", "device"):
                        with suppress(TimeoutError):
                            await asyncio.wait_for(self.news.wait(), 0.05)
        except TimeoutError, VmmFault:
            await self._monitor.yank({"type": "migration"})

    async def _clean(self) -> None:
        """QEMU keeps the certificates of an earlier transfer, either way, until nothing names them."""
        await self._monitor.give(
            "migrate-set-parameters", {"tls-creds": "", "tls-authz": "", "tls-hostname": ""}
        )
        for name in ("tls", "peer"):
            with suppress(VmmFault):  # there was none
                await self._monitor.ask("object-del", id=name)


async def capabilities(monitor: Monitor, more: list[str]) -> None:
    """Switches on those that are wanted, and off what an earlier transfer wanted."""
    wanted = {*CAPABILITIES, *more}
    known = {*CAPABILITIES, "auto-converge", "pause-before-switchover", "multifd"}
    states = [{"capability": name, "state": name in wanted} for name in sorted(known)]
    await monitor.ask("migrate-set-capabilities", capabilities=states)
