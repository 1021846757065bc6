"""Writes a run's record: a ConfigMap that says what to undo, and a Lease that shows that the run is alive.

Both are in kube-system and have the run's name. The record also stands for every object whose name starts with it.
Other users may be allowed to write there, so the ConfigMap is signed with the credential of the run.
"""

import asyncio
import hmac
import time
from collections.abc import Collection
from contextlib import suppress
from typing import Any, NamedTuple

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.kubeconfig import ClusterAccess
from kube32.contract import resource_of
from kube32.model.objects import Obj, is_deleting, uid_of

NAMESPACE = "kube-system"
RECORD_LABEL = "kube32.io/conformance-record"
RUN_LABEL = "kube32.io/conformance-run"
"""Its value is the run that has created a ConfigMap or Secret in kube-system, whose name is fixed."""
RENEW_S = 10
FAILURES = (ApiError, OSError)


class Undo(NamedTuple):
    """A request that undoes a change. The body is bytes, an object (a merge patch) or a list (a JSON patch)."""

    method: str
    path: str
    body: Any = None

    def stored(self) -> Obj:
        body = {"hex": self.body.hex()} if isinstance(self.body, bytes) else {"json": self.body}
        return {"method": self.method, "path": self.path, **body}

    @classmethod
    def read(cls, stored: Obj) -> "Undo":
        body = bytes.fromhex(stored["hex"]) if "hex" in stored else stored["json"]
        return cls(str(stored["method"]), str(stored["path"]), body)


def _signature(access: ClusterAccess, uid: str, data: Obj) -> str:
    """It covers the uid, so that a copy of an earlier record is not valid."""
    secret = (access.token or "").encode() + access.client_key
    signed = orjson.dumps([RECORD_LABEL, uid, data.get("undo"), data.get("modules")])
    return hmac.new(secret, signed, "sha256").hexdigest()


def is_signed(access: ClusterAccess, stored: Obj) -> bool:
    """Whether a run with this credential wrote the ConfigMap, and nobody has kept it beyond its deletion."""
    data = stored.get("data") or {}
    expected = _signature(access, uid_of(stored), data)
    is_valid = hmac.compare_digest(str(data.get("signature")).encode(), expected.encode())
    return is_valid and bool(access.token or access.client_key) and not is_deleting(stored)


class Record:
    """`undo` are the requests for the current scenario, in the order of its changes.

    `modules` is the set in which the run keeps the names of the Modules that it has added.
    """

    def __init__(self, client: ApiClient, access: ClusterAccess, run: str, modules: Collection[str]) -> None:
        self._access = access
        self._uid = ""
        self._client = client
        self._run = run
        self._modules = modules
        self.undo: list[Undo] = []
        self._saved = self._data()
        self._saving = asyncio.Lock()
        self._renewed_s = 0.0
        self._renewals = 0

    async def create(self) -> None:
        """Raises one of FAILURES."""
        await self.renew()
        created = await self._client.create(
            "ConfigMap", self._object("ConfigMap", data=self._saved), NAMESPACE
        )
        self._uid = uid_of(created)

    async def save(self) -> None:
        """Returns once the cluster has the current record. Raises one of FAILURES."""
        async with self._saving:
            if (data := self._data()) != self._saved:
                signed = data | {"signature": _signature(self._access, self._uid, data)}
                await self._client.patch("ConfigMap", self._run, {"data": signed}, NAMESPACE, type="merge")
                self._saved = data

    async def renew(self) -> None:
        """A control plane discards Leases when it restarts, so a missing one is created again."""
        self._renewed_s = time.monotonic()
        self._renewals += 1
        spec = {"holderIdentity": f"{self._run}/{self._renewals}"}
        with suppress(*FAILURES):
            try:
                await self._client.patch("Lease", self._run, {"spec": spec}, NAMESPACE, type="merge")
            except ApiError:
                await self._client.create("Lease", self._object("Lease", spec=spec), NAMESPACE)

    async def keep_alive(self) -> None:
        """Renews the Lease during long scenarios. The run renews it before each, so short ones are undisturbed."""
        while True:
            await asyncio.sleep(1)
            if time.monotonic() - self._renewed_s >= RENEW_S:
                await self.renew()

    def _data(self) -> Obj:
        undo = [one.stored() for one in self.undo]
        modules = sorted(name for name in self._modules if not name.startswith(self._run))
        return {"undo": orjson.dumps(undo).decode(), "modules": " ".join(modules)}

    def _object(self, kind: str, **fields: Obj) -> Obj:
        metadata = {"name": self._run, "labels": {RECORD_LABEL: "true"}}
        return {"apiVersion": resource_of(kind).api_version, "kind": kind, "metadata": metadata, **fields}
