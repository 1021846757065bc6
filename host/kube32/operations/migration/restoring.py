"""The verb restore: makes a pod that goes on from a saved state. What can be known to fail is refused before that."""

import asyncio
import base64
import hashlib
import sys
from contextlib import aclosing, suppress
from http import HTTPStatus
from pathlib import Path

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.polling import states_of
from kube32.console.errors import UserError
from kube32.contract import K32S, LIMITS, NAMES, resource_of, text
from kube32.contract.admission import LISTS
from kube32.model.images import module_of
from kube32.model.objects import Obj, containers, status_of
from kube32.model.pins import pin_of
from kube32.operations.migration.restore_checks import check_resumable
from kube32.operations.migration.saved_states import SavedState, load
from kube32.operations.programs import for_node
from kube32.operations.rollout import HOPELESS, troubles_of
from kube32.project import manifests
from kube32.project.modules import check_name

_PATIENCE_S = 60
# By these an owner finds its pods. The restored pod is nobody's: its owner may have others by now, or be gone.
_OWNERS_LABELS = (
    "pod-template-hash",
    "controller-revision-hash",
    "controller-uid",
    "job-name",
    NAMES.job_name,
    NAMES.job_uid,
    NAMES.job_index,
)
# The restored pod is placed by the user or the scheduler, and has no home to return to.
_PLACEMENT = (NAMES.ann_pinned_to, NAMES.ann_away, NAMES.ann_newer_state_on)


async def restore(cluster: Cluster, source: str, name: str, node: str) -> Obj:
    """Returns the pod once it runs. Raises UserError."""
    state = for_node(await load(cluster, source))
    pod = _pod(state, name or _name(state), node)
    name = pod["metadata"]["name"]
    if await _is_taken(cluster, name):
        raise UserError(
            f'pods "{name}" already exists: choose another name with --name, or delete that pod',
            1,
        )
    if node:
        await cluster.check_node(node)
    if module := await _set_module(cluster, state, pod):
        check_resumable(state, module)
    checkpoint = state.checkpoint or await _upload(cluster, state, pod)
    pod["metadata"]["annotations"][NAMES.ann_restore_from] = checkpoint
    try:
        created = await cluster.client.create("Pod", pod, cluster.namespace)
    except ApiError:
        if not state.checkpoint:
            await _drop(cluster, checkpoint)
        raise
    return await _runs(cluster, created, state.shown)


def _name(state: SavedState) -> str:
    if state.pod is not None:
        return state.pod.name
    stem = Path(state.shown).stem
    if state.checkpoint or stem == "-":
        raise UserError(f"{state.shown} does not record its pod's name, so --name is required")
    return check_name(stem)


def _container(state: SavedState, pod: Obj) -> Obj:
    """The container whose state it is."""
    found = containers(pod)
    return next((c for c in found if state.pod is not None and c["name"] == state.pod.container), found[0])


def _pod(state: SavedState, name: str, node: str) -> Obj:
    """The pod as it was saved, or a plain one if the snapshot does not say. It belongs to no controller."""
    pod = manifests.new_pod(name)
    saved = state.pod
    if saved is not None:
        labels = {key: value for key, value in saved.labels.items() if key not in _OWNERS_LABELS}
        annotations = {key: value for key, value in saved.annotations.items() if key not in _PLACEMENT}
        pod["metadata"] = {"name": name, "labels": labels, "annotations": annotations}
        pod["spec"] = {key: value for key, value in saved.spec.items() if key != "nodeName"}
        _drop_unsupported_probes(pod)
    else:
        pod["metadata"]["annotations"] = {}
        if not K32S.page_bytes <= state.header.memory_bytes <= LIMITS.pod_memory_default_max_bytes:
            pod["spec"]["containers"][0]["resources"] = {"limits": {"memory": str(state.header.memory_bytes)}}
    if node:
        pod["spec"]["nodeName"] = node
    return pod


def _drop_unsupported_probes(pod: Obj) -> None:
    """The API server would refuse the pod, and nobody can edit the manifest inside a snapshot."""
    for container in containers(pod):
        for probe in LISTS["probes"]:
            if (container.get(probe) or {}).keys() & LISTS["unsupported_probes"]:
                del container[probe]
                print(f"Warning: the saved {probe} is left out: {text.protections.probe()}", file=sys.stderr)


async def _set_module(cluster: Cluster, state: SavedState, pod: Obj) -> bytes | None:
    """Pins the container to the module of the state, and returns the module if this user can read it.

    Raises UserError if the cluster does not have it.
    """
    container, annotations = _container(state, pod), pod["metadata"]["annotations"]
    image = str(container.get("image", ""))
    module = module_of(image) or pod["metadata"]["name"]
    data = _carried_module(state, annotations) or await _download(cluster, module, state.image)
    if not image or data is None:
        modules = (await cluster.client.list("Module")).items
        stored = {m["metadata"]["name"]: status_of(m).get("sha256") for m in modules}
        same = next((name for name, digest in stored.items() if digest == state.image), None)
        if same:
            container["image"] = f"{NAMES.image_prefix}{same}"
            annotations.pop(NAMES.ann_wasm_base64, None)
        elif not image.startswith(NAMES.image_stored):  # else the node has it, or says that it has not
            raise _missing(state, module, stored.get(module))
    annotations[pin_of(pod, container)] = state.image
    return data


