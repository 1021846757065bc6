"""Keeps migrations from rolling back to a drained node.

A drain does not see the pods that are in transit, so the server marks their Checkpoints with kube32.io/drained.
"""

from contextlib import suppress

from kube32.contract import NAMES, resource_of
from kube32.model.checkpoints import is_eviction, is_open
from kube32.model.objects import Obj, spec_of, status_of
from kube32.store import JournalFailed, NotFound, StorageFull, Store


async def note_listing(store: Store, field_selector: str) -> None:
    """Runs before a user lists the pods of all namespaces. It recognizes the request of `kubectl drain`."""
    field, _, node = field_selector.partition("=")
    with suppress(JournalFailed):
        if field == "spec.nodeName" and mark_drained(store, node):
            await store.settle()  # so that the list includes a rollback that came just before the mark


def mark_drained(store: Store, node: str) -> bool:
    """Marks the open migrations from a node, if that is cordoned. Returns whether there are any."""
    found = store.get(resource_of("Node").object_key("", node)) if node else None
    if found is None or not spec_of(found.obj).get("unschedulable"):
        return False
    keys = [
        entry.key
        for entry in store.scan(resource_of("Checkpoint").prefix)[0]
        if is_open(entry.obj) and not is_eviction(entry.obj) and status_of(entry.obj).get("nodeName") == node
    ]
    for key in keys:
        with suppress(NotFound, StorageFull):  # a full store must not fail a read
            store.update(key, _marked)
    return bool(keys)


def _marked(checkpoint: Obj) -> Obj:
    checkpoint["metadata"].setdefault("annotations", {})[NAMES.ann_drained] = "true"
    return checkpoint
