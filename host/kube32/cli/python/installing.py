"""Checks that a cluster can take a Python program, and gives it the runtime that all programs share."""

import sys
from collections.abc import Sequence
from http import HTTPStatus
from pathlib import Path

import orjson

from kube32.cli import _delivery, manifests
from kube32.cli._programs import plain_program
from kube32.cli._release_defaults import EARLIER
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.cli.modules import push
from kube32.client.api import ApiError
from kube32.contract import NAMES, limits_for
from kube32.formats._programs import as_reference
from kube32.formats.objects import (
    Obj,
    annotation,
    controller_of,
    labels_of,
    name_of,
    spec_of,
    status_of,
)
from kube32.python import _memory, archive, program, runtime
from kube32.python.program import Program
from kube32.sdk.errors import SdkError
from kube32.wasm.minimum import MinimumMemory

PROGRAM_CHARS = 24 << 10
"""For the project's own modules."""
SMALL_BOARD_PROGRAM_CHARS = _delivery.SMALL_BOARD_PLAIN_CHARS
"""For a whole program on a board without PSRAM that still runs release 0.4.0."""
MINIMUM = MinimumMemory(48 << 10, 64 << 10, "the Python runtime and a small heap", is_exact=False)
_USERS = ("Pod", "Deployment", "DaemonSet", "Job", "Device", "Checkpoint")
# With its translated code, each takes about 700 KB of a board's flash, which must also hold the pods at a shutdown.
_BOARD_RUNTIMES = 2
# A board's control plane stores every module. With their translated code, this much leaves flash for its pods.
_BOARD_MODULE_BYTES = 768 << 10


def read(file: Path, defaults: str = "") -> Program:
    """As program.read, and checks the size. Raises CliError."""
    try:
        found = program.read(file, is_of_0_4=defaults == EARLIER)
    except SdkError as error:
        raise CliError(str(error), error.code) from None
    if (size := len(archive.program(found.modules))) > PROGRAM_CHARS:
        largest = max(found.modules, key=lambda name: len(found.modules[name]))
        raise CliError(
            f"{file}: the program takes {size} bytes with its modules, compiled and packed, and the limit is "
            f"{PROGRAM_CHARS}; its largest module is {largest}",
            1,
        )
    return found


def default_memory(found: Program, *, is_device: bool) -> str:
    """It covers the program and the library modules that it loads, with a margin."""
    forms = [found, found.compact] if is_device and found.compact else [found]
    return f"{min(_default_bytes(form, is_device=is_device) for form in forms) >> 10}Ki"


def _default_bytes(found: Program, *, is_device: bool) -> int:
    return _memory.default_bytes(
        found.code_bytes,
        found.other_heap_bytes,
        is_device=is_device,
        is_compact=found.is_compact,
        makes_calls="requests.py" in found.library,
    )


def image() -> str:
    """The image of the runtime."""
    return NAMES.image_prefix + runtime.runtime().name


def program_of(obj: Obj) -> str:
    """The packed program of a Device, a pod or a workload, or "". A stored object may have only a reference."""
    if obj["kind"] == "Device":
        return str(spec_of(obj).get("python") or "")
    return annotation(manifests.pod_of(obj) or {}, NAMES.ann_python_code) or ""


async def reload(cluster: Cluster, pod: Obj, code: str) -> None:
    """Gives a running pod another program. Raises CliError if its node needs an update."""
    nodes = await _listed(cluster, "Node") or []
    await annotate(
        cluster, pod, NAMES.ann_python_code, _delivery.form_for(code, pod | {"kind": "Pod"}, nodes)
    )


async def pods_of(cluster: Cluster, name: str) -> list[Obj]:
    """The Python pod of this name, or those of the workload or Device."""
    pods = (await cluster.client.list("Pod", cluster.namespace)).items
    named = [pod for pod in pods if name in (name_of(pod), (controller_of(pod) or {}).get("name"))]
    return [pod for pod in named if annotation(pod, NAMES.ann_python_code)]


async def annotate(cluster: Cluster, pod: Obj, key: str, value: str | None) -> None:
    """The only way in which code reaches a running pod. It needs the permission to patch the pod."""
    await cluster.client.patch(
        "Pod", name_of(pod), {"metadata": {"annotations": {key: value}}}, cluster.namespace
    )


async def prepare(cluster: Cluster, objects: Sequence[Obj]) -> None:
    """Call it before the objects are applied; it wraps their programs. After a CliError, no workload has changed."""
    if not (scripted := [obj for obj in objects if program_of(obj)]):
        return
    nodes = await _listed(cluster, "Node") or []
    for obj in scripted:
        _delivery.wrap(obj, nodes)
    await _install(cluster, nodes)
    for obj in scripted:
        await _undo_reload(cluster, obj)


