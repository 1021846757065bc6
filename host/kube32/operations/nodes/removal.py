"""Drains a node, revokes its credentials, and deletes its objects. An interrupted removal can be repeated."""

import asyncio
import sys
import time
from contextlib import suppress
from http import HTTPStatus
from urllib.parse import quote

import orjson

from kube32.backup import revocation_log
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES, NODE_CREDENTIALS_PATH, resource_of, text
from kube32.model.blockers import NEVER
from kube32.model.checkpoints import is_open, is_stored, latest_periodic
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    former_uids,
    has_started,
    is_deleting,
    is_finished,
    key_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.state_records import VALUE_DRIVERS
from kube32.net.headers import warnings_in
from kube32.operations.nodes.joining import presence
from kube32.operations.users import ask

_POLL_S = 0.25
_ADVICE = "try again, or accept the loss of state with --no-drain"
_DRY_RUN = {"dryRun": "All"}
# Their controllers would create them on the node again.
_NOT_DRAINED = ("DaemonSet", "Device")
# Keeps such a pod in the API after it has stopped, so that its controller does not replace it meanwhile.
_FINALIZER = "cli.kube32.io/node-removal"


async def remove(cluster: Cluster, name: str, *, drain: bool, timeout_s: float, dry_run: bool) -> None:
    """Raises UserError or ApiError. Nothing is revoked if the drain fails."""
    planned = await _revoke(cluster, name, dry_run=True)
    node = await presence(cluster, name) if drain else None
    removal = _Removal(cluster, name)
    if planned is None:
        if not dry_run:
            await removal.release_pods()
        await cluster.check_node(name)
    await removal.warn_about_volumes()
    await removal.warn_about_values()
    try:
        if node is not None and node.answers:
            try:
                await (removal.preview_drain() if dry_run else removal.drain(timeout_s))
            except ApiError as error:
                raise UserError(
                    f"node {name} cannot be drained and is not removed: {error}; {_ADVICE}", 1
                ) from None
        elif node is not None:
            await removal.refuse_loss()
            _warn(f"node {name} is not responding and cannot be drained")
        doomed = await removal.warn_about_remaining_pods()
        if dry_run:
            print(f"node {name} would be removed (dry run)")
            return
        # The credentials go first: with them, the node would register again.
        identity = await cluster.identity()
        join_token = await _revoke(cluster, name, dry_run=False)
        revocation_log.add(identity, f"node/{name}", cluster.findings)
        await removal.delete_objects(doomed)
    except BaseException:
        if not dry_run:
            with suppress(ApiError, OSError):
                await removal.release_pods()
        raise
    await removal.release_pods()
    if join_token is None:
        print(f"node {name} removed; it had no join credentials to revoke")
        return
    invitation = ", and so is the token that it joined with" if join_token == "Revoked" else ""
    print(f"node {name} removed: its credentials are revoked{invitation}")
    if join_token == "Rotated":
        cause = (
            "the control plane's flash is full, so all join tokens were revoked instead of only this node's"
            if planned == "Revoked"
            else "its join token had no expiry and was replaced"
        )
        print(f"{cause}: nodes that have yet to join need a new token from kube32-cli node invite")


async def _revoke(cluster: Cluster, name: str, *, dry_run: bool) -> str | None:
    """Returns what became of the node's join token, or None if the node has no credential."""
    path = NODE_CREDENTIALS_PATH.format(node=quote(name, safe=""))
    try:
        answer = await ask(cluster, "DELETE", path, query=_DRY_RUN if dry_run else None)
    except ApiError as error:
        if not error.is_not_found:
            raise
        if (error.body.get("details") or {}).get("name") != name:
            raise UserError(f"{cluster.server} cannot revoke node credentials: it is not Kube32", 1) from None
        return None
    return str(answer["status"]["joinToken"])


