"""Checks that a cluster can take a Python program, and gives it the runtime that all programs share."""

import sys
from collections.abc import Sequence
from http import HTTPStatus

import orjson

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import NAMES, limits_for
from kube32.model.objects import Obj, annotation, labels_of, name_of, status_of
from kube32.model.programs import as_reference
from kube32.operations.programs import plain_program
from kube32.operations.push import push
from kube32.operations.python_pods import annotate, list_if_allowed, pods_running
from kube32.project import delivery
from kube32.project.python.programs import RUNTIME_PREFIXES, program_of
from kube32.python import runtime
from kube32.python.packing import archive

_USERS = ("Pod", "Deployment", "DaemonSet", "Job", "Device", "Checkpoint")
# With its translated code, each takes about 700 KB of a board's flash, which must also hold the pods at a shutdown.
_BOARD_RUNTIMES = 2
# A board's control plane stores every module. With their translated code, this much leaves flash for its pods.
_BOARD_MODULE_BYTES = 768 << 10


async def prepare(cluster: Cluster, objects: Sequence[Obj]) -> None:
    """Call it before the objects are applied; it wraps their programs. After a UserError, no workload has changed."""
    if not (scripted := [obj for obj in objects if program_of(obj)]):
        return
    nodes = await list_if_allowed(cluster, "Node") or []
    for obj in scripted:
        delivery.wrap(obj, nodes)
    await _install(cluster, nodes, runtime.runtime())
    for obj in scripted:
        await _undo_reload(cluster, obj)


async def _is_installed(cluster: Cluster, modules: list[Obj] | None, wanted: runtime.Runtime) -> bool:
    if modules is None:
        return await _admits_runtime(cluster, wanted)
    return any(name_of(m) == wanted.name and status_of(m).get("sha256") == wanted.digest for m in modules)


async def _install(cluster: Cluster, nodes: list[Obj], wanted: runtime.Runtime) -> None:
    listed = await list_if_allowed(cluster, "Module")
    if await _is_installed(cluster, listed, wanted):
        return
    modules = listed or []
    runtimes = [name_of(module) for module in modules if _is_runtime(module, wanted.name)]
    others = await _remove_unused(cluster, runtimes)
    kept = [module for module in modules if name_of(module) in others or name_of(module) not in runtimes]
    _check_flash(nodes, others, sum(status_of(module).get("sizeBytes", 0) for module in kept))
    try:
        await push(cluster, wanted.file, wanted.name)
    except ApiError as error:
        if error.code == HTTPStatus.FORBIDDEN:
            advice = "ask an administrator to deploy any Python program once"
        elif error.code in (HTTPStatus.INSUFFICIENT_STORAGE, HTTPStatus.REQUEST_ENTITY_TOO_LARGE):
            advice = "delete what is unused of kubectl get modules"
        else:
            raise
        raise UserError(
            f"nothing was changed: the cluster cannot store the Python runtime ({len(wanted.data)} bytes): "
            f"{error.message}; {advice}",
            1,
        ) from None


async def _admits_runtime(cluster: Cluster, wanted: runtime.Runtime) -> bool:
    """Whether the cluster has the runtime, for a user who may not list Modules. Admission pins a pod's Module."""
    spec = {"containers": [{"name": "main", "image": NAMES.image_prefix + wanted.name}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": wanted.name}, "spec": spec}
    try:
        admitted = await cluster.client.apply(
            "Pod", pod, cluster.namespace, manager=wanted.name, dry_run=True
        )
    except ApiError:  # the cluster is full, or this user creates pods only through workloads
        pods = (await cluster.client.list("Pod", cluster.namespace)).items
        return any(annotation(each, NAMES.ann_wasm_sha256) == wanted.digest for each in pods)
    return annotation(admitted, NAMES.ann_wasm_sha256) == wanted.digest


def _boards(nodes: list[Obj]) -> list[Obj]:
    return [node for node in nodes if delivery.memory_of(node) <= limits_for("board-psram").node_memory_bytes]


def _check_flash(nodes: list[Obj], runtimes: list[str], module_bytes: int) -> None:
    """Refuses a further runtime that would leave a board no flash to save its pods in."""
    boards = _boards(nodes)
    if boards and len(runtimes) >= _BOARD_RUNTIMES:
        raise UserError(
            f"nothing was changed: a board's flash holds {_BOARD_RUNTIMES} Python runtimes, and "
            f"{' and '.join(runtimes)} are in use; delete the workloads of one, and deploy them again. "
            "Checkpoints also use a runtime: see kubectl get checkpoints -A",
            1,
        )
    size = len(runtime.runtime().data)
    if (
        any(NAMES.label_control_plane in labels_of(node) for node in boards)
        and module_bytes + size > _BOARD_MODULE_BYTES
    ):
        raise UserError(
            f"nothing was changed: the control plane's flash has no space for the Python runtime ({size} bytes), "
            f"because modules take {module_bytes} of {_BOARD_MODULE_BYTES} bytes; see kubectl get modules",
            1,
        )


def _is_runtime(module: Obj, other_than: str) -> bool:
    digest = status_of(module).get("sha256")
    names = {prefix + str(digest)[: runtime.DIGEST_CHARS] for prefix in RUNTIME_PREFIXES}
    return bool(digest) and name_of(module) in names - {other_than}


async def _in_use(cluster: Cluster, names: list[str]) -> list[str]:
    """The runtimes whose digest an object mentions, also in its history. All, if this user cannot tell."""
    users = [await list_if_allowed(cluster, kind) for kind in _USERS] if names else []
    mentioned = orjson.dumps(users).decode()
    return [name for name in names if None in users or name.rpartition("-")[2] in mentioned]


async def _remove_unused(cluster: Cluster, names: list[str]) -> list[str]:
    """Deletes the runtimes that are not in use. Returns the others."""
    used = await _in_use(cluster, names)
    for name in names:
        if name not in used:
            await cluster.client.delete("Module", name)
            print(f"module.kube32.io/{name} deleted: nothing uses this Python runtime", file=sys.stderr)
    return used


async def _undo_reload(cluster: Cluster, obj: Obj) -> None:
    """`dev` changes only the pods. If it was killed, applying an unchanged object would leave them its program."""
    current = await cluster.found(obj["kind"], name_of(obj))
    wanted = as_reference(program_of(obj))
    if current is None or as_reference(program_of(current | {"kind": obj["kind"]})) != wanted:
        return
    for pod in await pods_running(cluster, obj):
        running = annotation(pod, NAMES.ann_python_code) or ""
        if as_reference(running) == wanted:
            continue
        # Without the flag, it is a pod of an earlier revision, which its controller replaces.
        code = await plain_program(cluster, running)
        if code is None or archive.flags_of(code) & archive.SURVIVES_ERRORS:
            try:
                await annotate(cluster, pod, NAMES.ann_python_code, program_of(obj))
            except ApiError as error:
                if error.code != HTTPStatus.NOT_FOUND:  # a rollout may have deleted it since the listing
                    raise
