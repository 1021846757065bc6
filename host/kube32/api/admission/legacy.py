"""Admission of the first release's pods: the module in kube32.io/wasm, and the mark that keeps them off boards."""

from contextlib import suppress
from typing import Protocol, runtime_checkable

from kube32.api.admission.annotations import annotation_path
from kube32.api.admission.problems import Problems
from kube32.contract import Limits
from kube32.formats.legacy import ABI_MARK, WASM, embedded_module
from kube32.formats.objects import Obj, metadata_of
from kube32.formats.pins import pins
from kube32.formats.wasm_module import ModuleRefused, parse_module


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
            annotation_path(WASM), "...", str(refused) if module else "must be a module in base64"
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
