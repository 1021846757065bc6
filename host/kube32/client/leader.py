"""One active copy of a program: the holder of a Lease works, the others wait for it to fall silent.

The rules are client-go's. How old the Lease is counts from when we saw it change, never from its stamps: clocks differ.
"""

import asyncio
import logging
import time
from collections.abc import Callable, Coroutine
from typing import Any

from kube32.client.api import ApiClient, ApiError
from kube32.formats.times import rfc3339_micro
from kube32.model.objects import Obj, metadata_of, spec_of

_LOG = logging.getLogger(__name__)
_LEASE_S = 15
_GIVE_UP_S = 10.0
_RETRY_S = 2.0


class Leader:
    """One copy among several, which are told apart by `identity`."""

    def __init__(self, client: ApiClient, name: str, namespace: str, identity: str) -> None:
        self._client = client
        self._name = name
        self._namespace = namespace
        self._identity = identity
        self._seen: Obj = {}
        self._seen_at = 0.0
        self.leads = False

    async def run(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs `work` whenever this copy leads, until cancelled or until the work ends by itself.

        Work is cancelled, and has 5 s to end, before another copy may begin.
        """
        while True:
            renewed = await self._win()
            self.leads = True
            _LOG.info("%s is now the leader: it acquired lease %s", self._identity, self._name)
            worker = asyncio.create_task(work(), name=f"work of lease {self._name}")
            keeper = asyncio.create_task(self._keep(renewed), name=f"lease {self._name}")
            try:
                await asyncio.wait((worker, keeper), return_when=asyncio.FIRST_COMPLETED)
            finally:
                self.leads = False
                keeper.cancel()
                ended = worker.done()
                worker.cancel()
                await asyncio.wait((worker, keeper))
                await self._release()
            if ended:
                return worker.result()
            _LOG.warning(
                "%s is no longer the leader: lease %s was not renewed in time", self._identity, self._name
            )

    async def _win(self) -> float:
        """Waits until this copy holds the Lease. Returns when it was asked for."""
        while True:
            asked = self._now()
            try:
                async with asyncio.timeout(_GIVE_UP_S):
                    if await self._take():
                        return asked
            except (ApiError, OSError) as error:
                _LOG.info("cannot acquire lease %s: %s", self._name, str(error) or type(error).__name__)
            await asyncio.sleep(_RETRY_S)

    async def _keep(self, renewed: float) -> None:
        """Renews the Lease. Returns once that has failed for so long that others may soon take it."""
        while True:
            await asyncio.sleep(_RETRY_S)
            asked = self._now()
            try:
                async with asyncio.timeout(max(0.0, renewed + _GIVE_UP_S - asked)):
                    if not await self._take():
                        return
                renewed = asked
            except (ApiError, OSError) as error:
                _LOG.info("cannot renew lease %s: %s", self._name, str(error) or type(error).__name__)
                if self._now() - renewed >= _GIVE_UP_S:
                    return

    async def _take(self) -> bool:
        """Takes or renews the Lease. Returns False if another copy holds it."""
        try:
            lease = await self._client.get("Lease", self._name, self._namespace)
        except ApiError as error:
            if not error.is_not_found:
                raise
            try:
                self._note(await self._client.create("Lease", self._lease({}), self._namespace))
            except ApiError as late:
                if late.is_conflict:
                    return False
                raise
            return True
        self._note(lease)
        spec = spec_of(lease)
        holder = spec.get("holderIdentity") or ""
        lasts_s = float(spec.get("leaseDurationSeconds") or _LEASE_S)
        if holder not in ("", self._identity) and self._now() - self._seen_at < lasts_s:
            return False
        try:
            self._note(await self._client.update("Lease", self._lease(lease)))
        except ApiError as error:
            if error.is_outdated:
                return False
            raise
        return True

    def _note(self, lease: Obj) -> None:
        if spec_of(lease) != spec_of(self._seen):
            self._seen, self._seen_at = lease, self._now()

    def _lease(self, old: Obj) -> Obj:
        now = rfc3339_micro(time.time_ns())
        before = spec_of(old)
        mine = before.get("holderIdentity") == self._identity
        return {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": metadata_of(old) or {"name": self._name, "namespace": self._namespace},
            "spec": {
                "holderIdentity": self._identity,
                "leaseDurationSeconds": _LEASE_S,
                "acquireTime": before.get("acquireTime") or now if mine else now,
                "renewTime": now,
                "leaseTransitions": int(before.get("leaseTransitions") or 0) + (not mine and bool(before)),
            },
        }

    async def _release(self) -> None:
        """Lets the next copy begin at once. Work has ended."""
        if spec_of(self._seen).get("holderIdentity") != self._identity:
            return
        free = {
            **self._seen,
            "spec": {**spec_of(self._seen), "holderIdentity": "", "leaseDurationSeconds": 1},
        }
        try:
            async with asyncio.timeout(_RETRY_S):
                self._note(await self._client.update("Lease", free))
        except (ApiError, OSError) as error:
            _LOG.info("cannot release lease %s: %s", self._name, str(error) or type(error).__name__)

    @staticmethod
    def _now() -> float:
        return asyncio.get_running_loop().time()
