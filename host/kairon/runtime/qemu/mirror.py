"""Copies disks that the target does not see while the guest writes to them. The target exports empty ones over NBD."""

import asyncio
from contextlib import suppress
from typing import Any

from kairon.runtime.errors import VmmFault
from kairon.runtime.qemu.monitor import Monitor

_LOOK_S = 0.1
# The guest stands still meanwhile.
_FINISH_S = 10.0
# So it does while QEMU connects. Known since QEMU 7.0.
_OPEN_S = 5
# A target that takes nothing for so long has died without a word, or hangs.
_STUCK_S = 60.0
# QEMU's default. It sends a whole buffer before it throttles, which at a low rate would look like a stall.
_BUFFER_BYTES = 16 << 20


class Mirrors:
    """`copies`: for each disk `top`, its own layer, or `full`, with what lies below."""

    def __init__(self, monitor: Monitor, host: str, port: int, peer: str, copies: dict[str, str]) -> None:
        self.copies = copies
        self._monitor, self._host, self._port, self._peer = monitor, host, port, peer
        self.finished = False

    async def begin(self, bytes_per_s: int = 0) -> None:
        """Returns when all are equal; what the guest writes from then on follows.

        `bytes_per_s` limits the initial copy. Later writes are not throttled: a backlog would add to the downtime.
        """
        speed = bytes_per_s // max(1, len(self.copies))
        throttle = {"speed": speed, "buf-size": min(speed, _BUFFER_BYTES)} if speed else {}
        for name, sync in self.copies.items():
            far = {
                "driver": "nbd",
                "node-name": f"far-{name}",
                "server": {"type": "inet", "host": self._host, "port": str(self._port)},
                "export": name,
                "tls-creds": "tls",
                "tls-hostname": self._peer,
                "open-timeout": _OPEN_S,
            }
            try:
                await self._monitor.give("blockdev-add", far)
            except VmmFault as error:
                late = "timeout" in str(error)
                why = (
                    f"the target did not respond within {_OPEN_S} s; check that the source node can reach "
                    "the target's migration ports (kairon-runtime --address and --migration-ports)"
                    if late
                    else str(error)
                )
                raise VmmFault(f"disk {name} could not be copied: {why}") from None
            # In the background: the guest's own writes never wait for the network.
            order = {
                "job-id": f"mirror-{name}",
                "device": f"disk-{name}",
                "target": f"far-{name}",
                "sync": sync,
                "copy-mode": "background",
                # Otherwise a job that ends disappears, and its error with it.
                "auto-dismiss": False,
                **throttle,
            }
            # QEMU first waits for the guest's requests in flight, and a flush can take long on a busy host.
            await self._monitor.give("blockdev-mirror", order, _STUCK_S)
        await self._equal()
        for name in self.copies if speed else ():
            await self._monitor.ask("block-job-set-speed", device=f"mirror-{name}", speed=0)

    async def _equal(self) -> None:
        copied, copied_at = -1, 0.0
        while True:
            jobs, now = await self._jobs(), asyncio.get_running_loop().time()
            if all(job["ready"] for job in jobs):
                return
            if (offset := sum(int(job["offset"]) for job in jobs)) != copied:
                copied, copied_at = offset, now
            if now - copied_at > _STUCK_S:
                raise VmmFault(
                    f"the target has accepted no disk data for {_STUCK_S:.0f} s; "
                    "check its storage and the network to it"
                )
            await asyncio.sleep(_LOOK_S)

    async def _jobs(self) -> list[dict[str, Any]]:
        """What copies the disks. Raises VmmFault if one has failed."""
        jobs = {job["device"]: job for job in await self._monitor.ask("query-block-jobs")}
        for name in self.copies:
            job = jobs.get(f"mirror-{name}", {"error": "its QEMU mirror job no longer exists"})
            if "error" in job:
                raise VmmFault(f"disk {name} could not be copied: {job['error']}")
        return [jobs[f"mirror-{name}"] for name in self.copies]

    async def finish(self) -> None:
        """With the guest stopped: the last writes. Raises VmmFault if one did not arrive."""
        if self.finished:
            return
        for job in await self._jobs():
            if job["status"] != "concluded":
                await self._monitor.ask("block-job-cancel", device=job["device"])
        try:
            async with asyncio.timeout(_FINISH_S):
                while any(job["status"] != "concluded" for job in await self._jobs()):  # noqa: ASYNC110
                    await asyncio.sleep(0.002)
        except TimeoutError:
            raise VmmFault(
                f"the target did not accept the final writes within {_FINISH_S:.0f} s; "
                "check its storage and the network to it"
            ) from None
        for name in self.copies:
            await self._monitor.ask("job-dismiss", id=f"mirror-{name}")
        self.finished = True

    async def drop(self) -> None:
        """Forgets the target's disks, also if it no longer answers."""
        for name in self.copies:
            with suppress(VmmFault):
                await self._monitor.ask("block-job-cancel", device=f"mirror-{name}", force=True)
        await self._monitor.yank(
            *({"type": "block-node", "node-name": f"far-{name}"} for name in self.copies)
        )
        for name in self.copies:
            await self._dismiss(f"mirror-{name}")
            for _ in range(100):
                try:
                    await self._monitor.give("blockdev-del", {"node-name": f"far-{name}"})
                    break
                except VmmFault as error:
                    if "in use" not in str(error):
                        break  # it was never there
                    await asyncio.sleep(0.02)

    async def _dismiss(self, job_id: str) -> None:
        """Removes a cancelled job once it has concluded, so that the next migration can use its id."""
        with suppress(VmmFault, TimeoutError):
            async with asyncio.timeout(_FINISH_S):
                while jobs := [job for job in await self._monitor.ask("query-jobs") if job["id"] == job_id]:
                    if jobs[0]["status"] == "concluded":
                        await self._monitor.ask("job-dismiss", id=job_id)
                    else:
                        await asyncio.sleep(0.02)
