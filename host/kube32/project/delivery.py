"""Gives a program the form in which it reaches a cluster (model/programs.py)."""

import sys
from collections.abc import Collection

from kube32.boards.capacity.resources import PROGRAM_BYTES
from kube32.console.errors import UserError
from kube32.contract import NAMES, limits_for
from kube32.model.needs import amounts
from kube32.model.objects import Obj, metadata_of, name_of, node_of, spec_of, status_of
from kube32.model.programs import as_upload, is_plain, stored_bytes
from kube32.project import manifests


def memory_of(node: Obj) -> int:
    """The memory of the largest pod that it takes."""
    return amounts(status_of(node).get("allocatable")).get("memory", sys.maxsize)


def wrap(obj: Obj, nodes: Collection[Obj]) -> None:
    """Applies `form_for` in place, if the object has a program."""
    if obj["kind"] == "Device":
        holder, key = obj.get("spec"), "python"
    else:
        holder, key = metadata_of(manifests.pod_of(obj) or {}).get("annotations"), NAMES.ann_python_code
    if isinstance(holder, dict) and isinstance(code := holder.get(key), str) and code:
        holder[key] = form_for(code, obj, nodes)


def form_for(program: str, obj: Obj, nodes: Collection[Obj]) -> str:
    """The program as it is sent for this Device, pod or workload. Raises UserError if no node can take it."""
    if is_plain(program):
        _check_stored_size(program, obj, nodes)
    return as_upload(program)


def _is_small_board(node: Obj) -> bool:
    return memory_of(node) <= limits_for("board").node_memory_bytes


def _check_stored_size(program: str, obj: Obj, nodes: Collection[Obj]) -> None:
    """A board without PSRAM would refuse the download only after the previous version has stopped."""
    size, limit = stored_bytes(program), limits_for("board").module_bytes
    candidates = _candidates(obj, nodes) if size > limit else []
    if candidates and all(map(_is_small_board, candidates)):
        shortage = PROGRAM_BYTES.shortage.format(
            user=name_of(obj), place=f"node {name_of(candidates[0])}", offered=limit, used=size
        )
        raise UserError(f"nothing was changed: {shortage}", 1)


def _candidates(obj: Obj, nodes: Collection[Obj]) -> list[Obj]:
    pod = manifests.pod_of(obj)
    if bound := node_of(pod or obj):
        return [node for node in nodes if name_of(node) == bound]
    limits = (
        manifests.container_of(pod, name_of(obj)).get("resources", {}).get("limits", {})
        if pod
        else spec_of(obj)
    )
    memory = amounts({"memory": limits.get("memory", 0)}).get("memory", 0)
    return [node for node in nodes if memory <= memory_of(node)]
