"""Admission of the first release's pods: the module in kube32.io/wasm, and the mark that keeps them off boards."""

from contextlib import suppress
from typing import Protocol, runtime_checkable

from kube32.api.admission.annotations import annotation_path
from kube32.api.admission.problems import Problems
from kube32.contract import Limits, resource_of, text
from kube32.formats.legacy import ABI_MARK, WASM, embedded_module, lacks_abi
from kube32.formats.objects import Obj, annotation, metadata_of, node_of, status_of
from kube32.formats.pins import pins
from kube32.formats.wasm_module import ModuleRefused, parse_module
from kube32.store import Store


@runtime_checkable
class AbiLookup(Protocol):
    """An optional extension of ModuleLookup."""

    def is_legacy(self, digest: str) -> bool:
        """Whether the module is stored and uses the legacy ABI."""


def check_embedded(pod: Obj, problems: Problems) -> None:
    """Checks the module in kube32.io/wasm, if the pod or template runs it."""
    module = embedded_module(pod)
    if module is None:
        return
    try:
        parse_module(module, problems.limits)
    except ModuleRefused as refused:
        problems.invalid(
            annotation_path(WASM), "...", refused.cause if module else text.admission.embedded_form()
        )


def mark_abi(pod: Obj, modules: AbiLookup, limits: Limits) -> bool:
    """Sets or removes kube32.io/legacy-abi to match the pod's pinned modules. Returns whether the pod changed."""
    annotations = metadata_of(pod).get("annotations") or {}
    legacy = any(map(modules.is_legacy, pins(annotations).values()))
    if not legacy and (module := embedded_module(pod)):  # it is stored only after the pod
        with suppress(ModuleRefused):
            legacy = parse_module(module, limits).legacy
    if legacy == (ABI_MARK in annotations):
        return False
    others = {name: value for name, value in annotations.items() if name != ABI_MARK}
    pod["metadata"]["annotations"] = others | ({ABI_MARK: "true"} if legacy else {})
    return True


def explain_abi(pod: Obj, store: Store) -> None:
    """Sets status.message of a legacy pod on a board, whose kubelet reports only a bad signature or a trap."""
    if annotation(pod, ABI_MARK) and node_of(pod):
        node = store.get(resource_of("Node").object_key("", node_of(pod)))
        if node is not None and lacks_abi(node.obj, pod):
            pod["status"] = {**status_of(pod), "message": text.node_refusals.legacy_abi()}
