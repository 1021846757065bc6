"""Chooses the form in which a program reaches a cluster (formats/_programs.py).

Nodes of release 0.4.0 read only the plain form, which they hold in their heap.
"""

import sys
from collections.abc import Collection

from kube32.cli import manifests
from kube32.cli.errors import CliError
from kube32.contract import NAMES, limits_for
from kube32.formats._capacity.resources import PROGRAM_BYTES
from kube32.formats._programs import as_upload, is_plain, resolves_references, stored_bytes
from kube32.formats.needs import amounts
from kube32.formats.objects import Obj, labels_of, metadata_of, name_of, node_of, spec_of, status_of
from kube32.python import archive

PLAIN_CHARS = 24 << 10
SMALL_BOARD_PLAIN_CHARS = 4 << 10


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
    """The program as it is sent for this Device, pod or workload. Raises CliError if no node can take it."""
    if not is_plain(program):
        return program
    if not nodes:  # they are unknown, and all take a small plain program
        return program if len(program) <= SMALL_BOARD_PLAIN_CHARS else as_upload(program)
    _check_stored_size(program, obj, nodes)
    outdated = [node for node in nodes if not resolves_references(node)]
    if not outdated:
        return as_upload(program)
    candidates = _candidates(obj, nodes)
    has_small_board = any(map(_is_small_board, candidates))
    limit = SMALL_BOARD_PLAIN_CHARS if has_small_board else PLAIN_CHARS
    if len(program) <= limit:
        return program
    if len(smaller := archive._without_font(program)) <= limit:
        print(
            f"kube32-cli: warning: {name_of(obj)} can draw only ASCII in size 1 until you update Kube32 on "
            + ", ".join(sorted(map(name_of, outdated))),
            file=sys.stderr,
        )
        return smaller
    blockers = {name_of(node) for node in outdated if NAMES.label_control_plane in labels_of(node)}
    if not any(map(resolves_references, candidates)):
        blockers.update(map(name_of, candidates))
    if blockers:
        raise CliError(
            f"{name_of(obj)}: the program takes {len(program)} bytes, compiled and packed with its library modules, "
            f"and the limit is {limit} until you update Kube32 on {', '.join(sorted(blockers))}; "
            "for a board, run kube32-build update NODE",
            1,
        )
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
        raise CliError(f"nothing was changed: {shortage}", 1)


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
