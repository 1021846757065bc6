"""Converts the objects that earlier releases stored, when the store opens.

A converted template is a new revision, so its workload rolls once. The firmware's counterpart is
firmware/src/api/data/migrations.cpp.
"""

import base64
import logging
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial

from kube32.api.admission.modules import template_of
from kube32.api.admission.revisions import WORKLOADS
from kube32.api.data.module_store import ModuleStore, newest
from kube32.api.kinds.pods import default_admitted
from kube32.contract import NAMES, resource_of
from kube32.contract.devices import BUILT_IN_DIGITS, UNLABELED_DIGESTS
from kube32.model.migrations import OLD_ANNOTATIONS, current_annotations
from kube32.model.objects import Obj, labels_of, metadata_of, name_of, spec_of, status_of
from kube32.store import Entry, Store, StoreError

_LOG = logging.getLogger(__name__)


def migrate(store: Store, modules: ModuleStore) -> None:
    """An object that cannot be written, as on a full disk, stays as it is until the next start."""
    for kind in ("Pod", *WORKLOADS):
        for entry in store.scan(resource_of(kind).prefix)[0]:
            if any(f'"{name}"'.encode() in entry.value for name in OLD_ANNOTATIONS):
                _update(store, entry, partial(_rename_annotations, modules))
    for entry in store.scan(resource_of("Pod").prefix)[0]:
        if _with_defaults(entry.obj) != entry.obj:
            _update(store, entry, _with_defaults)
    for entry in store.scan(resource_of("Module").prefix)[0]:
        if name_of(entry.obj).startswith("driver-") and (newest(entry) or "").startswith(UNLABELED_DIGESTS):
            _update(store, entry, _label_built_in)


def _update(store: Store, entry: Entry, convert: Callable[[Obj], Obj]) -> None:
    try:
        store.update(entry.key, convert)
    except (OSError, StoreError) as error:
        _LOG.warning("cannot convert %s from an earlier release: %s", entry.key, error)


def _with_defaults(pod: Obj) -> Obj:
    """Returns a copy with admission's defaults. Without them, every update of the pod would change its spec."""
    spec = dict(spec_of(pod))
    default_admitted(spec)
    return pod | {"spec": spec}


def _label_built_in(module: Obj) -> Obj:
    label = status_of(module)["sha256"][:BUILT_IN_DIGITS]
    module["metadata"]["labels"] = {**labels_of(module), NAMES.label_built_in: label}
    return module


def _pods_in(obj: Obj) -> Iterator[Obj]:
    """The pod itself, or the templates of a workload and of its revisions."""
    yield obj if obj["kind"] == "Pod" else template_of(obj)
    for revision in status_of(obj).get("history") or ():
        yield revision.get("template") or {}


def _rename_annotations(modules: ModuleStore, obj: Obj) -> Obj:
    for pod in _pods_in(obj):
        before = metadata_of(pod).get("annotations") or {}
        after = current_annotations(before)
        if NAMES.ann_wasm_base64 in after.keys() - before.keys():
            _extract_module(modules, after)
        if after != before:
            pod["metadata"]["annotations"] = after
    return obj


def _extract_module(modules: ModuleStore, annotations: dict[str, str]) -> None:
    """Leaves the digest in the place of the module, as the API server does. Text that is no base64 never ran."""
    written = annotations.pop(NAMES.ann_wasm_base64)
    with suppress(ValueError):
        if module := base64.b64decode("".join(written.split()), validate=True):
            annotations[NAMES.ann_wasm_base64] = f"sha256:{modules.add(module)}"
