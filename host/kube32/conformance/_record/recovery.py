"""Finds the records of other runs, and undoes what the dead ones have left."""

import asyncio
import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import orjson

from kube32.conformance._record.record import NAMESPACE, RECORD_LABEL, RENEW_S, RUN_LABEL, Undo, is_signed
from kube32.conformance.errors import Unmet
from kube32.conformance.session import Session, Settings
from kube32.conformance.side import Side
from kube32.contract import NAMES, RESOURCES, resource_of
from kube32.model.objects import Obj, containers, is_true, name_of, node_of, spec_of
from kube32.system import files

FOLDER_PREFIX = "kube32-conformance-"
_RUN = re.compile("conformance-[0-9a-f]{6}")
_SILENCE_S = 4 * RENEW_S
_PRESSURE_S = 20
_SHOWN_CHARS = 200
_RELEASE = {"metadata": {"finalizers": None}}


@contextmanager
def locked(settings: Settings) -> Iterator[None]:
    """While the lock is held, another run on this computer knows at once that this one is alive."""
    lock = files.open_fd(settings.folder / f"{settings.run}.lock", os.O_RDWR | os.O_CREAT)
    try:
        files.lock(lock, wait=True)
        yield
    finally:
        os.close(lock)


async def recover(side: Side, settings: Settings) -> bool:
    """Returns whether it has changed the cluster. It prints what it removes, and what it has to leave."""
    s = Session(side, settings, "")
    try:
        records = (await s.call("GET", f"{_path('ConfigMap')}?labelSelector={RECORD_LABEL}"))["items"]
    except Unmet as error:
        print(f"Note: cannot look for leftovers of earlier runs: {error}", flush=True)
        return False
    has_changed = False
    for record in records:
        run = name_of(record)
        try:
            if _RUN.fullmatch(run) and await _is_dead(s, run):
                print(f"Removing what the killed run {run} left in the {side.label} cluster", flush=True)
                has_changed = True
                await _undo(s, run)
        except Unmet as error:
            print(f"Note: objects of {run} remain, and the next run tries again: {error}", flush=True)
    if has_changed:
        await _await_untainted(s)
    return has_changed


async def forget(s: Session, run: str) -> None:
    """Deletes the record of a run. Raises Unmet."""
    for kind in ("ConfigMap", "Lease"):
        await s.send("DELETE", _path(kind, run))


def _path(kind: str, name: str = "") -> str:
    resource = resource_of(kind)
    return resource.object_path(NAMESPACE, name, "") if name else resource.collection_path(NAMESPACE)


async def _is_dead(s: Session, run: str) -> bool:
    for lock in Path(tempfile.gettempdir()).glob(f"{FOLDER_PREFIX}*/{run}.lock"):
        try:
            _try_lock(lock)
        except BlockingIOError:
            return False
        except OSError:  # another user's
            continue
        shutil.rmtree(lock.parent, ignore_errors=True)
        return True
    print(f"Waiting up to {_SILENCE_S} s to see whether the run {run} is still alive...", flush=True)
    first = await _holder(s, run)
    for _ in range(_SILENCE_S):
        await asyncio.sleep(1)
        if await _holder(s, run) != first:
            return False
    return True


def _try_lock(path: Path) -> None:
    lock = files.open_fd(path, os.O_RDWR)
    try:
        files.lock(lock)
    finally:
        os.close(lock)


async def _holder(s: Session, run: str) -> str:
    response = await s.send("GET", _path("Lease", run))
    return str(spec_of(response.body).get("holderIdentity")) if response.code == 200 else ""


async def _undo(s: Session, run: str) -> None:
    """The record is read again, because another run may have undone it meanwhile."""
    response = await s.send("GET", _path("ConfigMap", run))
    if response.code == 404:
        return
    try:
        data = response.body["data"]
        requests = [Undo.read(stored) for stored in orjson.loads(data["undo"])]
        modules = data["modules"].split()
    except ValueError, LookupError, TypeError, AttributeError:
        raise Unmet(f"its record is damaged: kubectl delete -n {NAMESPACE} configmap/{run}") from None
    if not is_signed(s.side.access, response.body):
        _list_left(run, [one for one in requests if not _is_harmless(one, run)], modules)
        requests, modules = [one for one in requests if _is_harmless(one, run)], []
    for method, path, body in reversed(requests):
        headers = {"Content-Type": "application/json-patch+json"} if isinstance(body, list) else None
        await s.send(method, path, body, headers)  # a change that was never made is refused
    for kind in ("ConfigMap", "Secret"):
        for obj in (await s.call("GET", f"{_path(kind)}?labelSelector={RUN_LABEL}={run}"))["items"]:
            await s.send("DELETE", _path(kind, name_of(obj)))
    await _list_cordons(s, requests)
    await _delete_stranded_pods(s, run)
    await _delete_named(s, run)
    await _delete_unused_modules(s, modules)
    await forget(s, run)