def _carried_module(state: SavedState, annotations: dict[str, str]) -> bytes | None:
    """The module of the state, if the pod's manifest has it in full instead of by its digest."""
    with suppress(ValueError):
        module = base64.b64decode(annotations.get(NAMES.ann_wasm_base64, ""))
        if hashlib.sha256(module).hexdigest() == state.image:
            return module
    return None


def _missing(state: SavedState, module: str, other: str | None) -> UserError:
    push = f"push that build: kube32-cli push {module}.wasm --name {module}"
    if other:
        return UserError(
            f"{state.shown} is from another build of module {module}: it needs SHA-256 {state.image}, but the "
            f"cluster has {other}. A snapshot is valid only for its own build; {push}",
            1,
        )
    return UserError(
        f"the module of {state.shown} is not in the cluster: {module}, SHA-256 {state.image}; {push}", 1
    )


async def _download(cluster: Cluster, module: str, digest: str) -> bytes | None:
    """The module; None if nodes cannot download it; empty if this user may not, and learns it from the pod's status."""
    path = resource_of("Module").object_path("", module, "data")
    async with await cluster.client.raw("GET", path, query={"digest": digest}) as response:
        if response.status == HTTPStatus.OK:
            return await response.read()
        return b"" if response.status == HTTPStatus.FORBIDDEN else None


async def _upload(cluster: Cluster, state: SavedState, pod: Obj) -> str:
    """Makes a Checkpoint of a snapshot from outside, and returns its name."""
    kind, name = resource_of("Checkpoint"), pod["metadata"]["name"]
    manifest = {
        "apiVersion": kind.api_version,
        "kind": kind.kind,
        "metadata": {"generateName": f"{name[:50]}-import-", "labels": {NAMES.label_trigger: "import"}},
        "spec": {"podName": name, "containerName": _container(state, pod)["name"]},
    }
    created = await cluster.client.create("Checkpoint", manifest, cluster.namespace)
    checkpoint = str(created["metadata"]["name"])
    headers = {"Content-Type": K32S.content_type, "Content-Length": str(len(state.data))}
    path = kind.object_path(cluster.namespace, checkpoint, "data")
    try:
        async with await cluster.client.raw(
            "PUT", path, headers=headers, body=state.data, timeout_s=None
        ) as response:
            await cluster.client.check(response)
    except BaseException:
        await _drop(cluster, checkpoint)
        raise
    return checkpoint


async def _drop(cluster: Cluster, checkpoint: str) -> None:
    with suppress(ApiError, OSError):  # it would go by itself after an hour
        await cluster.client.delete("Checkpoint", checkpoint, cluster.namespace)


async def _is_taken(cluster: Cluster, name: str) -> bool:
    """Whether a pod has the name, as far as this user may know."""
    try:
        return await cluster.found("Pod", name) is not None
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return False


async def _runs(cluster: Cluster, pod: Obj, shown: str) -> Obj:
    """Waits until the pod runs with its state. Raises UserError if it cannot, or takes long."""
    meta, seen = pod["metadata"], [pod]
    try:
        async with asyncio.timeout(_PATIENCE_S):
            return await _watched(cluster, seen, shown)
    except TimeoutError:
        waits = "; ".join(words for _, words in troubles_of(seen[-1])) or "it is still starting"
        raise UserError(f"pod/{meta['name']} is not running after {_PATIENCE_S} s: {waits}", 1) from None


async def _watched(cluster: Cluster, seen: list[Obj], shown: str) -> Obj:
    """Adds each state of the pod to `seen`, and returns the one in which it runs."""
    meta = seen[0]["metadata"]
    async with aclosing(states_of(cluster.client, "Pod", meta["name"], cluster.namespace)) as states:
        async for pod in states:
            if pod["metadata"]["uid"] != meta["uid"]:
                # The control plane replaces a pod that cannot be restored by one that starts afresh.
                told = f"{_restore_error(seen[-1]) or 'the restore failed'}. The pod restarted without state"
                break
            _report(seen[-1], pod)
            seen[:] = [pod]
            statuses = status_of(pod).get("containerStatuses") or []
            running = [s for s in statuses if (s.get("state") or {}).get("running")]
            if status_of(pod).get("phase") == "Running" and len(running) == len(containers(pod)):
                return pod
        else:
            cause = _restore_error(seen[-1])
            told = f"{cause}. The pod restarted without state" if cause else "the pod was deleted"
    raise UserError(f"pod/{meta['name']} did not resume from {shown}: {told}", 1)


def _report(before: Obj, pod: Obj) -> None:
    """Raises UserError if the container cannot start. Prints why the pod waits for a node, which may be temporary."""
    for reason, words in troubles_of(pod):
        if reason in HOPELESS and not _restore_error(before):
            raise UserError(f"{words}. The pod keeps retrying until you fix that or delete it", 1)
        if reason == "Unschedulable" and (reason, words) not in troubles_of(before):
            print(words, file=sys.stderr, flush=True)


def _restore_error(pod: Obj) -> str:
    for status in status_of(pod).get("containerStatuses") or []:
        ended = (status.get("state") or {}).get("terminated") or {}
        if ended.get("reason") == text.reasons.restore_error():
            return str(ended.get("message") or ended["reason"])
    return ""