class _Removal:
    def __init__(self, cluster: Cluster, node: str) -> None:
        self._client = cluster.client
        self._node = node
        self._evicted: set[str] = set()
        self._warned: set[Key] = set()
        self._refusal = ""

    async def warn_about_volumes(self) -> None:
        for claim in (await self._client.list("PersistentVolumeClaim")).items:
            if annotation(claim, NAMES.ann_selected_node) == self._node:
                _warn(
                    f"the data of PVC {_shown(claim)} remains on node {self._node}, "
                    "where the cluster can no longer use it"
                )

    async def warn_about_values(self) -> None:
        for device in (await self._client.list("Device")).items:
            noun = VALUE_DRIVERS.get(spec_of(device)["driver"])
            if noun and status_of(device).get("nodeName") == self._node:
                _warn(
                    f"the {noun} of Device {_shown(device)} stays on node {self._node}; "
                    "kube32-cli deploy --node moves it only while that node is Ready"
                )

    async def preview_drain(self) -> None:
        for pod in filter(_is_drained, await self._pods()):
            if not await self._evict(pod, dry_run=True):
                _warn(f"pod {_shown(pod)} blocks the drain: {self._refusal}")
            elif key_of(pod) not in self._warned:
                print(f"pod {_shown(pod)} would be evicted")
            self._warned.add(key_of(pod))
        for pod in await self._pods_to_stop():
            print(f"pod {_shown(pod)} would be stopped")
            self._warned.add(key_of(pod))

    async def drain(self, timeout_s: float) -> None:
        """Returns when the pods have left, and the node no longer has the only copy of any."""
        await self._client.patch("Node", self._node, {"spec": {"unschedulable": True}})
        print(f"node {self._node} cordoned", flush=True)
        first = {key_of(pod): pod for pod in filter(_is_drained, await self._pods())}
        deadline = time.monotonic() + timeout_s
        while True:
            # Migrations are listed first, so that the pods include those that were just rolled back.
            moving = await self._migrating(set(first))
            pods = [pod for pod in await self._pods() if key_of(pod) in first or _is_arriving(pod)]
            if not pods and not moving:
                break
            for pod in pods:
                if uid_of(pod) not in self._evicted and await self._evict(pod, dry_run=False):
                    self._evicted.add(uid_of(pod))
            if time.monotonic() >= deadline:
                names = ", ".join(sorted("/".join(key) for key in {*moving, *map(key_of, pods)}))
                cause = f" ({self._refusal})" if self._refusal else ""
                raise UserError(
                    f"node {self._node} is cordoned but not removed: {names} could not be migrated or "
                    f"evicted within {timeout_s:g} s{cause}; {_ADVICE}",
                    1,
                )
            await asyncio.sleep(_POLL_S)
        for pod in first.values():
            await self._report(pod)
        await self._stop_pods(deadline, timeout_s)

    async def _stop_pods(self, deadline: float, timeout_s: float) -> None:
        """Stops drivers and DaemonSet pods. Without its credentials, the node would not learn of their deletion."""
        stopped: set[Key] = set()
        while pods := await self._pods_to_stop():
            for pod in pods:
                stopped.add(key_of(pod))
                if not is_deleting(pod) and await self._set_finalizer(pod, is_held=True):
                    grace_s = (
                        spec_of(pod).get("terminationGracePeriodSeconds") or 1
                    )  # 0 would not wait for the node
                    await self._delete("Pod", *key_of(pod), uid_of(pod), grace_s)
            await asyncio.sleep(_POLL_S)
            if time.monotonic() >= deadline and (pods := await self._pods_to_stop()):
                raise UserError(
                    f"node {self._node} is cordoned but not removed: {', '.join(map(_shown, pods))} "
                    f"did not stop within {timeout_s:g} s; {_ADVICE}",
                    1,
                )
        for key in sorted(stopped):
            print(f"pod {'/'.join(key)} stopped")

    async def _pods_to_stop(self) -> list[Obj]:
        return [pod for pod in await self._pods() if not _is_drained(pod) and not _has_stopped(pod)]

    async def release_pods(self) -> None:
        """Removes the finalizer, also from the pods of an interrupted removal."""
        while held := [pod for pod in await self._pods() if _FINALIZER in _finalizers(pod)]:
            for pod in held:
                await self._set_finalizer(pod, is_held=False)

    async def _set_finalizer(self, pod: Obj, *, is_held: bool) -> bool:
        """Returns False if the pod has changed meanwhile."""
        finalizers = [name for name in _finalizers(pod) if name != _FINALIZER] + [_FINALIZER] * is_held
        metadata = {"finalizers": finalizers, "resourceVersion": pod["metadata"]["resourceVersion"]}
        namespace, name = key_of(pod)
        try:
            await self._client.patch("Pod", name, {"metadata": metadata}, namespace)
        except ApiError as error:
            if not error.is_outdated:
                raise
            return False
        return True

    async def refuse_loss(self) -> None:
        """Raises UserError if a node that does not respond has state that a drain would have migrated."""
        pods = await self._pods()
        running = (pod for pod in pods if has_started(pod) and not is_finished(pod) and not is_deleting(pod))
        if stateful := sorted(_shown(pod) for pod in running if _is_drained(pod)):
            raise UserError(
                f"node {self._node} is not responding and is not removed, because the current state of these pods "
                f"would be lost: {', '.join(stateful)}; {_ADVICE}",
                1,
            )

    async def warn_about_remaining_pods(self) -> list[Obj]:
        """Returns the pods to delete. The control plane restores the others elsewhere."""
        checkpoints = (await self._client.list("Checkpoint")).items
        doomed = []
        for pod in await self._pods():
            if _is_arriving(pod) or (not _is_drained(pod) and _has_stopped(pod)):
                continue
            if not _is_drained(pod):
                doomed.append(pod)
                self._warn_about(pod, "will be deleted, but may keep running until the node is turned off")
            elif latest_periodic(checkpoints, key_of(pod)) is None:
                doomed.append(pod)
                self._warn_about(pod, "will be deleted, and its state will be lost")
            else:
                self._warn_about(pod, "will resume from its latest checkpoint; later work is lost")
        return doomed

    async def delete_objects(self, pods: list[Obj]) -> None:
        await self._delete("Node", "", self._node)
        await self._delete("Lease", NAMES.lease_namespace, self._node)  # frees the name
        for pod in pods:
            await self._delete("Pod", *key_of(pod), uid_of(pod))

    async def _delete(self, kind: str, namespace: str, name: str, uid: str = "", grace_s: int = 0) -> None:
        try:
            await self._client.delete(kind, name, namespace, uid=uid, grace_s=grace_s)
        except ApiError as error:
            if not error.is_outdated:
                raise

    async def _pods(self) -> list[Obj]:
        return (await self._client.list("Pod", field_selector=f"spec.nodeName={self._node}")).items

    async def _migrating(self, pods: set[Key]) -> set[Key]:
        """The pods whose migration still depends on the node."""
        found = set()
        for checkpoint in (await self._client.list("Checkpoint")).items:
            pod = key_of(checkpoint)[0], str(spec_of(checkpoint).get("podName"))
            is_from_here = pod in pods or status_of(checkpoint).get("nodeName") == self._node
            if is_from_here and is_open(checkpoint) and not is_stored(checkpoint):
                found.add(pod)
        return found

    async def _evict(self, pod: Obj, *, dry_run: bool) -> bool:
        """Returns whether the eviction was accepted, and prints its warnings."""
        namespace, name = key_of(pod)
        body = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": name},
            "deleteOptions": {"preconditions": {"uid": uid_of(pod)}, "dryRun": ["All"] if dry_run else []},
        }
        path = resource_of("Pod").object_path(namespace, name, "eviction")
        headers = {"Content-Type": "application/json"}
        async with await self._client.raw("POST", path, headers=headers, body=orjson.dumps(body)) as response:
            try:
                await self._client.check(response)
            except ApiError as error:
                if not error.is_outdated and error.code != HTTPStatus.TOO_MANY_REQUESTS:
                    raise
                self._refusal = error.message
                return False
            for warning in warnings_in(response.headers.getall("Warning", ())):
                self._warned.add(key_of(pod))
                _warn(warning)
        if annotation(pod, NAMES.ann_migration) == NEVER:
            self._warn_about(
                pod,
                f"has the annotation {NAMES.ann_migration}: {NEVER}, so it is deleted and its state is lost",
            )
        return True

    async def _report(self, before: Obj) -> None:
        namespace, name = key_of(before)
        pod = await self._client.find("Pod", name, namespace)
        if pod is None or uid_of(before) not in former_uids(pod):
            self._warn_about(before, "could not migrate, so it was deleted and its state is lost")
        elif node_of(pod):
            print(f"pod {_shown(pod)} migrated to {node_of(pod)}")
        else:
            print(f"pod {_shown(pod)} was saved and is waiting for a node")
        if await self._has_lost_call(before):
            _warn(text.statuses.call_ended(pod=_shown(before)))

    async def _has_lost_call(self, pod: Obj) -> bool:
        """Whether the pod's node has reported that it ended an outbound call. The user may be unable to read Events."""
        with suppress(ApiError):
            selector = f"involvedObject.uid={uid_of(pod)},reason=CallEnded"
            return bool((await self._client.list("Event", key_of(pod)[0], field_selector=selector)).items)
        return False

    def _warn_about(self, pod: Obj, fate: str) -> None:
        """Warns once for each pod that may have state."""
        if key_of(pod) not in self._warned and has_started(pod) and not is_finished(pod):
            self._warned.add(key_of(pod))
            _warn(f"pod {_shown(pod)} {fate}")


def _is_drained(pod: Obj) -> bool:
    return (controller_of(pod) or {}).get("kind") not in _NOT_DRAINED


def _has_stopped(pod: Obj) -> bool:
    """A kubelet deletes a terminating pod without a grace period once it has stopped it."""
    return is_deleting(pod) and not pod["metadata"].get("deletionGracePeriodSeconds")


def _finalizers(pod: Obj) -> list[str]:
    return pod["metadata"].get("finalizers") or []


def _is_arriving(pod: Obj) -> bool:
    """Whether the pod has yet to be restored on the node, so that its state is elsewhere."""
    return annotation(pod, NAMES.ann_restore_from) is not None and not has_started(pod)


def _shown(obj: Obj) -> str:
    return "/".join(key_of(obj))


def _warn(message: str) -> None:
    print(f"warning: {message}", file=sys.stderr)
