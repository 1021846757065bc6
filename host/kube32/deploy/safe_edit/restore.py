"""Starts a program's previous version again, if a failed deploy has stopped it and created no other.

Only the program's Deployment is restored. Secrets keep their new values, and the page is never restored, so no old
password or login becomes valid again.
"""

import asyncio
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.controllers.workloads.deployments.history import REVISION
from kube32.deploy import files
from kube32.deploy.change import STOPPED, Change, stop_of
from kube32.deploy.plan import Plan
from kube32.model.hardware.requests import request_of
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_finished,
    is_true,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.operations import objects, rollout
from kube32.project import manifests
from kube32.system.loop import loop_time


class NothingRuns(UserError):
    """A rollout has failed, and nothing is restored yet."""

    def __init__(self, cause: UserError) -> None:
        super().__init__(f"{cause}; no version is running", cause.code)
        self.cause = cause


@asynccontextmanager
async def after_failure(cluster: Cluster, plan: Plan) -> AsyncIterator[None]:
    """Adds to an error of the block what has become of the program."""
    main = plan.main
    if not (main and main.kind == "Deployment" and any(is_true(pod, "Ready") for pod in main.pods)):
        yield
        return
    original = main.before
    try:
        yield
    except (UserError, ApiError) as error:
        if not (outcome := await _restore(cluster, plan, main, original)):
            raise
        code = error.code if isinstance(error, UserError) else 1
        cause = error.cause if isinstance(error, NothingRuns) else error
        raise UserError(f"{cause}; {outcome}", code) from None


async def _restore(cluster: Cluster, plan: Plan, change: Change, original: Obj) -> str:
    """Returns what runs now, or "" if the program needs no restoring."""
    try:
        current = await objects.stored(cluster, change.manifest)
        if not await _lacks_pod(cluster, current):
            return ""
    except ApiError, OSError:
        return ""
    if obstacle := _obstacle(change, original):
        return f"no version is running, and the previous one was not restored, because {obstacle}"
    print(f"restoring the previous version of {objects.short_title(original)}", file=sys.stderr, flush=True)
    try:
        await _revert(cluster, plan, change, original, current)
        await _wait(cluster, original)
    except (UserError, ApiError, OSError) as error:
        return f"no version is running, because the previous one could not be restored: {error}"
    return "the previous version was restored and runs again"


async def _lacks_pod(cluster: Cluster, deployment: Obj) -> bool:
    """Whether it is still stopped, or its pod was refused. A pod that waits or crashes has been created."""
    if not (stop_of(deployment) or rollout.refusal_of(deployment)):
        return False
    pods = (await cluster.client.list("Pod", namespace_of(deployment))).items
    own = [pod for pod in pods if (controller_of(pod) or {}).get("uid") == uid_of(deployment)]
    return all(is_deleting(pod) or is_finished(pod) for pod in own)


def _obstacle(change: Change, original: Obj) -> str:
    """Why the old version could now drive the wrong pins, or write to files that have been copied."""
    old, new = manifests.pod_of(original) or {}, manifests.pod_of(change.after) or {}
    if change.node not in ("", *Change(original, original, original, change.pods).homes):
        return f"the project moves to node {change.node}"
    if request_of(old) != request_of(new) and request_of(old):
        return "its pins have changed"
    if not set(files.claims_in(original)) <= set(files.claims_in(change.after)):
        return "its volumes have changed"
    return ""


async def _revert(cluster: Cluster, plan: Plan, change: Change, original: Obj, current: Obj) -> None:
    name, namespace, template = name_of(original), namespace_of(original), spec_of(original)["template"]
    is_edited = spec_of(current)["template"] != template
    if is_edited and plan.program and plan.program.from_file:
        patch = [{"op": "replace", "path": "/spec/template", "value": template}]
        await cluster.client.patch("Deployment", name, patch, namespace, type="json")
    elif is_edited:  # the next apply removes only fields that an apply has set
        annotations = dict(original["metadata"].get("annotations") or {})
        annotations.pop(REVISION, None)
        metadata = change.manifest["metadata"] | {"annotations": annotations}
        spec = spec_of(change.manifest) | {"template": template}
        await objects.apply(cluster, change.manifest | {"metadata": metadata, "spec": spec}, current)
    if stop_of(current):
        start = {"metadata": {"annotations": {STOPPED: None}}, "spec": {"replicas": change.replicas}}
        await cluster.client.patch("Deployment", name, start, namespace)


async def _wait(cluster: Cluster, original: Obj) -> None:
    """The store that refused the new pod also needs space for the old one, which revisions can free."""
    earlier = {row["hash"] for row in status_of(original).get("history", ())}
    await _keep_revisions(cluster, original, earlier)
    try:
        await rollout.wait(cluster, name_of(original))
    except UserError:
        refusal = rollout.refusal_of(await objects.stored(cluster, original))
        if not (refusal and await _keep_revisions(cluster, original, set())):
            raise
        cluster.findings.warn(
            f"the rollout history of {objects.short_title(original)} was deleted to free space"
        )
        await rollout.wait(cluster, name_of(original))


async def _keep_revisions(cluster: Cluster, original: Obj, hashes: set[str]) -> bool:
    """Deletes the other revisions that want no pod. Returns whether there were any."""
    deadline = loop_time() + rollout.RETRIED_S  # the controller sees the revert with its next attempt
    while loop_time() < deadline:
        current = await objects.stored(cluster, original)
        status = status_of(current)
        rows = status.get("history", [])
        if any(row.get("replicas") for row in rows) and rollout.is_observed(current):
            kept = [row for row in rows if row["hash"] in hashes or row.get("replicas")]
            try:
                if kept != rows:
                    await cluster.client.update(
                        "Deployment", current | {"status": status | {"history": kept}}, "status"
                    )
                return len(kept) < len(rows)
            except ApiError as error:
                if not error.is_conflict:  # the user may not write the status
                    return False
        await asyncio.sleep(5 * objects.POLL_S)
    return False
