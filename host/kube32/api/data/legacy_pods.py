"""Upgrades stored pods of the first release, and serves the modules in kube32.io/wasm like all other modules.

The annotation itself is never rewritten: changing a pod template would roll out new pods.
"""

import logging

from kube32.api.admission.legacy import mark_abi
from kube32.api.data.module_store import ModuleStore
from kube32.contract import Limits, resource_of
from kube32.formats.legacy import embedded_module
from kube32.formats.objects import Obj, key_of
from kube32.store import Change, Store, StoreError

_LOG = logging.getLogger(__name__)


def adopt(store: Store, modules: ModuleStore, limits: Limits) -> None:
    """Marks the stored pods that use the legacy ABI, and extracts embedded modules from now on."""

    def extract(pod: Obj) -> None:
        try:
            if module := embedded_module(pod):
                modules.add_pinned(module)
        except OSError as error:  # retried at the pod's next change, such as its ErrImagePull status
            _LOG.warning("cannot store the module of pod %s/%s: %s", *key_of(pod), error)

    def changed(change: Change) -> None:
        if change.type != "DELETED":
            extract(change.entry.obj)

    prefix = resource_of("Pod").prefix
    store.subscribe(prefix, changed)
    for entry in store.scan(prefix)[0]:
        extract(entry.obj)
        try:
            store.update(entry.key, lambda pod: pod if mark_abi(pod, modules, limits) else None)
        except StoreError as error:  # a full journal must not prevent the start
            _LOG.warning("cannot record which ABI pod %s/%s uses: %s", *key_of(entry.obj), error)
