"""Prepares the workers for the restored cluster, before its control plane starts.

A worker's own values are newer than the backup's, so it gets only those that it has lost, such as the files of a PVC
that was deleted after the backup. The outputs whose drivers the restore starts again are saved as off.
"""

import asyncio
import ssl
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import quote

from kube32.backup import levels, states, survivors, volumes
from kube32.backup.model import Backup, Volume, listed, shown
from kube32.backup.plan import Plan
from kube32.client.http import HttpTransport
from kube32.contract import KUBELET
from kube32.model import output_levels, state_records
from kube32.model.devices import home_of
from kube32.model.objects import Obj, controller_of, is_deleting, name_of, node_of, uid_of
from kube32.model.workloads import workload_of

_REQUEST_S = 20.0
_SLOWEST_BYTES_PER_S = 10_000
_PLACEHOLDER = ".k32copy"


def run(plan: Plan) -> None:
    """Adds what it has done, and what has failed, to the plan's notes."""
    if plan.backup.workers:
        asyncio.run(_refill_all(plan))


async def _refill_all(plan: Plan) -> None:
    backup = plan.backup
    context = survivors.api_server_context(backup.credentials)
    unprepared = set()
    for node in backup.workers:
        name = name_of(node)
        if plan.reports.get(name) is None or not await _refill(plan, node, context):
            unprepared.add(name)
    plan.notes.extend(f"warning: {line}" for line in plan.outputs.take_warnings())
    devices = [
        shown(device)
        for device in backup.of_kind("Device").values()
        if home_of(device) in unprepared and levels.has_restore(device)
    ]
    if devices:
        plan.notes.append(
            "warning: the workers of these Devices were not reached or are outdated, so each keeps the level that "
            f"its worker has saved, which may be on: {listed(devices)}"
        )


async def _refill(plan: Plan, node: Obj, context: ssl.SSLContext) -> bool:
    """Returns whether the worker's outputs are prepared."""
    name, transport = name_of(node), survivors.transport_to(plan.backup, node, context)
    assert transport is not None  # the worker has reported its pods through it
    worker = _Worker(plan, name, transport)
    is_prepared = False
    try:
        is_prepared = await worker.prepare_values()
        await worker.add_missing_volumes()
    except (OSError, ValueError) as error:
        plan.notes.append(
            f"warning: worker {name} did not get all values that it lacks ({error}); once the cluster runs, use "
            f"kube32-cli backup restore-state FILE {name} --node {name}"
        )
    finally:
        await transport.close()
    return is_prepared


def _kept_pods(backup: Backup, node: str, reported: list[Obj]) -> list[Obj]:
    """Returns the worker's pods that keep running in the restored cluster."""
    uids = {uid_of(pod) for pod in backup.of_kind("Pod").values() if node_of(pod) == node}
    return [pod for pod in reported if uid_of(pod) in uids and not is_deleting(pod)]


class _Worker:
    """The methods raise OSError or ValueError."""

    def __init__(self, plan: Plan, name: str, transport: HttpTransport) -> None:
        self._plan = plan
        self._name = name
        self._transport = transport
        self._pods = _kept_pods(plan.backup, name, plan.reports[name] or [])

    async def prepare_values(self) -> bool:
        """Returns False for workers of 0.9.0, which show neither their levels nor the state of deleted workloads."""
        path = KUBELET["savedOutputs"].path()
        lines = await self._find(path)
        if lines is None:
            return False
        present = output_levels.split(lines)
        running = {(controller_of(pod) or {}).get("uid") or uid_of(pod) for pod in self._pods}
        for level in self._plan.outputs.pins(present, self._plan.backup.levels.get(self._name, ()), running):
            if level not in present:
                await self._change("PUT", path, level.encoded())
        await self._prepare_states()
        return True

    async def _prepare_states(self) -> None:
        path, backup = KUBELET["savedStates"].path(), self._plan.backup
        stored = state_records.split(await self._find(path) or b"")
        present = {record.workload.path: record for record in stored}
        saved = {record.workload.path: record for record in backup.states.get(self._name, ())}
        running = {workload_of(pod).path for pod in self._pods}
        starting = {workload.path for workload in states.workloads(backup)} - running
        for workload in sorted(starting.intersection(saved | present)):
            wanted = self._plan.outputs.state(present.get(workload) or saved[workload])
            if wanted != present.get(workload):
                await self._change("PUT", path, wanted.encoded())
            if workload not in present:
                self._plan.notes.append(f"{workload} is restored on worker {self._name}")

    async def add_missing_volumes(self) -> None:
        claims = volumes.claims(self._plan.backup)
        for name, volume in self._plan.backup.volumes.get(self._name, {}).items():
            if name not in claims or not volume.sizes or await self._find(_url(name)) is not None:
                continue
            try:
                await self._upload(name, volume)
            except OSError:
                with suppress(OSError):  # otherwise a repeated restore would take the part for the whole
                    await self._change("DELETE", KUBELET["claims"].path(name))
                raise
            self._plan.notes.append(
                f"the files of PVC {shown(claims[name])} are restored on worker {self._name}"
            )

    async def _upload(self, name: str, volume: Volume) -> None:
        for path in volume.sizes:
            if path.endswith("/"):  # the storage API creates folders only for an upload
                await self._change("PUT", _url(name, path + _PLACEHOLDER), b"")
                await self._change("DELETE", _url(name, path + _PLACEHOLDER))
            else:
                await self._change("PUT", _url(name, path), volume.read(path))

    async def _find(self, path: str) -> bytes | None:
        """Returns None if the worker does not have the path."""
        async with await self._transport.send("GET", path, timeout_s=_REQUEST_S) as response:
            if response.status not in (HTTPStatus.OK, HTTPStatus.NOT_FOUND):
                raise OSError(f"GET {path} got HTTP status {response.status}")
            return await response.read() if response.status == HTTPStatus.OK else None

    async def _change(self, method: str, path: str, body: bytes | None = None) -> None:
        headers = {} if body is None else {"Content-Length": str(len(body))}
        timeout_s = _REQUEST_S + len(body or b"") / _SLOWEST_BYTES_PER_S
        response = await self._transport.send(method, path, headers=headers, body=body, timeout_s=timeout_s)
        async with response:
            if response.status not in (HTTPStatus.OK, HTTPStatus.CREATED):
                raise OSError(f"{method} {path} got HTTP status {response.status}")


def _url(volume: str, path: str = "") -> str:
    return quote(f"/storage/volumes/{volume}/{path}".rstrip("/"))
