"""The verbs checkpoint and move: each creates a Checkpoint and follows it until it is finished."""

from collections.abc import Callable
from contextlib import aclosing
from pathlib import Path

from kube32.client.cluster import Cluster
from kube32.client.polling import states_of
from kube32.console.errors import UserError
from kube32.contract import K32S, KUBELET, NAMES, resource_of, text
from kube32.formats.k32s import Reader, SnapshotRefused
from kube32.model.objects import Obj, containers, node_of
from kube32.operations.migration.saved_states import WIDEST_LIMITS
from kube32.operations.programs import for_file
from kube32.operations.sinks import opened
from kube32.system.files import make_private_folder
from kube32.system.home import state_folder
from kube32.system.names import child

FINAL_PHASES = ("Saved", "Completed", "Failed")
Phase = Callable[[Obj], None]


def manifest(pod: str, action: str, target: Obj | None = None, *, keep: bool = False) -> Obj:
    """Returns a Checkpoint of `pod`. The server chooses its name."""
    checkpoint = resource_of("Checkpoint")
    spec: Obj = {"podName": pod, "action": action}
    if target:
        spec["target"] = target
    metadata: Obj = {"generateName": f"{pod[:50]}-{action.lower()}-"}
    if keep:
        metadata["annotations"] = {NAMES.ann_keep: "true"}
    return {
        "apiVersion": checkpoint.api_version,
        "kind": checkpoint.kind,
        "metadata": metadata,
        "spec": spec,
    }


async def run_checkpoint(cluster: Cluster, obj: Obj, on_phase: Phase) -> Obj:
    """Creates the Checkpoint and returns it once it is finished. `on_phase` is called once for each phase."""
    created = await cluster.client.create("Checkpoint", obj, cluster.namespace)
    return await follow(cluster, created["metadata"]["name"], on_phase)


async def follow(cluster: Cluster, name: str, on_phase: Phase) -> Obj:
    """Returns a Checkpoint once it is finished. `on_phase` is called once for each phase."""
    seen = ""
    async with aclosing(states_of(cluster.client, "Checkpoint", name, cluster.namespace)) as states:
        async for current in states:
            phase = current.get("status", {}).get("phase", "Pending")
            if phase != seen:
                seen = phase
                on_phase(current)
            if phase in FINAL_PHASES:
                return current
    raise UserError(f"checkpoint {name} was deleted before it finished", 1)


async def download(cluster: Cluster, name: str, target: str) -> int:
    """Writes the Checkpoint's data to `target` and returns the number of bytes."""
    return (await export(cluster, name, target))[0]


async def export(cluster: Cluster, name: str, target: str) -> tuple[int, str]:
    """Writes the Checkpoint's data to `target`, with the pod's Python program. Returns its size and its SHA-256."""
    path = resource_of("Checkpoint").object_path(cluster.namespace, name, "data")
    async with opened(target) as file, await cluster.client.raw("GET", path) as response:
        await cluster.client.check(response)
        data = b"".join([chunk async for chunk in response.chunks()])
        size = len(data)
        announced = int(response.headers.get("Content-Length", size))
        if size != announced:
            raise UserError(f"{target}: the download stopped after {size} of {announced} bytes; try again", 1)
        data = await for_file(cluster, target, data)
        file.write(data)
    return len(data), data[-K32S.trailer_bytes :].hex()


async def keep_copy(cluster: Cluster, name: str) -> Path:
    """Writes the Checkpoint's data to a private folder of this user, because it has Secrets. Raises UserError."""
    folder = state_folder() / "checkpoints"
    try:
        make_private_folder(folder)
    except OSError as error:
        raise UserError(
            f"checkpoint/{name} is lost when the control plane restarts, and {folder} cannot take a copy: "
            f"{error.strerror}; repeat the command with -o FILE",
            1,
        ) from None
    file = child(folder, f"{cluster.namespace}.{name}.k32s")
    await export(cluster, name, str(file))
    return file


def was_not_stored(status: Obj) -> bool:
    """Whether a Checkpoint has failed although its node sent the snapshot, as it does when the pool is full."""
    return bool(status.get("reason") == text.causes.not_stored())


async def stream(cluster: Cluster, name: str, target: str) -> tuple[int, str]:
    """Writes a new snapshot of the pod straight from its node to `target`. Returns its size and its SHA-256."""
    pod = await cluster.client.get("Pod", name, cluster.namespace)
    endpoint = KUBELET["checkpoint"]
    path = resource_of("Node").object_path("", node_of(pod), "proxy")
    path += endpoint.path(cluster.namespace, name, str(containers(pod)[0].get("name")))
    query = endpoint.query(leave="running", timeoutMs=WIDEST_LIMITS.pod_call_wait_ms)
    reader, chunks = Reader(limits=WIDEST_LIMITS, keep_memory=False), []
    async with (
        opened(target) as file,
        await cluster.client.raw("POST", path, query=query, timeout_s=None) as response,
    ):
        await cluster.client.check(response)
        try:
            async for chunk in response.chunks():
                reader.feed(chunk)
                chunks.append(chunk)
            reader.finish()
        except SnapshotRefused as refusal:
            raise UserError(f"{target}: {refusal.cause}; try again", 1) from None
        data = await for_file(cluster, target, b"".join(chunks))
        file.write(data)
    return len(data), data[-K32S.trailer_bytes :].hex()


def failure(what: str, status: Obj) -> str:
    """Why a Checkpoint failed, with every blocker on a line of its own."""
    blockers = status.get("blockers") or []
    # The message has them too, for `kubectl get`.
    message = str(status.get("message", "")).replace(", ".join(blockers) or "\n", "").rstrip(": ")
    return "\n".join([f"{what}: {message}", *(f"  blocker: {b}" for b in blockers)])
