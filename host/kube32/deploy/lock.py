"""A Lease that lets one command at a time change the projects of a namespace.

Projects compete for names, pins and memory, so a plan is valid only while no other is being carried out.
"""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.messages import CLI
from kube32.contract import text
from kube32.deploy.safe_edit import modules
from kube32.model.objects import Obj, spec_of, uid_of
from kube32.model.projects import project_of
from kube32.rules import pod_name

LEASE = "kube32-deploy"
_EXPIRY_S = 10
_RENEW_S = 1.0
_POLL_S = 0.25
_BUSY_ATTEMPTS = 20


@asynccontextmanager
async def held(cluster: Cluster, subject: str) -> AsyncIterator[None]:
    """Waits for a command with another subject, and raises UserError if one has the same. "" takes no lock.

    It first deletes what an interrupted command has left, so that the plan can count on that space.
    """
    if not subject:
        yield
        return
    lease = await _acquire(cluster, subject)
    if lease is None:
        await modules.delete_temporary(cluster)
        yield
        return
    renewing = None
    try:
        async with asyncio.timeout(None) as scope:
            renewing = asyncio.create_task(_renew(cluster, lease, scope))
            await modules.delete_temporary(cluster)
            yield
    except TimeoutError:
        if scope.expired():
            raise UserError(
                f"the change of {subject} was stopped, because its lock expired; try again", 1
            ) from None
        raise
    finally:
        if renewing:
            renewing.cancel()
        with suppress(ApiError, OSError):  # otherwise it expires
            async with asyncio.timeout(_EXPIRY_S):
                await cluster.client.delete("Lease", LEASE, cluster.namespace, uid=uid_of(lease))


async def subject_of_rules(cluster: Cluster, name: str) -> str:
    """A change of a project's rules is a change of the project."""
    project = project_of(await cluster.found("ConfigMap", pod_name(name)) or {})
    return f"project {project}" if project else f"rules/{name}"


async def _acquire(cluster: Cluster, subject: str) -> Obj | None:
    """None if there can be no Lease, as when the user may not create one or the namespace is new."""
    spec = {"holderIdentity": subject, "leaseDurationSeconds": _EXPIRY_S}
    refusals = 0
    while True:
        try:
            return await cluster.client.create(
                "Lease", {"metadata": {"name": LEASE}, "spec": spec}, cluster.namespace
            )
        except ApiError as error:
            if error.reason == "StorageFull" or error.has_cause(text.causes.capacity_exceeded()):
                # Removing or pruning a project is the way out of this.
                cluster.findings.warn(
                    f"other commands are not locked out, because the cluster is full: {error.message}"
                )
                return None
            if error.code in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):
                return None
            if error.reason != "AlreadyExists":
                refusals += 1
                if not error.is_temporary or refusals == _BUSY_ATTEMPTS:
                    raise
                await asyncio.sleep(_POLL_S)
                continue
        if lease := await cluster.found("Lease", LEASE):
            await _wait_for(cluster, lease, subject)


async def _wait_for(cluster: Cluster, lease: Obj, subject: str) -> None:
    """Returns when the Lease is gone. Expiry is measured here, because the holder's clock may differ."""
    holder = spec_of(lease).get("holderIdentity")
    CLI.say(f"waiting for another command that changes {holder!r}")
    renewed_at = time.monotonic()
    while time.monotonic() - renewed_at < _EXPIRY_S:
        await asyncio.sleep(_POLL_S)
        current = await cluster.found("Lease", LEASE) or {}
        if current == lease:
            continue
        if holder == subject:
            raise UserError(
                f"nothing was changed: another command is changing {subject}; try again after it", 1
            )
        if uid_of(current) != uid_of(lease):
            return
        lease = current
        renewed_at = time.monotonic()
    try:
        version = lease["metadata"]["resourceVersion"]
        await cluster.client.delete("Lease", LEASE, cluster.namespace, resource_version=version)
    except ApiError as error:
        if not (error.is_conflict or error.is_not_found):
            raise


async def _renew(cluster: Cluster, lease: Obj, scope: asyncio.Timeout) -> None:
    """Cancels the command if it has lost the Lease, as after its computer has slept."""
    is_held = True
    while is_held:
        await asyncio.sleep(_RENEW_S)
        patch = {"spec": {"renewTime": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}"}}
        try:
            is_held = uid_of(await cluster.client.patch("Lease", LEASE, patch, cluster.namespace)) == uid_of(
                lease
            )
        except (ApiError, OSError) as error:
            is_held = not (isinstance(error, ApiError) and error.is_not_found)
    scope.reschedule(0)
