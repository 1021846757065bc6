"""Creates the objects that every cluster has: namespaces, classes of Ingresses and claims, the API server's Service."""

import logging
from collections.abc import Callable
from copy import deepcopy

from kube32.api.admission import metadata
from kube32.api.kinds.addresses import FIRST
from kube32.api.kinds.kinds import Kinds
from kube32.api.kinds.network import DEFAULT_CLASS
from kube32.api.status import ApiFailure
from kube32.contract import NAMES, resource_of
from kube32.contract.admission import API_SERVICE
from kube32.model.objects import Obj
from kube32.store import AlreadyExists, Change, StorageFull, Store

_log = logging.getLogger(__name__)
_API: tuple[str, str] = (API_SERVICE["metadata"]["namespace"], API_SERVICE["metadata"]["name"])


def make(store: Store, kinds: Kinds) -> Callable[[], None]:
    """Creates the objects that are missing.

    The Service is created again whenever it is deleted, until the returned function is called.
    """
    for name in NAMES.init_namespaces:
        _make(store, kinds, "Namespace", "", name, {})
    _make(
        store,
        kinds,
        "IngressClass",
        "",
        NAMES.ingress_class,
        {
            "metadata": {"annotations": {DEFAULT_CLASS: "true"}},
            "spec": {"controller": NAMES.ingress_controller},
        },
    )
    _make(
        store,
        kinds,
        "StorageClass",
        "",
        NAMES.storage_class,
        {
            "metadata": {"annotations": {NAMES.ann_default_class: "true"}},
            "provisioner": NAMES.storage_provisioner,
            "allowVolumeExpansion": True,
        },
    )
    key = resource_of("Service").object_key(*_API)

    def changed(change: Change) -> None:
        if change.type == "DELETED" and change.key == key:
            _make_service(store, kinds)

    _make_service(store, kinds)
    return store.subscribe(key, changed)


def _make_service(store: Store, kinds: Kinds) -> None:
    service = deepcopy(API_SERVICE)
    service["spec"]["clusterIP"] = FIRST
    _make(store, kinds, "Service", *_API, service)


def _make(store: Store, kinds: Kinds, kind: str, namespace: str, name: str, parts: Obj) -> None:
    resource = resource_of(kind)
    key = resource.object_key(namespace, name)
    if store.get(key) is not None:
        return
    obj: Obj = {"kind": kind, "apiVersion": resource.api_version, **parts}
    obj["metadata"] = {"name": name, **parts.get("metadata", {})}
    strategy = kinds.of(resource)
    metadata.prepare_create(resource, obj, namespace)
    strategy.prepare_create(obj)
    strategy.default(resource, obj)
    strategy.complete(resource, obj)
    try:
        strategy.allocate(obj)
        store.put(key, obj, expected_version=0)
    except (ApiFailure, AlreadyExists, StorageFull) as error:
        _log.warning("cannot create %s %s: %s", kind, name, error)