def _is_harmless(request: Undo, run: str) -> bool:
    """Whether it only removes an object that has the run's name, or is in a namespace that has it."""
    name = "[a-z0-9][a-z0-9.-]*"
    own = f"{run}[a-z0-9.-]*"
    places = (
        f"namespaces/{own}/[a-z]+(/{name})?",
        f"namespaces/{NAMES.lease_namespace}/leases/{own}",
        f"[a-z]+/{own}",
    )
    path = rf"/(api|apis/{name})/v1/({'|'.join(places)})(\?gracePeriodSeconds=0)?"
    is_removal = (request.method, request.body) in (("DELETE", None), ("PATCH", _RELEASE))
    return is_removal and re.fullmatch(path, request.path) is not None


def _list_left(run: str, requests: list[Undo], modules: list[str]) -> None:
    requests = [*requests, *(Undo("DELETE", resource_of("Module").object_path("", name)) for name in modules)]
    if requests:
        print(
            f"Note: the record of {run} is not signed with your credential, so these requests were not sent:"
        )
    for method, path, body in requests:
        line = f"{method} {path} {'' if body is None else body}".rstrip()
        print(f"    {line[:_SHOWN_CHARS].encode('unicode_escape').decode()}", flush=True)


async def _list_cordons(s: Session, requests: list[Undo]) -> None:
    """Nothing shows whether the cordon of a node that the run has changed is also the user's."""
    changed = {one.path for one in requests}
    for node in await s.items("Node"):
        name = name_of(node)
        if spec_of(node).get("unschedulable") and s.path("Node", name) in changed:
            print(
                f"Note: the run may have cordoned node {name}; unless you need that: kubectl uncordon {name}",
                flush=True,
            )


async def _delete_stranded_pods(s: Session, run: str) -> None:
    """No kubelet would confirm the deletion of a pod whose node is off."""
    ready = {name_of(node) for node in await s.items("Node") if is_true(node, "Ready")}
    for pod in await s.items("Pod"):
        namespace = pod["metadata"]["namespace"]
        if namespace.startswith(run) and node_of(pod) not in ready:
            path = resource_of("Pod").object_path(namespace, name_of(pod), "")
            await s.send("DELETE", f"{path}?gracePeriodSeconds=0")


async def _delete_named(s: Session, run: str) -> None:
    """Namespaces go first, because their pods use the Modules."""
    kinds = [one.kind for one in RESOURCES if not one.namespaced and one.kind in s.side.served]
    for kind in sorted(set(kinds), key=lambda kind: (kind != "Namespace", kind)):
        listed = await s.send("GET", s.path(kind))
        for obj in listed.body["items"] if listed.code == 200 else ():
            if name_of(obj).startswith(run):
                await s.delete(kind, name_of(obj))


async def _delete_unused_modules(s: Session, modules: list[str]) -> None:
    """The user may have deployed the same driver since."""
    images = [str(one.get("image")) for pod in await s.items("Pod") for one in containers(pod)]
    for name in modules:
        if not any(name in image for image in images):
            await s.delete("Module", name)


async def _await_untainted(s: Session) -> None:
    """The taints of a cordon and of memory pressure outlast their causes for a moment."""

    def is_stale(node: Obj) -> bool:
        keys = {taint["key"].rpartition("/")[2] for taint in spec_of(node).get("taints") or ()}
        is_open = is_true(node, "Ready") and not spec_of(node).get("unschedulable")
        return is_open and not keys.isdisjoint(("unschedulable", "memory-pressure"))

    with suppress(Unmet, TimeoutError):
        async with asyncio.timeout(_PRESSURE_S):
            await s.until(
                "taints to clear", lambda: s.items("Node"), lambda nodes: not any(map(is_stale, nodes))
            )
