"""Checks a memory limit against what the module needs, and suggests a limit that works."""

from collections.abc import Sequence

from kube32.console.errors import UserError
from kube32.console.findings import Finding, Place
from kube32.contract import K32S
from kube32.model.needs import amounts
from kube32.model.objects import Obj, node_of, spec_of, status_of
from kube32.wasm.minimum import MinimumMemory


def quantity(size: int) -> str:
    """A size as --memory takes it."""
    return str(size) if size % 1024 else f"{size // 1024}Ki"


def check_limit(name: str, limit: int | None, minimum: MinimumMemory) -> list[Finding]:
    """Raises UserError if the module cannot run within `limit` bytes. Returns a warning if it may not."""
    if limit is None:
        return []
    advice = f"use --memory {quantity(minimum.recommended)}"
    if limit < minimum.required:
        raise UserError(
            f"the memory limit {quantity(limit)} is too small: {name} needs at least {minimum.required} bytes; {advice}"
        )
    if limit < minimum.recommended and minimum.is_exact:
        return [
            Place().warning(
                f"with the memory limit {quantity(limit)}, {name} may run out of memory; {advice}"
            )
        ]
    return []


def fit_advice(limit: int | None, minimum: MinimumMemory) -> str:
    """What to try if no node has enough memory, or "" if the pod cannot be made smaller."""
    taken = K32S.page_bytes if limit is None else limit
    if minimum.recommended >= taken:
        return ""
    return f"the pod takes {quantity(taken)} of memory, but can run with --memory {quantity(minimum.recommended)}"


def check_capacity(pod: Obj, nodes: Sequence[Obj], advice: str) -> None:
    """Raises UserError if the scheduler would find nodes with the pod's hardware, but none with enough memory."""
    if cause := shortage(pod, nodes, advice):
        raise UserError(f"nothing was changed: the pod {cause}", 1)


def shortage(pod: Obj, nodes: Sequence[Obj], advice: str) -> str:
    """Describes how the pod's request exceeds every node with its hardware, or returns "" if it does not."""
    resources = [container.get("resources") or {} for container in spec_of(pod).get("containers") or []]
    requests = [amounts((one.get("limits") or {}) | (one.get("requests") or {})) for one in resources]
    needed = sum(request.get("memory", 0) for request in requests)
    hardware = {name for request in requests for name, count in request.items() if "/" in name and count}
    offers = {node["metadata"]["name"]: amounts(status_of(node).get("allocatable")) for node in nodes}
    possible = [
        (offer.get("memory", needed), name) for name, offer in offers.items() if hardware <= offer.keys()
    ]
    most, largest = max(possible, default=(needed, ""))
    if needed <= most or node_of(pod):
        return ""
    return (
        f"requests {quantity(needed)} of memory, and the largest node that could run it, {largest}, "
        f"has {quantity(most)}" + (f"; {advice}" if advice else "")
    )
