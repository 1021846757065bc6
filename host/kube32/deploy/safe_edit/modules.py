"""Uploads a plan's modules before its first change, if a board's module storage is nearly full.

A preview stores one module at a time, and then releases it. The next module, or that of a built-in driver, can
take its place. Here temporary Module objects keep all of them until their own objects do.
"""

import base64
import hashlib
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, suppress
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES
from kube32.contract.devices import DRIVERS, driver_module
from kube32.deploy import inventory
from kube32.deploy.plan import Plan
from kube32.model.objects import Obj, annotation, labels_of, name_of, spec_of, status_of
from kube32.operations import objects
from kube32.operations.push import upload
from kube32.project import manifests

_TIGHT_BYTES = CONSTANTS.cluster_module_bytes // 2


def refusal(subject: str, error: ApiError) -> Exception:
    """The error to raise for a refused object. The API server names a module in it only by its annotation."""
    if error.code != HTTPStatus.INSUFFICIENT_STORAGE:
        return error
    return UserError(f"nothing was changed: {_about(subject, NAMES.ann_wasm_base64, error)}", 1)


def _about(subject: str, name: str, error: ApiError) -> str:
    return error.message.replace(f"module {name}", f"the module of {subject}", 1)


async def reserve(cluster: Cluster, plan: Plan) -> None:
    """Call it within `released`, once the Python runtime is installed. Raises UserError."""
    wanted = dict(_modules_of(plan))
    is_only_change = len(wanted) == 1 and not any(step.restarts for step in plan.steps)
    if not wanted or is_only_change or not await _is_tight(cluster, plan):
        return
    plan.has_reserved_modules = True
    for number, (subject, data) in enumerate(wanted.items()):
        name = f"{_prefix(cluster)}{number}"
        try:
            await upload(cluster, data, name)
        except ApiError as error:
            if error.code == HTTPStatus.INSUFFICIENT_STORAGE:
                raise UserError(f"nothing was changed: {_about(subject, name, error)}", 1) from None
            return  # the user may not push, or the store is full; the objects themselves may still fit


@asynccontextmanager
async def released(cluster: Cluster, plan: Plan) -> AsyncIterator[None]:
    """Deletes the temporary Modules at its end."""
    try:
        yield
    finally:
        if plan.has_reserved_modules:
            await delete_temporary(cluster)


async def delete_temporary(cluster: Cluster) -> None:
    """Also those of a command that was killed. If this fails, the next command that takes the lock tries again."""
    with suppress(ApiError, OSError):
        for module in (await cluster.client.list("Module", metadata_only=True)).items:
            if name_of(module).startswith(_prefix(cluster)):
                await cluster.client.delete("Module", name_of(module))


def _prefix(cluster: Cluster) -> str:
    """Commands in one namespace lock each other out."""
    return f"deploy-in-progress-{hashlib.sha256(cluster.namespace.encode()).hexdigest()[:8]}-"


async def _is_tight(cluster: Cluster, plan: Plan) -> bool:
    nodes = (plan.inventory.nodes or {}).items()
    boards = [name for name, node in nodes if _is_board_control_plane(node)]
    if not boards:
        return False
    if plan.budgets.get(boards[0], {}).get("flashFreeBytes", _TIGHT_BYTES) < _TIGHT_BYTES:
        return True
    modules = await inventory._if_allowed(cluster, "Module") or []
    return sum(status_of(module).get("sizeBytes", 0) for module in modules) > _TIGHT_BYTES


def _is_board_control_plane(node: Obj) -> bool:
    is_board = annotation(node, NAMES.ann_firmware_kind) or NAMES.label_board in labels_of(node)
    return bool(is_board) and NAMES.label_control_plane in labels_of(node)


def _modules_of(plan: Plan) -> Iterator[tuple[str, bytes]]:
    """Those of the pods that the plan starts, each with its user. The control plane stores a built-in driver's."""
    stored = {spec_of(device).get("driver") for device in plan.inventory.devices.values()}
    for step in plan.steps:
        spec = spec_of(step.after)
        if spec.get("driver") in DRIVERS and spec["driver"] not in stored and not spec.get("image"):
            stored.add(spec["driver"])
            yield f"device/{step.name}", driver_module(spec["driver"])
    texts = {
        f"device/{step.name}": spec_of(step.manifest).get("python") for step in plan.steps if step.restarts
    }
    if plan.rules and plan.rules_outcome in ("created", "restarted"):
        texts[f"rules/{plan.rules.rule_set.name}"] = _code_in(plan.rules.pod)
    for change in plan.changes:
        if change.restarts:
            texts[objects.short_title(change.manifest)] = _code_in(manifests.pod_of(change.manifest) or {})
    for subject, code in texts.items():
        with suppress(ValueError):  # a reference, or a program in the plain form
            if (data := base64.b64decode(code or "", validate=True)).startswith(b"\0asm"):
                yield subject, data


def _code_in(pod: Obj) -> str | None:
    return annotation(pod, NAMES.ann_wasm_base64) or annotation(pod, NAMES.ann_python_code)