async def _listed(cluster: Cluster, kind: str) -> list[Obj] | None:
    """In all namespaces. None if this user may not see them."""
    try:
        return (await cluster.client.list(kind)).items
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return None


async def _install(cluster: Cluster, nodes: list[Obj]) -> None:
    wanted = runtime.runtime()
    listed = await _listed(cluster, "Module")
    if listed is None and await _admits_runtime(cluster):
        return
    modules = listed or []
    if any(name_of(m) == wanted.name and status_of(m).get("sha256") == wanted.digest for m in modules):
        return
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
            await cluster.client.delete("Module", wanted.name)
            advice = "delete what is unused of kubectl get modules"
        else:
            raise
        raise CliError(
            f"nothing was changed: the cluster cannot store the Python runtime ({len(wanted.data)} bytes): "
            f"{error.message}; {advice}",
            1,
        ) from None


async def _admits_runtime(cluster: Cluster) -> bool:
    """Whether the cluster has the runtime, for a user who may not list Modules. Admission pins a pod's Module."""
    wanted = runtime.runtime()
    spec = {"containers": [{"name": "main", "image": image()}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": wanted.name}, "spec": spec}
    try:
        admitted = await cluster.client.apply(
            "Pod", pod, cluster.namespace, manager=wanted.name, dry_run=True
        )
    except ApiError:  # the cluster is full, or this user creates pods only through workloads
        pods = (await cluster.client.list("Pod", cluster.namespace)).items
        return any(annotation(each, NAMES.ann_wasm_sha256) == wanted.digest for each in pods)
    return annotation(admitted, NAMES.ann_wasm_sha256) == wanted.digest


def _check_flash(nodes: list[Obj], runtimes: list[str], module_bytes: int) -> None:
    """Refuses a further runtime that would leave a board no flash to save its pods in."""
    boards = [
        node for node in nodes if _delivery.memory_of(node) <= limits_for("board-psram").node_memory_bytes
    ]
    if boards and len(runtimes) >= _BOARD_RUNTIMES:
        raise CliError(
            f"nothing was changed: a board's flash holds {_BOARD_RUNTIMES} Python runtimes, and "
            f"{' and '.join(runtimes)} are in use; delete the workloads of one, and deploy them again",
            1,
        )
    size = len(runtime.runtime().data)
    if (
        any(NAMES.label_control_plane in labels_of(node) for node in boards)
        and module_bytes + size > _BOARD_MODULE_BYTES
    ):
        raise CliError(
            f"nothing was changed: the control plane's flash has no space for the Python runtime ({size} bytes), "
            f"because modules take {module_bytes} of {_BOARD_MODULE_BYTES} bytes; see kubectl get modules",
            1,
        )


def _is_runtime(module: Obj, other_than: str) -> bool:
    digest = status_of(module).get("sha256")
    return bool(digest) and name_of(module) == runtime.name_for(str(digest)) != other_than


async def _remove_unused(cluster: Cluster, names: list[str]) -> list[str]:
    """Deletes the runtimes that no object mentions, also in its history. Returns the others."""
    users = [await _listed(cluster, kind) for kind in _USERS] if names else []
    if None in users:
        return names
    mentioned = orjson.dumps(users).decode()
    for name in names:
        if name.removeprefix(runtime.NAME_PREFIX) not in mentioned:
            await cluster.client.delete("Module", name)
            print(f"module.kube32.io/{name} deleted: nothing uses this Python runtime", file=sys.stderr)
    return [name for name in names if name.removeprefix(runtime.NAME_PREFIX) in mentioned]


async def _undo_reload(cluster: Cluster, obj: Obj) -> None:
    """`dev` changes only the pods. If it was killed, applying an unchanged object would leave them its program."""
    current = await cluster.found(obj["kind"], name_of(obj))
    wanted = as_reference(program_of(obj))
    if current is None or as_reference(program_of(current | {"kind": obj["kind"]})) != wanted:
        return
    for pod in await pods_of(cluster, name_of(obj)):
        running = annotation(pod, NAMES.ann_python_code) or ""
        if as_reference(running) == wanted:
            continue
        # Without the flag, it is a pod of an earlier revision, which its controller replaces.
        code = await plain_program(cluster, running)
        if code is None or archive.flags_of(code) & archive.SURVIVES_ERRORS:
            await annotate(cluster, pod, NAMES.ann_python_code, program_of(obj))
